/**
 * Batches equal requests for large responses, which are then generated and compressed once.
 *
 * - A response is begun after all its requests have arrived, so it shows every change that was acknowledged before.
 * - A request waits while an equal response is in progress, for at most MAX_WAIT_MS from the start of that one.
 * - If the last equal response took long, a request also waits for an eighth of that time, so that others can join.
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

/** Beyond this number of different requests, the oldest is forgotten; its next response starts at once. */
const MAX_KEYS = 256;

const MAX_LAG_BYTES = 256 * MIB;

type Respond = (responder: Responder) => Promise<void>;

/** What is known about equal requests. */
interface Series {
  /** The batch that has not begun. */
  open: { readonly fanOut: FanOut; readonly done: Promise<void> } | null;
  /** Resolves when the response in progress no longer delays the next one. */
  previous: Promise<unknown> | null;
  lastDurationMs: number;
}

export class SharedReads {
  private readonly series = new RecentMap<string, Series>(MAX_KEYS);
  private readonly budget: LagBudget = { maxBytes: MAX_LAG_BYTES, bytes: 0 };

  /**
   * Requests are equal if their method, query, compression and `identity` are. `identity` must have all else that the
   * response depends on, above all what the client may see. Rejects if the `respond` of the batch does.
   */
  serve(exchange: Responder, identity: readonly (string | null)[], respond: Respond): Promise<void> {
    const { request } = exchange;
    const key = JSON.stringify([request.method, request.query, acceptsGzip(exchange), ...identity]);
    const series = this.series.get(key) ?? { open: null, previous: null, lastDurationMs: 0 };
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
  const { previous, lastDurationMs } = series;
  if (lastDurationMs >= LONG_MS) await sleep(Math.min(lastDurationMs, MAX_WAIT_MS) / 8);
  await previous;

  if (series.open?.fanOut === fanOut) series.open = null;
  if (fanOut.size === 0) return;

  const startMs = performance.now();
  const response = respond(fanOut);
  series.previous = atMost(MAX_WAIT_MS, response).catch(() => undefined);
  await response;
  series.lastDurationMs = performance.now() - startMs;
}
