/**
 * dist/cjs/: our own modules as one CommonJS file, which loads the dependencies from node_modules. It has two uses:
 *
 * - The library for loaders that cannot require ES modules: Jest and Yarn's Plug'n'Play.
 * - The commands that run masters, agents and jobs, or open a registry, because loading their modules one by one takes
 *   longer than everything else at their start. program.cjs runs them with V8's code cache.
 *
 * All entry points share the file, so that they have the same classes; it initializes a module when it is first needed.
 */
import { writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { cachedScript } from './cached-script.mjs';
import { ENTRY_POINTS } from './entry-points.mjs';
import { licencesOf } from './licences.mjs';
import { externalDependencies, NODE_BUNDLE, WITH_IMPORT_META } from './node-bundle.mjs';
import { ROOT } from './process.mjs';

export const SERVER_COMMANDS = ['up', 'master', 'agent', 'run', 'start', 'driver', 'registry'];

/** Those loaders cannot require these packages, which are ES modules. */
const COPIED = ['commander', 'log-update', 'string-width'];
const OTHER_COMMANDS = /^(?:bench|src\/clients\/cli\/(?!program|daemons|jobs|registry|operators\/(?:agents|give-up)))/;

/** Leaves the other commands to dist/src. @type {import('esbuild').Plugin} */
const otherCommands = {
  name: 'other commands',
  setup({ onResolve }) {
    onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      const file = relative(ROOT, resolve(resolveDir, path));
      const isOther = kind === 'dynamic-import' && OTHER_COMMANDS.test(file);
      return isOther ? { path: `../${file}`, external: true } : undefined;
    });
  },
};

/** The bundle is also put into the cache of `require`, for a module that loads the library in the same process.
 * @param {string} hash of mete.cjs */
const programWith = (hash) => `import { readFileSync } from 'node:fs';
import { Module } from 'node:module';
import { join } from 'node:path';
import { runBundle } from './src/bin/run-bundle.ts';
const path = join(__dirname, 'mete.cjs');
const bundle = (require.cache[path] ??= new Module(path, module));
const parameters = [bundle.exports, require, bundle, path, __dirname];
if (!bundle.loaded) {
  runBundle({ path, source: Module.wrap(readFileSync(path, 'latin1')), hash: '${hash}', parameters });
  bundle.loaded = true;
}
bundle.exports.program();`;

/** The module that calls `import()` for mete.cjs. It spells out the known names, so that a user's bundler finds them.
 * @param {import('esbuild').Metafile} metafile of mete.cjs */
function importerFor({ outputs }) {
  const imports = Object.values(outputs).flatMap((output) => output.imports);
  const names = imports.filter(({ kind }) => kind === 'dynamic-import').map(({ path }) => JSON.stringify(path));
  const known = [...new Set(names)].map((name) => `  if (name === ${name}) return import(${name});\n`);

  return `module.exports = (name) => {\n${known.join('')}  return import(name);\n};\n`;
}

/** Writes the files to a folder. @param {string} outdir */
export async function buildCommonJsFiles(outdir) {
  const entries = Object.entries({ ...ENTRY_POINTS, program: { module: 'src/bin/mete' } });
  const contents = entries.map(([name, { module }]) => `exports.${name} = () => require('./${module}.ts');`).join('\n');
  const { metafile, outputFiles } = await build({
    ...NODE_BUNDLE,
    ...WITH_IMPORT_META,
    stdin: { contents, resolveDir: ROOT },
    write: false,
    banner: { js: `${WITH_IMPORT_META.banner.js}\nconst meteImport = require('./import.cjs');` },
    plugins: [externalDependencies(COPIED), otherCommands],
    lineLimit: 200,
  });

  const { code, hash } = cachedScript(outputFiles.map(({ text }) => text).join(''));
  const stdin = { contents: programWith(hash), resolveDir: ROOT };
  await build({ ...NODE_BUNDLE, stdin, outfile: join(outdir, 'program.cjs') });
  writeFileSync(join(outdir, 'mete.cjs'), code);
  writeFileSync(join(outdir, 'import.cjs'), importerFor(metafile));

  for (const name of Object.keys(ENTRY_POINTS)) {
    writeFileSync(join(outdir, `${name}.cjs`), `module.exports = require('./mete.cjs').${name}();\n`);
  }
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
