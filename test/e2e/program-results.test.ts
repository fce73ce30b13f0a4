/** Code gives on an agent what it gives in its program. Its text decides only what is sent ahead. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { packageFolder } from '../../src/base/package-folder.js';
import type { Ended } from './ground.js';
import { canHide, moduleText, openProject, type Project } from './project.js';

const skip = !canHide && 'hiding the project from the agent needs root and unshare';
const READ = "import { readFileSync } from 'node:fs'; const read = (path) => readFileSync(path, 'utf8');";
const WITH_DRIVER = [[], ['--retries', '1']];

const MAIN = `import { connect } from 'mete';
  const [file, argument, options] = JSON.parse(process.argv[2]), cluster = await connect();
  const { default: work } = await import('./' + file);
  const there = await cluster.run(work, argument, options ?? {}).catch((error) => error.message);
  console.log(JSON.stringify({ here: await work(argument), there }));
  await cluster.close();`;

let project: Project;
before(async () => {
  project = await openProject();
  project.linkMete();
  symlinkSync(join(packageFolder(), 'node_modules/typescript'), join(project.directory, 'node_modules/typescript'));
  project.write({ 'main.mjs': MAIN, 'package.json': '{ "dependencies": {} }', '.meteignore': 'private*' });
});
after(() => project.ground.close());

function install(name: string, code: string, manifest: object = {}, folder = `node_modules/${name}`): void {
  project.write({ [`${folder}/index.js`]: code, [`${folder}/package.json`]: JSON.stringify({ name, ...manifest }) });
}

function resultOf({ code, stdout, stderr }: Ended) {
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

function runWith(env: Record<string, string>, args: string[], program?: string): Promise<Ended> {
  const through = ['sh', '-c', 'cd "$0" && exec "$@"', project.directory];
  const options = { env: { ...env, METE_MASTER: project.cluster.master }, through };
  return project.ground.run(args, program === undefined ? options : { ...options, program });
}

async function compare(file: string, code: string, argument?: unknown, options?: object, env = {}) {
  project.write({ [file]: code });
  return resultOf(await runWith(env, [JSON.stringify([file, argument, options])], 'main.mjs'));
}

async function assertResult(expected: unknown, ...call: Parameters<typeof compare>): Promise<void> {
  assert.deepEqual(await compare(...call), { here: expected, there: expected });
}

/** Outside of the project. */
function filesWith(text: string): string[] {
  const options = { cwd: project.ground.directory, encoding: 'utf8' } as const;
  const { stdout } = spawnSync('grep', ['-rls', '-D', 'skip', '--exclude-dir=project', text, '.'], options);
  return stdout.split('\n').filter((line) => line !== '');
}

test('a package that no manifest names is fetched, also for an import of a fetched one', async () => {
  install('indirect', 'module.exports = (name) => import(name);');
  install('@far/away', "export default 'far';", { type: 'module' });

  const code = `'use strict'; const load = require;
    module.exports = async ([first, second]) => (await load(first)(second)).default;`;
  await assertResult('far', 'indirect.cjs', code, ['indirect', '@far/away']);
});

test('code that searches node_modules finds packages, and fetches only what it opens', { skip }, async () => {
  install('plugin-a', "export default 'a';", { type: 'module' });
  install('plugin-b', "module.exports = 'NEVER-OPENED';");

  const code = `import fs from 'node:fs';
    export default async (name) => Promise.all([process.cwd(), import.meta.dirname].map(async (folder) => {
      const modules = folder + '/node_modules/', all = await fs.promises.readdir(modules);
      const plugins = all.filter((one) => one.startsWith('plugin-') && fs.statSync(modules + one).isDirectory());
      return [plugins, fs.existsSync(modules + 'plugin-c'), (await import(modules + name + '/index.js')).default];
    }));`;
  const found = [['plugin-a', 'plugin-b'], false, 'a'];
  await assertResult([found, found], 'search.mjs', code, 'plugin-a');
  assert.deepEqual(filesWith('NEVER-OPENED'), []);
});

