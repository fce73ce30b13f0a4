/** Judges a load test, a step or a run of a search: whether rate and objective were kept, and if not, why. */
import { valueText } from '../../charts/units.js';
import { medianOf } from '../report/shift.js';
import { type Row, SILENT_MS } from './figures.js';
import type { Objective } from './objective.js';

/** All but `held` and `inconclusive` name the limit. `offers`: tasks wait beside a cluster that is mostly free. */
export type Outcome = 'held' | 'master' | 'cluster' | 'offers' | 'generator' | 'machine' | 'inconclusive';

/** What a test without enough data lacks. `ends`: it was over before its tasks ended as fast as they started. */
export type Lack = 'tasks' | 'batches' | 'time' | 'ends' | 'rate' | 'samples';

/** What can delay tasks besides the master: pauses of the generator, and a saturated machine. */
export type Distortion = 'generator' | 'machine';

export interface Verdict {
  readonly outcome: Outcome;
  /** Only of `inconclusive`; absent after an error, and in results of earlier versions. */
  readonly lacks?: Lack;
  /** The backlog near the start and near the end of the submissions. */
  readonly backlog: { readonly first: number; readonly last: number };
  /** The achieved rate, if it was below the requested one. The verdict says nothing about higher rates. */
  readonly rate?: number;
  /** The condition of the objective is true. */
  readonly isReached?: boolean;
  /** What explains a missed latency, if the master need not be its cause. */
  readonly distortion?: Distortion;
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
  /** Tasks per second; absent if tasks do not arrive at a rate for the whole time. */
  readonly requestedRate?: number | undefined;
  readonly objective?: Objective | null;
  /** Tasks waited all the time and none was launched, or too many wait to go on. */
  readonly isStuck?: boolean;
  /** Connections to the master were lost, also before the judged time: the master may have been away in it. */
  readonly hasOutage?: boolean;
  /** The master runs on another machine than the one in the figures. */
  readonly isRemote?: boolean;
}

/** The latency that counts as missed without an objective. */
export const USUAL_LIMIT = { figure: 'taskLatencyMs.p99', bound: 100 } as const;

/** The share of the requested rate that counts as all of it, and the share below which it was not tested. */
const FULL_RATE = 0.95;
const LEAST_RATE = 0.5;

/** Shorter pauses of the generator are its normal work. */
const LONG_PAUSE_MS = 20;

/** A master that gets this much CPU time would gain little from an idle machine. */
const UNHINDERED_CPUS = 0.75;

/** A 99th percentile needs 100 tasks, and a trend needs some time. */
export const MIN_TASKS = 100;
export const MIN_SUBMITTING_MS = 400;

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

/** Whether the master might have done more with a faster load generator, or with more cores. */
export function isHindered({ outcome }: Verdict): boolean {
  return outcome === 'generator' || outcome === 'machine';
}

export function hasPassed(verdict: Verdict): boolean {
  return verdict.outcome === 'held' && verdict.isReached !== true;
}

/** A step without enough data has neither passed nor failed. */
export function hasFailed(verdict: Verdict): boolean {
  return isLimited(verdict) || verdict.isReached === true;
}

export function judge(evidence: Evidence): Verdict {
  const { figures, objective, requestedRate = 0, isStuck = false } = evidence;
  const { submittedPerSecond: rate = 0 } = figures;
  const byBacklog = judgeBacklog(evidence);
  const distortion = distortionOf(evidence);
  const verdict: Verdict = {
    ...(isStuck ? { outcome: limitOf(evidence), backlog: byBacklog.backlog } : byBacklog),
    ...(rate < FULL_RATE * requestedRate ? { rate } : {}),
    ...(objective?.isReached(figures) === true ? { isReached: true } : {}),
    ...(distortion === null ? {} : { distortion }),
  };
  if (verdict.outcome !== 'held') return verdict;

  // A cluster that is full at a lower rate may be too small for the requested one.
  const leastShare = isFull(figures) ? FULL_RATE : LEAST_RATE;
  if (rate < leastShare * requestedRate) return { ...verdict, outcome: 'inconclusive', lacks: 'rate' };
  if (objective && figures[objective.figure] === undefined)
    return { ...verdict, outcome: 'inconclusive', lacks: 'samples' };
  return verdict;
}

