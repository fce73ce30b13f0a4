/**
 * The fast path of LAUNCH for sequences of equal tasks, which differ only in id, name, and either data or array index.
 * Such tasks are cheap to compare, because their other fields point to the same objects
 * (src/protocol/codec/repeats.ts). The first task is validated in full. For the rest, only the ids and the total
 * resources are checked. test/master/equal-launches.test.ts compares this path with launching the tasks one by one.
 */
import { equalExcept } from '../../../base/equal-except.js';
import { addColumns, type Columns, MAX_ROWS, type WithColumns } from '../../../protocol/codec/columns.js';
import { indexOfSibling, siblingOf } from '../../../protocol/messages/indexed-tasks.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { validateId } from '../../../protocol/valid-id.js';
import { taskAdded } from '../changes.js';
import type { MasterEffect } from '../events.js';
import type { Acceptance } from '../offers/acceptance.js';
import { multiplied } from '../resource-sums.js';
import { toAgent } from '../send.js';
import type { MasterState, Task } from '../state.js';
import { countUse } from '../usage.js';
import { taskLike } from './tasks.js';

type RunTask = WithColumns<MessageOf<'RUN_TASK'>>;

/** The first of a sequence of equal tasks. It was launched the normal way, and started no executor. */
export interface Launched {
  readonly given: TaskInfo;
  readonly task: Task;
  /**
   * The task's RUN_TASK message, which is not sent yet. No other message is queued behind it, so the following equal
   * tasks can be appended to it without reordering anything.
   */
  readonly message: RunTask;
}

/**
 * The most tasks that one call of `launchEqual` compares with the first task. An invalid task ends the call, and the
 * next call compares the remaining tasks again. Without a limit, many invalid tasks would thus take quadratic time.
 */
const MAX_AHEAD = 128;

/**
 * Launches the tasks from index `from` on, as long as they are valid and equal to `first`. Returns the index of the
 * first task that was not launched.
 */
export function launchEqual(
  state: MasterState,
  acceptance: Acceptance,
  first: Launched,
  tasks: readonly TaskInfo[],
  from: number,
  effects: MasterEffect[],
): number {
  if (!acceptance.shared.isEmpty) return from;
  const { framework, agent } = acceptance;
  const { given, task: like } = first;
  const last = Math.min(tasks.length, from + MAX_AHEAD);

  let end = from;
  while (end < last && equalExcept(given, tasks[end]!, 'taskId', 'name', 'data')) end++;
  const indices = end === from ? indicesOfSiblings(given, tasks, from, last) : [];
  end += indices.length;

  const all = end === from ? null : multiplied(like.resources, end - from);
  if (all === null || !acceptance.remaining.contains(all)) return from;

  let { message } = first;
  let at = from;
  for (; at < end; at++) {
    const { taskId, name } = tasks[at]!;
    if (validateId(taskId) !== null) break;
    if (framework.unreachableTasks.size > 0 && framework.unreachableTasks.has(taskId)) break;
    const task = taskLike(like, taskId, name);
    if (!framework.tasks.add(task)) break;
    agent.tasks.add(task);
    taskAdded(state, task);

    const index = indices[at - from];
    if (state.sendsFastForms && addRow(message, tasks[at]!, index)) continue;
    message = messageLike(message, tasks[at]!, index);
    toAgent(agent, message, effects);
  }

  const count = at - from;
  if (count === 0) return from;
  framework.counters.live.TASK_STAGING += count;
  framework.counters.operations.LAUNCH += count;
  countUse(state, like, count);
  if (acceptance.launches !== null) acceptance.launches.at(-1)!.count += count;
  acceptance.remaining = acceptance.remaining.minus(at === end ? all : multiplied(like.resources, count)!);
  return at;
}

/**
 * Starting at position `from`, finds the consecutive tasks that equal `first` except for their index in a job array.
 * Returns those array indices.
 */
function indicesOfSiblings(first: TaskInfo, tasks: readonly TaskInfo[], from: number, last: number): string[] {
  const indices: string[] = [];
  for (let at = from; at < last; at++) {
    const index = indexOfSibling(first, tasks[at]!);
    if (index === null) break;
    indices.push(index);
  }
  return indices;
}

/**
 * Appends a task to a batched RUN_TASK message; false if the task needs a message of its own. REQUIRES: either all
 * tasks of the message have an array index, or none has.
 */
function addRow(message: RunTask, { taskId, name, data }: TaskInfo, index: string | undefined): boolean {
  const isIndexed = index !== undefined;
  if (!isIndexed && (name !== message.task.name || data !== message.task.data)) return false;
  if (message.more?.taskIds.length === MAX_ROWS) return false;

  const more: Columns = message.more ?? (isIndexed ? { taskIds: [], names: [], indices: [] } : { taskIds: [] });
  more.taskIds.push(taskId);
  more.names?.push(name);
  more.indices?.push(index!);
  addColumns(message, more);
  return true;
}

function messageLike(like: RunTask, { taskId, name, data }: TaskInfo, index: string | undefined): RunTask {
  const { more: _more, ...common } = like;
  if (index !== undefined) return { ...common, task: siblingOf(like.task, taskId, name, index) };

  return { ...common, task: { ...like.task, taskId, name, ...(data === undefined ? {} : { data }) } };
}
