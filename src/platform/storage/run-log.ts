/**
 * The append-only log of an agent's tasks: the part of its checkpoint that changes with every task. Each commit is
 * appended; the file is compacted when most of it is outdated.
 *
 * A commit returns when the kernel has the data, so it survives a crash of the process; this takes a hundredth of the
 * time of an fsync. The file is synced `FLUSH_MS` later, so a power failure loses no more than that. The agent of Mesos
 * does not wait for the disk here either: after a reboot none of these tasks is running.
 *
 * Format: `MAGIC`, then batches: length of the body, its checksum, the checksum of these two, the body. A body has
 * entries: length of the value (`REMOVED`: no value), length of the key, the key, the value, which is a record of
 * protocol/stored/checkpoint.ts. An incomplete batch at the end was being written when the agent crashed: no action
 * depended on it, and it is ignored.
 *
 * On a full disk a commit fails, but the log stays usable: compaction is put off, and an incomplete batch is completed first.
 */
import { Buffer } from 'node:buffer';
import { readFileSync, readSync, writeSync } from 'node:fs';
import { type FileHandle, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { MeteError } from '../../base/errors.js';
import { type CheckpointRecord, decodeCheckpoint, encodeCheckpoint } from '../../protocol/stored/checkpoint.js';
import { isDiskFull } from '../system/disk-space.js';
import { type CheckpointWrite, refusal } from './agent-store.js';
import { flushData, flushDirectory } from './flush-file.js';
import { LiveRecords } from './live-records.js';

const NAME = 'mete runs ';
const OTHER_VERSION = 'use the version of mete that wrote it, or a newer one';
const MAGIC = Buffer.from(`${NAME}1\n`, 'latin1');
const HEAD_BYTES = 12;
const ENTRY_BYTES = 6;
const REMOVED = 0xffff_ffff;
/** Maximum UTF-8 bytes of a UTF-16 code unit. */
const CHARACTER_BYTES = 3;

/** The file is compacted when it has grown by this and by twice its live data. */
const HISTORY_BYTES = 8 << 20;
/** Delay before appended data is synced to disk. */
const FLUSH_MS = 500;

/** Applies the entries of a body at a position of the file. */
function applyBody(live: LiveRecords, bytes: Buffer, start: number, end: number): void {
  for (let at = start; at < end;) {
    const length = bytes.readUInt32LE(at);
    const keyEnd = at + ENTRY_BYTES + bytes.readUInt16LE(at + 4);
    const key = bytes.toString('utf8', at + ENTRY_BYTES, keyEnd);
    if (length === REMOVED) live.remove(key);
    else live.set(key, keyEnd, length);
    at = length === REMOVED ? keyEnd : keyEnd + length;
  }
}

/** The result of reading a file. */
interface Content {
  readonly live: LiveRecords;
  readonly bytes: Buffer;
  /** Skipped parts and the reasons. */
  readonly damage: string[];
  /** The end of the last complete batch. */
  end: number;
}

/** `upToDamage`: also skips everything after the first corruption, so that the result is a consistent earlier state. */
function replay(path: string, upToDamage: boolean): Content {
  const bytes = readIfThere(path);
  const content: Content = { live: new LiveRecords(), bytes: bytes ?? MAGIC, damage: [], end: MAGIC.length };
  if (bytes === null) content.damage.push(`${path}: file missing`);
  else if (bytes.subarray(0, MAGIC.length).equals(MAGIC)) replayBatches(path, content, upToDamage);
  else if (bytes.toString('latin1', 0, NAME.length) === NAME) {
    throw refusal('CHECKPOINT_TOO_NEW', path, 'its format is not supported', OTHER_VERSION);
  } else content.damage.push(`${path}: invalid file header`);
  return content;
}

function replayBatches(path: string, content: Content, upToDamage: boolean): void {
  const { live, bytes, damage } = content;
  for (let at = MAGIC.length; at + HEAD_BYTES <= bytes.length;) {
    const start = at + HEAD_BYTES;
    if (crc32(bytes.subarray(at, at + 8)) !== bytes.readUInt32LE(at + 8)) {
      damage.push(`${path}: corrupted from byte ${at} on`);
      return;
    }
    const end = start + bytes.readUInt32LE(at);
    if (end > bytes.length) return;
    if (crc32(bytes.subarray(start, end)) === bytes.readUInt32LE(at + 4)) applyBody(live, bytes, start, end);
    else {
      damage.push(`${path}: checksum mismatch in bytes ${start} to ${end}`);
      if (upToDamage) return;
    }
    at = end;
    content.end = end;
  }
}

function readIfThere(path: string): Buffer | null {
  try {
    return readFileSync(path);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;
    const hint = 'make the file readable and writable for the user of the agent';
    throw refusal('CHECKPOINT_FAILED', path, `cannot access the file: ${(cause as Error).message}`, hint, cause);
  }
}

function readAt(file: number, at: number, length: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(length);
  readSync(file, bytes, 0, length, at);
  return bytes;
}

/** Encodes batches in a reused buffer. */
class Batches {
  private bytes = Buffer.allocUnsafe(1 << 16);
  private start = 0;
  private end = 0;

  clear(): void {
    this.end = 0;
  }

  raw(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.bytes.set(bytes, this.end);
    this.end += bytes.length;
  }

  begin(): void {
    this.reserve(HEAD_BYTES);
    this.start = this.end;
    this.end += HEAD_BYTES;
  }

  /** Returns the position of the value. */
  entry(key: string, value: Uint8Array | null): number {
    this.reserve(ENTRY_BYTES + key.length * CHARACTER_BYTES);
    const keyLength = this.bytes.write(key, this.end + ENTRY_BYTES, 'utf8');
    this.bytes.writeUInt32LE(value === null ? REMOVED : value.length, this.end);
    this.bytes.writeUInt16LE(keyLength, this.end + 4);
    const at = (this.end += ENTRY_BYTES + keyLength);
    if (value !== null) this.raw(value);
    return at;
  }

  finish(): void {
    const { bytes, start, end } = this;
    bytes.writeUInt32LE(end - start - HEAD_BYTES, start);
    bytes.writeUInt32LE(crc32(bytes.subarray(start + HEAD_BYTES, end)), start + 4);
    bytes.writeUInt32LE(crc32(bytes.subarray(start, start + 8)), start + 8);
  }

  written(): Buffer {
    return this.bytes.subarray(0, this.end);
  }

  private reserve(more: number): void {
    if (this.end + more <= this.bytes.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.end + more));
    larger.set(this.written());
    this.bytes = larger;
  }
}

