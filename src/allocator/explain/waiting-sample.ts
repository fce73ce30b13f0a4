/**
 * Estimates for metrics why many clients are not offered agents. Equivalent clients are evaluated as one group, and
 * only on an evenly spaced sample of agents. So the cost of the evaluation grows neither with the size of the cluster
 * nor with the number of clients.
 */
import { topLevelRole } from '../../resources/role-name.js';
import { quotaLoadOf } from './framework-fork.js';
import type { Client } from '../model.js';
import { isDefaultQuota } from '../roles/role-tree.js';
import type { AllocatorState } from '../state.js';
import { verdictsOf, type WaitVerdict } from './why.js';

const MAX_AGENTS = 100;
const MAX_GROUPS = 50;

/** A framework in one of its roles. */
export interface WaitingClient {
  readonly frameworkId: string;
  readonly role: string;
}

/** A group of equivalent clients, and the verdicts that apply to each of them. */
export interface WaitSample<C extends WaitingClient> {
  readonly clients: readonly C[];
  readonly verdicts: readonly WaitVerdict[];
}

/** Yields a sample for each group of equivalent clients. Clients beyond the first `MAX_GROUPS` groups get none. */
export function* sampleWaiting<C extends WaitingClient>(
  state: AllocatorState,
  clients: readonly C[],
  atMs: number,
): Generator<WaitSample<C> | null> {
  const stride = Math.ceil(state.agents.size / MAX_AGENTS);
  const sample = [...state.agents.values()].filter((_, at) => at % stride === 0);
  const groups = groupsOf(state, clients);
  let load = quotaLoadOf(state);
  for (const group of groups) {
    if (load !== null && load.encoding !== state.encoding) load = quotaLoadOf(state);
    const client = clientOf(state, group[0]!);
    if (client === undefined) continue;
    const agents = sample.filter((agent) => state.agents.get(agent.id) === agent);
    yield { clients: group, verdicts: verdictsOf(state, { clients: [client], agents, atMs, load }) };
  }
}

function clientOf(state: AllocatorState, { frameworkId, role }: WaitingClient): Client | undefined {
  return state.frameworks.get(frameworkId)?.clients.get(role);
}

function groupsOf<C extends WaitingClient>(state: AllocatorState, clients: readonly C[]): C[][] {
  const groups = new Map<string, C[]>();
  for (const one of clients) {
    const client = clientOf(state, one);
    if (client === undefined) continue;
    const key = traitsOf(state, client);
    const group = groups.get(key);
    if (group !== undefined) group.push(one);
    else if (groups.size < MAX_GROUPS) groups.set(key, [one]);
  }
  return [...groups.values()];
}

/**
 * Returns a key that is equal for clients that can be offered the same agents. A client with filters or stated demand
 * gets a key of its own, because these are rarely equal.
 */
function traitsOf({ clients, roleTree }: AllocatorState, client: Client): string {
  const { index, framework, role, demand } = client;
  if (clients.mayHaveFilters(client) || demand !== null) return String(index);
  const top = topLevelRole(role.name);
  const isPlain = isDefaultQuota(roleTree.quota(top)) && roleTree.reservationQuantities(top).size === 0;
  const minimum = framework.minimums.get(role.name)?.map((quantities) => [...quantities]);
  const { capabilities, constraintsSource } = framework;
  const own = isPlain ? role.name.includes('/') : role.name;
  return JSON.stringify([own, [...capabilities].sort(), minimum, constraintsSource]);
}
