/**
 * Repeated values, a delta encoding: in place of a field of a record, the byte 0xc1 stands for the value of that field
 * in the record with the same number that ended last before this one began. Frames with many similar messages are
 * mostly repetitions, so they are several times as short, and are written and read faster.
 *
 * A short frame must not stand for gigabytes, so the size of repeated values is limited.
 */
import { lengthOf } from './frame-scan.js';

export const REPEAT = 0xc1;

/** Maximum size of a repeated object or list, and of all repeated values in a frame, in bytes. */
export const MAX_REPEATED_BYTES = 1024;
export const MAX_REPEATED_FRAME_BYTES = 2 ** 24;

/** Maximum length of a repeated text; all texts and numbers count with this size. */
export const MAX_REPEATED_TEXT = 64;

/** Returns a frame with all repeated values written in full, and records as maps, for general decoders. */
export function withoutRepeats(bytes: Uint8Array): Uint8Array {
  if (!bytes.includes(REPEAT)) return bytes;
  try {
    return new Expansion(bytes).run();
  } catch (error) {
    // Invalid: the decoder reports it.
    if (error instanceof RangeError) return bytes;
    throw error;
  }
}

/** Where a value is in the written frame, and the number of values in it. */
interface Position {
  readonly start: number;
  readonly end: number;
  readonly count: number;
}

/** A record definition: its encoded field names, and the positions of the values of its last record. */
interface Definition {
  readonly names: readonly Uint8Array[];
  values: readonly Position[] | null;
}

const MAP_32 = 0xdf;
const MAX_BYTES = 2 ** 27;

class Expansion {
  private at = 0;
  private out: Uint8Array;
  private end = 0;
  /** Number of values so far, and how many of them are repeated. */
  private count = 0;
  private repeated = 0;
  private readonly definitions = new Map<number, Definition>();

  constructor(private readonly bytes: Uint8Array) {
    this.out = new Uint8Array(bytes.length * 4);
  }

  run(): Uint8Array {
    while (this.at < this.bytes.length) this.value();
    return this.out.subarray(0, this.end);
  }

  private value(): void {
    const { bytes, at } = this;
    const head = bytes[at]!;
    this.count++;
    if (head === 0xd4 && bytes[at + 1] === 0x72) return this.define(bytes[at + 2]!);
    const known = head >= 0x40 && head < 0x80 ? this.definitions.get(head) : undefined;
    if (known !== undefined) {
      this.at++;
      return this.record(known);
    }
    const start = this.at;
    const items = this.skipHeader();
    this.copy(bytes, start, this.at);
    for (let i = 0; i < items; i++) this.value();
  }

  /** Skips a value, of a list or map only the header; returns the number of values in it. */
  private skipHeader(): number {
    const { bytes, at } = this;
    if (at >= bytes.length) throw new RangeError('the frame is truncated');
    this.at += lengthOf(bytes, at);
    return itemsOf(bytes, at);
  }

  /** The names of a definition are followed by the values of the first record. */
  private define(id: number): void {
    this.at += 3;
    const names = Array.from({ length: this.skipHeader() }, () => {
      const start = this.at;
      this.skipHeader();
      return this.bytes.subarray(start, this.at);
    });
    const definition: Definition = { names, values: null };
    this.definitions.set(id, definition);
    this.record(definition);
  }

  private record(definition: Definition): void {
    const { names, values } = definition;
    const { length } = names;
    this.copy(new Uint8Array([MAP_32, length >>> 24, length >>> 16, length >>> 8, length]), 0, 5);
    definition.values = names.map((name, i) => {
      this.copy(name, 0, name.length);
      const { end: start, count } = this;
      const before = this.bytes[this.at] === REPEAT ? values?.[i] : undefined;
      if (before === undefined) this.value();
      else this.repeat(before);
      return { start, end: this.end, count: this.count - count };
    });
  }

  private repeat({ start, end, count }: Position): void {
    this.at++;
    this.count += count;
    this.repeated += count;
    // Each value takes at least a byte; in memory it takes many.
    if (this.repeated > MAX_REPEATED_FRAME_BYTES) throw new RangeError('the frame has too many repeated values');
    this.copy(this.out, start, end);
  }

  private copy(from: Uint8Array, start: number, end: number): void {
    if (end > from.length) throw new RangeError('the frame is truncated');
    const length = this.end + end - start;
    if (length > MAX_BYTES) throw new RangeError('the frame is too long');
    const { out } = this;
    if (length > out.length) {
      this.out = new Uint8Array(2 * length);
      this.out.set(out.subarray(0, this.end));
    }
    this.out.set(from.subarray(start, end), this.end);
    this.end = length;
  }
}

/** The number of values that follow the header of a list or map; 0 for other values. */
function itemsOf(bytes: Uint8Array, at: number): number {
  const head = bytes[at]!;
  if (head >= 0x80 && head < 0x90) return 2 * (head - 0x80);
  if (head >= 0x90 && head < 0xa0) return head - 0x90;
  if (head < 0xdc || head > 0xdf) return 0;
  const size = head % 2 === 0 ? 2 : 4;
  let length = 0;
  for (let i = at + 1; i <= at + size; i++) length = length * 256 + (bytes[i] ?? 0);
  if (length > bytes.length) throw new RangeError('the frame is truncated');
  return head < 0xde ? length : 2 * length;
}
