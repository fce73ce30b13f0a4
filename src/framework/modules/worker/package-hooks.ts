/**
 * Fetches a package of the user's project when code first loads it, so the call goes on and need not run again.
 *
 * The bundle of this file lies beside `node_modules` in the sandbox. A thread that installs the hooks passes
 * them on to its own threads and forks.
 */
import { existsSync } from 'node:fs';
import Module, { isBuiltin, syncBuiltinESMExports } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import threads from 'node:worker_threads';
import { pathIn } from './change-arguments.js';
import { hookFiles } from './file-hooks.js';
import type { Loader, ResolveHook } from './node-loader.js';
import { download, hooksUrl, OnDemand } from './on-demand.js';
import { guardProject } from './project-guard.js';
import { withRealPaths } from './real-paths.js';
import { type ThreadSettings, packageNameOf } from './sent-code.js';
import { SentCopies } from './sent-copies.js';
import { hookStarts } from './start-hooks.js';

const loader = Module as unknown as Loader;
const PATH_REQUEST = /^(?:\.{0,2}\/|\.\.?$|file:)/;

function hasPackage(folders: readonly string[], name: string): boolean {
  return withRealPaths(() => folders.some((folder) => existsSync(join(folder, name))));
}

/** The package of a request; null if it names none, or one that is in a `node_modules` above the file. */
function missingPackage(root: string, request: string, file: string | null | undefined): string | null {
  const name = isBuiltin(request) ? null : packageNameOf(request);
  if (name === null || typeof file !== 'string') return name;

  // Those above the sandbox are the agent's, and come after the sent ones.
  const paths = loader._nodeModulePaths(dirname(file));
  const end = paths.indexOf(join(root, 'node_modules'));
  return hasPackage(paths.slice(0, end < 0 ? undefined : end + 1), name) ? null : name;
}

/** The URL of the sent copy that a request with a path means; else the request. */
function importedCopy(copies: SentCopies, request: string, parentURL: string): string {
  const base = parentURL.startsWith('file:') ? parentURL : 'file:///';
  const url = new URL(request, base);
  const path = pathIn(url);
  const found = path === null ? null : copies.find(path, 'load');
  if (found !== null && found === path) copies.checkLoad(path, true);
  return found === null || found === path ? request : pathToFileURL(found).href + url.search + url.hash;
}

function importHook(demand: OnDemand, copies: SentCopies): ResolveHook {
  const { root } = demand.settings;

  return (request, context, next) => {
    const { parentURL = '', conditions = [] } = context;
    if (PATH_REQUEST.test(request)) {
      return next([...conditions].includes('import') ? importedCopy(copies, request, parentURL) : request, context);
    }

    const name = missingPackage(root, request, parentURL.startsWith('file:') ? fileURLToPath(parentURL) : null);
    if (name === null) return next(request, context);

    // The fetch precedes Node's search, because Node remembers that a manifest was missing.
    demand.fetchPackages([name]);
    return next(request, demand.isSent(name) ? { ...context, parentURL: hooksUrl(root) } : context);
  };
}

function hookRequire(demand: OnDemand, copies: SentCopies): void {
  const { root, ownFolder, usesCopies } = demand.settings;
  const resolveFilename = loader._resolveFilename.bind(loader);

  loader._resolveFilename = (request, parent, isMain, options) => {
    const file = parent?.filename ?? null;
    if (PATH_REQUEST.test(request)) {
      const path = resolve(options?.paths?.[0] ?? dirname(file ?? '.'), request);
      const found = copies.find(path, 'load');
      return resolveFilename(found === path ? request : found, parent, isMain, options);
    }

    // The sent manifest resolves such a request.
    if (
      request.startsWith('#') &&
      usesCopies &&
      file !== null &&
      withRealPaths(() => existsSync(dirname(ownFolder + file)))
    ) {
      const copy = Object.assign(new Module(ownFolder + file), { filename: ownFolder + file });
      return resolveFilename(request, copy, isMain, options);
    }

    const name = missingPackage(root, request, file);
    if (name !== null) demand.fetchPackages([name]);

    try {
      return resolveFilename(request, parent, isMain, options);
    } catch (error) {
      // An environment of its own lacks NODE_PATH.
      if (name === null || !demand.isSent(name)) throw error;
      return resolveFilename(request, parent, isMain, { ...options, paths: [root] });
    }
  };

  const load = loader._load.bind(loader);
  loader._load = (request, parent, ...more) => {
    let isLoaded = false;
    try {
      const exported = load(request, parent, ...more);
      isLoaded = true;
      return exported;
    } finally {
      // A `catch` would move the place that Node prints for an uncaught error.
      if (!isLoaded && PATH_REQUEST.test(request))
        copies.checkLoad(resolve(dirname(parent?.filename ?? '.'), request), false);
    }
  };
}

let isInstalled = false;

function install(settings: ThreadSettings): void {
  // Node's own thread for a program's `register` also runs preloads.
  if (isInstalled || (!threads.isMainThread && threads.parentPort === null)) return;
  isInstalled = true;

  const demand = new OnDemand(settings);
  const guard = guardProject(settings);
  const copies = new SentCopies(demand, guard.files);
  guard.hasOthers = true;
  hookRequire(demand, copies);
  hookFiles(copies);
  hookStarts(demand, copies);
  syncBuiltinESMExports();

  // A fork may run an older Node than mete.
  loader.registerHooks?.({ resolve: importHook(demand, copies) });
}

export default { install, download };
