/** Adds a job exactly once, although responses of the master may be lost. */
import { MeteError } from '../../../../base/errors.js';
import { sleep } from '../../../../base/wait.js';
import { isResponseLost, type MasterClient, RateLimitError } from '../../master-client.js';

export interface Retries {
  /** How long a submission is repeated after its first lost response. */
  readonly forMs: number;
  readonly pauseMs: number;
}

const RETRIES: Retries = { forMs: 30_000, pauseMs: 500 };

/** A key needs no secrecy, and node:crypto would delay the start. */
function newKey(): string {
  return [Date.now(), process.pid, Math.floor(Math.random() * 2 ** 52)].map((part) => part.toString(36)).join('-');
}

/** The master looks for the key before it judges a job, so only these errors leave open whether it has the job. */
function isInconclusive(error: unknown): error is MeteError {
  return error instanceof MeteError && (error.code === 'UNAVAILABLE' || error.cause instanceof RateLimitError);
}

/**
 * Sends `POST /jobs` with a key, for which the master adds at most one job. `query` has further parameters, each after
 * `&`. Throws MeteError.
 */
export async function submitOnce(request: MasterClient, job: object, query = '', retries = RETRIES): Promise<unknown> {
  const path = `/jobs?key=${newKey()}${query}`;
  let endMs: number | null = null;
  for (;;) {
    try {
      return await request(path, job);
    } catch (error) {
      if (isResponseLost(error)) endMs ??= performance.now() + retries.forMs;
      // A leader that was replaced may have stored the job before it told its clients to wait.
      if (!isInconclusive(error) || (endMs === null && error.facts.kind !== 'NO_LEADER')) throw error;

      if (endMs === null || performance.now() >= endMs) {
        const { field, value, reason } = error;
        const hint = 'the job may have been submitted; look for it with mete jobs before you submit it again';
        throw new MeteError('UNAVAILABLE', { field, value, reason, hint, cause: error });
      }
    }
    await sleep(retries.pauseMs);
  }
}
