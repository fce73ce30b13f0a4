/**
 * When an instance is healthy, and how it stops: it leaves the healthy instances, that is stored, and after the
 * shutdown delay its task is killed. So a load balancer stops sending requests first, also across a failover.
 */
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import { call } from '../../framework/driver/core/calls.js';
import type { ControllerEffects } from './events.js';
import { hasHealth, isService, shutdownDelayMsOf } from './policies.js';
import { amend, type ControllerState, type Instance, setHealthy, setPhase } from './state.js';
import { timerOf } from './timers.js';

/** An instance without a health check is healthy when it has run for this time. */
const WARM_MS = 5_000;

function becomeHealthy(state: ControllerState, instance: Instance): void {
  if (instance.healthyMs === null) instance.job.progressMs = state.nowMs;
  instance.healthyMs ??= state.nowMs;
  // A version on trial is healthy when all its instances are.
  const { revision, onTrial, wasHealthy } = instance.job.stored;
  const isFirst = instance.revision === revision && onTrial !== true && wasHealthy !== true;
  if (isFirst && isService(instance.job.stored.spec)) amend(state, instance.job, { wasHealthy: true });
  instance.healthError = '';
  setHealthy(state, instance, true);
}

/** Notes a TASK_RUNNING. Images may have a health check although the job has none. */
export function noteHealth(
  state: ControllerState,
  instance: Instance,
  { taskId, healthy, source, message = '' }: TaskStatus,
  effects: ControllerEffects,
): void {
  if (!hasHealth(instance.job.stored.spec)) return;
  if (healthy === true) becomeHealthy(state, instance);
  else if (healthy === false) {
    const isFirstHand = source !== 'SOURCE_MASTER' && message !== '';
    instance.healthError = isFirstHand ? message : instance.healthError || 'its health check fails';
    setHealthy(state, instance, false);
  } else if (!instance.isChecked && !instance.isHealthy) {
    effects.push({ type: 'SetTimer', timer: timerOf('warm', taskId), atMs: instance.runningMs! + WARM_MS });
  }
}

export function warmTimerFired(state: ControllerState, instance: Instance): void {
  if (instance.phase === 'running' && instance.healthError === '') becomeHealthy(state, instance);
}

/** Ends the task of an instance. */
export function stopTask(state: ControllerState, instance: Instance): void {
  const { taskId, phase, job } = instance;
  // The follower of a range has no task yet; it stops when the range is split.
  if (taskId === null && instance.isCancelled) state.changedInstances.add(instance);
  if (taskId === null || phase === 'stopping') return;
  setPhase(state, instance, 'stopping');
  instance.isSurplus = false;
  instance.killMs = Infinity;
  state.changedInstances.add(instance);
  // Also if it is not healthy: the former leader may have listed it.
  state.continuations.push({ type: 'kill', taskId, delayMs: shutdownDelayMsOf(job.stored.spec) });
}

/** The registry knows that the instance stops. */
export function killAfter(state: ControllerState, taskId: TaskId, delayMs: number, effects: ControllerEffects): void {
  const instance = state.byTask.get(taskId);
  if (instance?.phase !== 'stopping') return;
  instance.killMs = state.nowMs + delayMs;
  if (delayMs === 0) killIfDue(state, instance, effects);
  else effects.push({ type: 'SetTimer', timer: timerOf('kill', taskId), atMs: instance.killMs });
}

export function killIfDue(state: ControllerState, instance: Instance, effects: ControllerEffects): void {
  const { taskId, agentId, phase, killMs } = instance;
  if (taskId === null || phase !== 'stopping' || state.nowMs < killMs) return;
  // Its task may run another index by now.
  if (instance.isCancelled && (instance.trailers?.length ?? 0) > 0) return;
  call(state.driver, { type: 'KILL', taskId, ...(agentId === null ? {} : { agentId }) }, effects);
}
