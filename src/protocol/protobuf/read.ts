/**
 * Compiles layouts to protobuf decoders that work like Mesos': unknown fields and fields of another wire type are
 * skipped; an unknown word is unset, or the fallback of its enumeration; the last occurrence of a field wins, and
 * messages are merged; lists may be packed. Groups are rejected. The result has the shape of the schema, but required
 * fields and ranges must be validated afterwards. Nesting is limited by the schemas; list lengths and the number of
 * values have limits, so a small input cannot use much memory.
 */
import { makeFunctions } from '../schema/make-functions.js';
import { clampDouble, clampInteger } from '../v1/clamp.js';
import type { FieldLayout, MessageLayout, ValueLayout } from './layout.js';
import { ProtobufReader, Unreadable } from './protobuf-reader.js';
import { tagOf, wireType } from './write.js';

type Fields = Record<string, unknown>;

/** Decodes the fields up to `end`, and merges them into `into`: the earlier parts of the same message. */
type ReadFields = (reader: ProtobufReader, end: number, into: Fields) => Fields;

interface Parts {
  readonly functions: string[];
  readonly names: Map<object, string>;
  readonly words: ReadonlyMap<number, string>[];
}

const decoders = new WeakMap<MessageLayout, ReadFields>();

/** Decodes a message that fills all bytes. Throws Unreadable. */
export function readProtobuf(layout: MessageLayout, bytes: Uint8Array): Fields {
  let read = decoders.get(layout);
  if (read === undefined) decoders.set(layout, (read = compileRead(layout)));

  try {
    return read(new ProtobufReader(bytes), bytes.length, {});
  } catch (error) {
    // The library throws Error and RangeError for truncated data and invalid varints.
    if (error instanceof Unreadable || error instanceof TypeError || !(error instanceof Error)) throw error;
    throw new Unreadable(error.message, { cause: error });
  }
}

function compileRead(layout: MessageLayout): ReadFields {
  const parts: Parts = { functions: [], names: new Map(), words: [] };
  const name = functionFor(layout, parts, () => messageBody(layout, parts));
  const source = `${parts.functions.join('\n')}\nreturn [${name}];`;
  return makeFunctions<ReadFields>(source, { words: parts.words, Unreadable, clampDouble, clampInteger })[0]!;
}

/** The name of the function for a message, a wrapper or a map entry. Its parameter `o` is the value so far. */
function functionFor(key: object, parts: Parts, body: () => string): string {
  const before = parts.names.get(key);
  if (before !== undefined) return before;

  const name = `r${parts.names.size}`;
  parts.names.set(key, name);
  parts.functions.push(`function ${name}(r, end, o) {\n  const { values } = r;\n${body()}\n}`);
  return name;
}

function messageBody({ fields }: MessageLayout, parts: Parts): string {
  const cases = fields.flatMap((field) => casesOf(field, `o.${field.name}`, parts));
  const defaults = fields.flatMap((field) => {
    const value = field.optional ? null : defaultOf(field);
    return value === null ? [] : [`o.${field.name} ??= ${value};`];
  });
  return `r.count();\n${fieldLoop(cases, 'message')}\n${defaults.join('\n')}\nreturn o;`;
}

function wrapperBody(field: FieldLayout, parts: Parts): string {
  const loop = fieldLoop(casesOf(field, 'o', parts), 'message');
  if (field.form !== 'one') return `${loop}\nreturn o ?? ${defaultOf(field)};`;
  return `${loop}\nif (o === undefined) throw new Unreadable('a required value is missing');\nreturn o;`;
}

function entryBody(item: ValueLayout, parts: Parts): string {
  const cases = [
    `case ${tagOf(1, 2)}: key = values.string(); break;`,
    `case ${tagOf(2, wireType(item))}: value = ${valueOf(item, 'value', parts)}; break;`,
  ];
  const value = item.kind === 'message' ? 'value ?? {}' : 'value';
  return `r.count();\nlet key = '', value;\n${fieldLoop(cases, 'entry')}\nr.setEntry(o, key, ${value});`;
}

/** The value of a required field that is absent; null: none. */
function defaultOf({ form, value }: FieldLayout): string | null {
  if (form === 'list') return '[]';
  if (form === 'map') return '{}';
  if (value.kind === 'presence') return 'false';
  return value.kind === 'word' && value.fallback !== null ? JSON.stringify(value.fallback) : null;
}

function fieldLoop(cases: readonly string[], parent: string): string {
  return `
  while (values.pos < end) {
    const tag = values.uint32();
    switch (tag) {
      ${cases.join('\n      ')}
      default: r.skipField(tag);
    }
    if (values.pos > end) throw new Unreadable('a field is longer than its ${parent}');
  }`;
}

/** The cases that decode one occurrence of a field and merge it into `target`. */
function casesOf(field: FieldLayout, target: string, parts: Parts): string[] {
  const { form, number, value, maxLength } = field;
  if (form === 'map') {
    const entry = functionFor(field, parts, () => entryBody(value, parts));
    return [`case ${tagOf(number, 2)}: ${entry}(r, r.endOfValue(end), ${target} ??= {}); break;`];
  }

  const wire = wireType(value);
  if (form === 'one') {
    const read = `const x = ${valueOf(value, target, parts)};`;
    return [`case ${tagOf(number, wire)}: { ${read} if (x !== undefined) ${target} = x; break; }`];
  }

  const item = `r.addItem(${target} ??= [], ${valueOf(value, 'undefined', parts)}, ${maxLength});`;
  const single = `case ${tagOf(number, wire)}: ${item} break;`;
  if (wire === 2) return [single];

  const packed = `case ${tagOf(number, 2)}: {
        const until = r.endOfValue(end);
        ${target} ??= [];
        while (values.pos < until) ${item}
        if (values.pos > until) throw new Unreadable('a packed list is truncated');
        break;
      }`;
  return [single, packed];
}

/** An expression that decodes a value; undefined for an unknown word. `before`: the earlier part of a message. */
function valueOf(value: ValueLayout, before: string, parts: Parts): string {
  switch (value.kind) {
    case 'text':
      return 'values.string()';
    case 'bytes':
      return 'new Uint8Array(values.bytes())';
    case 'double':
      return value.isClamped ? 'clampDouble(values.double())' : 'values.double()';
    case 'flag':
      return 'values.bool()';
    case 'presence':
      return '(values.skipType(2), true)';
    case 'nanoseconds':
      return 'r.milliseconds()';
    case 'integer': {
      const integer = `r.toNumber(values.${value.integer}())`;
      return value.isClamped ? `clampInteger(${integer})` : integer;
    }
    case 'word': {
      const word = `words[${parts.words.push(value.wordOf) - 1}].get(values.int32())`;
      return value.fallback === null ? word : `(${word} ?? ${JSON.stringify(value.fallback)})`;
    }
    case 'message':
      return `${functionFor(value, parts, () => messageBody(value, parts))}(r, r.endOfValue(end), ${before} ?? {})`;
    case 'wrap':
      return `${wrapperFor(value, parts)}(r, r.endOfValue(end), ${before})`;
  }
}

/** Most wrappers are ids. They share one function, so that the JIT compiles it once. */
const TEXT_WRAPPER = {};

function wrapperFor(wrapper: ValueLayout & { readonly kind: 'wrap' }, parts: Parts): string {
  const { field } = wrapper;
  const isText = field.form === 'one' && field.value.kind === 'text';
  return functionFor(isText ? TEXT_WRAPPER : wrapper, parts, () => wrapperBody(field, parts));
}
