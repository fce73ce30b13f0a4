/** What roles hold and consume, as amounts by name. */
import type { Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { quotaLoadOf } from '../explain/framework-fork.js';
import type { AllocatorState } from '../state.js';

function named(names: readonly string[], vector: Float64Array): Quantities {
  return new Map(names.flatMap((name, kind) => (vector[kind]! > 0 ? [[name, vector[kind]!] as const] : [])));
}

/** The part of held resources that counts towards a quota; reserved ones count even if they are free. */
export function governed(resources: Resources): Quantities {
  return resources.unreserved().nonRevocable().scalarQuantities();
}

/** The quota consumption of the top-level roles; empty without quotas. */
export function consumedByRoles(state: AllocatorState): Map<string, Quantities> {
  const names = state.encoding.kindNames();
  return new Map([...(quotaLoadOf(state)?.consumed ?? [])].map(([role, vector]) => [role, named(names, vector)]));
}

/** What the clients of each role hold, without the roles below it. */
export function heldByRoles({ program, encoding, roles, roleSorter }: AllocatorState): Map<string, Quantities> {
  program.flush();
  const names = encoding.kindNames();
  const nodeValues = new Float64Array(2 + encoding.kinds);
  return new Map(
    [...roles.keys()].map((role) => {
      program.engine.readNode(roleSorter.leafOf(role).id, nodeValues);
      return [role, named(names, nodeValues.subarray(2))];
    }),
  );
}
