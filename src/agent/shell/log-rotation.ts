/**
 * Limits the size of `stdout` and `stderr` in sandboxes. A full file is copied to `stdout.1` and emptied, since its
 * process has it open; older copies are renamed, and the oldest is removed. Lines that are written between the last
 * read and the truncation, some microseconds, are lost.
 */
import { constants, existsSync, ftruncateSync, readSync, renameSync, rmSync, writeSync } from 'node:fs';
import { type FileHandle, open, readdir, realpath, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { logsOf } from '../../containers/sandbox/log-folder.js';
import { noteRotation } from '../../containers/sandbox/rotated-bytes.js';

export interface LogLimits {
  readonly maxBytes: number;
  /** Number of old files. */
  readonly files: number;
  /** Of a file that has grown beyond this size, only the end is kept; absent: all. */
  readonly maxCopyBytes?: number;
}

const NAMES = ['stdout', 'stderr'];
const PART_BYTES = 1 << 20;
/** Each copies what was written during the one before, which is less. */
const ROUNDS = 3;
const { O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDWR, O_WRONLY } = constants;

/** Copies the file from a position to its present end. Returns that end. */
async function copy(from: FileHandle, to: FileHandle, start: number): Promise<number> {
  const { size } = await from.stat();
  const part = Buffer.allocUnsafe(Math.max(0, Math.min(size - start, PART_BYTES)));
  let at = start;
  while (at < size) {
    const { bytesRead } = await from.read(part, 0, part.length, at);
    if (bytesRead === 0) break;
    await to.write(part, 0, bytesRead);
    at += bytesRead;
  }
  return at;
}

/** Copies what was written during the last copy, unless the process writes faster. Returns the new end. */
function copyRest(from: FileHandle, to: FileHandle, start: number): number {
  const part = Buffer.allocUnsafe(PART_BYTES);
  const bytes = readSync(from.fd, part, 0, part.length, start);
  if (bytes > 0) writeSync(to.fd, part, 0, bytes);
  return start + bytes;
}

function renameCopies(path: string, fresh: string, files: number): void {
  for (let i = files; i > 1; i--) {
    try {
      renameSync(`${path}.${i - 1}`, `${path}.${i}`);
    } catch {
      // There are fewer copies.
    }
  }
  renameSync(fresh, `${path}.1`);
}

/**
 * The sandbox belongs to a task, which may replace files by links. What readers of the log depend on changes within one
 * turn of the event loop.
 */
async function rotate(path: string, { maxBytes, files, maxCopyBytes = Infinity }: LogLimits): Promise<void> {
  const log = await open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK);
  const fresh = join(dirname(path), `.${basename(path)}-copy`);
  let old: FileHandle | null = null;
  try {
    const { size, uid, gid } = await log.stat();
    if (size <= maxBytes) return;
    if (files > 0) {
      await rm(fresh, { force: true });
      old = await open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0o644);
      await old.chown(uid, gid);
    }
    let end = old === null ? size : Math.max(0, size - maxCopyBytes);
    for (let round = 0; old !== null && round < ROUNDS; round++) end = await copy(log, old, end);
    if (old !== null) end = copyRest(log, old, end);
    ftruncateSync(log.fd, 0);
    if (old !== null) renameCopies(path, fresh, files);
    noteRotation(path, end);
  } finally {
    await old?.close();
    rmSync(fresh, { force: true });
    await log.close();
  }
}

/** Rotates the logs of an executor and of its tasks. Missing files are skipped. */
export async function rotateLogs(sandbox: string, limits: LogLimits): Promise<void> {
  // The work directory may be a link, directories of tasks may not.
  const real = await realpath(sandbox).catch(() => sandbox);
  const tasks = await readdir(join(real, 'tasks')).catch(() => []);
  for (const directory of [real, logsOf(real), ...tasks.map((name) => join(real, 'tasks', name))]) {
    // If the logs are beside a folder, the files of these names in it are the user's.
    if (existsSync(logsOf(directory))) continue;
    if ((await realpath(directory).catch(() => '')) !== directory) continue;
    for (const name of NAMES) await rotate(join(directory, name), limits).catch(() => undefined);
  }
}
