/**
 * Samples all workers of a load test periodically and produces one row of figures per second. A `window` measures any
 * other time span, such as the steady state or a step.
 */
import { MeteError } from '../../base/errors.js';
import { atMost, sleep } from '../../base/wait.js';
import { percentileMs } from '../workloads/model/duration-histogram.js';
import { type Moment, overSeconds, type Row, rowOf } from './figures.js';
import { addLatencies, createLatencySet, type Latency, type LatencySet } from './histograms.js';
import type { JobProgress } from './jobs/job-figures.js';
import type { PeriodLatencies } from './latency-recorder.js';
import { type Counter, type Counts, noCounts, type SampleDetail, type WorkerSample } from './measures.js';
import { processorTimes } from './system-limits.js';
import type { BacklogSample } from './verdict.js';
import type { RemoteWorker } from './worker-channel.js';

export type Phase = 'joining' | 'preparing' | 'warm-up' | 'steady' | 'draining';

/** The figures of one second. Its latencies are those that were measured in it. */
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

/** What was sampled between two moments. */
export interface Span {
  readonly from: Moment;
  readonly to: Moment;
  readonly seconds: readonly Row[];
  readonly backlog: readonly BacklogSample[];
}

/** The figures of a span, with the latencies of the tasks that were planned in some periods. */
export interface SpanFigures {
  readonly figures: Row;
  readonly latencies: LatencySet;
  /** Tasks that have not ended. If there are any, the latencies are lower bounds. */
  readonly unfinished: number;
}

const ROW_MS = 1000;
const SAMPLE_INTERVAL_MS = 50;

/** A stopped test waits this long for a sample. */
const LAST_SAMPLE_MS = 5000;

const NOTHING: Moment = { atMs: 0, counts: noCounts(), master: {}, processors: { busyMs: 0, allMs: 0 } };

export class Watch {
  readonly rows: TimedRow[] = [];
  /** The latest sample. */
  last = NOTHING;
  /** The master's reason for persistently rejecting agents or frameworks; null if it does not. */
  refusal: string | null = null;
  /** Null without jobs. */
  jobs: JobProgress | null = null;
  private readonly backlog: BacklogSample[] = [];
  private readonly byPeriod = new Map<number, LatencySet>();
  /** Of the latest sample with latencies. */
  private unfinished: PeriodLatencies = [];
  private startMs = performance.now();
  private rowStart: Moment | null = null;
  private inRow = createLatencySet();
  /** Of `longest`. */
  private recent: LatencySet | null = null;

  constructor(
    private readonly options: WatchOptions,
    private readonly onSample?: () => void,
  ) {}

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

  /** A time since time 0, by the clock of the samples. */
  clockAt(elapsedMs: number): number {
    return this.startMs + elapsedMs;
  }

  /** Samples until the condition holds or the test is stopped. */
  async until(phase: Phase, condition: (counts: Counts) => boolean | Promise<boolean>): Promise<void> {
    while (!this.options.isStopped()) {
      await this.sample(phase, 'counts');
      // A window may begin or end here, which needs the master's CPU time of this moment.
      if (await condition(this.last.counts)) return this.sample(phase, 'latencies');
      await sleep(SAMPLE_INTERVAL_MS);
    }
  }

  /** Starts a span; the returned function ends it with the latest sample. */
  window(): () => Span {
    const from = this.last;
    const firstRow = this.rows.length;
    const firstSample = Math.max(0, this.backlog.length - 1);
    return () => {
      const seconds = this.rows.slice(firstRow).map(({ figures }) => figures);
      return { from, to: this.last, seconds, backlog: this.backlog.slice(firstSample) };
    };
  }

  /** The returned function gives the longest latency from now on, with the unfinished tasks of the latest sample. */
  longest(name: Latency): () => number {
    const recent = createLatencySet();
    this.recent = recent;
    return () => {
      this.recent = null;
      for (const { latencies } of this.unfinished) addLatencies(recent, latencies);
      return percentileMs(recent[name], 100);
    };
  }

