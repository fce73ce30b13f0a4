/**
 * What agents and history have from before the restore of a backup. The driver of the controllers collects it
 * (agent-watch.ts). All controllers share it, since a job may have changed its principal.
 */
import type { Agent, MasterState, Task } from '../../../master/core/state.js';
import { rangeIdsOf } from '../../../protocol/messages/ranges.js';
import { isTerminal, type TaskStatus } from '../../../protocol/messages/task.js';
import type { AgentId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import type { JobOperation, JobRegistry, StoredJob } from '../../../protocol/stored/jobs.js';
import type { DeletedJob } from '../../../protocol/stored/late-agents.js';
import { lastUnstampedOf } from '../../../protocol/stored/migrations/stamps.js';
import { sequenceIn } from '../../../protocol/task-sequence.js';
import { isLost, numbersOf } from '../policies.js';
import { addAttempt, type AllEvidence, attemptsIn } from './evidence.js';
import { isKnownLaunch, type KnownLaunches, type Stamp, stampIn } from './task-stamp.js';

/**
 * A restored master starts nothing until its first list of the agents after this time: those that have joined after the
 * backup cannot be awaited by id.
 */
export const RESTORE_GRACE_MS = 7_500;

/** So many numbers count as given in each second since the backup. Then two restores of one backup differ, too. */
const LOST_NUMBERS_PER_SECOND = 10;

interface Found {
  readonly index: number;
  readonly principal: string | null;
  readonly role: string;
}

export interface FoundTask extends Found {
  /** The master's record, which has its present state. */
  readonly task: Task;
  /** The registry has stored its launch. */
  readonly isKnown: boolean;
}

export interface Findings extends AllEvidence {
  readonly restoredMs: number;
  /** Tasks with a lower generation in their stamp are from before the restore. It may grow in the grace period. */
  generation: number;
  readonly known: KnownLaunches;
  /** The backup was made at this time or later. The history since then is read whatever its sequence numbers are. */
  readonly backupMs: number;
  /** Whether the registry may lack the end of a task, or a change, with this sequence number. */
  readonly mayLack: (name: string, sequence: number) => boolean;
  /** Tasks without a stamp are from before the restore up to this sequence number. */
  readonly lastUnstamped: number;
  /** The numbers that jobs may have got between backup and restore. */
  readonly skipped: { readonly first: number; last: number };
  /** The driver of the controllers is still reading the history. */
  isHistoryAwaited: boolean;
  /** The principals whose jobs have taken the evidence of the grace period. */
  readonly caughtUp: Set<string | null>;
  /** `RESTORE_GRACE_MS` has not passed. */
  isInGrace: boolean;
  /** Agents of the registry have not reregistered or not reported their completed tasks, and are not overdue. */
  areAgentsAwaited: boolean;
  /** This leader or a former one has waited for the agents. */
  isSettled: boolean;
  /** The agents of the backup that no leader has seen since, until their timeout; null before the first list. */
  unreported: readonly AgentId[] | null;
  /** The registry lacks a change of that list. */
  isUnstored: boolean;
  /** The jobs that users have deleted (deletions.ts), by name. */
  readonly deleted: Map<string, readonly DeletedJob[]>;
  /** The tasks that no job has adopted, and those that a lost or held job needs later; by the name of their job. */
  readonly tasks: Map<string, Map<TaskId, FoundTask>>;
  /** The statuses that call tasks of the backup lost. They count only if no agent reports the real end. */
  readonly missing: Map<TaskId, TaskStatus>;
  /** The tasks from before the restore that agents have reported. */
  readonly predating: Set<TaskId>;
  /** The tasks that a job has adopted or rejected. The usual rules apply to them. */
  readonly decided: Set<TaskId>;
  /** Rejected tasks that the controller of their framework has yet to kill. */
  readonly rejected: Set<Task>;
  /** The framework of the tasks of each principal. */
  readonly frameworks: Map<string | null, FrameworkId>;
}

export function addDeleted(deleted: Findings['deleted'], job: DeletedJob): void {
  deleted.set(job.name, [...(deleted.get(job.name) ?? []), job]);
}

/** A registry knows all up to its last sequence number, except the ends of the tasks that it lists as launched. */
function gapsOf({ jobs, leaderships }: JobRegistry): Findings['mayLack'] {
  let last = Math.max(0, ...leaderships.values());
  const launched = new Set<string>();
  for (const [name, { job, instances }] of jobs) {
    last = Math.max(last, job.changedSequence ?? 0);
    for (const { state, taskId = '' } of instances.values()) {
      if (state === 'LAUNCHED') launched.add(`${name} ${sequenceIn(taskId)}`);
    }
  }
  return (name, sequence) => sequence > last || launched.has(`${name} ${sequence}`);
}

/** Null if the registry was never restored. */
export function createFindings(registry: JobRegistry, known: KnownLaunches): Findings | null {
  const { restore, lateAgents, jobs, lastNumber } = registry;
  if (restore === undefined) return null;

  const deleted: Findings['deleted'] = new Map();
  for (const job of lateAgents?.deleted ?? []) addDeleted(deleted, job);

  const { atMs, generation = Math.floor(atMs), settled = false } = restore;
  const changes = [...jobs.values()].flatMap(({ job }) =>
    job.changedMs > atMs || isLost(job.spec) ? [] : job.changedMs,
  );
  const backupMs = changes.reduce((latest, changedMs) => Math.max(latest, changedMs), 0);
  const ageSeconds = backupMs === 0 ? 0 : (atMs - backupMs) / 1000;
  const saved = [...jobs.values()].filter(({ job }) => job.createdMs <= atMs && !isLost(job.spec));
  const first = saved.reduce((next, { job }) => Math.max(next, (job.number ?? 0) + numbersOf(job.spec)), 1);

  return {
    restoredMs: atMs,
    generation,
    known,
    backupMs,
    mayLack: gapsOf(registry),
    lastUnstamped: lastUnstampedOf(registry),
    lastSequence: [...jobs.values()].reduce((last, { job }) => Math.max(last, job.createdSequence ?? 0), 0),
    skipped: { first, last: 0 },
    isHistoryAwaited: false,
    caughtUp: new Set(),
    evidence: new Map(),
    // One controller must store the jump of the numbers, also if there is no job.
    principals: new Set(settled || jobs.size > 0 ? [] : [null]),
    lastNumber: settled ? 0 : lastNumber + 1 + Math.floor(ageSeconds * LOST_NUMBERS_PER_SECOND),
    isInGrace: !settled,
    areAgentsAwaited: true,
    isSettled: settled,
    unreported: settled ? (lateAgents?.unreported ?? []) : null,
    deleted,
    isUnstored: false,
    tasks: new Map(),
    missing: new Map(),
    predating: new Set(),
    decided: new Set(),
    rejected: new Set(),
    frameworks: new Map(),
  };
}

/** The writes that tell the next leader about late agents, if there is news. */
export function takeUnstored(findings: Findings | null): JobOperation[] {
  if (findings?.isUnstored !== true) return [];

  findings.isUnstored = false;
  return [{ type: 'SET_UNREPORTED_AGENTS', unreported: [...(findings.unreported ?? [])] }];
}

/** The job and index in the id of a task, or of the volume that it has created; null for other ids. */
export function ownerIn(id: string): { readonly name: string; readonly index: number } | null {
  const ids = rangeIdsOf(id);
  return ids === null ? null : { name: ids.prefix.slice(0, -1), index: ids.first };
}

/** Whether a task that no instance has must keep running, because a job may still adopt it. */
export function isUndecided(findings: Findings | null, taskId: TaskId): boolean {
  if (findings === null || findings.decided.has(taskId)) return false;
  return findings.predating.has(taskId) || (findings.isInGrace && ownerIn(taskId) !== null);
}

/** Whether a user has changed a job since the last restore; true if there was none. */
export function isChangedSince(findings: Findings | null, { generation = 0 }: StoredJob): boolean {
  return findings === null || generation === findings.generation;
}

/** A task whose launch the registry knows belongs to a deleted job if its name is free. */
function isOfDeletedJob(findings: Findings, name: string, { id, role, framework, extras }: Task): boolean {
  const { known, deleted, generation } = findings;
  const { principal = '' } = framework.info;
  const stamp = stampIn(extras.labels);
  if (isKnownLaunch(known, name, id, stamp) && known.find(name) === undefined) return true;

  const ownsLostTasks = (job: DeletedJob): boolean =>
    job.generation === generation &&
    stamp.generation < generation &&
    job.role === role &&
    (job.principal ?? principal) === principal;
  return (deleted.get(name) ?? []).some((job) => job.id === stamp.jobId || ownsLostTasks(job));
}

/** Nothing starts during the grace period. */
export function isBeforeRestore(findings: Findings, taskId: string, { leadership, generation }: Stamp): boolean {
  if (findings.isInGrace) return true;
  return leadership === null ? sequenceIn(taskId) <= findings.lastUnstamped : generation < findings.generation;
}

function tasksBeforeRestore(findings: Findings, { tasks }: Agent): Task[] {
  const isOfJob = ({ id, framework }: Task): boolean => framework.info.runsJobs === true && ownerIn(id) !== null;
  return [...tasks].filter((task) => isOfJob(task) && isBeforeRestore(findings, task.id, stampIn(task.extras.labels)));
}

/** Protects the tasks of an agent that has just reported, until its first list lets the jobs judge them. */
export function notePredating(findings: Findings, agent: Agent): void {
  for (const { id } of tasksBeforeRestore(findings, agent)) findings.predating.add(id);
}

/** Notes what an agent has. Ended tasks count until their status is acknowledged. */
export function collectFindings(findings: Findings, agent: Agent): void {
  const { tasks, frameworks } = findings;
  for (const task of tasksBeforeRestore(findings, agent)) {
    const { id, framework, role, extras } = task;
    const { name, index } = ownerIn(id)!;
    findings.predating.add(id);
    if (isOfDeletedJob(findings, name, task)) {
      findings.decided.add(id);
      tasks.get(name)?.delete(id);
    }

    // The master has new records for the tasks of an agent that was unreachable. They replace those that are kept here.
    if (findings.decided.has(id) && tasks.get(name)?.has(id) !== true) continue;

    const principal = framework.info.principal ?? null;
    const isKnown = isKnownLaunch(findings.known, name, id, stampIn(extras.labels));
    for (const attempt of attemptsIn(task)) addAttempt(findings, name, attempt);
    if (!frameworks.has(principal)) frameworks.set(principal, framework.id);
    const found = { task, index, principal, role, isKnown };
    tasks.set(name, (tasks.get(name) ?? new Map<TaskId, FoundTask>()).set(id, found));
  }
}

/** Returns whether there were any. */
function collectCompleted(findings: Findings, { reports }: MasterState): boolean {
  const tasks = reports.ofJobs?.splice(0) ?? [];
  for (const task of tasks) {
    const owner = ownerIn(task.id);
    const stamp = stampIn(task.extras.labels);
    if (findings.isInGrace) findings.generation = Math.max(findings.generation, stamp.generation + 1);
    if (owner === null || (findings.isSettled && !isBeforeRestore(findings, task.id, stamp))) continue;
    if (isOfDeletedJob(findings, owner.name, task)) continue;

    for (const attempt of attemptsIn(task)) addAttempt(findings, owner.name, attempt);
  }
  return tasks.length > 0;
}

function areReportsAwaited({ isSettled, isHistoryAwaited }: Findings, { reports, agents }: MasterState): boolean {
  if (isSettled) return false;
  if (isHistoryAwaited) return true;
  return [...reports.unrequested, ...reports.requested].some((id) => (agents.get(id)?.link ?? null) !== null);
}

/** Returns whether the list has changed. */
function updateUnreported(findings: Findings, { recoveredAgents, settings }: MasterState, leadingMs: number): boolean {
  const before = findings.unreported;
  const awaited = leadingMs < settings.agentReregisterTimeoutMs ? (before ?? [...recoveredAgents.keys()]) : [];
  findings.unreported = awaited.filter((id) => recoveredAgents.has(id));
  return findings.unreported.length !== before?.length;
}

/** Ends the waits whose time is over. Returns whether there is news. */
export function updateFindings(
  findings: Findings,
  master: MasterState,
  leadingMs: number,
  isOverdue: boolean,
): boolean {
  const { isInGrace, areAgentsAwaited, isSettled } = findings;
  findings.isInGrace &&= leadingMs < RESTORE_GRACE_MS;
  findings.areAgentsAwaited = !isOverdue && (master.recoveredAgents.size > 0 || areReportsAwaited(findings, master));
  findings.isSettled ||= !findings.isInGrace && !findings.areAgentsAwaited;

  const hasReports = updateUnreported(findings, master, leadingMs);
  findings.isUnstored ||= isSettled ? hasReports : findings.isSettled && findings.unreported!.length > 0;

  const hasResults = collectCompleted(findings, master);
  return hasResults || hasReports || isInGrace !== findings.isInGrace || areAgentsAwaited !== findings.areAgentsAwaited;
}

/** The unadopted tasks of a job that their agents still have. */
export function foundTasks({ tasks }: Findings, name: string): FoundTask[] {
  return [...(tasks.get(name)?.values() ?? [])].filter(({ task }) => task.agent !== null);
}

/** The names of the jobs of which agents have a running task that `isVisible` accepts. */
export function foundNames(findings: Findings, isVisible: (found: Found) => boolean): string[] {
  const runs = (found: FoundTask): boolean => !isTerminal(found.task.state) && isVisible(found);
  return [...findings.tasks.keys()].filter((name) => foundTasks(findings, name).some(runs));
}
