/** The v1 JSON names of an object's fields, cached for each schema. */
import type { Field, Node } from '../schema/shape.js';

export interface V1Field {
  /** Our name. */
  readonly name: string;
  /** The name in v1 JSON. */
  readonly key: string;
  /** The printed key, with its colon. */
  readonly prefix: string;
  readonly optional: boolean;
  readonly node: Node;
  readonly caching: Field['caching'];
}

export type ObjectNode = Node & { readonly kind: 'object' };

const known = new WeakMap<ObjectNode, readonly V1Field[]>();

/** The fields of an object in v1 JSON. */
export function v1Fields(object: ObjectNode): readonly V1Field[] {
  const before = known.get(object);
  if (before !== undefined) return before;
  const fields = object.fields.map(({ name, optional, node, caching }) => {
    const key = node.v1.name ?? snakeCase(name);
    return { name, key, prefix: `${JSON.stringify(key)}:`, optional, node, caching };
  });
  known.set(object, fields);
  return fields;
}

/** `agentId` as `agent_id`. */
export function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
