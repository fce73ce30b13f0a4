/**
 * When a request to S3 is sent again. The rules follow "Retry behavior" in the reference of the AWS SDKs: after errors
 * of the server, throttling and broken connections, with exponential backoff and full jitter. All our requests are
 * idempotent.
 */
import { backoffMs } from '../../../base/backoff.js';
import { errorMessage, MeteError } from '../../../base/errors.js';
import { sleep } from '../../../base/wait.js';

const MAX_ATTEMPTS = 6;
const FIRST_BACKOFF_MS = 200;
const MAX_BACKOFF_MS = 2000;

/** No attempt begins later than this after the first failure, so a request that times out is repeated once. */
const MAX_RETRY_MS = 30_000;

const TRANSIENT_STATUSES: readonly number[] = [408, 429];

/** Not implemented, and HTTP version not supported. Other errors of servers can pass, such as 509 and a proxy's 520. */
const LASTING_STATUSES: readonly number[] = [501, 505];

/** They come with the status 400 or 409. */
const TRANSIENT_CODES: readonly string[] = ['RequestTimeout', 'IncompleteBody', 'OperationAborted', 'Throttling'];

export const SETTINGS_HINT =
  'check the bucket, and AWS_ENDPOINT_URL, AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';

interface ErrorResponse {
  readonly status: number;
  readonly serviceCode?: string;
}

/** The client wraps the error that has the status or the reason. */
function causesOf(error: unknown): unknown[] {
  return error instanceof Error && error.cause !== undefined ? [error, ...causesOf(error.cause)] : [error];
}

/** Undefined if no complete response has arrived. */
export function responseIn(error: unknown): ErrorResponse | undefined {
  return causesOf(error).find((cause): cause is ErrorResponse => cause instanceof Error && 'status' in cause);
}

function isTransient({ status, serviceCode = '' }: ErrorResponse): boolean {
  if (status >= 500) return !LASTING_STATUSES.includes(status);
  return TRANSIENT_STATUSES.includes(status) || TRANSIENT_CODES.includes(serviceCode);
}

function hintFor(response: ErrorResponse | undefined): string {
  if (response === undefined) return 'check AWS_ENDPOINT_URL, and the connection to that server';
  return isTransient(response) ? 'S3 is overloaded or failing; retry later' : SETTINGS_HINT;
}

/** The attempts of one request. */
export class Attempts {
  private failures = 0;
  private untilMs: number | undefined;

  constructor(private readonly location: string) {}

  /** Throws MeteError UNAVAILABLE. */
  async run<T>(request: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await request();
      } catch (error) {
        await this.failed(error);
      }
    }
  }

  /** Waits for the next attempt. Throws MeteError UNAVAILABLE if there is none. */
  async failed(cause: unknown): Promise<void> {
    this.failures++;
    this.untilMs ??= performance.now() + MAX_RETRY_MS;

    const response = responseIn(cause);
    const mayPass = response === undefined || isTransient(response);
    if (!mayPass || this.failures >= MAX_ATTEMPTS || performance.now() >= this.untilMs) {
      const reason = errorMessage(causesOf(cause).at(-1)) || errorMessage(cause);
      const hint = hintFor(response);
      throw new MeteError('UNAVAILABLE', { field: '--store', value: this.location, reason, hint, cause });
    }

    await sleep(Math.random() * backoffMs(this.failures - 1, FIRST_BACKOFF_MS, MAX_BACKOFF_MS));
  }
}
