/**
 * Task statuses: when an instance runs, and what happens when its task has ended. The end is stored before it is
 * acknowledged, so it counts once even if the master crashes.
 */
import { ownValue } from '../../base/fields.js';
import { exitOf } from '../../protocol/messages/command-exit.js';
import { isStable, restartCountsIn, restartDelayMs } from '../../protocol/messages/restart-label.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import { acknowledge, call } from '../../framework/driver/core/calls.js';
import { hasEnded, needsKill, outcomeOf } from '../../framework/task/core/outcome.js';
import { causeOf, noteAbandonedTask, noteEndedTask, restartsOf } from './ended-task.js';
import { expectDraining } from './drains.js';
import type { ControllerEffects } from './events.js';
import { noteEnd } from './failing-agents.js';
import { excuseFailure } from './gang.js';
import { killIfDue, noteHealth, stopTask } from './health.js';
import { describeEnd, removeInstance, setCancelled, setDelayed, setHealthy, setPhase } from './instances.js';
import { takeLateResult } from './late-results.js';
import { notifyFailing } from './notify.js';
import { pinImage } from './pinned-image.js';
import { isLost, isService, restartOf, waitsForAgents } from './policies.js';
import { endOfIndex, type EndOfTask, noteRunTime, splitRange, splitsRange } from './ranges.js';
import { isUndecided } from './restore/findings.js';
import { holdUnknown, isEndUnknown, needsRelease } from './restore/unknown-ends.js';
import { noteStart } from './run-times.js';
import { type ControllerState, type Instance, type InstanceTask, isWanted, type LaunchedInstance } from './state.js';
import { TIMERS } from './timers.js';
import { continueUpdateSoon, move, retire, rollBack } from './update.js';
import { fallbackOf } from './versions.js';
import { noteReturn, noteSilence } from './silent-tasks.js';

/** An instance that has failed so often keeps failing: a new revision is rolled back. */
const MAX_FAILURES = 3;
/** Earlier failures do not count after a run of this length. */
const RECOVERED_MS = 3_600_000;
/** An instance that has lost so many tasks in a row, each soon after its start, is reported like a failing one. */
const MAX_LOSSES = 5;

/** `receivedMs` is seconds before `state.nowMs` if many events wait, as those of a large array do. */
export function handleStatus(
  state: ControllerState,
  status: TaskStatus,
  receivedMs: number,
  effects: ControllerEffects,
): void {
  if (state.silentTasks.size > 0) noteReturn(state, status, effects);

  const { taskId } = status;
  const end: EndOfTask = (index, task, last) => taskEnded(state, index, task, last, effects);
  const instance = state.byTask.get(taskId);
  if (instance === undefined) {
    if (state.recording.has(taskId)) return; // it is acknowledged when its end is stored
    if (state.handedOver.has(taskId)) return; // the new owner acknowledges it when it is sent again
    if (takeLateResult(state, status, end)) return acknowledgeOnceStored(state, status);

    const mayBeAdopted = isUndecided(state.findings, taskId);
    // The master forgets a task whose end is acknowledged, and its job would then run the index again.
    if (mayBeAdopted && hasEnded(status) && !isAgentListed(state, status)) return;

    if (!mayBeAdopted) killUnknown(state, status, effects);
    acknowledge(state.driver, status, effects);
    return;
  }
  if (isEndUnknown(state, instance, status)) {
    if (instance.job.awaitsAgents) return void state.findings!.missing.set(taskId, status);
    if (needsRelease(instance.job)) return holdUnknown(state, instance, effects);
  }

  if (hasEnded(status)) {
    noteRunTime(state, instance, status);
    taskEnded(state, instance, instance.task, endOfIndex(instance, status), effects);
    acknowledgeOnceStored(state, status);
  } else if ((instance.task.trailers !== undefined || instance.task.isSplit) && splitsRange(status)) {
    isAlive(state, splitRange(state, instance, status, end), status, receivedMs, effects);
    state.continuations.push({ type: 'acknowledge', status });
  } else if (status.state === 'TASK_STAGING' && countRestart(state, instance, status, effects)) {
    state.continuations.push({ type: 'acknowledge', status });
  } else {
    if (outcomeOf(status) === 'unreachable') taskUnreachable(state, instance, effects);
    else isAlive(state, instance, status, receivedMs, effects);
    acknowledge(state.driver, status, effects);
  }
  continueUpdateSoon(state, instance.job, effects);
}

