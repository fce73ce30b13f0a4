/**
 * The registry in an LMDB file, for a standalone master. A commit resolves when it is durable. After a crash at any
 * moment the file has the state before or after a commit. Only one process can open it.
 *
 *     DIRECTORY/data.mdb      the registry, with LMDB's lock.mdb beside it
 *     DIRECTORY/process.lock  pid file of the process that has it open (process-lock.ts)
 *     DIRECTORY/disk-reserve  room for writes on a full disk (registry-disk.ts)
 *     MARK                    records that a registry was created, so that a lost one is not taken for a first start
 *
 * A master never starts with an empty registry if there was one: it fails, and names the file and a hint. The file is
 * read without LMDB (lmdb-pages.ts), because LMDB crashes on corrupted files.
 */
import { chmodSync, existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RootDatabase } from 'lmdb';
import { errorMessage, MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import type { RegistryBackend, RegistryImage, RegistryWrite } from '../../base/registry-backend.js';
import { flushPath, replaceFile } from '../../base/replace-file.js';
import { MIB } from '../../base/size.js';
import { sleep } from '../../base/wait.js';
import { conflict } from '../../protocol/stored/registry-conflict.js';
import { bad } from '../../protocol/stored/registry-entries.js';
import { diskSpace } from '../system/disk-space.js';
import { openExclusively } from './lmdb-exclusive.js';
import { readLmdb } from './lmdb-pages.js';
import { lockProcess, type ProcessLock } from './process-lock.js';
import { loadLmdb } from './lmdb-package.js';
import { RegistryDisk } from './registry-disk.js';

export interface LmdbOptions {
  /** Created if it does not exist. */
  readonly directory: string;
  /** File outside the directory that records that a registry was created. */
  readonly mark: string;
  /** An empty directory counts as a first start, whatever the mark says: used to restore a backup. */
  readonly startsAnew?: boolean;
  /** Called with warnings about the lock of the directory. */
  readonly warn?: (text: string) => void;
  /** Tests kill the process here. */
  readonly reached?: (step: LmdbStep) => void;
}

/** Steps of a commit. */
export const LMDB_STEPS = ['opening', 'opened', 'writing', 'issued', 'written', 'marked'] as const;
export type LmdbStep = (typeof LMDB_STEPS)[number];

/** Key of the registry's version, which is stored as a text and as the LMDB version. */
const VERSION_KEY = Buffer.from('\u0001version');

/** lmdb-js stores a version before each value, as a double. */
const VERSION_BYTES = 8;

const PAGE_BYTES = 4096;
/** What a commit of FEW_KEYS copies, with the pages above theirs and the list of free pages. */
const COMMIT_BYTES = 32 * PAGE_BYTES;
const FEW_KEYS = 4;
const ROOM_POLL_MS = 500;

const FULL_DISK = { reason: 'the disk of the work directory is full', hint: 'free up disk space' } as const;

/** Content of the mark. */
const MARK_TEXT = `${JSON.stringify({ registry: 'lmdb', form: 1 })}\n`;

/** Paths of the registry in a work directory. */
export function lmdbPlaces(workDir: string): Pick<LmdbOptions, 'directory' | 'mark'> {
  return { directory: join(workDir, 'registry'), mark: join(workDir, 'registry.mark') };
}

/** The registry has the commands and variables of all jobs. Former releases have left it open to all users. */
function makePrivateDirectory(directory: string): void {
  mkdirSync(directory, { recursive: true });

  // Only the owner can change the mode. Another owner is the operator's choice, as for a mounted volume.
  const { uid, mode } = statSync(directory);
  const mayChange = uid === process.getuid?.() || process.getuid?.() === 0;
  if (mayChange && (mode & 0o077) !== 0) chmodSync(directory, 0o700);
}

/** Locks the directory. Rejects with MeteError: REGISTRY_IN_USE, REGISTRY_UNAVAILABLE. */
export async function openLmdbBackend(options: LmdbOptions): Promise<RegistryBackend> {
  const { directory, warn } = options;
  withFiles(directory, () => makePrivateDirectory(directory));
  const disk = new RegistryDisk(directory);
  disk.makeRoomToStart();
  const path = join(directory, 'process.lock');
  try {
    const lock = await lockProcess({ path, warn, inUse: (holder) => inUse(directory, holder) });
    return new LmdbBackend(options, lock, disk);
  } catch (error) {
    throw ofFile(directory, error);
  }
}

/**
 * Reads the file without locking it: a master may be using it. Null if there never was a registry. Throws MeteError:
 * REGISTRY_CORRUPT, REGISTRY_TOO_NEW, REGISTRY_UNAVAILABLE.
 */
export function readLmdbRegistry({ directory, mark, startsAnew = false }: LmdbOptions): RegistryImage | null {
  const path = join(directory, 'data.mdb');
  const contents = withFiles(path, () =>
    readLmdb(path, (what, reason) => {
      return bad(what === 'newer' ? 'REGISTRY_TOO_NEW' : 'REGISTRY_CORRUPT', path, null, reason);
    }),
  );
  const entries: [string, Uint8Array][] = [];
  let version = 0;
  for (const [key, value] of contents?.entries ?? []) {
    if (value.length < VERSION_BYTES) throw bad('REGISTRY_CORRUPT', path, key.toString(), 'an entry lacks its version');
    if (key.equals(VERSION_KEY)) version = Number(value.subarray(VERSION_BYTES).toString());
    else entries.push([key.toString(), new Uint8Array(value.subarray(VERSION_BYTES))]);
  }
  if (Number.isSafeInteger(version) && version > 0) return { version, entries };
  if (entries.length > 0) throw bad('REGISTRY_CORRUPT', path, null, 'it has entries but no version');
  if (!startsAnew && withFiles(mark, () => existsSync(mark))) throw lost(path, mark);
  return null;
}

class LmdbBackend implements RegistryBackend {
  readonly location: string;
  private database: RootDatabase<Buffer, Buffer> | null = null;
  private isMarked = false;
  private isRead = false;
  private waitsForRoom = false;
  private readonly closing = new AbortController();
  private pendingWrite: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly options: LmdbOptions,
    private readonly lock: ProcessLock,
    private readonly disk: RegistryDisk,
  ) {
    this.location = `lmdb at ${options.directory}`;
  }

  load(): Promise<RegistryImage | null> {
    return Promise.resolve().then(() => {
      const image = readLmdbRegistry(this.options);
      this.isRead = true;
      return image;
    });
  }

  commit(expectedVersion: number, writes: readonly RegistryWrite[]): Promise<number> {
    const work = this.write(expectedVersion, writes);
    this.pendingWrite = work.catch(() => undefined);
    return work;
  }

  isFull(): boolean {
    return this.waitsForRoom;
  }

  retryError(): typeof FULL_DISK | null {
    return this.waitsForRoom ? FULL_DISK : null;
  }

  roomBytes(): number {
    return this.disk.roomBytes();
  }

  async close(): Promise<void> {
    this.closing.abort();
    await this.pendingWrite;
    await this.database?.close();
    this.database = null;
    this.lock.release();
  }

  private async write(expectedVersion: number, writes: readonly RegistryWrite[]): Promise<number> {
    const { directory, mark, reached = () => undefined } = this.options;
    await this.awaitRoom(writes);
    this.lock.check();
    reached('opening');
    this.database ??= await this.open();
    reached('opened');
    const database = this.database;
    const version = expectedVersion + 1;
    const issue = (): void => {
      for (const [key, value] of writes) {
        if (value === null) void database.remove(Buffer.from(key));
        else void database.put(Buffer.from(key), Buffer.from(value.buffer, value.byteOffset, value.length), version);
      }
      void database.put(VERSION_KEY, Buffer.from(String(version)), version);
      reached('writing');
    };
    const commit =
      expectedVersion === 0
        ? database.ifNoExists(VERSION_KEY, issue)
        : database.ifVersion(VERSION_KEY, expectedVersion, issue);
    reached('issued');
    const isWritten = await commit.catch((error: unknown) => failed(directory, error));
    reached('written');
    if (!isWritten) throw conflict(this.location, expectedVersion, readLmdbRegistry(this.options)?.version ?? 0);
    if (!this.isMarked) withFiles(mark, () => writeMark(mark, directory));
    this.isMarked = true;
    reached('marked');
    // This fills the reserve, also on a master that gets no jobs.
    this.disk.roomBytes();
    return version;
  }

  private async awaitRoom(writes: readonly RegistryWrite[]): Promise<void> {
    const { directory } = this.options;
    const valueBytes = writes.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0);
    // Each key may be on a page of its own, which the commit copies.
    const fileBytes = (): number => orElse(() => statSync(join(directory, 'data.mdb')).size, 0);
    const pageBytes = writes.length <= FEW_KEYS ? 0 : Math.min(writes.length * PAGE_BYTES, fileBytes());

    while (!withFiles(directory, () => this.disk.makeRoom(COMMIT_BYTES + pageBytes + 2 * valueBytes))) {
      this.waitsForRoom = true;
      await sleep(ROOM_POLL_MS, this.closing.signal);
      if (this.closing.signal.aborted) throw unusable(directory, new Error('no space left on its disk'));
    }
    this.waitsForRoom = false;
  }

  private async open(): Promise<RootDatabase<Buffer, Buffer>> {
    const { directory } = this.options;
    // LMDB crashes the process on a corrupted file, so it is validated first.
    if (!this.isRead) await this.load();
    const options = {
      path: directory,
      noSubdir: false,
      keyEncoding: 'binary',
      encoding: 'binary',
      useVersions: true,
      // A commit resolves when it is on disk.
      overlappingSync: false,
    } as const;
    // Only processes of older versions get here: they do not use the kernel lock.
    const older = (): Error => inUse(directory, 'another process, perhaps of an older version in another container');
    return withFiles(directory, () => openExclusively(loadLmdb(), options, older));
  }
}

