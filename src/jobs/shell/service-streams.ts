/**
 * Responds with the addresses of services. With `?watch` the response is a stream of JSON lines: the whole list at
 * first and after each change, and an empty line as a heartbeat. A slow client skips lists, so nothing piles up.
 */
import type { Exchange, ExchangeStream } from '../../base/exchange.js';
import { startTimer } from '../../base/long-timer.js';
import { respondText } from '../../platform/http/responses.js';
import type { FoundJob } from './found-job.js';

/** Changes within this time become one line; in large clusters, within a multiple of the time that a line takes. */
const GATHER_MS = 50;
const GATHER_FACTOR = 20;
const LONGEST_GATHER_MS = 500;
/** Streams also look for changes then: of permissions, of ports, and jobs that have no healthy instances. */
const HEARTBEAT_MS = 3_000;
const MAX_STREAMS = 200;

type ToJson = (found: FoundJob) => string;

/** The pieces of the response; null if the service does not exist. */
type Read = (toJson: ToJson) => readonly string[] | null;

interface Watcher {
  readonly out: ExchangeStream;
  readonly read: Read;
  sent: readonly string[];
}

export interface ServiceStreams {
  /** False if there is nothing to read; then the request is not answered. */
  respond(exchange: Exchange, read: Read): boolean;
}

export function isWatching({ request }: Exchange): boolean {
  const watch = new URLSearchParams(request.query).get('watch');
  return request.method === 'GET' && watch !== null && watch !== 'false' && watch !== '0';
}

/** Returns false when the stream has ended. */
function update(watcher: Watcher, toJson: ToJson, beats: boolean): boolean {
  const { out, read, sent } = watcher;
  if (out.bufferedBytes > 0) return true;
  const pieces = read(toJson);
  if (pieces === null) {
    out.end();
    return false;
  }
  const isSame = pieces.length === sent.length && pieces.every((piece, i) => piece === sent[i]);
  if (isSame && !beats) return true;
  out.write(Buffer.from(`${isSame ? '' : pieces.join('')}\n`));
  watcher.sent = pieces;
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

/** `onChange` calls a listener when healthy instances change, until its result is called. */
export function createServiceStreams(toJson: ToJson, onChange: (listener: () => void) => () => void): ServiceStreams {
  const watchers = new Set<Watcher>();
  let stop: (() => void) | null = null;
  let isGathering = false;
  let gatherMs = GATHER_MS;
  const look = (beats: boolean): void => {
    const startMs = performance.now();
    const shared = memoized(toJson);
    for (const watcher of watchers) if (!update(watcher, shared, beats)) watchers.delete(watcher);
    gatherMs = Math.min(Math.max(GATHER_MS, GATHER_FACTOR * (performance.now() - startMs)), LONGEST_GATHER_MS);
    if (watchers.size === 0) stop?.();
  };
  const lookSoon = (): void => {
    if (isGathering) return;
    isGathering = true;
    startTimer(() => {
      isGathering = false;
      look(false);
    }, gatherMs).unref();
  };
  const start = (): (() => void) => {
    const heartbeat = setInterval(() => look(true), HEARTBEAT_MS).unref();
    const unsubscribe = onChange(lookSoon);
    return () => {
      clearInterval(heartbeat);
      unsubscribe();
      stop = null;
    };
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
        const watcher: Watcher = { out, read, sent: pieces };
        watchers.add(watcher);
        exchange.onAborted(() => watchers.delete(watcher));
        out.write(Buffer.from(`${pieces.join('')}\n`));
        out.onDrain(lookSoon);
        stop ??= start();
      }
      return true;
    },
  };
}
