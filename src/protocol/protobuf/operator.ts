/**
 * The master's operator API in protobuf: the tables of messages/operator.ts with the numbers of operator-numbers.ts. A
 * large response is encoded in parts: protobuf merges the parts of a message, and only its total length must be known
 * before (`startOf`, `headOf`, `fieldsToProtobuf`).
 */
import type { Type } from 'typebox';
import { MeteError } from '../../base/errors.js';
import type { OperatorRequest } from '../v1/operator-json.js';
import {
  OPERATOR_CALLS,
  OPERATOR_EVENTS,
  OPERATOR_RESPONSES,
  type OperatorEvent,
  type OperatorForm,
  type OperatorResponseBody,
  type OperatorResponseType,
} from '../messages/operator.js';
import { nodeOf } from '../schema/shape.js';
import { operatorEnvelope } from './envelope.js';
import { createLayouts } from './layout.js';
import { SCHEMA_NUMBERS } from './numbers.js';
import {
  OPERATOR_CALL_NUMBERS,
  OPERATOR_EVENT_NUMBERS,
  OPERATOR_RESPONSE_NUMBERS,
  OPERATOR_SCHEMA_NUMBERS,
} from './operator-numbers.js';
import { ProtobufWriter } from './protobuf-writer.js';
import { compileProtobufWrites, type WriteMessage } from './write.js';

type Forms = Readonly<Record<string, OperatorForm>>;

const RESPONSE_FORMS: Forms = OPERATOR_RESPONSES;
const EVENT_FORMS: Forms = OPERATOR_EVENTS;

const layouts = createLayouts([...SCHEMA_NUMBERS, ...OPERATOR_SCHEMA_NUMBERS]);

export const CALLS = operatorEnvelope(layouts, 'Call', OPERATOR_CALLS, OPERATOR_CALL_NUMBERS);
export const RESPONSES = operatorEnvelope(layouts, 'Response', OPERATOR_RESPONSES, OPERATOR_RESPONSE_NUMBERS);
export const EVENTS = operatorEnvelope(layouts, 'Event', OPERATOR_EVENTS, OPERATOR_EVENT_NUMBERS);

export function operatorCallFromProtobuf(bytes: Uint8Array): OperatorRequest {
  return CALLS.decode(bytes) as OperatorRequest;
}

/** Encodes a response. */
export function responseToProtobuf<T extends OperatorResponseType>(type: T, body: OperatorResponseBody<T>): Uint8Array {
  return RESPONSES.encode({ type, body });
}

/** Encodes an event, without its length. */
export function operatorEventToProtobuf(event: OperatorEvent | { readonly type: 'HEARTBEAT' }): Uint8Array {
  return EVENTS.encode(event);
}

/** The bytes before a message field of this length. */
export function headOf(field: number, byteLength: number): Uint8Array {
  return bytesOf([(field << 3) | 2, byteLength]);
}

const writer = new ProtobufWriter();

/** Encodes numbers in sequence. */
function bytesOf(numbers: readonly number[]): Uint8Array {
  writer.begin();
  for (const number of [...numbers].reverse()) writer.varint(number);
  return writer.finish();
}

const known = new WeakMap<object, WriteMessage>();

/**
 * Encodes some fields of a message, without its length: concatenated parts form the message. Only the given fields are
 * written, required or not.
 */
export function fieldsToProtobuf<T extends Type.TSchema>(schema: T, value: Partial<Type.Static<T>>): Uint8Array {
  let write = known.get(schema);
  if (write === undefined) {
    const node = nodeOf(schema);
    if (node.kind !== 'object') throw notAMessage(schema);
    known.set(schema, (write = compileProtobufWrites([layouts.layoutOf(node)])[0]!));
  }
  return write(value);
}

function notAMessage(value: unknown): MeteError {
  const hint = 'give the schema of a message';
  return new MeteError('INTERNAL', { field: 'schema', value, reason: 'only messages have fields', hint });
}

/** The bytes of a response or event before a body of this length. */
export function startOf(kind: 'response' | 'event', type: string, byteLength: number): Uint8Array {
  const { number, field } = (kind === 'response' ? RESPONSE_FORMS : EVENT_FORMS)[type]!;
  return bytesOf([8, number, (field << 3) | 2, byteLength]);
}
