/**
 * Finds the first fault of a value that does not match its schema: path of the field, value, reason and hint. It is
 * slow and simple; it runs only after a compiled validator has rejected the value, and must agree with it
 * (check-compiler.ts).
 */
import type { ErrorDetail } from '../../base/errors.js';
import { isPlainObject } from '../../base/fields.js';
import { FORBIDDEN_KEYS, type Node } from './shape.js';

const UNIDENTIFIED = 'its field';

/** Returns the first fault of a value; null if it is valid. `path` names the value in the error. */
export function findFault(node: Node, value: unknown, path: string): ErrorDetail | null {
  switch (node.kind) {
    case 'text':
      if (typeof value !== 'string') return fault(path, value, 'it is not a string', 'give a string');
      return value.length <= node.maxLength ? null : tooLong(path, value.length, node.maxLength, 'characters');
    case 'number':
      return numberFault(value, node.infinite, path);
    case 'integer':
      if (Number.isSafeInteger(value)) return null;
      if (Number.isInteger(value)) return fault(path, value, 'it is too large', 'give one between -2^53 and 2^53');
      return fault(path, value, 'it is not an integer', 'give an integer');
    case 'flag':
      if (typeof value === 'boolean') return null;
      return fault(path, value, 'it is neither true nor false', 'give true or false');
    case 'bytes':
      if (!(value instanceof Uint8Array)) return fault(path, value, 'it is not bytes', 'give bytes (a Uint8Array)');
      return value.length <= node.maxLength ? null : tooLong(path, value.length, node.maxLength, 'bytes');
    case 'word':
      if (node.words.includes(value as string)) return null;
      return fault(path, value, 'it is not a value of this enum', `use ${node.words.join(', ')}`);
    case 'list':
      return listFault(node, value, path);
    case 'map':
      return mapFault(node, value, path);
    case 'object':
      return objectFault(node, value, path);
  }
}

function fault(field: string, value: unknown, reason: string, hint: string): ErrorDetail {
  return { field: field === '' ? UNIDENTIFIED : field, value, reason, hint };
}

function tooLong(path: string, length: number, limit: number, unit: string): ErrorDetail {
  return fault(`${path}.length`, length, `it has more than ${limit} ${unit}`, 'send less data');
}

function numberFault(value: unknown, infinite: boolean, path: string): ErrorDetail | null {
  if (typeof value !== 'number' || Number.isNaN(value)) {
    return fault(path, value, 'it is not a number', 'give a number');
  }
  return infinite || Number.isFinite(value) ? null : fault(path, value, 'it is not finite', 'give a finite number');
}

function listFault(node: Node & { kind: 'list' }, value: unknown, path: string): ErrorDetail | null {
  if (!Array.isArray(value)) return fault(path, value, 'it is not a list', 'give a list');
  if (value.length > node.maxLength) return tooLong(path, value.length, node.maxLength, 'items');
  for (let i = 0; i < value.length; i++) {
    const found = findFault(node.item, value[i], `${path}[${i}]`);
    if (found !== null) return found;
  }
  return null;
}

function mapFault(node: Node & { kind: 'map' }, value: unknown, path: string): ErrorDetail | null {
  if (!isPlainObject(value)) return fault(path, value, 'it is not an object', 'give an object of values by name');
  const keys = Object.keys(value);
  if (keys.length > node.maxEntries) return tooLong(path, keys.length, node.maxEntries, 'entries');
  for (const key of keys) {
    if (key.length > node.maxKeyLength) return tooLong(`${path} name`, key.length, node.maxKeyLength, 'characters');
    if (FORBIDDEN_KEYS.has(key)) return fault(`${path} name`, key, 'this name is reserved', 'use another name');
    const found = findFault(node.value, value[key], `${path}[${JSON.stringify(key)}]`);
    if (found !== null) return found;
  }
  return null;
}

function objectFault(node: Node & { kind: 'object' }, value: unknown, path: string): ErrorDetail | null {
  if (!isPlainObject(value)) return fault(path, value, 'it is not an object', 'give an object');
  for (const field of node.fields) {
    const inner = value[field.name];
    if (inner === undefined && field.optional) continue;

    const at = path === '' ? field.name : `${path}.${field.name}`;
    if (inner === undefined) return fault(at, inner, 'it is missing', 'set it');
    const found = findFault(field.node, inner, at);
    if (found !== null) return found;
  }
  const names = node.fields.map((field) => field.name);
  const unknown = Object.keys(value).find((key) => value[key] !== undefined && !names.includes(key));
  if (unknown === undefined) return null;
  const known = names.length === 0 ? 'there are no fields here' : `the fields are ${names.join(', ')}`;
  return fault(path === '' ? unknown : `${path}.${unknown}`, value[unknown], 'unknown field', known);
}
