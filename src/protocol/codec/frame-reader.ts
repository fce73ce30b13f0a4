/**
 * Decodes msgpack in the canonical form of frame-writer.ts. Anything else, or invalid, throws `NOT_CANONICAL`; the
 * caller then decodes the frame again with the slower general decoder, which also reports errors.
 *
 * Recent short texts are cached, such as the ids of agents and frameworks: a cached string already has its hash, so map
 * lookups are faster, and it causes no garbage.
 */
import type { Fields } from '../../base/fields.js';
import { FORBIDDEN_KEYS, MAP_ENTRIES } from '../schema/shape.js';
import { asciiText } from './ascii-text.js';
import { MAX_REPEATED_BYTES, MAX_REPEATED_FRAME_BYTES, MAX_REPEATED_TEXT, REPEAT } from './repeats.js';

/** Thrown for frames that are not in canonical form. */
export const NOT_CANONICAL = new RangeError('the frame is not in canonical form');

const FIRST_ID = 0x40;
const IDS = 64;
/** Number of cached definitions for each schema. */
const KINDS = 64;

/** Cache of texts, one for each slot, with their bytes as 32-bit words. */
const SLOTS = 2 ** 15;
const SLOT_WORDS = 16;
const SLOT_BYTES = 4 * SLOT_WORDS;
/** A multiplicative hash constant. */
const SPREAD = 0x9e3779b1;

/** Bytes up to this length are copied one by one; longer ones in one call. */
const SHORT_BYTES = 64;

/** Number of frames with a kind of object after which it gets a decoder of its own. */
const FREQUENT = 100;

/** Decodes a value, or the fields of an object whose header was read. */
export type Read = (reader: FrameReader) => unknown;

/** A definition, the optional fields that its objects have, and their decoder. */
interface Kind {
  readonly definition: Uint8Array;
  readonly mask: number;
  read: Read;
  frames: number;
}

/** Field names of an object, in encoding order, and its decoders. */
export interface ReadSchema {
  readonly required: readonly string[];
  readonly optional: readonly string[];
  /** Returns the decoder for the fields of all objects. */
  readonly read: () => Read;
  /** Creates a decoder for objects with exactly these optional fields. */
  readonly readWith: (mask: number) => Read;
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function decode(utf8: Uint8Array): string {
  try {
    return decoder.decode(utf8);
  } catch {
    throw NOT_CANONICAL;
  }
}

/** Fewer texts are decoded faster one by one. */
const FEW_SLICES = 4;
/** Holds the bytes of `slices`. Longer lists are decoded one by one. */
const SLICED = new Uint8Array(65_536);

const NO_FIELDS: Fields = Object.freeze({});
const NOTHING = new Uint8Array(0);

/** Size of a pool, and the most that one value takes from it. */
const POOL_BYTES = 65_536;
const MAX_POOLED_BYTES = 4096;

export class FrameReader {
  /** The record id of the object whose header was read last. */
  slot = 0;
  /** For each record id the last complete object, to repeat its values, and the sizes of those with fields or items. */
  readonly lasts = new Array<Fields>(IDS).fill(NO_FIELDS);
  readonly sizes = Array.from({ length: IDS }, (): number[] => []);
  /** Size of the repeated values in this frame. */
  private repeatedBytes = 0;
  /** The latest short byte array of this frame. */
  private lastBytes: Uint8Array = NOTHING;
  private bytes: Uint8Array = new Uint8Array(0);
  private at = 0;
  /** The memory for `pooledCopy`, and how much of it is used. */
  private pool: Uint8Array = NOTHING;
  private pooled = 0;
  /** For each record id of this frame the schema (-1: none), the mask of optional fields, and the decoder. */
  private readonly schemas = new Int32Array(IDS).fill(-1);
  readonly masks = new Int32Array(IDS);
  private readonly reads: Read[] = new Array<Read>(IDS);
  /** The record ids in use are below it. */
  private slots = 0;
  private readonly kinds: (Kind[] | undefined)[] = [];
  private readonly double = new DataView(new ArrayBuffer(8));
  private readonly texts = new Array<string>(SLOTS).fill('');
  private readonly textLengths = new Uint8Array(SLOTS);
  private readonly textWords = new Int32Array(SLOTS * SLOT_WORDS);
  /** The current text as 32-bit words. */
  private readonly now = new Int32Array(SLOT_WORDS);

