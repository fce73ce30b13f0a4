/** Modules have the values, console and errors of functions, and both use packages that read files of their own. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { endOf, type Ended, waitFor } from './ground.js';
import { moduleText, openProject, type Project } from './project.js';

let project: Project;
before(async () => {
  project = await openProject();
  project.linkMete();
});
after(() => project.ground.close());

function run(parts: string, flags: string[] = [], imports = ''): Promise<Ended> {
  project.write({ 'mine.mjs': moduleText(parts, imports) });
  return project.mete('run', './mine.mjs', ...flags);
}

function resultOf({ code, stdout, stderr }: Ended): unknown {
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

test('pieces and parts are values as those of functions', async () => {
  const ended = await run(`
    split: () => ({ units: 1, unit: 'items', piece: () => new Float32Array([1.5]) }),
    run(piece) {
      const part = { piece, bytes: Buffer.from('a'), error: Object.assign(new TypeError('bad'), { line: 3 }) };
      return Object.assign(part, { self: part });
    },
    finish: (part) => [
      part.piece instanceof Float32Array, Buffer.isBuffer(part.bytes), part.error instanceof TypeError,
      part.error.line, part.self === part,
    ],`);
  assert.deepEqual(resultOf(ended), [true, true, true, 3, true]);
});

test('what a module posts to parentPort does not reach its executor', async () => {
  const parts = `run() {
    for (const message of [null, { type: 'read' }, { port: 1 }]) parentPort.postMessage(message);
    return new Promise((done) => setTimeout(done, 50, 1));
  },`;
  assert.equal(resultOf(await run(parts, [], "import { parentPort } from 'node:worker_threads';")), 1);
});

test('what a module prints goes to standard error, and leaves the result alone', async () => {
  const ended = await run(
    "run() { console.log('one'); console.error('two'); process.stdout.write('three'); return 1; },",
  );
  assert.equal(resultOf(ended), 1);
  assert.deepEqual(ended.stderr.match(/^(one|two|three)$/gm), ['one', 'two', 'three']);
});

test('the output of a module that never yields arrives while it runs', async () => {
  project.write({
    'spins.mjs': moduleText("run(_piece, context) { console.log('busy'); while (!context.cancelled); },"),
  });
  const running = project.ground.start([
    'run',
    '--master',
    project.cluster.master,
    join(project.directory, 'spins.mjs'),
  ]);
  await waitFor(
    'the output',
    () => /^busy$/m.test(running.output.stderr),
    () => running.output,
  );
  running.child.kill('SIGINT');
  assert.equal((await endOf(running, 'mete run')).code, 130);
});

test('a failure names its input file, and the fields and the cause of its error', async () => {
  const days = Array.from({ length: 20 }, (_, day) => [`in/day${day}.json`, day === 13 ? '{' : '{}']);
  project.write(Object.fromEntries(days));
  const parts = `split: (inputs) => byteWork(inputs, { exact: true, stepUnits: 1000 }),
    run(piece, context) {
      try {
        for (const range of rangesOf(piece)) for (const line of linesOf(context, range)) JSON.parse(line);
      } catch (cause) {
        throw Object.assign(new Error('bad record', { cause }), { code: 'E_RECORD' });
      }
    },`;
  const imports = "import { byteWork, linesOf, rangesOf } from 'mete';";
  const { code, stderr } = await run(parts, ['--input', 'in'], imports);

  assert.equal(code, 1);
  assert.match(stderr, /Error: bad record\n +at .*mine\.mjs:\d+/);
  assert.match(stderr, /with \{ code: 'E_RECORD' \}\n +caused by SyntaxError/);
  assert.match(stderr, /^ +input that was read last: in\/day13\.json$/m);

  const crashed = await run('run: () => process.exit(3),', ['--input', 'in']);
  assert.match(crashed.stderr, /^ +inputs: in\/day0\.json, .* and 17 others$/m);
});

test('the chunks of a read stay valid, also those of a compressed file', async () => {
  const text = Array.from({ length: 300_000 }, (_, i) => i).join('\n');
  project.write({ 'numbers/plain': text });
  writeFileSync(join(project.directory, 'numbers/packed'), gzipSync(text));
  const parts = `split: (inputs) => ({ units: 1, unit: 'items', piece: () => inputs.length, decompress: true }),
    run: (count, context) => Array.from({ length: count }, (_, input) =>
      createHash('md5').update(Buffer.concat([...context.read(input, 0, Infinity)])).digest('hex')),`;

  const ended = await run(parts, ['--input', 'numbers'], "import { createHash } from 'node:crypto';");
  const expected = createHash('md5').update(text).digest('hex');
  assert.deepEqual(resultOf(ended), [expected, expected]);
});

const manifest = (fields: object = {}) => JSON.stringify({ version: '1.0.0', ...fields });
const reads = (name: string) => `require('node:fs').readFileSync(__dirname + '/${name}', 'utf8')`;

/** `tables` reads a file, and shares `shared` with the program. `fonts` has a version of its own of `tables`. */
const PACKAGES = {
  'node_modules/tables/package.json': manifest({ dependencies: { shared: '1' } }),
  'node_modules/tables/index.js': `Object.assign(exports, { text: ${reads('data/a.txt')}, shared: require('shared') });
    exports.undeclared = require('hoisted');`,
  'node_modules/tables/data/a.txt': 'table 1',
  'node_modules/shared/package.json': manifest(),
  'node_modules/shared/index.js': 'module.exports = {};',
  'node_modules/hoisted/package.json': manifest(),
  'node_modules/hoisted/index.js': "module.exports = 'hoisted';",
  'node_modules/@my/fonts/package.json': manifest({
    type: 'module',
    exports: './main.js',
    dependencies: { tables: '2' },
  }),
  'node_modules/@my/fonts/main.js': `import { readFileSync } from 'node:fs'; import tables from 'tables';
    export const font = () => readFileSync(new URL('./a.font', import.meta.url), 'utf8') + tables.text;`,
  'node_modules/@my/fonts/a.font': 'font, ',
  'node_modules/@my/fonts/node_modules/tables/package.json': manifest(),
  'node_modules/@my/fonts/node_modules/tables/index.js': `exports.text = ${reads('a.txt')};`,
  'node_modules/@my/fonts/node_modules/tables/a.txt': 'table 2',
  'node_modules/locales/package.json': manifest(),
  'node_modules/locales/index.js': "module.exports = (name) => require(['.', name].join('/'));",
  'node_modules/locales/de.json': '"hallo"',
  'node_modules/tool/package.json': manifest({ optionalDependencies: { 'tool-linux-x64': '1' } }),
  'node_modules/tool/index.js':
    "module.exports = () => String(require('node:child_process').execFileSync(__dirname + '/run'));",
  'work.mjs': `import tables from 'tables'; import shared from 'shared'; import { font } from '@my/fonts';
    import locale from 'locales'; import tool from 'tool';
    export const work = () => [tables.text, tables.shared === shared, tables.undeclared, font(), locale('de'), tool()];`,
  'main.mjs': `import { connect } from 'mete'; import { work } from './work.mjs';
    const cluster = await connect();
    console.log(JSON.stringify(await Promise.all([cluster.run(work), cluster.run(work)])));
    await cluster.close();`,
};
const EXPECTED = ['table 1', true, 'hoisted', 'font, table 2', 'hallo', 'ran\n'];

