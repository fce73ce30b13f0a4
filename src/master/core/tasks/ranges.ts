/**
 * A task that ran a range of indices (src/protocol/messages/ranges.ts), as one task for each index. Lists and the
 * history show these. They look like tasks of a group: the task of the range is their executor.
 */
import { rangeIdsOf, rangeTaskOf, SUCCESS, succeededIn } from '../../../protocol/messages/ranges.js';
import type { ExecutorId, TaskId } from '../../../protocol/schema/schema.js';
import type { Framework, RecordedStatus, Task } from '../state.js';

function hasLabels({ labels }: RecordedStatus): boolean {
  return labels !== undefined;
}

/** A quick test for long lists: if it is false, the task stands for itself. */
export function mayBeRange({ framework, statuses }: Task): boolean {
  return framework.info.runsJobs === true && statuses.some(hasLabels);
}

/** The indices that a task has started, in order; other tasks stand for themselves. Their times add up to its own. */
export function indicesOf(task: Task): Task[] {
  if (!mayBeRange(task)) return [task];
  const sealed = task.statuses.find(hasLabels)!;
  const durationsMs = succeededIn(sealed.labels);
  const ids = durationsMs === null ? null : rangeIdsOf(task.id);
  if (durationsMs === null || ids === null) return [task];
  const { labels: _labels, ...running } = sealed;
  const named = (offset: number): Task => {
    const name = `${ids.prefix}${ids.first + offset}`;
    return { ...task, name, id: `${name}${ids.suffix}` as TaskId, executorId: task.id as string as ExecutorId };
  };
  let startedMs = task.startedMs;
  const succeeded = durationsMs.map((durationMs, offset): Task => {
    const endedMs = Math.min(startedMs + durationMs, task.endedMs ?? Infinity);
    const statuses: RecordedStatus[] = [
      { ...running, timestamp: startedMs / 1000 },
      { ...running, ...SUCCESS, timestamp: endedMs / 1000 },
    ];
    const index = Object.assign(named(offset), { state: SUCCESS.state, statuses, startedMs, endedMs });
    startedMs = endedMs;
    return index;
  });
  const statuses = task.statuses.map((status) => (status === sealed ? running : status));
  return [...succeeded, Object.assign(named(durationsMs.length), { statuses, startedMs })];
}

/** The index that has the state of the task. */
export function runningIndexOf(task: Task): Task {
  return mayBeRange(task) ? indicesOf(task).at(-1)! : task;
}

/** The indices of the last tasks, until there are at least `count`. */
export function latestIndices(tasks: readonly Task[], count: number): Task[] {
  const found: Task[][] = [];
  for (let at = tasks.length - 1, left = count; at >= 0 && left > 0; at--) {
    const indices = indicesOf(tasks[at]!);
    found.push(indices);
    left -= indices.length;
  }
  return found.reverse().flat();
}

/** The id of the task that runs an index now; any other id as it is. */
export function taskIdOfIndex({ tasks }: Framework, id: TaskId): TaskId {
  const task = tasks.get(rangeTaskOf(id) ?? id);
  return task !== undefined && runningIndexOf(task).id === id ? task.id : id;
}
