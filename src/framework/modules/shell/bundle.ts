/**
 * Bundles a module into one file: esbuild compiles it and its imports into one ES module, whose default
 * export is its definition and whose name is its SHA-256. The framework loads this file for `split`, `merge` and
 * `finish`; executors load it for `run`. The import `mete` is replaced by the small part that modules need
 * (src/modules/module-api.ts), so that agents do not download the whole package.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, extname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { BuildFailure, Message, Plugin, StdinOptions } from 'esbuild';
import { MeteError } from '../../../base/errors.js';
import { modulePath } from '../../../base/package-folder.js';
import type { AnyModule } from '../../../modules/definition.js';
import { definitionOf } from '../../../modules/check-module.js';
import { generatedEntry, type TreeEntry } from '../../task/shell/tree-entry.js';
import { TreeWalk } from '../../task/shell/tree-walk.js';
import { linkPackage, needsCopies } from '../worker/load-code.js';
import { useOriginalTexts } from '../worker/original-texts.js';
import { guardProject } from '../worker/project-guard.js';
import { HOOKS_FILE, INDEX_FILE, OWN_FOLDER } from '../worker/sent-code.js';
import { useSentPlaces } from '../worker/sent-places.js';
import { ownSettings, useHooks } from '../worker/use-hooks.js';
import { BundlePackages, type OnDemand, type Placed } from './bundle-packages.js';
import {
  configPaths,
  importRules,
  isGenerated,
  OWN_PLACE,
  PACKAGES_MARK,
  preparedCode,
  sourceFiles,
} from './bundle-plugins.js';
import { DecoratorMetadata } from './decorator-metadata.js';
import { NodeRules } from './node-rules.js';
import { folderOf, isNative, linkedPackageAround, packageOf } from './package-folders.js';
import { exportConditions, hasRunner } from './program-settings.js';
import { createStackMapper, type StackMapper, thrownText } from './stack-mapper.js';
import { asModuleCode, inModule, type ProjectList, StoredProject, withGuardedParts } from './stored-project.js';
import { loadEsbuild } from './esbuild-package.js';
import { type LoadedSource, TypeScriptConfigs } from './typescript-configs.js';

export interface ModuleBundle extends Placed {
  readonly module: AnyModule;
  readonly sha256: string;
  readonly code: Uint8Array;
  /** Its source map. */
  readonly map: string;
  /** Source files of the bundle. */
  readonly sources: readonly string[];
  /** Of a module that `asModule` has made, if it has a list of its project. */
  readonly stored?: StoredProject | undefined;
  /** Maps error stacks of the bundle to the source files. */
  readonly mapStack: StackMapper;
}

/** Built-in modules by name. */
const BUILT_IN: Readonly<Record<string, string>> = { pi: 'modules/pi', wordcount: 'modules/wordcount' };

/** What modules get for `import 'mete'`. */
const MODULE_API = 'modules/module-api';

/** The largest bundle, in bytes. */
const MAX_CODE_BYTES = 64 * 1024 * 1024;

/** The names of the built-in modules. */
export function builtInModules(): string[] {
  return Object.keys(BUILT_IN);
}

/** Whether a file is a script for another interpreter than Node, or has the extension of another language. */
function isProgram(path: string): boolean {
  if (!statSync(path).isFile()) return false;
  if (!/^(?:\.[cm]?[jt]sx?)?$/i.test(extname(path))) return true;
  const interpreter = /^#!(.*)/.exec(readFileSync(path, 'latin1'))?.[1];
  return interpreter !== undefined && !/\b(?:node|tsx|ts-node|bun|deno)\b/.test(interpreter);
}

/** Path of a module. `module` is the name of a built-in module or a file. Throws MeteError INVALID_ARGUMENT. */
export function entryPath(module: string): string {
  if (Object.hasOwn(BUILT_IN, module)) return modulePath(BUILT_IN[module]!);
  const path = resolve(module);
  if (existsSync(path)) {
    if (!isProgram(path)) return path;
    const hint = `mete run -- ${module} runs it as a command, if the agents have it`;
    throw refusal(module, 'it is a program, not a JavaScript or TypeScript module', hint);
  }
  const modules = builtInModules().join(', ');
  const hint = `give one of ${modules}, or the path of a module; mete run -- ${module} runs a command`;
  throw refusal(module, 'no such module or file', hint);
}

