/** Calls, responses and events of the operator APIs of master and agents, in v1 JSON. */
import { MeteError } from '../../base/errors.js';
import {
  AGENT_OPERATOR_CALLS,
  AGENT_OPERATOR_RESPONSES,
  type AgentOperatorRequest,
  type AgentOperatorResponseBody,
  type AgentOperatorResponseType,
  PROCESS_IO,
  type ProcessIo,
} from '../messages/agent-operator.js';
import {
  OPERATOR_CALLS,
  OPERATOR_EVENTS,
  OPERATOR_RESPONSES,
  type OperatorCallBody,
  type OperatorCallType,
  type OperatorEvent,
  type OperatorForm,
  type OperatorResponseBody,
  type OperatorResponseType,
} from '../messages/operator.js';
import { findFault } from '../schema/refusal.js';
import { type Node, nodeOf } from '../schema/shape.js';
import { outerOf, typeOf } from './calls.js';
import { absent } from './forms.js';
import { textOf } from './json.js';
import { type Reading, readV1, refuseMissing } from './read.js';

/** A call with its body, by type. UNKNOWN is a type of the API that is not supported. */
export type OperatorRequest =
  | { [T in OperatorCallType]: { readonly type: T; readonly body: OperatorCallBody<T> } }[OperatorCallType]
  | { readonly type: 'UNKNOWN' };

/** A call in the table of an API. */
interface CallForm {
  readonly type: string;
  readonly key: string;
  readonly node: Node | null;
  readonly bodyIsOptional: boolean;
}

function formsOf(table: Readonly<Record<string, OperatorForm>>): CallForm[] {
  return Object.entries(table).map(([type, { body, bodyIsOptional = false }]) => {
    return { type, key: type.toLowerCase(), node: body === null ? null : nodeOf(body), bodyIsOptional };
  });
}

const MASTER_FORMS = formsOf(OPERATOR_CALLS);
const AGENT_FORMS = formsOf(AGENT_OPERATOR_CALLS);

/**
 * Parses a call to a master. All bodies in it are parsed, as in Mesos. Throws MeteError with Mesos' text as `reason`:
 * INVALID_MESSAGE if the JSON does not match the schema, INCOMPLETE_CALL if type or body is missing.
 */
export function operatorCallFromV1(json: unknown): OperatorRequest {
  return callFrom(MASTER_FORMS, json) as OperatorRequest;
}

/** Parses a call to an agent. */
export function agentOperatorCallFromV1(json: unknown): AgentOperatorRequest {
  return callFrom(AGENT_FORMS, json) as AgentOperatorRequest;
}

function callFrom(forms: readonly CallForm[], json: unknown): { readonly type: string; readonly body?: unknown } {
  const outer = outerOf(json);
  const type = typeOf(outer);
  const reading: Reading = { missing: [] };
  const bodies = new Map<string, unknown>();
  for (const { type: name, key, node } of forms) {
    const given = Object.hasOwn(outer, key) ? (outer[key] ?? undefined) : undefined;
    if (node !== null && given !== undefined) bodies.set(name, readV1(node, given, key, reading));
  }
  refuseMissing(reading, json);
  if (type === 'UNKNOWN') return { type };
  // An unknown type is dropped, and then counts as absent.
  const form = forms.find((candidate) => candidate.type === type);
  if (form === undefined) throw absent('type', type);
  const body = bodies.get(form.type) ?? (form.bodyIsOptional ? {} : undefined);
  if (form.node !== null && body === undefined) throw absent(form.key);
  const fault = form.node === null ? null : findFault(form.node, body, form.key);
  if (fault !== null) throw new MeteError('INVALID_MESSAGE', fault);
  return { type: form.type, body };
}

/** Prints a response of a master. */
export function printResponseV1<T extends OperatorResponseType>(type: T, body: OperatorResponseBody<T>): string {
  return `{"type":"${type}","${type.toLowerCase()}":${textOf(nodeOf(OPERATOR_RESPONSES[type].body), body)}}`;
}

export function printAgentResponseV1<T extends AgentOperatorResponseType>(
  type: T,
  body: AgentOperatorResponseBody<T>,
): string {
  return `{"type":"${type}","${type.toLowerCase()}":${textOf(nodeOf(AGENT_OPERATOR_RESPONSES[type].body), body)}}`;
}

/** Prints a record of process output. */
export function printProcessIoV1({ type, body }: ProcessIo): string {
  return `{"type":"${type}","${type.toLowerCase()}":${textOf(nodeOf(PROCESS_IO[type].body), body)}}`;
}

export function printOperatorEventV1({ type, body }: OperatorEvent): string {
  return `{"type":"${type}","${type.toLowerCase()}":${textOf(nodeOf(OPERATOR_EVENTS[type].body), body)}}`;
}
