/**
 * Why many clients are not offered agents, for metrics. Clients that differ in nothing that could matter are evaluated
 * together, and only some agents, evenly distributed. So the cost depends neither on the size of the cluster nor on the
 * number of clients.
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

/** Clients, and the verdicts that hold for each of them. */
export interface WaitSample<C extends WaitingClient> {
  readonly clients: readonly C[];
  readonly verdicts: readonly WaitVerdict[];
}

/**
 * Evaluates the groups of the first clients; the others have no sample. Yields null where the caller can pause, too.
 */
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

/** Everything that affects which agents a client can be offered. Offer filters and demands are rarely equal. */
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
