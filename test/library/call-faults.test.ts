/** The trouble of a call stays its own, and ordinary code runs: with real executors. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { readProcess } from '../../src/containers/processes/proc.js';
import type { Cluster } from '../../src/library/calls/cluster-types.js';
import { connect } from '../../src/library/calls/connect.js';
import { startAgent, startMaster } from '../../src/library/services/services.js';
import { until } from '../wait.js';

type Module = Readonly<Record<string, (argument?: unknown) => unknown>>;

const directory = mkdtempSync(join(tmpdir(), 'mete-calls-'));
const warnings: string[] = [];
const parts: { close(): Promise<void> }[] = [];
let cluster: Cluster;

before(async () => {
  const master = await startMaster({ port: 0 });
  const { url } = master;
  const agent = await startAgent({ master: url, resources: 'cpus:2;mem:2048' });
  cluster = await connect(url, { external: ['elsewhere'], onLog: (_level, text) => warnings.push(text) });
  parts.push(cluster, agent, master);
});
after(async () => {
  for (const part of parts) await part.close();
  rmSync(directory, { recursive: true });
});

/** Writes files, and imports the first. */
async function load(files: Readonly<Record<string, string>>): Promise<Module> {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return (await import(pathToFileURL(join(directory, Object.keys(files)[0]!)).href)) as Module;
}

test('a flood runs each call once, and a call that blocks its thread does not hold back its batch', async () => {
  const [log, flag] = [join(directory, 'log'), join(directory, 'flag')];
  const work = async ([i, ...paths]: [number, string, string]): Promise<number> => {
    const fs = await import('node:fs');
    fs.appendFileSync(paths[0], `${i}\n`);
    while (i === 1500 && !fs.existsSync(paths[1])) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    return i;
  };
  const numbers = [...Array(3000).keys()];
  const calls = numbers.map((i) => cluster.run(work, [i, log, flag]));
  await Promise.all(calls.filter((_, i) => i !== 1500));
  writeFileSync(flag, '');
  assert.deepEqual(await Promise.all(calls), numbers);
  assert.deepEqual(
    readFileSync(log, 'utf8')
      .trim()
      .split('\n')
      .map(Number)
      .sort((a, b) => a - b),
    numbers,
  );
});

test('another role gets resources during an endless flood', async () => {
  let isOver = false;
  const flood = Array.from({ length: 50 }, async () => {
    while (!isOver) await cluster.run(() => 0);
  });
  await cluster.run(() => 0);
  assert.equal(await cluster.run((value: number) => value, 5, { role: 'other', cpus: 2 }), 5);
  isOver = true;
  await Promise.all(flood);
});

test('a call that ends its thread or its executor fails with CRASHED; its neighbour succeeds', async () => {
  await assert.rejects(
    cluster.run(() => process.exit(3)),
    { code: 'CRASHED', message: /process.exit\(3\)/ },
  );
  const throwsLater = (): Promise<void> => new Promise(() => setTimeout(() => void JSON.parse('{')));
  await assert.rejects(cluster.run(throwsLater), { code: 'CRASHED', message: /uncaught exception: SyntaxError/ });
  const neighbour = cluster.run(() => new Promise((done) => setTimeout(done, 1000, 'fine')));
  await assert.rejects(
    cluster.run(() => process.kill(process.pid, 'SIGKILL')),
    { code: 'CRASHED' },
  );
  assert.equal(await neighbour, 'fine');
});

test('an exception after the end of a call is a warning, and the next call goes on', async () => {
  const work = async (isFirst: boolean): Promise<string> => {
    if (isFirst) setTimeout(() => void JSON.parse('{'), 30);
    else await new Promise((done) => setTimeout(done, 200));
    return 'fine';
  };
  // A lease may end between the calls; the exception then only ends the thread.
  while (!warnings.some((text) => /left an uncaught exception.*SyntaxError/.test(text))) {
    for (const isFirst of [true, false]) assert.equal(await cluster.run(work, isFirst), 'fine');
  }
});

test('a module that has an uncaught exception while it loads fails its calls, and no others', async () => {
  const { work } = await load({
    'stray.mjs': `import { isMainThread } from 'node:worker_threads';
      if (!isMainThread) Promise.reject(new Error('no database'));
      await new Promise((done) => setTimeout(done, 20));
      export const work = () => 'done';`,
  });

  const failures = [1, 2].map((item) => assert.rejects(cluster.run(work!, item), { code: 'CRASHED' }));
  assert.equal(await cluster.run(() => 'fine'), 'fine');
  await Promise.all(failures);
  assert.ok(warnings.some((text) => text.includes('its module left an uncaught exception behind: Error: no database')));
});

