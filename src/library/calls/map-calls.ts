/** Runs a call for each item of a sequence. Items are read only when there is room for them and for their results. */
import { setMaxListeners } from 'node:events';
import { Readable } from 'node:stream';
import { invalid } from '../../base/errors.js';
import { onAbort } from '../on-abort.js';

interface Part<R> {
  isSettled: boolean;
  value?: R;
  error?: unknown;
}

export interface MapLimits {
  /** Whether results have the order of the items. */
  readonly ordered: boolean;
  /** How many items may run or have a result that is not read yet, from 1. */
  readonly most: () => number;
  readonly signal: AbortSignal | undefined;
  /** Aborted when no call can start any more. Its reason follows the results that there are. */
  readonly closed?: AbortSignal;
  /** Aborted when the caller has stopped reading. */
  readonly left?: AbortSignal;
  /** Awaited after the first item was asked for. Its rejection ends the sequence, also an empty one. */
  readonly ready?: Promise<unknown>;
}

function iteratorOf<T>(items: Iterable<T> | AsyncIterable<T>): AsyncIterator<T> | Iterator<T> {
  const given = items as Partial<Iterable<T> & AsyncIterable<T>> | null | undefined;
  const iterator = given?.[Symbol.asyncIterator]?.() ?? given?.[Symbol.iterator]?.();
  if (iterator !== undefined) return iterator;
  throw invalid('items', items, 'it is not iterable', 'give an array or a generator');
}

/** A generator whose `return` and `throw` abort a signal at once: a plain one first awaits the pending `next`. */
export function interruptible<R>(
  create: (left: AbortSignal) => AsyncGenerator<R, void, undefined>,
): AsyncGenerator<R, void, undefined> {
  const left = new AbortController();
  const generator = create(left.signal);
  for (const name of ['return', 'throw'] as const) {
    const end = generator[name].bind(generator);
    generator[name] = (value: void) => {
      left.abort();
      return end(value);
    };
  }
  return generator;
}

/**
 * The first error ends the sequence and aborts the signal of the other calls. So does the caller when it stops reading.
 */
export async function* mapCalls<A, R>(
  items: Iterable<A> | AsyncIterable<A>,
  call: (item: A, signal: AbortSignal) => Promise<R>,
  { ordered, most, signal, closed, left, ready }: MapLimits,
): AsyncGenerator<R, void, undefined> {
  const source = iteratorOf(items);
  const stop = new AbortController();
  // Each call listens.
  setMaxListeners(0, stop.signal);
  let wake = (): void => undefined;
  const ignoreSignals = [
    signal && onAbort(signal, () => stop.abort(signal.reason)),
    ...[signal, closed, left].map((each) => each && onAbort(each, () => wake())),
  ];
  /** A call has failed, so the results of further items are not needed. */
  let hasFailed = false;
  const parts = new Set<Part<R>>();
  const start = (item: A): void => {
    const part: Part<R> = { isSettled: false };
    parts.add(part);
    const settle = (result: Partial<Part<R>>): void => {
      Object.assign(part, result, { isSettled: true });
      hasFailed ||= 'error' in result;
      wake();
    };
    call(item, stop.signal).then(
      (value) => settle({ value }),
      (error: unknown) => settle({ error }),
    );
  };
  /** The next part with a result. */
  const next = (): Part<R> | undefined => {
    for (const part of parts) {
      if (part.isSettled) return part;
      if (ordered) return undefined;
    }
    return undefined;
  };
  let isEnd = false;
  /** An item is being read. Results are yielded meanwhile: the source may wait for them. */
  let isReading = false;
  const hasRoom = (): boolean => !isEnd && !hasFailed && !stop.signal.aborted && parts.size < most();
  const read = async (): Promise<void> => {
    isReading = true;
    try {
      while (hasRoom()) {
        const item = await source.next();
        if (item.done === true) isEnd = true;
        else if (!hasFailed && !stop.signal.aborted) start(item.value);
      }
    } catch (error) {
      isEnd = true;
      parts.add({ isSettled: true, error });
    }
    isReading = false;
    wake();
  };
  try {
    signal?.throwIfAborted();
    // At once, as `for await` does: a stream may drop its data or fail unheard until it is read.
    void read();
    await ready;
    while ((!isEnd || parts.size > 0) && left?.aborted !== true) {
      signal?.throwIfAborted();
      if (parts.size === 0) closed?.throwIfAborted();
      if (!isReading && hasRoom()) void read();
      const part = next();
      if (part === undefined) {
        if (parts.size > 0 || isReading) await new Promise<void>((done) => (wake = done));
        continue;
      }
      parts.delete(part);
      if ('error' in part) throw part.error;
      yield part.value!;
    }
  } finally {
    for (const ignore of ignoreSignals) ignore?.();
    stop.abort();
    const returned = Promise.resolve(isEnd ? null : source.return?.());
    // A generator, as that of a stream, returns only after its next item, which may never come.
    if (isReading && items instanceof Readable) items.destroy();
    if (isReading) returned.catch(() => undefined);
    else await returned;
  }
}
