/**
 * Reads and validates the operands of operations (see `opcodes.ts`). Twin of native/core/operands.
 *
 * Every operand is validated, so an invalid program cannot corrupt memory. It causes a RangeError that names the
 * operation and its position. Numbers must be finite and at most 2^63 in magnitude, so that no sum of them becomes
 * infinite or NaN. Only limits may be infinite.
 */
import type { Cycle } from './cycle.js';
import { LotFlag, SAME_VALUE } from './opcodes.js';
import { LOT_HEAD } from './packed-lots.js';
import { StagedReturns } from './staged-returns.js';
import type { EngineTables } from './tables.js';

const MAX_ID = 1 << 24;
const FRESH_IDS = 4096;
const MAX_NUMBER = 2 ** 63;

/** Reads the operands of one operation and executes it. */
export type Handler = (program: Operands) => void;

/** Handlers by opcode. */
export type Handlers = readonly (readonly [opcode: number, handler: Handler])[];

export class Operands {
  private at = 0;
  private opAt = 0;
  private end = 0;
  /** The position of the lots of the program's last value. The end is 0 before its first value. */
  private valueBegin = 0;
  private valueEnd = 0;
  private ops: Float64Array = new Float64Array(0);
  /** What the program has staged for its next RELEASE. */
  readonly returns: StagedReturns;

  constructor(
    readonly tables: EngineTables,
    readonly cycle: Cycle,
    readonly kinds: number,
  ) {
    this.returns = new StagedReturns(tables);
  }

  /** Begins a program of `length` numbers. */
  start(ops: Float64Array, length: number): void {
    this.ops = ops;
    this.at = 0;
    this.end = length;
    this.valueEnd = 0;
  }

  get atEnd(): boolean {
    return this.at >= this.end;
  }

  /** Reads the code of the next operation. REQUIRES: the program has not ended. */
  opcode(): number {
    this.opAt = this.at;
    return this.ops[this.at++]!;
  }

  fail(reason: string): never {
    throw new RangeError(`operation ${this.ops[this.opAt]!} at ${this.opAt} ${reason}`);
  }

  private next(): number {
    if (this.at >= this.end) this.fail('is cut off');
    return this.ops[this.at++]!;
  }

  number(): number {
    const value = this.next();
    if (!(Math.abs(value) <= MAX_NUMBER)) this.fail(`has a bad operand ${value}`);
    return value;
  }

  weight(): number {
    const weight = this.number();
    if (!(weight > 0)) this.fail(`has a bad weight ${weight}`);
    return weight;
  }

  positive(): number {
    const value = this.number();
    if (!(value > 0)) this.fail(`has a bad amount ${value}`);
    return value;
  }

  /** Reads an integer in [low, high). */
  integer(low: number, high: number): number {
    const value = this.next();
    if (!(value >= low && value < high) || Math.floor(value) !== value) this.fail(`has a bad operand ${value}`);
    return value;
  }

  id(): number {
    return this.integer(0, MAX_ID);
  }

  /** Reads an id, or -1. */
  idOrNone(): number {
    return this.integer(-1, MAX_ID);
  }

  /** Reads the number of items that follow. */
  count(): number {
    return this.integer(0, MAX_ID);
  }

  /** Reads a number of copies. A negative number removes copies. */
  copies(): number {
    return this.integer(-MAX_ID, MAX_ID);
  }

  /** Reads an id that may be new. Ids must be dense, so an id far beyond the table's capacity is an error. */
  freshId(capacity: number): number {
    return this.integer(0, Math.min(MAX_ID, 2 * capacity + FRESH_IDS));
  }

  existing(exists: boolean, what: string): void {
    if (!exists) this.fail(`names an unknown ${what}`);
  }

  node(): number {
    const node = this.id();
    this.existing(this.tables.forest.exists(node), 'node');
    return node;
  }

  agent(): number {
    const agent = this.id();
    this.existing(this.tables.agents.exists(agent), 'agent');
    return agent;
  }

  role(): number {
    const role = this.id();
    this.existing(this.tables.roles.roleExists(role), 'role');
    return role;
  }

  client(): number {
    const client = this.id();
    this.existing(this.tables.roles.clientExists(client), 'client');
    return client;
  }

  refusal(): number {
    const refusal = this.id();
    this.existing(this.tables.refusals.exists(refusal), 'refusal');
    return refusal;
  }

  /** Reads a vector of `kinds` numbers and returns its position. */
  vector(): number {
    return this.checkedVector(MAX_NUMBER);
  }

  /** Like `vector`, but also accepts Infinity, which stands for no limit. */
  limits(): number {
    return this.checkedVector(Infinity);
  }

  private checkedVector(high: number): number {
    const start = this.at;
    if (start + this.kinds > this.end) this.fail('is cut off');
    for (let k = 0; k < this.kinds; k++) {
      const value = this.ops[start + k]!;
      if (!(value >= -MAX_NUMBER && value <= high)) this.fail(`has a bad amount ${value}`);
    }
    this.at = start + this.kinds;
    return start;
  }

  /** Reads a value into the store. The caller gets a reference, and must drop it even if a later check fails. */
  value(): number {
    const length = this.integer(this.valueEnd > 0 ? SAME_VALUE : 0, MAX_ID);
    if (length !== SAME_VALUE) this.checkValue(length);
    return this.tables.values.make(this.ops, this.valueBegin, this.valueEnd);
  }

  /** Validates and skips the lots of a value, and remembers their position. */
  private checkValue(length: number): void {
    if (length > this.end - this.at) this.fail('is cut off');

    this.valueBegin = this.at;
    this.valueEnd = this.at + length;
    while (this.at < this.valueEnd) this.checkLot(this.valueEnd);
  }

  /**
   * Validates and skips one lot of a value that ends at `end`. The order of lots is not checked, because a wrong order
   * cannot corrupt memory.
   */
  private checkLot(end: number): void {
    const { list } = this.tables.values.descriptors;
    if (this.at + LOT_HEAD > end) this.fail('has a cut off lot');

    const { flags } = list[this.integer(0, list.length)]!;
    if ((flags & LotFlag.NON_SCALAR) !== 0) this.checkRanges(-this.integer(this.at + 1 - end, 0));
    else if ((flags & (LotFlag.INDIVISIBLE | LotFlag.SHARED)) !== 0) this.integer(1, MAX_ID);
    else this.positive();
  }

  private checkRanges(length: number): void {
    const { ops } = this;
    const end = this.at + length;
    let isValid = length % 2 === 0;
    let earliest = 0;
    for (let at = this.at; isValid && at < end; at += 2) {
      isValid = ops[at]! >= earliest && ops[at + 1]! >= ops[at]! && ops[at + 1]! <= Number.MAX_SAFE_INTEGER;
      earliest = ops[at + 1]! + 2;
    }

    if (!isValid) this.fail('has bad ranges');
    this.at = end;
  }

  get buffer(): Float64Array {
    return this.ops;
  }
}
