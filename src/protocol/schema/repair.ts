/**
 * Repairs a message that does not match its schema, without losing important data: invalid optional fields and list
 * items are removed, long texts are cut. A terminal status must arrive even if an executor of another version uses an
 * unknown reason.
 */
import type { InvalidMessage } from '../codec/codec.js';
import type { Message } from '../messages/messages.js';
import { findFault } from './refusal.js';
import type { Node } from './shape.js';
import { MESSAGE_NODES } from './validate.js';

/** Returns the message with its valid parts; null if a required field is invalid. */
export function repairMessage({ messageType, value }: InvalidMessage): Message | null {
  const node = MESSAGE_NODES.get(messageType)!;
  const repaired = repair(node, value);
  return repaired === undefined || findFault(node, repaired, '') !== null ? null : (repaired as Message);
}

/** Returns the valid parts of a value; undefined if there are none. */
function repair(node: Node, value: unknown): unknown {
  if (findFault(node, value, '') === null) return value;
  switch (node.kind) {
    case 'text':
      return typeof value === 'string' ? value.slice(0, node.maxLength) : undefined;
    case 'list':
      if (!Array.isArray(value)) return undefined;
      return value
        .slice(0, node.maxLength)
        .map((item) => repair(node.item, item))
        .filter((item) => item !== undefined);
    case 'object': {
      if (typeof value !== 'object' || value === null) return undefined;
      const fields: Record<string, unknown> = {};
      for (const { name, node: field } of node.fields) {
        const inner = (value as Readonly<Record<string, unknown>>)[name];
        const repaired = inner === undefined ? undefined : repair(field, inner);
        if (repaired !== undefined) fields[name] = repaired;
      }
      return fields;
    }
    default:
      return undefined;
  }
}
