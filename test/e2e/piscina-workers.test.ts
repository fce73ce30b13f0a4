/** Ordinary workers give the same results under Piscina and on an agent that cannot see their project. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { packageFolder } from '../../src/base/package-folder.js';
import type { Ended } from './ground.js';
import { canHide, moduleText, openProject, type Project } from './project.js';

const REQUIRE = "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);";
const READ = "import { readFileSync } from 'node:fs'; const read = (path) => readFileSync(path, 'utf8');";
const answer = (start: string) => `new Promise((ok, no) => ${start}.on('message', ok).on('error', no))`;
const thread = (path: string) => `import { Worker } from 'node:worker_threads';
  export default (name) => ${answer(`new Worker(new URL(${path}, import.meta.url), { workerData: name })`)};`;

const PACKAGES: Record<string, [code: string, manifest?: object]> = {
  dep: ["module.exports = 'dep';"],
  host: ['exports.load = (name) => require(name); exports.later = (name) => import(name);'],
  state: ['module.exports = [];'],
  plugin: ["require('state').push(require('inner'));", { dependencies: { state: '1', inner: '1' } }],
  inner: ["module.exports = 'inner';"],
  modern: ["export default 'modern';", { type: 'module', exports: { import: './index.js' } }],
  old: ['module.exports = () => (total = 3);'],
  unused: ["module.exports = 'STAYS-HOME';"],
};

const FILES = {
  'package.json': JSON.stringify({
    name: 'site',
    dependencies: Object.fromEntries(Object.keys(PACKAGES).map((name) => [name, '1'])),
  }),
  '.meteignore': 'private*\n/generated',
  'generated/a.js': "module.exports = 'generated';",
  'generated/keys.json': '"STAYS-HOME"',
  'generated/private.js': "module.exports = 'STAYS-HOME';",
  'keys.json': '"STAYS-HOME"',
  'private.json': '"STAYS-HOME"',
  'formats/private.js': "module.exports = 'STAYS-HOME';",
  'formats/README.md': '# Formats',
  'formats/csv.js': "require('../list.js').push('csv'); module.exports = require('dep');",
  'list.js': "'use strict'; module.exports = [];",
  'lib/inner.mjs': `import { parentPort } from 'node:worker_threads'; import dep from 'dep'; import list from '../list.js';
    parentPort.postMessage([dep, list]);`,
  'lib/asks.mjs': `import { parentPort, workerData } from 'node:worker_threads';
    parentPort.postMessage((await import(workerData)).default);`,
  'lib/forget.js': 'module.exports = (path) => delete require.cache[path];',
  'lib/prints.mjs': "import modern from 'modern'; console.log(modern);",
  'lib/child.js': "process.send(require('dep'), () => process.disconnect());",
  'sent/uses.mjs': "export { default } from 'modern';",
  'sent/asks.cjs': `const first = require(process.argv[2]);
    require('./late.cjs').then((second) => process.send([first, second.default], () => process.disconnect()));`,
  'sent/late.cjs': "module.exports = import('./uses.mjs');",
  'sent/registers.mjs': "import list, { Base } from '../registry.mjs'; list.push(new Base());",
  'sent/counts.mjs': "import { add, count } from '../counter.mjs'; add(); export default count;",
  'sent/colors.mjs': "import { Color } from '../color.mjs'; export default Color.Green;",
  'color.mjs': 'export var Color; (function (Color) { Color.Green = 1; })(Color || (Color = {}));',
  'counter.mjs': 'export let count = 0; export const add = () => count++;',
  'base.mjs': 'await 0; export class Base {}',
  'registry.mjs': "export * from './base.mjs'; export default [];",
  'assets/views/a.html': 'page',
  'data/rows.csv': 'rows',
  'tool/rows.csv': 'rows',
};

/** By file: its code, and the argument, the option `files` and the working directory of its call. */
const WORKERS: Record<string, [code: string, argument?: string, files?: string[], directory?: string]> = {
  'manifest.mjs': [`${REQUIRE} const { name } = require('./package.json'); export default () => name;`],
  'thread.mjs': [thread("'./lib/inner.mjs'")],
  'thread-with-files.mjs': [thread("'./lib/inner.mjs'"), '', ['lib']],
  'thread-on-demand.mjs': [thread("'./lib/asks.mjs'"), 'modern'],
  'itself.cjs': [
    `const { Worker, workerData, parentPort } = require('worker_threads');
    if (workerData === 'deep') parentPort.postMessage(7);
    module.exports = () => ${answer("new Worker(__filename, { workerData: 'deep' })")};`,
  ],
  'fork.cjs': [
    `module.exports = () => ${answer("require('child_process').fork(require('path').join(__dirname, 'lib', 'child'))")};`,
  ],
  'promise.cjs': ['let n; module.exports = (async () => { n = await 7; return () => n; })();'],
  'promise.mjs': ['let n; export default new Promise((ok) => setTimeout(() => { n = 7; ok(() => n); }, 5));'],
  'move.cjs': ["module.exports = () => require('piscina').move(Uint8Array.of(7));"],
  'sloppy.cjs': [
    `module.exports = async function (a) {
      with (Math) n = max(010, 1);
      arguments[0] = Object.freeze({}).x = 'alias';
      return [n, a, (function () { return typeof this; })(), (await import('./list.js')).default, "require(a)"];
    };`,
  ],
  'hidden-require.cjs': [
    "module.exports = () => [module['req' + 'uire']('node:path').sep, module['require']('./package.json')];",
  ],
  'sloppy-package.mjs': ["import old from 'old'; export default () => old();"],
  'generated.cjs': ['module.exports = (name) => require(`./generated/${name}`);', 'a'],
  'pattern.cjs': ["'use strict'; module.exports = (name) => [require(`./formats/${name}`), require('./list')];", 'csv'],
  'computed.cjs': [
    "const list = require('./list'); module.exports = (path) => [require(path), list];",
    './formats/csv',
    ['../formats', '../list.js', 'rows.csv'],
    'data',
  ],
  'computed.mjs': ['export default async (path) => (await import(path)).default;', './sent/uses.mjs', ['sent']],
  'enum.mjs': [
    "import { Color } from './color.mjs'; export default async (path) => Color.Green + (await import(path)).default;",
    './sent/colors.mjs',
    ['sent', 'color.mjs'],
  ],
  'src/view.mjs': [
    `${READ} export default () => read(new URL('../assets/views/a.html', import.meta.url)) + read('rows.csv');`,
    '',
    ['../assets/views', 'rows.csv'],
    'data',
  ],
  'reload.cjs': [
    `'use strict'; module.exports = () => {
      require('./list').push(1);
      const before = require('./list');
      require('./lib/forget')(require.resolve('./list'));
      return [before, require('./list')];
    };`,
  ],
  'tool/writes.cjs': [
    `const fs = require('fs'), read = (path) => fs.readFileSync(path, 'utf8');
    module.exports = (path) => {
      fs.writeFileSync(__dirname + '/new', read(__dirname + '/' + path));
      return [String(require('child_process').execSync('cat new; rm new')), __dirname === process.cwd()];
    };`,
    '../assets/views/a.html',
    ['rows.csv', '../assets'],
    'tool',
  ],
  'tool/thread.mjs': [thread("'../lib/asks.mjs'"), 'modern', ['rows.csv'], 'tool'],
  'tool/lists.cjs': [
    `const fs = require('fs');
    module.exports = () => [
      fs.mkdirSync('.', { recursive: true }),
      fs.readdirSync(__dirname + '/../assets'),
      fs.readdirSync('.', { recursive: true }).filter((name) => name.endsWith('.csv')),
    ];`,
    '',
    ['rows.csv', '../assets'],
    'tool',
  ],
  'one-instance.mjs': [
    `export default async (path) => {
      const { default: list, Base } = await import('./registry.mjs');
      await import(path);
      return list.map((one) => one instanceof Base);
    };`,
    './sent/registers.mjs',
    ['sent', 'registry.mjs'],
  ],
  'children-on-demand.cjs': [
    `const { fork } = require('child_process'), { Worker } = require('worker_threads');
    module.exports = async (code) => [
      await ${answer('new Worker(code, { eval: true })')},
      await ${answer("fork('sent/asks.cjs', ['state'], { env: {} })")},
      /preload/.test(process.env.NODE_OPTIONS),
    ];`,
    "require('worker_threads').parentPort.postMessage(require('inner'))",
    ['sent'],
  ],
  'program.cjs': [
    "module.exports = () => String(require('child_process').execFileSync('node', [__dirname + '/lib/prints.mjs']));",
    '',
    ['sent'],
  ],
  'require-on-demand.mjs': [
    `import host from 'host'; import state from 'state';
    export default (name) => { state.push('once'); host.load(name); return state; };`,
    'plugin',
  ],
  'import-on-demand.mjs': [
    "import host from 'host'; export default async (name) => (await host.later(name)).default;",
    'modern',
  ],
};

