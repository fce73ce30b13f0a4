/**
 * Appends lines to the file of a log. While the disk is fast, a line is in the file when `write` returns, so that a
 * crash loses none; but see `isBatched`. While it is slow, full or silent, lines wait in memory, and the process
 * continues.
 */
import type { LineSink } from '../../base/audit.js';
import { DiskTimeout, FileThread } from '../system/file-thread.js';

/** For lines that cannot be written. */
export const MAX_WAITING_BYTES = 2 ** 20;

/** After a write that has taken longer, none is waited for until one is faster. */
const FAST_MS = 250;

/** How often the file is checked for a rotation, and a failed write is repeated. */
const CHECK_MS = 1000;

/** A write that takes so long is reported as a failure. */
const SILENT_MS = 8000;

const BATCH_MS = 20;
const BATCH_BYTES = MAX_WAITING_BYTES / 4;

export interface LineFileOptions {
  /**
   * Lines within `BATCH_MS` after another are written together, because a call of the thread costs more than a line.
   * They are also written when the process exits, but not when it is killed.
   */
  readonly isBatched?: boolean;
  /** If this path leads to another file, or to none, it is opened again. */
  readonly rotatedPath?: string;
  /** The line that stands for dropped ones. */
  readonly lossLine?: (count: number) => string;
  /** Called once for each period in which writes fail. */
  readonly onFailure?: (error: Error) => void;
}

const batching = new Set<LineFile>();

function closeBatching(): void {
  for (const file of batching) file.close();
}

export class LineFile implements LineSink {
  private readonly disk = new FileThread();
  private checkedMs = performance.now();
  private waiting: Buffer[] = [];
  /** With those that are being written. */
  private waitingBytes = 0;
  private lost = 0;
  private retry: NodeJS.Timeout | null = null;
  private batch: NodeJS.Timeout | null = null;
  private isWriting = false;
  private isSlow = false;
  private hasFailed = false;
  private isClosed = false;

  /** `file` is open for appending. */
  constructor(
    private file: number,
    private readonly options: LineFileOptions = {},
  ) {}

  write(line: string): void {
    if (this.isClosed) return;

    this.add(line);
    if (this.options.isBatched === true && this.waitingBytes < BATCH_BYTES) {
      if (this.batch === null) this.startBatch();
      return;
    }

    this.flushIfIdle();
    // This wait does not count the start of the thread, which says nothing about the disk.
    this.isSlow ||= !this.disk.waitAtMost(FAST_MS);
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.endBatch();

    if (!this.isWriting) this.flush();
    this.disk.waitAtMost(FAST_MS);
  }

  private startBatch(): void {
    this.flushIfIdle();

    if (batching.size === 0) process.prependListener('exit', closeBatching);
    batching.add(this);
    this.batch = setTimeout(() => {
      this.endBatch();
      if (this.waiting.length > 0) this.startBatch();
    }, BATCH_MS).unref();
  }

  private endBatch(): void {
    if (this.batch !== null) clearTimeout(this.batch);
    this.batch = null;

    if (batching.delete(this) && batching.size === 0) process.off('exit', closeBatching);
  }

  private flushIfIdle(): void {
    if (!this.isWriting && this.retry === null) this.flush();
  }

  private add(line: string): void {
    const bytes = Buffer.from(line);
    if (this.waitingBytes + bytes.length > MAX_WAITING_BYTES) {
      this.lost++;
      return;
    }

    this.waiting.push(bytes);
    this.waitingBytes += bytes.length;
  }

  private flush(): void {
    const { rotatedPath, lossLine } = this.options;
    if (this.retry !== null) clearTimeout(this.retry);
    this.retry = null;

    if (this.waitingBytes === 0 && this.lost > 0 && lossLine !== undefined) {
      this.add(lossLine(this.lost));
      this.lost = 0;
    }
    if (this.waitingBytes === 0) return this.closeIfDue();

    this.isWriting = true;
    const startMs = performance.now();
    const silence = setTimeout(() => this.report(new DiskTimeout('write')), SILENT_MS).unref();
    const done = (error: Error | null): void => {
      clearTimeout(silence);
      this.isSlow &&= performance.now() - startMs > FAST_MS;
      this.written(error);
    };

    if (rotatedPath === undefined || startMs - this.checkedMs < CHECK_MS) return this.append(done);
    this.checkedMs = startMs;
    this.disk.send('reopen', [this.file, rotatedPath], (error, file) => {
      if (error !== null) return done(error);
      this.file = file;
      this.append(done);
    });
  }

  private append(done: (error: Error | null) => void): void {
    const bytes = Buffer.concat(this.waiting);
    this.waiting = [];

    // A copy, since the thread would get the whole pool of a small buffer.
    this.disk.send('append', [this.file, new Uint8Array(bytes)], (error, count) => {
      // A full disk may take a part of a line.
      const taken = error === null ? count : 0;
      this.waitingBytes -= taken;
      if (taken < bytes.length) this.waiting.unshift(bytes.subarray(taken));
      done(error);
    });
  }

  private written(error: Error | null): void {
    this.isWriting = false;
    if (error === null) {
      this.hasFailed = false;
      if (this.batch === null || this.waitingBytes >= BATCH_BYTES) this.flush();
      return;
    }

    if (!this.isClosed) this.retry = setTimeout(() => this.flush(), CHECK_MS).unref();
    this.report(error);
    this.closeIfDue();
  }

  private report(error: Error): void {
    if (!this.hasFailed) this.options.onFailure?.(error);
    this.hasFailed = true;
  }

  private closeIfDue(): void {
    if (this.isClosed) this.disk.send('close', [this.file], () => undefined);
  }
}
