/**
 * Exponential backoff for simulated agents and frameworks that cannot connect or register, until the master
 * persistently rejects them.
 */
import { createBackoff } from '../../base/backoff.js';

/** Delay after a lost connection; each failure doubles it. */
const INITIAL_DELAY_MS = 200;
const MAX_DELAY_MS = 10_000;

/** After this many consecutive rejections the reason is reported as persistent. */
const MAX_REFUSALS = 3;

export interface ReconnectBackoff {
  /** Delay before the next attempt. */
  readonly delayMs: number;
  readonly succeeded: () => void;
  /** `refusal`: why the master rejected the client; null: it is unavailable or the connection failed. */
  readonly failed: (refusal: string | null) => void;
}

/** `setRefusal` gets the reason after persistent rejections, and null after a later success. */
export function createReconnectBackoff(setRefusal: (refusal: string | null) => void): ReconnectBackoff {
  const backoff = createBackoff(INITIAL_DELAY_MS, MAX_DELAY_MS);
  let delayMs = backoff.next();
  let refusals = 0;
  return {
    get delayMs() {
      return delayMs;
    },
    succeeded() {
      if (refusals >= MAX_REFUSALS) setRefusal(null);
      backoff.reset();
      delayMs = backoff.next();
      refusals = 0;
    },
    failed(refusal) {
      delayMs = backoff.next();
      if (refusal !== null && ++refusals >= MAX_REFUSALS) setRefusal(refusal);
    },
  };
}
