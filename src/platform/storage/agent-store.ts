/**
 * The checkpoint of an agent on disk: an LMDB file, `agent.mdb`. Keys are texts; a value is a checksum and a record
 * (protocol/stored/checkpoint.ts). A commit is atomic and resolves when it is on disk, so it survives a crash of the
 * process or the machine.
 *
 * If the file is unusable, the agent does not start with an empty one: it fails, and names the file and the reason.
 */
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { accessSync, constants, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { constants as system } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { type ErrorCode, MeteError } from '../../base/errors.js';
import { MIB } from '../../base/size.js';
import {
  CHECKPOINT_FORM,
  type CheckpointRecord,
  decodeCheckpoint,
  encodeCheckpoint,
} from '../../protocol/stored/checkpoint.js';
import { diskSpace } from '../system/disk-space.js';
import { openExclusively } from './lmdb-exclusive.js';
import { type LmdbContents, readLmdb } from './lmdb-pages.js';
import { loadLmdb } from './lmdb-package.js';

/** File name in the directory of the store. */
export const AGENT_STORE_FILE = 'agent.mdb';

const FORM_KEY = 'form';
/** The format version of a new file, until the caller has created the other files of the checkpoint. */
export const NEW_FORM = 1;
const CHECKSUM_BYTES = 4;
/** For the pages that a commit copies, apart from its values. */
const COMMIT_BYTES = 48 << 10;
/** Sorts after every character of a key. */
const LAST = '\u{10ffff}';

export interface CheckpointWrite {
  /** A key that ends with a slash, with null, removes all keys below it. */
  readonly key: string;
  readonly record: CheckpointRecord | null;
}

export interface AgentStore {
  readonly path: string;
  /** Format version of the records when the store was opened. */
  readonly form: number;
  /** The records when the store was opened. */
  readonly entries: readonly (readonly [key: string, record: CheckpointRecord])[];
  /** Keys of corrupted records, each with the reason. */
  readonly unreadable: readonly string[];
  /**
   * Writes atomically; resolves when the data is on disk. Calls must not overlap. Rejects with MeteError
   * CHECKPOINT_FAILED; the stored data is then unchanged.
   */
  commit(writes: readonly CheckpointWrite[]): Promise<void>;
  close(): Promise<void>;
}

function seal(record: CheckpointRecord): Buffer {
  const encoded = encodeCheckpoint(record);
  const sealed = Buffer.allocUnsafe(CHECKSUM_BYTES + encoded.length);
  sealed.writeUInt32LE(crc32(encoded), 0);
  sealed.set(encoded, CHECKSUM_BYTES);
  return sealed;
}

/** Verifies the checksum and decodes the record. Throws MeteError. */
function unseal(value: Buffer): CheckpointRecord {
  const whole = value.length > CHECKSUM_BYTES && value.readUInt32LE(0) === crc32(value.subarray(CHECKSUM_BYTES));
  if (whole) return decodeCheckpoint(value.subarray(CHECKSUM_BYTES));
  const detail = { field: 'record', value: `${value.length} bytes`, reason: 'checksum mismatch' };
  throw new MeteError('INVALID_MESSAGE', { ...detail, hint: 'restore it from a backup' });
}

const NEW_AGENT = 'move it away; the agent then registers as a new agent, and the tasks of the old one are lost';
const OTHER_VERSION = `use the version of mete that wrote it, or a newer one; otherwise ${NEW_AGENT}`;

export function refusal(code: ErrorCode, path: string, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError(code, { field: 'checkpoint', value: path, reason, hint, cause });
}

interface Database {
  put(key: string, value: Buffer): Promise<boolean>;
  remove(key: string): Promise<boolean>;
  batch(action: () => void): Promise<boolean>;
  getKeys(range: { start: string; end: string }): Iterable<string>;
  close(): Promise<void>;
}

function openDatabase(path: string): Database {
  try {
    const lmdb = loadLmdb();
    // Without `overlappingSync` a commit resolves when it is on disk.
    const options = { path, encoding: 'binary', compression: false, overlappingSync: false } as const;
    return openExclusively<Buffer, string>(lmdb, options, () => {
      const reason = 'locked by another process, perhaps an agent of an older version in another container';
      return refusal('ALREADY_EXISTS', path, reason, 'stop that agent, or set another --work-dir');
    });
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    const hint = 'check that the directory is writable, the disk is not full, and lmdb is installed';
    throw refusal('CHECKPOINT_FAILED', path, `cannot open the file: ${(cause as Error).message}`, hint, cause);
  }
}

/** Creates the file under a temporary name and renames it, so that it is never incomplete. */
async function create(path: string): Promise<void> {
  const fresh = path.replace(AGENT_STORE_FILE, `new-${AGENT_STORE_FILE}`);
  try {
    for (const leftover of [fresh, `${fresh}-lock`]) rmSync(leftover, { force: true });
  } catch (cause) {
    const hint = 'make the work directory writable for the user of the agent';
    throw refusal('CHECKPOINT_FAILED', path, `cannot create the file: ${(cause as Error).message}`, hint, cause);
  }
  const database = openDatabase(fresh);
  try {
    await commit(fresh, database, [{ key: FORM_KEY, record: { type: 'FORM', form: NEW_FORM } }]);
  } finally {
    await database.close();
  }
  renameSync(fresh, path);
  rmSync(`${fresh}-lock`, { force: true });
}

function readFile(path: string): LmdbContents['entries'] {
  let contents: LmdbContents | null;
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    contents = readLmdb(path, (what, reason) => {
      if (what === 'damaged') return refusal('CHECKPOINT_CORRUPT', path, reason, NEW_AGENT);
      return refusal('CHECKPOINT_TOO_NEW', path, reason, OTHER_VERSION);
    });
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    const hint = 'make the file readable and writable for the user of the agent';
    throw refusal('CHECKPOINT_FAILED', path, `cannot access the file: ${(cause as Error).message}`, hint, cause);
  }
  if (contents === null) throw refusal('CHECKPOINT_CORRUPT', path, 'the file is empty', NEW_AGENT);
  return contents.entries;
}

