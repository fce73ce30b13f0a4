/** The input of the compiled decoders (read.ts): its position, its limits, and the steps that need no schema. */
import { FORBIDDEN_KEYS } from '../schema/shape.js';
import protobuf from './protobuf-package.js';

/** Maximum number of messages, items and entries in a body. */
const MAX_VALUES = 2_000_000;

/** Error for invalid bytes; the APIs convert it to MeteError. */
export class Unreadable extends Error {
  override name = 'Unreadable';
}

export class ProtobufReader {
  /** Decodes scalar values, and has the position. */
  readonly values: protobuf.Reader;
  /** Messages, items and entries so far. */
  private counted = 0;

  constructor(bytes: Uint8Array) {
    this.values = protobuf.Reader.create(bytes);
  }

  count(): void {
    if (++this.counted > MAX_VALUES) throw new Unreadable(`it has more than ${MAX_VALUES} values`);
  }

  /** Reads a length and returns the end of that value; `end` is that of its parent. */
  endOfValue(end: number): number {
    const { values } = this;
    const length = values.uint32();
    if (length > end - values.pos) throw new Unreadable('a message is longer than its parent');
    return values.pos + length;
  }

  /** Skips the value of an unknown field, or of one with another wire type. */
  skipField(tag: number): void {
    const wire = tag & 7;
    if (tag >>> 3 === 0) throw new Unreadable('a field has the number 0');
    if (wire === 3 || wire === 4) throw new Unreadable('groups are not supported');
    this.values.skipType(wire);
  }

  /** An unknown word (undefined) is counted, but not added. */
  addItem(list: unknown[], item: unknown, maxLength: number): void {
    if (item !== undefined) list.push(item);
    this.count();
    if (list.length > maxLength) throw new Unreadable(`a list has more than ${maxLength} items`);
  }

  setEntry(map: Record<string, unknown>, key: string, value: unknown): void {
    if (FORBIDDEN_KEYS.has(key)) throw new Unreadable(`${key} is not a name`);
    if (value === undefined) throw new Unreadable('an entry of a map has no value');
    map[key] = value;
  }

  /** Converts an integer of the library to a number: exact up to 2^53, the nearest double beyond. */
  toNumber(value: unknown): number {
    // The library returns -0 for an empty value.
    if (typeof value === 'number') return value + 0;

    const { low, high, unsigned } = value as { low: number; high: number; unsigned: boolean };
    return (unsigned ? high >>> 0 : high) * 2 ** 32 + (low >>> 0);
  }

  /** Reads nanoseconds as milliseconds; beyond 2^53 a double is exact only to the microsecond. */
  milliseconds(): number {
    const nanoseconds = this.toNumber(this.values.int64());
    return Number.isSafeInteger(nanoseconds) ? nanoseconds / 1e6 : Math.round(nanoseconds / 1e3) / 1e3;
  }
}
