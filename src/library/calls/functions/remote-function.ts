/** One call of a function, from its encoded argument to its encoded outcome: in a worker, and in a test cluster. */
import { AsyncResource } from 'node:async_hooks';
import type { MeteError } from '../../../base/errors.js';
import { type Failure, Frame, STREAMS } from '../leases/lease-wire.js';
import { decodeValue, encodeValue } from './values.js';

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

/**
 * Passes what is written to the standard streams to `onWrite`, with the index of the stream. It returns whether to
 * write the bytes, too. The result ends the tap.
 */
export function tapOutput(onWrite: (index: number, bytes: Buffer) => boolean): () => void {
  let isOver = false;
  const undo = STREAMS.map((name, index) => {
    const stream: NodeJS.WriteStream = process[name];
    const write = Reflect.get(stream, 'write') as (...given: unknown[]) => boolean;
    const emit = Reflect.get(stream, 'emit') as (...given: unknown[]) => boolean;
    // After `drain`, a writer resumes in its own async context, so its output is attributed to the right call.
    let emitDrain = emit;
    const emitTap = (...given: unknown[]): boolean => (given[0] === 'drain' ? emitDrain : emit).apply(stream, given);
    const tap = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      const encoding = typeof rest[0] === 'string' ? (rest[0] as BufferEncoding) : 'utf8';
      const bytes = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : Buffer.from(chunk);
      if (isOver) return write.call(stream, chunk, ...rest);
      const done = typeof rest.at(-1) === 'function' ? AsyncResource.bind(rest.pop() as () => void) : undefined;
      if (!onWrite(index, bytes)) {
        if (done !== undefined) process.nextTick(done);
        return true;
      }
      const hasRoom = write.call(stream, chunk, rest[0], done);
      if (!hasRoom) emitDrain = AsyncResource.bind(emit, 'drain', stream);
      return hasRoom;
    };
    const end = Reflect.get(stream, 'end') as (...given: unknown[]) => typeof stream;
    // Later calls need the stream, so it stays open.
    const endTap = (...given: unknown[]): typeof stream => {
      if (isOver) return end.apply(stream, given);
      const done = typeof given.at(-1) === 'function' ? (given.pop() as () => void) : undefined;
      if (given[0] != null) tap(given[0] as string | Uint8Array, given[1]);
      if (done !== undefined) process.nextTick(done);
      // `pipeline` and `finished` wait for both.
      for (const event of ['finish', 'close']) process.nextTick(() => stream.emit(event));
      return stream;
    };
    stream.write = tap;
    stream.end = endTap;
    stream.emit = emitTap;
    return (): void => {
      // Other code may have replaced the taps in turn.
      if (stream.write === tap) stream.write = write;
      if (stream.end === endTap) stream.end = end;
      if (stream.emit === emitTap) stream.emit = emit;
    };
  });
  return () => {
    isOver = true;
    for (const each of undo) each();
  };
}
