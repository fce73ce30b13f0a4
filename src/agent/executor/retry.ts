/** Retries requests to a framework, which may be overloaded or restarting. */
import { backoffMs } from '../../base/backoff.js';
import { ERRORS, MeteError } from '../../base/errors.js';
import { sleep } from '../../base/wait.js';

const MAX_ATTEMPTS = 4;
const FIRST_BACKOFF_MS = 100;

export function mayRetry(error: unknown): boolean {
  return error instanceof MeteError && ERRORS[error.code].retry;
}

/** Calls until it succeeds, with exponential backoff. Errors that are not transient are thrown at once. */
export async function retrying<T>(call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call();
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !mayRetry(error)) throw error;
    }
    await sleep(backoffMs(attempt, FIRST_BACKOFF_MS));
  }
}
