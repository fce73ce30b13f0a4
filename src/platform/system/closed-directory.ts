/**
 * Executors whose user cannot enter a parent directory of the sandbox. Linux gives them another path to the directory
 * in which they were started.
 */
import { accessSync } from 'node:fs';

/** A path to the current directory for which no access to its parents is needed. */
export const OWN_DIRECTORY = '/proc/self/cwd';

export function isClosed(directory: string): boolean {
  try {
    accessSync(directory);
    return false;
  } catch {
    return true;
  }
}

/**
 * Options for threads that import modules from OWN_DIRECTORY: Node resolves links, which needs access to all parents.
 */
export function threadOptions(): { readonly execArgv?: string[] } {
  return isClosed(process.cwd()) ? { execArgv: [...process.execArgv, '--preserve-symlinks'] } : {};
}