test('a fetched plugin gets the instance of its host that the program has', async () => {
  const MODULE = { type: 'module' };
  const hosts = { common: ['module.exports = [];', {}], modern: ['export default [];', MODULE] } as const;

  for (const [format, [code, manifest]] of Object.entries(hosts)) {
    for (const home of ['node_modules', 'workspace']) {
      const [host, plugin] = [`${format}-${home}-host`, `${format}-${home}-plugin`];
      const joins = `import list from '${host}'; list.push('plugin');`;
      install(host, code, manifest, `${home}/${host}`);
      install(plugin, joins, { ...MODULE, peerDependencies: { [host]: '*' } }, `${home}/${plugin}`);
      for (const name of home === 'workspace' ? [host, plugin] : []) {
        symlinkSync(`../workspace/${name}`, join(project.directory, 'node_modules', name));
      }

      const work = `import list from '${host}'; export default async (name) => (await import(name), list);`;
      await assertResult(['plugin'], `${host}.mjs`, work, plugin);
    }
  }
});

test('a fetch that fails on the client says why', async () => {
  // Two versions of two packages need each other in a cycle, which no tree of folders can hold.
  const cycle = ['hen-1', 'egg-1', 'hen-2', 'egg-2'];
  for (const [i, version] of cycle.entries()) {
    const next = cycle[(i + 1) % cycle.length]!;
    install(version.slice(0, 3), '', { dependencies: { [next.slice(0, 3)]: '*' } }, `versions/${version}`);
    mkdirSync(join(project.directory, 'versions', version, 'node_modules'));
    symlinkSync(`../../${next}`, join(project.directory, 'versions', version, 'node_modules', next.slice(0, 3)));
  }
  symlinkSync('../versions/hen-1', join(project.directory, 'node_modules/hen'));

  const { there } = await compare('cycle.cjs', 'module.exports = (name) => require(name);', 'hen');
  assert.match(there, /^cannot fetch the package hen: .*in a cycle/);
});

test('a linked package is fetched without its secrets and ignored files', { skip }, async () => {
  install('linked', "module.exports = require('fs').readFileSync(__dirname + '/data.txt', 'utf8');", {}, 'linked');
  const secrets = ['.env', '.env.local', '.npmrc', 'private.txt', 'tls/server.key'];
  project.write(Object.fromEntries(secrets.map((name) => [`linked/${name}`, '_auth=LINKED-SECRET PRIVATE KEY-----'])));
  project.write({ 'linked/data.txt': 'data' });
  symlinkSync('.env', join(project.directory, 'linked/settings'));
  symlinkSync('../linked', join(project.directory, 'node_modules/linked'));

  await assertResult('data', 'by-name.cjs', 'module.exports = (name) => require(name);', 'linked');
  assert.deepEqual(filesWith('LINKED-SECRET'), []);
});

test('the defaults of a linked package travel, but not its secrets', { skip }, async () => {
  install(
    'settings',
    "module.exports = (name) => require('fs').readFileSync(__dirname + '/' + name, 'utf8');",
    {},
    'settings',
  );
  for (const name of ['.env.defaults', '.env.local.example', '.env.production']) {
    project.write({ [`settings/${name}`]: 'PAGE=50' });
  }
  symlinkSync('../settings', join(project.directory, 'node_modules/settings'));

  const code = 'module.exports = ([name, ...files]) => files.map(require(name));';
  await assertResult(['PAGE=50', 'PAGE=50'], 'settings.cjs', code, ['settings', '.env.defaults', '.env.local.example']);
  const { there } = await compare('settings.cjs', code, ['settings', '.env.production']);
  assert.match(there, /settings\/\.env\.production, which was not sent/);
});

test('the path of a script moves no module, and sends no package until it is started', { skip }, async () => {
  install('large', "module.exports = 'ONLY-OF-THE-SCRIPT';");
  project.write({ 'site/tool.js': "console.log(require('large').length);" });
  const code = `const entry = require('path').join(__dirname, 'tool.js');
    const run = () => String(require('child_process').execSync('node ' + entry, { cwd: __dirname }));
    module.exports = (starts) => [__dirname, starts && run()];`;
  const folder = join(project.directory, 'site');

  await assertResult([folder, false], 'site/paths.cjs', code, false);
  assert.deepEqual(filesWith('ONLY-OF-THE-SCRIPT'), []);
  await assertResult([folder, '18\n'], 'site/paths.cjs', code, true);
});

