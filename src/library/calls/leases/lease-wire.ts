/**
 * The messages between a client and the worker of a lease. The worker's code comes from the client, so both always
 * have the same version. A frame is its type, a number, the length of its body, and the body.
 */
import type { Socket } from 'node:net';

export const Frame = {
  // From the client.
  /** The code of the function with this number: a `SentCode`. */
  CODE: 0,
  /** A call of the function with this number; the body is the argument. */
  CALL: 1,
  /** Runs the calls since the last RUN, a batch, one after the other. Number 1: it wants STARTED. */
  RUN: 2,
  // From the worker.
  /** The first frame: the SHA-256 of each function that the thread has loaded. */
  HELLO: 3,
  /** The code of the batch is loaded, and its first call starts. */
  STARTED: 4,
  /** The first unanswered call has returned this value. The number is its run time in microseconds. */
  RESULT: 5,
  /** As RESULT: it threw this value. */
  THROWN: 6,
  /** As RESULT: a `Failure`. */
  FAILED: 7,
  /** The batch has taken too long. Only so many of its unanswered calls have started; the others will not. */
  REST: 8,
  /** Output of the running call, to the stream with this index in STREAMS. */
  OUTPUT: 9,
  /** As OUTPUT, of a call that has ended. */
  LATE_OUTPUT: 10,
  /** An uncaught exception that a call which has ended left behind. */
  LATE_ERROR: 11,
  /** The worker ends the lease. No unanswered call is at fault. */
  BYE: 12,
  /** Progress of the running call; the body is the number as text, or empty if the function gave no number. */
  PROGRESS: 13,
} as const;

export const STREAMS = ['stdout', 'stderr'] as const;

export interface SentCode {
  readonly sha256: string;
  /** Null: the thread has loaded it. */
  readonly bytes: Uint8Array | null;
  /** The packages that it imports on the agent, with their folders on the machine of the client. */
  readonly packages: Readonly<Record<string, string>>;
}

export interface Failure {
  readonly code: 'CRASHED' | 'IMPORT_FAILED' | 'UNSENDABLE_RESULT';
  readonly reason: string;
  readonly cause?: unknown;
}

/** No further call of a batch starts after this time. */
export const BATCH_MS = 25;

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
