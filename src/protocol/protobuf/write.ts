/**
 * Compiles layouts to protobuf encoders. Fields are in the order of their numbers, and written last to first, as
 * protobuf-writer.ts requires. Undefined fields are omitted, and so are defaults: an absent field means the same.
 * Values must match the schema; a word without a number (in an open enumeration) is omitted.
 */
import { CACHE, runsOf, SERIAL, takeSlots } from '../schema/cached-fields.js';
import { makeFunctions } from '../schema/make-functions.js';
import { withinInt64 } from '../v1/print-compiler.js';
import type { FieldLayout, MessageLayout, ValueLayout } from './layout.js';
import { type Halves, ProtobufWriter } from './protobuf-writer.js';

/** Encodes a message, without its length; the bytes are never overwritten. */
export type WriteMessage = (value: unknown) => Uint8Array;

type WriteFields = (writer: ProtobufWriter, value: unknown) => void;

interface Parts {
  readonly functions: string[];
  readonly names: Map<MessageLayout, string>;
  readonly words: ReadonlyMap<string, number>[];
  readonly kept: ReadonlySet<MessageLayout>;
  /** Cached encodings by object identity, one cache for each field that uses them. */
  readonly caches: WeakMap<object, Uint8Array | null>[];
}

/** The shared writer: each message is finished before the next one begins. */
const writer = new ProtobufWriter();

/**
 * Returns one encoder for each layout, in order. Messages of the `kept` layouts, and lists of them, must be immutable:
 * their encoding is cached from the second use on.
 */
export function compileProtobufWrites(
  layouts: readonly MessageLayout[],
  kept: ReadonlySet<MessageLayout> = new Set(),
): WriteMessage[] {
  const parts: Parts = { functions: [], names: new Map(), words: [], kept, caches: [] };
  const names = layouts.map((layout) => functionFor(layout, parts));
  const source = `${parts.functions.join('\n')}\nreturn [${names.join(', ')}];`;
  const { words, caches } = parts;
  return makeFunctions<WriteFields>(source, { words, caches, nanoseconds, CACHE, SERIAL }).map((write) => (value) => {
    writer.begin();
    write(writer, value);
    return writer.finish();
  });
}

function functionFor(layout: MessageLayout, parts: Parts): string {
  const before = parts.names.get(layout);
  if (before !== undefined) return before;
  const name = `m${parts.names.size}`;
  parts.names.set(layout, name);

  const lines = runsOf(layout.fields.toReversed()).map((run) => cachedCode(run, parts));
  if (layout.fields.some(({ caching }) => caching !== undefined)) lines.unshift('const own = v[CACHE];');

  parts.functions.push(`function ${name}(w, v) {\n  let x, n;\n  ${lines.join('\n  ')}\n}`);
  return name;
}

/** Statements that write a field or a run of fields, if possible from the cache `own` (cached-fields.ts). */
function cachedCode(run: readonly FieldLayout[], parts: Parts): string {
  const { name, number, caching, value } = run[0]!;
  const plain = run.map((field) => `x = v.${field.name}; if (x !== undefined) { ${keptCode(field, parts)} }`).join(' ');

  if (caching === 'numbered' && value.kind === 'wrap') {
    const id = `w.numbered(own[0], v[SERIAL]); w.varint(${tagOf(value.field.number, 2)});`;
    return `if (own === undefined) { ${plain} } else ${within(number, 0, id)}`;
  }
  if (caching === 'repeated' && !isKept(run[0]!, parts)) {
    const last = `last${parts.functions.length}`;
    parts.functions.push(`const ${last} = { value: null, bytes: null };`);
    return `if (own !== undefined && v.${name} === ${last}.value) w.bytes(${last}.bytes);
    else { const from = w.written; ${plain} if (own !== undefined) { ${last}.value = x; ${last}.bytes = w.since(from); } }`;
  }
  if (caching !== 'shared') return plain;

  const cached = `own[${takeSlots()}]`;
  return `if (own !== undefined && ${cached} !== undefined) w.bytes(${cached});
    else { const from = w.written; ${plain} if (own !== undefined) ${cached} = w.since(from); }`;
}

