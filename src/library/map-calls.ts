/** Runs a call for each item of a sequence. Items are read only when there is room for them and for their results. */
import { setMaxListeners } from 'node:events';
import { MeteError } from '../base/errors.js';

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
}

function iteratorOf<T>(items: Iterable<T> | AsyncIterable<T>): AsyncIterator<T> | Iterator<T> {
  const given = items as Partial<Iterable<T> & AsyncIterable<T>> | null | undefined;
  const iterator = given?.[Symbol.asyncIterator]?.() ?? given?.[Symbol.iterator]?.();
  if (iterator !== undefined) return iterator;
  const detail = { field: 'items', value: items, reason: 'it is not iterable', hint: 'give an array or a generator' };
  throw new MeteError('INVALID_ARGUMENT', detail);
}

/**
 * The first error ends the sequence and aborts the signal of the other calls. So does the caller when it stops reading.
 */
export async function* mapCalls<A, R>(
  items: Iterable<A> | AsyncIterable<A>,
  call: (item: A, signal: AbortSignal) => Promise<R>,
  { ordered, most, signal }: MapLimits,
): AsyncGenerator<R, void, undefined> {
  const source = iteratorOf(items);
  const stop = new AbortController();
  // Each call listens.
  setMaxListeners(0, stop.signal);
  let wake = (): void => undefined;
  const abort = (): void => {
    stop.abort(signal?.reason);
    wake();
  };
  signal?.addEventListener('abort', abort, { once: true });
  const parts = new Set<Part<R>>();
  const start = (item: A): void => {
    const part: Part<R> = { isSettled: false };
    parts.add(part);
    const settle = (result: Partial<Part<R>>): void => {
      Object.assign(part, result, { isSettled: true });
      wake();
    };
    call(item, stop.signal).then((value) => settle({ value }), (error: unknown) => settle({ error }));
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
  const read = async (): Promise<void> => {
    isReading = true;
    try {
      while (!isEnd && !stop.signal.aborted && parts.size < most()) {
        const item = await source.next();
        if (item.done === true) isEnd = true;
        else if (!stop.signal.aborted) start(item.value);
      }
    } catch (error) {
      isEnd = true;
      parts.add({ isSettled: true, error });
    }
    isReading = false;
    wake();
  };
  try {
    while (!isEnd || parts.size > 0) {
      signal?.throwIfAborted();
      if (!isReading && !isEnd && parts.size < most()) void read();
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
    signal?.removeEventListener('abort', abort);
    stop.abort();
    const returned = Promise.resolve(isEnd ? null : source.return?.());
    // A generator returns only after its next item, which may never come.
    if (isReading) returned.catch(() => undefined);
    else await returned;
  }
}
