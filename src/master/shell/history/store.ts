/**
 * The history on disk: appends records, and keeps the files within their bounds (docs/run/history.md). Errors of the
 * disk never reach the master: records wait in memory, up to a limit, and the write is retried.
 *
 * Appending may overlap with everything. Of `load`, `trim` and the scans of snapshots, only one may run at a time.
 */
import type { LogFunction } from '../../../base/core.js';
import { isMissing } from '../../../base/errors.js';
import { MIB } from '../../../base/size.js';
import { DiskTimeout } from '../../../platform/system/file-thread.js';
import { type Block, BlockWriter, joinTimes, NO_TIMES } from './block.js';
import {
  appendBlocks,
  HISTORY_FORMAT,
  type HistoryFile,
  listFiles,
  newFile,
  removeFile,
  writeTotals,
} from './files.js';
import type { Gap, HistoryRecord } from './record.js';
import { readBlocks, scan, Slices, type Snapshot } from './scan.js';
import { HOUR_MS, Totals } from './totals.js';

export interface HistoryBounds {
  readonly maxBytes: number;
  /** After this time the records of tasks become totals. */
  readonly taskAgeMs: number;
  /** After this time everything is removed. */
  readonly maxAgeMs: number;
}

export interface StoreOptions extends HistoryBounds {
  readonly directory: string;
  readonly masterId: string;
  readonly nowMs: () => number;
  /** False once this master may have lost its leadership; it changes no file then. */
  readonly mayAct: () => boolean;
  readonly log: LogFunction;
  /** Otherwise an empty directory means that the history begins now, not that another master has it. */
  readonly hasStandbys?: boolean;
  /** Limit of the records that wait for the disk; tests set it. */
  readonly maxUnwrittenBytes?: number;
}

const DAY_MS = 24 * HOUR_MS;

/** The bounds drop whole files. So a file has a small part of the size, and the records of one day at most. */
const FILES = 32;
const MAX_FILE_BYTES = 8 * MIB;
const MAX_BLOCK_BYTES = MIB;
const MAX_UNWRITTEN_BYTES = 32 * MIB;

/** The part of the size that totals may take. */
const TOTALS_PART = 1 / 4;

/** New totals are merged with the previous ones while those are small and recent. */
const MERGED_PART = 1 / 16;
const MERGED_MS = 7 * DAY_MS;

/** Disks allocate whole pages. */
const sizeOf = (files: readonly HistoryFile[]): number =>
  files.reduce((sum, { bytes }) => sum + Math.ceil(bytes / 4096) * 4096, 0);

export class HistoryStore {
  /** Oldest first; totals precede tasks. */
  private files: HistoryFile[] = [];
  /** The last of `files`, if this master appends to it. */
  private current: HistoryFile | null = null;
  private lastNumber = 0;
  /** Periods of files that cannot be read. They are left alone. */
  private readonly unreadable: Gap[] = [];
  private readonly fileBytes: number;
  private readonly writer: BlockWriter;
  private readonly unwritten: Block[] = [];
  private unwrittenBytes = 0;
  /** The period of the records that did not fit into memory. */
  private dropped: Gap | null = null;
  private writing: Promise<void> = Promise.resolve();
  /** The files of earlier masters, and how many of them are read; null until the directory has been listed. */
  private earlier: { readonly listed: HistoryFile[]; readonly startMs: number; loaded: number } | null = null;
  /** Why the latest write failed; null if it did not. */
  failure: string | null = null;

  constructor(private readonly options: StoreOptions) {
    this.fileBytes = Math.min(MAX_FILE_BYTES, options.maxBytes / FILES);
    this.writer = this.newWriter();
  }

  /** Returns whether a full block waits for `flush`. */
  add(record: HistoryRecord): boolean {
    this.writer.add(record);
    if (!this.writer.isFull) return false;
    this.seal();
    return true;
  }

  /** Writes and flushes all records. Never rejects: see `failure`. */
  flush(): Promise<void> {
    return (this.writing = this.writing.then(() => this.write()));
  }

  snapshot(): Snapshot {
    this.seal();
    return { files: this.files.map((file) => ({ ...file })), unwritten: [...this.unwritten] };
  }

  get bytes(): number {
    return sizeOf(this.files);
  }

  get gaps(): Gap[] {
    const stored = [...this.files, ...this.unwritten].flatMap(({ gaps }) => gaps);
    const corrupted = this.files.flatMap((file) => file.corrupted);
    return [...this.unreadable, ...stored, ...corrupted, ...(this.dropped === null ? [] : [this.dropped])];
  }

  /** When the oldest file was begun. */
  get beginMs(): number {
    return this.files[0]?.first ?? this.options.nowMs();
  }

