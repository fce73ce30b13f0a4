/**
 * Compiles schemas to msgpack encoders. Names and order of the fields are in the code, so each field is read once.
 * Required fields come first, then the present optional ones; undefined and unknown fields are omitted. Values must
 * match the schema.
 */
import { RUN_SLOTS } from './frame-runs.js';
import { FrameWriter } from './frame-writer.js';
import { CACHE, runsOf, SERIAL, takeSlots } from '../schema/cached-fields.js';
import { LazyFunctions } from '../schema/lazy-functions.js';
import type { Field, Node } from '../schema/shape.js';

export type Write = (writer: FrameWriter, value: unknown) => void;

/** Number of bits in a mask. */
const MAX_OPTIONAL = 31;

interface Parts {
  readonly functions: LazyFunctions<Write>;
  readonly names: Map<Node, string>;
  /** The slot of the first run of each object with cached fields. */
  readonly firstSlots: Map<readonly Field[], number>;
  /** The fields of each schema, by its number. */
  readonly schemas: { readonly required: readonly Field[]; readonly optional: readonly Field[] }[];
}

/** Returns one encoder for each node, in order, and the writer that they use. */
export function compileWrites(nodes: readonly Node[]): { readonly writer: FrameWriter; readonly writes: Write[] } {
  const parts: Parts = {
    functions: new LazyFunctions({ CACHE, SERIAL }),
    names: new Map(),
    firstSlots: new Map(),
    schemas: [],
  };
  const writes = nodes.map((node) => parts.functions.onDemand(() => functionFor(node, parts)));
  const writer = new FrameWriter((schema, mask) => {
    const { required, optional } = parts.schemas[schema]!;
    return [...required, ...optional.filter((_field, bit) => (mask & (1 << bit)) !== 0)].map((field) => field.name);
  });
  return { writer, writes };
}

function functionFor(node: Node, parts: Parts): string {
  const before = parts.names.get(node);
  if (before !== undefined) return before;
  const name = `w${parts.names.size}`;
  parts.names.set(node, name);
  parts.functions.define(name, 'w, v', body(node, parts));
  return name;
}

function body(node: Node, parts: Parts): string {
  switch (node.kind) {
    case 'object':
      return objectBody(node.fields, parts);
    case 'list':
      return listBody(node.item, parts);
    case 'map':
      return `
  const keys = Object.keys(v).filter((k) => v[k] !== undefined);
  w.map(keys.length);
  for (let i = 0; i < keys.length; i++) { const x = v[keys[i]]; w.text(keys[i]); ${statement(node.value, 'x', parts)} }
`;
    default:
      return ` ${statement(node, 'v', parts)} `;
  }
}

function listBody(item: Node, parts: Parts): string {
  const write = `for (let i = 0; i < v.length; i++) { const x = v[i]; ${statement(item, 'x', parts)} }`;
  const slot = item.kind === 'object' ? parts.firstSlots.get(item.fields) : undefined;
  const load = slot === undefined ? '' : `for (let i = 0; i < v.length; i++) w.fetchRuns(v[i][CACHE], ${slot});`;
  return `\n  w.list(v.length);\n  ${load}\n  ${write}\n`;
}

function objectBody(fields: readonly Field[], parts: Parts): string {
  const required = fields.filter((field) => !field.optional);
  const optional = fields.filter((field) => field.optional);
  if (optional.length > MAX_OPTIONAL) throw new RangeError(`more than ${MAX_OPTIONAL} optional fields`);
  const schema = parts.schemas.push({ required, optional }) - 1;
  const reads = optional.map(({ name }, i) => `const o${i} = v.${name}; if (o${i} !== undefined) m |= ${1 << i};`);
  const inOrder = [...required, ...optional];
  const write = (field: Field): string => {
    const position = inOrder.indexOf(field);
    if (!field.optional) return `{ const x = v.${field.name}; ${fieldStatement(field, position, 'x', parts)} }`;

    const v = `o${position - required.length}`;
    return `if (${v} !== undefined) { ${fieldStatement(field, position, v, parts)} }`;
  };

  const head = [`const named = w.object(${schema}, m), k = w.kind, p = k.last;`];
  if (fields.some(({ caching }) => caching !== undefined)) head.push('const c = named ? undefined : v[CACHE];');

  const writes = runsOf(inOrder).map((run) => cachedStatement(run[0]!, run.map(write).join(' '), fields, parts));
  return ['', 'let m = 0;', ...reads, ...head, ...writes, 'w.endObject(k, v);', ''].join('\n  ');
}

/** Takes a field, or the run that it begins, from the object's cache `c`. `plain` encodes it without a cache. */
function cachedStatement({ caching }: Field, plain: string, fields: readonly Field[], parts: Parts): string {
  if (caching === 'numbered') return `if (c === undefined) { ${plain} } else w.numbered(c[0], v[SERIAL]);`;
  if (caching !== 'shared') return plain;

  const slot = takeSlots(RUN_SLOTS);
  if (!parts.firstSlots.has(fields)) parts.firstSlots.set(fields, slot);

  return `if (c !== undefined && c[${slot}] === undefined) { w.beginRun(); ${plain} w.endRun(c, ${slot}); }
  if (c === undefined || !w.copyRun(c, ${slot})) { ${plain} }`;
}

/** Encodes a field, or repeats its value (`p`: the last object of the kind `k`). */
function fieldStatement({ name, node, caching }: Field, position: number, v: string, parts: Parts): string {
  const full = `if (named) w.text('${name}'); ${statement(node, v, parts)}`;

  // The size of a copied field is unknown, so the next object could not repeat it.
  if (caching === 'shared') return full;

  const isSame = `p !== null && ${v} === p.${name}`;
  switch (node.kind) {
    case 'text':
    case 'word':
    case 'number':
      return `if (!(${isSame} && w.repeatScalar(${v}))) { ${full} }`;
    case 'object':
    case 'list':
    case 'map': {
      const sizes = `k.sizes[${position}]`;
      return `if (!(${isSame} && w.repeat(${sizes}))) { const z = w.size; ${full} ${sizes} = w.size - z; }`;
    }
    default:
      return full;
  }
}

/** The statement that encodes the variable `v`. */
function statement(node: Node, v: string, parts: Parts): string {
  switch (node.kind) {
    case 'text':
    case 'word':
      return `w.text(${v});`;
    case 'number':
    case 'integer':
      return `w.number(${v});`;
    case 'flag':
      return `w.flag(${v});`;
    case 'bytes':
      return `w.bytes(${v});`;
    default:
      return `${functionFor(node, parts)}(w, ${v});`;
  }
}
