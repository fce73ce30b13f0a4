/**
 * Priorities of clients within their role (docs/internals/allocator/demand.md). The priority of a client is that
 * of its first request with wanted tasks.
 *
 * Engines order the clients of a role by share. Clients with a lower priority get a rank, which is added to their share
 * and larger than any share. Without stated priorities all ranks are 0.
 */
import type { Client, DemandState, Gang, RoleClients } from '../model.js';
import type { AllocatorState } from '../state.js';

/**
 * The amount added to a share for each rank, which exceeds any dominant share. Because of rounding, shares that differ
 * by less than 10^-9 count as equal in ranks above 0.
 */
const RANK = 2 ** 20;

export function priorityOf({ demand }: { readonly demand: readonly DemandState[] | null }): number {
  return demand?.find(({ wanted }) => wanted > 0)?.priority ?? 0;
}

/** Updates the priority of a client after a change of its demand. */
export function updatePriority({ rerankedRoles }: AllocatorState, client: Client): void {
  const priority = priorityOf(client);
  if (client.priority === priority) return;
  client.priority = priority;
  rerankedRoles.add(client.role);
}

/** Recomputes the ranks in roles whose priorities have changed, and sends the changed ranks to the engine. */
export function sendRanks(state: AllocatorState): void {
  for (const role of state.rerankedRoles) {
    const levels = [...new Set([...role.clients].map(({ priority }) => priority))].sort((a, b) => b - a);
    role.hasPriorities = levels.some((level) => level !== 0);
    for (const client of role.clients) {
      const rank = levels.indexOf(client.priority);
      if (client.rank === rank) continue;
      client.rank = rank;
      sendRank(state, client);
    }
  }
  state.rerankedRoles.clear();
}

export function sendRank({ program }: AllocatorState, { node, rank }: Client): void {
  program.setNodeUsage(node.id, rank * RANK);
}

/** Removes the rank from a share that was read from the engine. */
export function withoutRank(share: number, { rank }: Client): number {
  return share - rank * RANK;
}

/** Sorts the gangs of each role by priority. Each role keeps the positions that its gangs have in the list. */
export function byPriority(gangs: readonly Gang[]): readonly Gang[] {
  if (gangs.every(({ client }) => client.priority === 0)) return gangs;
  const ofRole = new Map<RoleClients, Gang[]>();
  for (const gang of gangs) {
    const { role } = gang.client;
    ofRole.set(role, [...(ofRole.get(role) ?? []), gang]);
  }
  for (const list of ofRole.values()) list.sort((a, b) => b.client.priority - a.client.priority);
  return gangs.map(({ client }) => ofRole.get(client.role)!.shift()!);
}
