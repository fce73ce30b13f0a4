/**
 * Which tasks and volumes from before a restore belong to a job (docs/operate/backup.md).
 *
 * 1. Such a task is killed only if its index has had a later one, or its job was stopped after its launch.
 * 2. A job adopts only what has its name and role, and its principal or one whose jobs it may take over.
 * 3. A job that may have tasks or volumes on an agent that is still awaited starts and replaces no instance.
 * 4. What no job adopts stays as it is, until a job does or its agent is drained.
 */
import { reconcileKnown } from '../../../framework/driver/core/reconciliation.js';
import { launchMsIn } from '../../../protocol/legacy-text.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { allUsed } from '../after.js';
import { SPEC_HASH_LABEL, specHashOf } from '../changed-fields.js';
import type { ControllerEffects } from '../events.js';
import { updateRequest } from '../instances.js';
import { isNumberName } from '../numbers.js';
import { isService } from '../policies.js';
import { hasTrailers } from '../ranges.js';
import { announceRun, resetInstances } from '../runs.js';
import { startRun } from '../schedule.js';
import { amend, type ControllerState, isBetweenRuns, isOver, isRegular, type Job, roleOf, setHeld } from '../state.js';
import { continueUpdateSoon, matchCount } from '../update.js';
import { idOf } from '../volumes.js';
import { adoptTask, dropRange, finishedInRange } from './adopt-task.js';
import { type Findings, type FoundTask, foundTasks, type FoundVolume, foundVolumes } from './findings.js';
import { adoptResults } from './results.js';

/** The revision of an instance that runs another description than its job has. An update replaces it. */
const OTHER_REVISION = 0;

const RETURNED = 'a restore has returned it to the version of the backup';
const RUNS_LATER = 'a restore has given it instances that run a later description than that of the backup';

const NAMED_IDS = 3;

function mayAdopt(state: ControllerState, { principal, role }: FoundTask | FoundVolume): boolean {
  return principal === state.principal || state.mayManage(role);
}

/** Whether a task runs the description of the job; null if it has no label that says so. */
function runsSpec(job: Job, { task }: FoundTask): boolean | null {
  const hash = task.extras.labels?.find(({ key }) => key === SPEC_HASH_LABEL)?.value;
  return hash === undefined ? null : hash === specHashOf(job.stored.spec);
}

function verdictOn(state: ControllerState, job: Job, found: FoundTask): 'adopt' | 'reject' | 'leave' {
  const { spec, stopped, createdMs, changedMs } = job.stored;
  const { task, principal, role } = found;
  const launchMs = launchMsIn(task.id);
  const isEarlier = launchMs < createdMs;
  const isInOtherFramework = principal === state.principal && task.framework.id !== state.driver.frameworkId;
  if (role !== roleOf(job) || !mayAdopt(state, found) || isInOtherFramework) return 'leave';

  // The end of other work with this name must not become the result of the job.
  const isSameWork = runsSpec(job, found) ?? !(isEarlier && isNumberName(spec.name));
  if (!isService(spec) && !isSameWork && spec.schedule === undefined && (isEarlier || isOver(job))) return 'leave';

  const index = found.index + (finishedInRange(task) ?? 0);
  const instance = job.instances.get(index);
  const latest = instance?.task?.id ?? instance?.ended?.taskId;
  if (latest !== undefined && launchMsIn(latest) >= launchMs) return 'reject';
  if (stopped === true && changedMs >= launchMs) return 'reject';
  if (instance?.isCancelled === true && !job.awaitsAgents) return 'reject';

  // An update must not begin before the predecessors have ended.
  if (job.isHeld && !isSameWork) return 'leave';
  if (isService(spec)) return 'adopt';
  return stopped !== true && (isRegular(job, index) || spec.tasks !== undefined) ? 'adopt' : 'leave';
}

/** A task proves that the job has started since the backup: by a restart, by its predecessors or by its schedule. */
function markStarted(state: ControllerState, job: Job): void {
  const { stopped, inputs } = job.stored;
  if (stopped === true) amend(state, job, { stopped: undefined });
  if (isBetweenRuns(job)) startRun(state, job, null);
  if (!job.isHeld) return;

  setHeld(state, job, false);
  amend(state, job, { inputs: inputs === undefined ? undefined : allUsed(inputs) });
  matchCount(state, job);
}

/** An index that had succeeded runs again, so the results in the backup may all be those of an earlier run. */
function markRestarted(state: ControllerState, job: Job, index: number): void {
  if (isService(job.stored.spec) || !isOver(job) || job.instances.get(index)?.phase !== 'succeeded') return;

  // `adoptResults` takes only the tasks since this time.
  amend(state, job, { changedMs: job.endedMs });
  resetInstances(state, job);
  announceRun(state, job, 'run');
  matchCount(state, job);
}

