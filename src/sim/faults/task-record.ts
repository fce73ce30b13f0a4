/**
 * A framework's record of its tasks, and the status updates that violate the protocol: updates after the end, two
 * different ends, an old update after a newer one. Some exceptions are correct. A task that was lost with its agent may
 * reappear if its framework is not partition-aware (TASK_LOST from the master). So may a task that the master did not
 * know for a while (TASK_UNKNOWN), and one whose agent an operator has marked gone, after the registry has pruned that
 * entry. Reconciliation of a finished and forgotten task returns that it is unknown. The master that has reported a task
 * as lost sends nothing more about it, except for its result and for answers to reconciliation.
 */
import { isTerminal, type TaskInfo, type TaskState, type TaskStatus } from '../../protocol/messages/task.js';
import type { AgentId, ExecutorId, TaskId } from '../../protocol/schema/schema.js';
import { shortUuid } from '../cluster/uuid.js';

export interface TaskRecord {
  readonly id: TaskId;
  readonly agentId: AgentId;
  /** For command tasks: the task id. */
  readonly executorId: ExecutorId;
  readonly launchedMs: number;
  state: TaskState;
  /** The terminal status update. */
  end: TaskStatus | null;
  /** Whether the master has reported it as lost with its agent since the latest subscription. */
  isLost: boolean;
  /** Uuids of its updates in the order of their first arrival. */
  readonly uuids: string[];
}

export function recordLaunch(records: Map<TaskId, TaskRecord>, task: TaskInfo, at: number): void {
  records.set(task.taskId, {
    id: task.taskId,
    agentId: task.agentId,
    executorId: task.executor?.executorId ?? (task.taskId as string as ExecutorId),
    launchedMs: at,
    state: 'TASK_STAGING',
    end: null,
    isLost: false,
    uuids: [],
  });
}

/** No more updates are expected: it has ended or is unknown. */
export function isSettled(record: TaskRecord): boolean {
  return record.end !== null;
}

/** Records an update; returns the protocol violation, if any. */
export function recordStatus(records: Map<TaskId, TaskRecord>, status: TaskStatus, at: number): string | null {
  const record = records.get(status.taskId);
  const what = `${status.taskId} ${status.state} (${status.source ?? '?'} ${status.reason ?? '-'}) at ${at}`;
  if (record === undefined) return `status of a task that was never launched: ${what}`;
  if (status.uuid !== undefined) {
    const uuid = shortUuid(status.uuid);
    const seen = record.uuids.indexOf(uuid);
    if (seen >= 0) {
      if (seen === record.uuids.length - 1) return null;
      return `an old status was sent again after a newer one: ${what}`;
    }
    record.uuids.push(uuid);
  }
  const { end } = record;
  if (end !== null && isReconciliation(status)) return null;
  const isSecondReport = record.isLost && status.reason !== 'REASON_RECONCILIATION' && !isResult(status);
  if (end !== null && (isSecondReport || (!mayReappear(end) && end.state !== status.state))) {
    return `${end.state} (${end.source ?? '?'} ${end.reason ?? '-'}) was followed by ${what}`;
  }
  record.state = status.state;
  record.isLost = isLossOfAgent(status);
  record.end = isTerminal(status.state) || status.state === 'TASK_UNKNOWN' ? status : null;
  return null;
}

function isResult({ state }: TaskStatus): boolean {
  return state === 'TASK_FINISHED' || state === 'TASK_FAILED';
}

function isLossOfAgent({ state, reason }: TaskStatus): boolean {
  return state === 'TASK_LOST' && (reason === 'REASON_AGENT_DISCONNECTED' || reason === 'REASON_AGENT_REMOVED');
}

/** A reconciliation response about a task that the master has forgotten. */
function isReconciliation(status: TaskStatus): boolean {
  if (status.reason !== 'REASON_RECONCILIATION') return false;
  return isTerminal(status.state) || status.state === 'TASK_UNKNOWN' || status.state === 'TASK_UNREACHABLE';
}

function mayReappear(end: TaskStatus): boolean {
  if (end.state === 'TASK_UNKNOWN' || end.state === 'TASK_GONE_BY_OPERATOR') return true;
  return end.state === 'TASK_LOST' && end.source === 'SOURCE_MASTER';
}
