/**
 * Fetches a dependency of the user's project when code first names it, so the call goes on and need not run again.
 *
 * The bundle of this file lies beside `node_modules` in the sandbox. A thread that imports it gets the hooks, and passes
 * them on to its own threads and forks. `require` cannot wait for a promise, so another thread does the download.
 */
import { existsSync } from 'node:fs';
import Module, { isBuiltin, syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import threads, { type MessagePort, type WorkerOptions } from 'node:worker_threads';
import { errorMessage } from '../../../base/errors.js';
import { fetchPackage } from './fetch-package.js';
import { packageNameOf, type PackageSource, SOURCE_VARIABLE } from './sent-code.js';

/** The client defines it before the bundle of this file. With a query, the importer wants no hooks. */
declare const METE_HOOKS_URL: string;

interface Download {
  readonly source: PackageSource;
  readonly name: string;
  /** Gets the message of an error. */
  readonly port: MessagePort;
  readonly ended: Int32Array;
}

interface ImportContext {
  readonly parentURL?: string;
}

type Resolve = (request: string, context: ImportContext) => unknown;
type ResolveHook = (request: string, context: ImportContext, next: Resolve) => unknown;

/** Older versions of Node lack the functions for hooks, and no hook of theirs sees a `require.resolve`. */
interface Loader {
  _resolveFilename: (request: string, ...rest: unknown[]) => string;
  _nodeModulePaths(folder: string): string[];
  register?(url: string): void;
  registerHooks?(hooks: { resolve: ResolveHook }): void;
}

const loader = Module as unknown as Loader;
const { Worker } = threads;
const root = dirname(fileURLToPath(METE_HOOKS_URL));
const { search } = new URL(METE_HOOKS_URL);

/** A module that has the default export of this one as `own`. */
function moduleWith(code: string): URL {
  const text = `import own from ${JSON.stringify(new URL('?plain', METE_HOOKS_URL).href)}; ${code}`;
  return new URL(`data:text/javascript,${encodeURIComponent(text)}`);
}

async function download(): Promise<void> {
  const { source, name, port, ended } = threads.workerData as Download;
  await fetchPackage(source, name, root).catch((error: unknown) => port.postMessage(errorMessage(error)));

  Atomics.store(ended, 0, 1);
  Atomics.notify(ended, 0);
}

function isSent(name: string): boolean {
  return existsSync(join(root, 'node_modules', name));
}

/** It precedes Node's search, because Node remembers that a manifest was missing. */
function fetchIfMissing(source: PackageSource, name: string): void {
  if (!source.names.includes(name) || isSent(name)) return;

  const { port1, port2: port } = new threads.MessageChannel();
  const ended = new Int32Array(new SharedArrayBuffer(4));
  const workerData: Download = { source, name, port, ended };
  const options = { workerData, transferList: [port], execArgv: ['--preserve-symlinks'], env: plainEnvironment() };
  new Worker(moduleWith('await own.download();'), options).unref();
  Atomics.wait(ended, 0, 0);

  const failure = threads.receiveMessageOnPort(port1);
  if (failure !== undefined) throw new Error(`cannot fetch the package ${name}: ${String(failure.message)}`);
}

/** The user's preloads have no part in a download, and their failure would leave its caller waiting. */
function plainEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, NODE_OPTIONS: '' };
}

/** The package of a request; null if it names none, or one that is in a `node_modules` above the file. */
function missingPackage(request: string, file: string | null | undefined): string | null {
  const name = isBuiltin(request) ? null : packageNameOf(request);
  if (name === null || typeof file !== 'string') return name;

  // Those above the sandbox are the agent's, and come after the sent ones.
  const paths = loader._nodeModulePaths(dirname(file));
  const end = paths.indexOf(join(root, 'node_modules'));
  return paths.slice(0, end < 0 ? undefined : end + 1).some((path) => existsSync(join(path, name))) ? null : name;
}

function importHook(source: PackageSource): ResolveHook {
  return (request, context, next) => {
    const { parentURL = '' } = context;
    const name = missingPackage(request, parentURL.startsWith('file:') ? fileURLToPath(parentURL) : null);
    if (name === null) return next(request, context);

    fetchIfMissing(source, name);
    return next(request, isSent(name) ? { ...context, parentURL: METE_HOOKS_URL } : context);
  };
}

function passOn(): void {
  // A fork may have another working directory.
  const flag = `--import=${METE_HOOKS_URL.replace('///proc/self/', `///proc/${process.pid}/`)}`;
  if (!process.execArgv.includes(flag)) process.execArgv.push(flag);

  threads.Worker = new Proxy(Worker, {
    construct(target, [file, options = {}]: [string | URL, WorkerOptions?], subclass): object {
      const start = (more: WorkerOptions): object =>
        Reflect.construct(target, [file, { ...options, ...more }], subclass) as object;
      // With `--import`, Node may take the text of a script for an ES module.
      if (options.eval === true) return start({});

      try {
        return start({ execArgv: [...(options.execArgv ?? process.execArgv), flag] });
      } catch (error) {
        // A thread rejects the flags that apply to its whole process, such as those of V8.
        if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error;
        return start({ execArgv: [...(options.execArgv ?? []), flag] });
      }
    },
  });
  syncBuiltinESMExports();
}

function install(source: PackageSource): void {
  const resolveFilename = loader._resolveFilename.bind(loader);
  loader._resolveFilename = (request, ...rest) => {
    const name = missingPackage(request, (rest[0] as Module | null | undefined)?.filename);
    if (name !== null) fetchIfMissing(source, name);
    return resolveFilename(request, ...rest);
  };
  passOn();

  // `register` starts another thread, so only code that needs it gets it.
  if (!source.hasImports) return;
  if (loader.registerHooks !== undefined) loader.registerHooks({ resolve: importHook(source) });
  else loader.register?.(moduleWith(`export const resolve = own.importHook(${JSON.stringify(source)});`).href);
}

const inherited = process.env[SOURCE_VARIABLE];
if (search === '' && inherited !== undefined) install(JSON.parse(inherited) as PackageSource);

export default { download, importHook };
