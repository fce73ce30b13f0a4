/** Fetches what the sandbox lacks from the client. `require` cannot wait for a promise, so another thread downloads it. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import threads, { type MessagePort } from 'node:worker_threads';
import { errorMessage } from '../../../base/errors.js';
import { reportWait } from './notices.js';
import { withRealPaths } from './real-paths.js';
import { HOOKS_FILE, type ThreadSettings, INDEX_FILE, type SentIndex, type Wanted } from './sent-code.js';

interface Download {
  readonly settings: ThreadSettings;
  readonly wanted: Wanted;
  /** Gets the message of an error. */
  readonly port: MessagePort;
  readonly ended: Int32Array;
}

/** The class without the hooks. */
const { Worker } = threads;

export function hooksUrl(root: string): string {
  return pathToFileURL(join(root, HOOKS_FILE)).href;
}

/** A module that has the default export of package-hooks.ts as `own`. */
function moduleWith(root: string, code: string): URL {
  const text = `import hooks from ${JSON.stringify(hooksUrl(root))}; const own = hooks.default; ${code}`;
  return new URL(`data:text/javascript,${encodeURIComponent(text)}`);
}

/** The main function of the thread that downloads. */
export async function download(): Promise<void> {
  const { settings, wanted, port, ended } = threads.workerData as Download;

  // Most threads and forks fetch nothing, and need not load HTTP.
  await import('./fetch-package.js')
    .then(({ fetchInto }) => fetchInto(settings, wanted))
    .catch((error: unknown) => port.postMessage(errorMessage(error)));

  Atomics.store(ended, 0, 1);
  Atomics.notify(ended, 0);
}

export class OnDemand {
  readonly index: SentIndex;
  /** The packages that this thread has not fetched. One that is external may be missing after its fetch, too. */
  private readonly offered: Set<string>;

  constructor(readonly settings: ThreadSettings) {
    this.index = JSON.parse(readFileSync(join(settings.root, INDEX_FILE), 'utf8')) as SentIndex;
    this.offered = new Set(this.index.names);
  }

  isSent(name: string): boolean {
    return withRealPaths(() => existsSync(join(this.settings.root, 'node_modules', name)));
  }

  isOffered(name: string): boolean {
    return this.offered.has(name);
  }

  /** Blocks until the sandbox has those of the packages that the client offers. Throws Error. */
  fetchPackages(given: readonly string[]): void {
    const names = given.filter((name) => this.offered.has(name) && !this.isSent(name));
    if (names.length === 0) return;

    this.fetch({ names, files: [] }, `the package ${names.join(', ')}`);
    for (const name of names) this.offered.delete(name);
  }

  /** Blocks until the own folder has one of `SentIndex.lateFiles`. Throws Error. */
  fetchFile(path: string): void {
    this.fetch({ names: [], files: [path] }, path);
  }

  private fetch(wanted: Wanted, subject: string): void {
    const { settings } = this;
    const { port1, port2: port } = new threads.MessageChannel();
    const ended = new Int32Array(new SharedArrayBuffer(4));
    const workerData: Download = { settings, wanted, port, ended };

    // The user's preloads have no part in a download, and their failure would leave its caller waiting.
    const env = { ...process.env, NODE_OPTIONS: '' };
    const options = { workerData, transferList: [port], execArgv: ['--preserve-symlinks'], env };
    new Worker(moduleWith(settings.root, 'await own.download();'), options).unref();

    const startMs = performance.now();
    reportWait(null);
    Atomics.wait(ended, 0, 0);
    reportWait(performance.now() - startMs);

    const failure = threads.receiveMessageOnPort(port1);
    if (failure !== undefined) throw new Error(`cannot fetch ${subject}: ${String(failure.message)}`);
  }
}
