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
import type { TaskBatch, Workload } from './model/workload.js';
import {
  type Amounts,
  createUsageLedger,
  recordTask,
  strandedShares,
  type UsageLedger,
  waitingNeeds,
} from './usage-ledger.js';
import { Fairness } from './fairness.js';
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
  /** Integral of the dominant share over time, in milliseconds, up to `summedAtMs`. */
  shareMs: number;
  summedAtMs: number;
}

function createGroup(name: string, held: Amounts): Group {
  return { name, held, times: createDurationHistogram(), ended: 0, shareMs: 0, summedAtMs: -Infinity };
}

export class Measure {
  private readonly ledger: UsageLedger;
  private readonly fairness: Fairness;
  private readonly whole: Group;
  private readonly probes: Group | null;
  private readonly jobs: JobTimes;
  private readonly roles: readonly Group[];
  private readonly frameworks: readonly Group[];
  /** By framework: the groups in which its tasks count. */
  private readonly groupsOf: readonly (readonly Group[])[];
  /** Total resources by agent. */
  private readonly agents = new Map<AgentId, Amounts>();
  private lost = 0;
  /** Time of the previous sample. */
  private atMs: number;
  /** Integrals over time, in milliseconds. */
  private readonly usedMs = new Float64Array(KINDS.length);
  private readonly strandedMs = new Float64Array(KINDS.length);
  private fairMs = 0;
  /** Time with at least two competing roles. */
  private contendedMs = 0;
  private moments: Moment[] = [];
  /** Only every n-th sample is kept. */
  private stride = 1;
  private seen = 0;

  /** The first `warmUpMs` are excluded from the results; they only have samples for charts. */
  constructor(
    workload: Workload,
    private readonly startMs: number,
    private readonly warmUpMs: number,
  ) {
    const ledger = createUsageLedger(workload);
    const roles = new Map([...ledger.byRole].map(([name, held]) => [name, createGroup(name, held)]));
    this.ledger = ledger;
    this.fairness = new Fairness(ledger, workload.weights);
    this.whole = createGroup('', ledger.used);
    this.probes = workload.frameworks.some(({ isProbe }) => isProbe === true) ? createGroup('', ledger.used) : null;
    this.jobs = new JobTimes(ledger.total);
    this.roles = [...roles.values()];
    this.frameworks = workload.frameworks.map(({ name }, i) => createGroup(name, ledger.byFramework[i]!));
    this.groupsOf = workload.frameworks.map(({ role, isProbe }, i) => {
      const own = [this.whole, roles.get(role)!, this.frameworks[i]!];
      return isProbe === true ? [...own, this.probes!] : own;
    });
    this.atMs = startMs;
  }

  stepped(step: TaskStep, task: LaunchedTask, atMs: number, framework: number): void {
    const { startMs, warmUpMs } = this;
    if (step === 'running') return;

    this.sumUse(this.groupsOf[framework]!, atMs);
    recordTask(this.ledger, framework, task, step === 'launched' ? 1 : -1);
    if (step === 'launched' && task.batch.atMs >= warmUpMs) this.jobs.addLaunch(task.batch, atMs - startMs);
    if (atMs < startMs + warmUpMs) return;
    if (step === 'lost') this.lost++;
    for (const group of this.groupsOf[framework]!) {
      if (step === 'ended') group.ended++;
      else if (step === 'launched') recordDuration(group.times, atMs - this.waitsSinceMs(task.batch));
    }
  }

  /** Takes a sample; call it periodically. */
  moment(simulation: Simulation): void {
    const { ledger, roles, startMs } = this;
    const { nowMs } = simulation.world;
    if (nowMs === this.atMs) return;
    const sinceMs = Math.max(0, nowMs - Math.max(this.atMs, startMs + this.warmUpMs));
    this.atMs = nowMs;
    const shares = roles.map(({ held }) => dominantShare(held, ledger.total));
    const fair = this.fairness.index(simulation.frameworks);
    if (fair !== null) {
      this.fairMs += fair * sinceMs;
      this.contendedMs += sinceMs;
    }
    this.addNewAgents(simulation);
    const stranded = strandedShares(ledger, this.agents, waitingNeeds(simulation.frameworks));
    const used = ledger.used.map((amount, i) => (ledger.total[i]! > 0 ? amount / ledger.total[i]! : 0));
    stranded.forEach((share, i) => (this.strandedMs[i]! += share * sinceMs));
    if (this.seen++ % this.stride !== 0) return;
    const total = ledger.total;
    const moment = { atMs: nowMs - startMs, shares, used: byKind(used, total), fairness: fair };
    this.moments.push({ ...moment, stranded: byKind(stranded, total) });
    if (this.moments.length < MOMENTS * 2) return;
    this.moments = this.moments.filter((_, i) => i % 2 === 0);
    this.stride *= 2;
  }

