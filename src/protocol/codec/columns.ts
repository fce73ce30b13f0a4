/**
 * Columns: consecutive messages of one type that differ only in task id, uuid and timestamp are sent as the first of
 * them and lists of these three. A message with columns means exactly its rows, in their order. The master passes
 * columns of statuses and acknowledgements on without making a message for each task, also to and from its controllers
 * of jobs; other receivers get the rows. The launches of an array also differ in name and index.
 */
import type { Type } from 'typebox';
import { equalExcept } from '../../base/equal-except.js';
import { equalItems } from '../../base/equal-items.js';
import { withFields } from '../../base/with-fields.js';
import { indexPositionIn, siblingOf } from '../messages/indexed-tasks.js';
import type { Message, MessageOf } from '../messages/messages.js';
import { UUID_BYTES, type TaskStatus } from '../messages/task.js';
import { isPlainStart } from '../messages/unacknowledged-starts.js';
import { bytes, list, number, object, optional, taskId, type TaskId, text } from '../schema/schema.js';

/** In a frame, columns follow their first message with this opcode. */
export const COLUMNS_OPCODE = 400;

/** Maximum number of rows after the first message, so that one event of a core stays short. */
export const MAX_ROWS = 63;

export const columnsSchema = object(
  {
    taskIds: list(taskId, 'The task of each row.'),
    uuids: optional(bytes('16 bytes for each row, if the message before has a uuid.')),
    timestamps: optional(list(number('Seconds since 1970.'), 'The time of each row of statuses.')),
    names: optional(list(text('Name.'), 'With `indices`: the name of each launched task.')),
    indices: optional(list(text('Index.'), 'The value of METE_INDEX of each launched task.')),
  },
  'Further messages like the one before.',
);
export type Columns = Type.Static<typeof columnsSchema>;

/** A message, and in `more` the rows that follow it. */
export type WithColumns<M> = M & { readonly more?: Columns };

/** Adds columns to a message that nothing else refers to yet. */
export function addColumns<const M extends Message>(message: M, more: Columns | undefined): WithColumns<M> {
  if (more !== undefined) (message as { more?: Columns }).more = more;
  return message;
}

type Acknowledgement = MessageOf<'ACKNOWLEDGE' | 'STATUS_UPDATE_ACKNOWLEDGEMENT'>;

/** The fields of a message that go into columns. */
interface Row {
  readonly taskId: TaskId;
  readonly uuid?: Uint8Array;
  readonly timestamp?: number;
}

/** The row of a message; null if it cannot be in columns. */
function rowOf(message: Message): Row | null {
  switch (message.type) {
    case 'STATUS_UPDATE': {
      const { status, timestamp, uuid } = message.update;
      return isWhole(status) && timestamp === status.timestamp && isSameUuid(uuid, status.uuid) ? status : null;
    }
    case 'UPDATE':
      return isWhole(message.status) ? message.status : null;
    case 'ACKNOWLEDGE':
    case 'STATUS_UPDATE_ACKNOWLEDGEMENT':
      return message.uuid.length === UUID_BYTES ? message : null;
    case 'RUN_TASK':
      return message.task;
    default:
      return null;
  }
}

function isWhole(status: TaskStatus): boolean {
  const { uuid, timestamp } = status;
  return timestamp !== undefined && (uuid === undefined ? isPlainStart(status) : uuid.length === UUID_BYTES);
}

function isSameUuid(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && equalItems(a, b));
}

/** Whether two messages of the same type differ only in their rows. Objects in them must be the same, not copies. */
function isLike(a: Message, b: Message): boolean {
  switch (a.type) {
    case 'STATUS_UPDATE': {
      const one = a.update;
      const other = (b as typeof a).update;
      return isLikeStatus(one.status, other.status) && equalExcept(one, other, 'status', 'uuid', 'timestamp');
    }
    case 'UPDATE':
      return isLikeStatus(a.status, (b as typeof a).status);
    case 'RUN_TASK':
      return equalExcept(a.task, (b as typeof a).task, 'taskId') && equalExcept(a, b as typeof a, 'task');
    default:
      return equalExcept(a as Acknowledgement, b as Acknowledgement, 'taskId', 'uuid');
  }
}

function isLikeStatus(a: TaskStatus, b: TaskStatus): boolean {
  if (a.state !== b.state || (a.uuid === undefined) !== (b.uuid === undefined)) return false;
  return equalExcept(a, b, 'taskId', 'uuid', 'timestamp');
}

/** Joins the messages that can be in columns; null if no message has columns then. */
export function intoColumns<M extends Message>(messages: readonly WithColumns<M>[]): readonly WithColumns<M>[] | null {
  const joined: WithColumns<M>[] = [];
  let hasColumns = false;
  for (let i = 0; i < messages.length;) {
    const first = messages[i++]!;
    const rows = first.more === undefined ? rowsLike(first, messages, i) : null;
    if (rows !== null) i += rows.length;
    hasColumns ||= rows !== null || first.more !== undefined;
    joined.push(rows === null ? first : (withFields(first, { more: columnsOf(rows) }) as WithColumns<M>));
  }
  return hasColumns ? joined : null;
}