export interface ModuleBundling {
  /** A driver will run it, so this process cannot serve packages on demand. */
  readonly isForDriver?: boolean;
  readonly beforeLoad?: (bundle: Bundled) => void;
}

/** Bundles a module, writes the bundle into `directory` and loads it. Throws MeteError INVALID_ARGUMENT. */
export async function bundleModule(
  module: string,
  directory: string,
  { isForDriver, beforeLoad }: ModuleBundling = {},
): Promise<ModuleBundle> {
  const { file, bundle } = await writeBundle(module, directory, { isForDriver, keepsTexts: true });
  useOriginalTexts();
  beforeLoad?.(bundle);

  const path = entryPath(module);
  const [ofProject, , ofPackages] = lastLinesOf(path);
  const [stored] = listAfter<ProjectList>(PROJECT_MARK, ofProject).map((list) => new StoredProject(list));
  if (ofPackages.startsWith(PACKAGES_MARK)) await prepareDriver(dirname(path), file, bundle, stored);

  const start = (): Promise<AnyModule> => load(file, module, bundle.mapStack);
  return {
    ...bundle,
    stored,
    module: stored === undefined ? await start() : withGuardedParts(await asModuleCode(start)),
  };
}

/** Writes the bundle of a module into `directory`, where Node can import it. Throws MeteError INVALID_ARGUMENT. */
export async function writeBundle(
  module: string,
  directory: string,
  { isForDriver = false, keepsTexts = false } = {},
): Promise<{ file: string; bundle: Bundled }> {
  const path = entryPath(module);
  // The definition is the default export or the module itself. Executors always find it in the default export.
  const contents = `import * as module from ${JSON.stringify(path)}; export default module['default'] ?? module;`;
  const entry = realpathSync(path);
  const packages = new BundlePackages({ entry, own: packageOf(entry)?.folder, servesOnDemand: !isForDriver });
  packages.keepsTexts = keepsTexts;

  const [, ofPlaces, ofPackages] = lastLinesOf(path);
  const ownFolder = join(dirname(path), OWN_FOLDER);
  const ownFiles = ownFilesIn(ownFolder);
  packages.adopt(packagesBeside(path, ofPackages), ownFiles, listAfter<string>(PLACES_MARK, ofPlaces));

  const bundling = { isOfUser: !Object.hasOwn(BUILT_IN, module), plugins: [OWN_IMPORTS], packages, hint: null };
  const bundle = await bundleSource(path, { contents, resolveDir: process.cwd(), loader: 'js' }, bundling);

  for (const [name, folder] of new Map([...(bundle.onDemand?.folders ?? []), ...bundle.folders])) {
    const link = join(directory, 'node_modules', name);
    if (folder !== '' && !existsSync(link)) linkPackage(link, folder);
  }
  const file = join(directory, `${bundle.sha256}.mjs`);
  await writeFile(file, bundle.code);
  return { file, bundle };
}

/** A driver runs parts of its module itself, so it needs the places and hooks of an executor. */
async function prepareDriver(
  sandbox: string,
  file: string,
  { packages, onDemand }: Bundled,
  stored: StoredProject | undefined,
): Promise<void> {
  const ownFolder = join(sandbox, OWN_FOLDER);
  const usesCopies = needsCopies(ownFolder, packages.ownFiles, stored?.list.roots);
  const places = useSentPlaces(sandbox, ownFolder, packages, { usesCopies, isDriver: true });
  const needsHooks = onDemand !== undefined && (packages.ownFiles.length > 0 || stored !== undefined);
  if (stored === undefined && !needsHooks) return;

  // A driver has the packages beside its module.
  const linked = stored?.list.packages.map(([folder, place]) => [folder, join(sandbox, place)] as const) ?? [];
  const project = stored && { roots: stored.list.roots, packages: linked };
  const settings = { ...places, ...ownSettings(dirname(file)), project };
  guardProject(settings, { applies: () => inModule.getStore() === true, ask: (question) => stored!.answer(question) });
  if (!needsHooks) return;

  const index = { ...onDemand.index, names: [] };
  for (const { name, content } of await hookEntries({ index })) await writeFile(join(settings.root, name), content!);
  useHooks(settings);
}

