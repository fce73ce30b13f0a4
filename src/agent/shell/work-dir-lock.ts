/** Locks a work directory, so that only one agent uses it. */
import { join } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { lockProcess, type ProcessLock } from '../../platform/storage/process-lock.js';

export type WorkDirLock = ProcessLock;

/**
 * Acquires the lock in `directory`. Rejects with MeteError ALREADY_EXISTS if a running process holds it, and with file
 * system errors.
 */
export function lockWorkDir(workDir: string, directory: string, warn?: (text: string) => void): Promise<WorkDirLock> {
  const inUse = (holder: string): MeteError =>
    new MeteError('ALREADY_EXISTS', {
      field: 'work directory',
      value: workDir,
      reason: `${holder} uses it`,
      hint: 'stop that agent, or use another --work-dir',
    });
  return lockProcess({ path: join(directory, 'agent.lock'), inUse, warn });
}