function isKept({ value, form }: FieldLayout, { kept }: Parts): boolean {
  return value.kind === 'message' && form !== 'map' && kept.has(value);
}

/** Statements that write the field with the value `x`, or its cached encoding. */
function keptCode(field: FieldLayout, parts: Parts): string {
  const code = fieldCode(field, 'x', 0, parts);
  if (!isKept(field, parts)) return code;
  const cache = `caches[${parts.caches.push(new WeakMap()) - 1}]`;
  return `const c = ${cache}, b = c.get(x);
    if (b) w.bytes(b);
    else if (b === undefined) { c.set(x, null); ${code} }
    else { const p = w.written; ${code} c.set(x, w.since(p)); }`;
}

/** Statements that encode a field with the value of a variable. */
function fieldCode({ number, form, value }: FieldLayout, v: string, depth: number, parts: Parts): string {
  const item = `x${depth}`;
  const i = `i${depth}`;
  switch (form) {
    case 'one':
      return valueCode(number, value, v, depth, parts);
    case 'list': {
      const inner = valueCode(number, value, item, depth + 1, parts);
      return `for (let ${i} = ${v}.length - 1; ${i} >= 0; ${i}--) { const ${item} = ${v}[${i}]; ${inner} }`;
    }
    case 'map': {
      const keys = `k${depth}`;
      const key = `${keys}[${i}]`;
      const inner = valueCode(2, value, item, depth + 1, parts);
      const entry = within(number, depth, `if (${item} !== undefined) { ${inner} } w.text(${key}); w.varint(10);`);
      return `const ${keys} = Object.keys(${v});
        for (let ${i} = ${keys}.length - 1; ${i} >= 0; ${i}--) { const ${item} = ${v}[${key}]; ${entry} }`;
    }
  }
}

/** Wraps code with the length and the tag of a message field. */
function within(number: number, depth: number, code: string): string {
  const mark = `p${depth}`;
  return `{ const ${mark} = w.written; ${code} w.varint(w.written - ${mark}); w.varint(${tagOf(number, 2)}); }`;
}

function valueCode(number: number, value: ValueLayout, v: string, depth: number, parts: Parts): string {
  const tag = `w.varint(${tagOf(number, wireType(value))});`;
  switch (value.kind) {
    case 'text':
      return `w.text(${v}); ${tag}`;
    case 'bytes':
      return `w.bytes(${v}); w.varint(${v}.length); ${tag}`;
    case 'double':
      return `w.double(${v}); ${tag}`;
    case 'flag':
      return `w.varint(${v} ? 1 : 0); ${tag}`;
    case 'presence':
      return `if (${v} === true) { w.varint(0); ${tag} }`;
    case 'nanoseconds':
      return `n = nanoseconds(${v}); if (typeof n === 'number') w.integer(n); else w.halves(n); ${tag}`;
    case 'integer':
      return `w.integer(${v}); ${tag}`;
    case 'word':
      parts.words.push(value.numberOf);
      return `n = words[${parts.words.length - 1}].get(${v}); if (n !== undefined) { w.integer(n); ${tag} }`;
    case 'message':
      return within(number, depth, `${functionFor(value, parts)}(w, ${v});`);
    case 'wrap':
      return within(number, depth, fieldCode(value.field, v, depth + 1, parts));
  }
}

/** The wire type of a value: 0 varint, 1 eight bytes, 2 length-delimited. */
export function wireType({ kind }: ValueLayout): 0 | 1 | 2 {
  if (kind === 'double') return 1;
  return kind === 'flag' || kind === 'integer' || kind === 'nanoseconds' || kind === 'word' ? 0 : 2;
}

export function tagOf(number: number, wire: number): number {
  return ((number << 3) | wire) >>> 0;
}

/**
 * Converts milliseconds to integer nanoseconds; beyond 2^53, where a double lacks the precision, to whole microseconds.
 */
function nanoseconds(given: number): number | Halves {
  const ms = withinInt64(given);
  const exact = Math.round(ms * 1e6);
  if (Number.isSafeInteger(exact)) return exact;
  const whole = BigInt(Math.round(ms * 1e3)) * 1000n;
  const low = Number(BigInt.asIntN(32, whole));
  return { low, high: Number(BigInt.asIntN(32, whole >> 32n)) };
}