/** Workers that lack a file on the agent, and its name. */
const MISSING: typeof WORKERS = {
  'data.mjs': [
    `${READ} ${REQUIRE} /* require('./keys.json') */ export default () => read(new URL('./keys.json', import.meta.url));`,
    'keys.json',
  ],
  'ignored.mjs': [`${REQUIRE} const key = require('./private.json'); export default () => key;`, 'private.json'],
  'generated-data.cjs': ['module.exports = (name) => require(`./generated/${name}`);', 'keys.json'],
  'generated-secret.cjs': ['module.exports = (name) => require(`./generated/${name}`);', 'private.js'],
  'unsent.cjs': ["module.exports = (name) => require('./formats/' + name);", 'private.js'],
};

const MAIN = `import { connect } from 'mete'; import { Piscina } from 'piscina';
  const [file, argument, files, directory] = JSON.parse(process.argv[2]), filename = process.cwd() + '/' + file;
  process.chdir(directory ?? '.');
  const pool = new Piscina({ filename, maxThreads: 1 }), cluster = await connect();
  const work = await (await import(filename)).default;
  const there = await cluster.run(work, argument, { files }).catch((error) => error.message);
  console.log(JSON.stringify({ here: await pool.run(argument), there }));
  await Promise.all([pool.destroy(), cluster.close()]);`;

