/** Runs modules of this repository as programs in processes of their own, compiled if the tests are. */
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** The repository, and the tree that this file is loaded from: see scripts/lib/test-files.mjs. */
const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const TREE = join(import.meta.filename, '../../..');

const IS_COMPILED = !import.meta.filename.endsWith('.ts');
const LOADER = IS_COMPILED ? [] : ['--import', 'tsx'];

/** Node's arguments for `mete`. Its built form starts several times as fast as its single modules. */
export const METE_ARGUMENTS = [...LOADER, join(ROOT, IS_COMPILED ? 'dist/bin/mete.js' : 'src/bin/mete.ts')];

function pathOf(source: string): string {
  return IS_COMPILED ? join(TREE, relative(ROOT, source)).replace(/\.ts$/, '.js') : source;
}

/** Node's arguments for `new URL('program.ts', import.meta.url)`. */
export function programArguments(module: URL): string[] {
  return [...LOADER, pathOf(fileURLToPath(module))];
}

/** Node's arguments for the text of a module. It can import what `specifierOf` names. */
export function textArguments(text: string): string[] {
  return [...LOADER, '--input-type=module', '--eval', text];
}

/** The quoted URL of a file below src/. */
export function specifierOf(file: string): string {
  return JSON.stringify(pathToFileURL(pathOf(join(ROOT, 'src', file))));
}
