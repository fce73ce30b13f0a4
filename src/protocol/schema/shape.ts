/**
 * Shapes: a simplified form of schemas. All code that walks schemas (validator, v1 JSON format, documentation, test
 * generators) uses shapes; only this file depends on the structure of TypeBox.
 */
import type { Type } from 'typebox';
import { MeteError } from '../../base/errors.js';
import type { Caching } from './cached-fields.js';
import { OLDEST_VERSION, LIMITS, type NewerWords, type V1 } from './schema.js';

export type Shape =
  | { readonly kind: 'text'; readonly maxLength: number }
  /** `infinite`: Infinity is valid; otherwise the number must be finite. */
  | { readonly kind: 'number'; readonly infinite: boolean }
  | { readonly kind: 'integer' }
  | { readonly kind: 'flag' }
  | { readonly kind: 'bytes'; readonly maxLength: number }
  /** `newer`: words added after the first version of the protocol. */
  | { readonly kind: 'word'; readonly words: readonly string[]; readonly newer?: NewerWords }
  | { readonly kind: 'list'; readonly item: Node; readonly maxLength: number }
  | { readonly kind: 'map'; readonly value: Node; readonly maxKeyLength: number; readonly maxEntries: number }
  | { readonly kind: 'object'; readonly fields: readonly Field[] };

/** A shape with its description and v1 format. */
export type Node = Shape & { readonly description: string; readonly v1: V1 };

export interface Field {
  readonly name: string;
  readonly optional: boolean;
  /** The protocol version that added it. */
  readonly since: number;
  readonly node: Node;
  readonly caching?: Caching | undefined;
}

/** Forbidden map keys: `__proto__` is not a normal field, and msgpackr renames it to `__proto_`. */
export const FORBIDDEN_KEYS: ReadonlySet<string> = new Set(['__proto__', '__proto_']);

/** Maximum number of entries of a map. */
export const MAP_ENTRIES = 10_000;

/** A JSON Schema with our keywords. */
interface Raw {
  readonly type?: string;
  readonly const?: string;
  readonly enum?: readonly string[];
  readonly maxLength?: number;
  readonly maxItems?: number;
  readonly items?: Raw;
  readonly properties?: Readonly<Record<string, Raw>>;
  readonly patternProperties?: Readonly<Record<string, Raw>>;
  readonly required?: readonly string[];
  readonly bytes?: true;
  readonly maxKeyLength?: number;
  readonly description?: string;
  readonly v1?: V1;
  readonly since?: number;
  readonly newer?: NewerWords;
  readonly caching?: Readonly<Record<string, Caching>>;
}

const NO_V1: V1 = Object.freeze({});
const known = new WeakMap<object, Node>();

/**
 * Returns the node of a schema; the same schema gives the same node. Throws MeteError (INTERNAL) for unsupported
 * schemas.
 */
export function nodeOf(schema: Type.TSchema): Node {
  return nodeOfRaw(schema);
}

/** The protocol version that added a message or field. */
export function sinceOf(schema: object): number {
  return (schema as { readonly since?: number }).since ?? OLDEST_VERSION;
}

function nodeOfRaw(raw: Raw): Node {
  // An optional schema is a copy that shares its fields or words.
  const identity = raw.properties ?? raw.enum ?? raw;
  const before = known.get(identity);
  if (before !== undefined) return before;
  const node: Node = { ...shapeOf(raw), description: raw.description ?? '', v1: raw.v1 ?? NO_V1 };
  known.set(identity, node);
  return node;
}

function shapeOf(raw: Raw): Shape {
  if (raw.bytes === true) return { kind: 'bytes', maxLength: LIMITS.byteLength };
  if (raw.const !== undefined) return { kind: 'word', words: [raw.const] };
  if (raw.enum !== undefined) return wordShape(raw.enum, raw.newer);
  switch (raw.type) {
    case 'string':
      return { kind: 'text', maxLength: raw.maxLength ?? LIMITS.textLength };
    case 'number':
      return { kind: 'number', infinite: raw.v1?.infinite === true };
    case 'integer':
      return { kind: 'integer' };
    case 'boolean':
      return { kind: 'flag' };
    case 'array':
      if (raw.items === undefined) break;
      return { kind: 'list', item: nodeOfRaw(raw.items), maxLength: raw.maxItems ?? LIMITS.listLength };
    case 'object':
      return raw.properties === undefined ? mapShape(raw) : objectShape(raw.properties, raw);
    default:
  }
  throw unusable(raw);
}

function wordShape(words: readonly string[], newer?: NewerWords): Shape {
  return { kind: 'word', words, ...(newer === undefined ? {} : { newer }) };
}

function mapShape(raw: Raw): Shape {
  const value = Object.values(raw.patternProperties ?? {})[0];
  if (value === undefined) throw unusable(raw);
  const maxKeyLength = raw.maxKeyLength ?? LIMITS.keyLength;
  return { kind: 'map', value: nodeOfRaw(value), maxKeyLength, maxEntries: MAP_ENTRIES };
}

function objectShape(properties: Readonly<Record<string, Raw>>, { required = [], caching }: Raw): Shape {
  const fields = Object.entries(properties).map(([name, raw]) => {
    return {
      name,
      optional: !required.includes(name),
      since: sinceOf(raw),
      node: nodeOfRaw(raw),
      caching: caching?.[name],
    };
  });
  return { kind: 'object', fields };
}

function unusable(raw: Raw): MeteError {
  const hint = 'build schemas with the functions of schema.ts';
  return new MeteError('INTERNAL', { field: 'schema', value: raw, reason: 'unsupported schema', hint });
}
