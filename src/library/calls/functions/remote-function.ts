/** One call of a function, from its encoded argument to its encoded outcome: in a worker, and in a test cluster. */
import type { MeteError } from '../../../base/errors.js';
import { type Failure, Frame } from '../leases/lease-wire.js';
import { decodeValue, encodeValue } from '../../../framework/modules/worker/values.js';

/** What a function can do besides computing its result. */
export interface RemoteContext {
  /** Reports progress: `onProgress` of the caller gets the number. */
  progress(done: number): void;
  /** True when the result is no longer needed. */
  readonly cancelled: boolean;
}

export type RemoteFunction = (argument: unknown, context: RemoteContext) => unknown;

/** The type and the body of the frame that answers a call. */
export type Outcome = readonly [type: number, body: Buffer];

/** The name of the tasks of a function. */
export function nameOfFunction({ name }: { readonly name: string }): string {
  return /^[\w.-]{1,60}$/.test(name) ? name : 'function';
}

function encoded(type: number, value: unknown): Outcome {
  try {
    return [type, encodeValue(value, type === Frame.RESULT ? 'result' : 'thrown value')];
  } catch (error) {
    const { field, value: shown, reason } = error as MeteError;
    const failure: Failure = { code: 'UNSENDABLE_RESULT', reason: `${field} is ${String(shown)}: ${reason}` };
    return [Frame.FAILED, encodeValue(failure, 'error')];
  }
}

/** Never rejects. It does not keep the encoded argument while the function waits. */
export function outcomeOfCall(call: RemoteFunction, argument: Uint8Array, context: RemoteContext): Promise<Outcome> {
  let returned: unknown;
  try {
    returned = call(decodeValue(argument), context);
  } catch (thrown) {
    return Promise.resolve(encoded(Frame.THROWN, thrown));
  }
  return Promise.resolve(returned).then(
    (value) => encoded(Frame.RESULT, value),
    (thrown: unknown) => encoded(Frame.THROWN, thrown),
  );
}