function writePackages(): void {
  project.write(PACKAGES);
  writeFileSync(join(project.directory, 'node_modules/tool/run'), '#!/bin/sh\necho ran\n', { mode: 0o755 });
}

test('packages that a bundle would break travel as folders with a function', async () => {
  writePackages();
  assert.deepEqual(resultOf(await project.node('main.mjs')), [EXPECTED, EXPECTED]);
});

test('packages that a bundle would break travel as folders with a module', async () => {
  writePackages();
  assert.deepEqual(resultOf(await run('run: work,', [], "import { work } from './work.mjs';")), EXPECTED);

  // Node does not find this export by itself, but a bundle does.
  project.write({ 'node_modules/tables/data/a.txt': 'changed' });
  assert.equal(resultOf(await run('run: () => text,', [], "import { text } from 'tables';")), 'changed');
});

test('packages travel with a detached module, whose console is in its log', async () => {
  writePackages();
  const parts = "run() { console.log('on the agent'); return work(); },";
  project.write({ 'mine.mjs': moduleText(parts, "import { work } from './work.mjs';") });
  const name = (await project.mete('run', '--detach', './mine.mjs')).stdout.trim();

  const followed = await project.mete('logs', '-f', name);
  const { stdout: log } = await project.mete('logs', '--stderr', name);
  assert.deepEqual(resultOf({ ...followed, stderr: log }), EXPECTED);
  assert.match(log, /^on the agent$/m);
});

