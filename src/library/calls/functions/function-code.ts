/**
 * The code of a function that runs on agents. A function that a module exports is bundled with that module and its
 * imports, as modules are. Any other function is sent as text.
 */
import { statSync } from 'node:fs';
import { findSourceMap } from 'node:module';
import { dirname, join, sep } from 'node:path';
import { invalid, MeteError } from '../../../base/errors.js';
import { packageFolder } from '../../../base/package-folder.js';
import { type Bundled, bundleText, type ModuleBundle } from '../../../framework/modules/shell/bundle.js';
import { type LoadedSource, TYPESCRIPT } from '../../../framework/modules/shell/typescript-configs.js';
import { changedFile, type Export, exportOf } from './function-export.js';
import { type AnyFunction, fileOf, type Place, placeOf, type Script, scriptsOf } from './function-place.js';
import { type Expression, expressionOf, usesThis } from './function-text.js';
import type { Member } from './load-function.js';
import { nameOfFunction } from './remote-function.js';

export interface FunctionCode extends Pick<
  ModuleBundle,
  'code' | 'sha256' | 'mapStack' | 'packages' | 'files' | 'onDemand'
> {
  /** False: it is sent as text. */
  readonly isExport: boolean;
  readonly member: Member;
  /** The file that defines or exports it. */
  readonly file: string;
}

/** By their entry, the bundles of modules with exports. */
export type Bundles = Map<string, { readonly startMs: number; readonly bundle: Promise<Bundled> }>;

/** How a function gets to agents. Throws MeteError INVALID_ARGUMENT if it cannot. */
export async function sourceOf(code: AnyFunction, place = placeOf(code)): Promise<Export | Expression> {
  const own = place === null ? null : fileOf(place.url);
  const search = async (scripts: readonly Script[]): Promise<Export | null> => {
    const found = await exportOf(code, scripts);
    // A method would lose its object.
    return found !== null && found.keys.length > 1 && (await usesThis(code)) ? null : found;
  };
  const direct = place === null || own === null ? null : await search([{ ...place, file: own }]);
  if (direct?.mayVary === false) return direct;
  const source = await expressionOf(code, nameOfFunction(code), place?.hiding ?? []);
  if (!(source instanceof MeteError)) return source;
  if (direct !== null) return direct;
  // A helper, such as memoize or bind, may have made the function for another module.
  const library = ['src', 'dist'].map((name) => join(packageFolder(), name, sep));
  const isOfProgram = (file: string): boolean =>
    file !== own && !file.includes(`${sep}node_modules${sep}`) && !library.some((start) => file.startsWith(start));
  const wrapped = await search(scriptsOf(isOfProgram));
  if (wrapped === null) throw source;
  return wrapped;
}

/** Reads the loaded TypeScript files at its first use, and only once: that walks the whole heap. Others are rarely needed. */
function loadedSources(): LoadedSource {
  let scripts: readonly Script[] | undefined;
  return (path) => {
    if (!TYPESCRIPT.test(path)) return scriptsOf((file) => file === path).at(-1)?.source;

    scripts ??= scriptsOf((file) => TYPESCRIPT.test(file));
    return scripts.findLast(({ file }) => file === path)?.source;
  };
}

/** All exports of a module have the same bundle, so a thread loads it once, and they share its variables. */
async function bundleOfExport(
  { file, isRequired }: Export,
  name: string,
  external: readonly string[],
  bundles: Bundles,
): Promise<Bundled> {
  const path = JSON.stringify(file);
  const load = isRequired ? `const exported = require(${path});` : `import * as exported from ${path};`;
  const contents = `${load} export default { exported };`;

  const known = bundles.get(contents);
  if (known !== undefined) {
    // The program may have loaded a changed module again.
    const isOlder = (source: string): boolean =>
      (statSync(source, { throwIfNoEntry: false })?.ctimeMs ?? 0) < known.startMs;
    const former = await known.bundle.catch(() => null);
    if (former?.sources.every(isOlder) === true) return former;
  }

  const fresh = {
    startMs: Date.now(),
    bundle: bundleText(name, file, { contents, resolveDir: dirname(file) }, external, loadedSources()),
  };
  bundles.set(contents, fresh);
  return fresh.bundle;
}

function moduleOfText({ before, text, after, helpers }: Expression, place: Place | null): string {
  // As an argument, an anonymous function does not get the name of the export.
  const start = `export default Object(${before}`;
  return `${start}${padding(place, start.length)}${text}${after});\n${helpers}\n${sourceMapOf(place)}`;
}

/** Finds and bundles the code of a function, without the packages `external`. Throws MeteError INVALID_ARGUMENT. */
export async function codeOf(code: AnyFunction, external: readonly string[], bundles: Bundles): Promise<FunctionCode> {
  const name = nameOfFunction(code);
  const place = placeOf(code);
  const source = await sourceOf(code, place);
  const isExport = 'keys' in source;
  const file = (isExport ? source.file : fileOf(place?.url ?? '')) ?? join(process.cwd(), '<function>');
  const { sources, ...bundle } = await (isExport
    ? bundleOfExport(source, name, external, bundles)
    : bundleText(
        name,
        file,
        { contents: moduleOfText(source, place), sourcefile: file, resolveDir: dirname(file) },
        external,
        loadedSources(),
      ));
  const changed = changedFile(sources.filter((path) => isExport || path !== file));
  if (changed !== null) {
    throw invalid('function', name, `${changed} has changed since this process loaded it`, 'restart the program');
  }
  const member = isExport
    ? { keys: ['exported', ...source.keys], name: source.mayVary ? code.name : '' }
    : { keys: [], name: '' };
  return { ...bundle, isExport, member, file };
}

/** The function keeps its line and column, so that errors name them. `used`: columns before it in the first line. */
function padding(place: Place | null, used: number): string {
  if (place === null) return '';
  const { line, column } = place;
  return line === 0 ? ' '.repeat(Math.max(0, column - used)) : '\n'.repeat(line) + ' '.repeat(column);
}

/** The source map of the compiled module leads to its source. */
function sourceMapOf(place: Place | null): string {
  const map = place === null ? undefined : findSourceMap(place.url);
  if (map === undefined) return '';
  const json = Buffer.from(JSON.stringify(map.payload)).toString('base64');
  return `//# sourceMappingURL=data:application/json;base64,${json}`;
}
