/**
 * Encodes protobuf backwards: the content of a message is written before its length, so nothing is measured in advance
 * or moved. The caller writes fields and items in reverse, each value before its tag; the resulting bytes are in normal
 * order.
 *
 * Messages are allocated from a slab, so small ones need no allocation of their own.
 */
import { digitsOf, type IdPrefix, writeId } from '../schema/cached-fields.js';

const SLAB_BYTES = 131_072;
/** Free space in the slab that a new message needs. */
const START_BYTES = 4096;
/** Texts up to this length are encoded character by character. */
const SHORT_TEXT = 64;

/** A 64-bit integer in two halves. */
export interface Halves {
  readonly low: number;
  readonly high: number;
}

const encoder = new TextEncoder();

export class ProtobufWriter {
  private out = new Uint8Array(SLAB_BYTES);
  private view = new DataView(this.out.buffer);
  /** End of the message, and start of its encoded part. */
  private end = SLAB_BYTES;
  private at = SLAB_BYTES;

  begin(): void {
    this.end = this.at;
    if (this.at < START_BYTES) this.allocateSlab(SLAB_BYTES);
  }

  /** Returns the message. */
  finish(): Uint8Array {
    return this.out.subarray(this.at, this.end);
  }

  /** Number of bytes written so far; later ones are placed before them. */
  get written(): number {
    return this.end - this.at;
  }

  /** Ensures free space in the slab. */
  private reserve(bytes: number): void {
    if (this.at < bytes) this.allocateSlab(Math.max(SLAB_BYTES, 2 * (this.written + bytes)));
  }

  /** Allocates a new slab and moves the current message there. */
  private allocateSlab(bytes: number): void {
    const written = this.finish();
    this.out = new Uint8Array(bytes);
    this.view = new DataView(this.out.buffer);
    this.end = bytes;
    this.at = bytes - written.length;
    this.out.set(written, this.at);
  }

  /** Encodes an unsigned integer below 2^53: tags, lengths, words, counts. */
  varint(value: number): void {
    if (value < 128) {
      if (this.at === 0) this.reserve(1);
      this.out[--this.at] = value;
      return;
    }
    this.reserve(10);
    const { out } = this;
    let size = 2;
    for (let rest = value / 16_384; rest >= 1; rest /= 128) size++;
    const start = this.at - size;
    let rest = value;
    for (let i = 0; i < size - 1; i++) {
      out[start + i] = (rest % 128) | 128;
      rest = Math.floor(rest / 128);
    }
    out[start + size - 1] = rest;
    this.at = start;
  }

  /** Encodes a signed integer; negative ones take ten bytes. */
  integer(value: number): void {
    if (value >= 0) this.varint(value);
    else this.halves({ low: value | 0, high: Math.floor(value / 0x1_0000_0000) | 0 });
  }

  halves(value: Halves): void {
    let low = value.low >>> 0;
    let high = value.high >>> 0;
    const digits: number[] = [];
    while (high > 0 || low > 127) {
      digits.push((low & 127) | 128);
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    digits.push(low);
    this.bytes(digits);
  }

  double(value: number): void {
    this.reserve(8);
    this.at -= 8;
    this.view.setFloat64(this.at, value, true);
  }

  /** Writes bytes without their length. */
  bytes(value: ArrayLike<number>): void {
    this.reserve(value.length);
    this.at -= value.length;
    this.out.set(value, this.at);
  }

  /** Writes a text with its length. */
  text(value: string): void {
    const { length } = value;
    if (length > SHORT_TEXT) return this.longText(value);
    this.reserve(length + 1);
    const { out } = this;
    const start = this.at - length;
    for (let i = 0; i < length; i++) {
      const unit = value.charCodeAt(i);
      if (unit > 127) return this.longText(value);
      out[start + i] = unit;
    }
    out[start - 1] = length;
    this.at = start - 1;
  }

  /** Writes the text that consists of a prefix and a number, with its length. */
  numbered(prefix: IdPrefix, serial: number): void {
    const length = prefix.utf8.length + digitsOf(serial);
    this.reserve(length);
    writeId(this.out, this.at - length, this.at, prefix, serial);
    this.at -= length;
    this.varint(length);
  }

  private longText(value: string): void {
    const bytes = encoder.encode(value);
    this.bytes(bytes);
    this.varint(bytes.length);
  }

  /** Returns a copy of the bytes written since `written` was `before`. */
  since(before: number): Uint8Array {
    return this.out.slice(this.at, this.end - before);
  }
}
