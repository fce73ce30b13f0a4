/**
 * The messages between a client and the worker of a lease. The worker's code comes from the client, so both always
 * have the same version.
 */

export const Frame = {
  // From the client.
  /** The code of the function with this number: a `SentFunction`. */
  CODE: 0,
  /** A call of the function with this number; the body is the argument. */
  CALL: 1,
  /** Runs the calls since the last RUN, a batch, one after the other. Number 1: it wants STARTED. */
  RUN: 2,
  // From the worker.
  /** The first frame: the SHA-256 of each bundle that the thread has loaded. */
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
  /** An uncaught exception that is not the running call's: an earlier call or a module has left it behind. */
  LATE_ERROR: 11,
  /** The worker ends the lease. No unanswered call has started. */
  BYE: 12,
  /** Progress of the running call; the body is the number as text, or empty if the function gave no number. */
  PROGRESS: 13,
  /** A text for the log of the client. */
  WARNING: 14,
  /** The running call waits for the client: for a package on demand, or for an answer about its project. */
  FETCHING: 15,
  /** That wait has ended. The number is its time in milliseconds. */
  FETCHED: 16,
} as const;

export interface Failure {
  readonly code: 'CRASHED' | 'FILE_NOT_SENT' | 'IMPORT_FAILED' | 'UNSENDABLE_RESULT';
  readonly reason: string;
  readonly cause?: unknown;
}

/** No further call of a batch starts after this time. */
export const BATCH_MS = 25;

/** A worker that has reached the client waits so long for its response. A paused client must not keep resources. */
export const RESPONSE_MS = 3000;
