/**
 * Keeps disk space for the next start of an agent. Otherwise an agent whose disk is full could not start, and so not
 * remove old sandboxes either.
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { diskSpace } from '../../platform/system/disk-space.js';

const RESERVE_BYTES = 1 << 24;

const reserveIn = (workDir: string): string => join(workDir, 'meta', 'disk-reserve');

/** Frees the reserve if the disk is full. Returns whether there was one. */
export function useReserve(workDir: string, spaceOf = diskSpace): boolean {
  try {
    if (spaceOf(workDir).freeBytes >= RESERVE_BYTES) return false;
    rmSync(reserveIn(workDir));
    return true;
  } catch {
    return false;
  }
}

/** Creates the reserve, unless it exists or little space is left. Rejects with file system errors. */
export async function keepReserve(workDir: string): Promise<void> {
  const path = reserveIn(workDir);
  const size = await stat(path).then(
    (found) => found.size,
    () => 0,
  );
  if (size === RESERVE_BYTES || diskSpace(workDir).freeBytes < 4 * RESERVE_BYTES) return;
  try {
    // Some file systems would compress zeros.
    await writeFile(path, Buffer.alloc(RESERVE_BYTES, randomBytes(1 << 20)), { mode: 0o600 });
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}