function acknowledgeOnceStored({ recording, continuations }: ControllerState, status: TaskStatus): void {
  recording.add(status.taskId);
  continuations.push({ type: 'acknowledge', status });
}

function isAgentListed({ agents }: ControllerState, { agentId }: TaskStatus): boolean {
  return agentId !== undefined && (agents?.get(agentId)?.status ?? 'absent') !== 'absent';
}

/** Ends a task that has been replaced while its agent was unreachable, or whose job was removed. */
function killUnknown(state: ControllerState, status: TaskStatus, effects: ControllerEffects): void {
  if (!needsKill(status)) return;
  const { taskId, agentId } = status;
  const message = { type: 'KILL', taskId, ...(agentId === undefined ? {} : { agentId }) } as const;
  call(state.driver, message, effects);
}

/** The agent of a task is back. An update may have ended without it. */
function confirm(state: ControllerState, { job, task, revision }: LaunchedInstance): void {
  task.isUnconfirmed = false;
  if (!isService(job.stored.spec)) return;

  state.changedDemand.add(job);
  if (revision >= job.stored.revision || state.updating.has(job)) return;

  job.progressMs = state.nowMs;
  state.updating.add(job);
}

function isAlive(
  state: ControllerState,
  instance: LaunchedInstance,
  status: TaskStatus,
  receivedMs: number,
  effects: ControllerEffects,
): void {
  const { task } = instance;
  if (task.isUnconfirmed) confirm(state, instance);

  task.isKilling ||= status.state === 'TASK_KILLING';
  if (instance.phase === 'stopping') {
    if (status.state === 'TASK_RUNNING') noteStart(task, status, receivedMs);
    // The KILL may have been lost.
    if (status.state !== 'TASK_KILLING') killIfDue(state, instance, effects);
    return;
  }
  if (status.state === 'TASK_RUNNING') {
    task.runningMs ??= state.nowMs;
    pinImage(state, instance, status);
    noteStart(task, status, receivedMs);
    if (instance.phase !== 'running') setPhase(state, instance, 'running', task);
    noteHealth(state, instance, status, effects);
  } else if (status.state === 'TASK_KILLING') {
    // Not by this controller: it is unhealthy, preempted, or at the end of its time.
    task.healthError ||= 'it is being killed';
    setHealthy(state, instance, false);
  } else if (instance.phase !== 'running') setPhase(state, instance, 'starting', task);
  if (status.reason !== 'REASON_AGENT_DRAINING') return;

  expectDraining(state, task.agentId, true, effects);

  // A drain would wait in vain for the replacement of an instance without a description.
  if (isLost(instance.job.stored.spec) && isService(instance.job.stored.spec)) stopTask(state, instance);
  else move(state, instance);
}

/**
 * Counts what an agent has restarted without a master (agent/core/restart-in-place.ts). Returns whether the status
 * reports such a restart. It has the total, so a resent status changes nothing.
 */
function countRestart(
  state: ControllerState,
  instance: LaunchedInstance,
  status: TaskStatus,
  effects: ControllerEffects,
): boolean {
  const counts = restartCountsIn(status.labels);
  if (counts === null) return false;

  const { job, task, phase } = instance;
  const added = counts.restarts - restartsOf(instance);
  if (added <= 0) return true;

  noteEndedTask(state, instance, task, status, counts.restarts - 1);
  describeTaskEnd(instance, task, status);
  if (task.startedMs !== null && instance.ended!.endedMs - task.startedMs >= RECOVERED_MS) instance.failures = 0;
  job.restarts = (job.restarts ?? 0) + added;
  instance.failures += added;
  instance.backoffs = counts.backoffs;
  state.changedInstances.add(instance);

  Object.assign(task, { startedMs: null, runningMs: null, healthyMs: null, healthError: '', isKilling: false });
  if (phase === 'stopping') return true;

  setPhase(state, instance, 'starting', task);
  setHealthy(state, instance, false);
  handleCrashLoop(state, instance, false, effects);
  return true;
}

