/**
 * Makes the writes of a socket wait for the kernel. Node queues what the send buffer does not take until the next turn
 * of the event loop, so a thread that computes would keep it, and lose it when it is ended.
 */
import fs from 'node:fs';
import type { Socket } from 'node:net';

/** The timeout of a blocking write while the peer reads nothing. After it, Node buffers the data asynchronously. */
const STALLED_MS = 10_000;
const RETRY_MS = 1;

/** User code may replace the function. */
const { writeSync } = fs;
const sleeper = new Int32Array(new SharedArrayBuffer(4));

/** Returns how many bytes the kernel has taken. It polls, because a thread in a blocking system call cannot be ended. */
function writeWaiting(descriptor: number, bytes: Buffer): number {
  let written = 0;
  for (let waitedMs = 0; written < bytes.length && waitedMs < STALLED_MS;) {
    try {
      written += writeSync(descriptor, bytes, written);
      waitedMs = 0;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') break;

      const startMs = performance.now();
      Atomics.wait(sleeper, 0, 0, RETRY_MS);
      waitedMs += performance.now() - startMs;
    }
  }
  return written;
}

/** `tcp` must be connected, and get only buffers. Node writes what is left, and so reports the errors. */
export function blockWrites(tcp: Socket): void {
  const write = tcp._write.bind(tcp);
  tcp._write = (bytes: Buffer, encoding, done): void => {
    const descriptor = (tcp as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
    const written = descriptor < 0 ? 0 : writeWaiting(descriptor, bytes);
    if (written === bytes.length) done();
    else write(bytes.subarray(written), encoding, done);
  };
}
