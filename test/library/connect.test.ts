/** Functions and commands of a program on a cluster. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { connect } from '../../src/library/calls/connect.js';
import type { Cluster } from '../../src/library/calls/cluster-types.js';
import { temporaryFolder } from '../jobs/shell/store/stores.js';
import { callsSuite } from './calls-suite.js';
import { double, fail, failsOnce, fill, pid, square, triple, wait } from './functions.js';

let cluster: Cluster;
before(async () => {
  cluster = await connect({ local: true });
});
after(() => cluster.close());

test('functions run on agents, in an executor that stays; values keep their types', async () => {
  assert.equal(await cluster.run(square, 12), 144);
  const executor = await cluster.run(pid);
  assert.notEqual(executor, process.pid);
  assert.equal(await cluster.run(pid), executor);
  const value = { map: new Map([[1n, new Date(5)]]), bytes: new Uint8Array([1, 2]), absent: undefined };
  assert.deepEqual(await cluster.run((given: typeof value) => given, value), value);
  // Larger than what fits into a status.
  assert.equal((await cluster.run((size: number) => 'x'.repeat(size), 1_000_000)).length, 1_000_000);
});

test('errors are those that the function threw, with file and line', async () => {
  await assert.rejects(cluster.run(fail, '/photos/cat.jpg'), (error) => {
    assert.ok(error instanceof TypeError);
    assert.deepEqual([error.message, (error as { code?: string }).code], ['no cat.jpg', 'ENOPHOTO']);
    assert.match(error.stack ?? '', /^TypeError: no cat\.jpg\n {4}at fail \(test\/library\/functions\.ts:10\)$/);
    assert.equal((error.cause as Error).message, 'gone');
    return true;
  });
  await assert.rejects(
    cluster.run((text: string) => {
      throw new RangeError(text);
    }, 'inline'),
    (error) => error instanceof RangeError && /\n {4}at test\/library\/connect\.test\.ts:42$/.test(error.stack ?? ''),
  );
});

test('a function that uses variables around it is refused at once, with their name', async () => {
  const factor = 5;
  await assert.rejects(
    cluster.run((value: number) => value * factor, 1),
    /it uses the variable factor/,
  );
  await assert.rejects(cluster.run(square.bind(null), 1), /built in or bound/);
  await assert.rejects(cluster.run('square' as never, 1), /"square": it is not a function/);
  const methods = {
    double: (value: number) => ({ value }).value * 2,
    half(value: number) {
      return value / 2;
    },
  };
  const results: number[] = [];
  for (const method of Object.values(methods)) results.push(await cluster.run(method, 2));
  assert.deepEqual(results, [4, 1]);
  await assert.rejects(cluster.run(square, (() => 1) as never), /argument/);
});

test('limits of time and memory, and invalid options', async () => {
  await assert.rejects(cluster.run(wait, null, { timeout: '50ms' }), { code: 'TIMED_OUT' });
  await assert.rejects(cluster.run(fill, 300, { memMb: 50, timeout: '1m' }), { code: 'LIMIT_EXCEEDED' });
  await assert.rejects(cluster.run(square, 1, { timeout: 'soon' }), /timeout "soon"/);
  await assert.rejects(cluster.run(square, 1, { cpus: 0 }), /cpus 0/);
});

test('map runs many short calls, and retries the one that throws', async () => {
  let sum = 0;
  const options = { retries: 1000, ordered: false };
  for await (const result of cluster.map(failsOnce, Array(5000).keys(), options)) sum += result;
  assert.equal(sum, (4999 * 5000) / 2);
});

test('exec copies folders with their modes and links, and without what is ignored', async (t) => {
  const folder = join(temporaryFolder(t), 'data');
  mkdirSync(join(folder, 'empty'), { recursive: true });
  writeFileSync(join(folder, 'run'), '#!/bin/sh\necho ran', { mode: 0o755 });
  writeFileSync(join(folder, 'large'), 'ab'.repeat(1e6) + 'end');
  writeFileSync(join(folder, '.meteignore'), '*.log');
  writeFileSync(join(folder, 'a.log'), '');
  symlinkSync('run', join(folder, 'link'));
  utimesSync(join(folder, 'run'), 1000, 1000);

  const command = 'data/link; readlink data/link; ls data | xargs; tr -d ab < data/large; ls -A | grep -e tar -e json';
  const { stdout } = await cluster.exec(command, { files: [folder, 'package.json'] });
  assert.equal(stdout, 'ran\nrun\nempty large link run\nendpackage.json\n');
  assert.equal((await cluster.exec('[ data/run -ot data/large ]', { files: [folder] })).exitCode, 0);
});

test('exec keeps the paths of files', async () => {
  const files = ['docs/README.md', 'bench/README.md', 'docs/run/files.md'];
  const { stdout } = await cluster.exec('echo *.md */*.md */*/*.md', { files });
  assert.equal(stdout, '*.md bench/README.md docs/README.md docs/run/files.md\n');
});

test('exec runs commands with files, and returns output and exit code', async () => {
  const options = { files: ['package.json'], environment: { GREETING: 'hello' } };
  const ended = await cluster.exec('echo $GREETING; head -c 1 package.json; echo oops >&2; exit 3', options);
  assert.deepEqual(ended, { stdout: 'hello\n{', stderr: 'oops\n', exitCode: 3 });
  assert.equal((await cluster.exec(['echo', '$HOME'])).stdout, '$HOME\n');
  await assert.rejects(cluster.exec('true', { files: ['nothing'] }), /files "nothing": it is not a file/);
  for (const command of ['', 'a\0']) await assert.rejects(cluster.exec(command), { code: 'INVALID_ARGUMENT' });
  await assert.rejects(cluster.exec('rm stdout'), /exited with 0, but its output is missing.*must not remove/);
  await assert.rejects(cluster.exec('sleep 60', { timeout: 100 }), { code: 'TIMED_OUT' });
});

test('without a master connect fails in time; a closed client says so', async () => {
  await assert.rejects(connect('127.0.0.1:9', { connectTimeoutMs: 100 }), /UNAVAILABLE: master "?127.0.0.1:9/);
  await assert.rejects(connect('127.0.0.1:9', { local: true }), /together with/);
  const other = await connect({ local: true });
  const call = assert.rejects(other.run(wait, null), { code: 'UNAVAILABLE' });
  await other.run(square, 2);
  await other.close();
  await call;
  await assert.rejects(other.run(square, 2), /closed.*connect again/);
});

test('a variable that hides a global one is named, too', async () => {
  const performance = { now: (): number => 5 };
  await assert.rejects(
    cluster.run(() => performance.now()),
    /it uses the variable performance/,
  );
  assert.equal(await cluster.run(() => new URL('http://a/b').pathname), '/b');
});

test('a module that awaits a call at its top level does not wait for itself', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-connect-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const module = join(directory, 'top.mjs');
  writeFileSync(module, 'export const result = await globalThis.testedCluster.run((value) => value + 1, 1);');
  Object.assign(globalThis, { testedCluster: cluster });
  assert.equal(((await import(pathToFileURL(module).href)) as { result: number }).result, 2);
});

test('functions of one expression share their code, unless they are exports', async () => {
  for (const value of [1, 2]) assert.equal(await cluster.run((given: number) => -given, value), -value);
  assert.deepEqual(await Promise.all([cluster.run(double, 5), cluster.run(triple, 5)]), [10, 15]);
});

test('a call that fits on no agent is a warning of the process', async () => {
  const stop = new AbortController();
  const warned = once(process, 'warning') as Promise<[Error]>;
  const call = assert.rejects(cluster.run(square, 1, { cpus: 10_000, signal: stop.signal }), { name: 'AbortError' });
  assert.match((await warned)[0].message, /no agent can run a call, so it waits: it needs 10,?000 cpus/);
  assert.equal(await cluster.run(square, 2), 4);
  stop.abort();
  await call;
});

test('fake timers are a warning', async (t) => {
  Object.assign(t.mock.method(globalThis, 'setImmediate'), { clock: {} });
  t.after(() => Reflect.deleteProperty(setImmediate, 'clock'));
  const warned = once(process, 'warning') as Promise<[Error]>;
  assert.equal(await cluster.run(square, 2), 4);
  assert.match((await warned)[0].message, /timers are faked/);
});

callsSuite('real', () => cluster);

test('close cancels a running command', async () => {
  const other = await connect({ local: true });
  let command!: Promise<void>;
  await new Promise((done) => {
    command = assert.rejects(other.exec('echo started; sleep 600', { onOutput: done }), /closed.*connect again/);
  });
  await other.close();
  await command;
});
