/** Keeps LMDB from meeting a full disk: a check before each write, and a file of reserved bytes that makes room. */
import { randomBytes } from 'node:crypto';
import { appendFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { MIB } from '../../base/size.js';
import { diskSpace } from '../system/disk-space.js';

const BLOCK_BYTES = 4096;

/**
 * A failed write may corrupt the memory of lmdb, whose buffer for the error's text is too small. So where space may be
 * lacking, the file `probe` is written first. Throws file system errors.
 */
export function requireRoom(probe: string, bytes: number, isInDoubt = false): void {
  if (!isInDoubt && diskSpace(dirname(probe)).freeBytes >= bytes) return;

  try {
    writeFileSync(probe, filler(bytes));
  } finally {
    rmSync(probe, { force: true });
  }
}

/** Some file systems would compress zeros. */
export function filler(bytes: number): Buffer {
  return Buffer.alloc(bytes, randomBytes(Math.min(bytes, MIB)));
}

export function reservedBytes(reserve: string): number {
  return statSync(reserve, { throwIfNoEntry: false })?.size ?? 0;
}

/** Throws file system errors. */
export function addToReserve(reserve: string, bytes: number): void {
  appendFileSync(reserve, filler(bytes), { mode: 0o600 });
}

/** Frees so many bytes of a reserve, in whole blocks. Returns false if none were left. */
export function takeFromReserve(reserve: string, bytes: number): boolean {
  return orElse(() => {
    const reserved = reservedBytes(reserve);
    const kept = BLOCK_BYTES * Math.floor((reserved - bytes) / BLOCK_BYTES);
    if (kept > 0) truncateSync(reserve, kept);
    else rmSync(reserve, { force: true });
    return reserved > 0;
  }, false);
}
