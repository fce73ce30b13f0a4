/**
 * Compiles schemas to printers of Mesos' v1 JSON: field names, their order, wrappers and defaults are in the code. This
 * is several times faster than walking the schema. The output equals the tree of v1/json.ts, with numbers in the format
 * of Mesos, and is ASCII only, so a text has as many bytes as characters. Values must match the schema.
 */
import { toBase64 } from './base64.js';
import { CACHE, runsOf, SERIAL, takeSlots } from '../schema/cached-fields.js';
import { makeFunctions } from '../schema/make-functions.js';
import type { Node } from '../schema/shape.js';
import { type ObjectNode, type V1Field, v1Fields } from './fields.js';

export type Print = (value: unknown) => string;

interface Parts {
  readonly functions: string[];
  readonly names: Map<Node, string>;
}

const HELPERS = 'function isEmpty(map) { for (const _ in map) return false; return true; }';

/** Part of a text: a constant, or an expression. */
type Piece = { readonly constant: string } | { readonly code: string };

const constant = (text: string): Piece => ({ constant: text });
const code = (expression: string): Piece => ({ code: expression });

/** Returns one printer for each node, in order. */
export function compilePrints(nodes: readonly Node[]): Print[] {
  const parts: Parts = { functions: [], names: new Map() };
  const printers = nodes.map((node) => `(v) => ${sum(wrapped(node, 'v', parts))}`);
  const source = `${HELPERS}\n${parts.functions.join('\n')}\nreturn [${printers.join(', ')}];`;
  return makeFunctions<Print>(source, { escape, double, wholeNanoseconds, toBase64, flat, CACHE, SERIAL });
}

/** The expression that concatenates pieces; adjacent constants are merged. */
function sum(pieces: readonly Piece[]): string {
  const terms: string[] = [];
  let text = '';
  for (const piece of pieces) {
    if ('constant' in piece) {
      text += piece.constant;
      continue;
    }
    if (text !== '') terms.push(JSON.stringify(text));
    text = '';
    terms.push(piece.code);
  }
  if (text !== '' || terms.length === 0) terms.push(JSON.stringify(text));
  return terms.join(' + ');
}

/** The text of a value, wrapped if the node has a wrapper. */
function wrapped(node: Node, v: string, parts: Parts): Piece[] {
  const { wrap } = node.v1;
  if (wrap === undefined) return bare(node, v, parts);
  const pieces = [constant(`{"${wrap}":`), ...bare(node, v, parts), constant('}')];
  if (node.kind === 'list') return [code(`(${v}.length === 0 ? '{}' : ${sum(pieces)})`)];
  return node.kind === 'map' ? [code(`(isEmpty(${v}) ? '{}' : ${sum(pieces)})`)] : pieces;
}

/** The text of `v` without a wrapper. */
function bare(node: Node, v: string, parts: Parts): Piece[] {
  switch (node.kind) {
    case 'text':
      return [constant('"'), code(`escape(${v})`), constant('"')];
    case 'word':
      return [constant('"'), code(v), constant('"')];
    case 'number':
      return [code(node.v1.nanoseconds === true ? `wholeNanoseconds(${v})` : `double(${v})`)];
    case 'integer':
      return [code(`String(${v})`)];
    case 'flag':
      return [node.v1.presence === true ? constant('{}') : code(`String(${v})`)];
    case 'bytes':
      return [constant('"'), code(`toBase64(${v})`), constant('"')];
    default:
      return [code(`${functionFor(node, parts)}(${v})`)];
  }
}

function functionFor(node: Node, parts: Parts): string {
  const before = parts.names.get(node);
  if (before !== undefined) return before;
  const name = `p${parts.names.size}`;
  parts.names.set(node, name);
  parts.functions.push(`function ${name}(v) {${body(node, parts)}}`);
  return name;
}

function body(node: Node, parts: Parts): string {
  switch (node.kind) {
    case 'object':
      return objectBody(node, parts);
    case 'list':
      return `
  let s = '[', x = null;
  if (v.length > 0) { x = v[0]; s += ${sum(wrapped(node.item, 'x', parts))}; }
  for (let i = 1; i < v.length; i++) { x = v[i]; s += ${sum([constant(','), ...wrapped(node.item, 'x', parts)])}; }
  return s + ']';
`;
    case 'map':
      return `
  let s = '';
  for (const k in v) {
    const x = v[k];
    s += (s === '' ? '"' : ',"') + escape(k) + ${sum([constant('":'), ...wrapped(node.value, 'x', parts)])};
  }
  return '{' + s + '}';
`;
    default:
      return ` return ${sum(bare(node, 'v', parts))}; `;
  }
}

function objectBody(node: ObjectNode, parts: Parts): string {
  const fields = v1Fields(node);
  const plain = `let s = '', x;\n  ${fieldLines(fields, 0, fields.length, parts).join('\n  ')}\n  return s;`;
  if (fields.every(({ caching }) => caching === undefined)) return `\n  ${plain}\n`;

  const cached = runsOf(fields).map((run) => cachedCode(fields, run, parts));
  return `\n  const c = v[CACHE];\n  if (c === undefined) { ${plain} }\n  let s = '', x;\n  ${cached.join('\n  ')}\n  return s;\n`;
}

