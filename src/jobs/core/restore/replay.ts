/**
 * Replays on a job what has happened to it since the backup. Each step applies only if it is newer than what the job
 * has, so evidence may come twice, and in any order.
 */
import { outcomeOf } from '../../../framework/task/core/outcome.js';
import { withChanges } from '../../../protocol/live-fields.js';
import type { JobNote, JobRun, Mark } from '../../../protocol/stored/job-runs.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { allUsed, isRecurring } from '../after.js';
import { noteAbandonedTask } from '../ended-task.js';
import type { ControllerEffects } from '../events.js';
import { fitInstances } from '../gang.js';
import { cancel, chosen, requeue, resetInstance } from '../instance-calls.js';
import { newTask, removeInstance, setPhase } from '../instances.js';
import { layoutOf } from '../layout.js';
import { stopJob } from '../lifecycle.js';
import { isBatch, isLost, isService } from '../policies.js';
import { announceRun, waitIfOvertaken } from '../runs.js';
import { changeRun, passDueTimes, reopenRun, startRun } from '../schedule.js';
import { changeOrderOf, launchOrderOf } from '../sequence.js';
import {
  amend,
  type ControllerState,
  hasResult,
  hasTask,
  hasTasks,
  type Instance,
  isBetweenRuns,
  isIdle,
  isRegular,
  type Job,
  lastRunOf,
  type LaunchedInstance,
  setHeld,
  wantedCount,
} from '../state.js';
import { taskEnded } from '../statuses.js';
import { matchCount } from '../update.js';
import { killStray, leaveRange } from './adopt-task.js';
import { type Attempt, runOfAttempt } from './evidence.js';
import { failWaiting } from './unstartable.js';

/** The ranks of a gang get consecutive sequence numbers, so this is equal for the tasks of one launch. */
function gangLaunchOf({ sequence, index }: Attempt): number {
  return sequence - index;
}

/** Whether a user has stopped this index or its job after a launch. */
export function isStoppedSince(state: ControllerState, job: Job, index: number, sequence: number): boolean {
  const isStopped = job.stored.stopped === true || job.instances.get(index)?.isCancelled === true;
  return isStopped && changeOrderOf(state, job.stored) >= sequence;
}

function resumeStopped(state: ControllerState, job: Job): void {
  amend(state, job, { stopped: undefined });
  if (!isBatch(job.stored.spec)) return;

  for (const instance of job.instances.values()) if (instance.phase === 'stopped') resetInstance(state, instance);
  announceRun(state, job, 'retry');
  matchCount(state, job);
}

/** A follower that has started must not start again when the results of its predecessors become known. */
export function noteInputsUsed(state: ControllerState, job: Job): void {
  const { spec, inputs } = job.stored;
  const met = Object.entries(spec.after ?? {}).map(
    ([name, condition]) => [name, { succeeded: condition !== 'failed', used: true }] as const,
  );
  if (met.length > 0) amend(state, job, { inputs: allUsed({ ...Object.fromEntries(met), ...inputs }) });
}

/** Starts this run of a schedule again. */
export function beginRunAt(
  state: ControllerState,
  job: Job,
  run: Pick<JobRun, 'sequence' | 'beginMs' | 'scheduledMs'>,
): void {
  for (const instance of [...job.instances.values()]) removeInstance(state, instance);
  amend(state, job, { stopped: undefined });
  startRun(state, job, run.scheduledMs ?? null);
  amend(state, job, { runSequence: run.sequence, runGeneration: undefined });
  changeRun(state, job, (one) => ({ ...one, startedMs: run.beginMs }));
  passDueTimes(state, job, run.beginMs);
}

/** A task with a label is of the last run, which was retried. One without a label begins the next run. */
function resumeRun(state: ControllerState, job: Job, attempt: Attempt): void {
  const run = runOfAttempt(attempt);
  if (run !== null && lastRunOf(job) !== undefined) reopenRun(state, job);
  else beginRunAt(state, job, run ?? { sequence: attempt.sequence, beginMs: Math.floor(attempt.startedMs) });
}

/** A task proves that nothing kept its job from starting: no stop, no hold, no schedule and no predecessor. */
function noteJobStarted(state: ControllerState, job: Job, attempt: Attempt): void {
  const { spec, stopped } = job.stored;
  if (stopped === true) resumeStopped(state, job);
  const wasReleased = spec.hold === true && !isService(spec) && attempt.sequence > changeOrderOf(state, job.stored);
  if (wasReleased) amend(state, job, { spec: withChanges(spec, { hold: null }) });
  if (isBetweenRuns(job)) resumeRun(state, job, attempt);
  passDueTimes(state, job, attempt.startedMs);
  if (!job.isHeld) return;

  setHeld(state, job, false);
  noteInputsUsed(state, job);
  matchCount(state, job);
}

