/** What roles hold and consume, and what is free, as amounts by name. */
import type { Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { quotaLoadOf } from '../explain/framework-engine.js';
import type { AllocatorState } from '../state.js';

export interface QuotaAmounts {
  /** By top-level role. */
  readonly consumed: ReadonlyMap<string, Quantities>;
  /** Free resources that guarantees may need. */
  readonly headroom: Quantities;
}

function named(names: readonly string[], vector: Float64Array): Quantities {
  return new Map(names.flatMap((name, kind) => (vector[kind]! > 0 ? [[name, vector[kind]!] as const] : [])));
}

/** The part of held resources that counts towards a quota; reserved ones count even if they are free. */
export function governed(resources: Resources): Quantities {
  return resources.unreserved().nonRevocable().scalarQuantities();
}

/** Visits all agents. Null: no role has a quota. */
export function quotaAmountsOf(state: AllocatorState): QuotaAmounts | null {
  const counting = quotaLoadOf(state);
  let step = counting.next();
  while (step.done !== true) step = counting.next();
  if (step.value === null) return null;
  const { encoding, consumed, headroom } = step.value;
  const names = encoding.kindNames();
  return {
    consumed: new Map([...consumed].map(([role, vector]) => [role, named(names, vector)])),
    headroom: named(names, headroom),
  };
}

/** What the clients of each role hold, without the roles below it. */
export function heldByRoles({ program, encoding, roles, roleSorter }: AllocatorState): Map<string, Quantities> {
  program.flush();
  const names = encoding.kindNames();
  const row = new Float64Array(2 + encoding.kinds);
  return new Map([...roles.keys()].map((role) => {
    program.engine.readNode(roleSorter.leafOf(role).id, row);
    return [role, named(names, row.subarray(2))];
  }));
}
