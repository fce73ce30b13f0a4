/** The calls of users that concern the instances of a job, all or some: cancel, requeue and signal. */
import { printIndices } from '../../base/index-set.js';
import { call } from '../../framework/driver/core/calls.js';
import { signalText, type TaskSignal } from '../../protocol/messages/task-signals.js';
import type { ExecutorId } from '../../protocol/schema/schema.js';
import { signalForHolder } from './batch-template.js';
import { badRequest, conflict, type ControllerEffects, type Refusal } from './events.js';
import { stopTask } from './health.js';
import { addInstance, removeInstance, setCancelled, setPhase } from './instances.js';
import { stopJob } from './lifecycle.js';
import { countOf, hasIndex, isBatch, isService } from './policies.js';
import { hasTrailers } from './ranges.js';
import { markInstances } from './restore/take-notes.js';
import { announceRun } from './runs.js';
import {
  type ControllerState,
  hasResult,
  hasTask,
  type Instance,
  isIdle,
  isOver,
  isRegular,
  type Job,
  mayRun,
  wantedCount,
} from './state.js';
import { isHolder } from './task.js';
import { matchCount } from './update.js';
import { changeSpec } from './versions.js';

type Indices = readonly number[];

/** A range such as 1-10 may span the gaps of `indices`. */
function indexRefusal(job: Job, indices: Indices | undefined): Refusal | null {
  const { spec } = job.stored;
  if (indices === undefined || spec.everyAgent === true) return null;
  const isOwn = (index: number): boolean => isRegular(job, index);
  if (spec.indices === undefined ? indices.every(isOwn) : indices.some(isOwn)) return null;
  if (countOf(spec) === 0) return badRequest(`job ${spec.name} has no instances`);
  return badRequest(`job ${spec.name} has only the indices ${spec.indices ?? `below ${wantedCount(job)}`}`);
}

/** Without indices: all. */
export function chosen({ instances }: Job, indices: Indices | undefined): Instance[] {
  return indices === undefined ? [...instances.values()] : indices.flatMap((index) => instances.get(index) ?? []);
}

/** Ends some indices for good. They count as failed, so `mete retry` runs them again. */
export function cancel(state: ControllerState, job: Job, indices: Indices): Refusal | null {
  const { spec } = job.stored;
  const { name } = spec;
  if (isService(spec)) {
    return badRequest(`job ${name} is a service; mete kill ${name}.${indices[0]} replaces an instance`);
  }
  const refusal = indexRefusal(job, indices);
  if (refusal !== null) return refusal;
  if (job.isHeld ? spec.gang === true : job.instances.size === 0) {
    return conflict(`job ${name} has not started; mete stop ${name} stops all of it`);
  }
  changeSpec(state, job, spec);
  // A job that waits for others has no instances yet.
  for (const index of job.isHeld ? indices : []) {
    if (hasIndex(spec, index) && !job.instances.has(index)) addInstance(state, job, index);
  }

  const active = chosen(job, indices).filter((one) => !hasResult(one));
  markInstances(state, 'cancelled', active);
  for (const instance of active) {
    instance.isCancelled = true;
    instance.isUnmet = false;
    if (mayRun(instance)) stopTask(state, instance);
    else setCancelled(state, instance);
  }
  if (job.isHeld && job.counts.failed === countOf(spec)) stopJob(state, job);
  return null;
}

/** Lets an instance that has ended wait again, with all its retries. */
export function resetInstance(state: ControllerState, instance: Instance): void {
  Object.assign(instance, { backoffs: 0, retries: 0, isCancelled: false });
  setPhase(state, instance, 'ready');
  state.changedInstances.add(instance);
}

/** Starts instances again that have ended, with all their retries. */
export function startAfresh(state: ControllerState, job: Job, instances: readonly Instance[]): void {
  markInstances(state, 'requeued', instances);
  for (const instance of instances) {
    // One that has never run is added again below, and so waits for its conditions.
    if (instance.ended === null && job.stored.spec.afterInstances !== undefined) {
      removeInstance(state, instance);
      continue;
    }

    resetInstance(state, instance);
  }
  job.crash = null;
  announceRun(state, job, 'retry');
  matchCount(state, job);
}

/** REQUIRES: the job is not stopped. */
export function requeue(state: ControllerState, job: Job, indices: Indices | undefined): Refusal | null {
  const { spec } = job.stored;
  const { name } = spec;
  if (!isBatch(spec)) return badRequest(`job ${name} is a service or has a schedule; use mete restart ${name}`);
  if (job.isHeld) return conflict(`job ${name} has not started`);
  if (spec.gang === true && indices !== undefined) {
    return badRequest(`job ${name} is a gang; requeue all of it, without indices`);
  }
  const refusal = indexRefusal(job, indices);
  if (refusal !== null) return refusal;
  const instances = chosen(job, indices);
  const ended = instances.filter(hasResult);
  if (isIdle(job)) changeSpec(state, job, spec);
  // The task of a range may run any of its indices; they count as waiting.
  const running = instances.filter((one) => mayRun(one) && one.task !== null && !hasTrailers(one));
  markInstances(
    state,
    'requeued',
    running.filter(({ isCancelled }) => !isCancelled),
  );
  for (const instance of running) stopTask(state, instance);
  if (ended.length > 0) startAfresh(state, job, ended);
  return null;
}

/** A late signal could do harm, so none waits for a disconnected agent. The caller learns which instances it missed. */
export function sendSignal(
  { driver, agents }: ControllerState,
  job: Job,
  { indices, ...signal }: TaskSignal & { readonly indices?: Indices },
  effects: ControllerEffects,
): Refusal | null {
  const refusal = indexRefusal(job, indices);
  if (refusal !== null) return refusal;
  if (isOver(job)) return badRequest(`job ${job.stored.spec.name} has ended`);
  const running = chosen(job, indices).filter(({ phase }) => phase === 'running' || phase === 'unreachable');
  if (running.length === 0) return conflict(`job ${job.stored.spec.name} has no running instance to signal`);

  const missed: number[] = [];
  for (const instance of running.filter(hasTask)) {
    const { id: taskId, agentId } = instance.task;
    if (instance.phase === 'unreachable' || agents?.get(agentId)?.isConnected === false) {
      missed.push(instance.index);
      continue;
    }

    const data = new TextEncoder().encode(signalText(isHolder(instance) ? signalForHolder(signal) : signal));
    // The executor of a command has the id of its task.
    call(driver, { type: 'MESSAGE', agentId, executorId: taskId as string as ExecutorId, data }, effects);
  }
  if (missed.length === 0) return null;

  const names = `${job.stored.spec.name}.${printIndices(missed.sort((a, b) => a - b))}`;
  const others = missed.length < running.length ? '; the other instances got it' : '';
  return conflict(`${names} did not get the signal, since its agent is disconnected${others}`);
}
