/**
 * Watches a key prefix in etcd, with reconnects. The watchers of the etcd3 library resume from their last revision:
 * they end when it is compacted, and they reuse a stream that was rejected for its expired token. This watcher has its
 * own stream, watches from the current revision, and reports a possible change whenever it starts again: the caller
 * then reads the current keys.
 */
import type { Etcd3, IDuplexStream, IWatchRequest, IWatchResponse } from 'etcd3';
import { createBackoff } from '../../base/backoff.js';
import { forgetToken } from './etcd-client.js';
import { etcd } from './etcd-package.js';

/** Exponential backoff between attempts to watch. */
const INITIAL_BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 5_000;

type Stream = IDuplexStream<IWatchRequest, IWatchResponse>;

/** Ends the stream before it cancels it: cancelling a writable stream counts as a fault of the server. */
function end(stream: Stream): void {
  stream.end();
  stream.cancel();
}

/** Calls `changed` whenever a key with the prefix may have changed. Returns a function that stops the watch. */
export function watchPrefix(client: Etcd3, prefix: string, changed: () => void): () => void {
  const backoff = createBackoff(INITIAL_BACKOFF_MS, MAX_BACKOFF_MS);
  let isClosed = false;
  let stream: Stream | null = null;
  let timer: NodeJS.Timeout | undefined;
  const run = async (): Promise<void> => {
    let hasBegun = false;
    try {
      stream = await client.watchClient.watch();
      // It may have been closed while the stream was opened.
      if (!isClosed) hasBegun = await listen(client, stream, prefix, changed);
      end(stream);
    } catch {
      // No server is reachable, or authentication failed.
    }
    if (isClosed) return;
    timer = setTimeout(() => void run(), backoff.next());
    if (hasBegun) backoff.reset();
  };
  void run();
  return () => {
    isClosed = true;
    clearTimeout(timer);
    if (stream !== null) end(stream);
  };
}

/** Resolves when the stream ends: whether the watch had started. */
function listen(client: Etcd3, stream: Stream, prefix: string, changed: () => void): Promise<boolean> {
  return new Promise((resolve) => {
    let hasBegun = false;
    const over = (): void => resolve(hasBegun);
    stream.on('error', over);
    stream.on('end', over);
    stream.on('data', ({ canceled, created, events }) => {
      if (canceled) {
        // etcd reports `permission denied` for expired tokens too.
        forgetToken(client);
        return over();
      }
      hasBegun = true;
      if (created || events.length > 0) changed();
    });
    const range = etcd.Range.prefix(prefix);
    stream.write({ create_request: { key: range.start, range_end: range.end } });
  });
}
