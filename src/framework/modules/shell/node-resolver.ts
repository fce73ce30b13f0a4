/** Asks Node which file a request means. Each function returns '' if Node cannot resolve it. */
import { once } from 'node:events';
import Module from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { orElse } from '../../../base/or-else.js';
import type { Loader } from '../worker/node-loader.js';
import { conditionFlags } from './program-settings.js';

const loader = Module as unknown as Loader;

/** Includes the hooks of tsx, but not the mocks of Jest, as `createRequire` would. Throws Node's error. */
function resolveRequired(request: string, importer: string): string {
  const paths = loader._nodeModulePaths(dirname(importer));
  return loader._resolveFilename(request, Object.assign(new Module(importer), { filename: importer, paths }));
}

export function requiredFile(request: string, importer: string): string {
  return orElse(() => resolveRequired(request, importer), '');
}

/** Whether `exports` of a package keeps a request from `require`. */
export function isUnexported(request: string, importer: string): boolean {
  try {
    resolveRequired(request, importer);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ERR_PACKAGE_PATH_NOT_EXPORTED';
  }
}

const RESOLVING_THREAD = `import { existsSync } from 'node:fs';
  import { parentPort } from 'node:worker_threads';
  parentPort.on('message', async (question) => {
    const url = await (async () => import.meta.resolve(...question))().catch(() => '');
    parentPort.postMessage(url.startsWith('file:') && existsSync(new URL(url)) ? url : '');
  });`;

/** `import.meta.resolve` takes an importer only under a flag, so it runs in a thread, which starts on first use. */
export class ImportResolver {
  private thread: Worker | undefined;
  private latest = Promise.resolve('');

  fileOf(request: string, importer: string): Promise<string> {
    this.latest = this.latest.then(() => this.ask(request, importer));

    // A program may forbid threads. The rejection then skips all later questions.
    return this.latest.catch(() => '');
  }

  close(): void {
    void this.thread?.terminate();
  }

  private async ask(request: string, importer: string): Promise<string> {
    this.thread ??= new Worker(new URL(`data:text/javascript,${encodeURIComponent(RESOLVING_THREAD)}`), {
      execArgv: ['--experimental-import-meta-resolve', '--no-warnings', ...conditionFlags()],
      env: {},
    });

    this.thread.postMessage([request, pathToFileURL(importer).href]);
    const [url] = (await once(this.thread, 'message')) as [string];
    return url === '' ? '' : fileURLToPath(url);
  }
}
