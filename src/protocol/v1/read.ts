/**
 * Parses Mesos' v1 JSON as leniently as Mesos: unknown fields are ignored, null means unset, numbers and flags may be
 * texts, a single value may replace a list of one, and an unknown word is dropped unless the field is required. Errors
 * have Mesos' texts; all missing required fields are listed.
 *
 * Valid JSON takes the compiled readers of read-compiler.ts. The interpreter here words the errors.
 */
import type { Type } from 'typebox';
import { MeteError } from '../../base/errors.js';
import { fromBase64 } from './base64.js';
import { clampDouble, clampInteger } from './clamp.js';
import { findFault } from '../schema/refusal.js';
import { FORBIDDEN_KEYS, type Node, nodeOf } from '../schema/shape.js';
import { type ObjectNode, v1Fields } from './fields.js';
import { compileRead, type Read, type ScalarNode } from './read-compiler.js';

/** State of a parse. */
export interface Reading {
  /** Paths of required fields that are missing, in v1 names. */
  readonly missing: string[];
}

/**
 * Parses a v1 JSON tree. Throws MeteError (INVALID_MESSAGE); `reason` is Mesos' text, such as `Missing required fields:
 * framework_info.user`.
 */
export function fromV1Json<T extends Type.TSchema>(schema: T, json: unknown): Type.Static<T> {
  const reading: Reading = { missing: [] };
  const node = nodeOf(schema);
  const value = readV1(node, json, '', reading);
  refuseMissing(reading, json);
  const fault = findFault(node, value, 'json');
  if (fault !== null) throw new MeteError('INVALID_MESSAGE', fault);
  return value as Type.Static<T>;
}

/** Throws if required fields are missing. */
export function refuseMissing({ missing }: Reading, json: unknown): void {
  if (missing.length === 0) return;
  throw refusal(missing[0]!, json, `Missing required fields: ${missing.join(', ')}`, 'set them');
}

export function refusal(field: string, value: unknown, reason: string, hint: string): MeteError {
  return new MeteError('INVALID_MESSAGE', { field: field === '' ? 'json' : field, value, reason, hint });
}

const readers = new WeakMap<Node, Read>();

/** The compiled reader of a node. */
export function readerOf(node: Node): Read {
  let read = readers.get(node);
  if (read === undefined) readers.set(node, (read = compileRead(node, readScalar)));
  return read;
}

/** Parses a value of a node; undefined if it counts as unset. `path` has v1 names. */
export function readV1(node: Node, json: unknown, path: string, reading: Reading): unknown {
  if (json === null || json === undefined) return undefined;

  const read = readerOf(node);
  try {
    return read(json);
  } catch {
    return interpretV1(node, json, path, reading);
  }
}

/** Like `readV1`, by walking the schema. */
export function interpretV1(node: Node, json: unknown, path: string, reading: Reading): unknown {
  if (json === null || json === undefined) return undefined;
  const { wrap } = node.v1;
  if (wrap === undefined) return readBare(node, json, path, reading);
  const inner = readObject(json, path)[wrap] ?? undefined;
  if (inner !== undefined) return readBare(node, inner, `${path}.${wrap}`, reading);
  if (node.kind === 'list') return [];
  if (node.kind === 'map') return {};
  reading.missing.push(`${path}.${wrap}`);
  return undefined;
}

function readBare(node: Node, json: unknown, path: string, reading: Reading): unknown {
  switch (node.kind) {
    case 'list':
      return readList(node.item, Array.isArray(json) ? json : [json], path, reading);
    case 'object':
      return readFields(node, readObject(json, path), path, reading);
    case 'map':
      return readMap(node.value, readObject(json, path), path, reading);
    default:
      return readScalar(node, json, path);
  }
}

function readScalar(node: ScalarNode, json: unknown, path: string = ''): unknown {
  switch (node.kind) {
    case 'number':
      if (node.v1.clamped === true) return clampDouble(readDouble(json, path));
      return node.v1.nanoseconds === true ? milliseconds(readNumber(json, path)) : readDouble(json, path);
    case 'integer':
      return Math.trunc(node.v1.clamped === true ? clampInteger(readNumber(json, path)) : readNumber(json, path));
    case 'flag':
      return node.v1.presence === true ? readObject(json, path) !== undefined : readFlag(json, path);
    case 'bytes':
      return readBytes(json, path);
    case 'word':
      if (typeof json !== 'string') throw unexpected(json, path);
      return node.words.includes(json) ? json : undefined;
    case 'text':
      if (typeof json !== 'string') throw unexpected(json, path);
      return json;
  }
}

