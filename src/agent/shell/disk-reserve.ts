/**
 * Keeps bytes and inodes with which an agent starts and writes its checkpoint on a full disk. The bytes are freed in small
 * parts, since the process that has filled the disk takes whatever the agent does not use at once.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { diskSpace } from '../../platform/system/disk-space.js';

const RESERVE_BYTES = 1 << 24;
/** For a new work directory, and for a disk without room for more. */
const LEAST_BYTES = 1 << 20;
const RESERVE_INODES = 32;
const START_BYTES = 1 << 17;
const BLOCK_BYTES = 4096;

const reserveIn = (workDir: string): string => join(workDir, 'meta', 'disk-reserve');

/** A folder of empty files. */
const inodeReserveIn = (workDir: string): string => join(workDir, 'meta', 'inode-reserve');

const reservedBytes = (workDir: string): number => statSync(reserveIn(workDir), { throwIfNoEntry: false })?.size ?? 0;

/** Frees so many bytes of the reserve, in whole blocks. Returns false if none were left. */
export function freeReserved(workDir: string, bytes: number): boolean {
  return orElse(() => {
    const reserved = reservedBytes(workDir);
    const kept = BLOCK_BYTES * Math.floor((reserved - bytes) / BLOCK_BYTES);
    if (kept > 0) truncateSync(reserveIn(workDir), kept);
    else rmSync(reserveIn(workDir), { force: true });
    return reserved > 0;
  }, false);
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
  if (reservedBytes(workDir) < LEAST_BYTES)
    writeFileSync(reserveIn(workDir), randomBytes(LEAST_BYTES), { mode: 0o600 });
  return true;
}

/** Creates the whole reserves if there is room for them. Rejects with file system errors. */
export async function keepReserve(workDir: string): Promise<void> {
  if (!keepLeastReserve(workDir)) return;

  if (diskSpace(workDir).freeBytes + reservedBytes(workDir) >= 4 * RESERVE_BYTES) await keepBytes(workDir);
}

function keepInodes(folder: string): void {
  if (!existsSync(folder)) mkdirSync(folder);
  for (let count = readdirSync(folder).length; count < RESERVE_INODES; count++) {
    writeFileSync(join(folder, String(count)), '');
  }
}

async function keepBytes(workDir: string): Promise<void> {
  const missing = RESERVE_BYTES - reservedBytes(workDir);
  if (missing <= 0) return;

  // Some file systems would compress zeros.
  await appendFile(reserveIn(workDir), Buffer.alloc(missing, randomBytes(1 << 20)), { mode: 0o600 });
}
