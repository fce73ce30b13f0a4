/** Moves finished tasks, executors and frameworks to bounded histories, and exits the agent when it is done. */
import { checkpoint, forgetExecutor, forgetFramework, KEYS } from './checkpoint.js';
import { completedOf, keepReports, tasksOfEnded } from './completed-tasks.js';
import type { Effects } from './events.js';
import { log } from './send.js';
import {
  type AgentState,
  endsWithAgent,
  type Executor,
  type Framework,
  hasUnfinishedTasks,
  type Task,
  waitingContainers,
} from './state.js';
import { dropStreams } from './status-updates.js';

/** Completes a task whose terminal update is acknowledged. */
export function completeTask(state: AgentState, framework: Framework, task: Task): void {
  const { executor } = task;
  task.stage = 'COMPLETED';
  executor.terminated.delete(task.id);
  framework.tasks.delete(task.id);
  executor.completed.push(task);
  if (executor.completed.length > state.config.maxCompletedTasksPerExecutor) {
    keepReports(state, [executor.completed.shift()!]);
  }
}

/** Ignores further messages on the connections of an executor. */
export function forgetLinks(state: AgentState, executor: Executor): void {
  if (executor.link !== null) state.links.delete(executor.link);
  if (executor.formerLink !== null) state.links.delete(executor.formerLink);
  executor.formerLink = null;
}

/** Disconnects a terminated executor. */
export function detach(state: AgentState, executor: Executor, effects: Effects): void {
  forgetLinks(state, executor);
  if (executor.link === null) return;
  effects.push({ type: 'CloseLink', link: executor.link, reason: 'the executor has ended' });
  executor.link = null;
}

/** Moves a terminated executor to the history. */
export function removeExecutor(state: AgentState, executor: Executor, effects: Effects): void {
  const { framework } = executor;
  detach(state, executor, effects);
  if (!state.keepsRecords || framework.terminating || !hasUnfinishedTasks(executor)) forgetExecutor(executor, effects);
  state.containers.delete(executor.containerId);
  framework.executors.delete(executor.id);
  for (const tasks of [executor.queued, executor.launched, executor.terminated]) {
    for (const id of tasks.keys()) framework.tasks.delete(id);
  }
  framework.completedExecutors.push(executor);
  if (framework.completedExecutors.length > state.config.maxCompletedExecutorsPerFramework) {
    keepReports(state, tasksOfEnded(framework.completedExecutors.shift()!));
  }
}

/**
 * Removes a framework without executors, unacknowledged updates and messages. (Mesos does not wait for updates of tasks
 * that never had an executor, and may lose them.)
 */
export function removeFrameworkIfIdle(state: AgentState, framework: Framework, effects: Effects): void {
  if (framework.executors.size > 0 || state.frameworks.get(framework.id) !== framework) return;
  const ends = framework.terminating || endsWithAgent(state, framework);
  if (!ends && (state.streams.byFramework.has(framework.id) || framework.keptMessages.messages.size > 0)) return;
  framework.keptMessages.messages.clear();
  dropStreams(state.streams, framework.id);
  if (!state.keepsRecords) forgetFramework(framework, effects);
  state.frameworks.delete(framework.id);
  state.completedFrameworks.set(framework.id, framework);
  for (const oldest of state.completedFrameworks.values()) {
    if (state.completedFrameworks.size <= state.config.maxCompletedFrameworks) break;
    state.completedFrameworks.delete(oldest.id);
    keepReports(state, completedOf(oldest));
  }
  log(effects, 'info', 'removed a framework', { frameworkId: framework.id });
  endDrain(state, effects);
  exitIfDone(state, effects);
}

/** Whether any task is left, also one whose last update is not acknowledged. */
export function hasTasks({ frameworks }: AgentState): boolean {
  for (const { tasks } of frameworks.values()) if (tasks.size > 0) return true;
  return false;
}

/** Completes draining if no task is left. The master detects this itself. Executors without tasks stay. */
export function endDrain(state: AgentState, effects: Effects): void {
  if (state.drainConfig === null || hasTasks(state)) return;
  log(effects, 'info', 'finished draining');
  state.drainConfig = null;
  checkpoint(effects, KEYS.drain, null);
}

/** Exits a terminating agent after the last framework that ends with it was removed. */
export function exitIfDone(state: AgentState, effects: Effects): void {
  if (state.phase !== 'TERMINATING' || state.exited) return;
  for (const framework of state.frameworks.values()) if (endsWithAgent(state, framework)) return;
  state.exited = true;
  const { exitReason: reason, exitCode: code = 0, leavesCluster: forGood, keepsExecutors } = state;
  effects.push({ type: 'Exit', reason, code, forGood, keep: keepsExecutors ? waitingContainers(state) : [] });
}