  /** Tasks that ended until then may be in totals. */
  get totalsUntilMs(): number {
    const totals = this.files.filter(({ kind }) => kind === 'totals');
    return totals.reduce((latest, { times }) => Math.max(latest, times.lastEndMs), -Infinity);
  }

  /** A task that ended after this time has been recorded if and only if a scan finds it. */
  get searchableAfterMs(): number {
    const { nowMs, maxAgeMs } = this.options;
    return Math.max(this.totalsUntilMs, nowMs() - maxAgeMs, ...this.unreadable.map(({ toMs }) => toMs));
  }

  /**
   * Reads the files of earlier masters once, for their times, and passes their blocks to `visit`. `previousLeader` is
   * the id of the master that led before this one, if any. Rejects if the directory cannot be listed, or does
   * not respond; the next call continues.
   */
  async load(previousLeader: string | null, visit: (block: Block) => void): Promise<void> {
    const { directory, nowMs, log } = this.options;
    if (this.earlier === null) {
      this.files = await listFiles(directory);
      this.lastNumber = this.files.at(-1)?.last ?? 0;
      this.earlier = { listed: [...this.files], startMs: nowMs(), loaded: 0 };
    }
    await this.flush();

    const { earlier } = this;
    const { listed, startMs } = earlier;
    for (const file of listed.slice(earlier.loaded)) {
      await this.loadFile(file, listed[earlier.loaded + 1]?.first ?? startMs, visit);
      earlier.loaded++;
    }

    const latest = listed.at(-1);
    if (previousLeader === null || previousLeader === latest?.head.master) return;
    if (latest === undefined && this.options.hasStandbys !== true) return;
    log('warn', 'the history lacks the tasks of the previous leader; give all masters the same --history-dir');
    const fromMs = latest === undefined ? 0 : Math.max(latest.last, latest.times.lastEndMs);
    this.writer.addGap({ fromMs, toMs: startMs, cause: 'other_leader' });
    await this.flush();
  }

  /** Enforces the bounds. Rejects with errors of the disk. */
  async trim(): Promise<void> {
    const { maxBytes, maxAgeMs, taskAgeMs, nowMs, mayAct } = this.options;
    const isOlder = ({ last, times }: HistoryFile, ms: number): boolean =>
      Math.max(last, times.lastEndMs) < nowMs() - ms;
    while (mayAct()) {
      const closed = this.files.filter((file) => file !== this.current);
      const totals = closed.filter(({ kind }) => kind === 'totals');
      const oldest = closed[0];
      const oldestTasks = closed[totals.length];
      if (oldest === undefined) return;
      // The latest totals stay: they show which records are gone.
      const hasManyTotals = totals.length > 1 && sizeOf(totals) > maxBytes * TOTALS_PART;
      if (hasManyTotals || isOlder(oldest, maxAgeMs)) await this.replace([oldest], []);
      else if (oldestTasks !== undefined && (this.bytes > maxBytes || isOlder(oldestTasks, taskAgeMs))) {
        await this.summarize(totals.at(-1), oldestTasks);
      } else return;
    }
  }

  private newWriter(): BlockWriter {
    return new BlockWriter(Math.min(MAX_BLOCK_BYTES, this.fileBytes / 2));
  }

  /** `nextMs`: when the next file was begun. */
  private async loadFile(file: HistoryFile, nextMs: number, visit: (block: Block) => void): Promise<void> {
    const skip = (reason: string): void => {
      this.options.log('warn', `ignoring a file of the history: ${reason}`, { path: file.path });
      this.files = this.files.filter((other) => other !== file);
      this.unreadable.push({ fromMs: file.first, toMs: nextMs, cause: 'unreadable' });
    };
    if (file.head.format > HISTORY_FORMAT) return skip('a later version of mete wrote it');
    const slices = new Slices();
    file.closedMs = nextMs;
    const blocks = await readBlocks(file, slices).catch((error: Error) => error);
    if (blocks instanceof DiskTimeout) throw blocks;
    if (blocks instanceof Error) return skip(blocks.message);
    const { corrupted, path } = file;
    if (corrupted.length > 0) this.options.log('warn', 'skipping corrupted records of the history', { path });
    for (const block of blocks) {
      note(file, block);
      visit(block);
      if (slices.isOver) await slices.pause();
    }
  }

