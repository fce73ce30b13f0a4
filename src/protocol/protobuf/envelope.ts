/**
 * The common structure of calls, responses and events in protobuf: a type, optional caller ids, and a field with the
 * body for each type. All bodies must be valid, as in Mesos, although only the one of the type is used.
 */
import { type ErrorDetail, MeteError } from '../../base/errors.js';
import type { OperatorForm } from '../messages/operator.js';
import { compileChecks } from '../schema/check-compiler.js';
import { findFault } from '../schema/refusal.js';
import { type Node, nodeOf } from '../schema/shape.js';
import type { ObjectNode } from '../v1/fields.js';
import { absent } from '../v1/forms.js';
import { type FieldLayout, type Layouts, type MessageLayout, messageOf, type Numbers, wordsOf } from './layout.js';
import { Unreadable } from './protobuf-reader.js';
import { readProtobuf } from './read.js';
import { compileProtobufWrites, type WriteMessage } from './write.js';

/** A type and its body. */
export interface EnvelopeForm {
  readonly type: string;
  /** Number of the type. */
  readonly number: number;
  /** Number of the body's field; 0: no body. */
  readonly field: number;
  /** Name of the body's field. */
  readonly key: string;
  readonly body: ObjectNode | null;
  /** Field numbers of a body whose schema is not in the named tables. */
  readonly numbers?: Numbers | undefined;
}

export interface EnvelopeRules {
  /** `Call`, `Response` or `Event`, for error messages. */
  readonly name: string;
  /** Number of the type's field. */
  readonly type: number;
  readonly ids?: readonly { readonly name: string; readonly number: number; readonly node: Node }[];
  readonly forms: readonly EnvelopeForm[];
  /** Immutable messages whose encoding is cached (see `compileProtobufWrites`). */
  readonly kept?: ReadonlySet<MessageLayout>;
}

/** A decoded envelope: ids by our names, bodies by the names of their fields. */
export interface Decoded {
  /** A known type, or UNKNOWN; undefined if the type is missing or unknown. */
  readonly type: string | undefined;
  readonly ids: Readonly<Record<string, string>>;
  readonly bodies: Readonly<Record<string, object>>;
}

export interface Envelope {
  readonly layout: MessageLayout;
  /**
   * Decodes an envelope. Throws MeteError (INVALID_MESSAGE) with Mesos' text, `Failed to parse body into Call
   * protobuf`.
   */
  decode(bytes: Uint8Array): Decoded;
  /** Encodes an envelope. `body` is the value of the field `key`; null: none. */
  encode(
    type: string,
    key: string,
    body: object | null,
    ids?: Readonly<Record<string, string | undefined>>,
  ): Uint8Array;
}

export function createEnvelope(layouts: Layouts, { name, type, ids = [], forms, kept }: EnvelopeRules): Envelope {
  const typeField: FieldLayout = {
    name: 'type',
    key: 'type',
    number: type,
    form: 'one',
    optional: true,
    maxLength: 0,
    value: wordsOf({ UNKNOWN: 0, ...Object.fromEntries(forms.map((form) => [form.type, form.number])) }),
  };
  const idFields = ids.map((id) => layouts.fieldOf(id.name, id.node, id.number));
  const bodied = forms.flatMap((form) => (form.body === null ? [] : [{ ...form, body: form.body }]));
  const bodyFields = bodied.map(({ key, field, body, numbers }): FieldLayout => {
    const value = layouts.layoutOf(body, numbers);
    return { name: key, key, number: field, form: 'one', value, optional: true, maxLength: 0 };
  });
  const layout = messageOf([typeField, ...idFields, ...bodyFields], name);
  const checks = compileChecks(bodied.map(({ body }) => body));
  const bodyRules = new Map(bodied.map(({ key, body }, i) => [key, { body, isValid: checks[i]! }]));
  let write: WriteMessage | undefined;

  return {
    layout,
    decode(bytes) {
      const read = parsed(name, layout, bytes);
      const given: Record<string, string> = {};
      const bodies: Record<string, object> = {};
      for (const key in read) {
        const value = read[key];
        const rules = bodyRules.get(key);
        if (rules === undefined) {
          if (key !== 'type') given[key] = value as string;
          continue;
        }

        if (!rules.isValid(value)) throw unparsable(name, findFault(rules.body, value, key)!);
        bodies[key] = value as object;
      }
      return { type: read['type'] as string | undefined, ids: given, bodies };
    },
    encode(ofType, key, body, given) {
      const message: Record<string, unknown> = { type: ofType, ...given };
      if (body !== null) message[key] = body;

      write ??= compileProtobufWrites([layout], kept)[0]!;
      return write(message);
    },
  };
}

function parsed(name: string, layout: MessageLayout, bytes: Uint8Array): Record<string, unknown> {
  try {
    return readProtobuf(layout, bytes);
  } catch (error) {
    if (!(error instanceof Unreadable)) throw error;
    const detail = { field: 'body', value: undefined, reason: error.message, hint: `send a ${name} in protobuf` };
    throw unparsable(name, detail, error);
  }
}

/** The error for invalid bytes, with Mesos' text; the hint has the reason. */
export function unparsable(name: string, { field, value, reason, hint }: ErrorDetail, cause?: unknown): MeteError {
  const text = `Failed to parse body into ${name} protobuf`;
  return new MeteError('INVALID_MESSAGE', { field, value, reason: text, hint: `${hint} (${reason})`, cause });
}

/** Calls, responses or events of an operator API. The field of a body is named after its type. */
export function operatorEnvelope(
  layouts: Layouts,
  name: string,
  table: Readonly<Record<string, OperatorForm>>,
  numbers: Readonly<Partial<Record<string, Numbers>>>,
): OperatorEnvelope {
  const forms = Object.entries(table).map(([type, { number, field, body }]) => {
    const node = body === null ? null : (nodeOf(body) as ObjectNode);
    return { type, number, field, key: type.toLowerCase(), body: node, numbers: numbers[type] };
  });
  const envelope = createEnvelope(layouts, { name, type: 1, forms });
  return {
    layout: envelope.layout,
    encode: ({ type, body }) => envelope.encode(type, type.toLowerCase(), body ?? null),
    decode(bytes) {
      const { type, bodies } = envelope.decode(bytes);
      if (type === undefined) throw absent('type');
      if (type === 'UNKNOWN') return { type };
      const key = type.toLowerCase();
      const form = table[type]!;
      const body = bodies[key] ?? (form.bodyIsOptional === true ? {} : undefined);
      if (body === undefined && form.body !== null) throw absent(key);
      return body === undefined ? { type } : { type, body };
    },
  };
}

export interface OperatorEnvelope {
  readonly layout: MessageLayout;
  readonly encode: (message: { readonly type: string; readonly body?: object | undefined }) => Uint8Array;
  /** Throws MeteError with Mesos' text: INVALID_MESSAGE for invalid bytes, INCOMPLETE_CALL without type or body. */
  readonly decode: (bytes: Uint8Array) => { readonly type: string; readonly body?: object };
}
