/**
 * dist/executor/: the executor and its worker threads, each bundled into one file. Loading many small files dominates
 * the start time of a Node process, and agents start many executors. Piscina expects its own worker next to itself, so
 * that is a file as well. The licenses of bundled packages are in LICENSES.txt.
 */
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { licencesOf } from './licences.mjs';
import { FOR_COMMON_JS, NODE_BUNDLE, OPTIONAL_NATIVE } from './node-bundle.mjs';
import { ROOT } from './process.mjs';

/** Writes the files into a folder. @param {string} outdir */
export async function buildExecutorFiles(outdir) {
  const require = createRequire(join(ROOT, 'package.json'));
  const { metafile } = await build({
    ...NODE_BUNDLE,
    entryPoints: {
      main: 'src/bin/executor.ts',
      'module-worker': 'src/agent/executor/modules/module-worker.ts',
      worker: join(dirname(require.resolve('piscina')), 'worker.js'),
    },
    outdir,
    external: OPTIONAL_NATIVE,
    banner: { js: FOR_COMMON_JS },
  });
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
