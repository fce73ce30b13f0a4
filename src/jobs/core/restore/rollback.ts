/**
 * Detects that the registry was rolled back without `mete registry restore`, as with the snapshot of a disk, or that
 * it was lost and is new. From then on, the master behaves as after a restore.
 *
 * The one proof is a stamp that the registry does not know (task-stamp.ts), and that no earlier restore explains. Agents
 * have stamps in their running and completed tasks, and in the records of their volumes. A launch waits only for the
 * report of its own agent (early-offers.ts).
 */
import type { Agent, MasterState, Task } from '../../../master/core/state.js';
import type { AgentId, TaskId } from '../../../protocol/schema/schema.js';
import type { JobRegistry } from '../../../protocol/stored/jobs.js';
import type { Registry } from '../../../protocol/stored/registry.js';
import type { Labels } from '../../../protocol/stored/job-runs.js';
import type { ControllerEffects } from '../events.js';
import { amend, type ControllerState } from '../state.js';
import { withholdStaleLimit } from '../time-limits.js';
import { createFindings, type Findings, notePredating, ownerIn, RESTORE_GRACE_MS } from './findings.js';
import { isFormerJob, isKnownLaunch, type KnownLaunches, stampIn } from './task-stamp.js';

/** An agent that does not report its completed tasks gets work after this time. */
const REPORT_TIMEOUT_MS = 2000;

/** The jobs of all controllers, as they are now. */
export interface PresentJobs extends KnownLaunches {
  readonly lastNumber: () => number;
}

interface Launch {
  readonly taskId: TaskId;
  readonly labels: Labels;
  readonly mayRun?: boolean;
}

function launchOf({ id, extras: { labels = [] } }: Task): Launch {
  return { taskId: id, labels };
}

function completedTasksOf({ frameworks, completedFrameworks, reports }: MasterState): Task[] {
  const ofJobs = [...frameworks.values(), ...completedFrameworks.values()].filter(({ info }) => info.runsJobs === true);
  const received = [...reports.received.values()].filter(({ framework }) => framework.info.runsJobs === true);
  return [
    ...ofJobs.flatMap(({ completedTasks }) => completedTasks.toArray()),
    ...received.flatMap(({ tasks }) => tasks),
  ];
}

export class RollbackWatch {
  private readonly jobs: JobRegistry;
  readonly isNewRegistry: boolean;
  /** The registration of each agent that was examined. One that returns may have worked under another master. */
  private readonly examined = new WeakMap<Agent, number | null>();
  private admissions = 0;
  /** Otherwise the findings take the completed tasks that agents report. */
  private takesReports: boolean;

  constructor(
    private readonly master: MasterState,
    { jobs, agents }: Registry,
    private findings: Findings | null,
    private readonly present: PresentJobs,
  ) {
    this.jobs = jobs;
    this.isNewRegistry = jobs.lastNumber + agents.size === 0;
    this.takesReports = findings?.isSettled !== false;
    master.reports.ofJobs = [];
  }

  /** Returns the findings that apply from now on. Call it before acting on anything that an agent has reported. */
  check(): Findings | null {
    const { counters, reports, agents } = this.master;
    const admissions = counters.plain.slave_registrations + counters.plain.slave_reregistrations;
    if (this.admissions !== admissions) {
      this.admissions = admissions;
      for (const agent of agents.values()) if (this.examined.get(agent) !== agent.reregisteredMs) this.examine(agent);
    }

    if (this.takesReports && reports.ofJobs!.length > 0) {
      // Finished work of a framework that the registry lacks concerns none of its jobs.
      const isOwn = ({ framework: { id, info } }: Task): boolean =>
        this.jobs.frameworks.get(info.principal ?? '') === id;
      this.weigh(reports.ofJobs!.splice(0).filter(isOwn).map(launchOf));
    }
    return this.findings;
  }

  /** Whether the completed tasks of an agent that has just reregistered are on their way. */
  awaitsReport(agentId: AgentId, nowMs: number): boolean {
    const { reports, agents } = this.master;
    return reports.requested.has(agentId) && nowMs < (agents.get(agentId)?.reregisteredMs ?? 0) + REPORT_TIMEOUT_MS;
  }

  /**
   * Whether the registry is new, and agents of a former cluster may be about to report. A new agent, or a first job,
   * is the sign of a new cluster.
   */
  mayLackJobs(nowMs: number): boolean {
    return this.isInGrace(nowMs) && this.master.counters.plain.slave_registrations + this.present.lastNumber() === 0;
  }

  /** Whether this agent is older than a new registry, so that further ones may be about to report. */
  awaitsOtherAgents(agentId: AgentId, nowMs: number): boolean {
    return this.isInGrace(nowMs) && (this.master.agents.get(agentId)?.reregisteredMs ?? null) !== null;
  }

  private isInGrace(nowMs: number): boolean {
    return this.isNewRegistry && this.findings === null && nowMs < (this.master.electedMs ?? nowMs) + RESTORE_GRACE_MS;
  }

  private examine(agent: Agent): void {
    this.examined.set(agent, agent.reregisteredMs);
    const tasks = [...agent.tasks].filter(({ framework }) => framework.info.runsJobs === true);
    this.weigh([...tasks.map((task) => ({ ...launchOf(task), mayRun: true })), ...agent.volumeUses.values()]);
    if (this.findings !== null) notePredating(this.findings, agent);
  }

  private isProof({ taskId, labels, mayRun = false }: Launch): boolean {
    const owner = ownerIn(taskId);
    const stamp = stampIn(labels);
    if (owner === null || stamp.generation < (this.findings?.generation ?? 0)) return false;

    // The migration knows only the latest launches of a former release, and it has forgotten some that have ended.
    if (stamp.leadership === null && !mayRun) return !isFormerJob(this.present, stamp);
    return !isKnownLaunch(this.present, owner.name, taskId, stamp);
  }

  /** Begins a restore if one of these launches proves a rollback. A restore that has just begun covers them. */
  private weigh(launches: readonly Launch[]): void {
    const { master, findings, present } = this;
    const proofs = launches.filter((launch) => this.isProof(launch));
    if (proofs.length === 0) return;

    const generation = proofs.reduce((next, { labels }) => Math.max(next, stampIn(labels).generation + 1), 0);
    if (findings?.isInGrace === true) {
      findings.generation = generation;
      return;
    }

    const atMs = Math.floor(master.electedMs ?? 0);
    const restore = { atMs, generation: Math.max(generation, atMs) };
    this.findings = createFindings({ ...this.jobs, lastNumber: present.lastNumber(), restore }, present);
    this.takesReports = false;
    master.reports.ofJobs = completedTasksOf(master);
    for (const agent of master.agents.values()) notePredating(this.findings!, agent);
  }
}

/** Lets the jobs of a controller wait for the evidence, once a rollback is proved. */
export function followRollback(state: ControllerState, effects: ControllerEffects): void {
  const findings = state.rollback?.check() ?? null;
  if (findings === null || findings === state.findings) return;

  state.findings = findings;
  for (const job of state.jobs.values()) {
    job.awaitsAgents = true;
    state.changedDemand.add(job);
    // The rollback came before this leader, and so before the changes that it has accepted.
    if (job.isChanged === true) amend(state, job, { generation: findings.generation });
    withholdStaleLimit(state, job);
  }
  effects.push({ type: 'ListAgents' });
}
