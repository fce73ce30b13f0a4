/**
 * Packages that are copied because, as dependencies, they would make an installation too large (docs/adr/0015). One
 * module re-exports each of them, and its compiled file contains the package.
 */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { licencesOf } from './licences.mjs';
import { NODE_BUNDLE } from './node-bundle.mjs';
import { ROOT } from './process.mjs';

/** The module that stands for each package. */
export const COPYING_MODULES = {
  'd3-array': 'src/charts/d3-package.ts',
  'd3-scale': 'src/charts/d3-package.ts',
  'd3-shape': 'src/charts/d3-package.ts',
  'hdr-histogram-js': 'src/sim/workloads/model/histogram-package.ts',
  'node-zookeeper-client': 'src/platform/ha/zookeeper-package.ts',
  papaparse: 'src/sim/workloads/model/csv-package.ts',
  'prom-client': 'src/platform/telemetry/prom-client-package.ts',
  protobufjs: 'src/protocol/protobuf/protobuf-package.ts',
  s3mini: 'src/platform/storage/objects/s3-package.ts',
  typebox: 'bench/network/codec/typebox-package.ts',
};

const COPY = { ...NODE_BUNDLE, minifyIdentifiers: true };

/** CommonJS packages require modules of Node. There is no URL if a user bundles the file again as CommonJS. */
const REQUIRE = `import { createRequire as meteCreateRequire } from 'node:module';
const require = meteCreateRequire(import.meta.url ?? process.execPath);`;

/** Replaces these modules in a compiled tree. @param {string} tree */
export async function copyPackages(tree) {
  const { metafile } = await build({
    ...COPY,
    format: 'esm',
    entryPoints: [...new Set(Object.values(COPYING_MODULES))],
    outbase: ROOT,
    outdir: tree,
    banner: { js: REQUIRE },
  });
  writeFileSync(join(tree, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}

/** dist/etcd3/: etcd3 reads files at run time, so it has a folder of its own. Only the npm package needs it.
 * @param {string} outdir */
export async function copyEtcd3(outdir) {
  const { metafile } = await build({ ...COPY, entryPoints: ['etcd3'], outfile: join(outdir, 'lib/index.cjs') });
  cpSync(join(ROOT, 'node_modules/etcd3/proto'), join(outdir, 'proto'), { recursive: true });
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
