/** The soft limit of open files for children of this process. */
import { lowerSoftLimit } from '../../containers/launch/open-files.js';

/**
 * Lowers the open file limit of this process with the first command. If that fails, the limit is set for each command.
 */
export function limiterOf(openFiles: number | null): () => Promise<number | null> {
  let lowered: Promise<boolean> | null = null;
  return async () => {
    if (openFiles === null) return null;
    return (await (lowered ??= lowerSoftLimit(openFiles))) ? null : openFiles;
  };
}
