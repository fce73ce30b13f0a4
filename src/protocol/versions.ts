/**
 * Protocol versions, so that this release and the last one work together during a rolling upgrade, or while an executor
 * is running. When a connection is opened, both sides announce their version (transport.ts), and refuse an older peer
 * than that. A sender omits what its peer does not support: fields, messages and words marked with a later version
 * (`since` and `NewerWords` in schema.ts). A receiver ignores unknown fields (unknown-fields.ts).
 *
 * `test/protocol/released` has the schemas of the last release; a test compares them with the current ones.
 */
import { OLDEST_VERSION } from './schema/schema.js';
import type { Field, Node } from './schema/shape.js';

/** The current version: the last released one, plus 1 after the first change since that release. */
export const PROTOCOL_VERSION = 11;

/** Releases 0.2.0, 0.3.0 and so on each have the next protocol version. The four before call themselves 0.1.0. */
function releaseAt(version: number): string {
  return `0.${Math.max(1, version - 3)}.0`;
}

/** Why a peer with this version is refused, and what to do; null if it is not. Clients show only 200 characters. */
export function versionRefusal(version: number): string | null {
  if (version >= OLDEST_VERSION) return null;

  const peer = version === 0 ? 'a peer without a protocol version' : `mete ${releaseAt(version)} (protocol ${version})`;
  const own = `mete ${releaseAt(PROTOCOL_VERSION)} (protocol ${PROTOCOL_VERSION})`;
  return `${peer} is too old for ${own}: upgrade all processes to ${releaseAt(OLDEST_VERSION)} first`;
}

/** The latest version that both sides support. */
export function commonVersion(announced: number | undefined): number {
  return Math.min(announced ?? PROTOCOL_VERSION, PROTOCOL_VERSION);
}

/** The version in the header of a peer; 0 if the header is missing or invalid. */
export function announcedVersion(header: string | string[] | undefined): number {
  const version = Number(header);
  return Number.isSafeInteger(version) && version > 0 ? version : 0;
}

/** Converts nodes to a version: removes newer fields and words. Equal nodes stay identical. */
export function nodesAt(version: number): (node: Node) => Node {
  const made = new Map<Node, Node>();
  const fieldsAt = (fields: readonly Field[]): Field[] => {
    return fields.filter(({ since }) => since <= version).map((field) => ({ ...field, node: at(field.node) }));
  };
  const at = (node: Node): Node => {
    const before = made.get(node);
    if (before !== undefined) return before;
    const now = convert(node);
    made.set(node, now);
    return now;
  };
  const convert = (node: Node): Node => {
    switch (node.kind) {
      case 'word':
        return { ...node, words: node.words.filter((word) => (node.newer?.[word]?.since ?? 0) <= version) };
      case 'list':
        return { ...node, item: at(node.item) };
      case 'map':
        return { ...node, value: at(node.value) };
      case 'object':
        return { ...node, fields: fieldsAt(node.fields) };
      default:
        return node;
    }
  };
  return at;
}
