/**
 * The records of jobs that the registry no longer has, in the directory of the history (docs/run/history.md).
 *
 * A record is written before the registry removes its job, so a query finds every job in one of the two, and after a
 * crash perhaps in both. If the disk fails or hangs, the registry goes ahead: records wait in memory, up to a limit,
 * and the write is retried.
 */
import type { LogFunction } from '../../base/core.js';
import { errorMessage } from '../../base/errors.js';
import { MIB } from '../../base/size.js';
import { queryError } from '../../master/shell/history/files.js';
import type { HistorySettings } from '../../master/shell/history/history.js';
import type { JobRecord } from '../../protocol/job-records.js';
import { ArchiveFiles } from './archive-files.js';
import { type ArchivedFacts, type KeyQuery, LatestJobs, type ListedJob } from './archive-keys.js';
import { type JobFacts, type JobFilter, matches } from './job-filter.js';

export type { ListedJob };
export type EndedJob = readonly [ArchivedFacts, JobRecord];

/** How long the registry waits for a write. */
const MAX_DELAY_MS = 1000;
const RETRY_MS = 1000;
const MAX_UNWRITTEN_BYTES = 32 * MIB;

/** Identifies a job. Those that an older master has accepted have no number. */
export function keyOf({ first, name, created }: JobFacts): string {
  return first === 0 ? `${name} ${created}` : String(first);
}

export class JobArchive<Entry = JobRecord> {
  private readonly files: ArchiveFiles;
  private readonly unwritten: ListedJob[] = [];
  private unwrittenBytes = 0;
  private writtenCount = 0;
  private droppedCount = 0;
  /** Each proceeds when `writtenCount` has reached its count. */
  private readonly waiting: { readonly count: number; readonly proceed: () => void }[] = [];
  private writing: Promise<void> | null = null;
  private retry: NodeJS.Timeout | undefined;
  /** The latest write has failed, or is late. */
  private isBehind = false;
  private failure = '';

  constructor(
    private readonly settings: HistorySettings,
    nowMs: () => number,
    private readonly log: LogFunction,
  ) {
    this.files = new ArchiveFiles(settings, nowMs);
  }

  add(jobs: readonly (readonly [ArchivedFacts, Entry])[]): void {
    for (const [facts, record] of jobs) {
      if (this.isBehind && this.unwrittenBytes >= MAX_UNWRITTEN_BYTES) {
        if (this.droppedCount++ === 0) this.log('error', 'dropping records of jobs: too many are waiting for the disk');
        continue;
      }

      const json = JSON.stringify(record);
      this.unwritten.push({ facts, json });
      this.unwrittenBytes += json.length;
    }

    if (this.failure === '') this.startWriting();
  }

  /** Calls `proceed` when the records added so far are written, or the disk is behind. Calls keep their order. */
  afterWrites(proceed: () => void): void {
    if (this.isBehind || this.unwritten.length === 0) proceed();
    else this.waiting.push({ count: this.writtenCount + this.unwritten.length, proceed });
  }

  /** Includes all jobs that were added before the call, each once. Rejects with MeteError UNAVAILABLE. */
  async find(filter: JobFilter): Promise<ListedJob[]> {
    return [...new Map((await this.findAll(filter)).map((job) => [keyOf(job.facts), job])).values()];
  }

  /** The same with every entry of each job that `isWanted` accepts, the oldest first. */
  async findAll(filter: JobFilter, isWanted: (facts: ArchivedFacts) => boolean = () => true): Promise<ListedJob[]> {
    const unwritten = this.unwritten.filter(({ facts }) => matches(filter, facts) && isWanted(facts));
    try {
      return [...(await this.files.find(filter, isWanted)), ...unwritten];
    } catch (cause) {
      throw queryError(this.settings.directory, cause);
    }
  }

  /** The latest job for each key that has one. Rejects with MeteError UNAVAILABLE. */
  async findLatest(query: KeyQuery): Promise<ReadonlyMap<string, ListedJob>> {
    const latest = new LatestJobs(query);
    for (const job of this.unwritten.toReversed()) latest.offer(job);

    try {
      if (latest.missing.size > 0) await this.files.findLatest(latest);
    } catch (cause) {
      throw queryError(this.settings.directory, cause);
    }
    return latest.found;
  }

  /** Prepares `findLatest` in the background. Call it when this master leads. A query reports errors of the disk. */
  index(): void {
    this.files.index().catch(() => undefined);
  }

  /** Tries once more to write what waits. Never rejects. */
  async close(): Promise<void> {
    this.startWriting();
    await this.writing;
    clearTimeout(this.retry);

    if (this.unwritten.length > 0) this.log('error', 'records of jobs are lost', { count: this.unwritten.length });
  }

  private startWriting(): void {
    clearTimeout(this.retry);
    if (this.unwritten.length > 0) this.writing ??= this.writeAll();
  }

  private async writeAll(): Promise<void> {
    try {
      while (this.unwritten.length > 0) await this.writeSome();

      if (this.failure !== '') this.log('info', 'writing the records of jobs again', { dropped: this.droppedCount });
      this.failure = '';
      this.droppedCount = 0;
    } catch (error) {
      const message = errorMessage(error);
      if (message !== this.failure) this.log('error', `failed to write the records of jobs, retrying: ${message}`);
      this.failure = message;

      this.fallBehind();
      this.retry = setTimeout(() => this.startWriting(), RETRY_MS).unref();
    }
    this.writing = null;
  }

  private async writeSome(): Promise<void> {
    const startMs = performance.now();
    const timer = setTimeout(() => this.fallBehind(), MAX_DELAY_MS).unref();
    const count = await this.files.append(this.unwritten).finally(() => clearTimeout(timer));

    for (const { json } of this.unwritten.splice(0, count)) this.unwrittenBytes -= json.length;
    this.writtenCount += count;
    if (this.unwritten.length === 0 || performance.now() - startMs < MAX_DELAY_MS) this.isBehind = false;

    while ((this.waiting[0]?.count ?? Infinity) <= this.writtenCount) this.waiting.shift()!.proceed();
  }

  private fallBehind(): void {
    this.isBehind = true;
    for (const { proceed } of this.waiting.splice(0)) proceed();
  }
}
