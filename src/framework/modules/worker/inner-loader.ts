/**
 * Hooks `import` within its own thread, on the versions of Node that lack `registerHooks` (before 22.15). Their only
 * public hook, `register`, starts another thread, which triples the cost of a thread or fork. So these start with a
 * flag that exposes Node's internal loader, and hide it again before the user's code runs.
 */
import { ChildProcess } from 'node:child_process';
import Module, { createRequire } from 'node:module';
import { orElse } from '../../../base/or-else.js';
import type { ResolveHook } from './node-loader.js';

/** The underscore distinguishes this flag from a user's `--expose-internals`, which must stay in effect. */
export const EXPOSE_FLAG = '--expose_internals';

/** Static imports, `import.meta.resolve` and the `require` of an ES module enter the loader at different methods. */
const METHODS = ['resolve', 'resolveSync', 'defaultResolve'] as const;

type Method = (request: string, parentURL: string | undefined, ...more: unknown[]) => ReturnType<ResolveHook>;
type InnerLoader = Record<(typeof METHODS)[number], Method>;

interface Builtins {
  readonly map: ReadonlyMap<string, unknown>;
  /** Early releases of Node 20 lack it, so their internal modules stay visible. */
  setRealmAllowRequireByUsers?(ids: readonly string[]): void;
}

interface Internals {
  'internal/modules/esm/loader': { getOrInitializeCascadedLoader?(): InnerLoader };
  'internal/process/esm_loader': { esmLoader: InnerLoader };
  'internal/modules/helpers': { loadBuiltinModule(id: string): { constructor: Builtins } };
}

function internal<Id extends keyof Internals>(id: Id): Internals[Id] {
  return createRequire(process.execPath)(id) as Internals[Id];
}

function findLoader(): InnerLoader {
  const loader = internal('internal/modules/esm/loader').getOrInitializeCascadedLoader?.();
  return loader ?? internal('internal/process/esm_loader').esmLoader;
}

/** Returns false if this thread has started without the flag, as the thread of a call has. */
export function hookInnerLoader(hook: ResolveHook): boolean {
  const loader = process.execArgv.includes(EXPOSE_FLAG) ? orElse(findLoader, null) : null;
  if (loader === null || !METHODS.every((name) => name in loader)) return false;

  for (const name of METHODS) {
    const original = loader[name].bind(loader);
    loader[name] = (request, parentURL, ...more) =>
      hook(request, { parentURL }, (next, context) => original(next, context.parentURL, ...more));
  }
  return true;
}

function allowOnlyPublicModules(): void {
  const isPublic = (id: string): boolean => !id.startsWith('internal/');
  const builtins = internal('internal/modules/helpers').loadBuiltinModule('module').constructor;

  builtins.setRealmAllowRequireByUsers?.([...builtins.map.keys()].filter(isPublic));
  Object.assign(Module, { builtinModules: Object.freeze(Module.builtinModules.filter(isPublic)) });
}

/** Undoes the flag. Some programs copy `execArgv` to NODE_OPTIONS, where Node rejects it. */
export function hideInternals(): void {
  if (!process.execArgv.includes(EXPOSE_FLAG)) return;

  process.execArgv = process.execArgv.filter((flag) => flag !== EXPOSE_FLAG);
  if (!process.execArgv.includes('--expose-internals')) orElse(allowOnlyPublicModules, undefined);
}

/** Adds the flag to each child process that has the argument `preload`, whose code undoes it. */
export function exposeInForks(preload: string): void {
  const prototype = ChildProcess.prototype as unknown as { spawn: (options: { args?: string[] }) => unknown };
  const { spawn } = prototype;

  prototype.spawn = function (options) {
    const args = options.args?.flatMap((one) => (one === preload ? [EXPOSE_FLAG, one] : one));
    return spawn.call(this, Object.assign(options, { args }));
  };
}