/** The hooks are CommonJS, for `--require`. `--import` would change how Node loads a program, and old versions reject it. */
export async function hookEntries({ index }: Pick<OnDemand, 'index'>): Promise<TreeEntry[]> {
  const bundle = await bundleWorker('framework/modules/worker/package-hooks');
  const { code } = await loadEsbuild().transform(bodyOf(bundle.code), { format: 'cjs', banner: "'use strict';" });
  return [generatedEntry(HOOKS_FILE, code), generatedEntry(INDEX_FILE, JSON.stringify(index))];
}

/** In the sandbox of a driver, the own files that have travelled with its module. */
function ownFilesIn(folder: string): TreeEntry[] {
  if (!existsSync(folder)) return [];

  const walk = new TreeWalk({ base: folder, keepsLinks: false, ignored: 'sent' });
  return [...walk.entriesOf(folder, OWN_FOLDER)].filter(({ kind }) => kind === 'file');
}

function checkSize(module: string, code: Uint8Array): void {
  if (code.length <= MAX_CODE_BYTES) return;
  const reason = `its bundle has ${code.length} bytes, more than ${MAX_CODE_BYTES}`;
  throw refusal(module, reason, 'pass data as input files instead');
}

export type Bundled = Omit<ModuleBundle, 'module'>;

/**
 * Bundles a module that exists as text only. `name` is its name in errors; the agents have the packages `external`.
 * `entry`: the file that it stands for.
 * Throws MeteError INVALID_ARGUMENT.
 */
export function bundleText(
  name: string,
  entry: string,
  source: StdinOptions,
  external: readonly string[],
  loadedSource: LoadedSource,
): Promise<Bundled> {
  const hint = 'if the agents have it, name it in the option external of connect';
  const packages = new BundlePackages({ entry, external });
  const linked = linkedPackageAround(source.resolveDir ?? '.', dirname(process.argv[1] ?? '.'));
  if (linked !== null) packages.noteLinked(linked);
  if (source.sourcefile !== undefined) packages.runTimeNames.note(source.sourcefile, String(source.contents));
  return bundleSource(name, source, { isOfUser: true, plugins: [], packages, hint, loadedSource });
}

const workers = new Map<string, Promise<Bundled>>();

/** Bundles the default export of a module of mete, as `modulePath` names it, for worker threads. */
export function bundleWorker(name: string): Promise<Bundled> {
  const contents = `export { default } from ${JSON.stringify(modulePath(name))};`;
  const packages = new BundlePackages({ entry: modulePath(name), servesOnDemand: false });
  const bundling = { isOfUser: false, plugins: [], packages, hint: null };
  const bundle = workers.get(name) ?? bundleSource(name, { contents, resolveDir: process.cwd() }, bundling);
  workers.set(name, bundle);
  return bundle;
}

interface Bundling {
  /**
   * As in Node, classes and functions keep their `name`, and neither `sideEffects` nor another annotation drops code.
   * Keeping names slows down code which creates many functions.
   */
  readonly isOfUser: boolean;
  readonly plugins: readonly Plugin[];
  readonly packages: BundlePackages;
  /** What to do about a missing package. */
  readonly hint: string | null;
  /** Absent for a module, which this process has not loaded. */
  readonly loadedSource?: LoadedSource;
}

type Built = Pick<ModuleBundle, 'code' | 'map' | 'sources'>;

