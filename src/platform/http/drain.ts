/** Waits until a client has read the written data, optionally with a timeout. */
import type { BodyStream } from '../../base/exchange.js';
import { startTimer } from '../../base/long-timer.js';
import { type Chunk, unpark } from './parked-bytes.js';
import { TimeSlice } from './time-slices.js';

/** Idle timeout for clients that do not read a response kept in memory. */
export const IDLE_TIMEOUT_MS = 60_000;

export interface Drain {
  /** Resolves when the client has read the written data, or at `wake`. */
  wait(): Promise<void>;
  /** Ends the wait. */
  wake(): void;
}

/** Disconnects a client that reads nothing for `idleTimeoutMs`. This aborts its exchange, which must call `wake`. */
export function createDrain(stream: BodyStream, idleTimeoutMs: number | null): Drain {
  let wake = (): void => undefined;
  stream.onDrain(() => wake());
  return {
    wait: () =>
      new Promise((resolve) => {
        const timer = idleTimeoutMs === null ? undefined : startTimer(() => stream.destroy(), idleTimeoutMs);
        wake = () => {
          clearTimeout(timer);
          resolve();
        };
      }),
    wake: () => wake(),
  };
}

/** Writes chunks with pauses, while `isOpen`. Waits for the client when more than `mostWaiting` bytes are buffered. */
export async function writeChunks(
  stream: BodyStream,
  drain: Drain,
  chunks: Iterable<Chunk>,
  isOpen: () => boolean,
  mostWaiting = 0,
): Promise<void> {
  const slice = new TimeSlice();
  for (const chunk of chunks) {
    if (!isOpen()) return;
    if (!stream.write(unpark(chunk)) && stream.bufferedBytes > mostWaiting && isOpen()) await drain.wait();

    // A fast client drains immediately, which gives the event loop no pause.
    if (slice.isOver) await slice.next();
  }
}