/** The other ranks were launched with this task, so their earlier tasks and results no longer count. */
function noteGangLaunched(state: ControllerState, job: Job, attempt: Attempt): void {
  const ranks = (): Instance[] => [...job.instances.values()];
  const isEarlier = (rank: Instance): boolean => launchOrderOf(state, rank) - rank.index < gangLaunchOf(attempt);
  if (job.stored.spec.tasks !== undefined) {
    const known = ranks().every(isEarlier) ? 1 : wantedCount(job);
    fitInstances(state, job, Math.max(known, attempt.index + 1, runOfAttempt(attempt)?.outline.count ?? 0));
  }

  const retries = Math.max(...ranks().map((rank) => rank.retries));
  for (const rank of ranks().filter(isEarlier)) {
    noteAbandonedTask(state, rank);
    Object.assign(rank, { retries, isCancelled: false });
    setPhase(state, rank, 'queued');
    state.changedInstances.add(rank);
  }
}

/** Whether a mark says that a user has cancelled the index of an attempt between its former launch and this one. */
function followsCancel(state: ControllerState, job: Job, { index, sequence }: Attempt): boolean {
  const { marks = [] } = state.findings?.evidence.get(job.stored.spec.name) ?? {};
  const former = launchOrderOf(state, job.instances.get(index));
  return marks.some(
    (mark) =>
      mark.type === 'cancelled' && mark.after >= former && mark.after < sequence && mark.indices.includes(index),
  );
}

/**
 * Whether a task after the end of a follower is a requeued one, and no further start. That is so if the start is known.
 * A kill that no mark explains also counts as a requeue, so that the follower loses no run if the history is late.
 */
function continuesStart(state: ControllerState, job: Job, attempt: Attempt): boolean {
  const { spec, startSequence } = job.stored;
  if ((state.findings?.evidence.get(spec.name)?.takenStart ?? 0) === startSequence) return true;

  return job.instances.get(attempt.index)?.isCancelled === true && !followsCancel(state, job, attempt);
}

/** Brings a job into the state in which it has launched this task. REQUIRES: its index has had no later one. */
export function prepareLaunch(state: ControllerState, job: Job, attempt: Attempt): void {
  const { spec } = job.stored;
  if (isBatch(spec) && isIdle(job) && !continuesStart(state, job, attempt)) waitIfOvertaken(state, job);
  noteJobStarted(state, job, attempt);
  if (isService(spec)) return;

  const instance = job.instances.get(attempt.index);
  // An index that was cancelled between two retries has no result from its tasks.
  if (instance !== undefined && (hasResult(instance) || (instance.retries > 0 && followsCancel(state, job, attempt)))) {
    resetInstance(state, instance);
    announceRun(state, job, 'retry');
  }
  if (job.stored.spec.gang === true) noteGangLaunched(state, job, attempt);
}

/** Whether a call has ended the task, not a limit, a health check or the master. */
export function wasKilled({ end }: Attempt): boolean {
  const isByCall = end?.reason === undefined || end.reason === 'REASON_TASK_KILLED_DURING_LAUNCH';
  return end?.state === 'TASK_KILLED' && isByCall && end.healthy !== false;
}

/** Whether the end of this rank has made the controller kill the others. */
function endsGang({ stored }: Job, attempt: Attempt): boolean {
  const { end, index } = attempt;
  if (end === null || wasKilled(attempt)) return false;
  return end.state !== 'TASK_FINISHED' || (stored.spec.firstOnly === true && index === 0);
}

/** The instance that takes an attempt, with its task; null if the job knows the attempt or a later one. */
function launchAgain(
  state: ControllerState,
  job: Job,
  attempt: Attempt,
  effects: ControllerEffects,
): LaunchedInstance | null {
  const { id, sequence, index, agentId, end } = attempt;
  const known = job.instances.get(index);
  if (known !== undefined && end !== null) leaveRange(state, known, sequence);

  const last = launchOrderOf(state, known);
  if (sequence === last && hasTask(known!)) return known;

  const correctsLoss = known?.ended?.cause === 'lost' && end !== null && outcomeOf(end) !== 'lost';
  const isNews = sequence > last || (sequence === last && correctsLoss);
  if (!isNews || known?.phase === 'trailing' || isStoppedSince(state, job, index, sequence)) return null;

  prepareLaunch(state, job, attempt);
  const instance = job.instances.get(index)!;
  if (instance.task !== null) killStray(state, instance.task.id, instance.task.agentId, effects);

  Object.assign(instance, { revision: job.stored.revision, generation: undefined, isCancelled: false });
  setPhase(state, instance, 'starting', newTask(state, id, agentId));
  state.changedInstances.add(instance);
  if (end === null) state.driver.tasks.set(id, { agentId, lastStatusMs: 0 });
  return state.byTask.get(id)!;
}