test('a computed require finds the JSON file beside it, and sends no other', { skip }, async () => {
  project.write({ 'words/de.json': '"hallo"', 'words/keys.json': '"UNUSED-JSON"', 'words/private.json': '"x"' });
  const code = "module.exports = (name) => require('./' + name);";

  await assertResult('hallo', 'words/load.cjs', code, 'de');
  await assertResult('hallo', 'words/load.cjs', code, 'de.json', { files: ['package.json'] });
  assert.match((await compare('words/load.cjs', code, 'private')).there, /Cannot find module/);
  assert.deepEqual(filesWith('UNUSED-JSON'), []);

  project.write({ 'mine.mjs': moduleText("run: () => load('de'),", "import load from './words/load.cjs';") });
  for (const flags of WITH_DRIVER) assert.equal(resultOf(await project.mete('run', ...flags, './mine.mjs')), 'hallo');
});

test('an agent with old files at the same paths runs the sent ones', { skip }, async () => {
  const ofAgent = `/proc/${project.cluster.agents[0]!.running.pid}/root${project.directory}/clone`;
  mkdirSync(ofAgent);
  for (const [name, text] of [
    ['tax.cjs', "require('worker_threads').parentPort.postMessage(19);"],
    ['rate.json', '19'],
  ] as const) {
    writeFileSync(join(ofAgent, name), text);
    project.write({ [`clone/${name}`]: text.replace('19', '21') });
  }

  const code = `const { Worker } = require('worker_threads'), { once } = require('events');
    module.exports = async (name) => [...await once(new Worker(__dirname + '/tax.cjs'), 'message'), require('./' + name)];`;
  await assertResult([21, 21], 'clone/work.cjs', code, 'rate');
});

test('bundled and sent packages have the export conditions of the program', async () => {
  for (const name of ['in-bundle', 'in-folder']) {
    const exports = { module: './index.js', development: './source.js', default: './index.js' };
    install(name, "module.exports = 'built';", { exports });
    project.write({ [`node_modules/${name}/source.js`]: "module.exports = 'source';" });
  }

  const code = "module.exports = (name) => [require('in-bundle'), require(name)];";
  const env = { NODE_OPTIONS: '-C development' };
  await assertResult(['source', 'source'], 'conditions.cjs', code, 'in-folder', {}, env);

  // A driver cannot fetch, so the module names the package.
  const imports = "import work from './conditions.cjs'; const unused = () => require.resolve('in-folder');";
  project.write({ 'mine.mjs': moduleText("run: () => work('in-folder'),", imports) });
  for (const flags of WITH_DRIVER) {
    assert.deepEqual(resultOf(await runWith(env, ['run', ...flags, './mine.mjs'])), ['source', 'source']);
  }
});

test('a module is compiled with the tsconfig that the nearest one refers to', async () => {
  const options = { experimentalDecorators: true, emitDecoratorMetadata: true, useDefineForClassFields: false };
  const compilerOptions = { ...options, lib: ['es5'], types: [], paths: { '@/*': ['./src/*'] } };
  project.write({
    'nx/tsconfig.json': '{ "files": [], "references": [{ "path": "./spec.json" }, { "path": "./app.json" },] }',
    'nx/spec.json': '{ "include": ["src/**/*.spec.ts"] }',
    'nx/app.json': JSON.stringify({ compilerOptions, include: ['src'] }),
    'nx/src/plain.ts': 'export class Plain { unset?: number; }',
    'nx/src/row.ts': `export const types: string[] = [];
      Reflect['metadata'] = (_: string, type: { name: string }) => () => void types.push(type.name);
      function field(_target: object, _name: string) {}
      class Row { @field price!: number; }`,
    'nx/src/job.ts': moduleText(
      'run: () => [types, Object.keys(new Plain())],',
      "import { types } from '@/row'; import { Plain } from './plain';",
    ),
  });
  assert.deepEqual(resultOf(await project.mete('run', './nx/src/job.ts')), [['Number'], []]);
});

test('functions and modules have the time zone of their caller, unless env has one', async () => {
  const env = { TZ: 'Asia/Kolkata' };
  const code = 'export default () => new Date(0).getTimezoneOffset();';
  await assertResult(-330, 'zone.mjs', code, null, {}, env);
  assert.equal((await compare('zone.mjs', code, null, { env: { TZ: 'Asia/Tokyo' } }, env)).there, -540);

  const parts = 'run: offset, finish: (there) => [offset(), there],';
  project.write({ 'mine.mjs': moduleText(parts, "import offset from './zone.mjs';") });
  for (const flags of WITH_DRIVER) {
    assert.deepEqual(resultOf(await runWith(env, ['run', ...flags, './mine.mjs'])), [-330, -330]);
  }
});

