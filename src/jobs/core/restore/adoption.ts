/**
 * A restored job catches up with history and agents (docs/operate/backup.md): the backup says what was asked for, and
 * they say what has happened since.
 *
 * 1. Each index has the state of its latest task, unless a user has cancelled or requeued it later.
 * 2. A task from before the restore is killed only if its index has had a later one, or was stopped after its launch.
 * 3. A job takes only what has its name and role, and its principal or one whose jobs it may take over.
 * 4. A job that may have tasks or volumes on an agent that is still awaited starts and replaces no instance. A new
 *    volume waits longer (../volumes/first-volumes.ts).
 * 5. What has run under a name that no job has becomes a job without a program (lost-jobs.ts).
 * 6. What a job of its name does not take stays as it is, and the job names it.
 *
 * Sequence numbers say what is later (../sequence.ts). Stamps give the versions of services (task-stamp.ts).
 * Volumes have their own laws (../volumes/review.ts).
 *
 * Progress: when the agents have reported or are overdue, each instance runs, has ended, may start, or is held.
 */
import { reconcileKnown } from '../../../framework/driver/core/reconciliation.js';
import { withChanges } from '../../../protocol/live-fields.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { sequenceIn } from '../../../protocol/task-sequence.js';
import { volumeIdsIn } from '../../../resources/task-resources.js';
import { isRecurring } from '../after.js';
import { runsSpec } from '../changed-fields.js';
import type { ControllerEffects } from '../events.js';
import { setPhase } from '../instances.js';
import { dropJob, stopJob } from '../lifecycle.js';
import { isNumberName, skipNumbers } from '../numbers.js';
import { countOf, isLost, isOutdated, isService, waitsForAgents } from '../policies.js';
import { hasTrailers } from '../ranges.js';
import { resumeSchedule } from '../schedule.js';
import { changeOrderOf, launchOrderOf, passSequence, runOrderOf } from '../sequence.js';
import { amend, type ControllerState, hasTasks, isOver, isRegular, type Job, roleOf } from '../state.js';
import { handleStatus } from '../statuses.js';
import { continueUpdateSoon, matchCount } from '../update.js';
import { idOf } from '../volumes.js';
import { reviewVolumes } from '../volumes/review.js';
import { adoptTask, dropRange, finishedInRange } from './adopt-task.js';
import { addLostJobs, attemptsOf, attemptsOfRun, beginLatestRun, predecessorsFirst } from './catch-up.js';
import { type Attempt, attemptsIn } from './evidence.js';
import { type Findings, type FoundTask, foundTasks, isChangedSince } from './findings.js';
import { noteIfOvertaken, noteOvertakenTasks, runningSince, startAfterWait, takeLatestStart } from './followers.js';
import { withKilledTasks } from './former-marks.js';
import { isOfService, widenLost } from './lost-jobs.js';
import { inferStop, isStoppedSince, prepareLaunch, replayAttempts, replayNote } from './replay.js';
import { replaySettings } from './settings.js';
import { holdUnknown, needsRelease } from './unknown-ends.js';
import { stampIn } from './task-stamp.js';
import { mayAdopt } from './unadopted.js';

/** The revision of an instance that runs another description than its job has. An update replaces it. */
const OTHER_REVISION = 0;

const RETURNED = 'a restore has returned it to the version of the backup';
const RUNS_LATER = 'a restore has given it instances that run a later description than that of the backup';

type Verdict = 'adopt' | 'reject' | 'leave';

/** Null if the task has no volume, or if the job has recorded none for its index. */
function usesOwnVolume({ stored: { volumes = [] } }: Job, { task, index }: FoundTask): boolean | null {
  const own = volumes.find((volume) => volume.index === index);
  const used = volumeIdsIn(task.resources);
  return own === undefined || used.length === 0 ? null : used.includes(idOf(own));
}

