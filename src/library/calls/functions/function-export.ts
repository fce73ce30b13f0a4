/** Finds the module that exports a function, and checks that its files are still those that the process has loaded. */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as delay } from 'node:timers/promises';
import { types } from 'node:util';
import { loadEsbuild } from '../../../framework/modules/shell/esbuild-package.js';
import type { Fields } from '../../../base/fields.js';
import { orElse } from '../../../base/or-else.js';
import { type AnyFunction, type Script, scriptsOf } from './function-place.js';

export interface Export {
  readonly file: string;
  /** The keys that lead from the exports of the file to the function. */
  readonly keys: readonly string[];
  /** Whether they are those of `require`. */
  readonly isRequired: boolean;
  /** The module assigns or chooses it at run time, so it may be another function on an agent. */
  readonly mayVary: boolean;
}

type Modules = ReadonlyMap<string, { readonly exports?: unknown }>;

/** Vitest evaluates modules itself. It has them in `moduleCache` up to version 3, and then in `evaluatedModules`. */
interface VitestState {
  readonly moduleCache?: Modules;
  readonly evaluatedModules?: { readonly idToModuleMap: Modules };
}

/** A module with a top-level `await` that is not evaluated in this time is the one that waits for the call. */
const EVALUATION_MS = 500;
const STARTED_MS = Date.now() - process.uptime() * 1000;

/** Whether a file is the program itself, which may have been started through a link or without its extension. */
function isMain(file: string): boolean {
  // there is no such file, as with --eval
  return orElse(() => createRequire(file).resolve(process.argv[1] ?? '') === file, false);
}

/** The exports of an ES module that is loaded already; null if it has not finished its evaluation. */
async function exportsOf({ url, file, isModule, source }: Script): Promise<unknown> {
  const vitest = (globalThis as Fields)['__vitest_worker__'] as VitestState | undefined;
  const evaluated = (vitest?.evaluatedModules?.idToModuleMap ?? vitest?.moduleCache)?.get(file)?.exports;
  if (evaluated !== undefined) return evaluated;
  if (!isModule || !/\bexport\b/.test(source)) return null;
  // Only a top-level `await` cannot be translated to CommonJS.
  const mayWait = await loadEsbuild()
    .transform(source, { format: 'cjs', logLevel: 'silent' })
    .then(
      () => false,
      () => true,
    );
  return Promise.race([import(url), ...(mayWait ? [delay(EVALUATION_MS, null)] : [])]);
}

/** `depth` 2 includes the members of exports, such as `export default { resize }`. */
async function keysOf(code: AnyFunction, given: unknown, depth: number): Promise<string[] | null> {
  // A module that sets itself up exports a promise. If the caller has the function, that is fulfilled and wins the race.
  const value = types.isPromise(given) ? await Promise.race([given, Promise.resolve()]).catch(() => null) : given;
  if (value === code) return [];
  if (depth === 0 || Object(value) !== value || ArrayBuffer.isView(value) || Array.isArray(value)) return null;
  for (const key of Object.getOwnPropertyNames(value)) {
    const { value: member, enumerable } = Object.getOwnPropertyDescriptor(
      value,
      key,
    ) as TypedPropertyDescriptor<unknown>;
    // Compilers export through getters. Those of other objects may do anything.
    const isRead = member === undefined && enumerable === true && (depth === 2 || key === code.name);
    const keys = await keysOf(code, isRead ? (value as Fields)[key] : member, depth - 1);
    if (keys !== null) return [key, ...keys];
  }
  return null;
}

/** Whether a module assigns an export again, or by a condition. Without a key, the export is `module.exports`. */
async function mayVary({ source }: Script, [key]: readonly string[]): Promise<boolean> {
  // esbuild starts each statement in a line of its own. Jest's wrapper around a module is no valid program.
  const { code } = await loadEsbuild()
    .transform(source, { logLevel: 'silent' })
    .catch(() => ({ code: '' }));
  const name = key?.replace(/\W/g, '\\$&') ?? 'module\\.exports';
  const targets = `^(?:export )?(?:const|let|var) ${name} = |(?:^ +|^|[)] |exports\\.)${name} (?:\\?\\?|\\|\\|)?= `;
  const asDefault = key === 'default' ? '|^export default ' : '';
  const assignment = new RegExp(`(?:${targets}${asDefault})(?!void 0|exports\\.)(.*)`, 'gm');
  const values = [...code.matchAll(assignment)].map(([, value]) => value!);
  return values.length > 1 || values.some((value) => /^(?:(?!=>|\bfunction\b|[{]).)* (?:\?\??|\|\|) /.test(value));
}

/** Searches loaded modules. The module of the program itself is never sent. */
export async function exportOf(code: AnyFunction, scripts: readonly Script[]): Promise<Export | null> {
  for (const script of scripts) {
    const { file } = script;
    if (isMain(file)) continue;
    const load = createRequire(file);
    const isRequired = !script.isModule && file in load.cache;
    try {
      const keys = await keysOf(code, isRequired ? load(file) : await exportsOf(script), 2);
      if (keys !== null) return { file, keys, isRequired, mayVary: await mayVary(script, keys) };
    } catch {
      // The module has failed, or one of its getters.
    }
  }
  return null;
}

/** Whether a script was compiled from this text. */
function isFrom({ file, source }: Script, text: string): boolean {
  if (source.includes(text)) return true;
  const map = /sourceMappingURL=data:[^,]*,(\S+)\s*$/m.exec(source)?.[1];
  if (map === undefined) return false;
  const { sourcesContent } = JSON.parse(Buffer.from(map, 'base64').toString()) as { sourcesContent?: unknown[] };
  const originals = sourcesContent?.filter((original) => typeof original === 'string') ?? [];
  return originals.length === 0 ? statSync(file).mtimeMs < STARTED_MS : originals.some((one) => one.includes(text));
}

/** One of the files that has changed since this process loaded it; null if none has. */
export function changedFile(files: readonly string[]): string | null {
  const isTouched = (file: string): boolean => (statSync(file, { throwIfNoEntry: false })?.ctimeMs ?? 0) >= STARTED_MS;
  const touched = new Set(files.filter(isTouched));
  if (touched.size === 0) return null;
  const latest = new Map(scriptsOf((file) => touched.has(file)).map((script) => [script.file, script]));
  for (const [file, script] of latest) {
    if (!isFrom(script, readFileSync(file, 'utf8').replace(/^\uFEFF?(#!.*)?/, ''))) return file;
  }
  return null;
}