/** REQUIRES: the attempts are of the job's present run, in the order of their launches. */
export function replayAttempts(
  state: ControllerState,
  job: Job,
  attempts: readonly Attempt[],
  effects: ControllerEffects,
): void {
  const { spec } = job.stored;
  const endedGangs = new Set(spec.gang === true ? attempts.filter((one) => endsGang(job, one)).map(gangLaunchOf) : []);
  const { marks = [] } = state.findings?.evidence.get(spec.name) ?? {};
  const requeued = new Set(marks.flatMap((mark) => (mark.type === 'requeued' ? (mark.killed ?? []) : [])));

  for (const attempt of attempts) {
    const { index, agentId, hostname, amounts, startedMs, end } = attempt;
    const isOwn =
      isRegular(job, index) ||
      (spec.tasks !== undefined && gangLaunchOf(attempt) >= launchOrderOf(state, job.instances.get(0)));
    const instance = isOwn ? launchAgain(state, job, attempt, effects) : null;
    if (instance === null || end === null) continue;

    const { task } = instance;
    task.startedMs = Math.round(startedMs);
    task.runningMs = task.startedMs;
    if (hostname !== undefined) state.hostnames.set(agentId, hostname);
    if (amounts !== undefined && layoutOf(spec) !== null) instance.size = quantitiesToRecord(amounts);

    // Without a later task or a mark, nothing says that a user has wanted it to run again.
    const isUnexplained = wasKilled(attempt) && instance.phase !== 'stopping';
    const isPlanned = requeued.has(attempt.id) || endedGangs.has(gangLaunchOf(attempt));
    if (isUnexplained && isPlanned) setPhase(state, instance, 'stopping', task);
    else if (isUnexplained) instance.isCancelled = true;
    taskEnded(state, instance, task, end, effects);
  }
}

/** Stops a job with the time of its real stop. What the stop has killed counts as stopped, not as failed. */
function stopAgain(state: ControllerState, job: Job, atMs: number, changedSequence: number): void {
  const killed = [...job.instances.values()].filter(
    ({ isCancelled, ended }) => isCancelled && (ended?.endedMs ?? 0) >= Math.floor(atMs),
  );
  // A follower that has ended by itself was already waiting for its next results.
  if (killed.length === 0) waitIfOvertaken(state, job);
  for (const instance of killed) if (instance.task === null) resetInstance(state, instance);

  stopJob(state, job);
  amend(state, job, { changedMs: Math.min(atMs, state.nowMs), changedSequence });
}

/** Repeats the calls of users. REQUIRES: the job has all its tasks, and the note is of its present run. */
export function replayNote(state: ControllerState, job: Job, note: JobNote, marks: readonly Mark[]): void {
  const last = [...job.instances.values()].reduce((latest, one) => Math.max(latest, launchOrderOf(state, one)), 0);
  const isOneTime = !isRecurring(state, job.stored.spec);
  if (job.stored.stopped === true && (note.isStopped || !isOneTime)) return;
  if (job.stored.stopped === true) resumeStopped(state, job);

  // The runs of a schedule's follower have no beginning of their own, so a mark may be that of an earlier one.
  for (const mark of isOneTime || job.stored.spec.schedule !== undefined ? marks : []) {
    if (mark.type === 'launched') continue;

    const indices = mark.indices.filter(
      (index) => isRegular(job, index) && launchOrderOf(state, job.instances.get(index)) <= mark.after,
    );
    if (indices.length === 0) continue;

    if (mark.type === 'cancelled') cancel(state, job, indices);
    else if (mark.type === 'requeued') requeue(state, job, job.stored.spec.gang === true ? undefined : indices);
    else if (isLost(job.stored.spec)) failWaiting(state, chosen(job, indices));
  }

  const { changedMs, changedSequence } = note;
  if (note.isStopped && isOneTime && last <= note.after) stopAgain(state, job, changedMs, changedSequence);
  else amend(state, job, { changedMs: Math.min(changedMs, state.nowMs), changedSequence });
}

/** Without notes, a job counts as stopped if its last tasks were killed. Call it when all agents have reported. */
export function inferStop(state: ControllerState, job: Job, attempts: readonly Attempt[]): void {
  const { spec, stopped, changedMs } = job.stored;
  if (stopped === true || hasTasks(job) || isRecurring(state, spec)) return;

  const isCancelled = (attempt: Attempt): boolean =>
    wasKilled(attempt) && job.instances.get(attempt.index)?.isCancelled === true;
  const endMsOf = ({ end }: Attempt): number => (end?.timestamp ?? Infinity) * 1000;
  const otherMs = attempts.reduce((last, one) => (isCancelled(one) ? last : Math.max(last, one.startedMs)), changedMs);
  const byEnd = attempts.toSorted((a, b) => endMsOf(a) - endMsOf(b));
  const kills = byEnd.filter((one) => isCancelled(one) && endMsOf(one) > otherMs);
  if (kills.includes(byEnd.at(-1)!)) stopAgain(state, job, endMsOf(kills[0]!), attempts.at(-1)!.sequence);
}