/** Parses the fields of an object; missing required ones are recorded. */
function readFields(
  node: ObjectNode,
  json: Readonly<Record<string, unknown>>,
  path: string,
  reading: Reading,
): Record<string, unknown> {
  const out: Record<string, unknown> = {};
  for (const { name, key, optional, node: field } of v1Fields(node)) {
    const at = path === '' ? key : `${path}.${key}`;
    const inner = Object.hasOwn(json, key) ? (json[key] ?? undefined) : undefined;
    const before = reading.missing.length;
    const value = interpretV1(field, inner, at, reading);
    if (value !== undefined) {
      out[name] = value;
    } else if (field.v1.open === true) {
      out[name] = 'UNKNOWN';
    } else if (!optional) {
      if (field.kind === 'word' && typeof inner === 'string') throw unknownWord(inner, at);
      if (field.v1.presence === true) out[name] = false;
      else if (field.v1.wrap === undefined && field.kind === 'list') out[name] = [];
      else if (field.v1.wrap === undefined && field.kind === 'map') out[name] = {};
      else if (reading.missing.length === before) reading.missing.push(at);
    }
  }
  return out;
}

function unknownWord(word: string, path: string): MeteError {
  return refusal(path, word, `Failed to find enum for '${word}'`, 'use a value listed in docs/reference/protocol.md');
}

function readList(item: Node, list: readonly unknown[], path: string, reading: Reading): unknown[] {
  const out: unknown[] = [];
  for (let i = 0; i < list.length; i++) {
    const value = interpretV1(item, list[i], `${path}[${i}]`, reading);
    if (value !== undefined) out.push(value);
  }
  return out;
}

function readMap(
  item: Node,
  json: Readonly<Record<string, unknown>>,
  path: string,
  reading: Reading,
): Record<string, unknown> {
  const out: Record<string, unknown> = {};
  for (const [key, inner] of Object.entries(json)) {
    if (FORBIDDEN_KEYS.has(key)) throw refusal(path, key, 'this name is reserved', 'use another name');
    const value = interpretV1(item, inner, `${path}.${key}`, reading);
    if (value !== undefined) out[key] = value;
  }
  return out;
}

/** The type of a JSON value, as named by Mesos. */
function kindOf(json: unknown): string {
  return Array.isArray(json) ? 'array' : typeof json;
}

function unexpected(json: unknown, path: string): MeteError {
  const field = path.slice(path.lastIndexOf('.') + 1).replace(/\[\d+\]$/, '');
  const reason = `Not expecting a JSON ${kindOf(json)} for field '${field}'`;
  return refusal(path, json, reason, 'see docs/reference/protocol.md');
}

function readObject(json: unknown, path: string): Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw unexpected(json, path);
  return json as Readonly<Record<string, unknown>>;
}

/** Converts nanoseconds to milliseconds; beyond 2^53 a double is exact only to the microsecond. */
function milliseconds(nanoseconds: number): number {
  const whole = Math.trunc(nanoseconds);
  return Number.isSafeInteger(whole) ? whole / 1e6 : Math.round(nanoseconds / 1e3) / 1e3;
}

function readDouble(json: unknown, path: string): number {
  if (json === 'Infinity' || json === '-Infinity') return Number(json);
  return readNumber(json, path);
}

const NUMBER = /^-?\d+(\.\d+)?([eE][+-]?\d+)?$/;

function readNumber(json: unknown, path: string): number {
  if (typeof json === 'number') return json;
  if (typeof json !== 'string') throw unexpected(json, path);
  if (NUMBER.test(json)) return Number(json);
  throw notParsed(json, path, 'number');
}

function readFlag(json: unknown, path: string): boolean {
  if (typeof json === 'boolean') return json;
  if (json === 'true' || json === 'false') return json === 'true';
  throw typeof json === 'string' ? notParsed(json, path, 'boolean') : unexpected(json, path);
}

function notParsed(json: string, path: string, kind: string): MeteError {
  const field = path.slice(path.lastIndexOf('.') + 1);
  const reason = `Failed to parse '${json}' as a JSON ${kind} for field '${field}'`;
  return refusal(path, json, reason, `give a JSON ${kind}`);
}

function readBytes(json: unknown, path: string): Uint8Array {
  if (typeof json !== 'string') throw unexpected(json, path);
  const read = fromBase64(json);
  if ('bytes' in read) return read.bytes;
  const field = path.slice(path.lastIndexOf('.') + 1);
  const reason = `Failed to base64 decode bytes field '${field}': Invalid character '${read.invalid}'`;
  throw refusal(path, json, reason, 'give standard base64');
}
