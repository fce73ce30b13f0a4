/**
 * Protocol versions, so that different releases work together during a rolling upgrade, or while an executor is
 * running. When a connection is opened, both sides announce their version (transport.ts); peers without an announcement
 * have the first. A sender omits what its peer does not support: fields, messages and words marked with a later version
 * (`since` and `NewerWords` in schema.ts). A receiver ignores unknown fields (unknown-fields.ts).
 *
 * `test/protocol/released` has the schemas of each release; a test compares them with the current ones at that version.
 */
import { FIRST_VERSION, LIMITS } from './schema/schema.js';
import { type Field, MAP_ENTRIES, type Node } from './schema/shape.js';

/** The current version: the last released one, plus 1 after the first change since that release. */
export const PROTOCOL_VERSION = 11;

/** Limits of a version. When a limit in schema.ts changes, add the released value to `FORMER_LIMITS`. */
export interface VersionLimits {
  readonly frameBytes: number;
  readonly textLength: number;
  readonly keyLength: number;
  readonly listLength: number;
  readonly byteLength: number;
  readonly mapEntries: number;
}

/** Former limits, by the last version that had them. */
const FORMER_LIMITS: ReadonlyMap<number, VersionLimits> = new Map([
  [
    1,
    {
      frameBytes: 16_777_216,
      textLength: 65_536,
      keyLength: 1024,
      listLength: 100_000,
      byteLength: 8_388_608,
      mapEntries: 10_000,
    },
  ],
]);

export function limitsAt(version: number): VersionLimits {
  const versions = [...FORMER_LIMITS.keys()].filter((last) => last >= version);
  return FORMER_LIMITS.get(Math.min(...versions)) ?? { ...LIMITS, mapEntries: MAP_ENTRIES };
}

/** The latest version that both sides support. */
export function commonVersion(announced: number | undefined): number {
  return Math.min(announced ?? PROTOCOL_VERSION, PROTOCOL_VERSION);
}

/** The version in the header of a peer; the first one if the header is missing or invalid. */
export function announcedVersion(header: string | string[] | undefined): number {
  const version = Number(header);
  return Number.isSafeInteger(version) && version > FIRST_VERSION ? version : FIRST_VERSION;
}

/** Converts nodes to a version: removes newer fields and words, and applies its limits. Equal nodes stay identical. */
export function nodesAt(version: number): (node: Node) => Node {
  const limits = limitsAt(version);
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
      case 'text':
        return { ...node, maxLength: Math.min(node.maxLength, limits.textLength) };
      case 'bytes':
        return { ...node, maxLength: Math.min(node.maxLength, limits.byteLength) };
      case 'word':
        return { ...node, words: node.words.filter((word) => (node.newer?.[word]?.since ?? 0) <= version) };
      case 'list': {
        // Long lists are only stored, and have their own limit.
        const isLong = node.maxLength > LIMITS.listLength;
        return { ...node, item: at(node.item), maxLength: isLong ? node.maxLength : limits.listLength };
      }
      case 'map': {
        const { keyLength, mapEntries } = limits;
        const maxKeyLength = Math.min(node.maxKeyLength, keyLength);
        return { ...node, value: at(node.value), maxKeyLength, maxEntries: Math.min(node.maxEntries, mapEntries) };
      }
      case 'object':
        return { ...node, fields: fieldsAt(node.fields) };
      default:
        return node;
    }
  };
  return at;
}