/**
 * Statements that append a field or a run of fields to `s`, if possible from the cache `c` (cached-fields.ts).
 * REQUIRES: the first of `fields` is always printed, so that the commas do not depend on other runs.
 */
function cachedCode(fields: readonly V1Field[], run: readonly V1Field[], parts: Parts): string {
  const from = fields.indexOf(run[0]!);
  const plain = fieldLines(fields, from, from + run.length, parts).join(' ');
  const { name, caching } = run[0]!;
  if (caching === undefined) return plain;

  const print = `r${parts.functions.length}`;
  parts.functions.push(`function ${print}(v) { let s = '', x; ${plain} return flat(s); }`);
  if (caching === 'shared') return `s += c[${takeSlots()}] ??= ${print}(v);`;

  const last = `last${parts.functions.length}`;
  parts.functions.push(`const ${last} = { value: null, text: '' };`);
  if (caching === 'repeated') {
    return `if (v.${name} !== ${last}.value) { ${last}.text = ${print}(v); ${last}.value = v.${name}; } s += ${last}.text;`;
  }

  // Escaping the whole id would make V8 join its parts.
  const prefix = `if (c[0] !== ${last}.value) { ${last}.text = escape(c[0].text); ${last}.value = c[0]; }`;
  return `${prefix} ${plain.replace(`escape(v.${name})`, `${last}.text + v[SERIAL]`)}`;
}

/** Statements that append the fields from `from` to just before `to` to `s`, with the braces next to them. */
function fieldLines(fields: readonly V1Field[], from: number, to: number, parts: Parts): string[] {
  const lines: string[] = [];
  // Pieces of the next expression; fields that are always present share one.
  let pending: Piece[] = from === 0 ? [constant('{')] : [];
  // Whether a field is certain to precede, so that a comma is needed.
  let hasField = from > 0;
  const flush = (): void => {
    if (pending.length > 0) lines.push(`s += ${sum(pending)};`);
    pending = [];
  };
  fields.slice(from, to).forEach((field, i) => {
    const { name, prefix, node: inner } = field;
    if (!hasField && i > 0) flush();
    const comma = hasField ? constant(',') : i === 0 ? constant('') : code("(s.length === 1 ? '' : ',')");
    const when = conditionOf(field);
    if (when === null) {
      pending.push(comma, constant(prefix), ...wrapped(inner, valueOf(field), parts));
      hasField = true;
      return;
    }
    flush();
    const pieces = [comma, constant(prefix), ...wrapped(inner, 'x', parts)];
    lines.push(`x = v.${name}; if (${when}) s += ${sum(pieces)};`);
  });

  if (to === fields.length) pending.push(constant('}'));
  flush();
  return lines;
}

/** The value of a field that is always printed. */
function valueOf({ name, node }: V1Field): string {
  const fallback = node.v1.default;
  return fallback === undefined ? `v.${name}` : `(v.${name} === undefined ? ${JSON.stringify(fallback)} : v.${name})`;
}

/** The condition for printing a field with the value `x`; null: always. Empty unwrapped lists and maps are omitted. */
function conditionOf({ optional, node }: V1Field): string | null {
  const isThere = optional && node.v1.default === undefined ? ['x !== undefined'] : [];
  const conditions = [...isThere, ...fullness(node)];
  return conditions.length === 0 ? null : conditions.join(' && ');
}

function fullness(node: Node): string[] {
  if (node.v1.presence === true) return ['x === true'];
  if (node.v1.wrap !== undefined) return [];
  if (node.kind === 'list') return ['x.length > 0'];
  return node.kind === 'map' ? ['!isEmpty(x)'] : [];
}

/** Makes V8 join the parts of a concatenated text now. Otherwise it would walk them wherever the text is used. */
function flat(text: string): string {
  PLAIN.test(text);
  return text;
}

const PLAIN = /^[ !#-[\]-~]*$/;
const NOT_ASCII = /[\u007f-\uffff]/g;

/** Escapes a text for JSON, in ASCII. */
function escape(text: string): string {
  if (PLAIN.test(text)) return text;
  const quoted = JSON.stringify(text).replace(NOT_ASCII, (unit) => {
    return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
  return quoted.slice(1, -1);
}

/** Prints a double: the shortest digits that parse to the same value, always with a fraction or an exponent. */
function double(value: number): string {
  if (Number.isInteger(value) && value < 1e21 && value > -1e21) return Object.is(value, -0) ? '-0.0' : `${value}.0`;
  if (!Number.isFinite(value)) return `"${value}"`;
  const text = String(value);
  return text.includes('e') ? text.replace('e+', 'e') : text;
}

/** The largest duration in milliseconds whose nanoseconds fit into an int64: 292 years. Longer ones are clamped. */
const MAX_MS = 9_223_372_036_854;

export function withinInt64(ms: number): number {
  return Math.min(MAX_MS, Math.max(-MAX_MS, ms));
}

/**
 * Converts milliseconds to integer nanoseconds; beyond 2^53, where a double lacks the precision, to whole microseconds.
 */
export function wholeNanoseconds(given: number): string {
  const ms = withinInt64(given);
  const exact = Math.round(ms * 1e6);
  return Number.isSafeInteger(exact) ? String(exact + 0) : `${BigInt(Math.round(ms * 1e3))}000`;
}
