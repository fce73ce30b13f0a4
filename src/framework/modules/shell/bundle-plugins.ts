/** What makes bundled code behave as it does in Node: the place of each file, optional and native packages. */
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { OnResolveArgs, OnResolveResult, Plugin, PluginBuild } from 'esbuild';
import { decodeText } from '../../../base/text-decoder.js';

/** The packages that a bundle imports where it runs. */
export interface Packages {
  /** Names of packages to leave out, besides those with native code. */
  readonly external: readonly string[];
  /** Those that were left out, with their folder on this machine; '' if it has none. */
  readonly folders: Map<string, string>;
}

/** Replacements for the names by which a module knows its place. */
export const OWN_PLACE = {
  __dirname: '__metePlace.dirname',
  __filename: '__metePlace.filename',
  'import.meta.dirname': '__metePlace.dirname',
  'import.meta.filename': '__metePlace.filename',
  'import.meta.url': '__metePlace.url',
};

/** The statement that a file needs for OWN_PLACE. */
export function placeStatement(filename: string): string {
  const place = { filename, dirname: dirname(filename), url: pathToFileURL(filename).href };
  return `var __metePlace = ${JSON.stringify(place)};`;
}

/** Adds the place of a file that uses it. Also decodes other encodings: esbuild would replace their bytes. */
export const SOURCE_FILES: Plugin = {
  name: 'sources',
  setup(set) {
    set.onLoad({ filter: /\.([cm]?[jt]sx?|json|txt)$/, namespace: 'file' }, async ({ path }) => {
      const bytes = await readFile(path);
      const isPlain = isUtf8(bytes) && !bytes.includes(0);
      const text = isPlain ? bytes.toString() : decodeText(bytes, { field: 'module', value: path });
      if (/\.(json|txt)$/.test(path) || !/\b__(dir|file)name\b|\bimport\.meta\b/.test(text)) {
        return isPlain ? null : { contents: text, loader: 'default' };
      }
      return { contents: placeStatement(path) + text.replace(/^\uFEFF?#!/, '//'), loader: 'default' };
    });
  },
};

const NATIVE_TOOLS = /^(bindings|nan|node-addon-api|node-gyp-build.*|prebuild-install|(@mapbox\/)?node-pre-gyp)$/;
const PLATFORM_PACKAGE = /[-/](linux|darwin|win32)/;

/** Whether a package builds or loads native code. It finds that relative to its own files, so a bundle breaks it. */
function isNative(folder: string): boolean {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<string, object | undefined>;
  const has = (field: string, like: RegExp): boolean => Object.keys(manifest[field] ?? {}).some((n) => like.test(n));
  if (['binding.gyp', 'prebuilds', 'build/Release'].some((name) => existsSync(join(folder, name)))) return true;
  return has('dependencies', NATIVE_TOOLS) || has('optionalDependencies', PLATFORM_PACKAGE);
}

/** The folder in which Node finds a package from a directory; '' if there is none. */
function folderOf(name: string, from: string): string {
  const folder = join(from, 'node_modules', name);
  if (existsSync(join(folder, 'package.json'))) return realpathSync(folder);
  return dirname(from) === from ? '' : folderOf(name, dirname(from));
}

const RESOLVING = Symbol('resolving');

async function resolvePackage(
  set: PluginBuild,
  { path, kind, importer, resolveDir }: OnResolveArgs,
  packages: Packages | null,
): Promise<OnResolveResult | null> {
  const name = /^(@[^/]+\/)?[^/]+/.exec(path)![0];
  const folder = folderOf(name, resolveDir);
  const resolve = (): ReturnType<PluginBuild['resolve']> =>
    set.resolve(path, { kind, importer, resolveDir, pluginData: RESOLVING });
  if (packages?.external.includes(name) !== true && (folder === '' || !isNative(folder))) {
    if (folder !== '' || (await resolve()).errors.length === 0) return null;
    // As in Node, a missing package is an error only when it is loaded. Libraries do so with optional drivers.
    const isLazy = kind === 'require-call' || (kind === 'dynamic-import' && importer.includes('node_modules'));
    if (!isLazy && packages === null) return null;
    const text = `cannot find ${path}; if the agents have it, name it in the option external of connect`;
    if (!isLazy) return { errors: [{ text }] };
  } else if (packages === null) return { path: (await resolve()).path, external: true };
  if (packages !== null && !packages.folders.get(name)) packages.folders.set(name, folder);
  return { path, external: true };
}

/** Leaves packages out of a bundle. Null: the bundle imports native packages by their paths on this machine. */
export function importRules(packages: Packages | null): Plugin {
  return {
    name: 'packages',
    setup(set) {
      set.onResolve({ filter: /^(@[^/]+\/)?\w[^:]*$/ }, (given) => {
        return given.pluginData === RESOLVING || isBuiltin(given.path) ? null : resolvePackage(set, given, packages);
      });
    },
  };
}
