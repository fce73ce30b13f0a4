/** Work that has begun before a restore, and whose end no source knows. It runs again only if it may be repeated. */
import { outcomeOf } from '../../../framework/task/core/outcome.js';
import { withChanges } from '../../../protocol/live-fields.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import { noteAbandonedTask } from '../ended-task.js';
import type { ControllerEffects } from '../events.js';
import { describeEnd, setPhase } from '../instances.js';
import { isBatch, isLost, isService } from '../policies.js';
import { amend, type ControllerState, type Instance, type Job } from '../state.js';
import { changeSpec } from '../versions.js';

/** Whether the master only says that it does not know a task from before the restore. */
export function isEndUnknown(
  { findings }: ControllerState,
  { job, phase, generation }: Instance,
  status: TaskStatus,
): boolean {
  if (findings === null || phase === 'stopping' || isService(job.stored.spec)) return false;
  return (
    status.reason === 'REASON_RECONCILIATION' &&
    outcomeOf(status) === 'lost' &&
    (job.awaitsAgents || generation !== findings.generation)
  );
}

/** Whether only a user may let the job run such work again. */
export function needsRelease({ stored: { spec } }: Job): boolean {
  return spec.requeue === false && isBatch(spec) && !isLost(spec);
}

export function holdUnknown(state: ControllerState, instance: Instance, effects: ControllerEffects): void {
  const { job, index } = instance;
  const { spec } = job.stored;
  noteAbandonedTask(state, instance);
  describeEnd(instance, 'it began before a restore, and its end is unknown');
  setPhase(state, instance, 'ready');
  state.changedInstances.add(instance);

  changeSpec(state, job, withChanges(spec, { hold: true }));
  amend(state, job, {
    message: `instance ${index} began before a restore, its end is unknown, and it may not run twice`,
  });
  effects.push({
    type: 'Log',
    level: 'warn',
    text: 'job held: the end of an instance is unknown',
    fields: { job: spec.name, index },
  });
}