/** Reads all records; checks the format version first. */
function readAll(path: string): Pick<AgentStore, 'form' | 'entries' | 'unreadable'> {
  const entries: [string, CheckpointRecord][] = [];
  const unreadable: string[] = [];
  let form: number | null = null;
  for (const [bytes, value] of readFile(path)) {
    const key = bytes.toString('utf8');
    try {
      const record = unseal(value);
      if (record.type === 'FORM') form = record.form;
      else entries.push([key, record]);
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      unreadable.push(`${key}: ${error.reason}`);
    }
  }
  if (form === null) throw refusal('CHECKPOINT_CORRUPT', path, 'the format version is missing', NEW_AGENT);
  if (form <= CHECKPOINT_FORM) return { form, entries, unreadable };
  const reason = `its format version is ${form}, but this version of mete supports up to ${CHECKPOINT_FORM}`;
  throw refusal('CHECKPOINT_TOO_NEW', path, reason, OTHER_VERSION);
}

/**
 * Opens the store in a directory, which must exist and be locked by this process. Throws MeteError CHECKPOINT_CORRUPT,
 * CHECKPOINT_TOO_NEW, CHECKPOINT_FAILED; ALREADY_EXISTS if another process has it open.
 */
export async function openAgentStore(directory: string): Promise<AgentStore> {
  const path = join(directory, AGENT_STORE_FILE);
  if (!existsSync(path)) await create(path);
  const content = readAll(path);
  const database = openDatabase(path);
  let hasFailed = false;
  return {
    path,
    ...content,
    async commit(writes) {
      const isRetry = hasFailed;
      hasFailed = true;
      await commit(path, database, writes, isRetry);
      hasFailed = false;
    },
    close: () => database.close(),
  };
}

/** Merges writes to one change for each key; later writes replace earlier ones. */
function coalesce(database: Database, writes: readonly CheckpointWrite[]): Map<string, Buffer | null> {
  const changes = new Map<string, Buffer | null>();
  for (const { key, record } of writes) {
    if (!key.endsWith('/')) {
      changes.set(key, record === null ? null : seal(record));
      continue;
    }
    for (const known of changes.keys()) if (known.startsWith(key)) changes.set(known, null);
    for (const known of database.getKeys({ start: key, end: key + LAST })) changes.set(known, null);
  }
  return changes;
}

/**
 * A failed write may corrupt the memory of lmdb, whose buffer for the error's text is too small. So where space may be
 * lacking, another file is written first. Throws file system errors.
 */
function requireSpace(path: string, values: Iterable<Buffer | null>, isRetry: boolean): void {
  const bytes = [...values].reduce((sum, value) => sum + 2 * (value?.length ?? 0), COMMIT_BYTES);
  if (!isRetry && diskSpace(path).freeBytes >= bytes) return;

  const probe = `${path}-probe`;
  try {
    writeFileSync(probe, randomBytes(bytes));
  } finally {
    rmSync(probe, { force: true });
  }
}

async function commit(
  path: string,
  database: Database,
  writes: readonly CheckpointWrite[],
  isRetry = false,
): Promise<void> {
  try {
    const changes = coalesce(database, writes);
    requireSpace(path, changes.values(), isRetry);
    await database.batch(() => {
      for (const [key, value] of changes) void (value === null ? database.remove(key) : database.put(key, value));
    });
  } catch (error) {
    const cause = withDiskCode(await causeOf(error), path);
    const hint = 'check the disk for free space and errors, then restart the agent';
    throw refusal('CHECKPOINT_FAILED', path, `cannot write the file: ${cause.message}`, hint, cause);
  }
}

/** The codes of lmdb are numbers, and it reports a partial write as EIO. */
function withDiskCode(error: Error & { readonly code?: unknown }, path: string): Error {
  const { ENOSPC, EDQUOT, EIO } = system.errno;
  const { code, message } = error;
  const isFull = code === ENOSPC || code === EDQUOT || (code === EIO && diskSpace(path).freeBytes < MIB);
  return isFull ? Object.assign(new Error(message), { code: 'ENOSPC' }) : error;
}

/** The cause of a failed commit. lmdb has it in a promise that rejects. */
async function causeOf(error: unknown): Promise<Error> {
  const { commitError } = error as Error & { commitError?: Promise<unknown> };
  try {
    await commitError;
    return error as Error;
  } catch (cause) {
    return cause as Error;
  }
}
