/**
 * The files of the archive. A file `TIME.jobs` has a line for each job: its facts, a tab, and its record, both in JSON.
 * A master appends only to files that it has begun. A line that a crash has cut is skipped.
 */
import { join } from 'node:path';
import { isMissing } from '../../base/errors.js';
import { MIB } from '../../base/size.js';
import type { HistorySettings } from '../../master/shell/history/history.js';
import { Slices } from '../../master/shell/history/scan.js';
import { asBuffer, FileThread } from '../../platform/system/file-thread.js';
import { migrateFacts } from '../../protocol/stored/migrations/job-archive.js';
import { type ArchivedFacts, hashesOf, hashOfKey, type LatestJobs, type ListedJob } from './archive-keys.js';
import { allowsNumbers, type JobFilter, matches } from './job-filter.js';

/** The archive takes this part of the size of the history, in addition. Whole files are dropped. */
const SIZE_PART = 1 / 4;
const FILES = 16;
const MAX_FILE_BYTES = 4 * MIB;
const MAX_FILE_MS = 86_400_000;

/** Not that of the tasks' history: removals from the registry would wait for its flushes. */
const disk = new FileThread();

/** The numbers, the latest end and the hashes of the keys in a file. */
interface Bounds {
  first: number;
  last: number;
  ended: number;
  readonly hashes: number[];
}

interface ArchiveFile {
  readonly path: string;
  readonly begunMs: number;
  changedMs: number;
  bytes: number;
  /** Null until it has been read. */
  bounds: Bounds | null;
}

const noBounds = (): Bounds => ({ first: Infinity, last: 0, ended: 0, hashes: [] });

function extend(bounds: Bounds, job: ListedJob): void {
  const { first, last, ended } = job.facts;
  bounds.hashes.push(...hashesOf(job));
  bounds.first = Math.min(bounds.first, first);
  bounds.last = Math.max(bounds.last, last);
  bounds.ended = Math.max(bounds.ended, ended ?? 0);
}

/** Null if the line is not complete. */
function jobIn(line: string): ListedJob | null {
  const [head = '', json = '', rest] = line.split('\t', 3);
  if (rest !== undefined || !json.endsWith(']}') || json.includes('\0')) return null;
  try {
    return { facts: migrateFacts(JSON.parse(head) as ArchivedFacts, json), json };
  } catch {
    return null;
  }
}

/** Empty if the file was removed. */
async function textOf({ path }: ArchiveFile): Promise<string> {
  try {
    return asBuffer(await disk.call('read', path)).toString();
  } catch (error) {
    if (isMissing(error)) return '';
    throw error;
  }
}

/** The jobs of a file, the oldest first. The first read also gives the file its bounds. */
async function jobsOf(file: ArchiveFile, slices: Slices): Promise<ListedJob[]> {
  const jobs: ListedJob[] = [];
  const bounds = noBounds();
  for (const line of (await textOf(file)).split('\n').slice(0, -1)) {
    const job = jobIn(line);
    if (job !== null) jobs.push(job);
    if (job !== null && file.bounds === null) extend(bounds, job);
    if (slices.isOver) await slices.pause();
  }

  file.bounds ??= bounds;
  return jobs;
}

/** Methods reject with errors of the disk. */
export class ArchiveFiles {
  /** Oldest first; null until the directory has been listed. */
  private files: ArchiveFile[] | null = null;
  private current: ArchiveFile | null = null;
  /** The current file may have lines of a failed write, which the next one must overwrite. */
  private isUnfinished = false;

  constructor(
    private readonly settings: HistorySettings,
    private readonly nowMs: () => number,
  ) {}

  /** Includes all jobs that were appended before the call. */
  async find(filter: JobFilter, isWanted: (facts: ArchivedFacts) => boolean): Promise<ListedJob[]> {
    const found: ListedJob[] = [];
    const slices = new Slices();
    for (const file of [...(await this.trimmed())]) {
      const { bounds } = file;
      const mayMatch = bounds === null || allowsNumbers(filter, bounds.first, bounds.last);
      if (!mayMatch || (bounds?.ended ?? Infinity) < filter.since) continue;

      for (const job of await jobsOf(file, slices))
        if (matches(filter, job.facts) && isWanted(job.facts)) found.push(job);
    }
    return found;
  }