function resultOf({ code, stdout, stderr }: Ended) {
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

let project: Project;
before(async () => {
  project = await openProject();
  project.linkMete();
  for (const name of ['piscina', 'typescript']) {
    symlinkSync(join(packageFolder(), 'node_modules', name), join(project.directory, 'node_modules', name));
  }

  project.write({ ...FILES, 'main.mjs': MAIN });
  for (const [file, [code]] of Object.entries({ ...WORKERS, ...MISSING })) project.write({ [file]: code });
  for (const [name, [code, manifest]] of Object.entries(PACKAGES)) {
    const folder = `node_modules/${name}`;
    project.write({ [`${folder}/index.js`]: code, [`${folder}/package.json`]: JSON.stringify({ name, ...manifest }) });
  }
});
after(() => project.ground.close());

async function compare(file: string, [, ...call]: readonly unknown[]) {
  return resultOf(await project.node('main.mjs', JSON.stringify([file, ...call])));
}

for (const [file, worker] of Object.entries(WORKERS)) {
  test(`${file} gives the result that it gives under Piscina`, async () => {
    const { here, there } = await compare(file, worker);
    assert.ok(here);
    assert.deepEqual(there, here);
  });
}

test('a sent file cannot import a variable of a bundled module, of which it would see another value', async () => {
  project.write({
    'twice.mjs': `import { add } from './counter.mjs';
      export default async (path) => (add(), import(path).then((all) => all.default, ({ message }) => message));`,
  });

  const ended = await project.node(
    'main.mjs',
    JSON.stringify(['twice.mjs', './sent/counts.mjs', ['sent', 'counter.mjs']]),
  );
  const { here, there } = resultOf(ended);
  assert.equal(here, 2);
  assert.match(String(there), /counter\.mjs exports the variable count, .*; export an object or a function instead/);
});

test('a warning names the script that keeps the matches of a computed path out of the bundle', async () => {
  project.write({
    'drafts/whole.js': 'module.exports = 1;',
    'drafts/broken.js': 'a b (',
    'drafts.cjs': 'module.exports = (name) => require(`./drafts/${name}`);',
  });

  const ended = await project.node('main.mjs', JSON.stringify(['drafts.cjs', 'whole', ['drafts']]));
  assert.deepEqual(resultOf(ended), { here: 1, there: 1 });
  assert.match(ended.stderr, /are not bundled: .*broken\.js:1: Expected/);
});

test('a module finds an absolute path of the option files at its own place', async () => {
  project.write({ 'absolute.mjs': `${READ} export default (path) => read(new URL(path, import.meta.url));` });

  const files = ['data', join(project.directory, 'assets/views')];
  assert.equal((await compare('absolute.mjs', ['', 'assets/views/a.html', files])).there, 'page');
});

test('on a shared disk, a module beside a sent path writes to its own folder, and a warning names the copy', async () => {
  project.write({
    '../tool/sent.txt': 'before',
    '../tool/unsent.txt': 'unsent',
    '../tool/work.cjs': `const fs = require('fs'), read = (path) => fs.readFileSync(path, 'utf8');
      module.exports = () => fs.writeFileSync(__dirname + '/new.txt', read('sent.txt') + ' ' + read(__dirname + '/unsent.txt'));`,
    'shared.mjs': `import { connect } from 'mete'; import fs from 'node:fs'; import work from '../tool/work.cjs';
      const cluster = await connect(), call = cluster.run(work, 0, { files: ['data', '../tool/sent.txt'] });
      fs.writeFileSync('../tool/sent.txt', 'after');
      await call.finally(() => cluster.close());
      console.log(JSON.stringify(fs.readFileSync('../tool/new.txt', 'utf8')));`,
  });

  const ended = await project.node('shared.mjs');
  assert.equal(resultOf(ended), 'before unsent');
  assert.match(ended.stderr, /MeteWarning: .*tool\/sent\.txt, not to its sent copy; the copy is "sent\.txt"/);
});

test('a program without the hooks finds the dependencies of a project that computes names', async () => {
  project.write({
    'starter/package.json': '{ "dependencies": { "host": "1", "dep": "1" } }',
    'starter/work.cjs': `require('host');
      module.exports = (command) => String(require('child_process').execSync(command));`,
  });

  const command = `NODE_OPTIONS= node -p "require('dep')"`;
  assert.deepEqual(await compare('starter/work.cjs', ['', command]), { here: 'dep\n', there: 'dep\n' });
});

test('a package that searches node_modules by itself finds the dependencies of its project', async () => {
  project.write({
    'app/package.json': '{ "dependencies": { "finder": "1", "dep": "1" } }',
    'app/work.cjs': "module.exports = (start) => require('finder')(start);",
    'node_modules/finder/package.json': '{}',
    'node_modules/finder/index.js': `const names = require('fs').readdirSync(__dirname + '/../../node_modules');
      module.exports = (start) => names.filter((name) => name.startsWith(start)).map((name) => require(name));`,
  });
  assert.deepEqual(await compare('app/work.cjs', ['', 'de']), { here: ['dep'], there: ['dep'] });
});

const skip = !canHide && 'hiding the project from the agent needs root and unshare';

test('data, ignored files and unused packages stay at home, and errors name the option files', { skip }, async () => {
  for (const [file, worker] of Object.entries(MISSING)) {
    assert.match((await compare(file, worker)).there, new RegExp(`${worker[1]!}.*option "files"`));
  }

  const options = { cwd: project.ground.directory, encoding: 'utf8' } as const;
  const paths = execFileSync('grep', ['-rls', '-D', 'skip', 'STAYS-HOME', '.'], options).trimEnd().split('\n');
  assert.deepEqual(
    paths.filter((path) => !path.startsWith('./project/')),
    [],
  );
});

test('a module has named code, packages and the folders of its inputs, also with a driver', async () => {
  const imports = `import name from './manifest.mjs'; import thread from './thread.mjs'; import sloppy from './sloppy.cjs';
    import later from './import-on-demand.mjs'; import { relative } from 'node:path'; ${READ} const home = process.cwd();`;
  const parts = `split: ([{ path }]) =>
      ({ units: 1, unit: 'items', piece: () => [path, path.split('/').at(-3), relative(home, path), read(path)] }),
    run: async (piece) => [...piece, name(), await thread(), (await sloppy(0))[0], await later('mod' + 'ern')],`;
  project.write({ 'mine.mjs': moduleText(parts, imports) });

  const path = join(project.directory, 'data/rows.csv');
  for (const flags of [[], ['--retries', '1']]) {
    const result = resultOf(await project.mete('run', ...flags, './mine.mjs', '--input', 'data'));
    assert.deepEqual(result, [path, 'project', 'data/rows.csv', 'rows', 'site', ['dep', []], 8, 'modern']);
  }
});

test('decorators get the metadata that they get in the program, and in a module that of the project', async () => {
  project.write({
    'typed/base.json': '{ "compilerOptions": { "emitDecoratorMetadata": true, "experimentalDecorators": true } }',
    'typed/tsconfig.json': `{ // "emitDecoratorMetadata": false
      "extends": "./base", "compilerOptions": { "lib": ["es5"], "types": [], "noEmit": true }, }`,
    'typed/kind.ts': 'export enum Kind { A }',
    'typed/work.ts': `import { Kind } from './kind'; const types: string[] = [];
      Reflect['metadata'] = (_: string, type: { name: string }) => () => void types.push(type.name);
      function field(_target: object, _name: string) {}
      export class Row { @field name!: string; @field kind!: Kind; }
      export const work = () => types;`,
    'typed/main.cjs': `require.extensions['.ts'] = (module, file) => module._compile(
        require('typescript').transpileModule(require('fs').readFileSync(file, 'utf8'), { compilerOptions: { ...require('./base.json').compilerOptions, module: 'commonjs' } }).outputText, file);
      const { work } = require('./work.ts');
      import('mete').then(({ connect }) => connect()).then(async (cluster) => {
        console.log(JSON.stringify([work(), await cluster.run(work)]));
        await cluster.close();
      });`,
    'mine.mjs': moduleText('run: work,', "import { work } from './typed/work.ts';"),
  });

  const [here, there] = resultOf(await project.node('typed/main.cjs'));
  assert.deepEqual([here[0], there], ['String', here]);
  assert.deepEqual(resultOf(await project.mete('run', './mine.mjs')), ['String', 'Number']);
});

test('without typescript, a module with decorators is refused only if code may read their metadata', async () => {
  const row = 'const names = []; class Row { @((_, name) => void names.push(name)) price: number; }';
  project.write({
    '../bare/tsconfig.json': '{ "compilerOptions": { "emitDecoratorMetadata": true, "experimentalDecorators": true } }',
    '../bare/names.ts': moduleText('run: () => names,', row),
    '../bare/types.ts': moduleText("run: () => Reflect.getMetadata('design:type', Row.prototype, 'price'),", row),
  });

  assert.deepEqual(resultOf(await project.mete('run', '../bare/names.ts')), ['price']);
  assert.match((await project.mete('run', '../bare/types.ts')).stderr, /emitDecoratorMetadata[^]*install\s+typescript/);
});
