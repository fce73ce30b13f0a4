/**
 * Responds with the addresses of services. With `?watch` the response is a stream of JSON lines: the whole list at
 * first and after each change, and an empty line as a heartbeat. A slow client skips lists, so nothing piles up.
 */
import type { Exchange, ExchangeStream } from '../../base/exchange.js';
import { respondText } from '../../http/responses.js';
import type { FoundJob } from './job-service.js';

/** Streams look for changes at this interval, or in large clusters after a multiple of the time that a look takes. */
const LOOK_MS = 200;
const PAUSE_FACTOR = 50;
const LONGEST_PAUSE_MS = 1_000;
const HEARTBEAT_MS = 3_000;
const MAX_STREAMS = 200;

type ToJson = (found: FoundJob) => string;

/** The pieces of the response; null if the service does not exist. */
type Read = (toJson: ToJson) => readonly string[] | null;

interface Watcher {
  readonly out: ExchangeStream;
  readonly read: Read;
  sent: readonly string[];
  sentMs: number;
}

export interface ServiceStreams {
  /** False if there is nothing to read; then the request is not answered. */
  respond(exchange: Exchange, read: Read): boolean;
}

function isWatching({ request }: Exchange): boolean {
  const watch = new URLSearchParams(request.query).get('watch');
  return request.method === 'GET' && watch !== null && watch !== 'false' && watch !== '0';
}

/** Returns false when the stream has ended. */
function update(watcher: Watcher, toJson: ToJson, nowMs: number): boolean {
  const { out, read, sent, sentMs } = watcher;
  if (out.bufferedBytes > 0) return true;
  const pieces = read(toJson);
  if (pieces === null) {
    out.end();
    return false;
  }
  const isSame = pieces.length === sent.length && pieces.every((piece, i) => piece === sent[i]);
  if (isSame && nowMs - sentMs < HEARTBEAT_MS) return true;
  out.write(Buffer.from(`${isSame ? '' : pieces.join('')}\n`));
  watcher.sent = pieces;
  watcher.sentMs = nowMs;
  return true;
}

/** All streams share the text of a service. */
function memoized(toJson: ToJson): ToJson {
  const texts = new Map<FoundJob['job'], string>();
  return (found) => {
    const text = texts.get(found.job) ?? toJson(found);
    texts.set(found.job, text);
    return text;
  };
}

export function createServiceStreams(toJson: ToJson): ServiceStreams {
  const watchers = new Set<Watcher>();
  let timer: NodeJS.Timeout | null = null;
  const look = (): void => {
    const startMs = performance.now();
    const shared = memoized(toJson);
    for (const watcher of watchers) if (!update(watcher, shared, startMs)) watchers.delete(watcher);
    const pauseMs = Math.min(Math.max(LOOK_MS, PAUSE_FACTOR * (performance.now() - startMs)), LONGEST_PAUSE_MS);
    timer = watchers.size === 0 ? null : setTimeout(look, pauseMs).unref();
  };
  return {
    respond(exchange, read) {
      const pieces = read(toJson);
      if (pieces === null) return false;
      if (!isWatching(exchange)) exchange.respond(200, { 'content-type': 'application/json' }, pieces.join(''));
      else if (watchers.size >= MAX_STREAMS) {
        respondText(exchange, 503, `${MAX_STREAMS} clients already watch services`, { 'retry-after': '1' });
      } else {
        const out = exchange.stream(200, { 'content-type': 'application/x-ndjson', 'cache-control': 'no-store' });
        const watcher: Watcher = { out, read, sent: pieces, sentMs: performance.now() };
        watchers.add(watcher);
        exchange.onAborted(() => watchers.delete(watcher));
        out.write(Buffer.from(`${pieces.join('')}\n`));
        timer ??= setTimeout(look, LOOK_MS).unref();
      }
      return true;
    },
  };
}
