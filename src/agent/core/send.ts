/** Helpers for common effects. */
import type { LogFields, LogLevel } from '../../base/core.js';
import type { AgentCall, ExecutorEvent } from '../../protocol/messages/messages.js';
import { warningIn } from '../../protocol/messages/task-signals.js';
import type { ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';
import type { Effects } from './events.js';
import { agentIdOf, type AgentState, type Executor, type ExecutorDeadline, type Task, TIMERS } from './state.js';

export function log(effects: Effects, level: LogLevel, text: string, fields?: LogFields): void {
  effects.push(fields === undefined ? { type: 'Log', level, text } : { type: 'Log', level, text, fields });
}

/** Counts and logs a dropped message. */
export function dropMessage(state: AgentState, effects: Effects, text: string, fields?: LogFields): void {
  state.counters.droppedMessages++;
  log(effects, 'warn', text, fields);
}

/** Sends to the master; returns false if disconnected. */
export function sendToMaster(state: AgentState, message: AgentCall, effects: Effects): boolean {
  if (state.masterLink === null) return false;
  effects.push({ type: 'Send', link: state.masterLink, message });
  return true;
}

/** Sends to an executor; returns false if disconnected. */
export function sendToExecutor(executor: Executor, message: ExecutorEvent, effects: Effects): boolean {
  if (executor.link === null) return false;
  effects.push({ type: 'Send', link: executor.link, message });
  return true;
}

export function sendKill(task: Task, effects: Effects): void {
  const killPolicy = task.kill?.policy;
  const policy = killPolicy === undefined ? {} : { killPolicy };

  // Mesos has no such field, so a custom executor gets it only if its task has asked for a warning.
  const readsCause = task.executor.generated || warningIn(task.info.labels) !== null;
  const why = task.preemption !== undefined && readsCause ? { preempted: true } : {};
  sendToExecutor(task.executor, { type: 'EXECUTOR_KILL', taskId: task.id, ...policy, ...why }, effects);
}

/** Notifies the master that an executor has exited, or that an expected one was never started (status -1). */
export function sendExited(
  state: AgentState,
  frameworkId: FrameworkId,
  executorId: ExecutorId,
  status: number,
  effects: Effects,
): void {
  const agentId = agentIdOf(state);
  sendToMaster(state, { type: 'EXITED_EXECUTOR', agentId, frameworkId, executorId, status }, effects);
}

export function addExecutorDeadline(
  state: AgentState,
  { containerId }: Executor,
  kind: ExecutorDeadline['kind'],
  atMs: number,
  effects: Effects,
): void {
  state.deadlines.push({ atMs, subject: { containerId, kind } });
  armDeadlines(state, effects);
}

/** Sets the timer to the first deadline unless it already fires earlier. */
export function armDeadlines(state: AgentState, effects: Effects): void {
  const atMs = state.deadlines.first()?.atMs;
  if (atMs === undefined || (state.deadlinesTimerMs !== null && state.deadlinesTimerMs <= atMs)) return;
  state.deadlinesTimerMs = atMs;
  effects.push({ type: 'SetTimer', timer: TIMERS.executors, atMs });
}
