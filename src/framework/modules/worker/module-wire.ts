/** What a framework and the runner of its module (module-runner.ts) exchange. Both have the same version. */
import type { ClientAddress } from './client-address.js';
import type { CodeOrigin } from './load-code.js';

/** The piece of a task, as executors see it. */
export interface RunnerPiece extends ClientAddress, CodeOrigin {
  readonly taskId: string;
  /** The module's piece, encoded as values.ts does. */
  readonly value: Uint8Array;
}

/** The part of a task, as executors see it. */
export interface RunnerPart {
  readonly value: Uint8Array;
  /** The time that the runner took before `run`, which says nothing about the speed of the module. */
  readonly setupMs: number;
}

/** The frames on the connection of a thread. */
export const RunnerFrame = {
  /** Output, to the stream with this index in STREAMS. */
  OUTPUT: 0,
  /** A `RunFailure`. */
  FAILURE: 1,
  /** The framework responds with the same frame, so it has all frames before it. */
  SYNC: 2,
} as const;

/** What the status of a failed task cannot carry. */
export interface RunFailure {
  readonly taskId: string;
  /** Absent if it cannot be sent. */
  readonly thrown?: unknown;
  /** Why the rule of project-files.ts fails the task, whatever it has thrown. */
  readonly fault?: string;
  /** The index of the input that was read last; absent: none. */
  readonly input?: number | undefined;
}
