/**
 * Format of a journal: eight bytes `METEJRNL`, then frames. A frame has the length and the checksum of its payload
 * (four bytes each, little-endian) and the payload as msgpack: first the header, then one list of events for each
 * write. Each frame can be read without the others, so a truncated tail does not affect the frames before it.
 */
import { crc32 } from 'node:zlib';
import { Packr } from 'msgpackr';
import { PROTOCOL_VERSION } from '../../protocol/versions.js';

/** The protocol version of the messages in it. A program reads journals of its own version and of older ones. */
export const JOURNAL_VERSION = PROTOCOL_VERSION;

/** Describes how the events were recorded, so that they can be replayed. */
export interface JournalHeader {
  readonly version: number;
  /** Version of the program that wrote it. */
  readonly program: string;
  /** The core: 'master', 'agent' or 'framework'. */
  readonly core: string;
  /** Configuration of the core, without functions. */
  readonly config: unknown;
  /** The allocation engine in use when it was recorded. */
  readonly engine: string;
  readonly seed: number;
}

export const MAGIC = new TextEncoder().encode('METEJRNL');
export const FRAME_HEAD_BYTES = 8;

/** Maximum length of a frame; a longer one is treated as corruption. */
export const FRAME_LIMIT_BYTES = 256 * 1024 * 1024;

const packr = new Packr({ useRecords: true, copyBuffers: true, structuredClone: false });

/** Encodes a value; undefined, infinities, NaN and byte arrays are preserved. */
export function packValue(value: unknown): Uint8Array {
  return packr.pack(value);
}

/** Decodes a value. Throws the errors of msgpackr for invalid bytes. */
export function unpackValue(bytes: Uint8Array): unknown {
  return packr.unpack(bytes);
}

/** Encodes a payload as a frame. */
export function frameOf(payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(FRAME_HEAD_BYTES + payload.length);
  const view = new DataView(frame.buffer);
  view.setUint32(0, payload.length, true);
  view.setUint32(4, crc32(payload), true);
  frame.set(payload, FRAME_HEAD_BYTES);
  return frame;
}
