/**
 * Watches a key prefix in etcd, with reconnects. The watchers of the etcd3 library resume from their last revision:
 * they end when it is compacted, and they reuse a stream that was rejected for its expired token. This watcher has its
 * own stream, watches from the current revision, and reports a possible change whenever it starts again: the caller
 * then reads the current keys.
 */
import { type Etcd3, type IDuplexStream, type IWatchRequest, type IWatchResponse, Range } from 'etcd3';
import { createBackoff } from '../../base/backoff.js';
import { forgetToken } from './etcd-client.js';

/** Exponential backoff between attempts to watch. */
const INITIAL_BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 5_000;

type Stream = IDuplexStream<IWatchRequest, IWatchResponse>;

/** Calls `changed` whenever a key with the prefix may have changed. Returns a function that stops the watch. */
export function watchPrefix(client: Etcd3, prefix: string, changed: () => void): () => void {
  const watch = new PrefixWatch(client, prefix, changed);
  void watch.run();
  return () => watch.close();
}

/** Ends the stream before it cancels it: cancelling a writable stream counts as a fault of the server. */
function end(stream: Stream): void {
  stream.end();
  stream.cancel();
}

class PrefixWatch {
  private isClosed = false;
  private stream: Stream | null = null;
  private timer: NodeJS.Timeout | undefined;
  private readonly backoff = createBackoff(INITIAL_BACKOFF_MS, MAX_BACKOFF_MS);

  constructor(
    private readonly client: Etcd3,
    private readonly prefix: string,
    private readonly changed: () => void,
  ) {}

  close(): void {
    this.isClosed = true;
    clearTimeout(this.timer);
    if (this.stream !== null) end(this.stream);
  }

  async run(): Promise<void> {
    let hasBegun = false;
    try {
      this.stream = await this.client.watchClient.watch();
      // It may have been closed while the stream was opened.
      if (!this.isClosed) hasBegun = await this.listen(this.stream);
      end(this.stream);
    } catch {
      // No server is reachable, or authentication failed.
    }
    if (this.isClosed) return;
    this.timer = setTimeout(() => void this.run(), this.backoff.next());
    if (hasBegun) this.backoff.reset();
  }

  /** Resolves when the stream ends: whether the watch had started. */
  private listen(stream: Stream): Promise<boolean> {
    return new Promise((resolve) => {
      let hasBegun = false;
      const over = (): void => resolve(hasBegun);
      stream.on('error', over);
      stream.on('end', over);
      stream.on('data', ({ canceled, created, events }) => {
        if (canceled) {
          // etcd reports `permission denied` for expired tokens too.
          forgetToken(this.client);
          return over();
        }
        hasBegun = true;
        if (created || events.length > 0) this.changed();
      });
      const range = Range.prefix(this.prefix);
      stream.write({ create_request: { key: range.start, range_end: range.end } });
    });
  }
}