  /** `words`: interned texts of enumerations, returned as the same string objects. Both arguments may grow. */
  constructor(
    private readonly known: readonly ReadSchema[],
    private readonly words: ReadonlyMap<string, string>,
  ) {}

  begin(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.at = 0;
    this.repeatedBytes = 0;
    this.lastBytes = NOTHING;
    this.forgetRecords();
  }

  /** Most frames have few kinds of records, and `fill` is a slow call. */
  private forgetRecords(): void {
    for (let slot = 0; slot < this.slots; slot++) {
      this.schemas[slot] = -1;
      this.lasts[slot] = NO_FIELDS;
    }
    this.slots = 0;
  }

  /** Checks that the whole frame was read. */
  end(): void {
    const { length } = this.bytes;
    this.bytes = NOTHING;
    this.forgetRecords();
    if (this.at !== length) throw NOT_CANONICAL;
  }

  /** Reads the header of an object; returns the decoder of its fields. */
  object(schema: number): Read {
    const { bytes, at } = this;
    const head = bytes[at]!;
    if (head >= FIRST_ID && head < FIRST_ID + IDS) {
      const slot = head - FIRST_ID;
      if (this.schemas[slot] !== schema) throw NOT_CANONICAL;
      this.slot = slot;
      this.at = at + 1;
      return this.reads[slot]!;
    }
    const slot = bytes[at + 2]! - FIRST_ID;
    if (head !== 0xd4 || bytes[at + 1] !== 0x72 || !(slot >= 0 && slot < IDS)) throw NOT_CANONICAL;
    // Redefined within an object of its former kind, the id would repeat values of that kind.
    if (this.schemas[slot] !== -1) throw NOT_CANONICAL;
    this.at = at + 3;
    const { mask, read } = this.definition(schema);
    if (slot >= this.slots) this.slots = slot + 1;
    this.schemas[slot] = schema;
    this.masks[slot] = mask;
    this.reads[slot] = read;
    this.lasts[slot] = NO_FIELDS;
    this.slot = slot;
    return read;
  }

  /** Whether the next value is a repetition (repeats.ts). */
  isRepeated(): boolean {
    if (this.bytes[this.at] !== REPEAT) return false;
    this.at++;
    return true;
  }

  /** Size of the frame so far, with repeated values in full. */
  get size(): number {
    return this.at + this.repeatedBytes;
  }

  repeatedText(value: unknown): string {
    if (typeof value !== 'string' || value.length > MAX_REPEATED_TEXT) throw NOT_CANONICAL;
    this.countRepeated(MAX_REPEATED_TEXT);
    return value;
  }

  repeatedNumber(value: unknown): number {
    if (typeof value !== 'number') throw NOT_CANONICAL;
    this.countRepeated(MAX_REPEATED_TEXT);
    return value;
  }

  /** An object, list or map of this size. */
  repeatedValue(value: unknown, size: number | undefined): unknown {
    if (value === undefined || size === undefined || size > MAX_REPEATED_BYTES) throw NOT_CANONICAL;
    this.countRepeated(size);
    return value;
  }

  /** Counts bytes that the frame stands for, but does not contain. */
  countRepeated(size: number): void {
    this.repeatedBytes += size;
    if (this.repeatedBytes > MAX_REPEATED_FRAME_BYTES) throw NOT_CANONICAL;
  }

  private definition(schema: number): Kind {
    const { bytes, at } = this;
    const kinds = (this.kinds[schema] ??= []);
    for (let i = 0; i < kinds.length; i++) {
      const kind = kinds[i]!;
      const { definition } = kind;
      const { length } = definition;
      let same = 0;
      while (same < length && definition[same] === bytes[at + same]) same++;
      if (same < length) continue;
      this.at = at + length;
      if (++kind.frames === FREQUENT) kind.read = this.known[schema]!.readWith(kind.mask);
      return kind;
    }
    const mask = this.readDefinition(this.known[schema]!);
    const kind = { definition: bytes.slice(at, this.at), mask, read: this.known[schema]!.read(), frames: 1 };
    if (kinds.length < KINDS) kinds.push(kind);
    return kind;
  }

