/**
 * When the task of an instance has started and ended, on the master's clock.
 *
 * Both times come from the agent, because a status may arrive seconds late. A task starts between its launch and the
 * arrival of its TASK_RUNNING. If the agent says otherwise, its clock is wrong, and both times move by the same amount.
 */
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { InstanceTask } from './state.js';

/** Null for a status without a time, and for one that the master has made. */
function agentMsOf({ source, timestamp }: TaskStatus): number | null {
  return timestamp === undefined || source === 'SOURCE_MASTER' ? null : Math.round(timestamp * 1000);
}

/** Takes the start from the first TASK_RUNNING. */
export function noteStart(task: InstanceTask, status: TaskStatus, receivedMs: number): void {
  if (task.startedMs !== null) return;

  const reportedMs = agentMsOf(status) ?? receivedMs;
  task.startedMs = Math.min(Math.max(reportedMs, task.launchedMs), receivedMs);
  task.clockOffsetMs = task.startedMs - reportedMs;
}

/** The time of a terminal status. */
export function endMsOf({ startedMs, clockOffsetMs }: InstanceTask, status: TaskStatus, nowMs: number): number {
  const agentMs = agentMsOf(status);
  const reportedMs = agentMs === null ? Math.round((status.timestamp ?? Infinity) * 1000) : agentMs + clockOffsetMs;
  return Math.max(startedMs ?? 0, Math.min(nowMs, reportedMs));
}
