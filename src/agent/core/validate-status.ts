/** Validates the status in an UPDATE of an executor. An invalid one is answered with status 400. */
import type { TaskStatus } from '../../protocol/messages/task.js';
import { validateUuid } from '../../protocol/valid-id.js';

/** Why a status is invalid, in Mesos' words; null if it is valid. */
export function validateExecutorStatus(status: TaskStatus, executorId: string, frameworkId: string): string | null {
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

/** A check result must have the field named by its type. */
function validateCheckStatus(status: NonNullable<TaskStatus['checkStatus']>): string | null {
  if (status.type === undefined) return "CheckStatusInfo must specify 'type'";
  switch (status.type) {
    case 'UNKNOWN':
      return "'UNKNOWN' is not a valid check's status type";
    case 'COMMAND':
      return status.command === undefined ? "Expecting 'command' to be set for COMMAND check's status" : null;
    case 'HTTP':
      return status.http === undefined ? "Expecting 'http' to be set for HTTP check's status" : null;
    case 'TCP':
      return status.tcp === undefined ? "Expecting 'tcp' to be set for TCP check's status" : null;
  }
}
