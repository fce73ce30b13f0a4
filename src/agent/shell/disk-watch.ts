/** Detects that the disk of the work directory is nearly full, by its bytes or its inodes. */
import { orElse } from '../../base/or-else.js';
import { MIB } from '../../base/size.js';
import { diskSpace, type DiskSpace } from '../../platform/system/disk-space.js';
import type { AgentStateJson } from '../../protocol/agent-responses.js';
import type { DiskPressure } from '../core/events.js';

const CHECK_MS = 1000;

/** By default this share must be free. A large disk has room for tasks with less, so the amounts suffice, too. */
const MIN_FREE_SHARE = 0.05;
const ENOUGH_BYTES = 2048 * MIB;
const ENOUGH_INODES = 50_000;

/** Pressure ends only at this multiple of the limits, so that it does not change with each task. */
const RELIEF_FACTOR = 1.25;

export interface DiskAmount {
  readonly bytes: number;
  readonly inodes: number;
}

/** What must be freed for the disk not to count as nearly full; null if nothing. `minFreeBytes` 0 turns the check off. */
export function shortageOf(space: DiskSpace, wasFull: boolean, minFreeBytes?: number): DiskAmount | null {
  const { totalBytes, freeBytes, totalInodes, freeInodes } = space;
  if (totalBytes === 0 || minFreeBytes === 0) return null;

  const factor = wasFull ? RELIEF_FACTOR : 1;
  const bytes = factor * (minFreeBytes ?? Math.min(totalBytes * MIN_FREE_SHARE, ENOUGH_BYTES)) - freeBytes;
  const inodes = factor * Math.min(totalInodes * MIN_FREE_SHARE, ENOUGH_INODES) - freeInodes;
  return bytes > 0 || inodes > 0 ? { bytes: Math.max(0, bytes), inodes: Math.max(0, inodes) } : null;
}

export function viewWorkDisk(workDir: string): Pick<AgentStateJson, 'work_disk'> {
  const space = orElse(() => diskSpace(workDir), null);
  if (space === null || space.totalBytes === 0) return {};

  return { work_disk: { total_bytes: space.totalBytes, free_bytes: space.freeBytes } };
}

/** Checks at once and then periodically, until the result is called. */
export function watchDisk(
  workDir: string,
  minFreeBytes: number | undefined,
  onChange: (pressure: DiskPressure) => void,
): () => void {
  let hasPressure = false;
  const check = (): void => {
    const space = orElse(() => diskSpace(workDir), null);
    if (space === null || (shortageOf(space, hasPressure, minFreeBytes) !== null) === hasPressure) return;

    hasPressure = !hasPressure;
    onChange({ hasPressure, freeBytes: space.freeBytes, freeInodes: space.freeInodes });
  };

  check();
  const timer = setInterval(check, CHECK_MS).unref();
  return () => clearInterval(timer);
}
