/**
 * Keeps bytes and inodes with which an agent starts and writes its checkpoint on a full disk. The bytes are freed in small
 * parts, since the process that has filled the disk takes whatever the agent does not use at once.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { filler, reservedBytes, takeFromReserve } from '../../platform/storage/disk-room.js';
import { diskSpace } from '../../platform/system/disk-space.js';

const RESERVE_BYTES = 1 << 24;
/** For a new work directory, and for a disk without room for more. */
const LEAST_BYTES = 1 << 20;
const RESERVE_INODES = 32;
const START_BYTES = 1 << 17;

const reserveIn = (workDir: string): string => join(workDir, 'meta', 'disk-reserve');

/** A folder of empty files. */
const inodeReserveIn = (workDir: string): string => join(workDir, 'meta', 'inode-reserve');

/** Frees so many bytes of the reserve. Returns false if none were left. */
export function freeReserved(workDir: string, bytes: number): boolean {
  return takeFromReserve(reserveIn(workDir), bytes);
}

/** Frees what a start needs, if the disk lacks it. Returns whether it does. */
export function useReserve(workDir: string, spaceOf = diskSpace): boolean {
  return orElse(() => {
    const { totalBytes, freeBytes, totalInodes, freeInodes } = spaceOf(workDir);
    const lacksBytes = totalBytes !== 0 && freeBytes < START_BYTES;
    const lacksInodes = totalInodes > 0 && freeInodes < RESERVE_INODES;

    if (lacksBytes) freeReserved(workDir, START_BYTES);
    if (lacksInodes) rmSync(inodeReserveIn(workDir), { recursive: true, force: true });
    return lacksBytes || lacksInodes;
  }, false);
}

/** Creates small reserves, unless they exist. Returns false if there is no room. Throws file system errors. */
export function keepLeastReserve(workDir: string): boolean {
  const { freeBytes, totalInodes, freeInodes } = diskSpace(workDir);
  if (freeBytes < 8 * LEAST_BYTES || (totalInodes > 0 && freeInodes < 4 * RESERVE_INODES)) return false;

  if (totalInodes > 0) keepInodes(inodeReserveIn(workDir));
  if (reservedBytes(reserveIn(workDir)) < LEAST_BYTES)
    writeFileSync(reserveIn(workDir), filler(LEAST_BYTES), { mode: 0o600 });
  return true;
}

/** Creates the whole reserves if there is room for them. Rejects with file system errors. */
export async function keepReserve(workDir: string): Promise<void> {
  if (!keepLeastReserve(workDir)) return;

  if (diskSpace(workDir).freeBytes + reservedBytes(reserveIn(workDir)) >= 4 * RESERVE_BYTES) await keepBytes(workDir);
}

function keepInodes(folder: string): void {
  if (!existsSync(folder)) mkdirSync(folder);
  for (let count = readdirSync(folder).length; count < RESERVE_INODES; count++) {
    writeFileSync(join(folder, String(count)), '');
  }
}

async function keepBytes(workDir: string): Promise<void> {
  const missing = RESERVE_BYTES - reservedBytes(reserveIn(workDir));
  if (missing <= 0) return;

  await appendFile(reserveIn(workDir), filler(missing), { mode: 0o600 });
}
