/**
 * Calls and events of Mesos' v1 scheduler and executor APIs in JSON, with the structure of v1/forms.ts and the field
 * formats of v1/read.ts and v1/json.ts.
 */
import { type Fields, isObject } from '../../base/fields.js';
import {
  type ExecutorCall,
  type ExecutorEvent,
  MESSAGES,
  type SchedulerCall,
  type SchedulerEvent,
} from '../messages/messages.js';
import { OLDEST_VERSION } from '../schema/schema.js';
import { nodeOf } from '../schema/shape.js';
import type { ObjectNode } from './fields.js';
import {
  absent,
  absentType,
  type Caller,
  CALLER_NAMES,
  completeCall,
  eventForm,
  type Form,
  type FormTable,
  type ReadCall,
  TABLES,
  type V1Api,
  type V1Call,
} from './forms.js';
import { type Json, textOf, treeOf } from './json.js';
import { type Reading, readV1, refusal, refuseMissing } from './read.js';
import { checkMessage } from '../schema/validate.js';

export type { V1Call } from './forms.js';

const callerNode = nodeOf(MESSAGES.EXECUTOR_SUBSCRIBE) as ObjectNode;

/** A whole call without its type: the ids of the caller, and a field with the body of each type. */
function callNodeOf(api: V1Api): ObjectNode {
  const ids = CALLER_NAMES[api].map((id) => callerNode.fields.find(({ name }) => name === id)!);
  const forms = [...TABLES[api].calls.byV1.values()].filter(({ body }) => body.fields.length > 0);
  const bodies = forms.map(({ key, body }) => ({ name: key, node: body }));
  const fields = [...ids, ...bodies].map(({ name, node }) => ({ name, node, optional: true, since: OLDEST_VERSION }));
  return { kind: 'object', fields, description: 'A call.', v1: {} };
}

const CALL_NODES = { scheduler: callNodeOf('scheduler'), executor: callNodeOf('executor') };

/**
 * Parses a call from v1 JSON; returns it with its caller. Throws MeteError with Mesos' text as `reason`:
 * INVALID_MESSAGE if the JSON does not match the schema; then INCOMPLETE_CALL for a missing required field,
 * UNKNOWN_MESSAGE for an unknown type.
 */
export function callFromV1(api: 'scheduler', json: unknown): V1Call<SchedulerCall>;
export function callFromV1(api: 'executor', json: unknown): V1Call<ExecutorCall>;
export function callFromV1(api: V1Api, json: unknown): V1Call<SchedulerCall | ExecutorCall> {
  const outer = outerOf(json);
  const form = findForm(TABLES[api].calls, outer);

  // All bodies are parsed, like in Mesos, which parses the whole call before it checks the type.
  const reading: Reading = { missing: [] };
  const read = readV1(CALL_NODES[api], outer, '', reading) as Fields;
  refuseMissing(reading, json);

  const caller: Record<string, unknown> = {};
  for (const name of CALLER_NAMES[api]) if (read[name] !== undefined) caller[name] = read[name];
  const body = typeof form === 'object' ? (read[form.key] as object | undefined) : undefined;
  return completeCall(api, { form, type: outer.type, caller, body });
}

/** Parses an event from v1 JSON. Throws like `callFromV1`. */
export function eventFromV1(api: 'scheduler', json: unknown): SchedulerEvent;
export function eventFromV1(api: 'executor', json: unknown): ExecutorEvent;
export function eventFromV1(api: V1Api, json: unknown): SchedulerEvent | ExecutorEvent {
  const outer = outerOf(json);
  const form = findForm(TABLES[api].events, outer);
  if (form === 'absent' || form === 'UNKNOWN') throw absentType(outer.type);
  const reading: Reading = { missing: [] };
  const body = readBody(form, outer, reading);
  if (body === undefined && form.body.fields.length > 0) throw absent(form.key);
  refuseMissing(reading, json);
  return checkMessage({ type: form.ours, ...body }) as SchedulerEvent | ExecutorEvent;
}

export function outerOf(json: unknown): Readonly<Record<string, unknown>> {
  if (isObject(json)) return json;
  throw refusal('', json, 'Expecting a JSON object', 'send an object with the field type');
}

/** The type of a call or event; undefined if it is unset. */
export function typeOf({ type }: Fields): string | undefined {
  if (type === undefined || type === null || typeof type === 'string') return type ?? undefined;
  const kind = Array.isArray(type) ? 'array' : typeof type;
  throw refusal('type', type, `Not expecting a JSON ${kind} for field 'type'`, 'give the name of the type');
}

/** Finds a call or event by its type. An unknown type is dropped, as in Mesos, and then counts as absent. */
function findForm(table: FormTable, outer: Fields): ReadCall['form'] {
  const type = typeOf(outer);
  return type === 'UNKNOWN' ? type : (table.byV1.get(type ?? '') ?? 'absent');
}

/** Parses the body of a type, if present. */
function readBody(form: Form, outer: Readonly<Record<string, unknown>>, reading: Reading): object | undefined {
  const json = form.body.fields.length === 0 ? undefined : (outer[form.key] ?? undefined);
  return json === undefined ? undefined : (readV1(form.body, json, form.key, reading) as object);
}

/** Converts a call to v1 JSON. */
export function callToV1(api: V1Api, { message, ...caller }: V1Call<SchedulerCall | ExecutorCall>): Json {
  const form = message === null ? null : TABLES[api].calls.byOurs.get(message.type)!;
  const own = form === null || form.callers.length === 0 ? {} : (message as Caller);
  const frameworkId = caller.frameworkId ?? own.frameworkId;
  const executorId = caller.executorId ?? own.executorId;
  const out: { [key: string]: Json } = { type: form?.v1 ?? 'UNKNOWN' };
  if (frameworkId !== undefined) out.framework_id = { value: frameworkId };
  if (executorId !== undefined && api === 'executor') out.executor_id = { value: executorId };
  if (form !== null && form.body.fields.length > 0) out[form.key] = treeOf(form.body, message);
  return out;
}

/** Prints an event as v1 JSON, like Mesos (see `printV1Json`). */
export function printEventV1(message: SchedulerEvent | ExecutorEvent): string {
  const { v1, key, body } = eventForm(message);
  return body.fields.length === 0 ? `{"type":"${v1}"}` : `{"type":"${v1}","${key}":${textOf(body, message)}}`;
}