test('functions and modules have the NODE_ENV and the locale of their caller, unless env has them', async () => {
  const env = { NODE_ENV: 'staging', LC_ALL: 'de_DE.UTF-8', OTHER: 'a' };
  const code = 'export default () => [process.env.NODE_ENV, (1.5).toLocaleString()];';
  await assertResult(['staging', '1,5'], 'locale.mjs', code, null, {}, env);

  const own = { env: { NODE_ENV: 'test', LANG: 'en_US.UTF-8' } };
  assert.deepEqual((await compare('locale.mjs', code, null, own, env)).there, ['test', '1.5']);

  project.write({
    'mine.mjs': moduleText("run: () => [...work(), 'OTHER' in process.env],", "import work from './locale.mjs';"),
  });
  for (const flags of WITH_DRIVER) {
    assert.deepEqual(resultOf(await runWith(env, ['run', ...flags, './mine.mjs'])), ['staging', '1,5', false]);
  }
});

test('functions keep their text and their names', async () => {
  const helped = 'const tidy = (word) => word.trim(); return tidy(text) + tidy.name;';
  install('callback', `exports.callback = (text) => { ${helped} };`);
  project.write({ 'other.mjs': 'export const text = 1; export class Item {}' });

  const code = `import * as other from './other.mjs'; import { callback } from 'callback';
    class Item { static /* é */ async *list(text) {} get size() { return Item; } }
    const all = [
      (text) => { /* a comment */ ${helped} }, (a = () => 1) => b => ({ a, b }), function () { 'use strict'; },
      Item, Item.list, { method( text ){ return import(text) } }.method, other.Item,
    ];
    export default () => [all.map((one) => one.name + one), all[1]()(2).b, (0, eval)(String(callback))(' a '), other.text];`;
  const { here, there } = await compare('texts.mjs', code);
  assert.deepEqual(there, here);

  project.write({ 'mine.mjs': moduleText('run: work,', "import work from './texts.mjs';") });
  for (const flags of WITH_DRIVER) assert.deepEqual(resultOf(await project.mete('run', ...flags, './mine.mjs')), here);
});

test('module.parent is the module that has required a file', async () => {
  const role = "module.exports = module.parent ? module.parent.filename : 'program';";
  install('bundled-role', role);
  install('sent-role', `${role} __dirname;`);
  project.write({ 'roles/sloppy.js': role, 'roles/strict.js': `'use strict'; ${role}` });

  const code = `const all = [require('bundled-role'), require('sent-role'), require('./sloppy'), require('./strict')];
    module.exports = () => all;`;
  const parents = Array(4).fill(join(project.directory, 'roles/work.cjs'));
  await assertResult(parents, 'roles/work.cjs', code);

  project.write({ 'mine.mjs': moduleText('run: work,', "import work from './roles/work.cjs';") });
  for (const flags of WITH_DRIVER)
    assert.deepEqual(resultOf(await project.mete('run', ...flags, './mine.mjs')), parents);
});

test('all parts of a module find the files of --file, also with a driver', { skip }, async () => {
  const imports = `${READ} const tables = ['./near.txt', '../tables/far.txt'].map((path) => read(new URL(path, import.meta.url)));`;
  project.write({
    'job/near.txt': 'near',
    'tables/far.txt': 'far',
    'job/join.mjs': moduleText("run: () => [...tables, read('near.txt')],", imports),
  });

  const through = ['sh', '-c', 'cd "$0" && exec "$@"', join(project.directory, 'job')];
  const run = (...args: string[]) =>
    project.ground.run(args, { env: { METE_MASTER: project.cluster.master }, through });
  for (const flags of WITH_DRIVER) {
    const ended = await run('run', ...flags, '--file', '.', '--file', '../tables', './join.mjs');
    assert.deepEqual(resultOf(ended), ['near', 'far', 'near']);
  }
  assert.match((await run('run', './join.mjs')).stderr, /FILE_NOT_SENT.*near\.txt.*send\s+it\s+with\s+--file/s);
});

test('an absolute path leads to its sent copy, and an error advises sending an ignored file', { skip }, async () => {
  project.write({ 'pages/a.txt': 'a', 'pages/private.txt': 'b' });
  const errorOf = async (name: string) =>
    (await compare('read.mjs', `${READ} export default read;`, join(project.directory, name), { files: ['pages'] }))
      .there;

  assert.equal(await errorOf('pages/a.txt'), 'a');
  assert.match(await errorOf('pages/private.txt'), /send it with the option "files"/);
});
