/**
 * Maps calls and events of Mesos' v1 scheduler and executor APIs to our messages, independent of the encoding: their
 * names, the structure of their fields, and the required parts of a call. Our messages are flat, and a connection
 * identifies its caller; in v1 the fields are in an object named after the type, beside the ids of the caller. Some
 * names differ, because all our messages are in one table and both APIs have a MESSAGE.
 */
import { MeteError } from '../../base/errors.js';
import { EXECUTOR_CALLS, EXECUTOR_EVENTS } from '../messages/executor.js';
import {
  type ExecutorCall,
  type ExecutorEvent,
  MESSAGES,
  type MessageType,
  type SchedulerCall,
  type SchedulerEvent,
} from '../messages/messages.js';
import { SCHEDULER_CALLS, SCHEDULER_EVENTS } from '../messages/scheduler.js';
import type { ExecutorId, FrameworkId } from '../schema/schema.js';
import { type Field, nodeOf } from '../schema/shape.js';
import { type ObjectNode, snakeCase } from './fields.js';
import { checkMessage } from '../schema/validate.js';

export type V1Api = 'scheduler' | 'executor';

/** The caller ids in a v1 call. */
export interface Caller {
  readonly frameworkId?: FrameworkId;
  /** Executor API only. */
  readonly executorId?: ExecutorId;
}

/** A call with its caller. `message` null: the call UNKNOWN, which the APIs define but do not support. */
export interface V1Call<Call> extends Caller {
  readonly message: Call | null;
}

/** A message in v1. */
export interface Form {
  readonly ours: MessageType;
  /** Its type in v1. */
  readonly v1: string;
  /** Name of the field with its body. */
  readonly key: string;
  /** The fields of the body: without the type and the caller ids. */
  readonly body: ObjectNode;
  /** Our fields with the caller ids. */
  readonly callers: readonly (keyof Caller)[];
}

export type FormTable = { readonly byOurs: ReadonlyMap<string, Form>; readonly byV1: ReadonlyMap<string, Form> };

/** Names in v1 that differ from ours. */
const V1_TYPES: Partial<Record<MessageType, string>> = {
  EXECUTOR_MESSAGE: 'MESSAGE',
  EXECUTOR_SUBSCRIBE: 'SUBSCRIBE',
  EXECUTOR_UPDATE: 'UPDATE',
  EXECUTOR_SEND: 'MESSAGE',
  EXECUTOR_HEARTBEAT: 'HEARTBEAT',
  EXECUTOR_SUBSCRIBED: 'SUBSCRIBED',
  EXECUTOR_KILL: 'KILL',
  FRAMEWORK_MESSAGE: 'MESSAGE',
  EXECUTOR_SHUTDOWN: 'SHUTDOWN',
  EXECUTOR_ERROR: 'ERROR',
};

/** Our fields that are beside the body in v1. */
const CALLERS: Partial<Record<MessageType, readonly (keyof Caller)[]>> = {
  SUBSCRIBE: ['frameworkId'],
  EXECUTOR_SUBSCRIBE: ['frameworkId', 'executorId'],
};

/** Calls with an optional body; PyMesos and mesos-framework omit it. */
const BODY_MAY_MISS: ReadonlySet<MessageType> = new Set<MessageType>(['REVIVE', 'SUPPRESS', 'EXECUTOR_SUBSCRIBE']);

function tableOf(messages: object): FormTable {
  const forms = (Object.keys(messages) as MessageType[]).map(formOf);
  return {
    byOurs: new Map(forms.map((form) => [form.ours, form])),
    byV1: new Map(forms.map((form) => [form.v1, form])),
  };
}

function formOf(ours: MessageType): Form {
  const node = nodeOf(MESSAGES[ours]);
  const v1 = V1_TYPES[ours] ?? ours;
  const callers = CALLERS[ours] ?? [];
  const all = node.kind === 'object' ? node.fields : [];
  const isInBody = ({ name, node: field }: Field): boolean =>
    name !== 'type' && !callers.includes(name as keyof Caller) && field.v1.native !== true;
  const fields = all.filter(isInBody);
  return { ours, v1, key: v1.toLowerCase(), body: { ...node, kind: 'object', fields }, callers };
}

export const TABLES: Readonly<Record<V1Api, { readonly calls: FormTable; readonly events: FormTable }>> = {
  scheduler: { calls: tableOf(SCHEDULER_CALLS), events: tableOf(SCHEDULER_EVENTS) },
  executor: { calls: tableOf(EXECUTOR_CALLS), events: tableOf(EXECUTOR_EVENTS) },
};

/** The caller ids, in the order in which Mesos checks them. */
export const CALLER_NAMES: Readonly<Record<V1Api, readonly (keyof Caller)[]>> = {
  scheduler: ['frameworkId'],
  executor: ['executorId', 'frameworkId'],
};

/** A parsed call, before the check for required fields. `caller` and `body` become the call and its message. */
export interface ReadCall {
  /** 'absent': no type, or an unknown one. */
  readonly form: Form | 'UNKNOWN' | 'absent';
  /** The received type. */
  readonly type: unknown;
  readonly caller: Caller;
  readonly body: object | undefined;
}

/**
 * Validates a parsed call. Throws MeteError with Mesos' text as `reason`: INCOMPLETE_CALL for a missing required field,
 * UNKNOWN_MESSAGE for an unknown type, INVALID_MESSAGE if the body does not match the schema.
 */
export function completeCall(api: V1Api, { form, type, caller, body }: ReadCall): V1Call<SchedulerCall | ExecutorCall> {
  if (form === 'absent') throw absentType(type);
  const absentCaller = CALLER_NAMES[api].find((name) => caller[name] === undefined);
  if (form === 'UNKNOWN') {
    if (absentCaller !== undefined) throw absent(snakeCase(absentCaller));
    return { ...caller, message: null };
  }
  // The first SUBSCRIBE of a scheduler has no id.
  if (absentCaller !== undefined && form.ours !== 'SUBSCRIBE') throw absent(snakeCase(absentCaller));
  if (body === undefined && form.body.fields.length > 0 && !BODY_MAY_MISS.has(form.ours)) throw absent(form.key);

  const fields = (body ?? {}) as Record<string, unknown>;
  fields['type'] = form.ours;
  for (const name of form.callers) if (caller[name] !== undefined) fields[name] = caller[name];

  const call: Caller & { message?: unknown } = caller;
  call.message = checkMessage(fields);
  return call as V1Call<SchedulerCall | ExecutorCall>;
}

/** The error for a missing or unknown type. */
export function absentType(type: unknown): MeteError {
  if (type === undefined || type === null) return absent('type');
  const reason = "Expecting 'type' to be present";
  const detail = { field: 'type', value: type, reason, hint: 'see docs/reference/protocol.md' };
  return new MeteError('UNKNOWN_MESSAGE', detail);
}

/** The error for a field that is missing. */
export function absent(key: string, value?: unknown): MeteError {
  const reason = `Expecting '${key}' to be present`;
  return new MeteError('INCOMPLETE_CALL', { field: key, value, reason, hint: 'set the field' });
}

/** The v1 form of an event. Throws MeteError (INTERNAL) for other messages. */
export function eventForm({ type }: SchedulerEvent | ExecutorEvent): Form {
  const form = TABLES.scheduler.events.byOurs.get(type) ?? TABLES.executor.events.byOurs.get(type);
  if (form !== undefined) return form;
  const detail = { field: 'type', value: type, reason: 'it is not an event of this API', hint: 'give an event' };
  throw new MeteError('INTERNAL', detail);
}
