/**
 * Translates the tests to JavaScript and runs them against dist/: through tsx each test process needs seconds of CPU
 * time more to start. The tree has the structure of the project, with links to the compiled sources, so that relative
 * imports lead to the same modules.
 */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from './process.mjs';
import { filesBelow } from './stamp.mjs';

/** What tests import, and where it is compiled. */
const LINKS = { src: 'dist/src', bench: 'dist/bench', scripts: 'scripts' };

const FORM = /** @type {const} */ ({ format: 'esm', platform: 'node', sourcemap: true, sourcesContent: false });

/** The path of a compiled test. @param {string} path as `test/base/errors.test.ts` */
export const compiledTest = (path) => path.replace(/\.ts$/, '.js');

/** Writes the tree. Files next to a test are read from its source folder: `import.meta.url` and `import.meta.dirname`
 * remain those of the source; `import.meta.filename` is the compiled file.
 * @param {string} tree relative to the project */
export async function translateTests(tree) {
  // Loaded here because it may not be installed when this file is loaded.
  const { build, transform } = await import('esbuild');
  mkdirSync(join(ROOT, tree));
  const outdir = join(ROOT, tree);
  for (const [name, target] of Object.entries(LINKS)) symlinkSync(join(ROOT, target), join(outdir, name), 'junction');
  const sources = filesBelow('test').filter((path) => path.endsWith('.ts'));
  const common = { absWorkingDir: ROOT, outbase: ROOT, outdir, tsconfig: 'tsconfig.build.json' };
  await build({ ...FORM, ...common, entryPoints: sources, logLevel: 'warning' });
  for (const path of sources) {
    const code = readFileSync(join(ROOT, path), 'utf8');
    if (!/import\.meta\.(url|dirname)/.test(code)) continue;
    const file = join(ROOT, path);
    const define = {
      'import.meta.url': JSON.stringify(pathToFileURL(file).href),
      'import.meta.dirname': JSON.stringify(dirname(file)),
    };
    const own = { ...FORM, sourcemap: /** @type {const} */ ('inline'), sourcefile: file, define, target: 'es2024' };
    writeFileSync(join(ROOT, tree, compiledTest(path)), (await transform(code, { loader: 'ts', ...own })).code);
  }
}
