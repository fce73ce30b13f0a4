/**
 * Splits an invalid ACCEPT, so that one invalid task does not affect the others of its call. The valid operations form
 * a new ACCEPT; invalid tasks and operations are returned with their errors.
 */
import type { ErrorDetail } from '../../base/errors.js';
import type { Fields } from '../../base/fields.js';
import type { InvalidMessage } from '../codec/codec.js';
import type { FiltersMessage } from './common.js';
import { type MessageOf, MESSAGES } from './messages.js';
import { operation, type OperationMessage, OPERATION_TYPES } from './offer.js';
import { findFault } from '../schema/refusal.js';
import type { AgentId, OfferId, OperationId, TaskId } from '../schema/schema.js';
import { type Node, nodeOf } from '../schema/shape.js';
import { taskInfo, type TaskInfo } from './task.js';

/** A task that cannot be launched, with the reason. */
export interface InvalidTask {
  readonly taskId: TaskId;
  /** Absent if the task has no valid agent id. */
  readonly agentId?: AgentId;
  /** Whether it is in a task group, of which no task is launched. */
  readonly isGrouped: boolean;
  readonly message: string;
}

/** An invalid operation other than a launch, with the fields that an error response needs. */
export interface InvalidOperation {
  readonly operation: Pick<OperationMessage, 'type' | 'id'>;
  readonly message: string;
}

export interface SplitAccept {
  /** The call without its invalid parts; null if its offer ids are invalid. */
  readonly accept: MessageOf<'ACCEPT'> | null;
  readonly tasks: readonly InvalidTask[];
  readonly operations: readonly InvalidOperation[];
}

const operationNode = nodeOf(operation);
const taskNode = nodeOf(taskInfo);
const acceptNode = nodeOf(MESSAGES.ACCEPT) as Node & { kind: 'object' };
const filtersNode = acceptNode.fields.find(({ name }) => name === 'filters')!.node;

/** Prints the fault of a field: `TaskInfo.command.value: it is not a string; give a string`. */
export function faultText({ field, reason, hint }: ErrorDetail): string {
  return `${field}: ${reason}; ${hint}`;
}

/** Splits an ACCEPT that does not match its schema. */
export function splitAccept({ value }: Pick<InvalidMessage, 'value'>): SplitAccept {
  const tasks: InvalidTask[] = [];
  const refused: InvalidOperation[] = [];
  const operations = listOf(value['operations']).flatMap((given) => {
    const found = findFault(operationNode, given, 'Operation');
    if (found === null) return [given as OperationMessage];
    const fields = fieldsOf(given);
    const { type } = fields;
    if (type === 'LAUNCH') return [launchOfValid(fields, tasks)];
    const message = faultText(found);
    if (type === 'LAUNCH_GROUP') {
      const group = fieldsOf(fieldsOf(fields['launchGroup'])['taskGroup']);
      for (const task of listOf(group['tasks'])) noteTask(task, message, true, tasks);
    } else refused.push({ operation: headOf(fields), message });
    return [];
  });
  const { offerIds, filters } = value;
  const accept = isTexts(offerIds)
    ? {
        type: 'ACCEPT' as const,
        offerIds: offerIds as OfferId[],
        operations,
        ...(findFault(filtersNode, filters, '') === null ? { filters: filters as FiltersMessage } : {}),
      }
    : null;
  return { accept, tasks, operations: refused };
}

/** Returns a launch of the valid tasks; adds the others to `invalid`. */
function launchOfValid({ id, launch }: Fields, invalid: InvalidTask[]): OperationMessage {
  const taskInfos = listOf(fieldsOf(launch)['taskInfos']).filter((task) => {
    const found = findFault(taskNode, task, 'TaskInfo');
    if (found !== null) noteTask(task, faultText(found), false, invalid);
    return found === null;
  });
  const own = typeof id === 'string' ? { id: id as OperationId } : {};
  return { type: 'LAUNCH', ...own, launch: { taskInfos: taskInfos as TaskInfo[] } };
}

function noteTask(task: unknown, message: string, isGrouped: boolean, invalid: InvalidTask[]): void {
  const { taskId, agentId } = fieldsOf(task);
  if (typeof taskId !== 'string') return;
  const place = typeof agentId === 'string' ? { agentId: agentId as AgentId } : {};
  invalid.push({ taskId: taskId as TaskId, ...place, isGrouped, message });
}

function headOf({ type, id }: Fields): InvalidOperation['operation'] {
  const known = OPERATION_TYPES.find((one) => one === type) ?? 'UNKNOWN';
  return typeof id === 'string' ? { type: known, id: id as OperationId } : { type: known };
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {};
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as unknown[]) : [];
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
