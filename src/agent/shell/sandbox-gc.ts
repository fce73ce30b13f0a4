/**
 * Garbage collection of sandboxes. It periodically checks the disk usage and removes sandboxes whose executor ended
 * longer ago than the delay. With `gcDiskHeadroom`, the delay shrinks with the disk usage, as in Mesos: with 0.1 and
 * half of the disk in use, to 0.4 of `gcDelayMs`. Facts: `gc.cpp`, `Slave::checkDiskUsage` of Mesos' agent. The age counts from the modification
 * time of the sandbox. The agent sets it when it learns that the executor has ended (`markEnd` in
 * src/containers/sandbox/sandbox.ts), so a later restart of the agent does not change it. Job code is removed when it
 * was unused for `gcDelayMs`, however full the disk is, but for at least a day.
 *
 * While the disk is nearly full (disk-watch.ts), sandboxes also go early if that ends the pressure (disk-relief.ts).
 * Neither rule removes a sandbox that is in use, is being read, or has just ended.
 */
import { readdirSync, rmdirSync, rmSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import { startTimer } from '../../base/long-timer.js';
import type { SentFolders } from '../../containers/folders/sent-folders.js';
import { LOGS_SUFFIX, logsOf } from '../../containers/sandbox/log-folder.js';
import { runTool } from '../../containers/sandbox/tool.js';
import { diskSpace, type DiskSpace } from '../../platform/system/disk-space.js';
import { chooseForRelief, measureTree } from './disk-relief.js';
import { keepReserve } from './disk-reserve.js';
import { type DiskAmount, shortageOf } from './disk-watch.js';
import { OWNER_FILE } from './sandbox-owners.js';
import { SandboxReads } from './sandbox-reads.js';
import { CODE_DIRECTORY } from './work-dir.js';

export interface SandboxGcSettings {
  /** Maximum delay after the end of an executor; default one week. */
  readonly gcDelayMs?: number | undefined;
  /** Share of the disk to keep free; default: none. If less is free, sandboxes of ended executors are not kept. */
  readonly gcDiskHeadroom?: number | undefined;
  /** Interval of the disk check; default one minute. */
  readonly diskWatchIntervalMs?: number | undefined;
}

const HOUR_MS = 3600 * 1000;
const DAY_MS = 24 * HOUR_MS;

/** Minimum age of removed job code. Executors mark code as used once an hour, and may have tasks that wait long. */
const MIN_CODE_MS = DAY_MS;

/** While no sandbox can have expired, the pause after a scan is at least so many times its duration. */
const SCAN_PAUSE = 100;

/** Under pressure the agent gets no tasks, so scans are more frequent. */
const PRESSURE_SCAN_PAUSE = 10;
const PRESSURE_POLL_MS = 2000;

/** Time for a client to ask for the output of an ended task, or for its next part. */
const GRACE_MS = 15_000;

const NOTHING: DiskAmount = { bytes: 0, inodes: 0 };

export interface SandboxGcOptions extends SandboxGcSettings {
  readonly workDir: string;
  /** Whether a sandbox belongs to an active executor. */
  readonly isInUse: (directory: string) => boolean;
  readonly folders?: Pick<SentFolders, 'forget' | 'expire'>;
  readonly log: LogFunction;
  /** Milliseconds since 1970, like file times. */
  readonly nowMs?: () => number;
  readonly minFreeDiskBytes?: number | undefined;
  readonly space?: () => DiskSpace;
}

export interface SandboxGc {
  /** Starts the periodic check; `atOnce`: the disk is full. */
  start(atOnce?: boolean): void;
  /** The disk has become nearly full, or has room again. */
  setPressure(hasPressure: boolean): void;
  readonly reads: SandboxReads;
  /** Runs one collection; resolves when expired sandboxes are removed. */
  sweep(): Promise<void>;
  /** Metrics under Mesos' names. */
  figures(): Readonly<Record<string, number>>;
  close(): void;
}

/** Directory levels below `slaves/<agent id>`. */
const LEVELS = ['frameworks', 'executors', 'runs'] as const;

async function namesIn(directory: string): Promise<string[]> {
  try {
    const entries = await readdir(directory, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  } catch {
    return [];
  }
}

/** All sandboxes of a work directory, including those of former agent ids. */
export async function findSandboxes(root: string): Promise<string[]> {
  let found = (await namesIn(root)).map((name) => join(root, name));
  for (const level of LEVELS) {
    const next: string[] = [];
    for (const directory of found) {
      for (const name of await namesIn(join(directory, level))) next.push(join(directory, level, name));
    }
    found = next;
  }
  return found.filter((path) => !path.endsWith(LOGS_SUFFIX));
}

/**
 * Removes empty parent directories of a removed sandbox. No sandbox is created concurrently, since this code is
 * synchronous.
 */
function removeEmpty(directory: string, root: string): void {
  for (let above = dirname(directory); above !== root; above = dirname(above)) {
    try {
      const names = readdirSync(above);
      // The link is dangling, and the note has no sandboxes left.
      if (names.some((name) => name !== 'latest' && name !== OWNER_FILE)) return;
      for (const name of names) rmSync(join(above, name), { force: true });
      rmdirSync(above);
    } catch {
      return;
    }
  }
}

/**
 * Removes a directory tree, and the logs beside it. Its owner may replace directories by links meanwhile; `rm` uses
 * directory file descriptors and never follows links.
 */
export function removeTree(path: string): Promise<void> {
  const directory = dirname(path);
  const signal = AbortSignal.timeout(HOUR_MS);
  return runTool('rm', ['-rf', '--', logsOf(path), path], { directory, user: null, signal });
}

/** The job code files of all users. */
async function findCode(root: string): Promise<string[]> {
  const found: string[] = [];
  for (const user of await namesIn(root)) {
    const names = await readdir(join(root, user)).catch(() => []);
    found.push(...names.map((name) => join(root, user, name)));
  }
  return found;
}

export function createSandboxGc(options: SandboxGcOptions): SandboxGc {
  const { workDir, isInUse, log } = options;
  const { gcDelayMs = 7 * DAY_MS, gcDiskHeadroom, diskWatchIntervalMs = 60_000 } = options;
  const { nowMs = Date.now, space = () => diskSpace(workDir) } = options;
  const root = join(workDir, 'slaves');
  const counts = { pending: 0, succeeded: 0, failed: 0 };
  const graceMs = Math.min(GRACE_MS, gcDelayMs);
  const reads = new SandboxReads(GRACE_MS, nowMs);
  /** Of the sandboxes that were measured since the pressure began. */
  const sizes = new Map<string, DiskAmount>();
  let hasPressure = false;
  /** Undefined during a poll. */
  let timer: NodeJS.Timeout | undefined;
  let closed = false;
  /** No sandbox has ended before this time. */
  let oldestMs = -Infinity;
  let nextScanMs = -Infinity;
  let scanMs = 0;

  const remove = async (path: string): Promise<void> => {
    try {
      await removeTree(path);
      counts.succeeded++;
    } catch (error) {
      counts.failed++;
      log('warn', 'failed to remove expired sandbox', { path, error: (error as Error).message });
    }
  };

  const removeSandbox = async (directory: string): Promise<void> => {
    await options.folders?.forget(directory);
    await remove(directory);
    removeEmpty(directory, root);
  };

  const ageMs = async (path: string): Promise<number> => {
    return (
      nowMs() -
      (await lstat(path).then(
        (stat) => stat.mtimeMs,
        () => Infinity,
      ))
    );
  };

  const delayMs = (): number =>
    gcDiskHeadroom === undefined
      ? gcDelayMs
      : Math.max(graceMs, gcDelayMs * (1 - gcDiskHeadroom - space().usedByteShare));
  const shortage = (): DiskAmount | null => (hasPressure ? shortageOf(space(), true, options.minFreeDiskBytes) : null);

  const sizeOf = async (directory: string): Promise<DiskAmount> => {
    const size = sizes.get(directory) ?? (closed ? NOTHING : await measureTree(directory, logsOf(directory)));
    sizes.set(directory, size);
    return size;
  };

  /** Removes sandboxes early, also from `ages`. */
  const relieve = async (ages: Map<string, number>): Promise<void> => {
    const missing = shortage();
    if (missing === null) return;

    const candidates = [...ages].filter(([directory, age]) => age >= graceMs && !reads.isRead(directory));
    const oldestFirst = candidates.sort(([, a], [, b]) => b - a).map(([directory]) => directory);
    const before = ages.size;
    for (const directory of await chooseForRelief(oldestFirst, missing, sizeOf)) {
      if (closed || reads.isRead(directory) || shortage() === null) break;
      await removeSandbox(directory);
      ages.delete(directory);
      // If the removal has failed, the next choice must not count on it.
      sizes.set(directory, NOTHING);
    }
    if (ages.size < before) log('warn', 'removed sandboxes early to free the disk', { sandboxes: before - ages.size });
  };

  const sweep = async (): Promise<void> => {
    const allowedMs = delayMs();
    const startMs = nowMs();
    const ages = new Map<string, number>();
    reads.expire();

    for (const directory of await findSandboxes(root)) {
      if (closed) return;
      if (isInUse(directory)) continue;
      const age = await ageMs(directory);
      if (age < allowedMs || reads.isRead(directory)) ages.set(directory, age);
      else await removeSandbox(directory);
    }
    scanMs = nowMs() - startMs;
    nextScanMs = nowMs() + SCAN_PAUSE * scanMs;

    await relieve(ages);
    counts.pending = ages.size;
    oldestMs = startMs - [...ages.values()].reduce((most, age) => Math.max(most, age), 0);

    // A sent folder stays for the sandboxes that have it. With room on the disk, it also stays for later tasks.
    await options.folders?.expire(Math.min(oldestMs - graceMs, shortage() === null ? startMs - allowedMs : startMs));
    for (const path of await findCode(join(workDir, CODE_DIRECTORY))) {
      if (closed) return;
      if ((await ageMs(path)) >= Math.max(gcDelayMs, MIN_CODE_MS)) await remove(path);
    }
  };

  const poll = async (): Promise<void> => {
    timer = undefined;
    try {
      if (hasPressure || nowMs() >= Math.min(nextScanMs, oldestMs + delayMs())) await sweep();
      else reads.expire();
      if (!closed) await keepReserve(workDir);
    } catch (error) {
      log('warn', 'failed to check the disk usage', { directory: workDir, error: (error as Error).message });
    }

    const pauseMs = hasPressure ? Math.max(PRESSURE_POLL_MS, PRESSURE_SCAN_PAUSE * scanMs) : Infinity;
    pollIn(Math.min(pauseMs, diskWatchIntervalMs));
  };

  const pollIn = (waitMs: number): void => {
    clearTimeout(timer);
    if (!closed) timer = startTimer(() => void poll(), waitMs);
  };

  return {
    start: (atOnce = false) => pollIn(atOnce ? 0 : diskWatchIntervalMs),
    setPressure(isFull) {
      hasPressure = isFull;
      sizes.clear();
      if (isFull && timer !== undefined) pollIn(0);
    },
    reads,
    sweep,
    figures: () => ({
      'gc/path_removals_pending': counts.pending,
      'gc/path_removals_succeeded': counts.succeeded,
      'gc/path_removals_failed': counts.failed,
    }),
    close: () => {
      closed = true;
      clearTimeout(timer);
    },
  };
}
