/** A run that was given up with its agent (lost-runs.ts) may have succeeded there. That counts until the next run. */
import { exitOf } from '../../protocol/messages/command-exit.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import { describeEnd, setPhase } from './instances.js';
import { ownerIn } from './restore/findings.js';
import { announceRun } from './runs.js';
import { reopenRun } from './schedule.js';
import { type ControllerState, isBetweenRuns } from './state.js';

/** Returns whether the status is such a success. REQUIRES: no instance has its task. */
export function takeLateSuccess(state: ControllerState, status: TaskStatus): boolean {
  const owner = status.state === 'TASK_FINISHED' ? ownerIn(status.taskId) : null;
  const instance = owner && state.jobs.get(owner.name)?.instances.get(owner.index);
  if (instance?.phase !== 'failed' || instance.ended?.taskId !== status.taskId) return false;

  const { job, isCancelled } = instance;
  const { cause, ...ended } = instance.ended;
  if (cause !== 'timeout' || isCancelled || job.stored.stopped === true) return false;

  instance.ended = ended;
  describeEnd(instance, status.message ?? '', exitOf(status));
  setPhase(state, instance, 'succeeded');
  state.changedInstances.add(instance);

  if (isBetweenRuns(job) && job.counts.failed === 0) {
    reopenRun(state, job);
    // A follower that has started on the failure must not run a second time.
    announceRun(state, job, 'new-job');
  }
  return true;
}
