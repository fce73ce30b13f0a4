/**
 * Compiles schemas to validators. They are three times faster than closures and than TypeBox' own compiler, whose
 * closed objects list and compare the names of all fields. Error messages come from refusal.ts.
 *
 * Optional fields may be present with the value undefined.
 */
import { LazyFunctions } from './lazy-functions.js';
import { FORBIDDEN_KEYS, type Node } from './shape.js';

export type Check = (value: unknown) => boolean;

/** Up to this number of words are compared one by one; more are looked up in a set. */
const COMPARED_WORDS = 4;

/** Functions and data of the compiled code. */
interface Parts {
  readonly functions: LazyFunctions<Check>;
  readonly names: Map<Node, string>;
  readonly sets: ReadonlySet<string>[];
  readonly open: boolean;
}

/** Returns one validator for each node, in order. `open`: unknown fields are ignored. */
export function compileChecks(nodes: readonly Node[], { open = false } = {}): Check[] {
  const sets: Parts['sets'] = [];
  const functions = new LazyFunctions<Check>({ sets, forbidden: FORBIDDEN_KEYS }, HELPERS);
  const parts: Parts = { functions, names: new Map(), sets, open };
  return nodes.map((node) => functions.onDemand(() => functionFor(node, parts)));
}

/** `only` is the slow path for objects with undefined optional fields: it looks for unknown fields. */
const HELPERS = `
const plain = Object.prototype, proto = Object.getPrototypeOf, isArray = Array.isArray;
const isInteger = Number.isSafeInteger, isFinite = Number.isFinite;
function only(v, names) { for (const k in v) if (v[k] !== undefined && !names.has(k)) return false; return true; }`;

function functionFor(node: Node, parts: Parts): string {
  const before = parts.names.get(node);
  if (before !== undefined) return before;
  const name = `f${parts.names.size}`;
  parts.names.set(node, name);
  parts.functions.define(name, 'v', body(node, parts));
  return name;
}

function body(node: Node, parts: Parts): string {
  switch (node.kind) {
    case 'object': {
      const names = `sets[${parts.sets.push(new Set(node.fields.map((field) => field.name))) - 1}]`;
      const lines = node.fields.map(({ name, optional, node: field }) => {
        const test = `if (!(${expression(field, 'x', parts)})) return false;`;
        const read = `x = v.${name};`;
        return optional ? `${read} if (x !== undefined) { n++; ${test} }` : `${read} ${test}`;
      });
      const required = node.fields.filter((field) => !field.optional).length;
      const closed = `for (const k in v) n--;\n  return n === 0 || only(v, ${names});`;
      return `
  if (typeof v !== 'object' || v === null || proto(v) !== plain) return false;
  let n = ${required}, x;
  ${lines.join('\n  ')}
  ${parts.open ? 'return true;' : closed}
`;
    }
    case 'list':
      return `
  if (!isArray(v) || v.length > ${node.maxLength}) return false;
  for (let i = 0; i < v.length; i++) { const x = v[i]; if (!(${expression(node.item, 'x', parts)})) return false; }
  return true;
`;
    case 'map':
      return `
  if (typeof v !== 'object' || v === null || proto(v) !== plain) return false;
  let n = 0;
  for (const k in v) {
    const x = v[k];
    if (++n > ${node.maxEntries} || k.length > ${node.maxKeyLength} || forbidden.has(k)) return false;
    if (!(${expression(node.value, 'x', parts)})) return false;
  }
  return true;
`;
    default:
      return ` return ${expression(node, 'v', parts)}; `;
  }
}

/** An expression that is true if the variable `v` matches the node. */
function expression(node: Node, v: string, parts: Parts): string {
  switch (node.kind) {
    case 'text':
      return `typeof ${v} === 'string' && ${v}.length <= ${node.maxLength}`;
    case 'number':
      if (node.infinite) return `typeof ${v} === 'number' && ${v} === ${v}`;
      return `isFinite(${v})`;
    case 'integer':
      return `isInteger(${v})`;
    case 'flag':
      return `typeof ${v} === 'boolean'`;
    case 'bytes':
      return `${v} instanceof Uint8Array && ${v}.length <= ${node.maxLength}`;
    case 'word':
      if (node.words.length > COMPARED_WORDS) return `sets[${parts.sets.push(new Set(node.words)) - 1}].has(${v})`;
      return node.words.map((word) => `${v} === ${JSON.stringify(word)}`).join(' || ');
    default:
      return `${functionFor(node, parts)}(${v})`;
  }
}
