/** How full a disk is, as `df` and `df -i` count it. */
import { execFileSync } from 'node:child_process';
import { type StatsFs, statfsSync, statSync } from 'node:fs';
import { orElse } from '../../base/or-else.js';

/** The result of statfs(2), with the device of its path. Only recent versions of Node report `frsize`. */
export interface DiskCounts extends Omit<StatsFs, 'frsize'> {
  readonly frsize?: number;
  readonly device: number;
}

/** A total is 0 if the file system reports none. */
export interface DiskSpace {
  readonly totalBytes: number;
  /** Without the blocks that are reserved for root. */
  readonly freeBytes: number;
  readonly totalInodes: number;
  readonly freeInodes: number;
  /** From 0 to 1: `Use%` of df, which is 100 when only reserved blocks are left. */
  readonly usedByteShare: number;
  /** The larger of that and `IUse%`. */
  readonly usedShare: number;
}

/** ext4, XFS, Btrfs, ZFS, tmpfs and NFS, by their magic numbers: their fragments are whole blocks. */
const WITHOUT_FRAGMENTS = new Set([0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0x01021994, 0x6969]);
const STAT_TIMEOUT_MS = 2000;

const fragmentBytesByDevice = new Map<number, number>();

/** The unit of the counts of blocks. On Linux `bsize` is only the best size of a transfer, which may be far larger. */
function fragmentBytes({ frsize, bsize, type, device }: DiskCounts, path: string): number {
  if (frsize !== undefined && frsize > 0) return frsize;
  if (process.platform !== 'linux' || WITHOUT_FRAGMENTS.has(type >>> 0)) return bsize;

  let bytes = fragmentBytesByDevice.get(device);
  if (bytes === undefined) {
    const options = { encoding: 'utf8', stdio: 'pipe', timeout: STAT_TIMEOUT_MS, killSignal: 'SIGKILL' } as const;
    bytes = orElse(() => Number(execFileSync('stat', ['-f', '-c', '%S', '--', path], options)), 0) || bsize;
    fragmentBytesByDevice.set(device, bytes);
  }
  return bytes;
}

/** For a disk that may be remote, pass the counts that a FileThread has just read. Throws file system errors. */
export function diskSpace(
  path: string,
  counts: DiskCounts = { ...statfsSync(path), device: statSync(path).dev },
): DiskSpace {
  const { blocks, bfree, bavail, files, ffree } = counts;
  const unit = fragmentBytes(counts, path);
  const usedBlocks = blocks - bfree;
  const usedByteShare = usedBlocks <= 0 ? 0 : usedBlocks / (usedBlocks + bavail);
  // A file system without a limit of inodes may report -1 as free.
  const totalInodes = ffree >= 0 && ffree <= files ? files : 0;

  return {
    totalBytes: blocks * unit,
    freeBytes: bavail * unit,
    totalInodes,
    freeInodes: totalInodes === 0 ? 0 : ffree,
    usedByteShare,
    usedShare: Math.max(usedByteShare, totalInodes === 0 ? 0 : 1 - ffree / totalInodes),
  };
}

/** Whether an error, or one of its causes, is due to a lack of space. */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false;

  return ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '') || isDiskFull(error.cause);
}
