/** Judges a load test, or one of its steps: whether the rate was held, and if not, what limited it. */
import { valueText } from '../../charts/units.js';
import type { Row } from './figures.js';

/** `master`, `cluster` and `generator` name the limit. */
export type Outcome = 'held' | 'master' | 'cluster' | 'generator' | 'inconclusive';

/** What a test without enough data lacks. `ends`: it was over before its tasks ended as fast as they started. */
export type Lack = 'tasks' | 'batches' | 'time' | 'ends';

export interface Verdict {
  readonly outcome: Outcome;
  /** Only of `inconclusive`; absent after an error, and in results of earlier versions. */
  readonly lacks?: Lack;
  /** The backlog near the start and near the end of the submissions. */
  readonly backlog: { readonly first: number; readonly last: number };
}

export interface BacklogSample {
  readonly atMs: number;
  /** Since the start of the test. */
  readonly submitted: number;
  /** Tasks that are due and do not run yet. */
  readonly tasks: number;
}

/**
 * `rate`: tasks arrive on a schedule, which can be held. `backlog`: tasks always wait, so something is the limit.
 * `requests`: the scenario waits for responses, so the size of the cluster is no limit.
 */
export type LoadKind = 'rate' | 'backlog' | 'requests';

export interface Evidence {
  readonly kind: LoadKind;
  readonly backlog: readonly BacklogSample[];
  readonly figures: Row;
  /** The figures of each second. */
  readonly seconds: readonly Row[];
  readonly processes: number;
  /** When the first of the longest tasks of this rate ends, by the clock of the samples. Until then the cluster fills. */
  readonly filledAtMs?: number;
}

/** A 99th percentile needs 100 tasks, and a trend needs some time. */
const MIN_TASKS = 100;
const MIN_SUBMITTING_MS = 400;

/** A full cluster needs fewer tasks to show that it is too small. */
const MIN_OVERRUN_TASKS = 5;

/** The backlog may grow by this share of the submitted tasks, or by the tasks of this time. */
const NOISE_SHARE = 0.01;
const NOISE_MS = 100;

/** A backlog that lasts for this time at the end, with the tasks of this time, is no noise either. */
const STALL_MS = 1000;

/** Utilization from which something counts as saturated, and below which it counts as idle. */
const SATURATED = 0.9;
const IDLE = 0.5;

/** If launched tasks take longer to run, they are queued in the master or the generator. */
const PROMPT_START_MS = 250;

export function isLimited({ outcome }: Verdict): boolean {
  return outcome !== 'held' && outcome !== 'inconclusive';
}

export function judge(evidence: Evidence): Verdict {
  const { kind } = evidence;
  const samples = kind === 'rate' ? whileSubmitting(evidence.backlog) : evidence.backlog;
  const compared = kind === 'rate' ? beforeArrivals(samples) : samples;
  const [start, end] = [samples[0], samples.at(-1)];
  if (start === undefined || end === undefined || compared.length === 0) {
    return { outcome: 'inconclusive', lacks: 'batches', backlog: { first: 0, last: 0 } };
  }

  const ms = end.atMs - start.atMs;
  const submitted = end.submitted - start.submitted;
  const [fromMs, toMs] = [compared[0]!.atMs, compared.at(-1)!.atMs];
  const first = median(compared.filter(({ atMs }) => atMs <= fromMs + (toMs - fromMs) / 3));
  const lastThirdMs = toMs - (toMs - fromMs) / 3;
  const last = median(compared.filter(({ atMs }) => atMs >= lastThirdMs));
  const backlog = { first, last };
  const lacking = (lacks: Lack): Verdict => ({ outcome: 'inconclusive', lacks, backlog });
  if (kind === 'requests') return { outcome: busiest(evidence), backlog };
  if (kind === 'backlog') {
    return submitted + start.tasks < MIN_TASKS ? lacking('tasks') : { outcome: limitOf(evidence), backlog };
  }
  if (submitted < MIN_TASKS) {
    const isOverrun = isFull(evidence.figures) && last - first >= Math.max(MIN_OVERRUN_TASKS, submitted / 4);
    return isOverrun ? { outcome: 'cluster', backlog } : lacking('tasks');
  }
  if (ms < MIN_SUBMITTING_MS) return lacking('time');
  if (compared.length < 2) return lacking('batches');

  const perMs = submitted / ms;
  if (last - first > Math.max(NOISE_SHARE * submitted, perMs * NOISE_MS, inFlight(samples, evidence.figures)))
    return { outcome: limitOf(evidence), backlog };

  // The medians miss a stall that begins shortly before the end.
  const lasting = Math.min(...samples.filter(({ atMs }) => atMs >= end.atMs - STALL_MS).map(({ tasks }) => tasks));
  if (lasting - first > perMs * STALL_MS) return { outcome: limitOf(evidence), backlog: { first, last: end.tasks } };

  // A cluster that is too small has no backlog either, until it is full.
  return lastThirdMs < (evidence.filledAtMs ?? -Infinity) ? lacking('ends') : { outcome: 'held', backlog };
}

