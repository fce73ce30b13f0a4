/**
 * To save overhead, one task can run several indices of a job array in sequence (src/protocol/messages/ranges.ts).
 * Users still see a separate task for each index, in task lists and in the history. This module creates those virtual
 * tasks. A virtual task names the real task as its executor.
 */
import { rangeIdsOf, rangeTaskOf, SUCCESS, succeededIn } from '../../../protocol/messages/ranges.js';
import type { ExecutorId, TaskId } from '../../../protocol/schema/schema.js';
import type { Framework, RecordedStatus, Task } from '../state.js';

function hasLabels({ labels }: RecordedStatus): boolean {
  return labels !== undefined;
}

/** A cheap pre-check for `indicesOf`: false means that the task has no array indices to expand. */
export function mayBeRange({ framework, statuses }: Task): boolean {
  return framework.info.runsJobs === true && statuses.some(hasLabels);
}

/**
 * Expands a task that runs several array indices into one virtual task for each index that has started. Other tasks are
 * returned as they are.
 */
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

/**
 * If the task runs several indices of a job array, returns the latest index as a separate (virtual) task. Otherwise
 * returns the task unchanged.
 */
export function runningIndexOf(task: Task): Task {
  return mayBeRange(task) ? indicesOf(task).at(-1)! : task;
}

/**
 * Applies `indicesOf` to the last tasks of the list, and returns the results in list order. Takes just enough tasks for
 * at least `count` results, or all tasks if there are too few.
 */
export function latestIndices(tasks: readonly Task[], count: number): Task[] {
  const found: Task[][] = [];
  for (let at = tasks.length - 1, left = count; at >= 0 && left > 0; at--) {
    const indices = indicesOf(tasks[at]!);
    found.push(indices);
    left -= indices.length;
  }
  return found.reverse().flat();
}

/**
 * Translates a user-visible task id into the id of the real task. The two differ when one task runs several indices of
 * a job array, because users see a separate id for each index. Only the id of the running index is translated; any
 * other id is returned unchanged.
 */
export function taskIdOfIndex({ tasks }: Framework, id: TaskId): TaskId {
  const task = tasks.get(rangeTaskOf(id) ?? id);
  return task !== undefined && runningIndexOf(task).id === id ? task.id : id;
}
