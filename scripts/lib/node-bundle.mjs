/** How esbuild makes one file for Node from many. docs/adr/0015 says which bundles exist, and why. */
import { ROOT } from './process.mjs';
import { readJson } from './stamp.mjs';

/** Options of the bundles in dist/; `metafile` lists the packages in them, for their licenses. */
export const NODE_BUNDLE = /** @type {const} */ ({
  absWorkingDir: ROOT,
  bundle: true,
  format: 'cjs',
  platform: 'node',
  target: 'node22',
  minifySyntax: true,
  minifyWhitespace: true,
  legalComments: 'none',
  metafile: true,
  logLevel: 'warning',
});

/** Native code that packages use if it is installed. */
export const OPTIONAL_NATIVE = ['bufferutil', 'utf-8-validate', 'msgpackr-extract'];

/** Options that give a CommonJS bundle the `import.meta` of an ES module. */
export const WITH_IMPORT_META = {
  define: { 'import.meta': 'meteMeta' },
  banner: {
    js: `'use strict';
const meteMeta = {
  url: require('node:url').pathToFileURL(__filename).href,
  resolve: (name) => require('node:url').pathToFileURL(require.resolve(name)).href,
};`,
  },
};

/** Leaves the dependencies of package.json out of a bundle, which then loads them from node_modules.
 * @param {readonly string[]} [except] dependencies to copy all the same @returns {import('esbuild').Plugin} */
export function externalDependencies(except = []) {
  const names = Object.keys(readJson('package.json').dependencies).filter((name) => !except.includes(name));
  const filter = new RegExp(`^(?:${names.join('|')})(?:/|$)`);

  return {
    name: 'external dependencies',
    setup({ onResolve }) {
      // A copied package may need another version of a dependency.
      const isOwn = (/** @type {string} */ importer) => !importer.slice(ROOT.length).includes('node_modules');
      onResolve({ filter }, ({ path, importer }) => (isOwn(importer) ? { path, external: true } : undefined));
    },
  };
}