  private seal(): void {
    if (this.writer.isEmpty) return;
    const block = this.writer.seal();
    const { maxUnwrittenBytes = MAX_UNWRITTEN_BYTES, log, nowMs } = this.options;
    if (this.unwrittenBytes < maxUnwrittenBytes) {
      this.unwritten.push(block);
      this.unwrittenBytes += block.bytes.length;
      return;
    }
    if (this.dropped === null) log('error', 'dropping records of the history: too many are waiting for the disk');
    const fromMs = Math.min(this.dropped?.fromMs ?? nowMs(), block.firstEndMs);
    this.dropped = { fromMs, toMs: nowMs(), cause: 'write_failed' };
  }

  private async write(): Promise<void> {
    const { log, directory, mayAct } = this.options;
    this.seal();
    try {
      // Every leader leaves a file, also without tasks: the next one looks for it.
      while (this.earlier !== null && mayAct() && (this.unwritten.length > 0 || this.needsFile()))
        await this.writeSome();
    } catch (error) {
      const { message } = error as Error;
      if (this.failure === null) log('error', `failed to write the history, retrying: ${message}`, { directory });
      this.failure = message;
      if (isMissing(error) && this.current?.bytes !== 0) this.current = null;
    }
  }

  /** Also after a day, so that the bounds can drop the records of the current one. */
  private needsFile(): boolean {
    const { current } = this;
    if (current === null || current.bytes === 0) return true;
    // After a failure the file may have some of the unwritten blocks, which must be overwritten.
    if (this.failure !== null || current.times === NO_TIMES) return false;
    const { nowMs, taskAgeMs, maxAgeMs } = this.options;
    return current.bytes >= this.fileBytes || nowMs() - current.first >= Math.min(DAY_MS, taskAgeMs, maxAgeMs);
  }

  private async writeSome(): Promise<void> {
    const { directory, masterId, nowMs, log } = this.options;
    if (this.current?.bytes !== 0 && this.needsFile()) {
      this.lastNumber = Math.max(this.lastNumber + 1, Math.floor(nowMs()));
      const before = this.files.at(-1);
      const follows = before === undefined ? undefined : ([before.first, before.bytes] as const);
      const head = { format: HISTORY_FORMAT, master: masterId, follows };
      this.files.push((this.current = { ...newFile(directory, 'tasks', this.lastNumber), head }));
    }
    const file = this.current!;
    let end = file.bytes;
    const count = this.unwritten.findIndex(({ bytes }) => (end += bytes.length) >= this.fileBytes) + 1;
    const blocks = this.unwritten.slice(0, count === 0 ? undefined : count);
    file.bytes = await appendBlocks(file, blocks);
    for (const block of this.unwritten.splice(0, blocks.length)) {
      note(file, block);
      this.unwrittenBytes -= block.bytes.length;
    }
    if (this.failure !== null) log('info', 'writing the history again', { directory });
    this.failure = null;
    if (this.dropped === null) return;
    this.writer.addGap(this.dropped);
    this.dropped = null;
    this.seal();
  }

  /** Replaces the oldest file of tasks by its totals. */
  private async summarize(previous: HistoryFile | undefined, tasks: HistoryFile): Promise<void> {
    const { directory, masterId } = this.options;
    const isMerged =
      previous !== undefined &&
      previous.bytes < this.fileBytes * MERGED_PART &&
      tasks.last - previous.first < MERGED_MS &&
      // Totals claim all files between their first and last.
      !this.unreadable.some(({ fromMs }) => fromMs > previous.last && fromMs < tasks.first);
    const sources = isMerged ? [previous, tasks] : [tasks];
    const totals = new Totals();
    await scan({ files: sources, unwritten: [] }, { wants: () => true, visit: (record) => totals.add(record) });
    const writer = this.newWriter();
    const blocks: Block[] = [];
    const slices = new Slices();
    for (const record of totals.records()) {
      if (writer.isFull) blocks.push(writer.seal());
      writer.add(record);
      if (slices.isOver) await slices.pause();
    }
    for (const { gaps, corrupted } of sources) for (const gap of [...gaps, ...corrupted]) writer.addGap(gap);
    blocks.push(writer.seal());
    const head = { format: HISTORY_FORMAT, master: masterId };
    const file = { ...newFile(directory, 'totals', sources[0]!.first, tasks.last), head };
    if (!this.options.mayAct()) return;
    file.bytes = await writeTotals(file, blocks);
    for (const block of blocks) note(file, block);
    await this.replace(sources, [file]);
  }

  /** `old` are neighbours. */
  private async replace(old: readonly HistoryFile[], others: readonly HistoryFile[]): Promise<void> {
    this.files.splice(this.files.indexOf(old[0]!), old.length, ...others);
    for (const { path } of old) await removeFile(path);
  }
}

/** A file has a block. */
function note(file: HistoryFile, block: Block): void {
  file.times = joinTimes(file.times, block);
  file.gaps.push(...block.gaps);
}
