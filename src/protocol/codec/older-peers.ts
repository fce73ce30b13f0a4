/**
 * Converts messages for peers with an older protocol version: unknown fields and words are removed or replaced, as
 * marked in the schemas. A message that such a peer cannot decode at all is not sent, and the sender gets the reason.
 */
import { MeteError } from '../../base/errors.js';
import { adapted } from './adapted.js';
import { type Check, compileChecks } from '../schema/check-compiler.js';
import { type Message, MESSAGES, type MessageType } from '../messages/messages.js';
import { findFault } from '../schema/refusal.js';
import { type Node, nodeOf, sinceOf } from '../schema/shape.js';
import { nodesAt, PROTOCOL_VERSION } from '../versions.js';

/** Schemas and checks of a protocol version. */
interface Dialect {
  readonly nodes: ReadonlyMap<MessageType, Node>;
  readonly checks: ReadonlyMap<MessageType, Check>;
  /** Messages that differ at most by newer fields. The encoder omits these, so the messages need no check. */
  readonly compatible: ReadonlySet<MessageType>;
}

const dialects = new Map<number, Dialect>();

/** The messages of a version; newer ones are missing. */
export function messageNodesAt(version: number): ReadonlyMap<MessageType, Node> {
  return dialectAt(version).nodes;
}

function dialectAt(version: number): Dialect {
  const before = dialects.get(version);
  if (before !== undefined) return before;
  const at = nodesAt(version);
  const types = (Object.keys(MESSAGES) as MessageType[]).filter((type) => sinceOf(MESSAGES[type]) <= version);
  const nodes = new Map(types.map((type) => [type, at(nodeOf(MESSAGES[type]))] as const));
  const checks = new Map(compileChecks([...nodes.values()], { open: true }).map((check, i) => [types[i]!, check]));
  const compatible = new Set(types.filter((type) => takesAllValues(nodes.get(type)!, nodeOf(MESSAGES[type]))));
  const dialect = { nodes, checks, compatible };
  dialects.set(version, dialect);
  return dialect;
}

/** Whether a node of an older version has all words of the current one, in the fields that it knows. */
function takesAllValues(older: Node, current: Node): boolean {
  switch (older.kind) {
    case 'word':
      return older.words.length === (current as typeof older).words.length;
    case 'list':
      return takesAllValues(older.item, (current as typeof older).item);
    case 'map':
      return takesAllValues(older.value, (current as typeof older).value);
    case 'object': {
      const fields = new Map((current as typeof older).fields.map(({ name, node }) => [name, node]));
      return older.fields.every(({ name, node }) => takesAllValues(node, fields.get(name)!));
    }
    default:
      return true;
  }
}

/** Whether a peer can decode these valid messages without a conversion. */
export function areReadableBy(version: number, messages: readonly Message[]): boolean {
  if (version >= PROTOCOL_VERSION) return true;

  const { checks, compatible } = dialectAt(version);
  return messages.every((message) => compatible.has(message.type) || checks.get(message.type)?.(message) === true);
}

/** Returns the messages that a peer can decode, in order; calls `onUnreadable` for the others. */
export function readableBy(
  version: number,
  messages: readonly Message[],
  onUnreadable: (message: Message, error: MeteError) => void,
): readonly Message[] {
  if (areReadableBy(version, messages)) return messages;

  const { nodes, checks } = dialectAt(version);
  return messages.flatMap((message) => {
    const node = nodes.get(message.type);
    const check = checks.get(message.type);
    const given = node === undefined ? undefined : adapted(node, message);
    if (check?.(given) === true) return [given as Message];
    onUnreadable(message, unreadable(message.type, node, given));
    return [];
  });
}

function unreadable(type: MessageType, node: Node | undefined, value: unknown): MeteError {
  const fault = node === undefined ? null : findFault(node, value, type);
  if (fault === null) {
    const reason = 'the receiver runs an older version of mete without this message';
    return new MeteError('UNKNOWN_MESSAGE', { field: 'message', value: type, reason, hint: 'upgrade the receiver' });
  }
  const reason = `${fault.reason} (the receiver runs an older version of mete)`;
  return new MeteError('INVALID_MESSAGE', { ...fault, reason, hint: `${fault.hint}, or upgrade the receiver` });
}
