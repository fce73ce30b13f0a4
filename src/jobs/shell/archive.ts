/**
 * The records of jobs that the registry no longer has, in the directory of the history (docs/run/history.md).
 *
 * A file `TIME.jobs` has a line for each job: its facts, a tab, and its record, both in JSON. A master appends only to
 * files that it has begun. A line is written before the registry removes its job, so a query finds every job in one of
 * the two, and after a crash perhaps in both. A line that a crash has cut is skipped.
 */
import { appendFileSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import { isMissing } from '../../base/errors.js';
import { MIB } from '../../base/size.js';
import type { HistorySettings } from '../../master/shell/history/history.js';
import { Slices } from '../../master/shell/history/scan.js';
import type { JobRecord } from '../../protocol/job-records.js';
import { allowsNumbers, type JobFacts, type JobFilter, matches } from './job-filter.js';

/** The archive takes this part of the size of the history, in addition. Whole files are dropped. */
const SIZE_PART = 1 / 4;
const FILES = 16;
const MAX_FILE_BYTES = 4 * MIB;
const MAX_FILE_MS = 86_400_000;

/** A job as a query returns it; `json` is its record. */
export interface ListedJob {
  readonly facts: JobFacts;
  readonly json: string;
}

export type EndedJob = readonly [JobFacts, JobRecord];

/** The numbers and the latest end in a file. */
interface Bounds {
  first: number;
  last: number;
  ended: number;
}

interface ArchiveFile {
  readonly path: string;
  readonly begunMs: number;
  changedMs: number;
  bytes: number;
  /** Null until it has been read. */
  bounds: Bounds | null;
}

const noBounds = (): Bounds => ({ first: Infinity, last: 0, ended: 0 });

function extend(bounds: Bounds, { first, last, ended }: JobFacts): void {
  bounds.first = Math.min(bounds.first, first);
  bounds.last = Math.max(bounds.last, last);
  bounds.ended = Math.max(bounds.ended, ended ?? 0);
}

/** Null if the line is not complete. */
function jobIn(line: string): ListedJob | null {
  const [head = '', json = '', rest] = line.split('\t', 3);
  if (rest !== undefined || !json.endsWith(']}') || json.includes('\0')) return null;
  try {
    return { facts: JSON.parse(head) as JobFacts, json };
  } catch {
    return null;
  }
}

export class JobArchive {
  /** Oldest first; null until the directory has been listed. */
  private files: ArchiveFile[] | null = null;
  private current: ArchiveFile | null = null;
  private failure = '';

  constructor(
    private readonly settings: HistorySettings,
    private readonly nowMs: () => number,
    private readonly log: LogFunction,
  ) {}

  /** An error of the disk is logged, and the records are lost. */
  add(jobs: readonly EndedJob[]): void {
    try {
      for (let at = 0; at < jobs.length;) at = this.append(jobs, at);
      this.failure = '';
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.failure) this.log('error', `history: records of jobs are lost: ${message}`);
      this.failure = message;
      // The file may end with a part of the line, which the next one must not continue.
      this.current = null;
    }
  }

  /** Includes all jobs that were added before the call. Rejects with errors of the disk. */
  async find(filter: JobFilter): Promise<ListedJob[]> {
    const found: ListedJob[] = [];
    const slices = new Slices();
    for (const file of [...this.trimmed()]) {
      const { bounds } = file;
      const mayMatch = bounds === null || allowsNumbers(filter, bounds.first, bounds.last);
      if (!mayMatch || (bounds?.ended ?? Infinity) < filter.since) continue;
      const text = await readFile(file.path, 'utf8').catch((error: unknown) => {
        if (isMissing(error)) return '';
        throw error;
      });
      const read = noBounds();
      for (const line of text.split('\n').slice(0, -1)) {
        const job = jobIn(line);
        if (job !== null) extend(read, job.facts);
        if (job !== null && matches(filter, job.facts)) found.push(job);
        if (slices.isOver) await slices.pause();
      }
      file.bounds ??= read;
    }
    return found;
  }

  /** The size from which a file takes no more lines. */
  private get fileBytes(): number {
    return Math.min(MAX_FILE_BYTES, (this.settings.maxBytes * SIZE_PART) / FILES);
  }

  /** Appends as many jobs as a file takes, in one write. Returns the position of the next job. */
  private append(jobs: readonly EndedJob[], from: number): number {
    const file = this.fileToAppend();
    let text = '';
    let at = from;
    do {
      const [facts, record] = jobs[at++]!;
      text += `${JSON.stringify(facts)}\t${JSON.stringify(record)}\n`;
      if (file.bounds !== null) extend(file.bounds, facts);
    } while (at < jobs.length && file.bytes + text.length < this.fileBytes);

    const lines = Buffer.from(text);
    appendFileSync(file.path, lines, { mode: 0o600 });
    file.bytes += lines.length;
    file.changedMs = this.nowMs();
    return at;
  }

  private fileToAppend(): ArchiveFile {
    const {
      settings: { directory },
      current,
      fileBytes,
    } = this;
    const nowMs = Math.floor(this.nowMs());
    if (current !== null && current.bytes < fileBytes && nowMs - current.begunMs < MAX_FILE_MS) return current;
    const files = this.trimmed();
    if (files.at(-1)?.bytes === 0) files.pop();
    const begunMs = Math.max(nowMs, (files.at(-1)?.begunMs ?? 0) + 1);
    const path = join(directory, `${begunMs}.jobs`);
    this.current = { path, begunMs, changedMs: nowMs, bytes: 0, bounds: noBounds() };
    files.push(this.current);
    return this.current;
  }

  /** The files, after those beyond the bounds are removed. */
  private trimmed(): ArchiveFile[] {
    const { maxBytes, taskAgeMs, maxAgeMs } = this.settings;
    const files = (this.files ??= this.list());
    let bytes = files.reduce((sum, file) => sum + file.bytes, 0);
    for (let oldest = files[0]; oldest !== undefined; oldest = files[0]) {
      const isOld = oldest.changedMs < this.nowMs() - Math.min(taskAgeMs, maxAgeMs);
      if (!isOld && (bytes <= maxBytes * SIZE_PART || files.length === 1)) break;
      rmSync(oldest.path, { force: true });
      bytes -= oldest.bytes;
      files.shift();
      if (oldest === this.current) this.current = null;
    }
    return files;
  }

  private list(): ArchiveFile[] {
    const { directory } = this.settings;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const files = readdirSync(directory)
      .filter((name) => /^\d{1,15}\.jobs$/.test(name))
      .map((name) => {
        const path = join(directory, name);
        const { size: bytes, mtimeMs: changedMs } = statSync(path);
        return { path, begunMs: parseInt(name, 10), changedMs, bytes, bounds: null };
      });
    return files.sort((a, b) => a.begunMs - b.begunMs);
  }
}
