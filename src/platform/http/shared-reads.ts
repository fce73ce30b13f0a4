/**
 * Batches equal requests for large responses, which are then generated and compressed once.
 *
 * - A response is begun after all its requests have arrived, so it shows every change that was acknowledged before.
 * - A request waits while an equal response is in progress, for at most MAX_WAIT_MS from the start of that one.
 * - If the response takes long, a batch also waits while requests keep coming: until none has come for an eighth of
 *   that time, and for at most MAX_WAIT_MS.
 */
import type { Responder } from '../../base/exchange.js';
import { RecentMap } from '../../base/recent-map.js';
import { MIB } from '../../base/size.js';
import { atMost, sleep } from '../../base/wait.js';
import { FanOut, type LagBudget } from './fan-out.js';
import { acceptsGzip } from './json-stream.js';

const MAX_WAIT_MS = 2000;

/** Faster responses are not worth a delay. */
const LONG_MS = 100;

/** A batch writes each chunk to all its clients without a pause, so further requests form another one. */
const MAX_CLIENTS = 32;

/** Beyond this number of different requests, the oldest is forgotten. */
const MAX_KEYS = 256;

const MAX_LAG_BYTES = 256 * MIB;

type Respond = (responder: Responder) => Promise<void>;

/** What is known about equal requests. */
interface Series {
  /** The batch that has not begun. */
  open: { readonly fanOut: FanOut; readonly done: Promise<void> } | null;
  /** Resolves when the response in progress no longer delays the next one. */
  previous: Promise<unknown> | null;
  /** That of the last response; an estimate before the first. */
  durationMs: number;
}

export class SharedReads {
  private readonly series = new RecentMap<string, Series>(MAX_KEYS);
  private readonly budget: LagBudget = { maxBytes: MAX_LAG_BYTES, bytes: 0 };

  /** `estimateMs`: how long a response may take that no query narrows. */
  constructor(private readonly estimateMs: () => number = () => 0) {}

  /**
   * Requests are equal if their method, query, compression and `identity` are. `identity` must have all else that the
   * response depends on, above all what the client may see. Rejects if the `respond` of the batch does.
   */
  serve(exchange: Responder, identity: readonly (string | null)[], respond: Respond): Promise<void> {
    const { request } = exchange;
    const key = JSON.stringify([request.method, request.query, acceptsGzip(exchange), ...identity]);
    const series = this.series.get(key) ?? {
      open: null,
      previous: null,
      durationMs: request.query === '' ? this.estimateMs() : 0,
    };
    this.series.set(key, series);

    if (series.open === null || series.open.fanOut.size === MAX_CLIENTS) {
      const fanOut = new FanOut(request, this.budget);
      series.open = { fanOut, done: runBatch(series, fanOut, respond) };
    }
    series.open.fanOut.add(exchange);
    return series.open.done;
  }
}

async function runBatch(series: Series, fanOut: FanOut, respond: Respond): Promise<void> {
  const { previous, durationMs } = series;
  if (durationMs >= LONG_MS) await waitForOthers(fanOut, Math.min(durationMs / 8, MAX_WAIT_MS / 4));
  await previous;

  if (series.open?.fanOut === fanOut) series.open = null;
  if (fanOut.size === 0) return;

  const startMs = performance.now();
  const response = respond(fanOut);
  series.previous = atMost(MAX_WAIT_MS, response).catch(() => undefined);
  await response;
  series.durationMs = performance.now() - startMs;
}

async function waitForOthers(fanOut: FanOut, quietMs: number): Promise<void> {
  let size = 1;
  for (let waitedMs = quietMs; waitedMs <= MAX_WAIT_MS; waitedMs += quietMs) {
    await sleep(quietMs);
    if (fanOut.size <= size) return;
    size = fanOut.size;
  }
}
