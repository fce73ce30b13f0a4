/** Runs a bundle of commands with cached bytecode. scripts/lib/cached-script.mjs prepares its code for that. */
import { Script } from 'node:vm';
import { cacheDirectory, readCache, writeCache } from './code-cache.js';

export interface Bundle {
  /** The file that stack traces name. */
  readonly path: string;
  /** One function expression. */
  readonly source: string;
  /** A hash of its code. */
  readonly hash: string;
  /** The arguments of the function. */
  readonly parameters: readonly unknown[];
}

/** Each command has its own cache, since that holds only the functions that ran. */
export function runBundle({ path, source, hash, parameters }: Bundle): void {
  const [, , command = '', ...rest] = process.argv;
  const directory = cacheDirectory(process.env);
  const inner = command === 'slurm' ? (/^[a-z]{1,9}$/.exec(rest[0] ?? '')?.[0] ?? '') : '';
  const name = `${command}${inner}-${hash}-${process.version}-${process.arch}`;
  const cachedData = directory === null ? undefined : readCache(directory, name);

  const script = new Script(source, { filename: path, cachedData });
  const isCached = cachedData !== undefined && script.cachedDataRejected !== true;
  if (directory !== null && !isCached && !rest.includes('--help') && !rest.includes('-h')) {
    process.once('exit', (code) => {
      // A failed run has compiled little of its command.
      if (code === 0) writeCache(directory, name, () => script.createCachedData());
    });
  }

  (script.runInThisContext() as (...given: readonly unknown[]) => void)(...parameters);
}
