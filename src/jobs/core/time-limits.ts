/**
 * A duration that changes while instances run. Their executors get the new limit as a framework message. Such a message
 * may be lost, so it is repeated as long as a task runs that was launched before the change.
 */
import { call } from '../../framework/driver/core/calls.js';
import { timeLimitMsOf } from '../../framework/task/core/template.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { limitText } from '../../protocol/messages/time-limit.js';
import type { ExecutorId } from '../../protocol/schema/schema.js';
import type { ControllerEffects } from './events.js';
import { isChangedSince } from './restore/findings.js';
import { amend, type ControllerState, type Job } from './state.js';
import { timerOf } from './timers.js';

const REPEAT_MS = 10_000;

/** The tasks that have ended keep the limit of the `former` description in their records. */
export function keepFormerLimit(state: ControllerState, job: Job, former: JobSpec): void {
  const { formerLimits = [] } = job.stored;
  if (job.endedMs <= (formerLimits.at(-1)?.untilMs ?? 0)) return;

  const limitMs = timeLimitMsOf(former);
  const limit = { untilMs: job.endedMs, ...(limitMs === null ? {} : { limitMs: Math.ceil(limitMs) }) };
  amend(state, job, { formerLimits: [...formerLimits, limit] });
}

/** Call it when the duration of a job has changed, or may have under a former leader. */
export function announceLimit(state: ControllerState, job: Job, effects: ControllerEffects): void {
  job.withFormerLimit = new Set([...job.instances.values()].flatMap(({ task }) => task?.id ?? []));
  state.changedDemand.add(job);
  sendLimit(state, job, effects);
}

export function sendLimit(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { spec } = job.stored;
  const data = new TextEncoder().encode(limitText(timeLimitMsOf(spec)));

  for (const taskId of job.withFormerLimit ?? []) {
    const instance = state.byTask.get(taskId);
    if (instance === undefined) job.withFormerLimit!.delete(taskId);
    if (instance?.phase !== 'running') continue;

    const { agentId } = instance.task;
    // The executor of a command has the id of its task.
    call(state.driver, { type: 'MESSAGE', agentId, executorId: taskId as string as ExecutorId, data }, effects);
  }

  if (job.withFormerLimit === undefined || job.withFormerLimit.size === 0) return;
  effects.push({ type: 'SetTimer', timer: timerOf('limit', spec.name), atMs: state.nowMs + REPEAT_MS });
}

/** After a restore, executors may have a later limit than their job, and a shorter one would end their tasks. */
export function withholdStaleLimit({ findings }: ControllerState, job: Job): void {
  if (!isChangedSince(findings, job.stored)) job.withFormerLimit?.clear();
}