/** Returns whether the job has adopted a task. */
function adoptTasks(state: ControllerState, findings: Findings, job: Job, effects: ControllerEffects): boolean {
  const { spec, revision, inherited } = job.stored;
  const hosts: Record<string, string> = {};
  let hasAdopted = false;

  for (const found of foundTasks(findings, spec.name).sort((a, b) => launchMsIn(a.task.id) - launchMsIn(b.task.id))) {
    const { task, principal } = found;
    const known = state.byTask.get(task.id);
    // The status that has split this range was acknowledged after the backup, and is not sent again.
    if (known !== undefined && hasTrailers(known) && finishedInRange(task) !== null) dropRange(state, known);

    const verdict = state.byTask.has(task.id) ? null : verdictOn(state, job, found);
    if (verdict === 'leave') continue;

    findings.tasks.get(spec.name)!.delete(task.id);
    findings.decided.add(task.id);
    if (verdict === 'reject') findings.rejected.add(task);
    if (verdict !== 'adopt') continue;

    const isCurrent = !isService(spec) || runsSpec(job, found) === true;
    const isReturned = !isCurrent && job.stored.changedMs <= findings.restoredMs;
    if (isReturned) amend(state, job, { message: RETURNED, changeFailed: undefined });

    markRestarted(state, job, found.index);
    markStarted(state, job);
    if (!isService(spec) && runsSpec(job, found) === false) amend(state, job, { message: RUNS_LATER });

    adoptTask(state, job, found, isCurrent ? revision : OTHER_REVISION, effects);
    if (principal !== state.principal) hosts[task.id] = principal ?? '';
    hasAdopted = true;
  }

  if (Object.keys(hosts).length > 0) {
    amend(state, job, { inherited: { ...inherited, ...hosts } });
    effects.push({ type: 'RouteInheritedTasks', job });
  }
  return hasAdopted;
}

/** A follower takes its results when its predecessors have released it. */
function adoptCompleted(state: ControllerState, findings: Findings, job: Job, effects: ControllerEffects): void {
  const { name } = job.stored.spec;
  const completed = findings.completed.get(name);
  if (completed === undefined || job.awaitsAgents || (job.isHeld && job.instances.size === 0)) return;

  findings.completed.delete(name);
  const own = completed.filter(
    (one) => one.role === roleOf(job) && mayAdopt(state, one) && runsSpec(job, one) !== false,
  );
  const tasks = own.map(({ task }) => task);
  adoptResults(state, findings, job, tasks, effects);
}

/** Each index gets its latest volume: the one in the backup may have been lost or deleted since. */
function adoptVolumes(state: ControllerState, findings: Findings, job: Job): void {
  const { spec } = job.stored;
  if (spec.volume === undefined) return;

  for (const found of foundVolumes(findings, spec.name)) {
    const { id, index, agent, resource, principal, role } = found;
    const { volumes = [] } = job.stored;
    const own = volumes.find((volume) => volume.index === index);
    const isLatest = own === undefined || launchMsIn(idOf(own)) < launchMsIn(id);
    if (!isLatest || role !== roleOf(job) || !mayAdopt(state, found)) continue;

    const reservation = resource.reservations?.at(-1);
    const reserved = reservation?.type === 'DYNAMIC' && (reservation.principal ?? null) === principal;
    const others = volumes.filter((volume) => volume !== own);
    amend(state, job, { volumes: [...others, { index, agentId: agent.id, resource, reserved, exists: true }] });

    const instance = job.instances.get(index);
    if (instance !== undefined) updateRequest(state, instance);
  }
}

function awaitsAgents(findings: Findings, { stored: { spec, createdMs, volumes } }: Job): boolean {
  const { isInGrace, isSettled, areAgentsAwaited, restoredMs } = findings;
  const mayLackVolumes = spec.volume !== undefined && volumes === undefined;
  return isInGrace || (areAgentsAwaited && (mayLackVolumes || (!isSettled && createdMs <= restoredMs)));
}

/** Gives these jobs what belongs to them, and decides whether they must wait for more. */
export function adoptFindings(state: ControllerState, jobs: Iterable<Job>, effects: ControllerEffects): void {
  const { findings, driver } = state;
  if (findings === null) return;

  const rejected = findings.rejected.size;
  let needsStatuses = false;
  for (const job of [...jobs]) {
    adoptVolumes(state, findings, job);
    const hasAdopted = adoptTasks(state, findings, job, effects);
    const wasWaiting = job.awaitsAgents;
    job.awaitsAgents = awaitsAgents(findings, job);
    adoptCompleted(state, findings, job, effects);
    if (!hasAdopted && wasWaiting === job.awaitsAgents) continue;

    needsStatuses ||= hasAdopted;
    job.progressMs = state.nowMs;
    state.changedDemand.add(job);
    if (job.awaitsAgents || (isOver(job) && !isService(job.stored.spec))) continue;

    matchCount(state, job);
    continueUpdateSoon(state, job, effects);
  }

  if (needsStatuses && driver.phase === 'SUBSCRIBED') reconcileKnown(driver, effects);
  if (findings.rejected.size > rejected) effects.push({ type: 'ListAgents' });
}

function listOf(ids: readonly string[]): string {
  return ids.slice(0, NAMED_IDS).join(', ') + (ids.length > NAMED_IDS ? ` and ${ids.length - NAMED_IDS} more` : '');
}

/** Names the tasks and volumes that have the name of a job, but that it has not taken back; empty if there are none. */
export function unadoptedText(state: ControllerState, job: Job): string {
  const { findings } = state;
  if (findings === null) return '';

  const { spec, volumes: own = [] } = job.stored;
  const ownIds = new Set(own.map(idOf));
  const tasks = foundTasks(findings, spec.name).filter((one) => mayAdopt(state, one) && !isTerminal(one.task.state));
  const volumes = foundVolumes(findings, spec.name).filter((one) => mayAdopt(state, one) && !ownIds.has(one.id));

  const parts: string[] = [];
  if (tasks.length > 0) parts.push(`the tasks ${listOf(tasks.map(({ task }) => task.id))} (see mete tasks)`);
  if (volumes.length > 0) parts.push(`the volumes ${listOf(volumes.map(({ id }) => id))} (see mete volume show)`);
  return parts.length === 0 ? '' : `from before the restore, it has not taken back ${parts.join(' and ')}`;
}
