/**
 * Encodes msgpack: texts, numbers, flags, bytes, and the headers of lists, maps and records. Records are those of
 * msgpackr: the first object of a kind in a frame has a definition, `0xd4 'r' id` and the list of its field names;
 * later ones have only the id. A frame can have 64 ids; objects of further kinds are encoded as maps.
 *
 * Frames are allocated from a slab, so small frames need no allocation of their own. Values equal to those of the last
 * record of the same kind are repeated (repeats.ts), if the receiver supports that.
 */
import { digitsOf, type FieldCache, type IdPrefix, writeId } from '../schema/cached-fields.js';
import { END, RunBuilder } from './frame-runs.js';
import { MAX_REPEATED_BYTES, MAX_REPEATED_FRAME_BYTES, MAX_REPEATED_TEXT, REPEAT } from './repeats.js';

const SLAB_BYTES = 65_536;
/** Free space in the slab that a new frame needs. */
const START_BYTES = 2048;
const FIRST_ID = 0x40;
const IDS = 64;
/** Number of definitions cached between frames. */
const KINDS = 4096;
/** The words in a cache line. */
const LINE_WORDS = 16;
const MAX_SCHEMAS = 1024;
/** Texts up to this length are encoded character by character. */
const SHORT_TEXT = 64;

/** A kind of object: a schema and its present fields. */
interface Kind {
  /** The encoded definition, without the id. */
  readonly definition: Uint8Array;
  readonly fields: number;
  /** The mask of the optional fields that are present. */
  readonly optional: number;
  /** The frame in which `id` is valid. */
  frame: number;
  id: number;
  /** The object of this kind that was written last, to repeat its values; null: none, or nothing is repeated. */
  last: Readonly<Record<string, unknown>> | null;
  /** The sizes of its fields that are objects, lists or maps. */
  readonly sizes: number[];
}

const NO_KIND: Kind = { definition: new Uint8Array(0), fields: 0, optional: 0, frame: 0, id: 0, last: null, sizes: [] };

const encoder = new TextEncoder();

export class FrameWriter {
  private out = new Uint8Array(SLAB_BYTES);
  private view = new DataView(this.out.buffer);
  private start = 0;
  private at = 0;
  private frame = 0;
  private used = 0;
  private readonly kinds = new Map<number, Kind>();
  /** The latest kind of each schema. The next object usually has the same. */
  private readonly latestKinds = new Array<Kind | undefined>(MAX_SCHEMAS);
  private repeats = false;
  /** Size of the repeated values in this frame. */
  private repeatedBytes = 0;
  /** Kinds with a `last` object. */
  private repeated: Kind[] = [];
  /** The run that is being encoded, and the size of the frame before it. */
  private run: { readonly builder: RunBuilder; readonly offset: number } | null = null;
  /** Keeps the compiler from removing the loads of `fetchRuns`. */
  fetched = 0;
  /** The kind of the object whose header was written last. */
  kind = NO_KIND;

  /** `namesOf` returns the field names of a kind, in encoding order. */
  constructor(private readonly namesOf: (schema: number, optional: number) => readonly string[]) {}

  /** `repeats`: the receiver supports repeated values. */
  begin(repeats = false): void {
    this.repeats = repeats;
    this.repeatedBytes = 0;
    this.run = null;
    this.frame++;
    this.used = 0;
    this.start = this.at;
    // Releases a slab that was enlarged for a long frame.
    if (this.out.length > SLAB_BYTES || this.out.length - this.at < START_BYTES) this.allocateSlab(SLAB_BYTES);
  }

  /** Returns the frame. */
  end(): Uint8Array {
    for (const kind of this.repeated) kind.last = null;
    this.repeated = [];
    return this.written();
  }

  private written(): Uint8Array {
    return this.out.subarray(this.start, this.at);
  }

  /** Size of the frame so far, with repeated values in full. */
  get size(): number {
    return this.at - this.start + this.repeatedBytes;
  }

  /** Writes a repetition of a text or number; returns false if it must be written in full. */
  repeatScalar(value: string | number): boolean {
    if (typeof value === 'string' && value.length > MAX_REPEATED_TEXT) return false;
    return this.repeat(MAX_REPEATED_TEXT);
  }

  /** As `repeatScalar`, for a value of this size. */
  repeat(size: number): boolean {
    if (size > MAX_REPEATED_BYTES || !this.countRepeated(size)) return false;
    this.reserve(1);
    this.out[this.at++] = REPEAT;
    return true;
  }

