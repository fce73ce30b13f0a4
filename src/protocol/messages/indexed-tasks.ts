/**
 * The tasks of an array are one template: they differ only in id, name and the value of METE_INDEX. So the master
 * validates the first task for an agent, and sends the others as columns (../codec/columns.ts).
 *
 * Law: if `indexOfSibling(a, b)` is not null, then `siblingOf(a, b.taskId, b.name, that index)` equals `b`.
 */
import { equalExcept } from '../../base/equal-except.js';
import type { TaskId } from '../schema/schema.js';
import type { TaskInfo } from './task.js';

/** The position of the index among the variables of a task; -1 if it has none, or a secret one. */
export function indexPositionIn({ command }: TaskInfo): number {
  const variables = command?.environment?.variables ?? [];
  return variables.findIndex(({ name, value }) => name === 'METE_INDEX' && value !== undefined);
}

/** The index of `other`; null unless it has the template of `task`. Its other parts must be the same, not copies. */
export function indexOfSibling(task: TaskInfo, other: TaskInfo): string | null {
  const at = indexPositionIn(task);
  if (at < 0 || other.command?.environment === undefined) return null;
  if (!equalExcept(task, other, 'taskId', 'name', 'command')) return null;
  if (!equalExcept(task.command!, other.command, 'environment')) return null;

  const own = task.command!.environment!.variables;
  const others = other.command.environment.variables;
  if (own.length !== others.length || !own.every((variable, i) => i === at || variable === others[i])) return null;

  const index = others[at]!;
  return equalExcept(own[at]!, index, 'value') ? (index.value ?? null) : null;
}

/** Another task with the template of `task`. REQUIRES: `task` has an index. */
export function siblingOf(task: TaskInfo, taskId: TaskId, name: string, index: string): TaskInfo {
  const at = indexPositionIn(task);
  const variables = task.command!.environment!.variables.slice();
  variables[at] = { ...variables[at]!, value: index };

  return { ...task, taskId, name, command: { ...task.command, environment: { variables } } };
}
