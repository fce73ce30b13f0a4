/** Loads the module of a custom sorter, and computes the hash of its code. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { SortKey } from '../../allocator/engine/engine.js';
import type { CustomSorter } from '../../allocator/roles/custom-sorter.js';
import { errorMessage, invalid, MeteError } from '../../base/errors.js';
import { withTimeout } from '../../base/wait.js';
import { writeBundle } from '../../framework/modules/shell/bundle.js';
import { loadEsbuild, type Plugin } from '../../framework/modules/shell/esbuild-package.js';
import { makeTemporaryDirectory } from '../../platform/system/temporary-directory.js';

const IMPORT_TIMEOUT_MS = 30_000;
const TYPESCRIPT = /\.[cm]?tsx?$/;
/** Node's errors for imports that only a bundler resolves, such as those without an extension. */
const UNRESOLVED = /^ERR_(?:MODULE_NOT_FOUND|UNSUPPORTED_DIR_IMPORT|REQUIRE_ESM|IMPORT_\w+_MISSING)$/;

/** A call of the result of `createRequire` with a relative path. */
const REQUIRE_CALL = /(?:require|import\.meta\.url\))\(\s*(['"]\.[^'"\n]*['"])\s*\)/gi;

/** By itself, esbuild lists nothing if an optional file is absent, and does not follow `createRequire`. */
const ALL_IMPORTS: Plugin = {
  name: 'all imports',
  setup(build) {
    build.onResolve({ filter: /^[./]/ }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === ALL_IMPORTS) return undefined;

      const { errors } = await build.resolve(path, { kind, resolveDir, pluginData: ALL_IMPORTS });
      return errors.length > 0 ? { external: true } : undefined;
    });

    build.onLoad({ filter: /\.[cm]?[jt]s$/ }, ({ path }) => {
      const code = readFileSync(path, 'utf8');
      if (!code.includes('createRequire')) return undefined;

      const imports = [...code.matchAll(REQUIRE_CALL)].map(([, literal]) => `;import ${literal!};`);
      return { contents: [code, ...imports].join('\n'), loader: 'default' };
    });
  },
};

/** The module and the files that it imports, without packages. */
async function sourcesOf(path: string): Promise<string[]> {
  try {
    const { metafile } = await loadEsbuild().build({
      entryPoints: [path],
      absWorkingDir: dirname(path),
      bundle: true,
      packages: 'external',
      loader: { '.node': 'empty' },
      platform: 'node',
      format: 'esm',
      plugins: [ALL_IMPORTS],
      write: false,
      metafile: true,
      logLevel: 'silent',
    });
    // The name of an input includes the attributes of its import.
    const files = Object.keys(metafile.inputs).map((name) => resolve(dirname(path), name.replace(/ with \{.*\}$/, '')));
    return files.filter((file) => existsSync(file));
  } catch {
    // The import reports what is wrong with the module.
    return [path];
  }
}

/** Without the timer, a module that awaits for ever would end the process without a word. */
function importInTime(path: string): Promise<unknown> {
  const late = (): Error => new Error(`it still waits after ${IMPORT_TIMEOUT_MS / 1000} s`);
  return withTimeout<unknown>(IMPORT_TIMEOUT_MS, import(pathToFileURL(path).href), late);
}

async function importBundled(path: string): Promise<unknown> {
  const directory = makeTemporaryDirectory('mete-sorter-');
  try {
    return await importInTime((await writeBundle(path, directory)).file);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The hashes of the modules that Node has imported, by path. It never reads them again. */
const imported = new Map<string, string>();

/** Node itself imports what it can, so that a master with a sorter in JavaScript needs no writable TMPDIR. */
async function importModule(path: string): Promise<{ exports: unknown; sha256: string }> {
  const sources = await sourcesOf(path);
  const sha256 = sources.reduce((hash, file) => hash.update(readFileSync(file)), createHash('sha256')).digest('hex');

  const isStale = (imported.get(path) ?? sha256) !== sha256;
  if (isStale || sources.some((file) => TYPESCRIPT.test(file))) return { exports: await importBundled(path), sha256 };

  imported.set(path, sha256);
  const exports = await importInTime(path).catch((error: unknown) => {
    const code = (error as NodeJS.ErrnoException | null)?.code ?? '';
    if (error instanceof SyntaxError || UNRESOLVED.test(code)) return importBundled(path);
    throw error;
  });
  return { exports, sha256 };
}

function defaultOf(exports: unknown): unknown {
  return (exports as { readonly default?: unknown } | null | undefined)?.default;
}

function synchronous(key: SortKey): SortKey {
  return (allocation, totals, weight) => {
    const result: unknown = key(allocation, totals, weight);
    if (!(result instanceof Promise)) return result as number;

    // Its rejection would end the process.
    result.catch(() => undefined);
    throw new TypeError('a key cannot be async');
  };
}

/** `flag` names the module in errors. Throws MeteError INVALID_ARGUMENT. */
export async function loadSorterModule(path: string, flag: string): Promise<CustomSorter> {
  const name = resolve(path);
  const hint = 'give a module with: export default (allocation, totals, weight) => NUMBER';
  if (!existsSync(name)) throw invalid(flag, name, 'there is no such file', hint);

  const { exports, sha256 } = await importModule(name).catch((cause: unknown) => {
    if (cause instanceof MeteError) throw invalid(flag, name, `it does not load: ${cause.reason}`, cause.hint, cause);
    throw invalid(flag, name, `it does not load: ${errorMessage(cause)}`, 'fix the module', cause);
  });

  // In the CommonJS of tsc, the default export is a field of `module.exports`.
  const key = [defaultOf(exports), defaultOf(defaultOf(exports))].find((one) => typeof one === 'function');
  if (key === undefined) throw invalid(flag, name, 'its default export is not a function', hint);
  return { name, sha256, key: synchronous(key as SortKey) };
}
