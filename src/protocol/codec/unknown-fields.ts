/**
 * Forward compatibility: objects of a newer version may have unknown fields. They are ignored; a sender adds only
 * fields without which the rest is still valid.
 */
import type { Node } from '../schema/shape.js';

/** Returns the value if all fields are known, otherwise a copy without the unknown ones. */
export function withoutUnknownFields(node: Node, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  switch (node.kind) {
    case 'object':
      return Object.getPrototypeOf(value) === Object.prototype ? knownFields(node, value) : value;
    case 'list':
      return Array.isArray(value)
        ? sameOr(
            value,
            value.map((item) => withoutUnknownFields(node.item, item)),
          )
        : value;
    case 'map': {
      if (Object.getPrototypeOf(value) !== Object.prototype) return value;
      const entries = Object.entries(value);
      const now = entries.map(([, item]) => withoutUnknownFields(node.value, item));
      return now.every((item, i) => item === entries[i]![1])
        ? value
        : Object.fromEntries(entries.map(([key], i) => [key, now[i]]));
    }
    default:
      return value;
  }
}

function sameOr(before: readonly unknown[], now: readonly unknown[]): readonly unknown[] {
  return now.every((item, i) => item === before[i]) ? before : now;
}

function knownFields(node: Node & { readonly kind: 'object' }, value: object): object {
  const known: Record<string, unknown> = {};
  let count = 0;
  let isSame = true;
  for (const { name, node: inner } of node.fields) {
    if (!Object.hasOwn(value, name)) continue;
    const before = (value as Record<string, unknown>)[name];
    known[name] = withoutUnknownFields(inner, before);
    isSame &&= known[name] === before;
    count++;
  }
  return isSame && count === Object.keys(value).length ? value : known;
}
