/**
 * Watches a key prefix in etcd, with reconnects. The watchers of the etcd3 library resume from their last revision:
 * they end when it is compacted, and they reuse a stream that was rejected for its expired token. This watcher has its
 * own stream, watches from the current revision, and reports a possible change whenever it starts again: the caller
 * then reads the current keys. It moves to each new connection of the client.
 */
import type { Etcd3, IDuplexStream, IWatchRequest, IWatchResponse } from 'etcd3';
import { createBackoff } from '../../base/backoff.js';
import { sleep } from '../../base/wait.js';
import type { EtcdClient } from './etcd-client.js';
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
export function watchPrefix(client: EtcdClient, prefix: string, changed: () => void): () => void {
  const backoff = createBackoff(INITIAL_BACKOFF_MS, MAX_BACKOFF_MS);
  const stopped = new AbortController();

  const run = async (): Promise<void> => {
    while (!stopped.signal.aborted) {
      // If no server is reachable, or authentication fails, the caller's reads report it.
      const outcome = await client
        .call((api, replaced) => listen(api, prefix, changed, [replaced, stopped.signal]))
        .catch(() => 'failed');
      // etcd rejects a watch with `permission denied` for expired tokens too.
      if (outcome === 'rejected') client.disconnect();
      if (outcome === 'watched') backoff.reset();
      await sleep(backoff.next(), stopped.signal);
    }
  };
  void run();
  return () => stopped.abort();
}

type Outcome = 'watched' | 'rejected' | 'failed';

/** Resolves when the stream ends, or one of the signals is aborted. */
async function listen(
  api: Etcd3,
  prefix: string,
  changed: () => void,
  signals: readonly AbortSignal[],
): Promise<Outcome> {
  const stream = await api.watchClient.watch();
  let outcome: Outcome = 'failed';
  let over = (): void => undefined;

  await new Promise<void>((resolve) => {
    over = () => resolve();
    stream.on('error', over);
    stream.on('end', over);
    for (const signal of signals) signal.addEventListener('abort', over);
    if (signals.some(({ aborted }) => aborted)) return over();

    stream.on('data', ({ canceled, created, events }) => {
      outcome = canceled ? 'rejected' : 'watched';
      if (canceled) over();
      else if (created || events.length > 0) changed();
    });
    const range = etcd.Range.prefix(prefix);
    stream.write({ create_request: { key: range.start, range_end: range.end } });
  });

  for (const signal of signals) signal.removeEventListener('abort', over);
  end(stream);
  return outcome;
}