  /** Unfinished tasks count if the latest sample had them. */
  figuresOf({ from, to, seconds }: Span, firstPeriod = 0, lastPeriod = Infinity): SpanFigures {
    const isMeant = (period: number): boolean => period >= firstPeriod && period <= lastPeriod;
    const latencies = createLatencySet();
    for (const one of this.unfinished) if (isMeant(one.period)) addLatencies(latencies, one.latencies);
    const unfinished = Math.max(...Object.values(latencies).map(({ totalCount }) => totalCount));

    for (const [period, set] of this.byPeriod) {
      if (!isMeant(period)) continue;
      for (const name of Object.keys(set) as (keyof LatencySet)[]) latencies[name].add(set[name]);
    }
    return { figures: overSeconds(rowOf(to, from, latencies), seconds), latencies, unfinished };
  }

  /** Takes one sample. At the end of a second it has latencies in any case. */
  async sample(phase: Phase, least: SampleDetail): Promise<void> {
    const { rowStart } = this;
    const isRow = rowStart === null || performance.now() - rowStart.atMs >= ROW_MS;
    const detail = isRow && least === 'counts' ? 'latencies' : least;
    const { samples, moment } = await this.unlessStopped(readMoment(this.options, detail, this.last, rowStart));

    const { submitted, waiting, starting } = moment.counts;
    this.last = moment;
    if (phase === 'steady' || phase === 'warm-up') {
      this.backlog.push({ atMs: moment.atMs, submitted, tasks: waiting + starting });
    }
    this.refusal = samples.find((one) => one.refusal !== undefined)?.refusal ?? null;
    this.jobs = samples[0]?.jobs ?? null;
    if (detail !== 'counts') this.addSamples(samples);
    this.onSample?.();
    if (!isRow) return;

    if (rowStart !== null) {
      const row = { atMs: Math.round(moment.atMs - this.startMs), phase, figures: rowOf(moment, rowStart, this.inRow) };
      this.rows.push(row);
      this.options.onRow(row);
    }
    this.inRow = createLatencySet();
    this.rowStart = moment;
  }

  private addSamples(samples: readonly WorkerSample[]): void {
    this.unfinished = samples.flatMap(({ unfinished = [] }) => unfinished);
    for (const { period, latencies } of samples.flatMap((sample) => sample.latencies)) {
      if (!this.byPeriod.has(period)) this.byPeriod.set(period, createLatencySet());
      addLatencies(this.byPeriod.get(period)!, latencies);
      addLatencies(this.inRow, latencies);
      if (this.recent !== null) addLatencies(this.recent, latencies);
    }
  }

  /** A worker that hangs must not keep a stopped test from writing its results. */
  private async unlessStopped<T extends object>(work: Promise<T>): Promise<T> {
    for (;;) {
      const result = await atMost(LAST_SAMPLE_MS, work);
      if (result !== undefined) return result;
      if (!this.options.isStopped()) continue;

      const reason = 'a process does not respond';
      throw new MeteError('TIMED_OUT', {
        field: 'load generator',
        value: undefined,
        reason,
        hint: 'use more --processes',
      });
    }
  }
}

/** Reads the current state. With counts alone, the values of master and machine are those of `before`. */
async function readMoment(
  { workers, readMaster }: WatchOptions,
  detail: SampleDetail,
  before: Moment,
  rowStart: Moment | null,
): Promise<{ samples: WorkerSample[]; moment: Moment }> {
  const counted = async (): Promise<{ samples: WorkerSample[]; atMs: number }> => {
    const samples = await Promise.all(workers.map((worker) => worker.sample(detail)));
    return { samples, atMs: performance.now() };
  };
  // The master may respond late or not at all.
  const [{ samples, atMs }, master] = await Promise.all([
    counted(),
    detail === 'counts' ? before.master : readMaster(),
  ]);
  const processors = detail === 'counts' ? before.processors : processorTimes();
  const earlierMs = before === rowStart ? 0 : (before.pauseMs ?? 0);
  const pauseMs = Math.max(earlierMs, ...samples.map((sample) => sample.pauseMs ?? 0));
  return { samples, moment: { atMs, counts: summed(samples), master, processors, pauseMs } };
}

function summed(samples: readonly WorkerSample[]): Counts {
  const sum = noCounts();
  for (const { counts } of samples) for (const name in sum) sum[name as Counter] += counts[name as Counter];
  return sum;
}
