/**
 * Exclusion masks. For each set of constraints, the engine stores a mask with one flag per agent, which says whether
 * the constraints exclude that agent. Masks serve both the offer constraints of clients and the constraints of
 * requests.
 */
import type { AgentRecord } from '../agents/agent-record.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

/** How many unused masks are kept. The same constraints often return, and building a mask evaluates every agent. */
const UNUSED_MASKS = 64;

/** Adds a mask and returns its number. */
function addMask({ constraints }: AllocatorState, excludes: (agent: AgentRecord) => boolean): number {
  const number = constraints.ids.take();
  constraints.masks[number] = excludes;
  return number;
}

/** Sends a whole mask to the engine. With `agentId`, all other agents are excluded without being evaluated. */
function sendMask({ constraints, agents, program }: AllocatorState, number: number, agentId?: string): void {
  const excludes = constraints.masks[number]!;
  program.excludeAll(number);
  for (const agent of agentId === undefined ? agents.values() : [agents.get(agentId)]) {
    if (agent !== undefined && !excludes(agent)) program.setExcluded(number, agent.index, false);
  }
}

function dropMask({ constraints }: AllocatorState, number: number): void {
  constraints.masks[number] = undefined;
  constraints.ids.giveBack(number);
}

export function isExcluded(client: Client, agent: AgentRecord): boolean {
  return client.framework.constraints!.isAgentExcluded(client.role.name, agent);
}

/** Returns the mask of a client's offer constraints, or -1 if it has none. Sends the mask if they have changed. */
export function sendClientMask(state: AllocatorState, client: Client): number {
  const { numbers } = state.constraints;
  const { framework, role } = client;
  if (framework.constraints?.roles.includes(role.name) !== true) {
    releaseClientMask(state, client);
    return -1;
  }

  const known = numbers.get(client);
  const source = JSON.stringify(framework.constraintsSource);
  const number = known?.number ?? addMask(state, (agent) => isExcluded(client, agent));
  numbers.set(client, { number, source });
  if (known?.source !== source) sendMask(state, number);
  return number;
}

export function releaseClientMask(state: AllocatorState, client: Client): void {
  const number = state.constraints.numbers.get(client)?.number;
  if (number === undefined) return;
  state.constraints.numbers.delete(client);
  dropMask(state, number);
}

/**
 * Returns the mask of a request, or -1 if the request allows all agents. `value` is the value of the `near` attribute
 * that its gang has chosen. Requests with equal constraints share a mask.
 */
export function maskOfRequest(state: AllocatorState, request: RequestRecord, value: string): number {
  const { excludes, constraints, agentId, near } = request;
  if (excludes === null && near === undefined) return -1;
  const { shared } = state.constraints;
  const key = JSON.stringify([constraints ?? null, agentId ?? null, near ?? null, value]);
  if (state.constraints.keys.get(request) !== key) releaseRequestMask(state, request);
  let mask = shared.get(key);
  if (mask === undefined) {
    const isAway = (agent: AgentRecord): boolean => near !== undefined && attributeValue(agent, near) !== value;
    mask = { number: addMask(state, (agent) => excludes?.(agent) === true || isAway(agent)), users: new Set() };
    shared.set(key, mask);
    sendMask(state, mask.number, agentId);
  }
  state.constraints.unused.delete(key);
  mask.users.add(request);
  state.constraints.keys.set(request, key);
  return mask.number;
}

export function releaseRequestMask(state: AllocatorState, request: RequestRecord): void {
  const { shared, keys, unused } = state.constraints;
  const key = keys.get(request);
  if (key === undefined) return;
  keys.delete(request);
  const mask = shared.get(key)!;
  mask.users.delete(request);
  if (mask.users.size > 0) return;

  unused.add(key);
  for (const oldest of unused) {
    if (unused.size <= UNUSED_MASKS) return;
    dropMask(state, shared.get(oldest)!.number);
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
