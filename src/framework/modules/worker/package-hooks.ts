/**
 * Fetches a dependency of the user's project when code first names it, so the call goes on and need not run again.
 *
 * The bundle of this file lies beside `node_modules` in the sandbox. A thread that installs the hooks passes
 * them on to its own threads and forks. `require` cannot wait for a promise, so another thread does the download.
 */
import { existsSync, readFileSync } from 'node:fs';
import Module, { isBuiltin, syncBuiltinESMExports } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import threads, { type MessagePort, type WorkerOptions } from 'node:worker_threads';
import { errorMessage } from '../../../base/errors.js';
import { postFetchNotice } from './fetch-notices.js';
import { mayImportPackage } from './import-scan.js';
import type { Loader, ResolveHook } from './node-loader.js';
import { HOOKS_FILE, packageNameOf, type PackageSource } from './sent-code.js';

interface Source extends PackageSource {
  /** The folder in the sandbox that has `node_modules`. */
  readonly root: string;
}

interface Download {
  readonly source: Source;
  readonly name: string;
  /** Gets the message of an error. */
  readonly port: MessagePort;
  readonly ended: Int32Array;
}

const loader = Module as unknown as Loader;
const { Worker } = threads;
/** The key under which a thread finds its first argument of `new Worker`: a path, a URL or code. */
const ENTRY = 'mete.entry';

function hooksUrl({ root }: Source): string {
  return pathToFileURL(join(root, HOOKS_FILE)).href;
}

/** A module that has the default export of this one as `own`. */
function moduleWith(source: Source, code: string): URL {
  const text = `import hooks from ${JSON.stringify(hooksUrl(source))}; const own = hooks.default; ${code}`;
  return new URL(`data:text/javascript,${encodeURIComponent(text)}`);
}

async function download(): Promise<void> {
  const { source, name, port, ended } = threads.workerData as Download;

  // Most threads and forks fetch nothing, and need not load HTTP.
  await import('./fetch-package.js')
    .then(({ fetchPackage }) => fetchPackage(source, name, source.root))
    .catch((error: unknown) => port.postMessage(errorMessage(error)));

  Atomics.store(ended, 0, 1);
  Atomics.notify(ended, 0);
}

function isSent({ root }: Source, name: string): boolean {
  return existsSync(join(root, 'node_modules', name));
}

/** It precedes Node's search, because Node remembers that a manifest was missing. */
function fetchIfMissing(source: Source, name: string): void {
  if (!source.names.includes(name) || isSent(source, name)) return;

  const { port1, port2: port } = new threads.MessageChannel();
  const ended = new Int32Array(new SharedArrayBuffer(4));
  const workerData: Download = { source, name, port, ended };
  const options = { workerData, transferList: [port], execArgv: ['--preserve-symlinks'], env: plainEnvironment() };
  new Worker(moduleWith(source, 'await own.download();'), options).unref();

  const startMs = performance.now();
  postFetchNotice(null);
  Atomics.wait(ended, 0, 0);
  postFetchNotice(performance.now() - startMs);

  const failure = threads.receiveMessageOnPort(port1);
  if (failure !== undefined) throw new Error(`cannot fetch the package ${name}: ${String(failure.message)}`);
}

/** The user's preloads have no part in a download, and their failure would leave its caller waiting. */
function plainEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, NODE_OPTIONS: '' };
}

/** The package of a request; null if it names none, or one that is in a `node_modules` above the file. */
function missingPackage({ root }: Source, request: string, file: string | null | undefined): string | null {
  const name = isBuiltin(request) ? null : packageNameOf(request);
  if (name === null || typeof file !== 'string') return name;

  // Those above the sandbox are the agent's, and come after the sent ones.
  const paths = loader._nodeModulePaths(dirname(file));
  const end = paths.indexOf(join(root, 'node_modules'));
  return paths.slice(0, end < 0 ? undefined : end + 1).some((path) => existsSync(join(path, name))) ? null : name;
}

function importHook(source: Source): ResolveHook {
  return (request, context, next) => {
    const { parentURL = '' } = context;
    const name = missingPackage(source, request, parentURL.startsWith('file:') ? fileURLToPath(parentURL) : null);
    if (name === null) return next(request, context);

    fetchIfMissing(source, name);
    return next(request, isSent(source, name) ? { ...context, parentURL: hooksUrl(source) } : context);
  };
}