function verdictOfService(findings: Findings, job: Job, found: FoundTask): Verdict {
  const { task, index, isKnown } = found;
  const { spec } = job.stored;
  const instance = job.instances.get(index);
  const own = instance?.task ?? null;

  // The registry has replaced a task that it knows, unless it has only given it up.
  const isGivenUp = own === null && instance?.ended?.taskId === task.id && instance.ended.cause === 'lost';
  if ((isKnown && (!isGivenUp || spec.gang === true)) || isTerminal(task.state)) return 'reject';
  if (job.isHeld && runsSpec(spec, task.extras.labels) === false) return 'leave';

  // A volume has one task at a time. Otherwise a task that runs keeps its place, except against a later lost version.
  if (own === null || own.isUnconfirmed || usesOwnVolume(job, found) === true) return 'adopt';
  const rival = findings.tasks.get(spec.name)?.get(own.id);
  return rival !== undefined && versionOf(rival) < versionOf(found) ? 'adopt' : 'reject';
}

function versionOf({ task }: FoundTask): number {
  return stampIn(task.extras.labels).version;
}

function verdictOfBatch(state: ControllerState, job: Job, found: FoundTask, index: number): Verdict {
  const { spec } = job.stored;
  const { task } = found;
  const sequence = sequenceIn(task.id);
  const isEarlier = sequence < runOrderOf(state, job.stored);

  // The end of other work with this name must not become the result of the job.
  const isSameWork = runsSpec(spec, task.extras.labels) ?? !(isEarlier && isNumberName(spec.name));
  if (!isSameWork && spec.schedule === undefined && (isEarlier || isOver(job))) return 'leave';
  if (isStoppedSince(state, job, index, sequence)) return 'reject';

  const instance = job.instances.get(index);
  // A master may have given a task up that its agent still runs.
  const isGivenUp = instance?.task === null && instance.ended?.cause === 'lost' && spec.gang !== true;
  const last = launchOrderOf(state, instance);
  if (isGivenUp ? last > sequence : last >= sequence) return 'reject';

  // An update must not begin before the predecessors have ended.
  if (job.isHeld && !isSameWork) return 'leave';
  return isRegular(job, index) || spec.tasks !== undefined ? 'adopt' : 'leave';
}

function verdictOn(state: ControllerState, findings: Findings, job: Job, found: FoundTask): Verdict {
  const { spec, outdatedVolumes = [] } = job.stored;
  const { task, role } = found;
  if (role !== roleOf(job) || !mayAdopt(state, found)) return 'leave';
  if (isService(spec) && isStoppedSince(state, job, found.index, sequenceIn(task.id))) return 'reject';

  // The task on another volume runs on until a user has chosen between the two.
  if (usesOwnVolume(job, found) === false) {
    const isGivenUp = volumeIdsIn(task.resources).some((id) => outdatedVolumes.includes(id));
    return isGivenUp || job.stored.stopped === true ? 'reject' : 'leave';
  }
  if (isService(spec)) return verdictOfService(findings, job, found);
  return verdictOfBatch(state, job, found, found.index + (finishedInRange(task) ?? 0));
}

/** A service keeps the volumes that it has gained since the backup in service. */
function growForVolume(state: ControllerState, findings: Findings, job: Job, found: FoundTask): void {
  const { spec } = job.stored;
  const isBeyond = isService(spec) && spec.everyAgent !== true && found.index >= countOf(spec);
  if (!isBeyond || usesOwnVolume(job, found) !== true || isChangedSince(findings, job.stored)) return;

  amend(state, job, { spec: withChanges(spec, { count: found.index + 1 }) });
}

/**
 * One-time work gets them in the order of their launches. A service gets the most useful first, and if it waits for
 * unreachable agents, also the tasks that they had.
 */
function tasksToJudge({ unreachable }: ControllerState, findings: Findings, { stored: { spec } }: Job): FoundTask[] {
  const isAwaited = ({ task }: FoundTask): boolean =>
    task.agent === null && unreachable.has(task.agentId) && !findings.decided.has(task.id);
  const known = isService(spec) && waitsForAgents(spec) ? [...(findings.tasks.get(spec.name)?.values() ?? [])] : [];

  const tasks = [...foundTasks(findings, spec.name), ...known.filter(isAwaited)];
  if (!isService(spec)) return tasks.sort((a, b) => sequenceIn(a.task.id) - sequenceIn(b.task.id));

  const isEnding = ({ task }: FoundTask): number => Number(task.state === 'TASK_KILLING');
  return tasks.sort((a, b) => isEnding(a) - isEnding(b) || versionOf(b) - versionOf(a));
}

