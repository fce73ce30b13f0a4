/**
 * Joins the modules of dist/src for the npm package. Most of them are smaller than a block of the disk, so as single
 * files they take nearly twice their size. Modules that are loaded by their path keep it; the rest becomes chunks.
 */
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { COPYING_MODULES } from './copied-packages.mjs';
import { ENTRY_POINTS } from './entry-points.mjs';
import { ROOT } from './process.mjs';
import { filesBelow } from './stamp.mjs';

/** A string that may be the path of a module: `modules/pi` for `modulePath`, or `../src/bin/mete.js` in an import. */
const PATH = /["'`](?:[./]*src\/([\w/-]+)\.js|([\w-]+\/[\w/-]+))["'`]/g;

/** The module that starts this worker looks for it in its own folder, which is either the original one or `chunks`. */
const WORKER = 'agent/executor/modules/module-worker';
const WORKER_PARENT = 'agent/executor/modules/slot';

/** The test of the package loads the copy of etcd3 through this module. */
const ETCD = 'platform/ha/etcd-package';

/** The modules of dist/src that are loaded by their path, as `modules/pi`. */
function namedModules() {
  const files = new Set(filesBelow('dist').filter((path) => /\.c?js$/.test(path)));
  const declared = [...Object.values(ENTRY_POINTS).map(({ module }) => module), ...Object.values(COPYING_MODULES)];
  const names = new Set([WORKER, WORKER_PARENT, ETCD, ...declared.map((path) => path.replace(/^src\/|\.ts$/g, ''))]);

  for (const file of files) {
    const code = readFileSync(join(ROOT, file), 'utf8').replaceAll('\\\n', '');
    for (const [, imported, named] of code.matchAll(PATH)) names.add(imported ?? named ?? '');
  }
  return [...names].filter((name) => files.has(`dist/src/${name}.js`));
}

/** Replaces dist/src. Tests import single modules, so dist/ loses its stamp and is built again for them. */
export async function joinModules() {
  const entryPoints = namedModules().map((name) => ({ in: `dist/src/${name}.js`, out: name }));
  await build({
    absWorkingDir: ROOT,
    entryPoints: [...entryPoints, { in: `dist/src/${WORKER}.js`, out: 'chunks/module-worker' }],
    outdir: 'dist/joined',
    chunkNames: 'chunks/[hash]',
    bundle: true,
    splitting: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    target: 'node20',
    minifySyntax: true,
    minifyWhitespace: true,
    lineLimit: 200,
    logLevel: 'error',
  });

  rmSync(join(ROOT, 'dist/stamp.json'));
  rmSync(join(ROOT, 'dist/src'), { recursive: true });
  renameSync(join(ROOT, 'dist/joined'), join(ROOT, 'dist/src'));
}
