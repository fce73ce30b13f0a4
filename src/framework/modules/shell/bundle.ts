/**
 * Bundles a module into one file: esbuild compiles it and its imports into one ES module, whose default
 * export is its definition and whose name is its SHA-256. The framework loads this file for `split`, `merge` and
 * `finish`; executors load it for `run`. The import `mete` is replaced by the small part that modules need
 * (src/modules/module-api.ts), so that agents do not download the whole package.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { extname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { BuildFailure, Message, Plugin, StdinOptions } from 'esbuild';
import { MeteError } from '../../../base/errors.js';
import { modulePath } from '../../../base/package-folder.js';
import type { AnyModule } from '../../../modules/definition.js';
import { definitionOf } from '../../../modules/check-module.js';
import { importRules, OWN_PLACE, type Packages, SOURCE_FILES } from './bundle-plugins.js';
import { createStackMapper, type StackMapper, thrownText } from './stack-mapper.js';
import { loadEsbuild } from './esbuild-package.js';

export interface ModuleBundle {
  readonly module: AnyModule;
  readonly sha256: string;
  readonly code: Uint8Array;
  /** Its source map. */
  readonly map: string;
  /** Source files of the bundle. */
  readonly sources: readonly string[];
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

/** Bundles a module, writes the bundle into `directory` and loads it. Throws MeteError INVALID_ARGUMENT. */
export async function bundleModule(module: string, directory: string): Promise<ModuleBundle> {
  const path = entryPath(module);
  const { code, map, sources } = await bundleFile(path, !Object.hasOwn(BUILT_IN, module));
  checkSize(module, code);
  const sha256 = createHash('sha256').update(code).digest('hex');
  const file = join(directory, `${sha256}.mjs`);
  await writeFile(file, code);
  const mapStack = createStackMapper(`${sha256}.mjs`, map, process.cwd());
  return { module: await load(file, module, mapStack), sha256, code, map, sources, mapStack };
}

function checkSize(module: string, code: Uint8Array): void {
  if (code.length <= MAX_CODE_BYTES) return;
  const reason = `its bundle has ${code.length} bytes, more than ${MAX_CODE_BYTES}`;
  throw refusal(module, reason, 'pass data as input files instead');
}

type Bundled = Pick<ModuleBundle, 'code' | 'map' | 'sources'>;

function bundleFile(path: string, keepNames: boolean): Promise<Bundled> {
  // The definition is the default export or the module itself. Executors always find it in the default export.
  const contents = `import * as module from ${JSON.stringify(path)}; export default module['default'] ?? module;`;
  const stdin = { contents, resolveDir: process.cwd(), loader: 'js' } as const;
  return bundleSource(path, stdin, { keepNames, plugins: [OWN_IMPORTS, importRules(null)] });
}

/**
 * Bundles a module that exists as text only. `name` is its name in errors. The packages that are left out are added to
 * `packages`. Throws MeteError INVALID_ARGUMENT.
 */
export async function bundleText(
  name: string,
  source: StdinOptions,
  packages: Packages,
): Promise<Pick<ModuleBundle, 'code' | 'sha256' | 'sources' | 'mapStack'>> {
  const plugins = [importRules(packages)];
  const { code, map, sources } = await bundleSource(name, source, { keepNames: true, plugins });
  checkSize(name, code);
  const sha256 = createHash('sha256').update(code).digest('hex');
  return { code, sha256, sources, mapStack: createStackMapper(`${sha256}.mjs`, map, process.cwd()) };
}

interface Bundling {
  /** Classes and functions keep their `name`. That slows down code which creates many functions. */
  readonly keepNames: boolean;
  readonly plugins: readonly Plugin[];
}

async function bundleSource(path: string, stdin: StdinOptions, { keepNames, plugins }: Bundling): Promise<Bundled> {
  try {
    const { outputFiles, metafile } = await loadEsbuild().build({
      stdin,
      bundle: true,
      format: 'esm',
      platform: 'node',
      target: 'node20',
      write: false,
      outfile: resolve('bundle.mjs'),
      // The source map is not sent to agents, so the bundle does not depend on the location of its sources.
      sourcemap: 'external',
      sourcesContent: false,
      metafile: true,
      logLevel: 'silent',
      legalComments: 'none',
      keepNames,
      define: OWN_PLACE,
      plugins: [...plugins, SOURCE_FILES],
      banner: { js: REQUIRE_FOR_CJS },
    });
    const [map, code] = outputFiles;
    const sources = Object.keys(metafile.inputs)
      .filter((name) => name !== '<stdin>')
      .map((name) => resolve(name));
    return { code: code!.contents, map: map!.text, sources };
  } catch (error) {
    const { errors } = error as Partial<BuildFailure>;
    if (errors === undefined) throw error;
    const unreadable = errors.find(({ detail }) => detail instanceof MeteError);
    if (unreadable !== undefined) throw unreadable.detail;
    throw refusal(path, `it cannot be bundled: ${errors.slice(0, 3).map(messageText).join('; ')}`, 'fix the module');
  }
}

/** CommonJS modules call `require` for built-in modules of Node. ES modules have no `require`. */
const REQUIRE_FOR_CJS =
  "import { createRequire as meteCreateRequire } from 'node:module';" +
  'const require = meteCreateRequire(import.meta.url);';

/** A bundle as a module that can be bundled again, with its source map. */
export function asModule({ code, map }: ModuleBundle): string {
  const text = Buffer.from(code).toString();
  const body = text.startsWith(REQUIRE_FOR_CJS) ? text.slice(REQUIRE_FOR_CJS.length) : text;
  const parsed = JSON.parse(map) as { readonly sources: readonly string[] };
  const sources = parsed.sources.map((source) => pathToFileURL(resolve(source)).href);
  const inline = Buffer.from(JSON.stringify({ ...parsed, sources })).toString('base64');
  return `${body}\n//# sourceMappingURL=data:application/json;base64,${inline}\n`;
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
