/** Detects that the disk of the work directory is nearly full, by its bytes or its inodes. */
import { type StatsFs, statfsSync } from 'node:fs';
import { orElse } from '../../base/or-else.js';
import { MIB } from '../../base/size.js';
import type { AgentStateJson } from '../../protocol/agent-responses.js';
import type { DiskPressure } from '../core/events.js';

const CHECK_MS = 1000;

/** By default this share must be free. A large disk has room for tasks with less, so the amounts suffice, too. */
const MIN_FREE_SHARE = 0.05;
const ENOUGH_BYTES = 2048 * MIB;
const ENOUGH_INODES = 50_000;

/** Pressure ends only at this multiple of the limits, so that it does not change with each task. */
const RELIEF_FACTOR = 1.25;

type Space = Pick<StatsFs, 'blocks' | 'bavail' | 'bsize' | 'files' | 'ffree'>;

/** `minFreeBytes` 0 turns the check off. Some file systems report no size, or no inodes. */
export function isNearlyFull(space: Space, wasFull: boolean, minFreeBytes?: number): boolean {
  const { blocks, bavail, bsize, files, ffree } = space;
  if (blocks === 0 || minFreeBytes === 0) return false;

  const factor = wasFull ? RELIEF_FACTOR : 1;
  const minBytes = minFreeBytes ?? Math.min(blocks * bsize * MIN_FREE_SHARE, ENOUGH_BYTES);
  const minInodes = Math.min(files * MIN_FREE_SHARE, ENOUGH_INODES);
  return bavail * bsize < minBytes * factor || ffree < minInodes * factor;
}

export function viewWorkDisk(workDir: string): Pick<AgentStateJson, 'work_disk'> {
  const space = orElse(() => statfsSync(workDir), null);
  if (space === null || space.blocks === 0) return {};

  return { work_disk: { total_bytes: space.blocks * space.bsize, free_bytes: space.bavail * space.bsize } };
}

/** Checks at once and then periodically, until the result is called. */
export function watchDisk(
  workDir: string,
  minFreeBytes: number | undefined,
  onChange: (pressure: DiskPressure) => void,
): () => void {
  let hasPressure = false;
  const check = (): void => {
    const space = orElse(() => statfsSync(workDir), null);
    if (space === null || isNearlyFull(space, hasPressure, minFreeBytes) === hasPressure) return;

    hasPressure = !hasPressure;
    onChange({ hasPressure, freeBytes: space.bavail * space.bsize, freeInodes: space.ffree });
  };

  check();
  const timer = setInterval(check, CHECK_MS).unref();
  return () => clearInterval(timer);
}
