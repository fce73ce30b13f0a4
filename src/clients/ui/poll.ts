/**
 * Polling. The pause after a response is twenty times the duration of the request, so that a page does not keep a large
 * cluster busy. The faster of the last two requests counts, since one may be slow by chance. Hidden pages do not poll.
 */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { CHANGED, isTemporary, RequestError } from './http-client.js';

const MIN_INTERVAL_MS = 2_000;
const MAX_INTERVAL_MS = 60_000;
const PAUSES = 20;
/** The shortest and the longest pause while output is followed. */
const FOLLOW_MS = [1_000, 5_000] as const;

export interface Polled<T> {
  /** The latest response, kept during temporary errors; null before the first. */
  readonly data: T | null;
  readonly error: RequestError | null;
  /** Sends a request immediately. */
  readonly again: () => void;
}

function becomesVisible(signal: AbortSignal): Promise<void> {
  if (!document.hidden) return Promise.resolve();
  return new Promise((resolve) => {
    const options = { signal };
    document.addEventListener('visibilitychange', () => (document.hidden ? undefined : resolve()), options);
  });
}

function toError(error: unknown): RequestError {
  return error instanceof RequestError ? error : new RequestError('other', `The page has failed: ${String(error)}.`);
}

/** Polls until the component is removed or `key`, which identifies the request, changes. null: no request. */
export function usePoll<T>(
  key: string | null,
  request: (key: string) => Promise<T>,
  shortestMs: number = MIN_INTERVAL_MS,
  longestMs: number = MAX_INTERVAL_MS,
): Polled<T> {
  const [state, setState] = useState<{ key: string | null; data: T | null; error: RequestError | null }>({
    key,
    data: null,
    error: null,
  });
  // A request may use values that change without its key.
  const latestRequest = useRef(request);
  latestRequest.current = request;
  const [round, setRound] = useState(0);
  const again = useCallback(() => setRound((before) => before + 1), []);
  useEffect(() => {
    addEventListener(CHANGED, again);
    return () => removeEventListener(CHANGED, again);
  }, []);
  useEffect(() => {
    if (key === null) return undefined;
    const end = new AbortController();
    const run = async (): Promise<void> => {
      let lastMs = 0;
      while (!end.signal.aborted) {
        await becomesVisible(end.signal);
        if (end.signal.aborted) return;
        const startMs = performance.now();
        let error: RequestError | null = null;
        try {
          const data = await latestRequest.current(key);
          if (!end.signal.aborted) setState({ key, data, error });
        } catch (thrown) {
          error = toError(thrown);
          const latest = error;
          // What was removed, or may no longer be read after a sign-out, must leave the page.
          const isKept = isTemporary(error);
          if (!end.signal.aborted)
            setState((old) => ({ key, data: old.key === key && isKept ? old.data : null, error: latest }));
        }
        // Until the user signs in.
        if (error?.kind === 'unauthorized' && !error.mayPass) return;
        const tookMs = performance.now() - startMs;
        const pauseMs = Math.min(longestMs, Math.max(shortestMs, PAUSES * Math.min(tookMs, lastMs)));
        lastMs = tookMs;
        await new Promise((resolve) => setTimeout(resolve, error === null ? pauseMs : MIN_INTERVAL_MS));
      }
    };
    void run();
    return () => end.abort();
  }, [key, round]);
  return state.key === key ? { data: state.data, error: state.error, again } : { data: null, error: null, again };
}

export interface Searched<T> extends Polled<T> {
  /** The same as `data`, but null while that is the response to a former search. */
  readonly found: T | null;
}

/** Polls for a page with a search field inside. Its data stays during a new search, or the field would vanish. */
export function useSearchPoll<T>(
  key: string,
  search: string,
  request: () => Promise<T>,
  shortestMs?: number,
): Searched<T> {
  const { data, error, again } = usePoll(key, async () => ({ search, response: await request() }), shortestMs);
  const requested = useRef(search);
  useEffect(() => {
    if (requested.current !== search) again();
    requested.current = search;
  }, [search]);
  return { data: data?.response ?? null, found: data?.search === search ? data.response : null, error, again };
}

/** Polls for new output. Its reads are small and many, so a slow one means a distant server more than a busy one. */
export function useFollow<T>(key: string, read: () => Promise<T>): Polled<T> {
  return usePoll(key, read, ...FOLLOW_MS);
}