  /** The names must be in the order of the encoder. */
  private readDefinition({ required, optional }: ReadSchema): number {
    let left = this.list(required.length + optional.length);
    if (left < required.length) throw NOT_CANONICAL;
    for (const name of required) if (this.text(name.length) !== name) throw NOT_CANONICAL;
    left -= required.length;
    let mask = 0;
    for (let bit = 0; left > 0; left--) {
      const name = this.text(SLOT_BYTES);
      while (bit < optional.length && optional[bit] !== name) bit++;
      if (bit === optional.length) throw NOT_CANONICAL;
      mask |= 1 << bit++;
    }
    return mask;
  }

  /** Reads the length of a list. */
  list(most: number): number {
    return this.count(0x90, 0xdc, most);
  }

  private count(short: number, long: number, most: number): number {
    const { bytes, at } = this;
    const head = bytes[at]!;
    let length = head - short;
    if (length >= 0 && length < 16) this.at = at + 1;
    else if (head === long) length = this.unsigned(at + 1, 2);
    else if (head === long + 1) length = this.unsigned(at + 1, 4);
    else throw NOT_CANONICAL;
    // Each item takes at least a byte. The length is NaN if the frame ends within it.
    if (!(length <= most && length <= bytes.length - this.at)) throw NOT_CANONICAL;
    return length;
  }

  /** Reads an unsigned integer of `size` bytes. */
  private unsigned(at: number, size: number): number {
    let value = 0;
    for (let i = at; i < at + size; i++) value = value * 256 + this.bytes[i]!;
    this.at = at + size;
    return value;
  }

  /** Reads a map; `read` decodes each value. */
  map<T>(mostKey: number, read: (reader: FrameReader) => T): Record<string, T> {
    const map: Record<string, T> = {};
    for (let left = this.count(0x80, 0xde, MAP_ENTRIES); left > 0; left--) {
      const key = this.text(mostKey);
      if (FORBIDDEN_KEYS.has(key) || Object.hasOwn(map, key)) throw NOT_CANONICAL;
      map[key] = read(this);
    }
    return map;
  }

  /** `isCached` false: for the ids of tasks and offers, of which there are more than the cache has room for. */
  text(most: number, isCached = true): string {
    const { bytes, at } = this;
    const head = bytes[at]!;
    let length = head - 0xa0;
    if (length >= 0 && length < 32) this.at = at + 1;
    else if (head === 0xd9) length = this.unsigned(at + 1, 1);
    else if (head === 0xda) length = this.unsigned(at + 1, 2);
    else if (head === 0xdb) length = this.unsigned(at + 1, 4);
    else throw NOT_CANONICAL;
    const start = this.at;
    const end = start + length;
    if (!(end <= bytes.length)) throw NOT_CANONICAL;
    this.at = end;
    const text =
      length > SLOT_BYTES
        ? this.longText(start, end)
        : isCached
          ? this.shortText(start, end)
          : this.newText(start, end);
    // A text has no more characters than bytes, and reading a cached one would miss the processor's cache.
    if (length > most && text.length > most) throw NOT_CANONICAL;
    return text;
  }

  /**
   * Fills a list with the next texts, as slices of one string, which takes a third of the time. A slice keeps the whole
   * string in memory, so this is only for texts that are soon dropped. Reads nothing and returns false unless they are
   * several ASCII texts with a header of two bytes, as the ids of offers are.
   */
  slices(list: string[], most: number): boolean {
    const { bytes, at: start } = this;
    if (list.length < FEW_SLICES) return false;

    let end = start;
    for (let i = 0; i < list.length; i++) {
      if (bytes[end] !== 0xd9 || !(bytes[end + 1]! <= Math.min(most, 127))) return false;
      end += 2 + bytes[end + 1]!;
    }
    if (end > bytes.length || end - start > SLICED.length) return false;

    // Without the first byte of each header, all is ASCII.
    const copy = SLICED.subarray(0, end - start);
    copy.set(bytes.subarray(start, end));
    for (let at = 0; at < copy.length; at += 2 + copy[at + 1]!) copy[at] = 0;

    const whole = decode(copy);
    if (whole.length !== copy.length) return false;

    for (let i = 0, at = 0; i < list.length; i++, at += 2 + copy[at + 1]!) {
      list[i] = whole.slice(at + 2, at + 2 + copy[at + 1]!);
    }
    this.at = end;
    return true;
  }

