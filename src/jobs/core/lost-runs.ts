/**
 * Scheduled runs on lost agents. Executors enforce time limits without a master, so after its limit and its kill timeout
 * a task has ended, unless its machine was frozen or started it late. The run then ends here, too, and no longer blocks
 * its schedule.
 */
import { KILL_GRACE_MS } from '../../base/mesos-defaults.js';
import { msOf, timeLimitMsOf } from '../../framework/task/core/template.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { isResultUnknown } from './after.js';
import { noteEndedTask } from './ended-task.js';
import type { ControllerEffects } from './events.js';
import { describeEnd, setPhase } from './instances.js';
import { takeLateResult } from './late-results.js';
import { isAgentLost } from './lost-agents.js';
import { waitsForAgents } from './policies.js';
import type { EndOfTask } from './ranges.js';
import { type ControllerState, hasTask, type Job, type LaunchedInstance, mayRun } from './state.js';
import { taskEnded } from './statuses.js';
import { timerOf } from './timers.js';

const UNKNOWN_RESULT = 'its agent was unreachable at its time limit, so its result is unknown';

/** Infinity without a time limit. A task has the limits of the version that launched it. */
function latestEndMsOf({ job, revision, task }: LaunchedInstance): number {
  const { spec } = job.versions.find((version) => version.revision === revision) ?? job.stored;
  const graceMs = spec.killTimeout === undefined ? KILL_GRACE_MS : msOf(spec.killTimeout);
  const startMs = task.startedMs ?? Math.max(task.launchedMs, job.lossMs);
  return startMs + (timeLimitMsOf(spec) ?? Infinity) + graceMs;
}

/** Ends the instances whose time is over, and sets the timer for the others. With a volume, no later run could start. */
export function expireLostRun(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { name, schedule, volume } = job.stored.spec;
  if (schedule === undefined || volume !== undefined) return;

  let nextMs = Infinity;
  for (const instance of job.instances.values()) {
    if (!hasTask(instance) || !mayRun(instance) || !isAgentLost(state, instance.task.agentId)) continue;

    const endMs = latestEndMsOf(instance);
    if (endMs > state.nowMs) nextMs = Math.min(nextMs, endMs);
    else giveUp(state, instance, effects);
  }
  if (nextMs < Infinity) effects.push({ type: 'SetTimer', timer: timerOf('expire', name), atMs: nextMs });
}

/** Ends the given-up tasks of agents that are marked gone. A new leader does not know them, so it sends no status. */
export function endTasksOfGoneAgents(
  state: ControllerState,
  job: Job,
  gone: ReadonlySet<AgentId>,
  effects: ControllerEffects,
): void {
  if (gone.size === 0 || !isResultUnknown(job)) return;

  const end: EndOfTask = (instance, task, status) => taskEnded(state, instance, task, status, effects);
  for (const { ended } of job.instances.values()) {
    if (ended === null || !gone.has(ended.agentId)) continue;

    takeLateResult(state, { taskId: ended.taskId, state: 'TASK_GONE_BY_OPERATOR' }, end);
  }
}

/** The task may have succeeded, so a job whose indices must not run twice gets no retry. */
function giveUp(state: ControllerState, instance: LaunchedInstance, effects: ControllerEffects): void {
  const { job, task, phase } = instance;
  const status: TaskStatus = {
    taskId: task.id,
    state: 'TASK_FAILED',
    reason: 'REASON_MAX_COMPLETION_TIME_REACHED',
    message: UNKNOWN_RESULT,
  };
  if (phase === 'stopping' || !waitsForAgents(job.stored.spec)) taskEnded(state, instance, task, status, effects);
  else failWithoutRetry(state, instance, status);

  instance.ended &&= { ...instance.ended, givenUp: true };
}

function failWithoutRetry(state: ControllerState, instance: LaunchedInstance, status: TaskStatus): void {
  const { task } = instance;
  noteEndedTask(state, instance, task, status);

  // The task of a range may have run its other indices, too.
  for (const one of [instance, ...(task.trailers?.splice(0) ?? [])]) {
    describeEnd(one, UNKNOWN_RESULT);
    setPhase(state, one, 'failed');
    state.changedInstances.add(one);
  }
}