async function programResult(imports: string, body: string): Promise<unknown> {
  const start = `import { connect } from 'mete'; ${imports}; const cluster = await connect(), results = [];`;
  project.write({ 'main.mjs': `${start} ${body}; console.log(JSON.stringify(results)); await cluster.close();` });
  return resultOf(await project.node('main.mjs'));
}

test('packages with createRequire travel with what they probe for, also linked ones', async () => {
  const probe = (request: string) => `import { createRequire } from 'node:module';
    const load = createRequire(import.meta.url);
    export const probe = () => { try { return load('${request}'); } catch { return 'wrong'; } };`;
  project.write({
    'node_modules/prober/package.json': manifest({ type: 'module', main: 'index.js' }),
    'node_modules/prober/index.js': probe('./inner.cjs'),
    'node_modules/prober/inner.cjs': "module.exports = require('plugin');",
    'node_modules/plugin/package.json': manifest(),
    'node_modules/plugin/index.js': "module.exports = 'plugin';",
    'linked/package.json': manifest({ name: 'linked', type: 'module', main: 'index.js' }),
    'linked/index.js': probe('./list.cjs'),
    'linked/list.cjs': "module.exports = require('fs').readdirSync(__dirname).join();",
    'linked/.env': '',
    '.meteignore': '.env',
    'both.mjs':
      "import * as a from 'prober'; import * as b from 'linked'; export const both = () => [a.probe(), b.probe()];",
  });
  symlinkSync('../linked', join(project.directory, 'node_modules/linked'));
  symlinkSync('.env', join(project.directory, 'linked/settings'));

  const imports = "import { both } from './both.mjs'; import { probe } from 'linked'";
  const listed = 'index.js,list.cjs,package.json';
  assert.deepEqual(await programResult(imports, 'results.push(await cluster.run(both), await cluster.run(probe))'), [
    ['plugin', listed],
    listed,
  ]);
});

test('dependencies of the project that are named at run time travel', async () => {
  const names = ['dates', 'logger', 'pretty', 'unnamed', 'tool'];
  for (const name of names) {
    project.write({
      [`app/node_modules/${name}/package.json`]: manifest({ name }),
      [`app/node_modules/${name}/index.js`]: `module.exports = { name: '${name}' };`,
    });
  }
  project.write({
    'app/package.json': manifest({
      dependencies: { dates: '1', logger: '1', unnamed: '1' },
      devDependencies: { pretty: '1', tool: '1' },
    }),
    'app/node_modules/dates/de.js': "require('./index.js').locale = 'de';",
    'app/node_modules/logger/index.js': 'module.exports = (target) => require(target).name;',
    'app/locale.mjs':
      "import dates from 'dates'; export const locale = (id) => import(`dates/${id}.js`).then(() => dates.locale);",
    'app/log.mjs': "import logger from 'logger'; export const log = (target) => logger(target ?? 'pretty');",
    'app/own.mjs': `import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);
      export const own = (name) => require(name).name;`,
  });

  const imports = ['locale', 'log', 'own'].map((name) => `import { ${name} } from './app/${name}.mjs'`).join(';');
  const body = `for (const [call, name] of [[locale, 'de'], [log], [log, 'unnamed'], [own, 'unnamed'], [log, 'tool']]) {
    results.push(await cluster.run(call, name).catch(({ code }) => code));
  }`;
  assert.deepEqual(await programResult(imports, body), ['de', 'pretty', 'unnamed', 'unnamed', 'tool']);
});

test('run and map take files as they are at the call, and the exports of a module share its load', async () => {
  project.write({
    'lib/page.html': 'one',
    'lib/page.mjs': `import { readFileSync } from 'node:fs'; globalThis.loads = (globalThis.loads ?? 0) + 1;
      export const beside = () => readFileSync(new URL('./page.html', import.meta.url), 'utf8') + loads;
      export const byPath = (path) => readFileSync(path, 'utf8') + loads;`,
  });
  const imports = "import { writeFileSync } from 'node:fs'; import { beside, byPath } from './lib/page.mjs'";
  const body = `const path = 'lib/page.html', options = { files: [path] };
    results.push(await cluster.run(beside, 0, options), await cluster.run(byPath, path, options));
    writeFileSync(path, 'second');
    for await (const text of cluster.map(byPath, [path, path], options)) results.push(text);
    results.push(await cluster.run(beside, 0, { files: ['gone'] }).catch(({ code }) => code))`;
  assert.deepEqual(await programResult(imports, body), ['one1', 'one1', 'second1', 'second1', 'INVALID_ARGUMENT']);
});

