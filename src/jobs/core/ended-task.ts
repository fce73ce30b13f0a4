/** What an instance remembers of its last task. */
import { hasFailedToStart, outcomeOf } from '../../framework/task/core/outcome.js';
import type { EndCause } from '../../protocol/job-records.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { EndedTask } from '../../protocol/stored/jobs.js';
import { endMsOf } from './run-times.js';
import { type ControllerState, type Instance, type InstanceTask, isWanted } from './state.js';

/** Undefined if the task has ended by itself, or was killed. */
export function causeOf(status: TaskStatus): EndCause | undefined {
  const outcome = outcomeOf(status);
  if (outcome === 'evicted') return 'preempted';
  if (outcome === 'lost') return 'lost';
  if (status.reason === 'REASON_MAX_COMPLETION_TIME_REACHED') return 'timeout';
  if (status.reason === 'REASON_CONTAINER_LIMITATION_MEMORY') return 'memory';
  return hasFailedToStart(status) || status.state === 'TASK_ERROR' ? 'setup' : undefined;
}

/** The number of runs that an instance has had before its present or next one. */
export function restartsOf({ ended }: Instance): number {
  return ended === null ? 0 : (ended.restarts ?? 0) + 1;
}

/** Whether an instance is being stopped in order to start again. */
export function isRequeued({ job, index, phase, isCancelled }: Instance): boolean {
  const {
    stored: { spec },
    counts,
    instances,
  } = job;
  const hasFirstEnded = spec.firstOnly === true && instances.get(0)?.phase === 'succeeded';
  const endsWithGang = spec.gang === true && (counts.failed > 0 || hasFirstEnded);
  return phase === 'stopping' && !isCancelled && !endsWithGang && isWanted(job, index);
}

/** REQUIRES: the instance still has the phase that it had with this task. */
export function noteEndedTask(
  state: ControllerState,
  instance: Instance,
  task: InstanceTask,
  status: TaskStatus,
  restarts = restartsOf(instance),
): void {
  const { taskId } = status;
  const { agentId } = task;
  const startedMs = task.startedMs ?? undefined;
  const endedMs = endMsOf(task, status, state.nowMs);
  const cause = isRequeued(instance) ? 'requeued' : causeOf(status);
  const hostname = state.hostnames.get(agentId);

  // The fields are in the order of their schema, so that the registry need not sort them.
  const ended: EndedTask =
    startedMs === undefined ? { taskId, agentId, endedMs } : { taskId, agentId, startedMs, endedMs };
  if (hostname !== undefined) ended.hostname = hostname;
  if (cause !== undefined) ended.cause = cause;
  if (restarts > 0) ended.restarts = restarts;
  instance.ended = ended;
  instance.job.endedMs = Math.max(instance.job.endedMs, endedMs);
}

/** Call it before an instance gives up its task on an unreachable agent, so that its next task counts as a restart. */
export function noteAbandonedTask(state: ControllerState, instance: Instance): void {
  const { task } = instance;
  if (task !== null) noteEndedTask(state, instance, task, { taskId: task.id, state: 'TASK_LOST' });
}