/** Null: the build has found the parents of modules, and must be repeated with them. */
async function build(
  stdin: StdinOptions,
  bundling: Bundling,
  configs: TypeScriptConfigs,
  metadata: DecoratorMetadata,
  node: NodeRules,
): Promise<Built | null> {
  const { isOfUser, plugins, packages, hint } = bundling;
  const { sourcefile, contents } = stdin;
  if (sourcefile !== undefined) metadata.note(sourcefile, String(contents));
  const prepared = sourcefile === undefined ? contents : await preparedCode(packages, sourcefile, String(contents));

  const { outputFiles, metafile } = await loadEsbuild().build({
    stdin: { ...stdin, contents: prepared },
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node22',
    conditions: exportConditions(),
    write: false,
    outfile: resolve('bundle.mjs'),
    // The source map is not sent to agents, so the bundle does not depend on the location of its sources.
    sourcemap: 'external',
    sourcesContent: false,
    metafile: true,
    logLevel: 'silent',
    legalComments: 'none',
    keepNames: isOfUser,
    ignoreAnnotations: isOfUser,
    define: OWN_PLACE,
    plugins: [
      ...plugins,
      configPaths(configs),
      importRules(packages, node, hint),
      sourceFiles(packages, configs, metadata),
    ],
    banner: { js: REQUIRE_FOR_CJS },
  });

  const { entryPoint = '' } = Object.values(metafile.outputs).find((one) => 'entryPoint' in one) ?? {};
  if (packages.parents.complete(metafile, entryPoint)) return null;

  const [map, code] = outputFiles;
  const files = Object.keys(metafile.inputs).filter((name) => name !== '<stdin>' && !isGenerated(name));
  return { code: code!.contents, map: map!.text, sources: files.map((name) => resolve(name)) };
}

/**
 * Only a build finds the packages that must travel, and whether modules must be shared. It is repeated if it has bundled
 * files of those packages, or has not shared the modules.
 */
async function buildWithoutPackages(
  name: string,
  stdin: StdinOptions,
  bundling: Bundling,
  node: NodeRules,
): Promise<Built> {
  const { packages } = bundling;
  const { travelling } = packages;
  const configs = new TypeScriptConfigs(bundling.loadedSource);
  const metadata = new DecoratorMetadata(configs);
  let warning: string | null = null;

  for (;;) {
    const before = travelling.size;
    const { importsFiles, clearsCache } = packages;
    try {
      const built = await build(stdin, bundling, configs, metadata, node);
      await metadata.check(packages.external);
      packages.sendNamedAtRunTime();
      if (built === null || packages.importsFiles !== importsFiles || packages.clearsCache !== clearsCache) continue;

      const hasSome = (): boolean => built.sources.some((path) => travelling.has(packages.ownerOf(path)?.folder ?? ''));
      if (travelling.size > before && hasSome()) continue;

      if (warning !== null) process.emitWarning(warning, 'MeteWarning');
      return built;
    } catch (error) {
      const { errors } = error as Partial<BuildFailure>;
      if (errors === undefined) throw error;

      // Node may load what esbuild cannot, such as an addon.
      for (const { location } of errors) {
        const owner = location !== null && /\.[cm]?js$/.test(location.file) ? packageOf(resolve(location.file)) : null;
        if (owner !== null) packages.send(owner);
      }
      if (travelling.size > before) continue;

      const reasons = errors.slice(0, 3).map(messageText).join('; ');
      if (packages.bundlesMatches) {
        packages.bundlesMatches = false;
        warning = `${name}: the files that a computed path may load are not bundled: ${reasons}`;
        continue;
      }

      const unreadable = errors.find(({ detail }) => detail instanceof MeteError);
      if (unreadable !== undefined) throw unreadable.detail;
      throw refusal(name, `it cannot be bundled: ${reasons}`, 'fix the module');
    }
  }
}

