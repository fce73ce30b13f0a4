/** Guards the sandboxes and volumes that a former release has left open to other users. */
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { LogFunction } from '../../base/core.js';
import { errorMessage } from '../../base/errors.js';
import { guardFormerRuns, guardShared } from '../../containers/sandbox/guards.js';
import { namesIn } from '../../platform/system/files.js';
import { findSandboxes } from './sandbox-gc.js';

/** Runs beside the agent's other work, since there may be many sandboxes. Never rejects. */
export async function guardFormerDirectories(workDir: string, log: LogFunction): Promise<void> {
  const attempt = (directory: string, guard: (directory: string) => void): void => {
    try {
      guard(directory);
    } catch (error) {
      // The garbage collection may have removed it.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
      log('warn', 'failed to close a directory to other users', { directory, error: errorMessage(error) });
    }
  };

  const roles = join(workDir, 'volumes/roles');
  const shared = namesIn(roles).map((role) => join(roles, role));
  if (namesIn(workDir).includes('containers')) shared.push(join(workDir, 'containers'));
  for (const directory of shared) attempt(directory, () => guardShared(workDir, directory));

  const sandboxes = await findSandboxes(join(workDir, 'slaves'));
  for (const runs of new Set(sandboxes.map((sandbox) => dirname(sandbox)))) {
    attempt(runs, guardFormerRuns);
    await nextTurn();
  }
}
