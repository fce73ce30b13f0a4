/**
 * Protobuf layouts of schemas, used for encoding and decoding. A layout combines a schema with a table of field
 * numbers. The schema defines the types; the table has the number of each field by its v1 name and, where the schema is
 * not sufficient, the integer type, the numbers of an enumeration, or the table of an unnamed object. A value that v1
 * wraps in an object is a message with the single field 1.
 */
import type { Type } from 'typebox';
import { MeteError } from '../../base/errors.js';
import { type Field, type Node, nodeOf } from '../schema/shape.js';
import { type ObjectNode, snakeCase, v1Fields } from '../v1/fields.js';

export type IntegerKind = 'int32' | 'uint32' | 'int64' | 'uint64';

/** Numbers by v1 field names, or by words. */
export interface Numbers {
  readonly [name: string]: Entry;
}
export type Entry = number | readonly [number: number, what: IntegerKind | Numbers];

/** The table of a named schema. */
export type SchemaNumbers = readonly [schema: Type.TSchema, numbers: Numbers];

export interface MessageLayout {
  readonly kind: 'message';
  /** Sorted by number. */
  readonly fields: readonly FieldLayout[];
  readonly byNumber: ReadonlyMap<number, FieldLayout>;
}

export interface WordLayout {
  readonly kind: 'word';
  readonly numberOf: ReadonlyMap<string, number>;
  readonly wordOf: ReadonlyMap<number, string>;
  /** The word for absent and unknown values; null: none. */
  readonly fallback: string | null;
}

/** The encoding of a value. */
export type ValueLayout =
  | { readonly kind: 'text' | 'flag' | 'bytes' | 'presence' | 'nanoseconds' }
  | { readonly kind: 'double'; readonly isClamped: boolean }
  | { readonly kind: 'integer'; readonly integer: IntegerKind; readonly isClamped: boolean }
  | WordLayout
  | MessageLayout
  /** A message with the value as its only field. */
  | { readonly kind: 'wrap'; readonly field: FieldLayout };

export interface FieldLayout {
  /** Our name. */
  readonly name: string;
  /** The name in Mesos. */
  readonly key: string;
  readonly number: number;
  /** A list is a repeated field; a map is a repeated message of key (1) and value (2). */
  readonly form: 'one' | 'list' | 'map';
  /** The value, or the item of a list or map. */
  readonly value: ValueLayout;
  readonly optional: boolean;
  /** Maximum number of items of a list. */
  readonly maxLength: number;
  readonly caching?: Field['caching'];
}

export interface Layouts {
  /** Returns the layout of an object; `own` is the table of an unnamed schema. Throws MeteError (INTERNAL). */
  layoutOf(node: ObjectNode, own?: Numbers): MessageLayout;
  /** Returns the layout of a field. */
  fieldOf(name: string, node: Node, number: number, own?: Numbers): FieldLayout;
}

/** Creates the layout of a message. Throws MeteError (INTERNAL) for duplicate numbers. */
export function messageOf(fields: readonly FieldLayout[], description: string): MessageLayout {
  const byNumber = new Map(fields.map((field) => [field.number, field]));
  if (byNumber.size < fields.length) throw unusable(description, 'two fields have one number');
  return { kind: 'message', fields: [...fields].sort((a, b) => a.number - b.number), byNumber };
}

