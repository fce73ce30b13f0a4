/** Runs the bundle of the client commands (scripts/lib/client-file.mjs) with cached bytecode. */
import { readFileSync } from 'node:fs';
import { Script } from 'node:vm';
import { cacheDirectory, readCache, writeCache } from './code-cache.js';

export interface ClientBundle {
  /** A file in ASCII with one function expression. */
  readonly path: string;
  /** A hash of its content. */
  readonly hash: string;
  /** The arguments of its function. */
  readonly parameters: readonly unknown[];
}

/** Each command has its own cache, since that holds only the functions that ran. */
export function startClient({ path, hash, parameters }: ClientBundle): void {
  const [, , command = '', ...rest] = process.argv;
  const directory = cacheDirectory(process.env);
  const inner = command === 'slurm' ? (/^[a-z]{1,9}$/.exec(rest[0] ?? '')?.[0] ?? '') : '';
  const name = `${command}${inner}-${hash}-${process.version}-${process.arch}`;
  const cachedData = directory === null ? undefined : readCache(directory, name);
  const script = new Script(readFileSync(path, 'latin1'), { filename: path, cachedData });
  const isCached = cachedData !== undefined && script.cachedDataRejected !== true;
  if (directory !== null && !isCached && !rest.includes('--help') && !rest.includes('-h')) {
    process.once('exit', (code) => {
      // A failed run has compiled little of its command.
      if (code === 0) writeCache(directory, name, () => script.createCachedData());
    });
  }
  // Nothing is left to do then, and this spares Node the time to free its heap.
  process.once('beforeExit', () => process.exit());
  (script.runInThisContext() as (...given: readonly unknown[]) => void)(...parameters);
}
