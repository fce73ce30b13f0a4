/**
 * Serves /tasks/active, /tasks/unreachable and /tasks/completed for the web UI; Mesos has no such endpoints. A response
 * has the number of tasks that match a search, and the latest matches with their framework names and agent addresses.
 */
import { hostPort } from '../../../base/host-port.js';
import { matcherOf } from '../../../base/search-words.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { exitOf, viewExit } from '../../../protocol/messages/command-exit.js';
import { rangeTaskOf } from '../../../protocol/messages/ranges.js';
import type { Framework, MasterState, Task } from '../state.js';
import { agentAddress } from './frameworks.js';
import { indicesOf, latestIndices, mayBeRange, runningIndexOf } from '../tasks/ranges.js';
import type { Sparse } from './json.js';
import { printViews } from './print.js';
import { type Visibility, visibleItems } from './visibility.js';
import { endOfTasks, firstOf, viewTask } from './tasks.js';

const LISTS = {
  active: ({ tasks }: Framework, id?: string) => tasksIn(tasks, id),
  unreachable: ({ unreachableTasks }: Framework, id?: string) => tasksIn(unreachableTasks, id),
  completed: completedIn,
} as const;

/**
 * Looks up the task for `id`, or returns all tasks if `id` is undefined. A task that runs several indices of a job
 * array is returned as its latest index, whose id may differ from `id`.
 */
function tasksIn(tasks: Pick<ReadonlyMap<string, Task>, 'get' | 'values'>, id: string | undefined): Task[] {
  if (id === undefined) return Array.from(tasks.values(), runningIndexOf);
  const task = tasks.get(rangeTaskOf(id) ?? id) ?? tasks.get(id);
  return task === undefined ? [] : [runningIndexOf(task)];
}

/**
 * Returns the completed tasks of a framework. One task can run several indices of a job array in sequence. While such a
 * task is running, each index that has succeeded is listed as a completed task of its own.
 */
function completedIn({ info, tasks, unreachableTasks, completedTasks }: Framework): Task[] {
  if (info.runsJobs !== true) return completedTasks.toArray();
  const ranges = [...tasks.values(), ...unreachableTasks.values()].filter(mayBeRange);
  const succeeded = ranges.flatMap((task) => indicesOf(task).slice(0, -1));
  return [...latestIndices(completedTasks.toArray(), completedTasks.capacity), ...succeeded];
}

export type TaskList = keyof typeof LISTS;

export const TASK_LISTS = Object.keys(LISTS) as TaskList[];

export interface TaskSearch {
  readonly taskId?: string | undefined;
  readonly taskName?: string | undefined;
  readonly frameworkId?: string | undefined;
  readonly agentId?: string | undefined;
  readonly executorId?: string | undefined;
  /** Only tasks in one of these states. */
  readonly states?: readonly string[] | undefined;
  /** Only tasks whose state changed at this time or later, in seconds. */
  readonly since?: number | undefined;
  /** Words to find in id, name, state, role, framework name or agent address; all must match. */
  readonly text?: string | undefined;
  /** Maximum number of tasks. */
  readonly limit: number;
}

/** How many tasks are searched before the generator yields. */
const TASKS_PER_PAUSE = 4096;

/** The maximum length of a status message in a list of tasks. */
const MESSAGE_LENGTH = 500;
/** The maximum length of the status message if a single task is requested. */
const WHOLE_MESSAGE_LENGTH = 64 * 1024;

function viewListed(state: MasterState, task: Task, messageLength: number): Sparse<TaskJson> {
  const last = task.statuses.at(-1);
  const { message, reason, source } = last ?? {};
  return {
    ...viewTask(task),
    ...(message === undefined ? {} : { message: message.slice(0, messageLength) }),
    ...(reason === undefined ? {} : { reason }),
    ...(source === undefined ? {} : { source }),
    framework_name: task.framework.info.name,
    ...(task.framework.info.runsJobs === true ? { of_job: true } : {}),
    ...agentAddress(state, task.agentId),
    ...viewExit(exitOf(last?.state === task.state ? last : { state: task.state })),
    launched: task.startedMs / 1000,
  };
}

/**
 * Prints the matching tasks, latest first: completed tasks by end time, others by start time. Yields empty chunks
 * during the search, so that the caller can pause.
 */
export function* printTaskList(
  state: MasterState,
  list: TaskList,
  search: TaskSearch,
  visibility: Visibility = null,
): Generator<string> {
  const hasWords = matcherOf(search.text ?? '');
  const fits = (task: Task): boolean => {
    if (search.taskId !== undefined && task.id !== search.taskId) return false;
    if (search.taskName !== undefined && task.name !== search.taskName) return false;
    if (search.states !== undefined && !search.states.includes(task.state)) return false;
    if (search.since !== undefined && (task.statuses.at(-1)?.timestamp ?? Infinity) < search.since) return false;
    if (search.agentId !== undefined && task.agentId !== search.agentId) return false;
    if (search.executorId !== undefined && (task.executorId ?? task.id) !== search.executorId) return false;
    if (hasWords === null) return true;
    const { hostname, port } = agentAddress(state, task.agentId);
    const { id, name, state: is, role, framework } = task;
    return hasWords(`${id}\n${name}\n${is}\n${role}\n${framework.info.name}\n${hostPort(hostname, port)}`);
  };
  const found: Task[] = [];
  let count = 0;
  const frameworks = [...state.frameworks.values(), ...state.completedFrameworks.values()];
  for (const framework of visibleItems(visibility, 'framework', frameworks)) {
    if (search.frameworkId !== undefined && framework.id !== search.frameworkId) continue;
    for (const task of LISTS[list](framework, search.taskId)) {
      if (fits(task) && (visibility === null || visibility.task(task))) found.push(task);
      if (++count % TASKS_PER_PAUSE === 0) yield '';
    }
  }
  const newest = yield* firstOf(found, -1, search.limit, list === 'completed' ? -1 : 0);
  yield `{"total":${found.length},"tasks":[`;
  const messageLength = search.taskId === undefined ? MESSAGE_LENGTH : WHOLE_MESSAGE_LENGTH;
  yield* printViews(newest, (task) => viewListed(state, task, messageLength));
  yield endOfTasks(state);
}
