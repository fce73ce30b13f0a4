/** The agent of a run that was given up (lost-runs.ts) may still report its real end. That counts until the next run. */
import { ownValue } from '../../base/fields.js';
import { isTerminal, type TaskStatus } from '../../protocol/messages/task.js';
import { followersOf } from './after.js';
import { causeOf } from './ended-task.js';
import { excuseFailure, excuseTimeouts, keepGangsTogether } from './gang.js';
import { newTask } from './instances.js';
import type { EndOfTask } from './ranges.js';
import { ownerIn } from './restore/findings.js';
import { announceRun } from './runs.js';
import { reopenRun } from './schedule.js';
import { type ControllerState, hasResult, isBetweenRuns, type Job } from './state.js';

/** The master also sends terminal statuses when it has lost an agent. Only those of agents have a uuid. */
function isRealEnd({ state, uuid }: TaskStatus): boolean {
  return state === 'TASK_FINISHED' || uuid !== undefined;
}

/** A follower that waited for the failure may have undone the run, so the failure then stands. */
function isFailureHandled(state: ControllerState, job: Job): boolean {
  const { name } = job.stored.spec;
  return followersOf(state, job).some(({ isHeld, stored: { spec, inputs } }) => {
    return !isHeld && ownValue(spec.after, name) === 'failed' && ownValue(inputs, name)?.used === true;
  });
}

/** Returns whether the status is such an end. REQUIRES: no instance has its task. */
export function takeLateResult(state: ControllerState, status: TaskStatus, end: EndOfTask): boolean {
  const owner = isTerminal(status.state) ? ownerIn(status.taskId) : null;
  const instance = owner && state.jobs.get(owner.name)?.instances.get(owner.index);
  if (instance?.phase !== 'failed' || instance.ended?.taskId !== status.taskId) return false;

  const { job, isCancelled, ended } = instance;
  const { spec, stopped } = job.stored;
  if (spec.schedule === undefined || ended.cause !== 'timeout' || isCancelled || stopped === true) return false;
  if (ended.givenUp !== true || !isRealEnd(status) || isFailureHandled(state, job)) return false;

  // The same task ends a second time, which must not count as a restart.
  instance.ended = ended.restarts === undefined ? null : { ...ended, restarts: ended.restarts - 1 };
  end(instance, newTask(state, ended.taskId, ended.agentId, ended.startedMs), status);

  if (spec.gang === true) {
    // With `firstOnly`, the first rank may have succeeded, however the others have ended.
    const isDecisive = spec.firstOnly !== true || instance.index === 0;
    if (isDecisive && !hasResult(instance)) excuseTimeouts(state, job);
    if (causeOf(status) === 'lost') excuseFailure(state, job);
    keepGangsTogether(state);
  }

  if (isBetweenRuns(job) && (job.counts.failed === 0 || !hasResult(instance))) {
    reopenRun(state, job);
    // A follower that has started on the end of the run must not run a second time.
    announceRun(state, job, 'new-job');
  }
  return true;
}
