/**
 * The disk of an LMDB registry. While it is nearly full, new work gets no room. Other writes, such as the end of a task
 * or the deletion of a job, then use up a reserve; after that they wait.
 */
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { MIB } from '../../base/size.js';
import { diskSpace, isDiskFull } from '../system/disk-space.js';
import { addToReserve, requireRoom, reservedBytes, takeFromReserve } from './disk-room.js';

const RESERVE_BYTES = 4 * MIB;
/** For the lock and the first write of a master. */
const START_BYTES = MIB / 4;
/** A description takes more than its size: pages are half empty after a split, and a commit copies them. */
const STORED_FACTOR = 4;
/** Submissions may come by the thousand, and the reserve covers those of this time. */
const MEASURED_FOR_MS = 100;

export class RegistryDisk {
  private readonly reserve: string;
  private measured = { atMs: -Infinity, roomBytes: 0 };

  constructor(private readonly directory: string) {
    this.reserve = join(directory, 'disk-reserve');
  }

  /** The size of the jobs that may still be added. Fills the reserve first, if that has room. */
  roomBytes(): number {
    if (performance.now() - this.measured.atMs >= MEASURED_FOR_MS) {
      this.measured = { atMs: performance.now(), roomBytes: this.spareBytes() / STORED_FACTOR };
    }
    return this.measured.roomBytes;
  }

  makeRoomToStart(): void {
    orElse(() => this.makeRoom(START_BYTES), false);
  }

  /** Whether a write of this size has room now. It takes that from the reserve if it must. Throws file system errors. */
  makeRoom(bytes: number): boolean {
    return this.hasRoom(bytes) || (takeFromReserve(this.reserve, bytes) && this.hasRoom(bytes));
  }

  private hasRoom(bytes: number): boolean {
    try {
      requireRoom(join(this.directory, 'probe'), bytes);
      return true;
    } catch (error) {
      if (isDiskFull(error)) return false;
      throw error;
    }
  }

  private spareBytes(): number {
    const { totalBytes = 0, freeBytes = 0 } = orElse(() => diskSpace(this.directory), null) ?? {};
    if (totalBytes === 0) return Infinity;

    const missing = RESERVE_BYTES - orElse(() => reservedBytes(this.reserve), 0);
    const spare = freeBytes - missing - START_BYTES;
    if (spare <= 0) return 0;

    if (missing > 0) orElse(() => addToReserve(this.reserve, missing), undefined);
    return spare;
  }
}
