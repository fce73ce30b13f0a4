/** Tasks in /state and /tasks. */
import type { TaskFields } from '../../../protocol/master-responses.js';
import { viewExtras, viewLimits, viewStatus } from '../../../protocol/task-json.js';
import { resourceModel } from '../../../resources/print-model.js';
import type { MasterState, Task } from '../state.js';
import type { Sparse } from './json.js';
import { printViews } from './print.js';
import { type Visibility, visibleItems } from './visibility.js';

export function viewTask(task: Task): Sparse<TaskFields> {
  const { limits } = task.extras;
  return {
    id: task.id,
    name: task.name,
    framework_id: task.framework.id,
    executor_id: task.executorId ?? '',
    slave_id: task.agentId,
    state: task.state,
    resources: resourceModel(task.resources),
    limits: limits && viewLimits(limits),
    role: task.role,
    statuses: task.statuses.map(viewStatus),
    user: task.user,
    ...viewExtras(task.extras),
  };
}

export interface TaskQuery {
  readonly frameworkId?: string;
  readonly taskId?: string;
  /** The maximum number of tasks to return. The default is 100. */
  readonly limit?: number;
  /** The number of tasks to skip. The default is 0. */
  readonly offset?: number;
  /** The sort order, by the time of each task's first status. The default is latest first. */
  readonly order?: 'asc' | 'des';
}

const DEFAULT_LIMIT = 100;

/**
 * Prints the response of /tasks: the tasks of all frameworks, including terminated tasks. It yields empty chunks while
 * it sorts, so that the caller can pause.
 */
export function* printTasks(
  state: MasterState,
  query: TaskQuery = {},
  visibility: Visibility = null,
): Generator<string> {
  const { limit = DEFAULT_LIMIT, offset = 0, order = 'des' } = query;
  const tasks: Task[] = [];
  const add = (task: Task): void => {
    if (query.taskId !== undefined && task.id !== query.taskId) return;
    if (visibility === null || visibility.task(task)) tasks.push(task);
  };
  const all = [...state.frameworks.values(), ...state.completedFrameworks.values()];
  for (const framework of visibleItems(visibility, 'framework', all)) {
    if (query.frameworkId !== undefined && framework.id !== query.frameworkId) continue;
    for (const task of framework.tasks.values()) add(task);
    for (const task of framework.unreachableTasks.values()) add(task);
    for (const task of framework.completedTasks.toArray()) add(task);
  }
  const wanted = yield* firstOf(tasks, order === 'asc' ? 1 : -1, offset + limit);
  yield '{"tasks":[';
  yield* printViews(wanted.slice(offset), viewTask);
  yield endOfTasks(state);
}

/** Ends the JSON of a task list. After a failover, also says how many agents have yet to report their tasks. */
export function endOfTasks({ recoveredAgents }: MasterState): string {
  return recoveredAgents.size === 0 ? ']}' : `],"awaited_agents":${recoveredAgents.size}}`;
}

/** A task with its sort key. */
interface Keyed {
  readonly key: number;
  readonly task: Task;
}

/** How many tasks are sorted or merged before the generator yields. */
const RUN_LENGTH = 4096;

/**
 * Sorts tasks by the time of a status, and returns the first `count` tasks. This merge sort yields an empty chunk after
 * each step, so that the caller can pause.
 * - `sign`: 1 for oldest first, -1 for newest first. A task with no status counts as the newest.
 * - `status`: 0 to sort by each task's first status, -1 by its last.
 */
export function* firstOf(
  tasks: readonly Task[],
  sign: 1 | -1,
  count: number,
  status: 0 | -1 = 0,
): Generator<string, Task[]> {
  let runs: Keyed[][] = [];
  for (let from = 0; from < tasks.length; from += RUN_LENGTH) {
    const run = tasks.slice(from, from + RUN_LENGTH);
    const keyed = run.map((task) => ({ key: sign * (task.statuses.at(status)?.timestamp ?? Infinity), task }));
    // Test for equality first, since subtracting two infinite keys gives NaN.
    keyed.sort((a, b) => (a.key === b.key ? 0 : a.key - b.key));
    runs.push(keyed.slice(0, count));
    yield '';
  }
  while (runs.length > 1) {
    const merged: Keyed[][] = [];
    for (let i = 0; i < runs.length; i += 2) merged.push(yield* merge(runs[i]!, runs[i + 1] ?? [], count));
    runs = merged;
  }
  return (runs[0] ?? []).map(({ task }) => task);
}

/** Merges two sorted lists, and returns the first `count` items. The merge is stable. */
function* merge(a: readonly Keyed[], b: readonly Keyed[], count: number): Generator<string, Keyed[]> {
  const size = Math.min(count, a.length + b.length);
  const merged: Keyed[] = [];
  let i = 0;
  let j = 0;
  while (merged.length < size) {
    const isFirst = j === b.length || (i < a.length && a[i]!.key <= b[j]!.key);
    merged.push(isFirst ? a[i++]! : b[j++]!);
    if (merged.length % RUN_LENGTH === 0) yield '';
  }
  return merged;
}
