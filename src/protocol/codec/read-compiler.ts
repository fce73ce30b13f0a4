/**
 * Compiles schemas to decoders, which validate the values: the counterpart of write-compiler.ts. Each schema has its
 * own code. Frequent combinations of optional fields get code of their own, too, which creates an object with all its
 * fields at once: fields that are added later take more time and memory.
 */
import { columnsSchema } from './columns.js';
import { FrameReader, type Read, type ReadSchema } from './frame-reader.js';
import { LazyFunctions } from '../schema/lazy-functions.js';
import { offerId, taskId } from '../schema/schema.js';
import { type Field, type Node, nodeOf } from '../schema/shape.js';

const OFFER_ID = nodeOf(offerId) as Node & { readonly kind: 'text' };
const UNCACHED: ReadonlySet<Node> = new Set([nodeOf(taskId), OFFER_ID]);

/** Receivers copy each uuid that they keep. */
const COLUMN_UUIDS = nodeOf(columnsSchema.properties.uuids);

/** An object schema; `first` has the type of a message. */
interface Schema {
  readonly first: string;
  readonly required: readonly Field[];
  readonly optional: readonly Field[];
}

interface Parts {
  readonly functions: LazyFunctions<Read>;
  readonly names: Map<Node, string>;
  readonly schemas: ReadSchema[];
  readonly sets: ReadonlySet<string>[];
  /** The positions of the words of each node in `sets`. */
  readonly setOf: Map<Node, number>;
  /** The words of all sets. */
  readonly words: Map<string, string>;
}

/** Returns one decoder for each body, in order, and the reader that they use. The type null: it is not a message. */
export function compileReads(bodies: readonly { readonly type: string | null; readonly node: Node }[]): {
  readonly reader: FrameReader;
  readonly reads: Read[];
} {
  const sets: Parts['sets'] = [];
  const functions = new LazyFunctions<Read>({ sets });
  const parts: Parts = { functions, names: new Map(), schemas: [], sets, setOf: new Map(), words: new Map() };
  const reads = bodies.map(({ type, node }) =>
    functions.onDemand(() => functionFor(node, parts, type === null ? '' : `type: '${type}', `)),
  );
  return { reader: new FrameReader(parts.schemas, parts.words), reads };
}

/** A decoder for objects with exactly these optional fields. */
function readerFor(schema: Schema, mask: number, parts: Parts): Read {
  const { first, required, optional } = schema;
  const present = [...required, ...optional.filter((_field, bit) => (mask & (1 << bit)) !== 0)];
  const values = present.map((field) => `${field.name}: ${fieldExpression(field, positionIn(schema, field), parts)}`);
  parts.functions.define(
    'exact',
    'r',
    `
  const k = r.slot, p = r.lasts[k], s = r.sizes[k]; let z, x;
  const v = { ${first}${values.join(', ')} };
  r.lasts[k] = v;
  return v;
`,
  );
  return parts.functions.get('exact');
}

function positionIn({ required, optional }: Schema, field: Field): number {
  return [...required, ...optional].indexOf(field);
}

function functionFor(node: Node, parts: Parts, first = ''): string {
  const before = parts.names.get(node);
  if (before !== undefined) return before;
  const name = `r${parts.names.size}`;
  parts.names.set(node, name);
  parts.functions.define(name, 'r', body(node, parts, first));
  return name;
}

function body(node: Node, parts: Parts, first: string): string {
  switch (node.kind) {
    case 'object':
      return objectBody(node.fields, parts, first);
    case 'list':
      return `
  const n = r.list(${node.maxLength}), v = new Array(n);
  ${node.item === OFFER_ID ? `if (r.slices(v, ${OFFER_ID.maxLength})) return v;` : ''}
  for (let i = 0; i < n; i++) v[i] = ${expression(node.item, parts)};
  return v;
`;
    case 'map':
      return ` return r.map(${node.maxKeyLength}, (r) => ${expression(node.value, parts)}); `;
    default:
      return ` return ${expression(node, parts)}; `;
  }
}

function objectBody(fields: readonly Field[], parts: Parts, first: string): string {
  const schema = {
    first,
    required: fields.filter((field) => !field.optional),
    optional: fields.filter((field) => field.optional),
  };
  const number = parts.schemas.length;
  parts.schemas.push({
    required: schema.required.map(({ name }) => name),
    optional: schema.optional.map(({ name }) => name),
    read: () => parts.functions.get(`s${number}`),
    readWith: (mask) => readerFor(schema, mask, parts),
  });
  const read = (field: Field): string => fieldExpression(field, positionIn(schema, field), parts);
  const musts = schema.required.map((field) => `${field.name}: ${read(field)}`);
  const mays = schema.optional.map((field, i) => `if (m & ${1 << i}) v.${field.name} = ${read(field)};`);
  const lines = [
    'const k = r.slot, m = r.masks[k], p = r.lasts[k], s = r.sizes[k]; let z, x;',
    `const v = { ${first}${musts.join(', ')} };`,
    ...mays,
    'r.lasts[k] = v;',
    'return v;',
  ];
  parts.functions.define(`s${number}`, 'r', ['', ...lines, ''].join('\n  '));
  return ` return r.object(${number})(r); `;
}

/** Decodes a field, or repeats its value in the last object with the same record id (`p`, with the sizes `s`). */
function fieldExpression({ name, node }: Field, position: number, parts: Parts): string {
  const full = expression(node, parts);
  switch (node.kind) {
    case 'text':
    case 'word':
      return `r.isRepeated() ? r.repeatedText(p.${name}) : ${full}`;
    case 'number':
      return `r.isRepeated() ? r.repeatedNumber(p.${name}) : ${full}`;
    case 'object':
    case 'list':
    case 'map': {
      const size = `s[${position}]`;
      const sized = `(z = r.size, x = ${full}, ${size} = r.size - z, x)`;
      return `r.isRepeated() ? r.repeatedValue(p.${name}, ${size}) : ${sized}`;
    }
    default:
      return full;
  }
}

/** The expression that decodes a value. */
function expression(node: Node, parts: Parts): string {
  switch (node.kind) {
    case 'text':
      return `r.text(${node.maxLength}, ${!UNCACHED.has(node)})`;
    case 'number':
      return node.infinite ? 'r.number()' : 'r.finite()';
    case 'integer':
      return 'r.integer()';
    case 'flag':
      return 'r.flag()';
    case 'bytes':
      return `r.binary(${node.maxLength}, ${node === COLUMN_UUIDS})`;
    case 'word': {
      const known = parts.setOf.get(node) ?? parts.sets.push(new Set(node.words)) - 1;
      parts.setOf.set(node, known);
      for (const word of node.words) parts.words.set(word, word);
      return `r.word(sets[${known}])`;
    }
    default:
      return `${functionFor(node, parts)}(r)`;
  }
}