/** The rows of the messages from `from` on that are like `first`; null if there are none. */
function rowsLike<M extends Message>(first: M, messages: readonly WithColumns<M>[], from: number): Row[] | null {
  let rows: Row[] | null = null;
  for (let i = from; i < messages.length && i < from + MAX_ROWS; i++) {
    const next = messages[i]!;
    const row = next.type === first.type && next.more === undefined ? rowOf(next) : null;
    if (row === null || !isLike(first, next) || (rows === null && rowOf(first) === null)) break;
    (rows ??= []).push(row);
  }
  return rows;
}

/** REQUIRES: the rows have the same fields. */
function columnsOf(rows: readonly Row[]): Columns {
  const { uuid, timestamp } = rows[0]!;
  const taskIds = rows.map((row) => row.taskId);
  if (timestamp === undefined) return uuid === undefined ? { taskIds } : { taskIds, uuids: uuidsOf(rows) };
  const timestamps = rows.map((row) => row.timestamp!);
  return uuid === undefined ? { taskIds, timestamps } : { taskIds, uuids: uuidsOf(rows), timestamps };
}

function uuidsOf(rows: readonly Row[]): Uint8Array {
  const uuids = new Uint8Array(rows.length * UUID_BYTES);
  for (let i = 0; i < rows.length; i++) {
    const uuid = rows[i]!.uuid!;
    for (let k = 0; k < UUID_BYTES; k++) uuids[i * UUID_BYTES + k] = uuid[k]!;
  }
  return uuids;
}

/** Whether these columns can follow this message. */
export function canFollow(first: Message, columns: Columns): boolean {
  const { taskIds, uuids, timestamps, names, indices } = columns;
  const { length } = taskIds;
  const row = rowOf(first);
  const isIndexed = indices !== undefined && first.type === 'RUN_TASK' && indexPositionIn(first.task) >= 0;

  return (
    row !== null &&
    length > 0 &&
    length <= MAX_ROWS &&
    indices?.length === (isIndexed ? length : undefined) &&
    names?.length === indices?.length &&
    uuids?.length === (row.uuid === undefined ? undefined : length * UUID_BYTES) &&
    timestamps?.length === (row.timestamp === undefined ? undefined : length)
  );
}

/** Appends the rows of columns as messages like `first`, which has no columns itself. */
export function appendRows<M extends Message>(out: { push(message: M): unknown }, first: M, columns: Columns): void {
  for (let i = 0; i < columns.taskIds.length; i++) out.push(messageAt(first, columns, i) as M);
}

function messageAt(first: Message, columns: Columns, i: number): Message {
  const { taskIds, uuids, timestamps, names, indices } = columns;
  const id = taskIds[i]!;
  if (first.type === 'RUN_TASK') {
    const { task } = first;
    const own = indices === undefined ? { ...task, taskId: id } : siblingOf(task, id, names![i]!, indices[i]!);
    return { ...first, task: own };
  }

  if (timestamps === undefined) return { ...(first as Acknowledgement), taskId: id, uuid: uuidAt(uuids!, i) };
  if (first.type === 'UPDATE') return { type: 'UPDATE', status: statusAt(first.status, columns, i) };

  const { update: like } = first as MessageOf<'STATUS_UPDATE'>;
  const status = statusAt(like.status, columns, i);
  const update = { ...like, status, timestamp: timestamps[i]! };
  if (status.uuid !== undefined) update.uuid = status.uuid;
  return { type: 'STATUS_UPDATE', update };
}

/** The status of a row that follows `first`. */
export function statusAt(first: TaskStatus, { taskIds, uuids, timestamps }: Columns, row: number): TaskStatus {
  const status = { ...first, taskId: taskIds[row]!, timestamp: timestamps![row]! };
  if (uuids !== undefined) status.uuid = uuidAt(uuids, row);
  return status;
}

function uuidAt(uuids: Uint8Array, row: number): Uint8Array {
  const uuid = new Uint8Array(UUID_BYTES);
  for (let k = 0; k < UUID_BYTES; k++) uuid[k] = uuids[row * UUID_BYTES + k]!;
  return uuid;
}

/** The messages with their columns as rows; the same list if they have none. */
export function intoRows<M extends Message>(messages: readonly WithColumns<M>[]): readonly M[] {
  if (messages.every(({ more }) => more === undefined)) return messages;
  const rows: M[] = [];
  for (const message of messages) {
    const first = message.more === undefined ? message : firstOf(message);
    rows.push(first);
    if (message.more !== undefined) appendRows(rows, first, message.more);
  }
  return rows;
}

function firstOf<M extends Message>(message: WithColumns<M>): M {
  const { more: _more, ...first } = message as WithColumns<Message>;
  return first as M;
}

/** The number of messages that these stand for. */
export function countRows(messages: readonly WithColumns<object>[]): number {
  let count = messages.length;
  for (const { more } of messages) if (more !== undefined) count += more.taskIds.length;
  return count;
}
