/** Validates the status in an UPDATE of an executor. An invalid one is answered with status 400. */
import type { TaskStatus } from '../../../protocol/messages/task.js';
import { validateCheckStatus } from './check.js';
import { validateUuid } from './ids.js';
import type { Refusal } from './refusal.js';

export function validateExecutorStatus(status: TaskStatus, executorId: string, frameworkId: string): Refusal {
  if (status.uuid === undefined) return "Expecting 'uuid' to be present";
  const uuid = validateUuid(status.uuid);
  if (uuid !== null) return uuid;
  if (status.executorId !== undefined && status.executorId !== executorId) {
    return `ExecutorID in Call: ${executorId} does not match ExecutorID in TaskStatus: ${status.executorId}`;
  }
  const sender = `from executor ${executorId} of framework ${frameworkId}`;
  if (status.source !== 'SOURCE_EXECUTOR') {
    return `Received Call ${sender} with invalid source, expecting 'SOURCE_EXECUTOR'`;
  }
  if (status.state === 'TASK_STAGING') return `Received TASK_STAGING ${sender} which is not allowed`;
  return status.checkStatus === undefined ? null : validateCheckStatus(status.checkStatus);
}
