/**
 * Makes equal tasks of a launch share their objects. A frame then has their description once, and the master validates
 * it once.
 */
import { type Fields, isPlainObject } from '../../../base/fields.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';

/** An operation with the same meaning; the given objects are not changed. */
export function shareEqualTasks(operation: OperationMessage): OperationMessage {
  const given = operation.launch?.taskInfos ?? [];
  if (given.length < 2 || !isPlainObject(operation)) return operation;
  let before: TaskInfo | undefined;
  const taskInfos = given.map((task) => (before = before === undefined ? task : sharing(task, before)));
  return { ...operation, launch: { taskInfos } };
}

function sharing(task: Fields, before: Fields): TaskInfo {
  if (!isPlainObject(task)) return task;
  let shared: Record<string, unknown> | undefined;
  for (const name in task) {
    const value = task[name];
    const other = before[name];
    if (typeof value !== 'object' || value === other || !isEqual(value, other, 0)) continue;
    (shared ??= { ...task })[name] = other;
  }
  return (shared ?? task) as TaskInfo;
}

/** Deeper than any schema: fields that are not sent may have cycles. */
const MAX_DEPTH = 12;

function isEqual(a: unknown, b: unknown, depth: number): boolean {
  if (a === b) return true;
  if (depth > MAX_DEPTH) return false;
  if (Array.isArray(a)) {
    return Array.isArray(b) && a.length === b.length && a.every((item, i) => isEqual(item, b[i], depth + 1));
  }
  if (!isPlainObject(a) || !isPlainObject(b)) return false;
  for (const name in a) if (!isEqual(a[name], b[name], depth + 1)) return false;
  for (const name in b) if (!(name in a)) return false;
  return true;
}