  /** Counts bytes that the frame stands for, but does not contain; returns false if they would be too many. */
  countRepeated(size: number): boolean {
    if (this.repeatedBytes + size > MAX_REPEATED_FRAME_BYTES) return false;
    this.repeatedBytes += size;
    return true;
  }

  /** The object is complete; the next one of its kind can repeat its values. */
  endObject(kind: Kind, value: Readonly<Record<string, unknown>>): void {
    if (kind === NO_KIND) return;
    if (kind.last === null) this.repeated.push(kind);
    kind.last = value;
  }

  /** Ensures free space in the slab. */
  private reserve(bytes: number): void {
    if (this.at + bytes > this.out.length) this.allocateSlab(Math.max(SLAB_BYTES, 2 * (this.at - this.start + bytes)));
  }

  /** Allocates a new slab and moves the current frame there. */
  private allocateSlab(bytes: number): void {
    const written = this.written();
    this.out = new Uint8Array(bytes);
    this.view = new DataView(this.out.buffer);
    this.out.set(written);
    this.start = 0;
    this.at = written.length;
  }

  /**
   * Writes the header of an object: its kind is `schema` and the mask of `optional` fields that are present. Returns
   * whether it is encoded as a map, with the name before each value.
   */
  object(schema: number, optional: number): boolean {
    if (this.run !== null) {
      this.run.builder.addRecord(this.takeSince(this.run.offset), schema, optional);
      this.kind = NO_KIND;
      return false;
    }

    const latest = this.latestKinds[schema];
    const kind = latest?.optional === optional ? latest : this.findKind(schema, optional);
    this.kind = this.repeats ? kind : NO_KIND;
    if (kind.frame === this.frame) {
      this.reserve(1);
      this.out[this.at++] = kind.id;
      return false;
    }
    if (this.used === IDS) {
      this.kind = NO_KIND;
      this.map(kind.fields);
      return true;
    }
    kind.frame = this.frame;
    kind.last = null;
    kind.id = FIRST_ID + this.used++;
    const { definition } = kind;
    this.reserve(3 + definition.length);
    this.out[this.at] = 0xd4;
    this.out[this.at + 1] = 0x72;
    this.out[this.at + 2] = kind.id;
    this.out.set(definition, this.at + 3);
    this.at += 3 + definition.length;
    return false;
  }

  /** What is written until `endRun` goes to a cache, and not to the frame. It repeats no values. */
  beginRun(): void {
    this.run = { builder: new RunBuilder(), offset: this.at - this.start };
  }

  endRun(cache: FieldCache, slot: number): void {
    const { builder, offset } = this.run!;
    builder.finish(this.takeSince(offset), cache, slot);
    this.run = null;
  }

  /** Removes the end of the frame, and returns it. It is valid until the next write. */
  private takeSince(offset: number): Uint8Array {
    const bytes = this.out.subarray(this.start + offset, this.at);
    this.at = this.start + offset;
    return bytes;
  }

  /**
   * Loads the runs of a cache into the processor's cache. In a short loop over a list, these loads overlap; one by one,
   * they take a third of the time for an offer. The runs of a cache are neighbours in their slab.
   */
  fetchRuns(cache: FieldCache | undefined, slot: number): void {
    const words = cache?.[slot] as Int32Array | undefined;
    if (words === undefined) return;

    const start = cache![slot + 1] as number;
    this.fetched ^= words[start]! ^ words[Math.min(start + 2 * LINE_WORDS, words.length - 1)]!;
  }

  /** Writes a cached run. Writes nothing and returns false if the frame may lack ids for its records. */
  copyRun(cache: FieldCache, slot: number): boolean {
    const words = cache[slot] as Int32Array;
    let next = cache[slot + 1] as number;
    if (this.used + words[next++]! > IDS) return false;

    for (;;) {
      const length = words[next++]!;
      this.reserve(length + 3);
      const { view, at } = this;
      for (let offset = 0; offset < length; offset += 4) view.setInt32(at + offset, words[next++]!, true);
      this.at = at + length;

      const schema = words[next++]!;
      if (schema === END) return true;

      // The receiver now remembers this record, so the values of `last` must not be repeated.
      this.object(schema, words[next++]!);
      this.kind.last = null;
    }
  }

  private findKind(schema: number, optional: number): Kind {
    const key = optional * MAX_SCHEMAS + schema;
    return (this.latestKinds[schema] = this.kinds.get(key) ?? this.addKind(key, schema, optional));
  }

