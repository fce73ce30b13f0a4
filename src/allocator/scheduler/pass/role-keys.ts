/** Computes the sort key of a role under a custom sorter, including the tasks that the current pass has started. */
import { KeyArguments } from '../../engine/key-arguments.js';
import { checkedKey } from '../../roles/custom-sorter.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { countedPart } from './open-offers.js';
import { heldByNode } from './shares.js';

/**
 * Adds the resources of starting tasks to what a role holds, and returns the role's new sort key. `amounts[i]` is the
 * amount of the resource `kinds[i]`. The additions accumulate from call to call.
 */
export type RoleKey = (kinds: readonly number[], amounts: readonly number[]) => number;

/**
 * Returns a function that computes a role's sort key with the configured custom sorter; null if a built-in sorter is
 * used. `names` maps resource indexes to names.
 */
export function roleKeyOf(
  state: AllocatorState,
  names: readonly string[],
  node: TreeNode,
  weight: number,
): RoleKey | null {
  const key = checkedKey(state.settings.roleSorter);
  if (key === null) return null;

  const offered = state.scheduler.openOffers?.get(node);
  const all = heldByNode(state, node);
  const held = new Map(offered === undefined ? all : countedPart(state, all, offered));

  const totals = new Map(state.totals.amounts());
  for (const name of state.settings.fairSharingExcludedResourceNames) totals.delete(name);
  const counted = [...totals.keys()];
  const keyArguments = new KeyArguments(counted, [...totals.values()]);

  return (kinds, amounts) => {
    for (const [at, kind] of kinds.entries()) {
      const name = names[kind]!;
      held.set(name, (held.get(name) ?? 0) + amounts[at]!);
    }

    const allocation = counted.map((name) => held.get(name) ?? 0);
    return keyArguments.call(key, allocation, 0, weight);
  };
}
