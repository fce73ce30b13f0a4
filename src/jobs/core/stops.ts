/**
 * When the stop of an instance is confirmed: it cannot begin any more, and if it runs, its agent is ending it. A range
 * may start any of its indices until it is split, which takes `RANGE_MS` at most once it runs.
 */
import { chosen } from './instance-calls.js';
import { isService, shutdownDelayMsOf } from './policies.js';
import { hasTrailers } from './ranges.js';
import { type ControllerState, type Instance, isRegular, isWanted, type Job, regularIndices } from './state.js';

export function isStopPending({ nowMs }: ControllerState, instance: Instance): boolean {
  const { job, index, isCancelled } = instance;
  if (job.instances.get(index) !== instance || (isWanted(job, index) && !isCancelled)) return false;
  if (instance.phase !== 'stopping') return instance.phase === 'trailing';

  const isDelayed = instance.killMs > nowMs && shutdownDelayMsOf(job.stored.spec) > 0;
  return hasTrailers(instance) || !(instance.task.isKilling || isDelayed);
}

/** Without indices: of all instances. A service has none, since nothing depends on one more start of it. */
export function pendingStops(state: ControllerState, job: Job, indices?: readonly number[]): Instance[] {
  return isService(job.stored.spec) ? [] : chosen(job, indices).filter((one) => isStopPending(state, one));
}

/** The stopped indices that may have begun after the backup, on an agent that has not reported since the restore. */
export function unreportedStops(job: Job, indices: Iterable<number> = regularIndices(job)): number[] {
  if (!job.awaitsAgents || isService(job.stored.spec)) return [];

  return [...indices].filter((index) => {
    const instance = job.instances.get(index);
    if (instance === undefined) return isRegular(job, index) && !isWanted(job, index);

    return instance.task === null && instance.ended === null && instance.isCancelled;
  });
}

/** Whether the agent of a pending stop may acknowledge it soon. */
export function isReachable({ agents }: ControllerState, instance: Instance): boolean {
  const { task } = instance.phase === 'trailing' ? instance.leader : instance;
  return task !== null && agents?.get(task.agentId)?.isConnected !== false;
}
