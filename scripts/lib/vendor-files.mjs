/**
 * dist/vendor/: what dist/src and dist/bench import from other packages, one file for each. So the npm package does not
 * depend on them: they would take 30 MB in 100 packages, and loading their many files costs each process CPU time. See
 * docs/adr/0015. Their licenses are in LICENSES.txt.
 */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { build } from 'esbuild';
import { licencesOf } from './licences.mjs';
import { FOR_COMMON_JS, NODE_BUNDLE, OPTIONAL_NATIVE } from './node-bundle.mjs';
import { ROOT } from './process.mjs';

/** Imports of packages as esbuild prints them: `import … from "name"` and `import("name")`. */
const IMPORT = /^import ([^;"]+) from "(?!node:|\.)([^"]+)"|\bimport\("(?!node:|\.)([^"]+)"\)/gm;

/**
 * Packages with native code are loaded from the folder of mete when they are needed. So they stay outside if a user
 * bundles a program.
 */
const LOADERS = new Map([
  [
    'esbuild',
    `const esbuild = () => requireInPackage('esbuild');
export const build = (options) => esbuild().build(options);
export const transform = (code, options) => esbuild().transform(code, options);`,
  ],
  // A package has a copy (lmdb-files.mjs). A clone, or a platform without a binary, needs the package lmdb.
  ['lmdb', "export const open = (...given) => requireInPackage('./dist/lmdb/index.cjs', 'lmdb').open(...given);"],
]);

/** The file that stands for a package, below dist/. @param {string} name */
export function vendorFile(name) {
  return name === 'uWebSockets.js' ? 'uws/index.mjs' : `vendor/${name.replace(/\.js$/, '').replaceAll('/', '-')}.js`;
}

/** The exports that an import names. @param {string} clause as `zookeeper, { A as B }` */
function namesIn(clause) {
  const [, first, list = ''] = /^(\w+)?,?\s*(?:\{([^}]*)\})?$/.exec(clause) ?? [];
  const names = list
    .split(',')
    .map((name) => name.trim().split(' ')[0] ?? '')
    .filter(Boolean);
  if (first !== undefined) names.push('default');
  if (names.length === 0) throw new Error(`import ${clause}: name what is imported from a package`);
  return names;
}

/** Redirects the imports of packages in a compiled tree; returns the imported names by package.
 * @param {string} tree */
function redirectImports(tree) {
  /** @type {Map<string, Set<string>>} */
  const used = new Map();
  for (const name of readdirSync(tree, { recursive: true, encoding: 'utf8' })) {
    if (!/^(src|bench)[\\/].*\.js$/.test(name)) continue;
    const path = join(tree, name);
    const code = readFileSync(path, 'utf8');
    const changed = code.replace(IMPORT, (text, clause, named, onDemand) => {
      const from = named ?? onDemand;
      if (!vendorFile(from).startsWith('uws/') && !LOADERS.has(from)) {
        used.set(from, new Set([...(used.get(from) ?? []), ...namesIn(clause ?? `("${from}")`)]));
      }
      const place = relative(dirname(path), join(tree, vendorFile(from))).replaceAll('\\', '/');
      return text.replace(`"${from}"`, `"${place}"`);
    });
    if (changed !== code) writeFileSync(path, changed);
  }
  return used;
}

/** Makes an entry point of each package. @param {Map<string, Set<string>>} used @returns {import('esbuild').Plugin} */
const entries = (used) => ({
  name: 'entries',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^vendor:/ }, ({ path }) => ({ path: path.slice('vendor:'.length), namespace: 'vendor' }));
    onLoad({ filter: /./, namespace: 'vendor' }, ({ path }) => {
      return { contents: `export { ${[...(used.get(path) ?? [])].join(', ')} } from '${path}';`, resolveDir: ROOT };
    });
  },
});

/** Writes the files to a compiled tree and changes its imports. @param {string} tree */
export async function buildVendorFiles(tree) {
  const require = createRequire(join(ROOT, 'package.json'));
  const used = redirectImports(tree);
  const { metafile } = await build({
    ...NODE_BUNDLE,
    entryPoints: [
      ...[...used.keys()].map((name) => ({ in: `vendor:${name}`, out: vendorFile(name).replace(/\.js$/, '') })),
      // Piscina expects its worker next to itself.
      { in: join(dirname(require.resolve('piscina')), 'worker.js'), out: 'vendor/worker' },
    ],
    outdir: tree,
    external: OPTIONAL_NATIVE,
    plugins: [entries(used)],
    define: { 'import.meta.url': 'meteUrl' },
    banner: { js: `${FOR_COMMON_JS}\nconst meteUrl = import.meta.url ?? __filename;` },
  });
  for (const [name, code] of LOADERS) {
    const start = "import { requireInPackage } from '../src/base/package-folder.js';";
    writeFileSync(join(tree, vendorFile(name)), `${start}\n${code}\n`);
  }
  // etcd3 reads them from ../proto.
  cpSync(join(ROOT, 'node_modules/etcd3/proto'), join(tree, 'proto'), { recursive: true });
  writeFileSync(join(tree, 'vendor/LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
