/**
 * The functions that build schemas. A schema is a JSON Schema object, which defines the static type, the validator, the
 * msgpack format, the Mesos v1 JSON format and the page docs/reference/protocol.md. The keyword `v1` (see `V1`) has
 * what JSON Schema cannot express about the v1 format: a JSON name that is not the snake_case of ours, and how a value
 * is wrapped.
 */
import type { Type } from 'typebox';
import {
  makeArray,
  makeBoolean,
  makeEnum,
  makeInteger,
  makeNumber,
  makeObject,
  makeRecord,
  makeString,
  type RecordOf,
} from './json-schema.js';

/** Format of a value in Mesos v1 JSON. */
export interface V1 {
  /** Name of the field, if it is not the snake_case of ours. */
  readonly name?: string;
  /** The value is wrapped in an object with this field: 'value' gives `{"value": x}`. */
  readonly wrap?: string;
  /** Milliseconds here, integer nanoseconds in JSON. */
  readonly nanoseconds?: true;
  /** Bytes here, base64 in JSON. */
  readonly base64?: true;
  /** True here, an empty object in JSON; false is omitted. */
  readonly presence?: true;
  /** Infinity is valid; it is the text "Infinity" in JSON. */
  readonly infinite?: true;
  /** Numbers beyond the range of ours are valid, and become the nearest one (v1/clamp.ts). */
  readonly clamped?: true;
  /** An enum value that our schema requires and Mesos does not: an absent or unknown one is UNKNOWN. */
  readonly open?: true;
  /** Always written, with this value when unset. */
  readonly default?: unknown;
  /** The field exists only between mete processes. */
  readonly native?: true;
}

/** A nominal type, not interchangeable with others of the same structure. */
export type Branded<Base, Name extends string> = Base & { readonly __brand: Name };

export type FrameworkId = Branded<string, 'FrameworkId'>;
export type AgentId = Branded<string, 'AgentId'>;
export type OfferId = Branded<string, 'OfferId'>;
export type TaskId = Branded<string, 'TaskId'>;
export type ExecutorId = Branded<string, 'ExecutorId'>;
export type ContainerId = Branded<string, 'ContainerId'>;
export type OperationId = Branded<string, 'OperationId'>;
export type ResourceProviderId = Branded<string, 'ResourceProviderId'>;

/** The protocol version of the last release: older peers are refused, and what is not marked is known from it on. */
export const OLDEST_VERSION = 10;

/**
 * Maximum sizes: frame and message in bytes, text, map key, list and byte array. A text or byte array can fill a
 * message. Linux accepts 131,071 bytes for one argument and 6 MiB in total; Mesos has no limits.
 */
export const LIMITS = {
  frameBytes: 135_266_304,
  messageBytes: 134_217_728,
  textLength: 134_217_728,
  keyLength: 65_536,
  listLength: 1_000_000,
  byteLength: 134_217_728,
} as const;

/** Gives a schema another static type. TypeBox' `Unsafe` also copies it, which slows the start of every command. */
function typedAs<T>(schema: Type.TSchema): Type.TUnsafe<T> {
  return schema as Type.TUnsafe<T>;
}

/**
 * An id: a nominal text type, `{"value": id}` in JSON. The receiver validates its characters, with the error messages
 * of Mesos.
 */
export function id<T extends string>(description: string): Type.TUnsafe<T> {
  return typedAs<T>(makeString({ maxLength: LIMITS.textLength, description, v1: { wrap: 'value' } }));
}

export const frameworkId = id<FrameworkId>('Id of a framework.');
export const agentId = id<AgentId>('Id of an agent.');
export const offerId = id<OfferId>('Id of an offer or an inverse offer.');
export const taskId = id<TaskId>('Id of a task, given by its framework.');
export const executorId = id<ExecutorId>('Id of an executor, given by its framework.');
export const containerId = id<ContainerId>('Id of a container.');
export const operationId = id<OperationId>('Id of an operation, given by its framework.');
export const resourceProviderId = id<ResourceProviderId>('Id of a resource provider.');