/** Threads and forks get flags. NODE_OPTIONS would also reach programs that may not read the file, and end them. */
function passOn(preload: string): void {
  // A fork may have another working directory.
  const flags = [`--require=${preload.replace(/^\/proc\/self\//, `/proc/${process.pid}/`)}`];
  if (preload.startsWith('/proc/')) flags.push('--preserve-symlinks');
  process.execArgv.push(...flags.filter((flag) => !process.execArgv.includes(flag)));

  threads.Worker = new Proxy(Worker, {
    construct(target, [file, options = {}]: [string | URL, WorkerOptions?], subclass): object {
      const start = (more: WorkerOptions): object =>
        Reflect.construct(target, [file, { ...options, ...more }], subclass) as object;

      threads.setEnvironmentData(ENTRY, String(file));
      try {
        return start({ execArgv: [...(options.execArgv ?? process.execArgv), ...flags] });
      } catch (error) {
        // A thread rejects the flags that apply to its whole process, such as those of V8.
        if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error;
        return start({ execArgv: [...(options.execArgv ?? []), ...flags] });
      }
    },
  });
  syncBuiltinESMExports();
}

function hookRequire(source: Source): void {
  const resolveFilename = loader._resolveFilename.bind(loader);

  loader._resolveFilename = (request, parent, isMain, options) => {
    const name = missingPackage(source, request, parent?.filename);
    if (name !== null) fetchIfMissing(source, name);

    try {
      return resolveFilename(request, parent, isMain, options);
    } catch (error) {
      // An environment of its own lacks NODE_PATH.
      if (name === null || !isSent(source, name)) throw error;
      return resolveFilename(request, parent, isMain, { ...options, paths: [source.root] });
    }
  };
}

/** Whether a file has a package in an installation of the user, as on a shared file system. */
function isInstalled({ root }: Source, request: string, file: string): boolean {
  const name = packageNameOf(request);
  const folders = name === null ? [] : loader._nodeModulePaths(dirname(file)).map((path) => join(path, name));
  return !file.startsWith(dirname(root)) && folders.some((folder) => existsSync(folder));
}

/** The main script of a thread or fork; null in the thread of a call, or if it is unknown. */
function mainScript(): readonly [file: string, code: string] | null {
  const entry = threads.isMainThread ? process.argv[1] : threads.getEnvironmentData(ENTRY);
  if (typeof entry !== 'string' || entry.startsWith('data:')) return null;

  try {
    const file = loader._resolveFilename(entry.startsWith('file:') ? fileURLToPath(entry) : resolve(entry));
    return [file, readFileSync(file, 'utf8')];
  } catch {
    return threads.isMainThread ? null : [resolve('[eval]'), entry];
  }
}

/** `register` starts another thread, so it waits for the first script that needs it. */
function registerWhenNeeded(source: Source): void {
  const hook = moduleWith(source, `export const resolve = own.importHook(${JSON.stringify(source)});`).href;
  const needsHook = (file: string, code: string): boolean =>
    mayImportPackage(file, code, (request, importer) => !isInstalled(source, request, importer));

  const main = mainScript();
  if (main === null || needsHook(...main)) return loader.register?.(hook);

  const compile = loader.prototype._compile;
  let isRegistered = false;
  loader.prototype._compile = function (code, file, ...more) {
    if (!isRegistered && needsHook(file, code)) {
      isRegistered = true;
      loader.register?.(hook);
    }
    return compile.call(this, code, file, ...more);
  };
}

/** `preload`: the file that calls this function. */
function install(given: PackageSource, preload: string): void {
  // Node's own thread for `register` also runs preloads.
  if (!threads.isMainThread && threads.parentPort === null) return;

  const source = { ...given, root: dirname(preload) };
  hookRequire(source);
  passOn(preload);

  if (!source.hasImports) return;
  if (loader.registerHooks !== undefined) loader.registerHooks({ resolve: importHook(source) });
  else registerWhenNeeded(source);
}

export default { install, download, importHook };