export class RunLog {
  private readonly batches = new Batches();
  /** Content of the file, until the first commit rewrites it. */
  private found: Content | null = null;
  private isCutAtDamage = false;
  private file: FileHandle | null = null;
  /** Live records in `file`. */
  private live = new LiveRecords();
  private size = 0;
  private limit = 0;
  private flush: NodeJS.Timeout | null = null;
  /** The latest flush; its file stays open until it has ended. */
  private flushing: Promise<void> | null = null;
  private compaction: Promise<void> | null = null;
  private failure: unknown = null;
  /** The rest of a batch for which the disk had no space. */
  private unwritten: Buffer | null = null;

  /** `onStep` is called before each step of a commit; tests stop there. `makeRoom` frees space on a full disk, if it can. */
  constructor(
    private readonly path: string,
    private readonly onStep?: (step: string) => void,
    private readonly makeRoom: (bytes: number) => boolean = () => false,
  ) {}

  /**
   * Reads the records, before the first commit. `damage` lists the skipped parts; with `upToDamage` everything after
   * the first one is skipped too. Throws MeteError CHECKPOINT_TOO_NEW, CHECKPOINT_FAILED.
   */
  read({ upToDamage = false } = {}): { entries: [key: string, record: CheckpointRecord][]; damage: string[] } {
    this.isCutAtDamage = upToDamage;
    const { live, bytes, damage } = (this.found = replay(this.path, upToDamage));
    const entries: [string, CheckpointRecord][] = [];
    for (const positions of live.values()) {
      for (const { key, at, length } of positions) {
        try {
          entries.push([key, decodeCheckpoint(bytes.subarray(at, at + length))]);
        } catch (error) {
          if (!(error instanceof MeteError)) throw error;
          damage.push(`${key}: ${error.reason}`);
        }
      }
    }
    return { entries, damage };
  }

  /**
   * Writes atomically. Returns null when done, or a promise during a compaction. Throws, or rejects with, MeteError
   * CHECKPOINT_FAILED. If its cause is a full disk, repeat the writes in the next commit.
   */
  commit(writes: readonly CheckpointWrite[]): Promise<void> | null {
    const { file, compaction } = this;
    if (compaction !== null) return compaction.then(() => this.commit(writes) ?? undefined);
    // After a failed flush, the file may lack confirmed data, also once the disk has space.
    if (this.failure !== null) throw this.failed(new Error((this.failure as Error).message));
    if (this.unwritten !== null) this.write(this.unwritten);
    if (file === null || this.size > this.limit) {
      return (this.compaction = this.compact(writes).finally(() => (this.compaction = null)));
    }

    this.append(writes);
    return null;
  }

