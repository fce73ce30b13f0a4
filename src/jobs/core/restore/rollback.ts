/**
 * Detects that the registry was rolled back without `mete registry restore`, as with the snapshot of a disk, or that
 * it was lost and is new. From then on, the master behaves as after a restore.
 *
 * A launch is stored before it is sent. So these things on an agent prove that the registry has lost writes:
 *
 * 1. A task with a job number that the registry has not given to its job, or with a later version of a job.
 * 2. A task of the stored version of a job that is later than the stored task of its index.
 * 3. A volume of a job that the registry lists neither for a job nor for an agent.
 * 4. A task that has succeeded, although its index has yet to start.
 * 5. A task in a framework that the registry does not have, unless it has the job: a teardown replaces a framework.
 *
 * The tasks of jobs that were stopped or deleted are no proof, since the registry has known them. A launch waits only
 * for the report of its own agent (early-offers.ts).
 */
import type { Agent, MasterState, Task } from '../../../master/core/state.js';
import { launchMsIn } from '../../../protocol/launch-time.js';
import type { AgentId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import type { JobRegistry } from '../../../protocol/stored/jobs.js';
import type { Registry } from '../../../protocol/stored/registry.js';
import type { ControllerEffects } from '../events.js';
import { isBatch, isService } from '../policies.js';
import { type ControllerState, hasResult, isRegular, type Job } from '../state.js';
import { withholdStaleLimit } from '../time-limits.js';
import { idOf } from '../volumes.js';
import { createFindings, type Findings, ownerIn, predatesRestore, RESTORE_GRACE_MS } from './findings.js';
import { runBeginMs, runIn } from './job-run.js';
import { lastLaunchOf } from './replay.js';
import { type Stamp, stampIn, stampOf } from './task-stamp.js';

/** An agent that does not report its completed tasks gets work after this time. */
const REPORT_TIMEOUT_MS = 2000;

/** The jobs of all controllers, as they are now. */
export interface PresentJobs {
  readonly find: (name: string) => Job | undefined;
  readonly lastNumber: () => number;
}

function isLaterStamp(stamp: Stamp, known: Stamp | undefined, lastNumber: number): boolean {
  if (stamp.number > lastNumber) return true;
  if (stamp.number === 0 || stamp.number !== known?.number) return false;
  return stamp.version > known.version || stamp.revision > known.revision;
}

/** Whether the instance of an index remembers its last task for as long as the job is unchanged. */
function keepsInstance(job: Job, index: number): boolean {
  const { spec, stopped } = job.stored;
  if (stopped === true || !isRegular(job, index) || spec.everyAgent === true || spec.tasks !== undefined) return false;
  return isService(spec) || (isBatch(spec) && (spec.after === undefined || spec.afterOnce === true));
}

function isLaterLaunch({ agents }: MasterState, job: Job, index: number, task: Task): boolean {
  const { labels = [] } = task.extras;
  if (job.stored.spec.schedule !== undefined) return (runIn(labels)?.beginMs ?? 0) > runBeginMs(job.stored);

  // An instance may have returned to its former task, and given up the replacement.
  const instance = job.instances.get(index);
  const own = instance?.task ?? null;
  if (own !== null && (!agents.has(own.agentId) || task.framework.tasks.has(own.id))) return false;

  return keepsInstance(job, index) && launchMsIn(task.id) > Math.max(lastLaunchOf(instance), job.stored.changedMs);
}

/** Whether a completed task has done work for which its batch job still waits. */
function isUnknownSuccess(job: Job, { id, state }: Task, { number, revision }: Stamp): boolean {
  const { stored, instances } = job;
  const { index } = ownerIn(id)!;
  const instance = instances.get(index);
  const isCurrent = number === stored.number && revision === stored.revision && launchMsIn(id) > stored.changedMs;
  const hasNotRun = instance?.task === null && instance.ended === null && !hasResult(instance);

  return (
    state === 'TASK_FINISHED' && isCurrent && hasNotRun && instance.phase !== 'trailing' && keepsInstance(job, index)
  );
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
  /** What the registry had when this leader loaded it. */
  private readonly lastNumber: number;
  private readonly lastLaunchMs: number;
  private readonly stamps = new Map<string, Stamp>();
  private readonly namesByNumber = new Map<number, string>();
  private readonly frameworks: ReadonlySet<FrameworkId>;
  readonly isNewRegistry: boolean;
  private readonly volumes = new Set<string>();
  private readonly examined = new Set<AgentId>();
  /** Their jobs were deleted, so they end also after a rollback. */
  private readonly orphans: TaskId[] = [];
  private admissions = 0;
  /** Otherwise the findings take the completed tasks that agents report. */
  private takesReports: boolean;

  constructor(
    private readonly master: MasterState,
    { jobs, identities, agents }: Registry,
    private findings: Findings | null,
    private readonly present: PresentJobs,
  ) {
    this.jobs = jobs;
    this.lastNumber = jobs.lastNumber;
    this.frameworks = new Set(jobs.frameworks.values());
    this.isNewRegistry = jobs.lastNumber + agents.size === 0;
    this.lastLaunchMs = findings?.isSettled === false ? Infinity : (findings?.lastLaunchMs ?? 0);
    for (const { volumes } of identities.values()) for (const { id } of volumes) this.volumes.add(id);
    for (const [name, { job }] of jobs.jobs) {
      this.stamps.set(name, stampOf(job));
      if (job.number !== undefined) this.namesByNumber.set(job.number, name);
      for (const volume of job.volumes ?? []) this.volumes.add(idOf(volume));
    }

    this.takesReports = findings?.isSettled !== false;
    master.reports.ofJobs = [];
  }

  /** Returns the findings that apply from now on. Call it before acting on anything that an agent has reported. */
  check(): Findings | null {
    const { counters, reports, agents } = this.master;
    const admissions = counters.plain.slave_registrations + counters.plain.slave_reregistrations;
    if (this.admissions !== admissions) {
      this.admissions = admissions;
      for (const agent of agents.values()) if (!this.examined.has(agent.id)) this.examine(agent);
    }

    if (this.takesReports && reports.ofJobs!.length > 0) {
      const newer = reports.ofJobs!.splice(0).filter((task) => this.isNewerResult(task));
      this.prove(newer.map(({ id }) => id));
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

  /** When it is first seen, an agent has nothing from this leader. A new agent may have the volumes of a gone one. */
  private examine(agent: Agent): void {
    this.examined.add(agent.id);
    if (agent.reregisteredMs === null) return;

    const volumes = this.master.identities.get(agent.id)?.volumes ?? [];
    const newVolumes = volumes.map(({ id }) => id).filter((id) => this.isUnexplained(id) && !this.volumes.has(id));
    const tasks = [...agent.tasks].filter(
      ({ id, framework }) => framework.info.runsJobs === true && ownerIn(id) !== null,
    );
    const isProof = (task: Task): boolean =>
      this.isUnexplained(task.id) && (this.isUnknown(task) || this.isNewer(task));
    const newTasks = tasks.filter(isProof);

    if (newVolumes.length === 0) for (const task of tasks) if (this.isOrphan(task)) this.orphans.push(task.id);
    this.prove([...newVolumes, ...newTasks.map(({ id }) => id)]);
  }

  /** Whether this is the id of a job's task or volume that no known restore accounts for. */
  private isUnexplained(id: string): boolean {
    return ownerIn(id) !== null && (this.findings === null || !predatesRestore(this.findings, id));
  }

  /** Whether the registry has never had the job of a task, although it may have given its number. */
  private isUnknown({ id, framework, extras }: Task): boolean {
    const { name } = ownerIn(id)!;
    const owner = this.namesByNumber.get(stampIn(extras.labels)?.number ?? 0) ?? name;
    if (owner !== name) return true;

    const createdMs = this.present.find(name)?.stored.createdMs ?? Infinity;
    return !this.frameworks.has(framework.id) && launchMsIn(id) < Math.floor(createdMs);
  }

  private isNewer(task: Task): boolean {
    const { name, index } = ownerIn(task.id)!;
    const stamp = stampIn(task.extras.labels);
    const loaded = this.stamps.get(name);
    if (stamp !== null && isLaterStamp(stamp, loaded, this.lastNumber)) return true;

    const job = this.present.find(name);
    if (job === undefined) return false;
    if (stamp === null) return isLaterLaunch(this.master, job, index, task);

    const { number, version, revision } = stampOf(job.stored);
    const isCurrent = stamp.number === number && (stamp.version === version || stamp.revision === revision);
    return isCurrent && isLaterLaunch(this.master, job, index, task);
  }

  /** This leader may have launched a completed task, and one of a former cluster has another framework. */
  private isNewerResult(task: Task): boolean {
    const { id, framework, extras } = task;
    const stamp = stampIn(extras.labels);
    const isOwn = this.jobs.frameworks.get(framework.info.principal ?? '') === framework.id;
    if (stamp === null || !isOwn || !this.isUnexplained(id)) return false;

    const job = this.present.find(ownerIn(id)!.name);
    if (job !== undefined && isUnknownSuccess(job, task, stamp)) return true;

    return isLaterStamp(stamp, job && stampOf(job.stored), this.present.lastNumber());
  }

  /** A restore skips the numbers of lost jobs, so the number of an earlier task does not show that its job was known. */
  private isOrphan(task: Task): boolean {
    const { id, extras } = task;
    const number = stampIn(extras.labels)?.number ?? Infinity;
    const wasKnown = number <= this.lastNumber && launchMsIn(id) > this.lastLaunchMs && !this.isUnknown(task);
    return wasKnown && this.present.find(ownerIn(id)!.name) === undefined;
  }

  /** Begins a restore if there are tasks or volumes with these ids. */
  private prove(ids: readonly string[]): void {
    const { master } = this;
    if (ids.length > 0) {
      // The clock may have been rolled back, too.
      const atMs = ids.reduce((latest, id) => Math.max(latest, launchMsIn(id)), Math.floor(master.electedMs ?? 0));
      this.findings = createFindings({ ...this.jobs, lastNumber: this.present.lastNumber(), restore: { atMs } });
      this.takesReports = false;
      master.reports.ofJobs = completedTasksOf(master).filter(({ id }) => launchMsIn(id) <= atMs);
    }

    for (const id of this.orphans) this.findings?.decided.add(id);
  }
}

/** Lets the jobs of a controller wait for the evidence, once a rollback is proved. */
export function followRollback(state: ControllerState, effects: ControllerEffects): void {
  const findings = state.rollback?.check() ?? null;
  if (findings === null || findings === state.findings) return;

  state.findings = findings;
  state.lastNumber = Math.max(state.lastNumber, findings.lastLaunchMs);
  for (const job of state.jobs.values()) {
    job.awaitsAgents = true;
    state.changedDemand.add(job);
    withholdStaleLimit(state, job);
  }
  effects.push({ type: 'ListAgents' });
}