test('a function finds a sent file beside its module from any working directory', async () => {
  project.write({
    'site/views/a.html': 'page',
    'site/src/view.mjs': `import { readFileSync } from 'node:fs';
      export const view = () => readFileSync(new URL('../views/a.html', import.meta.url), 'utf8');`,
  });
  const body = "process.chdir('site/src'); results.push(await cluster.run(view, 0, { files: ['../views'] }))";
  assert.deepEqual(await programResult("import { view } from './site/src/view.mjs'", body), ['page']);
});

test('a module with a driver sees the original paths of its inputs, and no ignored ones', async () => {
  const parts = `split: (all) => ({ units: 1, unit: 'items', piece: () => all.map(({ path }) => path) }),
    run: (piece) => piece,`;
  project.write({ 'notes/a': '', 'notes/key': '', 'notes/.meteignore': 'key', 'mine.mjs': moduleText(parts) });
  for (const flags of [[], ['--retries', '1']]) {
    const ended = await project.mete('run', ...flags, './mine.mjs', '--input', 'notes');
    assert.deepEqual(resultOf(ended), [join(project.directory, 'notes/a')]);
    assert.match(ended.stderr, /skipped notes\/key/);
  }
});

test('a module with a driver can open its inputs where the originals do not exist', async () => {
  const parts = `split([{ path, originalPath }]) {
      rmSync(originalPath, { force: true });
      return { units: 1, unit: 'items', piece: () => [originalPath, readFileSync(path, 'utf8')] };
    },
    run: (piece) => piece,`;
  project.write({ stdout: 'text', 'mine.mjs': moduleText(parts, "import { readFileSync, rmSync } from 'node:fs';") });
  const ended = await project.mete('run', '--retries', '1', './mine.mjs', '--input', 'stdout');
  assert.deepEqual(resultOf(ended), [join(project.directory, 'stdout'), 'text']);
});

test('linked TypeScript that resolves modules finds them in its sent folder, also with a driver', async () => {
  project.write({
    'typed/package.json': manifest({ name: 'typed', main: 'src/index.ts' }),
    'typed/src/index.ts': `import { createRequire } from 'node:module'; import find from './find.cts';
      const require = createRequire(import.meta.url);
      export const places = (): string[] => [require('../place.cjs'), require('extra'), find()];`,
    'typed/src/find.cts': "module.exports = (): string => require.resolve('../place.cjs');",
    'typed/place.cjs': 'module.exports = __filename;',
    'node_modules/extra/package.json': manifest(),
    'node_modules/extra/index.js': 'module.exports = __filename;',
    'mine.mjs': moduleText(
      "split: () => ({ units: 1, unit: 'items', piece: () => 0 }), run: places,",
      "import { places } from 'typed';",
    ),
  });
  symlinkSync('../typed', join(project.directory, 'node_modules/typed'));

  for (const flags of [[], ['--retries', '1']]) {
    const places = resultOf(await project.mete('run', ...flags, './mine.mjs')) as string[];
    const inSandbox = places.map((place) => /\/runs\/.*\/node_modules\/(.*)/.exec(place)?.[1] ?? place);
    assert.deepEqual(inSandbox, ['typed/place.cjs', 'extra/index.js', 'typed/place.cjs']);
  }
});

test('a TMPDIR that does not exist is an error only where it is needed, and has no stack trace', async () => {
  const env = { METE_MASTER: project.cluster.master, TMPDIR: join(project.directory, 'missing') };
  assert.equal(await project.ground.succeed(['run', '--count', '1', '--', 'echo', 'a'], { env }), 'a\n');

  const { code, stderr } = await project.ground.run(['run', 'pi'], { env });
  assert.equal(code, 64);
  assert.match(stderr, /^mete: INVALID_ARGUMENT: TMPDIR .*writable directory\n$/);
});

test('a signal leaves no copy of standard input behind', async () => {
  const { ground, cluster } = project;
  const copies = () => readdirSync(ground.directory).filter((name) => name.startsWith('mete-input-'));
  const through = ['bash', '-c', 'exec "$@" < <(echo start; exec sleep 1000 2> /dev/null)', 'bash'];
  const running = ground.start(['run', '--master', cluster.master, '--count', '2', '--', 'cat'], { through });
  await waitFor(
    'the copy',
    () => copies().length > 0,
    () => running.output,
  );

  process.kill(-running.pid, 'SIGINT');
  assert.deepEqual([(await endOf(running, 'mete run')).signal, copies()], ['SIGINT', []]);
});
