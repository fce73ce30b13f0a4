/** What makes bundled code behave as it does in Node: the place of each file, and the packages that stay outside. */
import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { dirname, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { OnResolveArgs, OnResolveResult, Plugin, PluginBuild } from 'esbuild';
import { findPackageFolder } from '../../../base/package-folder.js';
import { decodeText } from '../../../base/text-decoder.js';
import { packageNameOf } from '../worker/sent-code.js';
import type { BundlePackages } from './bundle-packages.js';
import { isStrict, loadsIn, needsSloppyMode } from './code-loads.js';
import type { DecoratorMetadata } from './decorator-metadata.js';
import { latePackages, resolvesLate } from './late-imports.js';
import { MODULE_AT } from './module-parents.js';
import { ADAPTER, serveAdapters } from './node-interop.js';
import { isUnexported } from './node-resolver.js';
import type { NodeRules } from './node-rules.js';
import { clearsCache, importsFiles, ownCode, withSharedNamespace } from './own-code.js';
import {
  folderOf,
  globalFolderOf,
  isCommonJs,
  isNative,
  needsItsFolder,
  type Package,
  packageOf,
} from './package-folders.js';
import { SENT_PLACE, serveSentPlaces, withSentPlace } from './place-in-package.js';
import { isOfMete } from './run-time-names.js';
import { TYPESCRIPT, type TypeScriptConfigs } from './typescript-configs.js';

/** Replacements for the names by which a module knows its place. */
export const OWN_PLACE = {
  __dirname: '__metePlace.dirname',
  __filename: '__metePlace.filename',
  'import.meta.dirname': '__metePlace.dirname',
  'import.meta.filename': '__metePlace.filename',
  'import.meta.url': '__metePlace.url',
};

/** The expression for the place of a file. A thread can define `metePlaceOf` to give files other places. */
function placeOf(filename: string): string {
  const place = { filename, dirname: dirname(filename), url: pathToFileURL(filename).href };
  return `/* @__PURE__ */ (globalThis.metePlaceOf ?? globalThis.Object)(${JSON.stringify(place)})`;
}

/** The expression for `module.parent` of a file; null if it has none, or does not use it. */
function parentOf(packages: BundlePackages, path: string): string | null {
  const parent = packages.parents.parentOf(path);
  if (parent === null) return null;

  packages.placedModules.add(parent);
  return `${MODULE_AT}(${placeOf(parent)})`;
}

function withParent(packages: BundlePackages, path: string, code: string): string {
  const parent = parentOf(packages, path);
  if (parent === null) return code;
  return `if (typeof module === 'object') module.parent = ${parent};${code.replace(/^\uFEFF?#!/, '//')}`;
}

/** Files that Node loads as code. */
const CODE = /\.(?:[cm]?js|node)$/;

/** A linked package counts as the user's own code, whose paths are those of this machine, unless it resolves modules. */
function noteNeeds(packages: BundlePackages, path: string, text: string): void {
  packages.runTimeNames.note(path, text);

  const owner = packages.ownerOf(path);
  if (owner === null) return;

  const isLate = resolvesLate(text);
  if (isLate || (packageOf(path) !== null && needsItsFolder(text))) packages.send(owner);
  if (!isLate || !packages.travelling.has(owner.folder)) return;

  for (const late of latePackages(path, text)) {
    if (late.folder !== owner.folder) packages.noteDependency(owner.folder, late);
    packages.send(late);
  }
}

const USES_PLACE = /\b__(dir|file)name\b|\bimport\.meta\b|\brequire\.resolve\b|\b__metePlace\b/;

/** Begins the line of `asModule` that has the packages, with their folders on the original machine. */
export const PACKAGES_MARK = '//# metePackages=';

/** Neither mete's code nor a bundle that is bundled again is the user's own. */
function isOwn(packages: BundlePackages, path: string, text: string): boolean {
  if (isOfMete(path)) return false;

  const travels = packages.travelling.has(packages.ownerOf(path)?.folder ?? '');
  return packageOf(path) === null && !travels && !text.includes(`\n${PACKAGES_MARK}`);
}

/** A file, or a function in it, as the bundler gets it. Notes the code that it names. */
export async function preparedCode(packages: BundlePackages, path: string, text: string): Promise<string> {
  if (!isOwn(packages, path, text)) return withPlace(packages, path, text);

  const usesPlace = USES_PLACE.test(text);
  const loads = await loadsIn(path, text, 'late');
  if (usesPlace || loads.length > 0) packages.placedModules.add(path);
  if (usesPlace) await packages.namedFiles.note(path, text);
  for (const { requests } of loads) packages.namedFiles.noteComputed(path, requests);

  packages.clearsCache ||= clearsCache(text);
  const code = await ownCode(path, text, packages);
  packages.importsFiles ||= importsFiles(code);
  return withPlace(packages, path, code);
}

async function noteSloppyPackage(packages: BundlePackages, path: string, text: string): Promise<void> {
  const owner = CODE.test(path) ? packageOf(path) : null;
  if (owner === null || packages.travelling.has(owner.folder) || isStrict(text) || !isCommonJs(path)) return;
  if (await needsSloppyMode(path, text)) packages.send(owner);
}

function withPlace(packages: BundlePackages, path: string, text: string): string {
  if (!USES_PLACE.test(text)) return text;

  const body = text.replace(/^\uFEFF?#!/, '//');
  const owner = CODE.test(path) ? null : packages.ownerOf(path);
  if (owner === null || !packages.travelling.has(owner.folder)) return `var __metePlace = ${placeOf(path)};${body}`;
  return withSentPlace(body, packages.noteImport(owner), relative(owner.folder, path).replaceAll(sep, '/'));
}

/**
 * Adds the place of a file that uses it, and notes the packages that need their folder. Also decodes other encodings:
 * esbuild would replace their bytes.
 */
export function sourceFiles(packages: BundlePackages, configs: TypeScriptConfigs, metadata: DecoratorMetadata): Plugin {
  return {
    name: 'sources',
    setup(set) {
      // Fixed for one build, whose files are loaded in any order.
      const sharesNamespaces = packages.importsFiles;

      serveSentPlaces(set);
      set.onLoad({ filter: /\.([cm]?[jt]sx?|json|txt)$/, namespace: 'file' }, async ({ path }) => {
        const bytes = await readFile(path);
        // The user cannot convert the files of a package, so they are read as Node reads them.
        const isPlain = /[\\/]node_modules[\\/]/.test(path) || (isUtf8(bytes) && !bytes.includes(0));
        const text = isPlain ? bytes.toString() : decodeText(bytes, { field: 'module', value: path });

        if (/\.(json|txt)$/.test(path)) return isPlain ? null : { contents: text, loader: 'default' };

        noteNeeds(packages, path, text);
        metadata.note(path, text);
        await noteSloppyPackage(packages, path, text);
        if (!text.includes(`\n${PACKAGES_MARK}`)) await packages.parents.note(path, text);

        const compiled = (await metadata.compile(path, text)) ?? (await configs.compile(path, text)) ?? text;
        const code = withParent(packages, path, await preparedCode(packages, path, compiled));
        const contents = sharesNamespaces && isOwn(packages, path, text) ? withSharedNamespace(path, code) : code;
        return isPlain && contents === text ? null : { contents, loader: 'default' };
      });
    },
  };
}

/** A symbol in `pluginData` marks the question of a plugin. */
const RESOLVING = Symbol('resolving');
/** The namespace of modules that only `require` a file of a package that travels. */
const REQUIRED = 'required';

/** Whether an input of a build is no file. */
export function isGenerated(input: string): boolean {
  return [REQUIRED, SENT_PLACE, ADAPTER].some((namespace) => input.startsWith(`${namespace}:`));
}

class ImportRules {
  /** Fixed for one build, so that its result does not depend on the order in which files are loaded. */
  private readonly travelling: ReadonlySet<string>;

  constructor(
    private readonly set: PluginBuild,
    private readonly packages: BundlePackages,
    private readonly node: NodeRules,
    /** What to do about a missing package; null: esbuild's error says enough. */
    private readonly hint: string | null,
  ) {
    this.travelling = new Set(packages.travelling);
  }

  async ofPackage(given: OnResolveArgs): Promise<OnResolveResult | null> {
    const { packages, hint } = this;
    const { path, kind, importer, resolveDir } = given;
    const name = packageNameOf(path) ?? path;
    if (packages.adopted.has(name)) return { path, external: true };

    const installed = (name === 'mete' ? findPackageFolder() : null) ?? folderOf(name, resolveDir);
    const folder = installed === '' && kind === 'require-call' ? globalFolderOf(name) : installed;
    const byName = (): string => packages.noteImport({ name, folder }) + path.slice(name.length);

    if (!importer.startsWith(folder + sep)) packages.noteLinked({ name, folder });

    const owner = packages.ownerOf(importer);
    if (owner !== null && folder !== '' && folder !== owner.folder)
      packages.noteDependency(owner.folder, { name, folder });

    if (packages.isExternal(name)) return { path: byName(), external: true };

    if (folder === '') {
      if ((await this.resolve(given)) !== '') return null;
      // As in Node, a missing package is an error only when it is loaded. Libraries do so with optional drivers.
      const isLazy = kind === 'require-call' || kind === 'dynamic-import';
      if (!isLazy) return hint === null ? null : { errors: [{ text: `cannot find ${path}; ${hint}` }] };
      return { path: byName(), external: true };
    }

    // Code that probes for a file which `exports` hides gets Node's error only from the package itself.
    const isProbe = kind !== 'import-statement' && path !== name && isUnexported(path, importer);
    if (isNative(folder) || (isProbe && (await this.resolve(given)) === '')) {
      packages.send({ name, folder });
      // Node needs the attribute, which the bundle would lose.
      return given.with['type'] === 'json' ? null : { path: byName(), external: true };
    }

    if (!this.travelling.has(folder)) return null;
    const file = await this.resolve(given);
    if (!CODE.test(file)) return null;
    return isCommonJs(file) ? this.fileOutside(given, { name, folder }, file) : { path: byName(), external: true };
  }

  /** A path may lead into a package, as that to the module of an exported function. */
  async ofPath(given: OnResolveArgs): Promise<OnResolveResult | null> {
    const file = await this.resolve(given);
    const owner = CODE.test(file) ? this.packages.ownerOf(file) : null;
    return owner !== null && this.travelling.has(owner.folder) ? this.fileOutside(given, owner, file) : null;
  }

  /** CommonJS is required, not imported: Node would find fewer of its exports than it has in a bundle. */
  private fileOutside(given: OnResolveArgs, { name, folder }: Package, file: string): OnResolveResult {
    const path = `./node_modules/${this.packages.noteImport({ name, folder })}/${relative(folder, file).replaceAll(sep, '/')}`;
    if (!isCommonJs(file)) return { path, external: true };
    return this.node.importedScript(given, file) ?? { path, namespace: REQUIRED, pluginData: file };
  }

  /** The file of an import; '' if there is none. */
  private async resolve({ path, kind, importer, resolveDir }: OnResolveArgs): Promise<string> {
    return (await this.set.resolve(path, { kind, importer, resolveDir, pluginData: RESOLVING })).path;
  }
}

/** Resolves `paths` of the configs that esbuild does not find. */
export function configPaths(configs: TypeScriptConfigs): Plugin {
  return {
    name: 'paths',
    setup(set) {
      set.onResolve(
        { filter: /^[^./]/, namespace: 'file' },
        async ({ path, kind, importer, resolveDir, pluginData }) => {
          if (pluginData === RESOLVING || !TYPESCRIPT.test(importer) || isBuiltin(path)) return null;

          for (const target of configs.targetsOf(importer, path)) {
            const found = await set.resolve(target, { kind, importer, resolveDir });
            if (found.errors.length === 0) return found;
          }
          return null;
        },
      );
    },
  };
}

/** Leaves packages out of a bundle. `hint`: what to do about a missing one. */
export function importRules(packages: BundlePackages, node: NodeRules, hint: string | null): Plugin {
  return {
    name: 'packages',
    setup(set) {
      const rules = new ImportRules(set, packages, node, hint);

      set.onLoad({ filter: /./, namespace: REQUIRED }, ({ path, pluginData }) => {
        const parent = parentOf(packages, pluginData as string);
        const request = JSON.stringify(path);
        const load = parent === null ? `require(${request})` : `${parent}.require(require.resolve(${request}))`;
        return { contents: `module.exports = ${load};` };
      });
      set.onResolve({ filter: /./, namespace: REQUIRED }, ({ path }) => ({ path, external: true }));

      // Packages that are imported by a path on Windows begin with a drive letter.
      if (packages.travelling.size > 0) {
        set.onResolve({ filter: /^([./]|\w:)/ }, (given) =>
          typeof given.pluginData === 'symbol' ? null : rules.ofPath(given),
        );
      }
      set.onResolve({ filter: /^(@[^/]+\/)?\w[^:]*$/ }, (given) => {
        return typeof given.pluginData === 'symbol' || isBuiltin(given.path) ? null : rules.ofPackage(given);
      });

      serveAdapters(set);
      set.onResolve({ filter: /./ }, (given) => node.resolve(set, given));
    },
  };
}