/** Writes the mark atomically, and syncs both directories. */
function writeMark(mark: string, directory: string): void {
  if (!existsSync(mark)) replaceFile(mark, MARK_TEXT, { survives: 'power-failure' });
  flushPath(directory);
  flushPath(dirname(mark));
}

/** LMDB has the cause of a failed commit in a separate promise. */
async function failed(directory: string, error: unknown): Promise<never> {
  const inner: unknown = (error as { commitError?: unknown }).commitError;
  const cause: unknown = await Promise.resolve(inner).catch((reason: unknown) => reason);
  throw unusable(directory, cause ?? error);
}

/** Converts file system errors to REGISTRY_UNAVAILABLE. */
function withFiles<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw ofFile(path, error);
  }
}

function ofFile(path: string, error: unknown): MeteError {
  return error instanceof MeteError ? error : unusable(path, error);
}

const HINTS: Readonly<Record<string, string>> = {
  EACCES: 'make the directory readable and writable for the user of the master',
  EPERM: 'make the directory readable and writable for the user of the master',
  EROFS: 'mount it writable, or set another --work-dir',
  ENOSPC: 'free up disk space',
  ENOTDIR: 'set another --work-dir',
  EEXIST: 'set another --work-dir',
};

/** LMDB reports a write for which only a part had room as an I/O error. */
function lacksSpace(path: string): boolean {
  const space = orElse(() => diskSpace(path), null);

  return space !== null && space.totalBytes > 0 && space.freeBytes < MIB;
}

function unusable(path: string, cause: unknown): MeteError {
  const text = errorMessage(cause);
  const code = (cause as { code?: unknown } | null)?.code;
  const known = /no space left|quota exceeded/i.test(text)
    ? 'ENOSPC'
    : /permission denied/i.test(text)
      ? 'EACCES'
      : String(code);
  const hint = HINTS[known] ?? (lacksSpace(path) ? HINTS['ENOSPC']! : 'check the disk for errors');
  return new MeteError('REGISTRY_UNAVAILABLE', { field: 'registry', value: path, reason: text, hint, cause });
}

function inUse(directory: string, holder: string): MeteError {
  return new MeteError('REGISTRY_IN_USE', {
    field: 'registry',
    value: directory,
    reason: `locked by ${holder}`,
    hint: 'stop that process, or set another --work-dir',
  });
}

function lost(path: string, mark: string): MeteError {
  return new MeteError('REGISTRY_CORRUPT', {
    field: 'registry',
    value: path,
    reason: 'the registry file is missing, although it existed before',
    hint: `restore a backup with \`mete registry restore\`, or remove ${mark} to start with an empty registry`,
  });
}