  /** The final result; call it once. */
  result(simulation: Simulation): Measured {
    const {
      ledger: { total },
      whole,
      probes,
      jobs,
      contendedMs,
      warmUpMs,
    } = this;
    this.moment(simulation);
    this.sumUse([whole, ...this.roles, ...this.frameworks], simulation.world.nowMs);

    const elapsedMs = simulation.world.nowMs - this.startMs;
    const startedJobs = jobs.all.count;
    // Waiting tasks count, too; otherwise starvation would lower the waiting times.
    simulation.frameworks.forEach(({ backlog }, position) => {
      for (const { batch, left } of backlog.waiting) {
        const waitMs = simulation.world.nowMs - this.waitsSinceMs(batch);
        for (const group of this.groupsOf[position]!) recordDuration(group.times, waitMs, left);
        if (batch.atMs >= warmUpMs) jobs.addJob(batch, elapsedMs);
      }
    });
    const span = Math.max(1, elapsedMs - warmUpMs);
    const resultOf = ({ name, held, times, ended, shareMs }: Group): GroupResult => ({
      name,
      ended,
      waitingMs: percentilesOf(times),
      meanShare: shareMs / span,
      lastShare: dominantShare(held, total),
      holds: byKind(held, total),
    });
    return {
      waitingMs: percentilesOf(whole.times),
      probeWaitingMs: probes === null ? null : percentilesOf(probes.times),
      jobs: { all: jobs.all, large: jobs.large, waiting: jobs.all.count - startedJobs },
      ended: whole.ended,
      lost: this.lost,
      used: byKind(
        this.usedMs.map((sum, i) => sum / span / total[i]!),
        total,
      ),
      stranded: byKind(
        this.strandedMs.map((sum) => sum / span),
        total,
      ),
      fairness: contendedMs === 0 ? null : this.fairMs / contendedMs,
      roles: this.roles.map(resultOf),
      frameworks: this.frameworks.map(resultOf),
      moments: this.moments,
    };
  }

  /**
   * Adds what the groups have held since their last change. Samples would not do: in a log of months they are hours
   * apart, and miss or magnify shorter jobs.
   */
  private sumUse(groups: readonly Group[], atMs: number): void {
    for (const group of groups) {
      const sinceMs = Math.max(0, atMs - Math.max(group.summedAtMs, this.startMs + this.warmUpMs));
      group.summedAtMs = atMs;
      group.shareMs += dominantShare(group.held, this.ledger.total) * sinceMs;
      if (group === this.whole) group.held.forEach((amount, i) => (this.usedMs[i]! += amount * sinceMs));
    }
  }

  private waitsSinceMs({ atMs, lostMs }: TaskBatch): number {
    return lostMs ?? this.startMs + atMs;
  }

  private addNewAgents({ master }: Simulation): void {
    if (this.agents.size === master.state.agents.size) return;
    for (const { id, total } of master.state.agents.values()) {
      if (this.agents.has(id)) continue;
      const amounts = amountsOfMessages(resourcesToMessages(total));
      this.agents.set(
        id,
        Float64Array.from(KINDS, (kind) => amounts[kind] ?? 0),
      );
    }
  }
}

/** Amounts of the resources that the cluster has, rounded for display. */
function byKind(amounts: Amounts, total: Amounts): ByKind {
  const entries = KINDS.map((kind, i) => [kind, Math.round(amounts[i]! * 10_000) / 10_000 + 0] as const);
  return Object.fromEntries(entries.filter((_, i) => total[i]! > 0));
}
