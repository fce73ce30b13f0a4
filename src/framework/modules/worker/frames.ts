/** The framing of the connection from a worker thread to its client: a type, a number, the length of a body, and the body. */
import type { Socket } from 'node:net';

const LENGTH_BYTES = 6;
const HEAD_BYTES = 5 + LENGTH_BYTES;
const MAX_NUMBER = 2 ** 32 - 1;
/** Smaller bodies are copied into one write. */
const COPIED_BYTES = 64 * 1024;
/** One write takes less than 2 GB. */
const WRITE_BYTES = 2 ** 28;
const EMPTY = new Uint8Array();

export type SentFrame = readonly [type: number, number: number, body?: Uint8Array];

/** Sends frames. `done` is called when the system has taken all bytes, or the socket is closed. */
export function writeFrames(socket: Pick<Socket, 'write'>, frames: readonly SentFrame[], done?: () => void): void {
  let size = 0;
  for (const [, , body = EMPTY] of frames) size += HEAD_BYTES + (body.length < COPIED_BYTES ? body.length : 0);
  const bytes = Buffer.allocUnsafe(size);
  const parts: Uint8Array[] = [];
  let from = 0;
  let at = 0;
  for (const [type, number, body = EMPTY] of frames) {
    bytes[at] = type;
    bytes.writeUInt32LE(Math.min(number, MAX_NUMBER), at + 1);
    at = bytes.writeUIntLE(body.length, at + 5, LENGTH_BYTES);
    if (body.length < COPIED_BYTES) {
      bytes.set(body, at);
      at += body.length;
      continue;
    }
    parts.push(bytes.subarray(from, at));
    from = at;
    for (let i = 0; i < body.length; i += WRITE_BYTES) parts.push(body.subarray(i, i + WRITE_BYTES));
  }
  if (from < at) parts.push(bytes.subarray(from));
  parts.forEach((part, i) => socket.write(part, i === parts.length - 1 ? done : undefined));
}

/** Returns a function that takes the received chunks. Each byte is copied at most once. */
export function frameReader(onFrame: (type: number, number: number, body: Buffer) => void): (chunk: Buffer) => void {
  const head = Buffer.alloc(HEAD_BYTES);
  /** The bytes of the head, then of the body, that have arrived. */
  let filled = 0;
  let body: Buffer | null = null;
  return (chunk) => {
    for (let at = 0; at < chunk.length;) {
      if (body === null) {
        while (filled < HEAD_BYTES && at < chunk.length) head[filled++] = chunk[at++]!;
        if (filled < HEAD_BYTES) return;
        const length = head.readUIntLE(5, LENGTH_BYTES);
        filled = 0;
        if (at + length <= chunk.length) {
          onFrame(head[0]!, head.readUInt32LE(1), chunk.subarray(at, (at += length)));
          continue;
        }
        body = Buffer.allocUnsafe(length);
      }
      const copied = chunk.copy(body, filled, at);
      at += copied;
      filled += copied;
      if (filled < body.length) return;
      const whole = body;
      [body, filled] = [null, 0];
      onFrame(head[0]!, head.readUInt32LE(1), whole);
    }
  };
}
