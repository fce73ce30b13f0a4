/**
 * Garbage collection of sandboxes. It periodically checks the disk usage and removes sandboxes whose executor ended
 * longer ago than the delay. The delay shrinks with the disk usage: with a headroom of 0.1 and half of the disk in use,
 * to 0.4 of `gcDelayMs`. Facts: `gc.cpp`, `Slave::checkDiskUsage` of Mesos' agent. The age counts from the modification
 * time of the sandbox. The agent sets it when it learns that the executor has ended (`markEnd` in
 * src/containers/sandbox/sandbox.ts), so a later restart of the agent does not change it. Job code is removed when it
 * was unused for `gcDelayMs`, however full the disk is, but for at least a day.
 */
import { readdirSync, rmdirSync, rmSync, statfsSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import type { SentFolders } from '../../containers/folders/sent-folders.js';
import { runTool } from '../../containers/sandbox/tool.js';
import { keepReserve } from './disk-reserve.js';
import { OWNER_FILE } from './sandbox-owners.js';
import { CODE_DIRECTORY } from './work-dir.js';

export interface SandboxGcSettings {
  /** Maximum delay after the end of an executor; default one week. */
  readonly gcDelayMs?: number | undefined;
  /** Share of the disk to keep free; default 0.1. If less is free, sandboxes of ended executors are removed at once. */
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

export interface SandboxGcOptions extends SandboxGcSettings {
  readonly workDir: string;
  /** Whether a sandbox belongs to an active executor. */
  readonly isInUse: (directory: string) => boolean;
  readonly folders?: Pick<SentFolders, 'forget' | 'expire'>;
  readonly log: LogFunction;
  /** Milliseconds since 1970, like file times. */
  readonly nowMs?: () => number;
  /** Disk usage from 0 to 1. */
  readonly usage?: () => number;
}

export interface SandboxGc {
  /** Starts the periodic check; `atOnce`: the disk is full. */
  start(atOnce?: boolean): void;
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
  return found;
}

/** Usage of a directory's file system from 0 to 1; 0 if unknown. */
export function diskUsage(directory: string): number {
  const { blocks, bfree } = statfsSync(directory);
  return blocks === 0 ? 0 : (blocks - bfree) / blocks;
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
 * Removes a directory tree. Its owner may replace directories by links meanwhile; `rm` uses directory file descriptors
 * and never follows links.
 */
export function removeTree(path: string): Promise<void> {
  const directory = dirname(path);
  const signal = AbortSignal.timeout(HOUR_MS);
  return runTool('rm', ['-rf', '--', path], { directory, user: null, signal });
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
  const { gcDelayMs = 7 * DAY_MS, gcDiskHeadroom = 0.1, diskWatchIntervalMs = 60_000 } = options;
  const { nowMs = Date.now, usage = () => diskUsage(workDir) } = options;
  const root = join(workDir, 'slaves');
  const counts = { pending: 0, succeeded: 0, failed: 0 };
  let timer: NodeJS.Timeout | undefined;
  let closed = false;
  /** No sandbox has ended before this time. */
  let oldestMs = -Infinity;
  let nextScanMs = -Infinity;

  const remove = async (path: string): Promise<void> => {
    try {
      await removeTree(path);
      counts.succeeded++;
    } catch (error) {
      counts.failed++;
      log('warn', 'failed to remove expired sandbox', { path, error: (error as Error).message });
    }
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

  const delayMs = (): number => gcDelayMs * Math.max(0, 1 - gcDiskHeadroom - usage());

  const sweep = async (): Promise<void> => {
    const allowedMs = delayMs();
    const startMs = nowMs();
    let pending = 0;
    let mostMs = 0;
    for (const directory of await findSandboxes(root)) {
      if (closed) return;
      if (isInUse(directory)) continue;
      const age = await ageMs(directory);
      if (age < allowedMs) {
        pending++;
        mostMs = Math.max(mostMs, age);
        continue;
      }
      await options.folders?.forget(directory);
      await remove(directory);
      removeEmpty(directory, root);
    }
    counts.pending = pending;
    oldestMs = startMs - mostMs;
    nextScanMs = nowMs() + SCAN_PAUSE * (nowMs() - startMs);
    await options.folders?.expire(startMs - allowedMs);
    for (const path of await findCode(join(workDir, CODE_DIRECTORY))) {
      if (closed) return;
      if ((await ageMs(path)) >= Math.max(gcDelayMs, MIN_CODE_MS)) await remove(path);
    }
  };

  const poll = async (): Promise<void> => {
    try {
      if (nowMs() >= Math.min(nextScanMs, oldestMs + delayMs())) await sweep();
      if (!closed) await keepReserve(workDir);
    } catch (error) {
      log('warn', 'failed to check the disk usage', { directory: workDir, error: (error as Error).message });
    }
    if (!closed) timer = setTimeout(() => void poll(), diskWatchIntervalMs);
  };

  return {
    start: (atOnce = false) => void (timer = setTimeout(() => void poll(), atOnce ? 0 : diskWatchIntervalMs)),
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
