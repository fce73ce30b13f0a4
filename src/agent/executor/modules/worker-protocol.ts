/**
 * The protocol between the executor and its worker threads. A task is sent as a request and returned as an outcome.
 * Cancellation and progress are in shared memory, so neither side waits for the other. Remote inputs are transferred
 * through a shared buffer, since `read` is synchronous.
 */
import type { MessagePort } from 'node:worker_threads';

/** An encoded task and the path of its code. */
export interface WorkRequest {
  readonly taskId: string;
  readonly data: Uint8Array;
  readonly codePath: string;
  /** The variables that name the devices of the task. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** The outcome of a task: the encoded result, or an error message. */
export type WorkOutcome =
  { readonly ok: true; readonly data: Uint8Array } | { readonly ok: false; readonly message: string };

/** The `workerData` of a worker. */
export interface WorkerSetup {
  readonly shared: SharedArrayBuffer;
}

/** Size of a worker's shared memory: the cancellation flag, the kernel's id of the thread, and the completed units. */
export const SHARED_BYTES = 16;

export interface SharedCells {
  readonly cancelled: Int32Array;
  readonly kernelId: Int32Array;
  readonly doneUnits: Float64Array;
}

export function cellsOf(shared: SharedArrayBuffer): SharedCells {
  const cancelled = new Int32Array(shared, 0, 1);
  const kernelId = new Int32Array(shared, 4, 1);
  return { cancelled, kernelId, doneUnits: new Float64Array(shared, 8, 1) };
}

/** The first message of a worker: it has loaded its code and lowered its priority. */
export interface WorkerStarted {
  /** Carries all further messages, since the code of users may write to `parentPort`. */
  readonly metePort: MessagePort;
}

/** Messages of a worker about remote inputs. */
export type WorkerMessage =
  | {
      readonly type: 'read';
      readonly id: number;
      readonly url: string;
      readonly from: number;
      readonly to: number;
      readonly buffer: SharedArrayBuffer;
    }
  /** Half of the buffer was consumed. */
  | { readonly type: 'more'; readonly id: number }
  | { readonly type: 'stop'; readonly id: number };

/**
 * Layout of the buffer of a remote read: the lengths of its two halves, then the halves. Length 0 means free; END and
 * FAILED are markers.
 */
export const HALF_BYTES = 256 * 1024;
export const HEAD_BYTES = 16;
export const READ_BYTES = HEAD_BYTES + 2 * HALF_BYTES;
export const END = -1;
export const FAILED = -2;

export function lengthsOf(buffer: SharedArrayBuffer): Int32Array {
  return new Int32Array(buffer, 0, 2);
}

export function halfOf(buffer: SharedArrayBuffer, at: number): Uint8Array {
  return new Uint8Array(buffer, HEAD_BYTES + at * HALF_BYTES, HALF_BYTES);
}
