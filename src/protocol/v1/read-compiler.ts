/**
 * Compiles schemas to readers of Mesos' v1 JSON: field names, wrappers and defaults are in the code. A reader returns
 * what read.ts returns for the same JSON. It keeps no paths, so for invalid JSON it only gives up, and read.ts words the
 * error.
 */
import { makeFunctions } from '../schema/make-functions.js';
import { FORBIDDEN_KEYS, type Node } from '../schema/shape.js';
import { type ObjectNode, type V1Field, v1Fields } from './fields.js';

type Container = Extract<Node, { readonly kind: 'object' | 'list' | 'map' }>;
export type ScalarNode = Exclude<Node, Container>;

/** Parses a value that is not null; undefined if it counts as unset. Throws if it is invalid or incomplete. */
export type Read = (json: unknown) => unknown;

/** Parses a scalar without its wrapper, in any form that Mesos accepts. Throws if it is invalid. */
type ReadScalar = (node: ScalarNode, json: unknown) => unknown;

interface Parts {
  readonly functions: string[];
  readonly names: Map<Node, string>;
  /** The nodes of the calls of `scalar`. */
  readonly nodes: Node[];
  readonly words: ReadonlyMap<string, string>[];
}

const HELPERS = `
const isArray = Array.isArray;
function fail() { throw new TypeError('invalid v1 JSON'); }
function object(v) { return typeof v === 'object' && !isArray(v) ? v : fail(); }
function text(v) { return typeof v === 'string' ? v : fail(); }`;

/** `scalar` gets the scalars that need a conversion, such as bytes, or numbers in texts. */
export function compileRead(node: Node, scalar: ReadScalar): Read {
  const parts: Parts = { functions: [], names: new Map(), nodes: [], words: [] };
  const reader = `(v) => ${wrapped(node, 'v', parts)}`;
  const source = `${HELPERS}\n${parts.functions.join('\n')}\nreturn [${reader}];`;
  const { nodes, words } = parts;
  return makeFunctions<Read>(source, { scalar, nodes, words, forbidden: FORBIDDEN_KEYS })[0]!;
}

/** An expression that parses the variable `v`, which is not null. It may overwrite the variable. */
function wrapped(node: Node, v: string, parts: Parts): string {
  const { wrap } = node.v1;
  if (wrap === undefined) return bare(node, v, parts);
  return `((${v} = object(${v}).${wrap}) == null ? ${emptyOf(node)} : ${bare(node, v, parts)})`;
}

/** The value of a list or map that is absent; other values must be present. */
function emptyOf({ kind }: Node): string {
  if (kind === 'list') return '[]';
  return kind === 'map' ? '{}' : 'fail()';
}

function bare(node: Node, v: string, parts: Parts): string {
  const converted = (): string => `scalar(nodes[${parts.nodes.push(node) - 1}], ${v})`;
  if (node.v1.clamped === true) return converted();

  switch (node.kind) {
    case 'text':
      return `text(${v})`;
    case 'word':
      // The schema's own string compares faster than the parsed one.
      return `words[${parts.words.push(new Map(node.words.map((word) => [word, word]))) - 1}].get(text(${v}))`;
    case 'number':
      return node.v1.nanoseconds === true ? converted() : `(typeof ${v} === 'number' ? ${v} : ${converted()})`;
    case 'integer':
      return `(typeof ${v} === 'number' ? Math.trunc(${v}) : ${converted()})`;
    case 'flag':
      return node.v1.presence === true ? converted() : `(typeof ${v} === 'boolean' ? ${v} : ${converted()})`;
    case 'bytes':
      return converted();
    default:
      return `${functionFor(node, parts)}(${v})`;
  }
}

function functionFor(node: Container, parts: Parts): string {
  const before = parts.names.get(node);
  if (before !== undefined) return before;

  const name = `j${parts.names.size}`;
  parts.names.set(node, name);
  parts.functions.push(`function ${name}(v) {${body(node, parts)}}`);
  return name;
}

function body(node: Container, parts: Parts): string {
  switch (node.kind) {
    case 'object':
      return objectBody(node, parts);
    case 'list':
      return `
  const items = isArray(v) ? v : [v], o = [];
  for (let i = 0; i < items.length; i++) {
    let x = items[i];
    if (${isSet(node.item, parts)}) o.push(x);
  }
  return o;
`;
    case 'map':
      return `
  const o = {};
  for (const k of Object.keys(object(v))) {
    if (forbidden.has(k)) fail();
    let x = v[k];
    if (${isSet(node.value, parts)}) o[k] = x;
  }
  return o;
`;
  }
}

/** A condition that replaces the variable `x` with its parsed value, and is true unless that counts as unset. */
function isSet(node: Node, parts: Parts): string {
  return `x != null && (x = ${wrapped(node, 'x', parts)}) !== undefined`;
}

function objectBody(node: ObjectNode, parts: Parts): string {
  const lines = v1Fields(node).map((field) => {
    const read = `x = v.${field.key}; if (${isSet(field.node, parts)}) o.${field.name} = x;`;
    return field.optional ? read : `${read} else o.${field.name} = ${defaultOf(field)};`;
  });
  return `\n  object(v);\n  const o = {};\n  let x;\n  ${lines.join('\n  ')}\n  return o;\n`;
}

/** The value of a required field that is unset. */
function defaultOf({ node }: V1Field): string {
  if (node.v1.presence === true) return 'false';
  if (node.v1.open === true) return '"UNKNOWN"';
  return node.v1.wrap === undefined ? emptyOf(node) : 'fail()';
}
