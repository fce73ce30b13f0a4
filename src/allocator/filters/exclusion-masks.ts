/**
 * Exclusion masks. For each set of constraints, the engine stores a mask with one flag per agent, which says whether
 * the constraints exclude that agent. Masks serve both the offer constraints of clients and the constraints of
 * requests. Equal constraints share a mask.
 */
import type { AgentRecord } from '../agents/agent-record.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState, MaskUser } from '../state.js';

/** How many unused masks are kept. The same constraints often return, and building a mask evaluates every agent. */
const UNUSED_MASKS = 64;

export function isExcluded(client: Client, agent: AgentRecord): boolean {
  return client.framework.constraints!.isAgentExcluded(client.role.name, agent);
}

/** Returns the mask of a client's offer constraints, or -1 if it has none. */
export function maskOfClient(state: AllocatorState, client: Client): number {
  const { constraints, constraintsSource } = client.framework;
  const role = client.role.name;
  if (constraints?.roles.includes(role) !== true) {
    releaseMask(state, client);
    return -1;
  }

  const source = (constraintsSource as { role_constraints: Record<string, unknown> }).role_constraints[role];
  return useMask(state, client, JSON.stringify(source), (agent) => constraints.isAgentExcluded(role, agent));
}

/**
 * Returns the mask of a request, or -1 if the request allows all agents. `value` is the value of the `near` attribute
 * that its gang has chosen.
 */
export function maskOfRequest(state: AllocatorState, request: RequestRecord, value: string): number {
  const { excludes, constraints, agentId, near } = request;
  if (excludes === null && near === undefined) return -1;

  const key = JSON.stringify([constraints ?? null, agentId ?? null, near ?? null, value]);
  const isAway = (agent: AgentRecord): boolean => near !== undefined && attributeValue(agent, near) !== value;
  return useMask(state, request, key, (agent) => excludes?.(agent) === true || isAway(agent), agentId);
}

/**
 * Returns the number of the mask with this key, and sends the mask if it is new. With `agentId`, all other agents are
 * excluded without being evaluated.
 */
function useMask(
  state: AllocatorState,
  user: MaskUser,
  key: string,
  excludes: (agent: AgentRecord) => boolean,
  agentId?: string,
): number {
  const { agents, constraints, program } = state;
  if (constraints.keys.get(user) !== key) releaseMask(state, user);

  let mask = constraints.shared.get(key);
  if (mask === undefined) {
    mask = { number: constraints.ids.take(), users: new Set() };
    constraints.shared.set(key, mask);
    constraints.masks[mask.number] = excludes;
    program.excludeAll(mask.number);
    for (const agent of agentId === undefined ? agents.values() : [agents.get(agentId)]) {
      if (agent !== undefined && !excludes(agent)) program.setExcluded(mask.number, agent.index, false);
    }
  }

  constraints.unused.delete(key);
  constraints.keys.set(user, key);
  mask.users.add(user);
  return mask.number;
}

export function releaseMask({ constraints }: AllocatorState, user: MaskUser): void {
  const { shared, keys, unused } = constraints;
  const key = keys.get(user);
  if (key === undefined) return;
  keys.delete(user);
  const { users } = shared.get(key)!;
  users.delete(user);
  if (users.size > 0) return;

  unused.add(key);
  for (const oldest of unused) {
    if (unused.size <= UNUSED_MASKS) return;
    const { number } = shared.get(oldest)!;
    constraints.masks[number] = undefined;
    constraints.ids.giveBack(number);
    shared.delete(oldest);
    unused.delete(oldest);
  }
}

/** Returns an agent's attribute as text, or null if it is missing. `hostname` defaults to the agent's hostname. */
export function attributeValue(agent: AgentRecord, name: string): string | null {
  const attribute = agent.attributes.find((one) => one.name === name);
  if (attribute === undefined) return name === 'hostname' ? agent.hostname : null;
  if (attribute.type === 'TEXT') return attribute.text;
  return attribute.type === 'SCALAR' ? String(attribute.value) : attribute.ranges.join();
}

/** Updates all masks for an agent that is new or has changed. Freed masks are included, as engines allow no gaps. */
export function sendConstraintsOn(state: AllocatorState, agent: AgentRecord): void {
  state.constraints.masks.forEach((excludes, number) => {
    state.program.setExcluded(number, agent.index, excludes?.(agent) ?? false);
  });
}
