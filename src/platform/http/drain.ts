/** Waits until a client has read the written data, optionally with a timeout. */
import type { ExchangeStream } from '../../base/exchange.js';

/** Idle timeout for clients that do not read a response kept in memory. */
export const IDLE_TIMEOUT_MS = 60_000;

export interface Drain {
  /** Resolves when the client has read the written data, or at `wake`. */
  wait(): Promise<void>;
  /** Ends the wait. */
  wake(): void;
}

/** Disconnects a client that reads nothing for `idleTimeoutMs`. This aborts its exchange, which must call `wake`. */
export function createDrain(stream: ExchangeStream, idleTimeoutMs: number | null): Drain {
  let wake = (): void => undefined;
  stream.onDrain(() => wake());
  return {
    wait: () =>
      new Promise((resolve) => {
        const timer = idleTimeoutMs === null ? undefined : setTimeout(() => stream.destroy(), idleTimeoutMs);
        wake = () => {
          clearTimeout(timer);
          resolve();
        };
      }),
    wake: () => wake(),
  };
}
