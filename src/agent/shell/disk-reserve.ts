/**
 * Keeps bytes and inodes for the next start of an agent. Otherwise an agent whose disk is full could not start, and so
 * not remove old sandboxes either.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { diskSpace } from '../../platform/system/disk-space.js';

const RESERVE_BYTES = 1 << 24;
/** For a new work directory, and for a disk without room for more. */
const LEAST_BYTES = 1 << 20;
const RESERVE_INODES = 32;

const reserveIn = (workDir: string): string => join(workDir, 'meta', 'disk-reserve');

/** A folder of empty files. */
const inodeReserveIn = (workDir: string): string => join(workDir, 'meta', 'inode-reserve');

const reservedBytes = (workDir: string): number => statSync(reserveIn(workDir), { throwIfNoEntry: false })?.size ?? 0;

/** Frees each reserve that the disk is short of. Returns whether there was one. */
export function useReserve(workDir: string, spaceOf = diskSpace): boolean {
  return orElse(() => {
    const { freeBytes, totalInodes, freeInodes } = spaceOf(workDir);
    const needed = [
      ...(freeBytes < Math.max(LEAST_BYTES, reservedBytes(workDir)) ? [reserveIn(workDir)] : []),
      ...(totalInodes > 0 && freeInodes < RESERVE_INODES ? [inodeReserveIn(workDir)] : []),
    ].filter((path) => existsSync(path));

    for (const path of needed) rmSync(path, { recursive: true });
    return needed.length > 0;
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
  if (keepLeastReserve(workDir) && diskSpace(workDir).freeBytes >= 4 * RESERVE_BYTES) await keepBytes(workDir);
}

function keepInodes(folder: string): void {
  if (!existsSync(folder)) mkdirSync(folder);
  for (let count = readdirSync(folder).length; count < RESERVE_INODES; count++) {
    writeFileSync(join(folder, String(count)), '');
  }
}

async function keepBytes(workDir: string): Promise<void> {
  const path = reserveIn(workDir);
  if (reservedBytes(workDir) === RESERVE_BYTES) return;

  try {
    // Some file systems would compress zeros.
    await writeFile(path, Buffer.alloc(RESERVE_BYTES, randomBytes(1 << 20)), { mode: 0o600 });
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}