function distortionOf(evidence: Evidence): Distortion | null {
  const { kind, figures, objective } = evidence;
  const { figure, bound } = objective?.isLatency === true ? objective : USUAL_LIMIT;
  const excessMs = (figures[figure] ?? -Infinity) - bound;
  if (kind !== 'rate' || excessMs < 0) return null;

  if (hasPausedFor(excessMs, figures)) return 'generator';
  return lacksCpus(evidence) && !isFull(figures) ? 'machine' : null;
}

/** Whether the generator has paused this long. A pause that the master had as well is not the generator's own. */
function hasPausedFor(ms: number, { generatorPauseMs = 0, masterPauseMs = 0 }: Row): boolean {
  return generatorPauseMs >= Math.max(ms, LONG_PAUSE_MS, 2 * masterPauseMs);
}

/** Whether the master was stopped or gone for seconds. A lack of CPU time would have stalled the generator, too. */
function wasMasterAway({ figures, hasOutage = false }: Evidence): boolean {
  const { masterPauseMs = 0, generatorPauseMs = 0 } = figures;
  return hasOutage || (masterPauseMs >= SILENT_MS && generatorPauseMs < PROMPT_START_MS);
}

/** Whether the machine was saturated, so that master or generator waited for a CPU. */
function lacksCpus(evidence: Evidence): boolean {
  if (wasMasterAway(evidence)) return false;

  const { figures, isRemote = false } = evidence;
  const { machineUse = 0, masterCpus = 0, generatorUse = 0 } = figures;
  return machineUse >= SATURATED && masterCpus < UNHINDERED_CPUS && (!isRemote || generatorUse >= IDLE);
}

function judgeBacklog(evidence: Evidence): Verdict {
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
  return medianOf(samples.map(({ tasks }) => tasks));
}

function useOf({ clusterUse = 0, agentUse = clusterUse }: Row): number {
  return agentUse;
}

export function isFull(figures: Row): boolean {
  return useOf(figures) >= SATURATED;
}

/** Tasks that wait beside an idle master get no offer that fits. Fragments explain that only in a well used cluster. */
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
  if (startsPromptly && isFull(figures)) return 'cluster';
  if (hasPausedFor((figures[USUAL_LIMIT.figure] ?? Infinity) / 2, figures)) return 'generator';
  if (!startsPromptly || !isIdle) return busiest(evidence);
  return useOf(figures) < IDLE ? 'offers' : 'cluster';
}

function busiest(evidence: Evidence): Outcome {
  const { masterCpus = Infinity, generatorUse = 0, generatorCpus = 0 } = evidence.figures;
  const ownCpus = generatorCpus / evidence.processes;
  if (lacksCpus(evidence) && ownCpus < UNHINDERED_CPUS) return 'machine';
  return generatorUse >= SATURATED && ownCpus > masterCpus ? 'generator' : 'master';
}

export const DISTORTION_TEXTS: Readonly<Record<Distortion, string>> = {
  generator: 'pauses of the generator explain the latency',
  machine: 'the saturated machine adds to the latency',
};

/** `outcomeText` with what explains a missed latency, unless the outcome names that already. */
export function verdictText({ outcome, distortion }: Verdict, outcomeText = OUTCOME_TEXTS[outcome]): string {
  return distortion === undefined || distortion === outcome
    ? outcomeText
    : `${outcomeText}; ${DISTORTION_TEXTS[distortion]}`;
}

export const OUTCOME_TEXTS: Readonly<Record<Outcome, string>> = {
  held: 'held',
  master: 'limited by the master',
  cluster: "limited by the cluster's size",
  offers: 'limited by a lack of usable offers',
  generator: 'limited by the load generator',
  machine: 'limited by the saturated machine',
  inconclusive: 'not enough data',
};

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