  private addKind(key: number, schema: number, optional: number): Kind {
    if (this.kinds.size >= KINDS) this.kinds.clear();
    // Encoded at the end of the frame and removed again; a new slab moves the frame.
    const before = this.at - this.start;
    const names = this.namesOf(schema, optional);
    this.list(names.length);
    for (const name of names) this.text(name);
    const definition = this.takeSince(before).slice();
    const kind: Kind = { definition, fields: names.length, optional, frame: -1, id: 0, last: null, sizes: [] };
    this.kinds.set(key, kind);
    return kind;
  }

  list(length: number): void {
    this.head(length, 0x90, 0xdc);
  }

  map(entries: number): void {
    this.head(entries, 0x80, 0xde);
  }

  private head(length: number, short: number, long: number): void {
    this.reserve(5);
    if (length < 16) {
      this.out[this.at++] = short + length;
    } else if (length < 65_536) {
      this.out[this.at] = long;
      this.view.setUint16(this.at + 1, length);
      this.at += 3;
    } else {
      this.out[this.at] = long + 1;
      this.view.setUint32(this.at + 1, length);
      this.at += 5;
    }
  }

  text(value: string): void {
    const { length } = value;
    if (length > SHORT_TEXT) {
      this.longText(value);
      return;
    }
    let at = this.shortHead(length);
    const { out } = this;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      if (code > 127) {
        this.longText(value);
        return;
      }
      out[at++] = code;
    }
    this.at = at;
  }

  /** Writes the text that consists of a prefix and a number. */
  numbered(prefix: IdPrefix, serial: number): void {
    const length = prefix.utf8.length + digitsOf(serial);
    if (length > SHORT_TEXT) {
      this.longText(`${prefix.text}${serial}`);
      return;
    }

    const start = this.shortHead(length);
    this.at = start + length;
    writeId(this.out, start, this.at, prefix, serial);
  }

  /** Makes room for a short text, and writes its header. Returns where its bytes go. */
  private shortHead(length: number): number {
    this.reserve(2 + length);
    const { out, at } = this;
    if (length < 32) {
      out[at] = 0xa0 + length;
      return at + 1;
    }

    out[at] = 0xd9;
    out[at + 1] = length;
    return at + 2;
  }

  private longText(value: string): void {
    const most = value.length * 3;
    this.reserve(5 + most);
    const { at } = this;
    const head = most < 256 ? 2 : 5;
    const { written } = encoder.encodeInto(value, this.out.subarray(at + head));
    if (head === 2) {
      this.out[at] = 0xd9;
      this.out[at + 1] = written;
    } else {
      this.out[at] = 0xdb;
      this.view.setUint32(at + 1, written);
    }
    this.at = at + head + written;
  }

  flag(value: boolean): void {
    this.reserve(1);
    this.out[this.at++] = value ? 0xc3 : 0xc2;
  }

  /**
   * Encodes 32-bit integers compactly, other numbers as doubles. The bytes 0x40 to 0x7f are record ids, not numbers.
   */
  number(value: number): void {
    this.reserve(9);
    const { at } = this;
    if (value >>> 0 === value) {
      if (value < FIRST_ID) {
        this.out[at] = value;
        this.at = at + 1;
      } else if (value < 256) {
        this.out[at] = 0xcc;
        this.out[at + 1] = value;
        this.at = at + 2;
      } else if (value < 65_536) {
        this.out[at] = 0xcd;
        this.view.setUint16(at + 1, value);
        this.at = at + 3;
      } else {
        this.out[at] = 0xce;
        this.view.setUint32(at + 1, value);
        this.at = at + 5;
      }
    } else if ((value | 0) === value) {
      this.out[at] = 0xd2;
      this.view.setInt32(at + 1, value);
      this.at = at + 5;
    } else {
      this.out[at] = 0xcb;
      this.view.setFloat64(at + 1, value);
      this.at = at + 9;
    }
  }

  bytes(value: Uint8Array): void {
    const { length } = value;
    this.reserve(5 + length);
    if (length < 256) {
      this.out[this.at] = 0xc4;
      this.out[this.at + 1] = length;
      this.at += 2;
    } else {
      this.out[this.at] = 0xc6;
      this.view.setUint32(this.at + 1, length);
      this.at += 5;
    }
    this.out.set(value, this.at);
    this.at += length;
  }
}