/** Creates layouts from the tables of named schemas. */
export function createLayouts(tables: readonly SchemaNumbers[]): Layouts {
  const named = new Map<Node, Numbers>(tables.map(([schema, numbers]) => [nodeOf(schema), numbers]));
  /** The same schema can have different numbers in two messages. */
  const known = new Map<Node, Map<Numbers, MessageLayout>>();

  function layoutOf(node: ObjectNode, own?: Numbers): MessageLayout {
    const made = known.get(node) ?? new Map<Numbers, MessageLayout>();
    known.set(node, made);
    const numbers = named.get(node) ?? own ?? made.keys().next().value;
    const before = numbers === undefined ? undefined : made.get(numbers);
    if (before !== undefined) return before;
    if (numbers === undefined) throw unusable(node.description, 'it has no table of numbers');
    const fields = v1Fields(node).map(({ name, key, optional, node: field, caching }) => {
      const entry = Object.hasOwn(numbers, key) ? numbers[key] : undefined;
      if (entry === undefined) throw unusable(key, `it has no number in ${node.description}`);
      const [number, what] = typeof entry === 'number' ? [entry] : entry;
      const layout = fieldOf(name, field, number, what);
      const value = field.v1.open === true && layout.value.kind === 'word' ? opened(layout.value) : layout.value;
      return { ...layout, value, optional, caching };
    });
    const surplus = Object.keys(numbers).find((key) => !v1Fields(node).some((field) => field.key === key));
    if (surplus !== undefined) throw unusable(surplus, `it is no field of ${node.description}`);
    const whole = messageOf(fields, node.description);
    made.set(numbers, whole);
    return whole;
  }

  function fieldOf(name: string, node: Node, number: number, what?: IntegerKind | Numbers): FieldLayout {
    const base = { name, key: node.v1.name ?? snakeCase(name), number, optional: true, maxLength: 0 };
    if (node.v1.wrap !== undefined) return { ...base, form: 'one', value: valueOf(node, what) };
    if (node.kind === 'list') {
      return { ...base, form: 'list', value: valueOf(node.item, what), maxLength: node.maxLength };
    }
    if (node.kind === 'map') return { ...base, form: 'map', value: valueOf(node.value, what) };
    return { ...base, form: 'one', value: valueOf(node, what) };
  }

  function valueOf(node: Node, what?: IntegerKind | Numbers): ValueLayout {
    const { wrap } = node.v1;
    if (wrap !== undefined) return { kind: 'wrap', field: { ...fieldOf('', unwrapped(node), 1, what), key: wrap } };

    const isClamped = node.v1.clamped === true;
    switch (node.kind) {
      case 'text':
        return typeof what === 'object' ? wordsOf(what) : { kind: 'text' };
      case 'number':
        return node.v1.nanoseconds === true ? { kind: 'nanoseconds' } : { kind: 'double', isClamped };
      case 'integer':
        if (typeof what !== 'string') throw unusable(node.description, 'the kind of an integer is missing');
        return { kind: 'integer', integer: what, isClamped };
      case 'flag':
        return { kind: node.v1.presence === true ? 'presence' : 'flag' };
      case 'bytes':
        return { kind: 'bytes' };
      case 'word':
        return wordLayout(node, typeof what === 'object' ? what : named.get(node));
      case 'object':
        return layoutOf(node, typeof what === 'object' ? what : undefined);
      default:
        throw unusable(node.description, 'a list in a list has no form in protobuf');
    }
  }

  return { layoutOf, fieldOf };
}

function unwrapped(node: Node): Node {
  const { wrap: _wrap, ...v1 } = node.v1;
  return { ...node, v1 };
}

function wordLayout(node: Node & { readonly kind: 'word' }, numbers: Numbers | undefined): WordLayout {
  const words = numbers === undefined ? [] : Object.keys(numbers);
  const odd = [...node.words.filter((word) => !words.includes(word)), ...words.filter((w) => !node.words.includes(w))];
  if (numbers !== undefined && odd.length === 0) return wordsOf(numbers);
  throw unusable(odd.join(', '), `the words of "${node.description}" and their numbers differ`);
}

/** Maps words to numbers and back. */
export function wordsOf(numbers: Numbers): WordLayout {
  const entries = Object.entries(numbers as Readonly<Record<string, number>>);
  return {
    kind: 'word',
    numberOf: new Map(entries),
    wordOf: new Map(entries.map(([word, number]) => [number, word])),
    fallback: null,
  };
}

function opened(words: WordLayout): WordLayout {
  return { ...words, fallback: words.wordOf.get(0) ?? null };
}

function unusable(field: string, reason: string): MeteError {
  return new MeteError('INTERNAL', { field, value: undefined, reason, hint: 'add it to its table' });
}
