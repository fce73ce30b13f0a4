/**
 * dist/client: the commands that only talk to a running cluster. Loading their modules one by one takes more time than
 * most of them run, so they are bundled into main.cjs. It is a script, which start.cjs runs with V8's code cache. It
 * has copies of its packages, which the cache then covers too. Modules that few of them need, as for elections in
 * ZooKeeper, are loaded from dist/src. The licenses of bundled packages are in LICENSES.txt.
 */
import { writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { cachedScript } from './cached-script.mjs';
import { licencesOf } from './licences.mjs';
import { NODE_BUNDLE, OPTIONAL_NATIVE } from './node-bundle.mjs';
import { ROOT } from './process.mjs';

/** `mete run` is among them if it runs a command, not a job. */
export const CLIENT_COMMANDS = [
  ...['execute', 'status', 'why', 'logs', 'exec', 'files', 'kill', 'history', 'slurm'],
  ...['jobs', 'job', 'apply', 'scale', 'restart', 'stop', 'wait', 'retry', 'rollback', 'delete', 'services'],
  ...['hold', 'release', 'requeue', 'signal'],
  ...['state', 'agents', 'frameworks', 'tasks', 'offers', 'roles'],
  ...['quota', 'weight', 'maintenance', 'reserve', 'volume', 'context', 'completion', '__complete'],
];

/** Modules that are bundled although they are imported on demand. */
const FOLDERS = 'jobs/managed|tasks|history|views|operators|contexts|completion';
const OF_CLI = `program|jobs/(?:commands|execute)|(?:${FOLDERS})/[\\w-]+`;
const OF_CLIENTS = `clients/(?:slurm/[\\w-]+|cli/(?:${OF_CLI}))`;
const BUNDLED = new RegExp(`^src/(?:${OF_CLIENTS}|platform/transport/ws-connect)\\.js$`);

/** Leaves other imports on demand to dist/src. @type {import('esbuild').Plugin} */
const onDemand = {
  name: 'imports on demand',
  setup({ onResolve }) {
    onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      const file = relative(ROOT, resolve(resolveDir, path));
      return kind === 'dynamic-import' && !BUNDLED.test(file) ? { path: `../${file}`, external: true } : undefined;
    });
  },
};

/** Modules that take a millisecond or more to load, and that most commands import but do not use. */
const LAZY_BUILT_IN = [
  'child_process',
  'crypto',
  'dns/promises',
  'fs/promises',
  'https',
  'os',
  'readline/promises',
  'stream/promises',
  'timers/promises',
  'tls',
  'tty',
  'zlib',
];
const LAZY = new RegExp(`^(?:(?:node:)?(?:${LAZY_BUILT_IN.join('|')})|log-update|cli-table3|string-width)$`);

/** A module that loads another when an export is first read. The proxy is its prototype, because esbuild copies the own
 * properties of a module. @param {string} name */
function lazyModule(name) {
  const loaded = `require(${JSON.stringify(name)})`;
  if (name === 'cli-table3') return `module.exports = function (options) { return new (${loaded})(options); };`;
  if (name === 'string-width') return `module.exports = (text) => ${loaded}.default(text);`;
  const get = `(_, key) => key === '__esModule' ? undefined : (loaded ??= ${loaded})[key]`;
  return `let loaded; module.exports = Object.create(new Proxy({}, { get: ${get} }));`;
}

/** @type {import('esbuild').Plugin} */
const lazyModules = {
  name: 'lazy modules',
  setup({ onResolve, onLoad }) {
    // cli-table3 has a version of string-width of its own.
    onResolve({ filter: LAZY, namespace: 'file' }, ({ path, importer }) =>
      path === 'string-width' && importer.includes('node_modules') ? undefined : { path, namespace: 'lazy' },
    );
    onLoad({ filter: /./, namespace: 'lazy' }, ({ path }) => ({ contents: lazyModule(path), resolveDir: ROOT }));
  },
};

/** Replaces `performance`, which loads ten modules of Node. */
const CLOCK = 'const meteNow = () => process.uptime() * 1000, meteTimeOrigin = Date.now() - meteNow();';

/** @param {string} hash of main.cjs */
const startWith = (hash) => `import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { join } from 'node:path';
import { runBundle } from './src/bin/run-bundle.ts';
const path = join(__dirname, 'main.cjs');
const parameters = [module.require.bind(module), path, __dirname, (name) => import(name), pathToFileURL(path).href];
// Nothing is left to do then, and this spares Node the time to free its heap.
process.once('beforeExit', () => process.exit());
runBundle({ path, source: readFileSync(path, 'latin1'), hash: '${hash}', parameters });`;

/** Writes the files to a folder. @param {string} outdir */
export async function buildClientFile(outdir) {
  const { metafile, outputFiles } = await build({
    ...NODE_BUNDLE,
    entryPoints: ['src/bin/mete.ts'],
    write: false,
    banner: { js: `(function (require, __filename, __dirname, meteImport, meteUrl) {'use strict';${CLOCK}` },
    footer: { js: '})' },
    define: {
      // Its native part takes longer to load than it can save here.
      'process.env.MSGPACKR_NATIVE_ACCELERATION_DISABLED': '"true"',
      'performance.now': 'meteNow',
      'performance.timeOrigin': 'meteTimeOrigin',
      'import.meta.url': 'meteUrl',
    },
    external: OPTIONAL_NATIVE,
    plugins: [onDemand, lazyModules],
  });
  const { code, hash } = cachedScript(outputFiles.map(({ text }) => text).join(''));
  const contents = startWith(hash);
  const outfile = join(outdir, 'start.cjs');
  await build({ ...NODE_BUNDLE, stdin: { contents, resolveDir: ROOT }, outfile });
  writeFileSync(join(outdir, 'main.cjs'), code);
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
