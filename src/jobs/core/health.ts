/**
 * When an instance is healthy, and how it stops: it leaves the healthy instances, that is stored, and after the
 * shutdown delay its task is killed. So a load balancer stops sending requests first, also across a failover.
 */
import { STOP_NOTICE } from '../../protocol/messages/restart-label.js';
import { HOLDER_DONE } from '../../protocol/messages/task-signals.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { ExecutorId, TaskId } from '../../protocol/schema/schema.js';
import { call } from '../../framework/driver/core/calls.js';
import type { ControllerEffects } from './events.js';
import { setHealthy, setPhase, setSilent } from './instances.js';
import { requestAgentList } from './lost-agents.js';
import { keepImage } from './pinned-image.js';
import { hasHealth, isService, shutdownDelayMsOf } from './policies.js';
import {
  amend,
  type ControllerState,
  type Instance,
  type InstanceTask,
  type LaunchedInstance,
  isWanted,
} from './state.js';
import { timerOf } from './timers.js';

/** An instance without a health check is healthy when it has run for this time. */
const WARM_MS = 5_000;

/** The holder of a job that has succeeded gets this time to start, so that it can end as finished. */
const HOLDER_START_MS = 5_000;

function becomeHealthy(state: ControllerState, instance: LaunchedInstance): void {
  const { task } = instance;
  if (task.healthyMs === null) {
    instance.job.progressMs = state.nowMs;
    if (isService(instance.job.stored.spec)) keepImage(state, instance);
  }
  task.healthyMs ??= state.nowMs;
  // A version on trial is healthy when all its instances are.
  const { revision, onTrial, wasHealthy } = instance.job.stored;
  const isFirst = instance.revision === revision && onTrial !== true && wasHealthy !== true;
  if (isFirst && isService(instance.job.stored.spec)) amend(state, instance.job, { wasHealthy: true });
  task.healthError = '';
  setHealthy(state, instance, true);
}

/** Notes a TASK_RUNNING. Images may have a health check although the job has none. */
export function noteHealth(
  state: ControllerState,
  instance: LaunchedInstance,
  { taskId, healthy, source, message = '' }: TaskStatus,
  effects: ControllerEffects,
): void {
  const { job, task } = instance;
  if (!hasHealth(job.stored.spec)) return;
  if (healthy === true) becomeHealthy(state, instance);
  else if (healthy === false) {
    const isFirstHand = source !== 'SOURCE_MASTER' && message !== '';
    task.healthError = isFirstHand ? message : task.healthError || 'its health check fails';
    setHealthy(state, instance, false);
  } else if (!task.isChecked && !task.isHealthy) {
    effects.push({ type: 'SetTimer', timer: timerOf('warm', taskId), atMs: task.runningMs! + WARM_MS });
  }
}

export function warmTimerFired(state: ControllerState, instance: Instance): void {
  if (instance.phase === 'running' && instance.task.healthError === '') becomeHealthy(state, instance);
}

/** Ends the task of an instance. */
export function stopTask(state: ControllerState, instance: Instance): void {
  const { task, phase, job } = instance;
  if (instance.silent !== null && !isWanted(job, instance.index)) setSilent(state, instance, null);

  // A trailer stops when its range is split.
  if (task === null && instance.isCancelled) state.changedInstances.add(instance);
  if (task === null || phase === 'stopping') return;

  setPhase(state, instance, 'stopping', task);
  task.isSurplus = false;
  state.changedInstances.add(instance);
  // Also if it is not healthy: the former leader may have listed it.
  state.continuations.push({ type: 'kill', taskId: task.id, delayMs: shutdownDelayMsOf(job.stored.spec) });
}

/** The registry knows that the instance stops. */
export function killAfter(state: ControllerState, taskId: TaskId, delayMs: number, effects: ControllerEffects): void {
  const instance = state.byTask.get(taskId);
  if (instance?.phase !== 'stopping') return;
  instance.killMs = state.nowMs + delayMs;
  if (delayMs > 0) effects.push({ type: 'SetTimer', timer: timerOf('kill', taskId), atMs: instance.killMs });
  killIfDue(state, instance, effects);
}

/** The executor of a command has the id of its task. */
function sendMessage(state: ControllerState, task: InstanceTask, text: string, effects: ControllerEffects): void {
  const { id, agentId } = task;
  const data = new TextEncoder().encode(text);
  call(state.driver, { type: 'MESSAGE', agentId, executorId: id as string as ExecutorId, data }, effects);
}

/** During the shutdown delay, it notifies the agent, which then must not restart the instance. */
export function killIfDue(state: ControllerState, instance: Instance, effects: ControllerEffects): void {
  if (instance.phase !== 'stopping') return;
  if (state.nowMs < instance.killMs) {
    const isStored = instance.killMs !== Infinity;
    if (isStored && isService(instance.job.stored.spec)) sendMessage(state, instance.task, STOP_NOTICE, effects);
    return;
  }

  const { id: taskId, agentId, trailers = [] } = instance.task;

  // The master answers no KILL for an agent that it still awaits, so the next list ends the wait.
  if (state.agents?.get(agentId)?.isLost === true) requestAgentList(state, effects);

  // Its task may run another index by now.
  if (instance.isCancelled && trailers.length > 0) return;

  const { stored, instances } = instance.job;
  if (stored.spec.firstOnly === true && instances.get(0)?.phase === 'succeeded') {
    // Only a holder that runs can take the message. Its TASK_RUNNING leads here again.
    const atMs = instance.task.launchedMs + HOLDER_START_MS;
    if (instance.task.startedMs === null && state.nowMs < atMs) {
      effects.push({ type: 'SetTimer', timer: timerOf('kill', taskId), atMs });
      return;
    }

    sendMessage(state, instance.task, HOLDER_DONE, effects);
  }
  call(state.driver, { type: 'KILL', taskId, agentId }, effects);
}
