/**
 * Records the events of a core for replays (replay.ts). The events of a turn are written together at its end, before
 * any effect is performed, so the journal explains everything that other processes have seen, even after the process
 * was killed. The sync policy decides how much a crash of the machine can lose.
 */
import {
  closeSync,
  fchmodSync,
  fstatSync,
  fsyncSync,
  openSync,
  realpathSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { errorMessage, MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { frameOf, JOURNAL_VERSION, type JournalHeader, MAGIC, packValue } from './journal-format.js';
import type { EventSink } from './runner.js';

/** When to fsync: after every turn, at most once in `syncMs`, or never (the system decides). */
export type SyncPolicy = 'turn' | 'interval' | 'never';

export interface JournalOptions {
  readonly path: string;
  readonly header: Omit<JournalHeader, 'version'>;
  readonly sync?: SyncPolicy;
  /** For the policy 'interval'. */
  readonly syncMs?: number;
  /** Maximum number of buffered events; more are written before the end of their turn. */
  readonly bufferLimit?: number;
  readonly nowMs?: () => number;
}

export interface Journal<Event> extends EventSink<Event> {
  readonly counters: Readonly<{ events: number; bytes: number; writes: number; syncs: number }>;
  close(): void;
}

const DEFAULT_BUFFER_LIMIT = 4096;
const DEFAULT_SYNC_MS = 1000;

/**
 * Starts a journal; an existing one becomes `PATH.1`. Throws MeteError JOURNAL_FAILED if the file cannot be written,
 * here and later: the process must not continue without its journal.
 */
export function createJournal<Event>(options: JournalOptions): Journal<Event> {
  const { path, sync = 'interval', syncMs = DEFAULT_SYNC_MS, bufferLimit = DEFAULT_BUFFER_LIMIT } = options;
  const nowMs = options.nowMs ?? (() => performance.now());
  const counters = { events: 0, bytes: 0, writes: 0, syncs: 0 };
  guard(path, () => keepFormer(path));
  let file: number | null = guard(path, () => openPrivate(path));
  let waiting: Event[] = [];
  let syncedMs = nowMs();
  let dirty = false;

  const write = (bytes: Uint8Array): void => {
    if (file === null) return;
    const descriptor = file;
    guard(path, () => writeFileSync(descriptor, bytes));
    counters.bytes += bytes.length;
    counters.writes++;
    dirty = true;
  };
  const flush = (): void => {
    if (waiting.length === 0) return;
    const events = waiting;
    waiting = [];
    write(frameOf(packValue(events)));
  };
  const forceToDisk = (): void => {
    if (!dirty || file === null) return;
    const descriptor = file;
    guard(path, () => fsyncSync(descriptor));
    dirty = false;
    syncedMs = nowMs();
    counters.syncs++;
  };

  write(MAGIC);
  write(frameOf(packValue({ version: JOURNAL_VERSION, ...options.header } satisfies JournalHeader)));
  const commit = (final: boolean): void => {
    flush();
    if (final || sync === 'turn' || (sync === 'interval' && nowMs() - syncedMs >= syncMs)) forceToDisk();
  };
  return {
    counters,
    append(event) {
      counters.events++;
      waiting.push(event);
      if (waiting.length >= bufferLimit) flush();
    },
    commit,
    close() {
      if (file === null) return;
      commit(true);
      const descriptor = file;
      file = null;
      guard(path, () => closeSync(descriptor));
    },
  };
}

function guard<T>(path: string, act: () => T): T {
  try {
    return act();
  } catch (cause) {
    throw new MeteError('JOURNAL_FAILED', {
      field: 'journal',
      value: path,
      reason: `cannot write the file (${errorMessage(cause)})`,
      hint: 'use a writable directory on a disk with free space',
      cause,
    });
  }
}

/** A supervisor restarts a crashed process at once, and the journal of that crash is the one that is needed. */
function keepFormer(path: string): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() !== true || stats.size === 0) return;

  // A symbolic link may lead to a larger disk, and must stay.
  const real = realpathSync(path);
  renameSync(real, `${real}.1`);
}

/** A journal has the variables of tasks. A file that exists already may be open to other accounts. */
function openPrivate(path: string): number {
  const file = openSync(path, 'w', 0o600);
  const stats = fstatSync(file);
  if (stats.isFile() && (stats.mode & 0o077) !== 0) orElse(() => fchmodSync(file, 0o600), undefined);
  return file;
}