  private shortText(start: number, end: number): string {
    const { bytes, now, textWords } = this;
    const length = end - start;
    let hash = length;
    let bits = 0;
    let count = 0;
    for (let i = start; i < end; i += 4) {
      let word = bytes[i]!;
      if (i + 3 < end) word |= (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24);
      else for (let more = i + 1; more < end; more++) word |= bytes[more]! << (8 * (more - i));
      now[count++] = word;
      bits |= word;
      hash = Math.imul(hash ^ (hash >>> 15) ^ word, SPREAD);
    }
    if ((bits & 0x80808080) !== 0) return this.longText(start, end);
    const slot = hash >>> 17;
    const from = slot * SLOT_WORDS;
    if (this.textLengths[slot] === length) {
      let same = 0;
      while (same < count && textWords[from + same] === now[same]) same++;
      if (same === count) return this.texts[slot]!;
    }
    const made = this.newText(start, end);
    const text = this.words.get(made) ?? made;
    this.texts[slot] = text;
    this.textLengths[slot] = length;
    for (let i = 0; i < count; i++) textWords[from + i] = now[i]!;
    return text;
  }

  private newText(start: number, end: number): string {
    return asciiText(this.bytes, start, end - start) ?? this.longText(start, end);
  }

  private longText(start: number, end: number): string {
    return decode(this.bytes.subarray(start, end));
  }

  word(words: ReadonlySet<string>): string {
    const word = this.text(SLOT_BYTES);
    if (!words.has(word)) throw NOT_CANONICAL;
    return word;
  }

  flag(): boolean {
    const head = this.bytes[this.at++];
    if (head !== 0xc2 && head !== 0xc3) throw NOT_CANONICAL;
    return head === 0xc3;
  }

  integer(): number {
    const value = this.number();
    if (!Number.isSafeInteger(value)) throw NOT_CANONICAL;
    return value;
  }

  finite(): number {
    const value = this.number();
    if (!Number.isFinite(value)) throw NOT_CANONICAL;
    return value;
  }

  /** Reads any number except NaN. */
  number(): number {
    const { at } = this;
    const head = this.bytes[at]!;
    if (head < FIRST_ID) {
      this.at = at + 1;
      return head;
    }
    if (head === 0xcb) return this.readDouble(at + 1);
    if (head === 0xcc) return this.unsigned(at + 1, 1);
    if (head === 0xcd) return this.unsigned(at + 1, 2);
    if (head === 0xce) return this.unsigned(at + 1, 4);
    if (head === 0xd2) return this.unsigned(at + 1, 4) | 0;
    throw NOT_CANONICAL;
  }

  private readDouble(at: number): number {
    const { bytes, double } = this;
    for (let i = 0; i < 8; i++) double.setUint8(i, bytes[at + i]!);
    this.at = at + 8;
    const value = double.getFloat64(0);
    if (Number.isNaN(value)) throw NOT_CANONICAL;
    return value;
  }

  /**
   * Reads bytes, as a copy. `isPooled`: the copy may share its memory with others, which saves an allocation outside of
   * the heap. It keeps all of them in memory, so this is only for values that are soon dropped.
   */
  binary(most: number, isPooled: boolean): Uint8Array {
    const { bytes, at } = this;
    const head = bytes[at]!;
    if (head < 0xc4 || head > 0xc6) throw NOT_CANONICAL;
    const length = this.unsigned(at + 1, 1 << (head - 0xc4));
    const start = this.at;
    if (length > most || !(start + length <= bytes.length)) throw NOT_CANONICAL;
    this.at = start + length;
    if (length > SHORT_BYTES) {
      const value = bytes.subarray(start, start + length);
      return isPooled && length <= MAX_POOLED_BYTES ? this.pooledCopy(value) : new Uint8Array(value);
    }
    // A status update has its uuid twice.
    const { lastBytes } = this;
    let same = 0;
    while (same < length && lastBytes[same] === bytes[start + same]) same++;
    if (same === length && lastBytes.length === length) return lastBytes;
    const copy = new Uint8Array(length);
    for (let i = 0; i < length; i++) copy[i] = bytes[start + i]!;
    return (this.lastBytes = copy);
  }

  private pooledCopy(value: Uint8Array): Uint8Array {
    if (this.pooled + value.length > this.pool.length) [this.pool, this.pooled] = [new Uint8Array(POOL_BYTES), 0];
    this.pool.set(value, this.pooled);
    return this.pool.subarray(this.pooled, (this.pooled += value.length));
  }
}
