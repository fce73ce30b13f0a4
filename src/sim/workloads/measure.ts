/**
 * Measures a simulated workload: waiting times, cluster utilization, shares of roles and frameworks, fairness, and
 * stranded resources.
 */
import { dominantShare } from '../../allocator/engine/share-order.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import { amountsOfMessages, KINDS } from './model/amounts.js';
import type { LaunchedTask, TaskStep } from './model/framework-state.js';
import {
  createDurationHistogram,
  type DurationHistogram,
  type Percentiles,
  percentilesOf,
  recordDuration,
} from './model/duration-histogram.js';
import type { Workload } from './model/workload.js';
import {
  type Amounts, createUsageLedger, fairness, recordTask, strandedShares, type UsageLedger, waitingNeeds,
} from './usage-ledger.js';
import { type JobResults, JobTimes } from './job-times.js';
import type { Simulation } from './simulation.js';

/** Number of samples kept; beyond twice that, every second one is dropped. */
const MOMENTS = 300;

/** Amounts or shares by resource. */
export type ByKind = Readonly<Record<string, number>>;

export interface Moment {
  readonly atMs: number;
  /** Dominant share of each role, in the order of `SimulationResult.roles`. */
  readonly shares: readonly number[];
  readonly used: ByKind;
  /** Null while fewer than two roles have a backlog. */
  readonly fairness: number | null;
  readonly stranded: ByKind;
}

/** Result of a role or framework. */
export interface GroupResult {
  readonly name: string;
  /** Number of finished tasks. */
  readonly ended: number;
  readonly waitingMs: Percentiles;
  /** Dominant share: mean over time, and at the end. */
  readonly meanShare: number;
  readonly lastShare: number;
  /** Resources held at the end. */
  readonly holds: ByKind;
}

export interface Measure {
  readonly stepped: (step: TaskStep, task: LaunchedTask, atMs: number, framework: number) => void;
  /** Takes a sample; call it periodically. */
  moment(simulation: Simulation): void;
  /** The final result; call it once. */
  result(simulation: Simulation): Measured;
}

export interface Measured {
  readonly waitingMs: Percentiles;
  /** Waiting times of probe tasks; null without probes. */
  readonly probeWaitingMs: Percentiles | null;
  readonly jobs: JobResults;
  readonly ended: number;
  readonly lost: number;
  /** Utilization by resource, averaged over time. */
  readonly used: ByKind;
  readonly stranded: ByKind;
  readonly fairness: number | null;
  readonly roles: readonly GroupResult[];
  readonly frameworks: readonly GroupResult[];
  readonly moments: readonly Moment[];
}

interface Group {
  readonly name: string;
  readonly held: Amounts;
  readonly times: DurationHistogram;
  ended: number;
  /** Integral of the dominant share over time, in milliseconds. */
  shareMs: number;
}

interface Totals {
  readonly ledger: UsageLedger;
  readonly whole: Group;
  readonly probes: Group | null;
  readonly jobs: JobTimes;
  readonly roles: readonly Group[];
  readonly frameworks: readonly Group[];
  /** Total resources by agent. */
  readonly agents: Map<AgentId, Amounts>;
  lost: number;
  /** Time of the previous sample. */
  atMs: number;
  /** Integrals over time, in milliseconds. */
  readonly usedMs: Amounts;
  readonly strandedMs: Amounts;
  fairMs: number;
  /** Time with at least two competing roles. */
  contendedMs: number;
  moments: Moment[];
  /** Only every n-th sample is kept. */
  stride: number;
  seen: number;
}

function createGroup(name: string, held: Amounts): Group {
  return { name, held, times: createDurationHistogram(), ended: 0, shareMs: 0 };
}

/** The first `warmUpMs` are excluded from the results; they only have samples for charts. */
export function createMeasure(workload: Workload, startMs: number, warmUpMs: number): Measure {
  const warmMs = startMs + warmUpMs;
  const ledger = createUsageLedger(workload);
  const roles = new Map([...ledger.byRole].map(([name, held]) => [name, createGroup(name, held)]));
  const totals: Totals = {
    ledger,
    whole: createGroup('', ledger.used),
    probes: workload.frameworks.some(({ isProbe }) => isProbe === true) ? createGroup('', ledger.used) : null,
    jobs: new JobTimes(ledger.total),
    roles: [...roles.values()],
    frameworks: workload.frameworks.map(({ name }, i) => createGroup(name, ledger.byFramework[i]!)),
    agents: new Map(),
    lost: 0,
    atMs: startMs,
    usedMs: new Float64Array(KINDS.length),
    strandedMs: new Float64Array(KINDS.length),
    fairMs: 0,
    contendedMs: 0,
    moments: [],
    stride: 1,
    seen: 0,
  };
  const groupsOf = workload.frameworks.map(({ role, isProbe }, i) => {
    const own = [totals.whole, roles.get(role)!, totals.frameworks[i]!];
    return isProbe === true ? [...own, totals.probes!] : own;
  });
  return {
    stepped(step, task, atMs, position) {
      if (step === 'running') return;
      recordTask(ledger, position, task, step === 'launched' ? 1 : -1);
      if (step === 'launched' && task.batch.atMs >= warmUpMs) totals.jobs.addLaunch(task.batch, atMs - startMs);
      if (atMs < warmMs) return;
      if (step === 'lost') totals.lost++;
      for (const group of groupsOf[position]!) {
        if (step === 'ended') group.ended++;
        else if (step === 'launched') recordDuration(group.times, atMs - startMs - task.batch.atMs);
      }
    },
    moment(simulation) {
      watch(totals, workload, simulation, warmMs);
    },
    result(simulation) {
      watch(totals, workload, simulation, warmMs);
      const spanMs = simulation.world.nowMs - startMs;
      const startedJobs = totals.jobs.all.count;
      // Waiting tasks count, too; otherwise starvation would lower the waiting times.
      simulation.frameworks.forEach(({ backlog }, position) => {
        for (const { batch, left } of backlog.waiting) {
          for (const group of groupsOf[position]!) recordDuration(group.times, spanMs - batch.atMs, left);
          if (batch.atMs >= warmUpMs) totals.jobs.addJob(batch, spanMs);
        }
      });
      return resultOf(totals, spanMs - warmUpMs, startedJobs);
    },
  };
}

