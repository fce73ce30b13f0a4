/**
 * Blocks: the unit in which records are written, checked and read. Numbers are little-endian.
 *
 *     header   mark u32, CRC-32 of the rest u32, bytes u32, records u32, bytes of the tables u32, flags u32,
 *              first start f64, first end f64, last end f64
 *     rows     start f64, end f64, tasks u32, then as u16: owner, agent, amounts, state, reason, message (indices into
 *              the tables), lengths of id and name in UTF-16 units, flags (the high byte is the exit code or signal)
 *     tables   two lines of JSON; the second has the agents
 *     texts    the ids and names of all rows, in UTF-8
 *
 * A block depends on no other, so a corrupted one costs only its own records.
 */
import { crc32 } from 'node:zlib';
import { type CommandExit, NO_EXIT } from '../../../protocol/messages/command-exit.js';
import type { TaskState } from '../../../protocol/messages/task.js';
import { migrateExit, migrateOwner } from '../../../protocol/stored/migrations/history.js';
import type { Quantities } from '../../../resources/quantities.js';
import { type Gap, type HistoryRecord, memoized, type Owner, type Place } from './record.js';

/** Not valid in UTF-8, so no text contains it. */
const MARK = Buffer.from([0xff, 0x4d, 0x48, 0xfe]);
const HEADER_BYTES = 48;
const ROW_BYTES = 38;

/** With three texts for each, indices fit 16 bits. */
const MAX_RECORDS = 16_384;

/** Records that are read without a pause. */
const PORTION = 512;

/** Flags of blocks and rows. */
const LOST = 1;
const GAPS = 2;

/** Flags of rows only. Releases until 0.7.0 also set 32, which is ignored. */
const HAS_EXIT_CODE = 4;
const HAS_SIGNAL = 8;
const HAS_NO_EXIT = 16;

function exitFlags({ exitCode, signal }: CommandExit): number {
  const value = signal ?? exitCode;
  // Executors of users may report numbers that no process has.
  if (value === undefined || value < 0 || value > 0xff) return HAS_NO_EXIT;
  return (value << 8) | (signal === undefined ? HAS_EXIT_CODE : HAS_SIGNAL);
}

function rowFlags({ isLost, exit }: HistoryRecord): number {
  return (isLost ? LOST : 0) | exitFlags(exit);
}

interface Tables {
  readonly owners: readonly Owner[];
  readonly amounts: readonly (readonly (readonly [name: string, milli: number])[])[];
  readonly texts: readonly string[];
  readonly gaps: readonly Gap[];
}

/** The times of some records. Without records it is `NO_TIMES`. */
export interface Times {
  readonly firstStartMs: number;
  readonly firstEndMs: number;
  readonly lastEndMs: number;
}

export const NO_TIMES: Times = { firstStartMs: Infinity, firstEndMs: Infinity, lastEndMs: -Infinity };

export function joinTimes(a: Times, b: Times): Times {
  return {
    firstStartMs: Math.min(a.firstStartMs, b.firstStartMs),
    firstEndMs: Math.min(a.firstEndMs, b.firstEndMs),
    lastEndMs: Math.max(a.lastEndMs, b.lastEndMs),
  };
}

const viewOf = (bytes: Buffer): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

const agentText = memoized(({ id, hostname, port }: Place) => JSON.stringify({ id, hostname, port }));

/** Numbers distinct values, and estimates their size in JSON. */
class Table<T> {
  readonly indices = new Map<T, number>();
  bytes = 0;
  private last: T | undefined;
  private lastIndex = 0;

  constructor(private readonly bytesOf: (value: T) => number) {}

  indexOf(value: T): number {
    if (value === this.last) return this.lastIndex;
    let index = this.indices.get(value);
    if (index === undefined) {
      this.indices.set(value, (index = this.indices.size));
      this.bytes += this.bytesOf(value);
    }
    this.last = value;
    return (this.lastIndex = index);
  }

  take(): T[] {
    const values = [...this.indices.keys()];
    this.indices.clear();
    this.last = undefined;
    this.bytes = 0;
    return values;
  }
}

export class BlockWriter {
  private readonly rows = Buffer.allocUnsafe(MAX_RECORDS * ROW_BYTES);
  private readonly view = viewOf(this.rows);
  private readonly owners = new Table<Owner>((owner) => JSON.stringify(owner).length);
  private readonly agents = new Table<Place>((agent) => agentText(agent).length);
  private readonly amounts = new Table<Quantities>(({ size }) => 20 * size);
  private readonly texts = new Table<string>(({ length }) => 3 + length);
  private readonly gaps: Gap[] = [];
  private readonly names: string[] = [];
  private nameLength = 0;
  private count = 0;

  /** `targetBytes`: the approximate size of a full block. */
  constructor(private readonly targetBytes: number) {}

