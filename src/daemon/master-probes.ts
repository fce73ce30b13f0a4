/**
 * Checks of what a master depends on: disks, the file store and the election servers. A scrape of `/metrics` starts
 * them, and `/masters` the last one, so they cost nothing on a cluster without monitoring.
 */
import type { LogFunction } from '../base/core.js';
import { errorMessage } from '../base/errors.js';
import { atMost } from '../base/wait.js';
import { lastBackupMs } from '../jobs/shell/store/backup-mark.js';
import type { Election } from '../platform/ha/election.js';
import { FolderObjects } from '../platform/storage/objects/folder-objects.js';
import type { ObjectBackend } from '../platform/storage/objects/object-backend.js';
import { diskSpace } from '../platform/system/disk-space.js';
import { FileThread } from '../platform/system/file-thread.js';
import type { Sample } from '../platform/telemetry/typed-metrics.js';

/** A scrape waits so long for a check, and then gets its former result. */
const WAIT_MS = 500;

/** A result of this age may mislead, so the next check gets more time; less than Prometheus' timeout of 10 s. */
const STALE_MS = 10_000;
const STALE_WAIT_MS = 4_000;

/** Each open web UI polls `/masters`, and a check connects to all election servers. */
const SERVERS_MAX_AGE_MS = 5_000;

/** S3 charges for writes, so a store that works gets one only this often. */
const WRITE_INTERVAL_MS = 60_000;
const WRITE_KEY = 'write-check';

interface StoreFigures {
  readonly isFailing: boolean;
  readonly backupMs?: number;
}

export interface ProbedFigures {
  /** The used share, and the name of the setting. */
  readonly disks: readonly Sample[];
  /** Null without a store, and until its first check has ended. */
  readonly store: StoreFigures | null;
  readonly electionServers: ReadonlyMap<string, boolean>;
}

export interface ProbeOptions {
  readonly workDir: string | undefined;
  readonly historyDir: string | undefined;
  readonly store: ObjectBackend | undefined;
  readonly election: Election | undefined;
  readonly log: LogFunction;
}

/** Runs one check at a time, so that those of a hung disk do not pile up. REQUIRES: `check` does not reject. */
function probe<T>(initial: T, check: () => Promise<T>): (maxAgeMs?: number) => Promise<T> {
  let latest = initial;
  let latestMs = -Infinity;
  let deadlineMs = 0;
  let running: Promise<void> | null = null;

  return async (maxAgeMs = 0) => {
    const nowMs = performance.now();
    if (nowMs - latestMs < maxAgeMs) return latest;

    if (running === null) deadlineMs = nowMs - latestMs > STALE_MS ? nowMs + STALE_WAIT_MS : nowMs;
    running ??= check().then((result) => {
      latest = result;
      latestMs = performance.now();
      running = null;
    });
    await atMost(Math.max(WAIT_MS, deadlineMs - nowMs), running);
    return latest;
  };
}

function diskCheck({ workDir, historyDir, store }: ProbeOptions): () => Promise<Sample[]> {
  const thread = new FileThread();
  const paths = {
    work_dir: workDir,
    history_dir: historyDir,
    store: store instanceof FolderObjects ? store.location : undefined,
  };

  return async () => {
    const samples: Sample[] = [];
    for (const [setting, path] of Object.entries(paths)) {
      if (path === undefined) continue;

      // A folder is missing until its first use, and some network file systems report no size.
      const counts = await thread.call('space', path).catch(() => null);
      if (counts !== null && counts.blocks > 0) samples.push([diskSpace(path, counts).usedShare, setting]);
    }
    return samples;
  };
}

function storeCheck({ store, log }: ProbeOptions): () => Promise<StoreFigures | null> {
  let writtenMs = -Infinity;
  let isFailing = false;

  return async () => {
    if (store === undefined) return null;

    try {
      if (isFailing || performance.now() - writtenMs >= WRITE_INTERVAL_MS) {
        await store.put(WRITE_KEY, Buffer.from('\n'));
        writtenMs = performance.now();
      }
      const backupMs = await lastBackupMs(store);
      isFailing = false;
      return { isFailing, backupMs };
    } catch (error) {
      if (!isFailing) log('warn', 'the check of the file store failed', { error: errorMessage(error) });
      isFailing = true;
      return { isFailing };
    }
  };
}

export interface Probes {
  readonly all: () => Promise<ProbedFigures>;
  readonly electionServers: () => Promise<ProbedFigures['electionServers']>;
}

/** Standbys check, too: they need the same parts to take over. */
export function createProbes(options: ProbeOptions): Probes {
  const none = new Map<string, boolean>();
  const ofDisks = probe([], diskCheck(options));
  const ofStore = probe(null, storeCheck(options));
  const ofServers = probe(none, async () => (await options.election?.checkServers?.()) ?? none);

  const all = async (): Promise<ProbedFigures> => {
    const [disks, store, electionServers] = await Promise.all([ofDisks(), ofStore(), ofServers()]);
    return { disks, store, electionServers };
  };
  return { all, electionServers: () => ofServers(SERVERS_MAX_AGE_MS) };
}