export function text(description: string, v1?: V1): Type.TString {
  return makeString({ maxLength: LIMITS.textLength, description, ...(v1 === undefined ? {} : { v1 }) });
}

export function number(description: string, v1?: V1): Type.TNumber {
  return makeNumber({ description, ...(v1 === undefined ? {} : { v1 }) });
}

export function integer(description: string, v1?: V1): Type.TInteger {
  return makeInteger({ description, ...(v1 === undefined ? {} : { v1 }) });
}

export function flag(description: string, v1?: V1): Type.TBoolean {
  return makeBoolean({ description, ...(v1 === undefined ? {} : { v1 }) });
}

/** A duration in milliseconds; `{"nanoseconds": n}` in JSON under `name`. */
export function durationMs(description: string, name: string): Type.TNumber {
  return makeNumber({ description, v1: { name, wrap: 'nanoseconds', nanoseconds: true } satisfies V1 });
}

/** A point in time in milliseconds since 1970; `{"nanoseconds": n}` in JSON under `name`. */
export function timeMs(description: string, name: string): Type.TNumber {
  return durationMs(description, name);
}

/** Opaque bytes. */
export function bytes(description: string, v1: V1 = {}): Type.TUnsafe<Uint8Array> {
  return typedAs<Uint8Array>({ description, bytes: true, v1: { ...v1, base64: true } satisfies V1 });
}

/** Present or not: true here, `{}` in JSON. */
export function presence(description: string): Type.TBoolean {
  return makeBoolean({ description, v1: { presence: true } satisfies V1 });
}

/**
 * Words that older versions of the protocol lack. Older peers get `instead`; without it, the list item or optional
 * field is omitted, and a message that requires the word is not sent.
 */
export type NewerWords = Readonly<Record<string, { readonly since: number; readonly instead?: string }>>;

/** An enumeration. */
export function oneOf<const T extends readonly string[]>(
  words: T,
  description: string,
  v1?: V1,
  newer?: NewerWords,
): Type.TUnsafe<T[number]> {
  const options = { description, ...(v1 === undefined ? {} : { v1 }), ...(newer === undefined ? {} : { newer }) };
  return typedAs<T[number]>(makeEnum(words, options));
}

export function list<T extends Type.TSchema>(item: T, description: string, v1?: V1): Type.TArray<T> {
  return makeArray(item, { maxItems: LIMITS.listLength, description, ...(v1 === undefined ? {} : { v1 }) });
}

/** A long list for stored data, large enough for the registry of the largest cluster; messages do not use it. */
export function longList<T extends Type.TSchema>(item: T, description: string): Type.TArray<T> {
  return makeArray(item, { maxItems: 10_000_000, description });
}

/** A map from names to values. */
export function map<T extends Type.TSchema>(value: T, description: string, v1?: V1): RecordOf<T> {
  const options = { description, ...(v1 === undefined ? {} : { v1 }) };
  return makeRecord(value, options);
}

/** An object; unknown fields are not sent, and ignored when received. */
export function object<T extends Type.TProperties>(fields: T, description: string, v1?: V1): Type.TObject<T> {
  return makeObject(fields, {
    additionalProperties: false,
    description,
    ...(v1 === undefined ? {} : { v1 }),
  });
}

/** TypeBox' `Optional`, without its slow copy of each property descriptor. */
export function optional<T extends Type.TSchema>(schema: T): Type.TOptional<T> {
  return Object.defineProperty({ ...schema }, '~optional', { value: true }) as Type.TOptional<T>;
}

/**
 * Marks a field or message that older versions of the protocol lack (versions.ts); it is not sent to older peers.
 * `since(11, optional(text('…')))`, `since(11, message('…', …))`.
 */
export function since<T extends Type.TSchema>(version: number, schema: T): T {
  const mark = { value: version, enumerable: true, configurable: true, writable: true };
  return Object.defineProperties({}, { ...Object.getOwnPropertyDescriptors(schema), since: mark }) as T;
}

/** For code outside of `protocol`, which does not import TypeBox. */
export type Schema = Type.TSchema;
export type ValueOf<S extends Schema> = Type.Static<S>;
