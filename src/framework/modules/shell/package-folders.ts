/** Finds installed npm packages as Node does, and says which of them a bundle would break. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import Module from 'node:module';
import { dirname, join, resolve, sep } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { MAX_VALUES, parseLimitedJson } from '../../../base/parse-limits.js';
import { nearestPackage } from '../worker/nearest-package.js';
import type { Loader } from '../worker/node-loader.js';

export interface Package {
  readonly name: string;
  readonly folder: string;
}

interface Manifest {
  readonly name?: string;
  readonly type?: string;
  readonly dependencies?: object;
  readonly optionalDependencies?: object;
  readonly devDependencies?: object;
  readonly peerDependencies?: object;
}

const NATIVE_TOOLS = /^(bindings|nan|node-addon-api|node-gyp-build.*|prebuild-install|(@mapbox\/)?node-pre-gyp)$/;
const PLATFORM_PACKAGE = /[-/](linux|darwin|win32)/;
const IN_PACKAGE = /^(.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^.\\/][^\\/]*))[\\/]/;

/** Code that knows its place, loads a module whose name is not a literal, or gives `require` another name, as UMD does. */
const PLACE_DEPENDENT = [
  /\b__(?:dir|file)name\b/,
  /\bimport\.meta\b(?!\??\.(?:env|hot|main)\b)/,
  /\bmodule\.(?:filename|paths?)\b/,
  /[\w$] ?= ?require[;,]/,
  /\(require, ?exports(?:, ?module)?\)(?!\s*[{=])/,
  /\beval\(\s*['"]require['"]/,
  /(?<![\w$.])(?:require|import)\((?!\s*(?:(?:"[^"\n]*"|'[^'\n]*')\s*[,)]|\)))/,
];

function manifestOf(folder: string): Manifest {
  // Most folders have no manifest, and the error of a failed read costs far more than this check.
  const path = join(folder, 'package.json');
  if (!existsSync(path)) return {};

  return orElse(() => parseLimitedJson(readFileSync(path, 'utf8'), MAX_VALUES.item) as Manifest, {});
}

/** Whether a package builds or loads native code. It finds that relative to its own files. */
export function isNative(folder: string): boolean {
  const { dependencies = {}, optionalDependencies = {} } = manifestOf(folder);
  return (
    ['binding.gyp', 'prebuilds', 'build/Release'].some((name) => existsSync(join(folder, name))) ||
    Object.keys(dependencies).some((name) => NATIVE_TOOLS.test(name)) ||
    Object.keys(optionalDependencies).some((name) => PLATFORM_PACKAGE.test(name))
  );
}

/** Whether code may need files beside it. A false alarm, as from a comment, only sends more bytes. */
export function needsItsFolder(text: string): boolean {
  return PLACE_DEPENDENT.some((pattern) => pattern.test(text));
}

/** The real folder in which Node finds a package from a directory; '' if there is none. */
export function folderOf(name: string, from: string): string {
  const folder = join(from, 'node_modules', name);
  if (existsSync(join(folder, 'package.json'))) return realpathSync(folder);
  return dirname(from) === from ? '' : folderOf(name, dirname(from));
}

/** The real folder in which `require` finds a package through NODE_PATH; '' if there is none. */
export function globalFolderOf(name: string): string {
  const folders = (Module as unknown as Loader).globalPaths.map((path) => resolve(path, name));
  const folder = folders.find((one) => existsSync(join(one, 'package.json')));
  return folder === undefined ? '' : realpathSync(folder);
}

/** The installed package that has a file; null for the user's own files, also those of linked packages. */
export function packageOf(path: string): Package | null {
  const [, folder, name = ''] = IN_PACKAGE.exec(path) ?? [];
  return folder === undefined ? null : { name: name.replace('\\', '/'), folder };
}

/** The package around a directory, if a program in another one finds it through a link in `node_modules`. */
export function linkedPackageAround(directory: string, program: string): ReturnType<typeof packageOf> {
  const folder = resolve(directory);
  if (dirname(folder) === folder || `${resolve(program)}${sep}`.startsWith(`${folder}${sep}`)) return null;

  const { name } = manifestOf(folder);
  if (typeof name !== 'string') return linkedPackageAround(dirname(folder), program);
  return folderOf(name, resolve(program)) === folder ? { name, folder } : null;
}

/** The nearest folder whose manifest has dependencies; null if there is none. */
export function projectAround(directory: string): string | null {
  const { dependencies, devDependencies, optionalDependencies } = manifestOf(directory);
  if ((dependencies ?? devDependencies ?? optionalDependencies) !== undefined) return directory;
  return dirname(directory) === directory ? null : projectAround(dirname(directory));
}

/** The folders of the installed dependencies of a package, by name. */
export function dependenciesOf(folder: string, withDevelopment = false): Map<string, string> {
  const { dependencies, optionalDependencies, peerDependencies, devDependencies } = manifestOf(folder);
  const development = withDevelopment ? devDependencies : {};
  const names = Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies, ...development });
  return new Map(names.map((name) => [name, folderOf(name, folder)] as const).filter(([, found]) => found !== ''));
}

/** The names of the packages of which a package must get the program's instance. */
export function peerNamesOf(folder: string): string[] {
  // This runs for every installed package, and few have peers.
  const hasSome = orElse(
    () => readFileSync(join(folder, 'package.json'), 'latin1').includes('"peerDependencies"'),
    false,
  );
  return hasSome ? Object.keys(manifestOf(folder).peerDependencies ?? {}) : [];
}

/** Whether the nearest manifest says that .js is an ES module. */
export function hasModuleType(path: string): boolean {
  const folder = nearestPackage(dirname(path));
  return folder !== null && manifestOf(folder).type === 'module';
}

/** Whether `require` loads a file as CommonJS. Some packages have ES modules for bundlers in files that end in .js. */
export function isCommonJs(path: string): boolean {
  if (!path.endsWith('.js')) return !path.endsWith('.mjs');
  return !hasModuleType(path) && !/^(?:import|export)[\s{*]/m.test(readFileSync(path, 'utf8'));
}
