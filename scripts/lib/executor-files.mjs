/**
 * dist/executor/: our own modules of the executor and of its worker threads, each bundled into one file. Loading many
 * small files dominates the start time of a Node process, and agents start many executors. The files are CommonJS,
 * which loads the dependencies from node_modules faster than an ES module does.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { externalDependencies, NODE_BUNDLE, WITH_IMPORT_META } from './node-bundle.mjs';

/** Writes the files into a folder. @param {string} outdir */
export async function buildExecutorFiles(outdir) {
  await build({
    ...NODE_BUNDLE,
    ...WITH_IMPORT_META,
    entryPoints: { main: 'src/bin/executor.ts', 'module-worker': 'src/agent/executor/modules/module-worker.ts' },
    outdir,
    plugins: [externalDependencies()],
  });
  writeFileSync(join(outdir, 'package.json'), '{ "type": "commonjs" }\n');
}
