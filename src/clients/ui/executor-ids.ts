/** Routes of executors and their sandboxes: `#/agents/A/frameworks/F/executors/E`, as in Mesos' web UI. */
import type { TaskJson } from '../../protocol/master-responses.js';

export interface ExecutorIds {
  readonly agentId: string;
  readonly frameworkId: string;
  readonly executorId: string;
}

/** The executor of a task. That of a command task has the ID of the task. */
export function executorOf(task: TaskJson): ExecutorIds {
  const { slave_id: agentId, framework_id: frameworkId, executor_id: executorId, id } = task;
  return { agentId, frameworkId, executorId: executorId === '' ? id : executorId };
}

export function executorPath({ agentId, frameworkId, executorId }: ExecutorIds): string[] {
  return ['agents', agentId, 'frameworks', frameworkId, 'executors', executorId];
}

/** The virtual path of an executor's latest sandbox. */
export function sandboxOf({ frameworkId, executorId }: ExecutorIds): string {
  return `/frameworks/${frameworkId}/executors/${executorId}/runs/latest`;
}

/** The path relative to its sandbox, which may have folders called `runs` itself. */
export function belowSandbox(path: string): string {
  return path.replace(/^.*?\/frameworks\/[^/]+\/executors\/[^/]+\/runs\/[^/]+\/?/, '');
}