function watch(totals: Totals, { weights }: Workload, simulation: Simulation, warmMs: number): void {
  const { ledger, roles, frameworks } = totals;
  const { nowMs, startMs } = simulation.world;
  if (nowMs === totals.atMs) return;
  const sinceMs = Math.max(0, nowMs - Math.max(totals.atMs, warmMs));
  totals.atMs = nowMs;
  const wanting = new Set<string>();
  for (const { plan, backlog } of simulation.frameworks) if (backlog.count > 0) wanting.add(plan.role);
  for (const group of frameworks) group.shareMs += dominantShare(group.held, ledger.total) * sinceMs;
  const contenders: number[] = [];
  const shares = roles.map((role) => {
    const share = dominantShare(role.held, ledger.total);
    role.shareMs += share * sinceMs;
    if (wanting.has(role.name)) contenders.push(share / (weights?.[role.name] ?? 1));
    return share;
  });
  const fair = fairness(contenders);
  if (fair !== null) {
    totals.fairMs += fair * sinceMs;
    totals.contendedMs += sinceMs;
  }
  addNewAgents(totals, simulation);
  const stranded = strandedShares(ledger, totals.agents, waitingNeeds(simulation.frameworks));
  const used = ledger.used.map((amount, i) => (ledger.total[i]! > 0 ? amount / ledger.total[i]! : 0));
  used.forEach((share, i) => (totals.usedMs[i]! += share * sinceMs));
  stranded.forEach((share, i) => (totals.strandedMs[i]! += share * sinceMs));
  if (totals.seen++ % totals.stride !== 0) return;
  const total = ledger.total;
  const moment = { atMs: nowMs - startMs, shares, used: byKind(used, total), fairness: fair };
  totals.moments.push({ ...moment, stranded: byKind(stranded, total) });
  if (totals.moments.length < MOMENTS * 2) return;
  totals.moments = totals.moments.filter((_, i) => i % 2 === 0);
  totals.stride *= 2;
}

function addNewAgents({ agents }: Totals, { master }: Simulation): void {
  if (agents.size === master.state.agents.size) return;
  for (const { id, total } of master.state.agents.values()) {
    if (agents.has(id)) continue;
    const amounts = amountsOfMessages(resourcesToMessages(total));
    agents.set(id, Float64Array.from(KINDS, (kind) => amounts[kind] ?? 0));
  }
}

/** Amounts of the resources that the cluster has, rounded for display. */
function byKind(amounts: Amounts, total: Amounts): ByKind {
  const entries = KINDS.map((kind, i) => [kind, Math.round(amounts[i]! * 10_000) / 10_000 + 0] as const);
  return Object.fromEntries(entries.filter((_, i) => total[i]! > 0));
}

function resultOf(totals: Totals, spanMs: number, startedJobs: number): Measured {
  const { ledger, whole, probes, jobs, roles, frameworks, lost, contendedMs, moments } = totals;
  const span = Math.max(1, spanMs);
  const group = ({ name, held, times, ended, shareMs }: Group): GroupResult => ({
    name,
    ended,
    waitingMs: percentilesOf(times),
    meanShare: shareMs / span,
    lastShare: dominantShare(held, ledger.total),
    holds: byKind(held, ledger.total),
  });
  return {
    waitingMs: percentilesOf(whole.times),
    probeWaitingMs: probes === null ? null : percentilesOf(probes.times),
    jobs: { all: jobs.all, large: jobs.large, waiting: jobs.all.count - startedJobs },
    ended: whole.ended,
    lost,
    used: byKind(totals.usedMs.map((sum) => sum / span), ledger.total),
    stranded: byKind(totals.strandedMs.map((sum) => sum / span), ledger.total),
    fairness: contendedMs === 0 ? null : totals.fairMs / contendedMs,
    roles: roles.map(group),
    frameworks: frameworks.map(group),
    moments,
  };
}
