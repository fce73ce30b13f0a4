/**
 * A task from before a restore ends only if the registry knows that its job was deleted. So the registry keeps the jobs
 * that users delete soon after a restore: an agent that reports late would bring them back otherwise.
 */
import { isTerminal } from '../../../protocol/messages/task.js';
import { isService } from '../policies.js';
import { type ControllerState, type Job, roleOf } from '../state.js';
import { foundTasks } from './findings.js';

/** Beyond these limits, a task that an agent reports is kept, as one of a lost job. */
const NOTED_FOR_MS = 14 * 86_400_000;
const MAX_DELETED = 1000;

/** Call it when a user deletes a job. */
export function noteDeletion(state: ControllerState, job: Job): void {
  const { findings, nowMs, principal } = state;
  const { spec, createdMs } = job.stored;
  if (findings === null || nowMs > findings.restoredMs + NOTED_FOR_MS) return;

  // A later one-time job is other work than an earlier one of its name, and so is what a job has not taken.
  const isLater = createdMs > findings.restoredMs && !isService(spec);
  const hasLeftTasks = foundTasks(findings, spec.name).some(
    ({ task }) => !isTerminal(task.state) && !findings.decided.has(task.id),
  );
  if (isLater || hasLeftTasks) return;

  const role = roleOf(job);
  const deleted = { name: spec.name, role, ...(state.mayManage(role) ? {} : { principal: principal ?? '' }) };
  findings.deleted = [...findings.deleted, deleted].slice(-MAX_DELETED);
  findings.isUnstored = true;
}
