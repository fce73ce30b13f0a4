/**
 * Finds the protocol version that stored data needs. Releases reject stored records with unknown content, so stored
 * data names the first version that can read it, and older programs reject it by that number.
 */
import { type Check, compileChecks } from '../schema/check-compiler.js';
import { FIRST_VERSION } from '../schema/schema.js';
import type { Node } from '../schema/shape.js';
import { nodesAt, PROTOCOL_VERSION } from '../versions.js';

/** Creates a function that returns the first version, from `least` on, that can read a value of the node at `index`. */
export function versionFinder(nodes: readonly Node[]): (index: number, value: unknown, least?: number) => number {
  const checks = new Map<number, readonly Check[]>();
  const checksAt = (version: number): readonly Check[] => {
    const before = checks.get(version) ?? compileChecks(nodes.map(nodesAt(version)));
    checks.set(version, before);
    return before;
  };
  return (index, value, least = FIRST_VERSION) => {
    let version = least;
    while (version < PROTOCOL_VERSION && !checksAt(version)[index]!(value)) version++;
    return version;
  };
}
