/** The protocol between the launcher and its client; native/launcher/frame.h describes it. */
import { Buffer } from 'node:buffer';
import { invalid, MeteError } from '../../base/errors.js';

export const PROTOCOL = 1;

/** As in the launcher; execve(2) accepts less. */
const MAX_FRAME = 8 << 20;

export const Type = {
  HELLO: 1,
  START: 2,
  SIGNAL: 3,
  DESTROY: 4,
  ACKNOWLEDGE: 5,
  UPGRADE: 6,
  LEAVE: 7,
  WELCOME: 65,
  DONE: 66,
  STARTED: 67,
  REFUSED: 68,
  ENDED: 69,
  GONE: 70,
  REPLACED: 71,
} as const;

export const Tag = {
  ID: 1,
  SECRET: 2,
  PROGRAM: 3,
  DIRECTORY: 4,
  ARGUMENT: 5,
  VARIABLE: 6,
  STDOUT: 7,
  STDERR: 8,
  USER: 9,
  GROUP: 10,
  SUPPLEMENTARY_GROUP: 11,
  OPEN_FILES: 12,
  CONTROL_GROUP: 13,
  MARK: 14,
  SIGNAL: 15,
  ALONE: 16,
  PID_FILE: 17,
  OVERLAY: 18,
  STDIN: 19,
  PID: 32,
  START_TICKS: 33,
  STATUS: 34,
  GONE: 35,
  ERROR: 36,
  STEP: 37,
  PROTOCOL: 38,
  FILE: 39,
  ACKNOWLEDGED: 40,
  MISSING: 41,
  RANGES: 42,
  ACCOUNT_FILES: 129,
} as const;

export type Field = readonly [tag: number, value: string | number];

const LENGTH_BYTES = 4;
/** Where the type of a frame is. */
export const TYPE_OFFSET = LENGTH_BYTES;
const HEAD_BYTES = 9;
const FIELD_HEAD_BYTES = 5;
const NUMBER_BYTES = 8;
const HIGH = 2 ** 32;

function checkText(text: string): void {
  if (!text.includes('\0')) return;
  const hint = 'remove the character from the command, its arguments and its variables';
  throw invalid('command', text, 'it contains a NUL character', hint);
}

/** Throws MeteError INVALID_ARGUMENT for strings with a zero character, LIMIT_EXCEEDED for too many bytes. */
export function writeFrame(type: number, sequence: number, fields: readonly Field[]): Buffer {
  let length = HEAD_BYTES;
  for (const [, value] of fields) {
    length += FIELD_HEAD_BYTES + (typeof value === 'number' ? NUMBER_BYTES : Buffer.byteLength(value) + 1);
  }
  if (length > MAX_FRAME) {
    throw new MeteError('LIMIT_EXCEEDED', {
      field: 'command',
      value: `${length} bytes`,
      reason: `arguments and environment variables are limited to ${MAX_FRAME} bytes together`,
      hint: 'pass large data in a file',
    });
  }
  const frame = Buffer.allocUnsafe(length);
  frame.writeUInt32LE(length - LENGTH_BYTES, 0);
  frame[TYPE_OFFSET] = type;
  frame.writeUInt32LE(sequence, TYPE_OFFSET + 1);
  let at = HEAD_BYTES;
  for (const [tag, value] of fields) {
    const start = at + FIELD_HEAD_BYTES;
    frame[at] = tag;
    if (typeof value === 'number') {
      frame.writeUInt32LE(value % HIGH, start);
      frame.writeUInt32LE(Math.floor(value / HIGH), start + LENGTH_BYTES);
      frame.writeUInt32LE(NUMBER_BYTES, at + 1);
      at = start + NUMBER_BYTES;
    } else {
      checkText(value);
      const end = start + frame.write(value, start);
      frame[end] = 0;
      frame.writeUInt32LE(end + 1 - start, at + 1);
      at = end + 1;
    }
  }
  return frame;
}

/** A received frame. Of fields with the same tag the last one counts. */
export interface Frame {
  readonly type: number;
  readonly sequence: number;
  /** '' or 0 without the field. */
  text(tag: number): string;
  number(tag: number): number;
  has(tag: number): boolean;
}

function readFields(bytes: Buffer): Frame {
  const fields = new Map<number, Buffer>();
  for (let at = LENGTH_BYTES + 1; at + FIELD_HEAD_BYTES <= bytes.length;) {
    const start = at + FIELD_HEAD_BYTES;
    const end = start + bytes.readUInt32LE(at + 1);
    fields.set(bytes[at]!, bytes.subarray(start, end));
    at = end;
  }
  return {
    type: bytes[0]!,
    sequence: bytes.readUInt32LE(1),
    text: (tag) => fields.get(tag)?.toString('utf8', 0, fields.get(tag)!.length - 1) ?? '',
    number: (tag) => {
      const field = fields.get(tag);
      return field === undefined ? 0 : field.readUInt32LE(0) + field.readUInt32LE(LENGTH_BYTES) * HIGH;
    },
    has: (tag) => fields.has(tag),
  };
}

/** Splits a stream of bytes into frames. */
export class FrameReader {
  private rest: Buffer = Buffer.alloc(0);

  *read(bytes: Buffer): Generator<Frame> {
    this.rest = this.rest.length === 0 ? bytes : Buffer.concat([this.rest, bytes]);
    for (;;) {
      const length = this.rest.length < LENGTH_BYTES ? Infinity : this.rest.readUInt32LE(0);
      if (this.rest.length - LENGTH_BYTES < length) return;
      const frame = this.rest.subarray(LENGTH_BYTES, LENGTH_BYTES + length);
      this.rest = this.rest.subarray(LENGTH_BYTES + length);
      yield readFields(frame);
    }
  }
}