/** Its task may still run. It is replaced or waits for its agent. */
export function taskUnreachable(state: ControllerState, instance: LaunchedInstance, effects: ControllerEffects): void {
  const { job, phase, index, task } = instance;
  if (!task.isUnconfirmed) {
    task.isUnconfirmed = true;
    job.lossMs = state.nowMs;
    state.changedDemand.add(job);
  }

  const isHeld = noteSilence(state, instance, effects);
  if (isHeld || waitsForAgents(job.stored.spec)) {
    if (phase !== 'stopping') setPhase(state, instance, 'unreachable', task);
    return;
  }
  if (phase === 'ready' || phase === 'queued') return;
  if (instance.isCancelled) {
    setCancelled(state, instance);
    return;
  }
  if (!isWanted(job, index)) {
    removeInstance(state, instance);
    return;
  }
  if (phase === 'stopping') {
    excuseFailure(state, job);
    noteAbandonedTask(state, instance);
    state.changedInstances.add(instance);
  }
  job.lossMs = state.nowMs;
  instance.backoffs = 0;
  // A task that was being stopped is killed if its agent returns.
  setPhase(state, instance, 'ready', phase === 'stopping' ? null : task);
}

function describeTaskEnd(instance: Instance, { healthError }: InstanceTask, status: TaskStatus): void {
  const { state, reason, healthy, message = '' } = status;
  if (state === 'TASK_KILLED' && healthy === false && healthError !== '') {
    describeEnd(instance, `its health check failed: ${healthError}`);
    return;
  }

  const text = message === '' ? `${state}${reason === undefined ? '' : `, ${reason}`}` : message;
  describeEnd(instance, text, exitOf(status));
}

export function taskEnded(
  state: ControllerState,
  instance: Instance,
  task: InstanceTask,
  status: TaskStatus,
  effects: ControllerEffects,
): void {
  const { job, index, phase } = instance;
  const { agentId, runningMs, address } = task;
  const { spec } = job.stored;
  const port = status.takenPort ?? null;
  // Nothing has run, and the next task gets another port.
  const isPortTaken = port !== null && !Object.values(spec.hostPorts ?? {}).includes(port);
  if (isPortTaken) job.placement.takenPorts.set(agentId, port);
  const end = isPortTaken ? 'lost' : outcomeOf(status);
  instance.failedOn = null;
  const isOwnEnd = phase !== 'stopping' && (end === 'finished' || end === 'failed');
  if (isOwnEnd) noteEnd(state, instance, task, end === 'failed', effects);
  state.changedInstances.add(instance);
  if (end !== 'not-launched') noteEndedTask(state, instance, task, status);
  if (!isWanted(job, index)) {
    describeTaskEnd(instance, task, status);
    retire(state, instance);
    return;
  }
  if (instance.isCancelled) {
    setCancelled(state, instance);
    return;
  }
  if (phase === 'stopping') {
    // Its end and its failures are not those of its replacement.
    describeEnd(instance, '');
    instance.failures = 0;
  }
  // The first preempted task of a gang stops the others.
  const isTold = phase === 'stopping' ? causeOf(status) === 'preempted' : end !== 'not-launched';
  if (isTold) describeTaskEnd(instance, task, status);
  const isInterrupted = ['preempted', 'lost'].includes(causeOf(status) ?? '') && status.state !== 'TASK_DROPPED';
  if (phase === 'stopping' && isInterrupted && end === 'lost') excuseFailure(state, job);
  if (spec.requeue === false && isInterrupted && phase !== 'stopping') {
    setPhase(state, instance, 'failed');
    return;
  }
  if (phase === 'stopping' || end === 'not-launched' || end === 'evicted') {
    startAgain(state, instance, 0, effects);
    return;
  }
  if (isService(spec)) job.restarts = (job.restarts ?? 0) + 1;
  const chosen = Object.entries(address?.ports ?? {}).filter(([name]) => ownValue(spec.hostPorts, name) === undefined);
  instance.failedPort = isPortTaken ? 0 : Math.max(0, ...chosen.map(([, number]) => number));
  if (runningMs !== null && state.nowMs - runningMs >= RECOVERED_MS) instance.failures = 0;
  const restart = restartOf(spec);
  if (end === 'failed' || (end === 'finished' && restart === 'always')) instance.failures++;
  const isLast = restart === 'never' || (restart === 'on-failure' && end === 'finished');
  if (end !== 'lost' && (isLast || instance.retries >= (spec.retries ?? Infinity))) {
    setPhase(state, instance, end === 'finished' ? 'succeeded' : 'failed');
    return;
  }
  if (end === 'failed' && restart === 'on-failure') instance.retries++;
  const wasStable = isStable(instance.backoffs, task.isChecked ? task.healthyMs : runningMs, state.nowMs);
  const backoffs = wasStable ? 0 : instance.backoffs;
  // After a loss a stable instance starts again at once.
  startAgain(state, instance, end === 'lost' && wasStable ? 0 : backoffs + 1, effects);
  if (end !== 'lost') handleCrashLoop(state, instance, status.healthy === false && task.healthyMs === null, effects);
  else if (instance.backoffs >= MAX_LOSSES) {
    notifyFailing(state, job, `instance ${index} keeps being lost: ${instance.message}`);
  }
}