async function bundleSource(name: string, stdin: StdinOptions, bundling: Bundling): Promise<Bundled> {
  const { loadedSource } = bundling;
  const isPlainNode = loadedSource !== undefined && !hasRunner();
  const node = new NodeRules({ isPlainNode, ofRunner: isPlainNode ? undefined : loadedSource }, stdin.sourcefile);

  const built = await buildWithoutPackages(name, stdin, bundling, node).finally(() => node.close());
  checkSize(name, built.code);

  // Threads keep what they have loaded by this hash, so it covers the packages, too.
  const placed = bundling.packages.place();
  const sha256 = createHash('sha256').update(built.code).update(placed.packages.key).digest('hex');
  return { ...built, ...placed, sha256, mapStack: createStackMapper(`${sha256}.mjs`, built.map, process.cwd()) };
}

/** CommonJS modules call `require` for built-in modules of Node. ES modules have no `require`. */
const REQUIRE_FOR_CJS =
  "import { createRequire as meteCreateRequire } from 'node:module';" +
  'const require = meteCreateRequire(import.meta.url);';

/** Begins the line of `asModule` that has `SentPackages.placedModules`. */
const PLACES_MARK = '//# metePlaces=';

/** Begins the line that has a `ProjectList`, or none. */
const PROJECT_MARK = '//# meteProject=';

/** Where `asModule` has its three marks. */
function lastLinesOf(path: string): [string, string, string] {
  const lines = statSync(path).isFile() ? readFileSync(path, 'utf8').trimEnd().split('\n') : [];
  return [lines.at(-4) ?? '', lines.at(-3) ?? '', lines.at(-2) ?? ''];
}

function listAfter<T>(mark: string, line: string): T[] {
  return line.startsWith(mark) ? (JSON.parse(line.slice(mark.length)) as T[]) : [];
}

/**
 * The packages of a file that `asModule` has made; none for other files. They have travelled with it, except to a
 * cluster without a file store. For native code, an installation at the original path comes first.
 */
function packagesBeside(path: string, line: string): Map<string, string> {
  return new Map(
    listAfter<[string, string]>(PACKAGES_MARK, line).map(([name, original]) => {
      const installed = original !== '' && existsSync(original) ? original : '';
      const beside = folderOf(name, dirname(path));
      return [name, installed !== '' && (beside === '' || isNative(installed)) ? installed : beside];
    }),
  );
}

/** The text of a bundle without the start that all have. */
export function bodyOf(code: Uint8Array): string {
  const text = Buffer.from(code).toString();
  return text.startsWith(REQUIRE_FOR_CJS) ? text.slice(REQUIRE_FOR_CJS.length) : text;
}

/** A bundle as a module that can be bundled again, with its source map. */
export function asModule({ code, map, folders, packages }: ModuleBundle, project: ProjectList | null): string {
  const body = bodyOf(code);
  const parsed = JSON.parse(map) as { readonly sources: readonly string[] };
  const sources = parsed.sources.map((source) => pathToFileURL(resolve(source)).href);
  const inline = Buffer.from(JSON.stringify({ ...parsed, sources })).toString('base64');
  const marks = [
    PROJECT_MARK + JSON.stringify(project === null ? [] : [project]),
    PLACES_MARK + JSON.stringify(packages.placedModules),
    PACKAGES_MARK + JSON.stringify([...folders]),
  ];
  return [body, ...marks, `//# sourceMappingURL=data:application/json;base64,${inline}`, ''].join('\n');
}

const OWN_IMPORTS: Plugin = {
  name: 'mete',
  setup(set) {
    set.onResolve({ filter: /^mete(\/jobs)?$/ }, () => ({ path: modulePath(MODULE_API) }));
  },
};

function messageText({ text, location }: Message): string {
  return location === null ? text : `${location.file}:${location.line}: ${text}`;
}

async function load(file: string, module: string, mapStack: StackMapper): Promise<AnyModule> {
  let exports: unknown;
  try {
    exports = await import(pathToFileURL(file).href);
  } catch (cause) {
    throw refusal(module, `import failed: ${mapStack(thrownText(cause))}`, 'fix the module', cause);
  }
  return definitionOf(exports, module);
}

function refusal(value: string, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: 'module', value, reason, hint, cause });
}