  get isEmpty(): boolean {
    return this.count === 0 && this.gaps.length === 0;
  }

  get isFull(): boolean {
    const tables = this.owners.bytes + this.agents.bytes + this.amounts.bytes + this.texts.bytes;
    return this.count === MAX_RECORDS || this.count * ROW_BYTES + this.nameLength + tables >= this.targetBytes;
  }

  /** REQUIRES: the block is not full. */
  add(record: HistoryRecord): void {
    const { view, texts } = this;
    const { id, name, reason, message } = record;
    const at = this.count++ * ROW_BYTES;
    view.setFloat64(at, record.startMs, true);
    view.setFloat64(at + 8, record.endMs, true);
    view.setUint32(at + 16, record.tasks, true);
    view.setUint16(at + 20, this.owners.indexOf(record.owner), true);
    view.setUint16(at + 22, this.agents.indexOf(record.agent), true);
    view.setUint16(at + 24, this.amounts.indexOf(record.amounts), true);
    view.setUint16(at + 26, texts.indexOf(record.state) + 1, true);
    view.setUint16(at + 28, reason === '' ? 0 : texts.indexOf(reason) + 1, true);
    view.setUint16(at + 30, message === '' ? 0 : texts.indexOf(message) + 1, true);
    view.setUint16(at + 32, id.length, true);
    view.setUint16(at + 34, name.length, true);
    view.setUint16(at + 36, rowFlags(record), true);
    this.names.push(id, name);
    this.nameLength += id.length + name.length;
  }

  addGap(gap: Gap): void {
    this.gaps.push(gap);
  }

  /** Returns the block, and begins the next one. */
  seal(): Block {
    const tables: Tables = {
      owners: this.owners.take(),
      amounts: this.amounts.take().map((amounts) => [...amounts]),
      texts: ['', ...this.texts.take()],
      gaps: this.gaps.splice(0),
    };
    const agents = this.agents.take().map(agentText).join();
    const json = Buffer.from(`${JSON.stringify(tables)}\n[${agents}]`);
    const rows = this.rows.subarray(0, this.count * ROW_BYTES);
    const names = Buffer.from(this.names.splice(0).join(''));
    const bytes = Buffer.concat([MARK, Buffer.alloc(HEADER_BYTES - MARK.length), rows, json, names]);
    bytes.writeUInt32LE(bytes.length, 8);
    bytes.writeUInt32LE(this.count, 12);
    bytes.writeUInt32LE(json.length, 16);
    this.describeRows(bytes, tables.gaps.length > 0 ? GAPS : 0);
    bytes.writeUInt32LE(crc32(bytes.subarray(8)), 4);
    this.count = this.nameLength = 0;
    return new Block(bytes);
  }

  private describeRows(header: Buffer, givenFlags: number): void {
    const { view } = this;
    let { firstStartMs, firstEndMs, lastEndMs } = NO_TIMES;
    let flags = givenFlags;
    for (let at = 0; at < this.count * ROW_BYTES; at += ROW_BYTES) {
      const endMs = view.getFloat64(at + 8, true);
      firstStartMs = Math.min(firstStartMs, view.getFloat64(at, true));
      firstEndMs = Math.min(firstEndMs, endMs);
      lastEndMs = Math.max(lastEndMs, endMs);
      flags |= view.getUint16(at + 36, true) & LOST;
    }
    header.writeUInt32LE(flags, 20);
    header.writeDoubleLE(firstStartMs, 24);
    header.writeDoubleLE(firstEndMs, 32);
    header.writeDoubleLE(lastEndMs, 40);
  }
}

export class Block implements Times {
  readonly firstStartMs: number;
  readonly firstEndMs: number;
  readonly lastEndMs: number;

  constructor(readonly bytes: Buffer) {
    this.firstStartMs = bytes.readDoubleLE(24);
    this.firstEndMs = bytes.readDoubleLE(32);
    this.lastEndMs = bytes.readDoubleLE(40);
  }

  get hasLost(): boolean {
    return (this.bytes.readUInt32LE(20) & LOST) !== 0;
  }

  get gaps(): readonly Gap[] {
    return (this.bytes.readUInt32LE(20) & GAPS) === 0 ? [] : partsOf(this.bytes).tables.gaps;
  }

  /** Visits the records, and yields after each portion. A record is valid only during the call; see `copyOf`. */
  *visit(visitor: Visitor): Generator<void> {
    const cursor = new Cursor(partsOf(this.bytes));
    while (visitPortion(cursor, visitor)) yield;
  }

  /** The same without pauses. */
  forEach(visitor: Visitor): void {
    Array.from(this.visit(visitor));
  }
}

export type Visitor = (record: HistoryRecord) => void;

/** Returns whether there may be more. */
function visitPortion(cursor: Cursor, visitor: Visitor): boolean {
  for (let count = 0; count < PORTION; count++) {
    if (!cursor.advance()) return false;
    visitor(cursor);
  }
  return true;
}

