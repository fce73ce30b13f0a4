/**
 * Validates whole messages. Objects are closed: unknown fields are rejected, so a misspelled field is never ignored
 * silently. Unknown fields of received messages are removed before (unknown-fields.ts).
 */
import { MeteError } from '../../base/errors.js';
import { type Check, compileChecks } from './check-compiler.js';
import { type Message, MESSAGES, type MessageType } from '../messages/messages.js';
import { findFault } from './refusal.js';
import { type Node, nodeOf } from './shape.js';

const TYPES = Object.keys(MESSAGES) as MessageType[];

/** Nodes by message type. */
export const MESSAGE_NODES: ReadonlyMap<string, Node> = new Map(TYPES.map((type) => [type, nodeOf(MESSAGES[type])]));

const checks: readonly Check[] = compileChecks(TYPES.map((type) => nodeOf(MESSAGES[type])));
const checkOf: ReadonlyMap<unknown, Check> = new Map(TYPES.map((type, i) => [type, checks[i]!]));

/**
 * Returns the value if it is a valid message. Throws MeteError: UNKNOWN_MESSAGE for an unknown type, INVALID_MESSAGE
 * with the path of the first invalid field.
 */
export function checkMessage(value: unknown): Message {
  const type = typeof value === 'object' && value !== null ? (value as { type?: unknown }).type : undefined;
  const check = checkOf.get(type);
  if (check === undefined) throw unknownType(type);
  if (check(value)) return value as Message;
  throw refusalOf(type as MessageType, value);
}

/** The error for a value that does not match its type. */
function refusalOf(type: MessageType, value: unknown): MeteError {
  const detail = findFault(nodeOf(MESSAGES[type]), value, type);
  if (detail !== null) return new MeteError('INVALID_MESSAGE', detail);
  const hint = 'this is a bug in mete: please report it';
  return new MeteError('INTERNAL', { field: type, value, reason: 'rejected without a reason', hint });
}

function unknownType(type: unknown): MeteError {
  const hint = 'use a message type listed in docs/reference/protocol.md; the sender may run a newer version';
  return new MeteError('UNKNOWN_MESSAGE', { field: 'type', value: type, reason: 'unknown message type', hint });
}
