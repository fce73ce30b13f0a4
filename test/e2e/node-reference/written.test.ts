/** Cases that the generator lacks, above all code that fails under Node but has worked on agents. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { moduleText, type Project } from '../project.js';
import { assertEqual, compare, type Compared, openComparison } from './comparison.js';

const COMPILED = `Object.defineProperty(exports, '__esModule', { value: true });
  exports.default = Object.assign(function () { return 'default'; }, { only: 'only' });
  exports.named = 'named';`;

const FILES = {
  'package.json': '{}',
  'jsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./lib/*"] } } }',
  'lib/plain.js': "exports.id = 'plain';",
  'lib/typed.ts': "export const id: string = 'typed';",
  'lib/both.ts': "export const id: string = 'TypeScript';",
  'lib/both.js': "exports.id = 'JavaScript';",
  'lib/uses-both.ts': "export { id } from './both';",
  'lib/data.json': '{ "id": "data" }',
  'lib/marks.mjs': 'export const marks = []; export const mark = (name) => marks.push(name);',
  'node_modules/compiled/package.json': '{}',
  'node_modules/compiled/index.js': COMPILED,
  'node_modules/placed/package.json': '{}',
  'node_modules/placed/index.js': `${COMPILED} exports.folder = typeof __dirname;`,
  'node_modules/bundlers/package.json': '{ "module": "esm.js" }',
  'node_modules/bundlers/esm.js': "export const id = 'module';",
  'node_modules/hidden/package.json': '{}',
  'node_modules/hidden/index.js': "Object.assign(exports, { id: 'hidden' });",
  'node_modules/umd/package.json': '{}',
  'node_modules/umd/index.js': `(function (factory) { factory(require, exports); })(
    function (require, exports) { exports.id = require('./part').id; });`,
  'node_modules/umd/part.js': "exports.id = 'part';",
  'node_modules/bare.js': "exports.id = 'bare';",
  'global/shared/tools.js': "exports.id = 'global';",
  'global/plugin/package.json': '{}',
  'global/plugin/index.js': "exports.id = 'plugin';",
  'lib/passes-on.mjs': "export * from 'reads';",
  'lib/calls-back.mjs': "import { work } from '../entered-late.mjs'; work();",
  'lib/ticks.mjs': "export const ticks = []; Promise.resolve().then(() => ticks.push('tick'));",
  'node_modules/reads/package.json': '{ "type": "module", "exports": "./index.js" }',
  'node_modules/reads/index.js': `export const seen = typeof import.meta.url;
    export let count = await 0; export const add = () => count++; export { count as default };`,
  'node_modules/plain/package.json': '{ "type": "module", "exports": "./index.js" }',
  'node_modules/plain/index.js': 'export const url = import.meta.url;',
  'node_modules/waits/package.json': '{ "type": "module", "exports": "./index.js" }',
  'node_modules/waits/index.js': 'export const rate = await 19;',
  'lib/passes-wait.mjs': "export * from 'waits';",
  'node_modules/addon/package.json': '{}',
  'node_modules/addon/binding.gyp': '',
  'node_modules/starred/package.json': '{ "type": "module", "exports": { "./*": "./lib/*" } }',
  'node_modules/starred/lib/part.js': "export const id = 'part';",
};

const EQUAL: Record<string, string> = {
  'annotated.mjs': `import { mark, marks } from './lib/marks.mjs';
    /* @__PURE__ */ mark('pure'); export const work = () => marks;`,
  'without-manifest.cjs': "exports.work = () => [require('bare').id, require('shared/tools').id];",
  'umd.mjs': "import umd from 'umd'; export const work = () => umd.id;",
  'computed-global.cjs': "exports.work = () => require(['plug', 'in'].join('')).id;",
  'live.mjs': `import live, { add, count } from 'reads'; import * as all from 'plain';
    export const work = async () => [add(), count, live, Object.keys(all), (await import('plain')) === all];`,
  'one-tick.mjs': `import { ticks } from './lib/ticks.mjs'; import 'plain'; const early = [...ticks];
    export const work = () => [early, ticks];`,
  'addon-data.mjs': "import data from 'addon/package.json' with { type: 'json' }; export const work = () => data;",
  'required-async.cjs': `exports.work = async () => {
    const codeOf = (load) => { try { return load(); } catch ({ code }) { return code; } };
    return [codeOf(() => require('waits')), codeOf(() => require('./lib/passes-wait.mjs')), (await import('waits')).rate];
  };`,
  'optional-import.mjs': "export const work = () => import('not-installed').catch(({ code }) => code);",
  'late-order.cjs': "exports.work = async () => Object.keys(await import('./lib/passes-on.mjs')).sort();",
  'late-default.cjs': "exports.work = async () => Object.keys((await import('placed')).default);",
};

/** By file: its code, and the result of `work`. Under Node it fails, but it has worked on the agents of a release. */
const ONLY_ON_AGENTS: Record<string, [code: string, result: unknown]> = {
  'no-extension.mjs': ["export const work = async () => (await import('./lib/plain')).id;", 'plain'],
  'typescript.cjs': [
    "exports.work = () => [require('./lib/typed').id, require('./lib/typed.js').id];",
    ['typed', 'typed'],
  ],
  'from-typescript.cjs': ["exports.work = () => require('./lib/uses-both.ts').id.toLowerCase();", 'typescript'],
  'alias.mjs': ["export const work = async () => (await import('@/plain')).id;", 'plain'],
  'module-field.mjs': ["export const work = async () => (await import('bundlers')).id;", 'module'],
  'entered-late.mjs': [
    "import './lib/calls-back.mjs'; import { url } from 'plain'; export function work() { return url.slice(0, 4); }",
    'file',
  ],
  'json.mjs': ["export const work = async () => (await import('./lib/data.json')).default.id;", 'data'],
  'hidden-name.mjs': ["export const work = async () => (await import('hidden')).id.length;", 6],
  'require.mjs': ["export const work = () => [require('compiled').named, typeof __dirname];", ['named', 'string']],
  'calls-default.cjs': ["exports.work = async () => (await import('compiled')).default();", 'default'],
  'binds-default.cjs': [
    "exports.work = async () => { const { default: make } = await import('placed'); return make(); };",
    'default',
  ],
};

// An ES module needs no `type`.
EQUAL['default.js'] = "import all from 'compiled'; export const work = () => [all.named, all.default()];";
ONLY_ON_AGENTS['called.js'] = ["import make from 'compiled'; export const work = () => make();", 'default'];
ONLY_ON_AGENTS['member.js'] = ["import make from 'compiled'; export const work = () => make.only.length;", 4];

let project: Project;
let all: Record<string, Compared>;

before(async () => {
  project = await openComparison();
  project.linkMete(process.env['METE_RELEASE']);

  const lenient = Object.fromEntries(Object.entries(ONLY_ON_AGENTS).map(([file, [code]]) => [file, code]));
  project.write({ ...FILES, ...EQUAL, ...lenient });
  all = await compare(project, Object.keys({ ...EQUAL, ...lenient }));
});
after(() => project.ground.close());

for (const file of Object.keys(EQUAL)) test(`${file} runs as under Node`, () => assertEqual(all[file]!));

/** Prints the `id` that a request exports, here and on the agent. */
async function idsUnderTsx(request: string): Promise<string> {
  project.write({
    'twin.mts': `import { id } from '${request}'; export const work = () => id;`,
    'twin-main.mts': `import { connect } from 'mete'; import { work } from './twin.mts';
      const cluster = await connect(); console.log(work(), await cluster.run(work)); await cluster.close();`,
  });

  const options = { cwd: project.directory, env: { ...process.env, METE_MASTER: project.cluster.master } };
  const flags = ['--import', import.meta.resolve('tsx')];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, 'twin-main.mts'], options);
  return stdout;
}

test('under tsx, the name of a JavaScript file means the TypeScript beside it', async () => {
  assert.equal(await idsUnderTsx('./lib/both.js'), 'TypeScript TypeScript\n');
});

test('under tsx, a name that a pattern of exports matches is refused without its extension', async () => {
  await assert.rejects(idsUnderTsx('starred/part'), /INVALID_ARGUMENT.*Could not resolve "starred\/part"/);
  assert.equal(await idsUnderTsx('starred/part.js'), 'part part\n');
});

test('a module fails if it imports a name that a travelling package lacks', async () => {
  project.write({ 'misspelt.mjs': moduleText('run: () => cuont,', "import { cuont } from 'reads';") });

  assert.match((await project.mete('run', './misspelt.mjs')).stderr, /export named 'cuont'/);
});

for (const [file, [, value]] of Object.entries(ONLY_ON_AGENTS)) {
  test(`${file} still works on an agent`, () => {
    assert.ok('error' in all[file]!.node);
    assert.deepEqual(all[file]!.agent, { value });
  });
}