/** Rolls back or reports a revision whose instance keeps failing, or never passed its health check. */
function handleCrashLoop(
  state: ControllerState,
  instance: Instance,
  wasNeverHealthy: boolean,
  effects: ControllerEffects,
): void {
  const { job, index, failures, revision, message } = instance;
  const isCurrent = revision === job.stored.revision;
  if (!isCurrent) instance.failures = 0;
  if (failures < MAX_FAILURES && !wasNeverHealthy) return;
  const why = `instance ${index} ${wasNeverHealthy ? 'did not become healthy' : 'kept failing'}: ${message}`;
  const fallback = job.stored.onTrial === true && isCurrent ? fallbackOf(job) : undefined;
  if (fallback !== undefined) {
    rollBack(state, job, fallback, why, effects);
    return;
  }
  job.crash = { text: why, atMs: state.nowMs };
  notifyFailing(state, job, why);
}

/** A new leader reports a crash loop at once. With a long backoff, the next crash is minutes away. */
export function recoverCrashLoop({ nowMs }: ControllerState, instance: Instance): void {
  const { job, index, failures, backoffs, revision, ended, message } = instance;
  const keepsFailing = failures >= MAX_FAILURES && backoffs > 0 && revision === job.stored.revision;
  if (!keepsFailing || ended === null || ended.endedMs <= (job.crash?.atMs ?? -Infinity)) return;

  const text = `instance ${index} kept failing${message === '' ? '' : `: ${message}`}`;
  job.crash = { text, atMs: Math.min(ended.endedMs, nowMs) };
}

function startAgain(state: ControllerState, instance: Instance, backoffs: number, effects: ControllerEffects): void {
  instance.backoffs = backoffs;
  state.changedInstances.add(instance);
  if (backoffs === 0) {
    setPhase(state, instance, 'ready');
    return;
  }

  const retryMs = state.nowMs + restartDelayMs(backoffs);
  setDelayed(state, instance, retryMs);
  if (retryMs >= state.delayedTimerMs) return;

  state.delayedTimerMs = retryMs;
  effects.push({ type: 'SetTimer', timer: TIMERS.delayed, atMs: retryMs });
}

/** Sets the timer for the next end of a backoff. */
export function awaitRetry(state: ControllerState, effects: ControllerEffects): void {
  let atMs = Infinity;
  for (const retryMs of state.delayed.values()) atMs = Math.min(atMs, retryMs);
  state.delayedTimerMs = atMs;
  if (atMs < Infinity) effects.push({ type: 'SetTimer', timer: TIMERS.delayed, atMs });
}

export function retryTimerFired(state: ControllerState, effects: ControllerEffects): void {
  for (const [instance, retryMs] of [...state.delayed]) {
    if (retryMs > state.nowMs) continue;
    setPhase(state, instance, 'ready');
    continueUpdateSoon(state, instance.job, effects);
  }
  awaitRetry(state, effects);
}