/** Returns whether the job has adopted a task. */
function adoptTasks(state: ControllerState, findings: Findings, job: Job, effects: ControllerEffects): boolean {
  const { spec, revision, inherited } = job.stored;
  const hosts: Record<string, string> = {};
  let hasAdopted = false;

  for (const found of tasksToJudge(state, findings, job)) {
    const { task, principal } = found;
    const known = state.byTask.get(task.id);
    // The status that has split this range was acknowledged after the backup, and is not sent again.
    if (known !== undefined && hasTrailers(known) && finishedInRange(task) !== null) dropRange(state, known);

    const verdict = state.byTask.has(task.id) ? null : verdictOn(state, findings, job, found);
    if (verdict === 'leave') continue;

    // The job that replaces a lost one adopts the task again, and a held service compares it with its next version.
    const isNeededLater = isLost(spec) || isOutdated(spec);
    if (!isNeededLater || verdict === 'reject') findings.tasks.get(spec.name)!.delete(task.id);
    findings.decided.add(task.id);
    if (verdict === 'reject') findings.rejected.add(task);
    if (verdict !== 'adopt') continue;

    const isCurrent = !isService(spec) || isLost(spec) || runsSpec(spec, task.extras.labels) === true;
    const isReturned = !isCurrent && !isOutdated(spec) && !isChangedSince(findings, job.stored);
    if (isReturned) amend(state, job, { message: RETURNED, changeFailed: undefined });

    growForVolume(state, findings, job, found);
    prepareLaunch(state, job, attemptsIn(task).at(-1)!);
    noteIfOvertaken(state, findings, job, sequenceIn(task.id));
    if (!isService(spec) && runsSpec(spec, task.extras.labels) === false) amend(state, job, { message: RUNS_LATER });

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

/** Returns the job that has the name afterwards, and whether it has tasks to reconcile. */
function catchUp(state: ControllerState, findings: Findings, given: Job, effects: ControllerEffects): [Job, boolean] {
  const { name } = given.stored.spec;
  const isOwn = (owner: Pick<Attempt, 'principal' | 'role'>): boolean =>
    owner.role === roleOf(given) && mayAdopt(state, owner);
  const attempts = attemptsOf(findings, name).filter((one) => isOwn(one) && !isOfService(one));
  const evidence = findings.evidence.get(name);
  if (evidence === undefined) return [given, false];

  evidence.marks = withKilledTasks(evidence.marks, attempts);
  const { note: latest, marks, removal } = evidence;
  const note =
    latest !== null && isOwn({ principal: latest.principal, role: latest.fields.role ?? '*' }) ? latest : null;
  const job = beginLatestRun(state, findings, given, note, attempts, effects);
  const changed = changeOrderOf(state, job.stored);
  const { from, repeated } = takeLatestStart(state, findings, job, note, attempts);
  const ofRun = attemptsOfRun(state, findings, job, attempts, from);
  const ownAttempts = attempts.filter(({ sequence }) => sequence >= runOrderOf(state, job.stored));
  widenLost(state, job, ownAttempts);

  const since = from === undefined ? runningSince(state, findings, job, ownAttempts) : Infinity;
  const tracked = state.driver.tasks.size;
  replayAttempts(state, job, ofRun, effects);
  const hasAdopted = adoptTasks(state, findings, job, effects);
  if (repeated !== undefined) noteIfOvertaken(state, findings, job, repeated);
  else if (hasAdopted && since < Infinity) noteIfOvertaken(state, findings, job, since);
  if (from === undefined) noteOvertakenTasks(state, findings, job);

  const isNoted = note?.run.sequence === runOrderOf(state, job.stored) && note.changedSequence >= changed;
  if (isNoted && !evidence.isReplayed) {
    replaySettings(state, job, note, effects);
    replayNote(state, job, note, marks);
  }
  evidence.isReplayed ||= isNoted;
  evidence.isTaken = true;

  const wasRemoved = removal !== null && removal.sequence >= changeOrderOf(state, job.stored);
  if (wasRemoved && !isOver(job) && !hasTasks(job) && !isRecurring(state, job.stored.spec)) {
    // The history has the result of a job that has made room for others.
    if (removal.isDeleted) stopJob(state, job);
    else dropJob(state, job);
  } else if (!awaitsAgents(findings, job) && !evidence.isReplayed && !isChangedSince(findings, job.stored)) {
    inferStop(state, job, ofRun);
  }

  return [job, hasAdopted || state.driver.tasks.size > tracked];
}

/** Decides a job with the evidence so far, and resumes its schedule. */
function endWait(state: ControllerState, findings: Findings, job: Job, effects: ControllerEffects): void {
  const { spec } = job.stored;
  const instances = [...job.instances.values()];
  const isDecided =
    spec.gang === true &&
    (job.counts.failed > 0 || (spec.firstOnly === true && job.instances.get(0)?.phase === 'succeeded'));

  for (const instance of instances) {
    const loss = instance.task === null ? undefined : findings.missing.get(instance.task.id);
    if (loss !== undefined && isDecided) setPhase(state, instance, 'queued');
    else if (loss !== undefined) handleStatus(state, loss, state.nowMs, effects);

    // Another rank proves that this one was launched.
    const isUnreported = spec.gang === true && instance.phase === 'queued';
    if (isUnreported && !isDecided && needsRelease(job)) holdUnknown(state, instance, effects);
  }

  if (spec.schedule !== undefined) resumeSchedule(state, job, effects);
  startAfterWait(state, job);
}

function awaitsAgents(findings: Findings, { stored: { spec, createdSequence = 0, volumes } }: Job): boolean {
  const { isInGrace, isSettled, areAgentsAwaited, lastSequence } = findings;
  const mayLackVolumes = spec.volume !== undefined && volumes === undefined;
  return isInGrace || (areAgentsAwaited && (mayLackVolumes || (!isSettled && createdSequence <= lastSequence)));
}

/** Services need their instances at once. Other jobs wait for the grace period, to see most evidence together. */
function adoptAll(state: ControllerState, findings: Findings, job: Job, effects: ControllerEffects): [Job, boolean] {
  const { spec } = job.stored;
  reviewVolumes(state, job, effects);
  if (!isService(spec)) return findings.isInGrace ? [job, false] : catchUp(state, findings, job, effects);

  widenLost(
    state,
    job,
    foundTasks(findings, spec.name).flatMap(({ task }) => attemptsIn(task)),
  );
  return [job, adoptTasks(state, findings, job, effects)];
}

/** Call it with each list of the agents. */
export function adoptAllFindings(state: ControllerState, effects: ControllerEffects): void {
  const { findings, principal } = state;
  if (findings === null) return;

  passSequence(state, findings.lastSequence);

  const isSkipping = findings.lastNumber > state.numbering.last || findings.skipped.last === 0;
  skipNumbers(state, findings.lastNumber);
  if (isSkipping) findings.skipped.last = state.numbering.last;

  if (!findings.isInGrace) {
    addLostJobs(state, findings, effects);
    findings.caughtUp.add(principal);
  }
  adoptFindings(state, state.jobs.values(), effects);
}

/** Gives these jobs what belongs to them, and decides whether they must wait for more. */
export function adoptFindings(state: ControllerState, jobs: Iterable<Job>, effects: ControllerEffects): void {
  const { findings, driver } = state;
  if (findings === null) return;

  const rejected = findings.rejected.size;
  let needsStatuses = false;
  for (const given of predecessorsFirst(state, jobs)) {
    const wasWaiting = given.awaitsAgents;
    const [job, hasAdopted] = adoptAll(state, findings, given, effects);
    if (state.jobs.get(job.stored.spec.name) !== job) continue;

    // The wait for a new volume may have begun or ended.
    if (job.stored.spec.volume !== undefined && job.ready.size > 0) state.changedDemand.add(job);

    job.awaitsAgents = awaitsAgents(findings, job);
    if (!job.awaitsAgents) findings.evidence.get(job.stored.spec.name)?.attempts.clear();
    if (wasWaiting && !job.awaitsAgents) endWait(state, findings, job, effects);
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