interface Parts {
  readonly rows: DataView;
  readonly tables: Tables;
  readonly agents: Buffer;
  readonly names: Buffer;
}

function partsOf(bytes: Buffer): Parts {
  const tablesAt = HEADER_BYTES + bytes.readUInt32LE(12) * ROW_BYTES;
  const namesAt = tablesAt + bytes.readUInt32LE(16);
  const agentsAt = bytes.indexOf('\n', tablesAt);
  const tables = JSON.parse(bytes.toString('utf8', tablesAt, agentsAt)) as Tables;
  return {
    rows: viewOf(bytes.subarray(HEADER_BYTES, tablesAt)),
    tables: { ...tables, owners: tables.owners.map(migrateOwner) },
    agents: bytes.subarray(agentsAt, namesAt),
    names: bytes.subarray(namesAt),
  };
}

/** Decodes only what is read: most queries need no agents, ids and names. */
class Cursor implements HistoryRecord {
  private readonly rows: DataView;
  private readonly tables: Tables;
  private readonly quantities: readonly Quantities[];
  private agents: Place[] | Buffer;
  private names: string | Buffer;
  private at = -ROW_BYTES;
  private idAt = 0;

  constructor({ rows, tables, agents, names }: Parts) {
    this.rows = rows;
    this.tables = tables;
    this.agents = agents;
    this.names = names;
    this.quantities = tables.amounts.map((entries) => new Map(entries));
  }

  advance(): boolean {
    if (this.at >= 0) this.idAt += this.word(32) + this.word(34);
    this.at += ROW_BYTES;
    return this.at < this.rows.byteLength;
  }

  private word(offset: number): number {
    return this.rows.getUint16(this.at + offset, true);
  }

  private text(from: number, length: number): string {
    if (typeof this.names !== 'string') this.names = this.names.toString();
    return this.names.slice(from, from + length);
  }

  get startMs(): number {
    return this.rows.getFloat64(this.at, true);
  }

  get endMs(): number {
    return this.rows.getFloat64(this.at + 8, true);
  }

  get tasks(): number {
    return this.rows.getUint32(this.at + 16, true);
  }

  get owner(): Owner {
    return this.tables.owners[this.word(20)]!;
  }

  get agent(): Place {
    if (!Array.isArray(this.agents)) this.agents = JSON.parse(this.agents.toString()) as Place[];
    return this.agents[this.word(22)]!;
  }

  get amounts(): Quantities {
    return this.quantities[this.word(24)]!;
  }

  get state(): TaskState {
    return this.tables.texts[this.word(26)] as TaskState;
  }

  get reason(): string {
    return this.tables.texts[this.word(28)]!;
  }

  get message(): string {
    return this.tables.texts[this.word(30)]!;
  }

  get exit(): CommandExit {
    const flags = this.word(36);
    if ((flags & HAS_EXIT_CODE) !== 0) return { exitCode: flags >> 8 };
    if ((flags & HAS_SIGNAL) !== 0) return { signal: flags >> 8 };
    if ((flags & HAS_NO_EXIT) !== 0) return NO_EXIT;
    return migrateExit(this.state, this.message);
  }

  get id(): string {
    return this.text(this.idAt, this.word(32));
  }

  get name(): string {
    return this.text(this.idAt + this.word(32), this.word(34));
  }

  get isLost(): boolean {
    return (this.word(36) & LOST) !== 0;
  }
}

/** Whether these bytes are the beginning of a block, as a crash leaves it, and not a whole one with a wrong length. */
function isTorn(rest: Buffer): boolean {
  if (rest.length < HEADER_BYTES) return MARK.subarray(0, rest.length).equals(rest.subarray(0, MARK.length));
  if (rest.indexOf(MARK) !== 0) return false;
  const whole = Buffer.from(rest);
  whole.writeUInt32LE(rest.length, 8);
  return rest.readUInt32LE(8) > rest.length && crc32(whole.subarray(8)) !== rest.readUInt32LE(4);
}

/** The blocks in the bytes of a file, in order; null for corrupted bytes. A torn last block is ignored. */
export function* blocksIn(file: Buffer): Generator<Block | null> {
  let expectedAt = 0;
  for (let at = file.indexOf(MARK); at >= 0 && at + HEADER_BYTES <= file.length;) {
    const length = file.readUInt32LE(at + 8);
    const bytes = file.subarray(at, at + length);
    if (length >= HEADER_BYTES && bytes.length === length && crc32(bytes.subarray(8)) === bytes.readUInt32LE(4)) {
      if (at > expectedAt) yield null;
      yield new Block(bytes);
      expectedAt = at + length;
    }
    at = file.indexOf(MARK, Math.max(at + 1, expectedAt));
  }
  if (!isTorn(file.subarray(expectedAt))) yield null;
}
