/**
 * dist/cjs/: our own modules as one CommonJS file, which loads the dependencies from node_modules. It has two uses:
 *
 * - The library for loaders that cannot require ES modules: Node before 20.19 and 22.12, Jest and Yarn's Plug'n'Play.
 * - The commands that run masters, agents and jobs, or open a registry, because loading their modules one by one takes
 *   longer than everything else at their start.
 *
 * All entry points share the file, so that they have the same classes; it initializes a module when it is first needed.
 */
import { writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { ENTRY_POINTS } from './entry-points.mjs';
import { licencesOf } from './licences.mjs';
import { externalDependencies, NODE_BUNDLE, WITH_IMPORT_META } from './node-bundle.mjs';
import { ROOT } from './process.mjs';

export const SERVER_COMMANDS = ['up', 'master', 'agent', 'run', 'start', 'driver', 'registry'];

/** Node 20.3 cannot require this package, which is an ES module. */
const COPIED = ['log-update'];
const OTHER_COMMANDS = /^(?:bench|src\/clients\/cli\/(?!program|daemons|jobs|registry|operators\/agents))/;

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

/** Writes the files to a folder. @param {string} outdir */
export async function buildCommonJsFiles(outdir) {
  const entries = Object.entries({ ...ENTRY_POINTS, program: { module: 'src/bin/mete' } });
  const contents = entries.map(([name, { module }]) => `exports.${name} = () => require('./${module}.ts');`).join('\n');
  const { metafile } = await build({
    ...NODE_BUNDLE,
    ...WITH_IMPORT_META,
    stdin: { contents, resolveDir: ROOT },
    outfile: join(outdir, 'mete.cjs'),
    plugins: [externalDependencies(COPIED), otherCommands],
    lineLimit: 200,
  });

  for (const [name] of entries) {
    writeFileSync(join(outdir, `${name}.cjs`), `module.exports = require('./mete.cjs').${name}();\n`);
  }
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}
