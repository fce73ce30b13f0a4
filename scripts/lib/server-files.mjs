/**
 * dist/server/: the commands that run masters, agents and jobs, bundled into few files, because loading 600 modules
 * takes longer than everything else at their start. What is imported on demand is a file of its own, other commands are
 * loaded from dist/src. The licenses of bundled packages are in LICENSES.txt.
 */
import { writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { licencesOf } from './licences.mjs';
import { FOR_COMMON_JS, NODE_BUNDLE, OPTIONAL_NATIVE } from './node-bundle.mjs';
import { ROOT } from './process.mjs';
import { vendorFile } from './vendor-files.mjs';

export const SERVER_COMMANDS = ['up', 'master', 'agent', 'run', 'start', 'driver'];

/** Packages that read files next to their own, or have native code. */
const APART = /^(?:lmdb|etcd3|node-zookeeper-client|esbuild|uWebSockets\.js)$/;

/** @type {import('esbuild').Plugin} */
const paths = {
  name: 'paths in dist',
  setup({ onResolve }) {
    onResolve({ filter: APART }, ({ path }) => ({ path: `../${vendorFile(path)}`, external: true }));
    onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      const file = relative(ROOT, resolve(resolveDir, path));
      const isOther = /^(?:bench|src\/clients\/cli\/(?!program|daemons|jobs|operators\/agents))/.test(file);
      return kind === 'dynamic-import' && isOther ? { path: `../${file}`, external: true } : undefined;
    });
  },
};

/** Writes the files to a folder. @param {string} outdir */
export async function buildServerFiles(outdir) {
  const { metafile } = await build({
    ...NODE_BUNDLE,
    // Names and lines remain useful in stack traces.
    minifyWhitespace: false,
    entryPoints: { main: 'src/bin/mete.ts' },
    outdir,
    splitting: true,
    external: OPTIONAL_NATIVE,
    plugins: [paths],
    banner: { js: FOR_COMMON_JS },
  });
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
