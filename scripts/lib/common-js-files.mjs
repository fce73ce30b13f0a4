/**
 * dist/cjs/: the library as CommonJS, for loaders that cannot require ES modules: Node before 20.19 and 22.12, Jest and
 * Yarn's Plug'n'Play. All entry points share one bundle, so that they have the same classes; it initializes a module
 * when it is first needed.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { ENTRY_POINTS } from './entry-points.mjs';
import { NODE_BUNDLE, OPTIONAL_NATIVE } from './node-bundle.mjs';

const IMPORT_META = `'use strict';
const meteMeta = {
  url: require('node:url').pathToFileURL(__filename).href,
  resolve: (name) => require('node:url').pathToFileURL(require.resolve(name)).href,
};`;

/** Stands for dist/uws/index.mjs, which finds its binary next to itself. @type {import('esbuild').Plugin} */
const uws = {
  name: 'uws',
  setup({ onLoad }) {
    const binary = '`../uws/bin/uws_${process.platform}_${process.arch}_${process.versions.modules}.node`';
    const contents = `export default require('node:module').createRequire(__filename)(${binary});`;
    onLoad({ filter: /[\\/]uws[\\/]uws\.mjs$/ }, () => ({ contents }));
  },
};

/** Bundles the modules of a compiled tree. @param {string} tree */
export async function buildCommonJsFiles(tree) {
  const names = Object.keys(ENTRY_POINTS);
  const contents = names.map((name) => `exports.${name} = () => require('./${name}.js');`).join('\n');
  await build({
    ...NODE_BUNDLE,
    format: 'cjs',
    stdin: { contents, resolveDir: tree },
    outfile: join(tree, 'cjs/library.cjs'),
    external: OPTIONAL_NATIVE,
    plugins: [uws],
    lineLimit: 200,
    define: { 'import.meta': 'meteMeta' },
    banner: { js: IMPORT_META },
  });
  for (const name of names) {
    writeFileSync(join(tree, `cjs/${name}.cjs`), `module.exports = require('./library.cjs').${name}();\n`);
  }
}
