/**
 * Repeats requests to registries with exponential backoff, or after the time that the registry demands. Facts: RFC
 * 9110, section 10.2.3 (Retry-After).
 */
import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { createBackoff } from '../../../base/backoff.js';
import { timerMs } from '../../../base/duration.js';
import { ERRORS, type ErrorDetail, MeteError } from '../../../base/errors.js';

/** A pull does not wait longer than that for a registry. */
const MAX_DEMANDED_MS = 300_000;

/** By error, the delay that the response demands. */
const demanded = new WeakMap<Error, number>();

/** The time that a response demands before the next request, in milliseconds; 0: none. */
export function retryAfterMs({ headers }: Pick<IncomingMessage, 'headers'>, nowMs: number): number {
  const value = headers['retry-after'] ?? '';
  if (/^\s*\d{1,9}\s*$/.test(value)) return Number(value) * 1000;
  const date = Date.parse(value);
  return Number.isNaN(date) ? 0 : Math.max(0, date - nowMs);
}

/** The error for a response that a later request may not get: an overloaded server, or too many requests. */
export function temporaryError(
  response: Pick<IncomingMessage, 'headers' | 'statusCode'>,
  detail: Omit<ErrorDetail, 'hint'>,
): MeteError {
  const delayMs = retryAfterMs(response, Date.now());
  const when = delayMs === 0 ? '' : `; it asks to wait ${Math.ceil(delayMs / 1000)} s`;
  const hint = response.statusCode === 429 ? 'retry later, or use credentials with a higher limit' : 'retry later';
  const error = new MeteError('UNAVAILABLE', { ...detail, reason: `${detail.reason}${when}`, hint });
  demanded.set(error, delayMs);
  return error;
}

/** Attempts without any progress. */
const MAX_ATTEMPTS = 5;
const MAX_RETRY_MS = 10_000;

/** Whether the same request can succeed later. */
export function isTemporary(error: unknown): boolean {
  return !(error instanceof MeteError) || (ERRORS[error.code].retry && error.code !== 'WRONG_DIGEST');
}

/** Repeats `attempt` with exponential backoff; `hasProgress` starts the count again. */
export async function withRetries<T>(
  attempt: () => Promise<T>,
  {
    signal,
    retryMs,
    hasProgress = () => false,
    pause = sleep,
  }: {
    readonly signal: AbortSignal;
    readonly retryMs: number;
    readonly hasProgress?: () => boolean;
    readonly pause?: (ms: number, value: undefined, options: { readonly signal: AbortSignal }) => Promise<unknown>;
  },
): Promise<T> {
  const backoff = createBackoff(retryMs, MAX_RETRY_MS);
  for (let failures = 1; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      if (hasProgress()) {
        failures = 0;
        backoff.reset();
      }
      const demandedMs = demanded.get(error as Error) ?? 0;
      if (!isTemporary(error) || failures >= MAX_ATTEMPTS || demandedMs > MAX_DEMANDED_MS) throw error;
      await pause(timerMs(Math.max(backoff.next(), demandedMs)), undefined, { signal });
    }
  }
}
