/** The agent of a run that was given up (lost-runs.ts) may still report its real end. That counts until the next run. */
import { isTerminal, type TaskStatus } from '../../protocol/messages/task.js';
import { causeOf } from './ended-task.js';
import { excuseFailure, excuseTimeouts, keepGangsTogether } from './gang.js';
import { newTask } from './instances.js';
import type { EndOfTask } from './ranges.js';
import { ownerIn } from './restore/findings.js';
import { reopenRun } from './schedule.js';
import { type ControllerState, hasResult, isBetweenRuns, isGivenUp } from './state.js';

/**
 * Statuses of agents have a uuid. The master also sends terminal statuses when it has lost an agent; they count only if
 * an operator has said that the agent is gone.
 */
function isRealEnd({ state, uuid }: TaskStatus): boolean {
  return state === 'TASK_FINISHED' || state === 'TASK_GONE_BY_OPERATOR' || uuid !== undefined;
}

/** Returns whether the status is such an end. REQUIRES: no instance has its task. */
export function takeLateResult(state: ControllerState, status: TaskStatus, end: EndOfTask): boolean {
  const owner = isTerminal(status.state) ? ownerIn(status.taskId) : null;
  const instance = owner && state.jobs.get(owner.name)?.instances.get(owner.index);
  if (instance?.ended?.taskId !== status.taskId) return false;

  const { job, ended } = instance;
  const { spec } = job.stored;
  if (spec.schedule === undefined || !isGivenUp(instance) || !isRealEnd(status)) return false;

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

  if (isBetweenRuns(job) && (job.counts.failed === 0 || !hasResult(instance))) reopenRun(state, job);
  return true;
}