  private append(writes: readonly CheckpointWrite[]): void {
    const { batches } = this;
    batches.clear();
    this.add(writes, this.size);
    this.onStep?.('append to the log');
    this.write(batches.written());
  }

  private write(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      try {
        const written = writeSync(this.file!.fd, bytes, at);
        at += written;
        this.size += written;
      } catch (cause) {
        if (!isDiskFull(cause)) this.failure = cause;
        else if (this.makeRoom(bytes.length - at)) continue;

        this.unwritten = Buffer.from(bytes.subarray(at));
        throw this.failed(cause);
      }
    }

    this.unwritten = null;
    this.flushLater();
  }

  async close(): Promise<void> {
    // Its commit reports a failure.
    await this.compaction?.catch(() => undefined);
    await this.flushing;
    if (this.flush !== null) {
      clearTimeout(this.flush);
      await this.flushNow();
    }
    await this.file?.close();
    this.file = null;
  }

  private flushLater(): void {
    this.flush ??= setTimeout(() => void (this.flushing = this.flushNow()), FLUSH_MS).unref();
  }

  /** One sync at a time: a hanging disk must not block all threads of the pool. */
  private async flushNow(): Promise<void> {
    const { size } = this;
    try {
      if (this.file !== null) await flushData(this.file);
    } catch (error) {
      this.failure = error;
    }
    this.flush = null;
    if (this.size !== size && this.file !== null) this.flushLater();
  }

  /** Appends a batch to the buffer, which will be written at position `from` of the file. */
  private add(writes: readonly CheckpointWrite[], from: number): void {
    const { batches, live } = this;
    batches.begin();
    for (const { key, record } of writes) {
      const value = record === null ? null : encodeCheckpoint(record);
      const at = from + batches.entry(key, value);
      if (value === null) live.remove(key);
      else live.set(key, at, value.length);
    }
    batches.finish();
  }

  /** Appends all live records to the buffer, one batch for each task. */
  private copyLive(valueAt: (at: number, length: number) => Uint8Array): void {
    const { batches, live } = this;
    for (const positions of live.values()) {
      batches.begin();
      for (const position of positions) {
        position.at = batches.entry(position.key, valueAt(position.at, position.length));
      }
      batches.finish();
    }
  }

  /** Writes a new file with the live records and the new writes, and replaces the old one when it is on disk. */
  private async compact(writes: readonly CheckpointWrite[]): Promise<void> {
    const { batches, path, file: old } = this;
    batches.clear();
    batches.raw(MAGIC);
    if (old === null) {
      const { live, bytes: before } = this.found ?? replay(path, this.isCutAtDamage);
      this.found = null;
      this.live = live;
      this.copyLive((at, length) => before.subarray(at, at + length));
    } else {
      this.copyLive((at, length) => readAt(old.fd, at, length));
    }
    this.add(writes, 0);
    try {
      this.file = await this.replaceFile(batches.written());
      await this.flushing;
      await old?.close();
    } catch (cause) {
      if (!isDiskFull(cause)) this.failure = cause;
      else if (await this.reopen()) return this.append(writes);

      throw this.failed(cause);
    }
    this.size = batches.written().length;
    this.limit = HISTORY_BYTES + 3 * this.size;
  }

  /** Continues the existing file after a failed compaction. False if it is corrupted, so that it must be replaced. */
  private async reopen(): Promise<boolean> {
    const { path, file: old } = this;
    this.file = null;
    await this.flushing;
    await old?.close();

    const { live, damage, end } = replay(path, this.isCutAtDamage);
    if (damage.length > 0) return false;

    const file = await open(path, 'a+');
    await file.truncate(end);
    this.file = file;
    this.live = live;
    this.size = end;
    this.limit = HISTORY_BYTES + end;
    return true;
  }

  /** Resolves when the data and the new file name are on disk. */
  private async replaceFile(bytes: Uint8Array): Promise<FileHandle> {
    const fresh = `${this.path}.new`;
    this.onStep?.('write a new log');
    const file = await open(fresh, 'w+', 0o600);
    try {
      await file.writeFile(bytes);
      await flushData(file);
      this.onStep?.('replace the log');
      await rename(fresh, this.path);
      await flushDirectory(dirname(this.path));
      return file;
    } catch (error) {
      await file.close();
      await rm(fresh, { force: true });
      throw error;
    }
  }

  private failed(cause: unknown): MeteError {
    const hint = 'check the disk for free space and errors, then restart the agent';
    return refusal('CHECKPOINT_FAILED', this.path, `cannot write the file: ${(cause as Error).message}`, hint, cause);
  }
}