test('the processes of a cancelled call end, also one that blocks its thread', async () => {
  const [path, stop] = [join(directory, 'pid'), new AbortController()];
  const convert = async (file: string): Promise<void> => {
    (await import('node:child_process')).execSync(`echo $$ > ${file}.new; mv ${file}.new ${file}; exec sleep 600`, {
      env: { PATH: process.env['PATH'] },
    });
  };
  const call = assert.rejects(cluster.run(convert, path, { signal: stop.signal, killTimeout: '10ms' }), /abort/);
  await until(() => existsSync(path));
  stop.abort();
  await call;
  await until(() => (readProcess(Number(readFileSync(path, 'utf8')))?.state ?? 'Z') === 'Z');
});

test('calls fail with the reason if no executor starts', async () => {
  await assert.rejects(
    cluster.run(() => 1, null, { user: 'no-such-user' }),
    /UNAVAILABLE.*no-such-user/,
  );
});

test('wrapped functions, CommonJS, class names, optional and native packages', async () => {
  const { wrapped, bound, places } = await load({
    'work.mjs': `import { wrap } from './wrap.mjs'; import old from './old.cjs'; import pixels from 'pixels';
      class Item { static of() { return new Item(); } }
      export const wrapped = wrap((n) => [n, Item.of().constructor.name, pixels.place]);
      export const bound = ((a, b) => a * b).bind(null, 7);
      export const places = () => [old.place, import.meta.url];`,
    'wrap.mjs': 'export const wrap = (f) => (given) => f(given);',
    'old.cjs': "#!/usr/bin/env node\nexports.place = __dirname; exports.driver = () => require('missing-driver');",
    'node_modules/pixels/package.json': '{ "optionalDependencies": { "pixels-linux-x64": "1" } }',
    'node_modules/pixels/index.js': "exports.place = require(['.', 'binary.js'].join('/'));",
    'node_modules/pixels/binary.js': 'module.exports = "native";',
  });
  assert.deepEqual(await cluster.run(wrapped!, 1), [1, 'Item', 'native']);
  assert.equal(await cluster.run(bound!, 1), 7);
  assert.deepEqual(await cluster.run(places!), places!());
});

test('the option env takes process.env, and leaves out undefined values', async (t) => {
  process.env['RATE'] = '7';
  t.after(() => delete process.env['RATE']);
  const rate = () => process.env['RATE'];
  assert.equal(await cluster.run(rate, null, { env: process.env }), '7');
  assert.equal(await cluster.run(rate, null, { env: { RATE: undefined } }), undefined);
});

test('an external package is loaded where the agent has it; else the import fails', async () => {
  await load({ 'global/elsewhere/index.js': 'exports.answer = 42;', 'global/elsewhere/package.json': '{}' });
  const { ask } = await load({ 'ask.mjs': "export const ask = async () => (await import('elsewhere')).answer;" });
  assert.equal(await cluster.run(ask!, null, { env: { NODE_PATH: join(directory, 'global') } }), 42);
  const { picky } = await load({ 'picky.mjs': 'if (process.env.MESOS_SANDBOX) null.a; export const picky = () => 1;' });
  await assert.rejects(cluster.run(picky!), { code: 'IMPORT_FAILED', message: /TypeError/ });
});

test('after a package has failed to load, the next call loads it again', async () => {
  const flag = join(directory, 'once', 'down');
  const { ask } = await load({
    'once/ask.mjs': "import { state } from 'elsewhere'; export const ask = () => state;",
    'once/node_modules/elsewhere/package.json': '{ "type": "module", "main": "index.js" }',
    'once/node_modules/elsewhere/index.js': `import { existsSync } from 'node:fs';
      if (existsSync(${JSON.stringify(flag)})) throw new Error('database down');
      export const state = 'up';`,
  });
  writeFileSync(flag, '');
  const failed = { code: 'IMPORT_FAILED', message: /database down/ };
  await Promise.all(Array.from({ length: 50 }, () => assert.rejects(cluster.run(ask!), failed)));
  rmSync(flag);
  assert.equal(await cluster.run(ask!), 'up');
});

test('this, and source that changed on disk, are refused', async () => {
  const prices = {
    rate: 3,
    of(n: number) {
      return n * this.rate;
    },
    arrow() {
      return () => this?.rate;
    },
  };
  for (const call of [Reflect.get(prices, 'of'), prices.arrow()]) {
    await assert.rejects(cluster.run(call, 1), /uses this/);
  }
  assert.equal(
    await cluster.run(() =>
      new (class {
        a = 1;
        b(): number {
          return this.a;
        }
      })().b(),
    ),
    1,
  );
  const { price } = await load({ 'price.mjs': 'export const price = (cents) => cents / 100;' });
  writeFileSync(join(directory, 'price.mjs'), 'export const price = (euros) => euros;');
  await assert.rejects(cluster.run(price!, 250), /price.mjs has changed since this process loaded it/);
});

