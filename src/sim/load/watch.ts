/**
 * Samples all workers of a load test periodically and produces one row of figures per second. A `window` measures any
 * other period, such as the steady state or a step.
 */
import { type Moment, overSeconds, type Row, rowOf } from './figures.js';
import { addLatencies, createLatencySet, type LatencySet } from './histograms.js';
import { type Counter, type Counts, noCounts, type WorkerSample } from './measures.js';
import type { RemoteWorker } from './worker-channel.js';
import { processorTimes } from './system-limits.js';
import { WaitingTimes } from './waiting-times.js';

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

const ROW_MS = 1000;
const SAMPLE_INTERVAL_MS = 50;

const NOTHING: Moment = { atMs: 0, counts: noCounts(), master: {}, processors: { busyMs: 0, allMs: 0 } };

export class Watch {
  readonly rows: TimedRow[] = [];
  /** The latest sample. */
  last = NOTHING;
  /** The master's reason for persistently rejecting agents or frameworks; null if it does not. */
  refusal: string | null = null;
  private readonly windows = new Set<LatencySet>();
  private readonly waitingTimes = new WaitingTimes();
  private startMs = performance.now();
  private rowStart: Moment | null = null;
  private inRow = createLatencySet();

  constructor(private readonly options: WatchOptions) {}

  /** Sets time 0. */
  start(): void {
    const passedMs = Math.round(this.elapsedMs());
    this.startMs += passedMs;
    this.rows.forEach((row, i) => (this.rows[i] = { ...row, atMs: row.atMs - passedMs }));
  }

  /** Since time 0. */
  elapsedMs(): number {
    return performance.now() - this.startMs;
  }

  /** Samples until the condition holds or the test is stopped. A window opened right afterwards has no earlier data. */
  async until(phase: Phase, condition: (counts: Counts) => boolean | Promise<boolean>): Promise<void> {
    while (!this.options.isStopped()) {
      await this.sample(phase);
      // Latencies until now belong to the period that ends here, not to a following window.
      if (await condition(this.last.counts)) return this.sample(phase, true);
      await new Promise((resolve) => setTimeout(resolve, SAMPLE_INTERVAL_MS));
    }
  }

  /** Starts a measurement period. */
  window(): Window {
    const from = this.last;
    const firstRow = this.rows.length;
    const latencies = createLatencySet();
    this.windows.add(latencies);
    const end = async (): Promise<Row> => {
      await this.sample('steady', true);
      this.windows.delete(latencies);
      return overSeconds(
        this.figuresSince(from, latencies),
        this.rows.slice(firstRow).map(({ figures }) => figures),
      );
    };
    return { latencies, end };
  }

  private figuresSince(from: Moment, latencies: LatencySet): Row {
    const { atMs, counts } = this.last;
    for (const name of ['offerLatencyMs', 'taskLatencyMs'] as const) {
      this.waitingTimes.addWaiting(latencies[name], atMs, counts.waiting);
    }
    return rowOf(this.last, from, latencies);
  }

  /** `whole`: fetch latencies even if the second is not over. */
  private async sample(phase: Phase, whole = false): Promise<void> {
    const { rowStart } = this;
    const isRow = rowStart === null || performance.now() - rowStart.atMs >= ROW_MS;
    const { samples, moment } = await readMoment(this.options, isRow || whole ? null : this.last);
    this.last = moment;
    this.waitingTimes.recordSubmitted(moment.atMs, moment.counts.submitted);
    this.refusal = samples.find((one) => one.refusal !== undefined)?.refusal ?? null;
    for (const { latencies } of samples) for (const set of [this.inRow, ...this.windows]) addLatencies(set, latencies);
    if (!isRow) return;
    if (rowStart !== null) {
      const figures = this.figuresSince(rowStart, this.inRow);
      const row = { atMs: Math.round(moment.atMs - this.startMs), phase, figures };
      this.rows.push(row);
      this.options.onRow(row);
    }
    this.inRow = createLatencySet();
    this.rowStart = moment;
  }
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