/** After the last submission any backlog shrinks, so that time says nothing about the rate. */
function whileSubmitting(samples: readonly BacklogSample[]): readonly BacklogSample[] {
  const total = samples.at(-1)?.submitted;
  return samples.slice(0, samples.findIndex(({ submitted }) => submitted === total) + 1);
}

/** Between two batches of tasks any backlog shrinks. So it is compared at the same phase: just before one arrives. */
function beforeArrivals(samples: readonly BacklogSample[]): readonly BacklogSample[] {
  return samples.filter(({ submitted }, at) => (samples[at + 1]?.submitted ?? 0) > submitted);
}

/** A batch may be on its way when the next one arrives. That is no backlog if tasks do not wait long. */
function inFlight(samples: readonly BacklogSample[], figures: Row): number {
  if ((figures['taskLatencyMs.p99'] ?? Infinity) > STALL_MS) return 0;

  const arrivals = samples.slice(1).map(({ submitted }, at) => ({ tasks: submitted - samples[at]!.submitted }));
  return median(arrivals.filter(({ tasks }) => tasks > 0));
}

function median(samples: readonly Pick<BacklogSample, 'tasks'>[]): number {
  const sorted = samples.map(({ tasks }) => tasks).sort((a, b) => a - b);
  return sorted[sorted.length >> 1]!;
}

function isFull({ clusterUse = 0, agentUse = clusterUse }: Row): boolean {
  return agentUse >= SATURATED;
}

/** Tasks that wait beside an idle master fit nowhere, even if fragments or quotas keep the cluster from being full. */
function limitOf(evidence: Evidence): Outcome {
  const { figures, seconds } = evidence;
  const { masterCpus = 1, generatorUse = 0, machineUse = 0 } = figures;

  // On a busy machine a master may use little CPU time because it gets no more. Its event loop is then delayed.
  const isStarved = machineUse >= SATURATED && (figures['masterLoopDelayMs'] ?? Infinity) > PROMPT_START_MS;
  const isIdle =
    masterCpus < IDLE &&
    generatorUse < IDLE &&
    !isStarved &&
    seconds.every((second) => second['masterCpus'] !== undefined);
  const startsPromptly = (figures['startLatencyMs.p50'] ?? 0) <= PROMPT_START_MS;
  return startsPromptly && (isFull(figures) || isIdle) ? 'cluster' : busiest(evidence);
}

function busiest({ figures, processes }: Evidence): Outcome {
  const { masterCpus = Infinity, generatorUse = 0, generatorCpus = 0 } = figures;
  return generatorUse >= SATURATED && generatorCpus / processes > masterCpus ? 'generator' : 'master';
}

export const OUTCOME_TEXTS: Readonly<Record<Outcome, string>> = {
  held: 'held',
  master: 'limited by the master',
  cluster: "limited by the cluster's size",
  generator: 'limited by the load generator',
  inconclusive: 'not enough data',
};

/** What to change for a verdict. `timeFlag` sets the length of the judged time. */
export function lackText(lacks: Lack, timeFlag: string, longestTaskMs: number): string {
  const taskTime = valueText(longestTaskMs, 'ms');
  const texts: Record<Lack, string> = {
    tasks: `fewer than ${MIN_TASKS} tasks were submitted after the warm-up; raise --rate or ${timeFlag}`,
    batches: `fewer than three batches of tasks arrived after the warm-up; lower --job-tasks, or raise ${timeFlag}`,
    time: `tasks arrived for less than ${MIN_SUBMITTING_MS} ms after the warm-up; raise ${timeFlag} or --tasks`,
    ends: `tasks take ${taskTime}, so the cluster was still filling; submit for twice that time (${timeFlag}), or lower --task-length`,
  };
  return texts[lacks];
}

/** How busy each possible limit was. */
export function utilizationText(figures: Row, processes: number): string {
  const { masterCpus, generatorCpus, clusterUse, agentUse = clusterUse, machineUse } = figures;
  const uses = [
    ['master CPU', masterCpus],
    ['generator CPU', generatorCpus === undefined ? undefined : generatorCpus / processes],
    ['cluster', agentUse],
    ['machine CPU', machineUse],
  ] as const;
  return uses
    .map(([name, share]) => `${name} ${share === undefined ? 'unknown' : valueText(share, 'share')}`)
    .join(', ');
}
