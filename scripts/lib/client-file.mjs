/**
 * dist/client/main.js: the commands that only talk to a running cluster, bundled into one file. Loading their modules
 * one by one takes more time than most of them run. Modules that few of them need, as for elections in ZooKeeper, are
 * loaded from dist/src. The licenses of bundled packages are in LICENSES.txt.
 */
import { writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { licencesOf } from './licences.mjs';
import { FOR_COMMON_JS, NODE_BUNDLE, OPTIONAL_NATIVE } from './node-bundle.mjs';
import { ROOT } from './process.mjs';

/** `mete run` is among them if it runs a command, not a job. */
export const CLIENT_COMMANDS = [
  ...['execute', 'status', 'why', 'logs', 'exec', 'files', 'kill', 'history'],
  ...['jobs', 'job', 'apply', 'scale', 'restart', 'stop', 'wait', 'retry', 'rollback', 'services'],
  ...['state', 'agents', 'frameworks', 'tasks', 'offers', 'roles'],
  ...['quota', 'weight', 'maintenance', 'reserve', 'volume', 'context', 'completion', '__complete'],
];

/** Modules that are bundled although they are imported on demand. */
const FOLDERS = 'jobs/managed|tasks|history|views|operators|contexts|completion';
const BUNDLED = new RegExp(`^src/clients/cli/(?:program|jobs/(?:commands|execute)|(?:${FOLDERS})/[\\w-]+)\\.js$`);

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

/** Writes the file to a folder. @param {string} outdir */
export async function buildClientFile(outdir) {
  const { metafile } = await build({
    ...NODE_BUNDLE,
    entryPoints: { main: 'src/bin/mete.ts' },
    outdir,
    // Its native part takes longer to load than it can save here.
    define: { 'process.env.MSGPACKR_NATIVE_ACCELERATION_DISABLED': '"true"' },
    external: OPTIONAL_NATIVE,
    plugins: [onDemand],
    banner: { js: FOR_COMMON_JS },
  });
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