test('exec: files with one name, a command that cannot start, a listener that throws', async () => {
  await load({ 'a/in.mjs': '', 'b/in.mjs': '' });
  const files = ['a/in.mjs', 'b/in.mjs'].map((name) => join(directory, name));
  await assert.rejects(cluster.exec('true', { files }), /another file called in.mjs/);
  await assert.rejects(cluster.exec('true', { user: 'no-such-user' }), /UNAVAILABLE.*no-such-user/);
  await assert.rejects(cluster.exec('echo; sleep 600', { onOutput: () => assert.fail('full') }), /full/);
});

test('an export that is reassigned or chosen does not run as another function', async () => {
  const chosen = await load({
    'chosen.mjs': `import { isMainThread } from 'node:worker_threads';
      import { sep } from 'node:path';
      globalThis.isLoaded = true;
      export let late = () => 'old';
      export function renew() { late = () => 'new'; }
      export const inline = isMainThread ? () => 'here' : () => 'there';
      const here = () => sep, there = () => sep + sep;
      export const named = isMainThread ? here : there;
      export const same = sep === '' ? here : there;
      export const fixed = (absent) => absent ?? globalThis.isLoaded;`,
  });
  chosen['renew']!();
  const results = await Promise.all(['late', 'inline', 'same', 'fixed'].map((key) => cluster.run(chosen[key]!)));
  assert.deepEqual(results, ['new', 'here', '//', true]);
  await assert.rejects(cluster.run(chosen['named']!), { code: 'IMPORT_FAILED', message: /is here in the program/ });
  const common = await load({ 'chosen.cjs': 'exports.f = () => 1; exports.renew = () => { exports.f = () => 2; };' });
  const exported = common['default'] as unknown as Module;
  exported['renew']!();
  assert.equal(await cluster.run(exported['f']!), 2);
});

test('exec and map take their options as they are at the call', async () => {
  const options = { env: { PAGE: '1' } };
  const command = cluster.exec('echo $PAGE', options);
  const pages = cluster.map(() => process.env['PAGE'], [0], options);
  options.env.PAGE = '2';
  assert.equal((await command).stdout, '1\n');
  for await (const page of pages) assert.equal(page, '1');
});

test('a function that ends stdout loses no output, and leaves the stream to later calls', async () => {
  let output = '';
  const print = (isEnd: boolean): Promise<void> =>
    new Promise((done) => (isEnd ? process.stdout.end('a', done) : process.stdout.write('b', () => done())));
  const onOutput = (_stream: string, bytes: Uint8Array): void => void (output += String(bytes));
  const results = cluster.map(print, [true, false], { concurrency: 1, onOutput });
  for await (const result of results) assert.equal(result, undefined);
  assert.equal(output, 'ab');
});

test('a pipeline to stdout ends, also after one that failed', async () => {
  const print = async (fails: boolean): Promise<string> => {
    const { Readable, promises } = await import('node:stream');
    function* chunks(): Generator<Buffer> {
      if (fails) throw new Error('no input');
      for (let i = 0; i < 40; i++) yield Buffer.alloc(100_000);
    }
    return promises.pipeline(Readable.from(chunks()), process.stdout).then(() => 'written', String);
  };
  let size = 0;
  const onOutput = (_stream: string, bytes: Uint8Array): void => void (size += bytes.length);
  const results: string[] = [];
  for await (const result of cluster.map(print, [false, true, false, false], { concurrency: 1, onOutput })) {
    results.push(result);
  }
  assert.deepEqual([results, size], [['written', 'Error: no input', 'written', 'written'], 12_000_000]);
});

test('a pipeline that waits for the output of an earlier call to drain keeps its own output', async () => {
  const print = async (isFirst: boolean): Promise<void> => {
    const { Readable, promises } = await import('node:stream');
    if (!isFirst) return promises.pipeline(Readable.from(['mine']), process.stdout);

    process.stdout.cork();
    process.stdout.write(Buffer.alloc(100_000));
    setTimeout(() => process.stdout.uncork(), 200);
  };

  const output = { stdout: '', stderr: '' };
  await cluster.run(print, true, { onOutput: () => undefined });
  await cluster.run(print, false, { onOutput: (stream, bytes) => void (output[stream] += String(bytes)) });
  assert.equal(output.stdout, 'mine');
});
