/** Shares of clients with open offers, of which only the part that tasks could use counts (scheduler/pass/open-offers.ts). */
import type { Quantities } from '../../resources/quantities.js';
import { topLevelRole } from '../../resources/role-name.js';
import type { Client } from '../model.js';
import type { TreeNode } from '../roles/sorter-tree.js';
import { countedPart, type OpenOffers, pathOf, sumsByClient } from '../scheduler/pass/open-offers.js';
import { dominantShare, heldByNode, weightOf } from '../scheduler/pass/shares.js';
import type { AllocatorState } from '../state.js';

/** The weight of a node on the path of a client. */
export function weightOnPath(state: AllocatorState, client: Client, node: TreeNode): number {
  return node === client.node ? 1 : weightOf(state, node);
}

/** The part of the cluster that weights and guarantees give each client if all of them want everything. */
function entitlements(state: AllocatorState, clients: readonly Client[]): number[] {
  const counted = new Set<TreeNode>();
  const weightsBelow = new Map<TreeNode | null, number>();
  for (const client of clients) {
    for (const node of pathOf(state, client)) {
      if (counted.has(node)) break;

      counted.add(node);
      weightsBelow.set(node.parent, (weightsBelow.get(node.parent) ?? 0) + weightOnPath(state, client, node));
    }
  }

  return clients.map((client) => {
    const parts = pathOf(state, client).map(
      (node) => weightOnPath(state, client, node) / weightsBelow.get(node.parent)!,
    );
    const guaranteed = dominantShare(state, state.roleTree.quota(topLevelRole(client.role.name)).guarantees);
    const ofTopRole = Math.max(guaranteed, parts.pop()!);
    return parts.reduce((product, part) => product * part, ofTopRole);
  });
}

/**
 * The part of the cluster that each holder lacks of its fair share; negative if it has more. If one of the others has
 * twice its entitlement, because some want less than theirs, then twice the entitlement is fair for the holders too.
 */
export function lackingShares(
  state: AllocatorState,
  holders: readonly Client[],
  others: readonly Client[],
  open: Iterable<OpenOffers>,
): number[] {
  const offered = sumsByClient(state, open);
  const clients = [...new Set([...holders, ...others])];
  const entitled = entitlements(state, clients);
  const shares = clients.map((client, at) => {
    const held = heldByNode(state, client.node);
    const own = offered.get(client);
    if (own === undefined) return dominantShare(state, held);

    // The others are about to return their offers.
    return dominantShare(state, at < holders.length ? countedPart(state, held, own) : without(held, own));
  });

  let level = 1;
  for (let at = holders.length; at < clients.length; at++) level = Math.max(level, shares[at]! / entitled[at]!);
  return holders.map((_, at) => level * entitled[at]! - shares[at]!);
}

function without(amounts: Quantities, part: Quantities): Quantities {
  return new Map([...amounts].map(([name, amount]) => [name, Math.max(0, amount - (part.get(name) ?? 0))]));
}

/** Calls `visit` while the sorters do not count the part of open offers that no task could use. */
export function withoutLeftovers(state: AllocatorState, open: Iterable<OpenOffers>, visit: () => void): void {
  const { encoding, program } = state;
  const noQuota = new Float64Array(encoding.kinds);
  const leftovers = [...sumsByClient(state, open)].map(([client, offered]) => {
    const held = heldByNode(state, client.node);
    return { client, vector: encoding.vector(without(held, countedPart(state, held, offered))) };
  });

  for (const { client, vector } of leftovers) program.hold(client.index, 0, -1, vector, noQuota);
  visit();
  for (const { client, vector } of leftovers) program.hold(client.index, 0, 1, vector, noQuota);
}
