/** Creates directories in TMPDIR, with a clear error if that fails, and removes those of commands in any case. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage, MeteError } from '../../base/errors.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Throws MeteError INVALID_ARGUMENT. */
export function makeTemporaryDirectory(prefix: string): string {
  try {
    return mkdtempSync(join(tmpdir(), prefix));
  } catch (cause) {
    const reason = `no temporary directory can be created there (${errorMessage(cause)})`;
    const hint = 'set TMPDIR to a writable directory';
    throw new MeteError('INVALID_ARGUMENT', { field: 'TMPDIR', value: tmpdir(), reason, hint, cause });
  }
}

/**
 * For commands: runs `work` with a function that creates the directory at its first call. The directory is removed
 * afterwards, and also if the process exits or a signal ends it.
 */
export async function withTemporaryDirectory<T>(
  prefix: string,
  work: (directory: () => string) => Promise<T>,
): Promise<T> {
  let path: string | undefined;

  const remove = (): void => {
    process.off('exit', remove);
    for (const signal of SIGNALS) process.off(signal, onSignal);
    if (path !== undefined) rmSync(path, { recursive: true, force: true });
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    // Another listener ends the work in its own way.
    if (process.listenerCount(signal) > 1) return;
    remove();
    process.kill(process.pid, signal);
  };
  const create = (): string => {
    // The listeners come first: without them a signal ends the process at once.
    process.on('exit', remove);
    for (const signal of SIGNALS) process.on(signal, onSignal);
    return makeTemporaryDirectory(prefix);
  };

  try {
    return await work(() => (path ??= create()));
  } finally {
    remove();
  }
}
