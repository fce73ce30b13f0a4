/**
 * The files of a history. Each begins with a line of JSON, its format number and the id of its master; blocks follow.
 *
 *     TIME.tasks          records; one master appends to it, and none after that one
 *     FIRST-LAST.totals   totals that replace the files with the times FIRST to LAST; never changed
 *
 * TIME is the time of creation in milliseconds, and greater than that of every earlier file. The first line also states
 * the size of the file before, as its master read it: a former leader may complete a write later, when the new one has
 * recorded the same tasks.
 */
import { dirname, join } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import { asBuffer, DiskTimeout, FileThread } from '../../../platform/system/file-thread.js';
import { type Block, NO_TIMES, type Times } from './block.js';
import type { Gap } from './record.js';

/** Raise it if older versions would misread a change. They leave such files alone. */
export const HISTORY_FORMAT = 1;

/** For all calls in the directory, which masters may share. */
const disk = new FileThread();

const NAME = /^(\d{1,15})(?:\.tasks|-(\d{1,15})\.totals(\.new)?)$/;

/** The first line of a file. */
export interface Head {
  readonly format: number;
  readonly master: string;
  /** Time and size of the file before. */
  readonly follows?: readonly [time: number, bytes: number] | undefined;
}

/** Of a file that a crash left empty, or whose first line is corrupted. */
const NO_HEAD: Head = { format: 0, master: '' };

const MAX_HEAD_BYTES = 4096;

export interface HistoryFile {
  readonly path: string;
  readonly kind: 'tasks' | 'totals';
  readonly first: number;
  readonly last: number;
  /** Without what is being written. The file is shorter only if it was truncated. */
  bytes: number;
  head: Head;
  /** Known once the file has been read. */
  times: Times;
  /** Those that its blocks state. */
  gaps: Gap[];
  /** The periods of its corrupted blocks, as of the latest read. Snapshots share the list. */
  readonly corrupted: Gap[];
  /** No record in it ended later; absent: `times` tell. */
  closedMs?: number;
}

export function newFile(directory: string, kind: HistoryFile['kind'], first: number, last = first): HistoryFile {
  const path = join(directory, kind === 'tasks' ? `${first}.tasks` : `${first}-${last}.totals`);
  return { path, kind, first, last, bytes: 0, head: NO_HEAD, times: NO_TIMES, gaps: [], corrupted: [] };
}

/** The files, oldest first. Removes what a crash has left: unfinished totals, and files that totals have replaced. */
export async function listFiles(directory: string): Promise<HistoryFile[]> {
  await disk.call('makeDirectory', directory);
  const found: HistoryFile[] = [];
  for (const name of await disk.call('list', directory)) {
    const [, first, last, unfinished] = NAME.exec(name) ?? [];
    if (first === undefined) continue;
    if (unfinished !== undefined) await removeFile(join(directory, name));
    else found.push(newFile(directory, last === undefined ? 'tasks' : 'totals', Number(first), Number(last ?? first)));
  }
  found.sort((a, b) => a.first - b.first || b.last - a.last || (a.kind === 'totals' ? -1 : 1));
  const files: HistoryFile[] = [];
  for (const file of found) {
    if (file.last <= (files.at(-1)?.last ?? -1)) await removeFile(file.path);
    else files.push(await withHead(file));
  }
  files.forEach((file, i) => {
    const [time, bytes = 0] = files[i + 1]?.head.follows ?? [];
    if (file.kind === 'tasks' && time === file.first) file.bytes = bytes;
  });
  return files;
}

/** An error is left to the reading of the whole file, which reports it. */
async function withHead(file: HistoryFile): Promise<HistoryFile> {
  const { size: bytes } = await disk.call('stat', file.path);
  try {
    const buffer = asBuffer(await disk.call('readPart', file.path, 0, MAX_HEAD_BYTES));
    const { format, master, follows } = JSON.parse(buffer.toString('utf8', 0, buffer.indexOf('\n'))) as Head;
    return { ...file, bytes, head: { format, master, follows: Array.isArray(follows) ? follows : undefined } };
  } catch (error) {
    if (error instanceof DiskTimeout) throw error;
    return { ...file, bytes };
  }
}

/** The bytes after the first line, and whether some of them are missing. */
export async function readBody({ path, bytes, head }: HistoryFile): Promise<{ body: Buffer; isTruncated: boolean }> {
  const all = asBuffer(await disk.call('read', path));
  return { body: all.subarray(head === NO_HEAD ? 0 : all.indexOf('\n') + 1, bytes), isTruncated: all.length < bytes };
}

/** Writes at an offset and flushes. After a failure the same call overwrites whatever was written. */
async function writeAt(path: string, at: number, pieces: readonly Buffer[]): Promise<number> {
  const bytes = Buffer.concat(pieces);
  await disk.call('writeAndFlush', path, at, bytes);
  return at + bytes.length;
}

function firstLine({ head }: HistoryFile): Buffer {
  return Buffer.from(`${JSON.stringify(head)}\n`);
}

/** Appends to a file of tasks, or creates it. Returns its size. */
export async function appendBlocks(file: HistoryFile, blocks: readonly Block[]): Promise<number> {
  const pieces = blocks.map(({ bytes }) => bytes);
  if (file.bytes > 0) return writeAt(file.path, file.bytes, pieces);
  const directory = dirname(file.path);
  await disk.call('makeDirectory', directory);
  const bytes = await writeAt(file.path, 0, [firstLine(file), ...pieces]);
  await disk.call('flushDirectory', directory);
  return bytes;
}

/** Creates a file of totals, whole or not at all. Returns its size. */
export async function writeTotals(file: HistoryFile, blocks: readonly Block[]): Promise<number> {
  const { path } = file;
  const unfinished = `${path}.new`;
  try {
    const size = await writeAt(unfinished, 0, [firstLine(file), ...blocks.map(({ bytes }) => bytes)]);
    await disk.call('rename', unfinished, path);
    await disk.call('flushDirectory', dirname(path));
    return size;
  } finally {
    await removeFile(unfinished);
  }
}

export function removeFile(path: string): Promise<void> {
  return disk.call('remove', path);
}

/** For a query that has failed: an error of the disk becomes MeteError UNAVAILABLE. */
export function queryError(directory: string, cause: unknown): unknown {
  if (!(cause instanceof Error && 'syscall' in cause)) return cause;

  const reason = `it cannot be read: ${cause.message}`;
  const hint = 'check the directory on the master';
  return new MeteError('UNAVAILABLE', { field: '--history-dir', value: directory, reason, hint, cause });
}