  /** Once `index` has ended, it reads only files with a wanted key: an unknown name does not wait for the disk. */
  async findLatest(latest: LatestJobs): Promise<void> {
    const slices = new Slices();
    for (const file of (await this.trimmed()).toReversed()) {
      const mayHave = (key: string): boolean => file.bounds?.hashes.includes(hashOfKey(key)) ?? true;
      if (slices.isOver) await slices.pause();
      if (![...latest.missing].some(mayHave)) continue;

      for (const job of (await jobsOf(file, slices)).reverse()) latest.offer(job);
    }
  }

  /** Reads the files of former leaders. */
  async index(): Promise<void> {
    const slices = new Slices();
    for (const file of (await this.trimmed()).toReversed()) if (file.bounds === null) await jobsOf(file, slices);
  }

  /**
   * Appends as many of the first jobs as a file takes, and returns their number. Only one call may run at a time. After
   * a failure, the next one must begin with the same jobs.
   */
  async append(jobs: readonly ListedJob[]): Promise<number> {
    const file = await this.fileToAppend();
    let text = '';
    let count = 0;
    do {
      const job = jobs[count++]!;
      text += `${JSON.stringify(job.facts)}\t${job.json}\n`;
    } while (count < jobs.length && file.bytes + text.length < this.fileBytes);

    const lines = Buffer.from(text);
    this.isUnfinished = true;
    file.changedMs = this.nowMs();
    try {
      if (file.bytes === 0) await disk.call('makeDirectory', this.settings.directory);
      await disk.call('write', file.path, file.bytes, lines);
    } catch (error) {
      if (isMissing(error) && file.bytes > 0) this.current = null;
      throw error;
    }

    this.isUnfinished = false;
    file.bytes += lines.length;
    if (file.bounds !== null) for (const job of jobs.slice(0, count)) extend(file.bounds, job);
    return count;
  }

  /** The size from which a file takes no more lines. */
  private get fileBytes(): number {
    return Math.min(MAX_FILE_BYTES, (this.settings.maxBytes * SIZE_PART) / FILES);
  }

  private async fileToAppend(): Promise<ArchiveFile> {
    const { current } = this;
    const nowMs = Math.floor(this.nowMs());
    if (current !== null && this.isUnfinished) return current;
    if (current !== null && current.bytes < this.fileBytes && nowMs - current.begunMs < MAX_FILE_MS) return current;

    const files = await this.trimmed();
    const begunMs = Math.max(nowMs, (files.at(-1)?.begunMs ?? 0) + 1);
    const path = join(this.settings.directory, `${begunMs}.jobs`);
    this.current = { path, begunMs, changedMs: nowMs, bytes: 0, bounds: noBounds() };
    files.push(this.current);
    return this.current;
  }

  /** The files, after those beyond the bounds are removed. */
  private async trimmed(): Promise<ArchiveFile[]> {
    const { maxBytes, taskAgeMs, maxAgeMs } = this.settings;
    const listed = this.files ?? (await this.list());
    // Another call may have listed them meanwhile, and begun a file.
    const files = (this.files ??= listed);

    for (let oldest = files[0]; oldest !== undefined; oldest = files[0]) {
      const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
      const isOld = oldest.changedMs < this.nowMs() - Math.min(taskAgeMs, maxAgeMs);
      if (!isOld && (bytes <= maxBytes * SIZE_PART || files.length === 1)) break;

      if (oldest === this.current) this.current = null;
      await disk.call('remove', oldest.path);
      if (files[0] === oldest) files.shift();
    }
    return files;
  }

  private async list(): Promise<ArchiveFile[]> {
    const { directory } = this.settings;
    await disk.call('makeDirectory', directory);

    const describe = async (name: string): Promise<ArchiveFile> => {
      const path = join(directory, name);
      const { size: bytes, mtimeMs: changedMs } = await disk.call('stat', path);
      return { path, begunMs: parseInt(name, 10), changedMs, bytes, bounds: null };
    };
    const names = (await disk.call('list', directory)).filter((name) => /^\d{1,15}\.jobs$/.test(name));
    const files = await Promise.all(names.map(describe));
    return files.sort((a, b) => a.begunMs - b.begunMs);
  }
}
