/**
 * Samples all workers of a load test periodically and produces one row of figures per second. A `window` measures any
 * other period, such as the steady state or a step.
 */
import { type Moment, overSeconds, type Row, rowOf } from './figures.js';
import { addLatencies, createLatencySet, type LatencySet } from './histograms.js';
import { type Counter, type Counts, noCounts, type WorkerSample } from './measures.js';
import type { RemoteWorker } from './worker-channel.js';
import { processorTimes } from './system-limits.js';
import { createWaitingTimes } from './waiting-times.js';

export type Phase = 'joining' | 'warm-up' | 'steady' | 'draining';

export interface TimedRow {
  /** Milliseconds since the first submission; negative before it. */
  readonly atMs: number;
  readonly phase: Phase;
  readonly figures: Row;
}

export interface WatchOptions {
  readonly workers: readonly RemoteWorker[];
  /** Metrics of the master that are cheap enough for every second. */
  readonly readMaster: () => Promise<Readonly<Record<string, number>>>;
  readonly onRow: (row: TimedRow) => void;
  /** Checked at every sample; an error ends the test. */
  readonly isStopped: () => boolean;
}

export interface Window {
  readonly latencies: LatencySet;
  /** Ends the window: its figures until now, including tasks that still wait. */
  readonly end: () => Promise<Row>;
}

export interface Watch {
  readonly rows: readonly TimedRow[];
  readonly last: () => Moment;
  /** The master's reason for persistently rejecting agents or frameworks; null if it does not. */
  readonly refusal: () => string | null;
  /** Sets time 0. */
  readonly start: () => void;
  /** Since time 0. */
  readonly elapsedMs: () => number;
  /** Samples until the condition holds or the test is stopped. A window opened right afterwards has no earlier data. */
  readonly until: (phase: Phase, condition: (counts: Counts) => boolean | Promise<boolean>) => Promise<void>;
  /** Starts a measurement period. */
  readonly window: () => Window;
}

const ROW_MS = 1000;
const SAMPLE_INTERVAL_MS = 50;

const NOTHING: Moment = { atMs: 0, counts: noCounts(), master: {}, processors: { busyMs: 0, allMs: 0 } };

export function createWatch(options: WatchOptions): Watch {
  const { onRow, isStopped } = options;
  const rows: TimedRow[] = [];
  const windows = new Set<LatencySet>();
  let startMs = performance.now();
  let now = NOTHING;
  let refusal: string | null = null;
  let rowStart: Moment | null = null;
  let inRow = createLatencySet();
  const waitingTimes = createWaitingTimes();
  /** The figures from a moment until now. */
  const ended = (from: Moment, latencies: LatencySet): Row => {
    const { atMs, counts } = now;
    for (const name of ['offerLatencyMs', 'taskLatencyMs'] as const) {
      waitingTimes.addWaiting(latencies[name], atMs, counts.waiting);
    }
    return rowOf(now, from, latencies);
  };
  /** `whole`: fetch latencies even if the second is not over. */
  const sample = async (phase: Phase, whole = false): Promise<void> => {
    const isRow = rowStart === null || performance.now() - rowStart.atMs >= ROW_MS;
    const { samples, moment } = await readMoment(options, isRow || whole ? null : now);
    now = moment;
    waitingTimes.recordSubmitted(now.atMs, now.counts.submitted);
    refusal = samples.find((one) => one.refusal !== undefined)?.refusal ?? null;
    for (const { latencies } of samples) for (const set of [inRow, ...windows]) addLatencies(set, latencies);
    if (!isRow) return;
    if (rowStart !== null) {
      const row = { atMs: Math.round(now.atMs - startMs), phase, figures: ended(rowStart, inRow) };
      rows.push(row);
      onRow(row);
    }
    inRow = createLatencySet();
    rowStart = now;
  };
  return {
    rows,
    last: () => now,
    refusal: () => refusal,
    start() {
      const passedMs = Math.round(performance.now() - startMs);
      startMs += passedMs;
      rows.forEach((row, i) => (rows[i] = { ...row, atMs: row.atMs - passedMs }));
    },
    elapsedMs: () => performance.now() - startMs,
    async until(phase, condition) {
      while (!isStopped()) {
        await sample(phase);
        // Latencies until now belong to the period that ends here, not to a following window.
        if (await condition(now.counts)) return sample(phase, true);
        await new Promise((resolve) => setTimeout(resolve, SAMPLE_INTERVAL_MS));
      }
    },
    window() {
      const from = now;
      const firstRow = rows.length;
      const latencies = createLatencySet();
      windows.add(latencies);
      return {
        latencies,
        async end() {
          await sample('steady', true);
          windows.delete(latencies);
          return overSeconds(ended(from, latencies), rows.slice(firstRow).map(({ figures }) => figures));
        },
      };
    },
  };
}

/** Reads the current state. Values that are only read once per second are taken from `before`, if given. */
async function readMoment(
  { workers, readMaster }: WatchOptions,
  before: Moment | null,
): Promise<{ samples: WorkerSample[]; moment: Moment }> {
  const counted = async (): Promise<{ samples: WorkerSample[]; atMs: number }> => {
    const samples = await Promise.all(workers.map((worker) => worker.sample(before === null)));
    return { samples, atMs: performance.now() };
  };
  // The master may respond late or not at all.
  const [{ samples, atMs }, master] = await Promise.all([counted(), before?.master ?? readMaster()]);
  const processors = before?.processors ?? processorTimes();
  return { samples, moment: { atMs, counts: summed(samples), master, processors } };
}

function summed(samples: readonly WorkerSample[]): Counts {
  const sum = noCounts();
  for (const { counts } of samples) for (const name in sum) sum[name as Counter] += counts[name as Counter];
  return sum;
}
