/**
 * Rows of excluded agents: engines have one for each constraint, with a flag for each agent. They belong to the offer
 * constraints of clients and to the constraints of requests.
 */
import type { AgentRecord } from '../agents/agent-record.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

/** So many rows outlive their requests: the same constraints often return, and a new row evaluates every agent. */
const UNUSED_ROWS = 64;

/** Adds a row and returns its number. */
function addRow({ constraints }: AllocatorState, excludes: (agent: AgentRecord) => boolean): number {
  const number = constraints.ids.take();
  constraints.rows[number] = excludes;
  return number;
}

/** Sends the exclusions of all agents in a row. With `agentId`, it admits no other agent. */
function sendRow({ constraints, agents, program }: AllocatorState, number: number, agentId?: string): void {
  const excludes = constraints.rows[number]!;
  program.excludeAll(number);
  for (const agent of agentId === undefined ? agents.values() : [agents.get(agentId)]) {
    if (agent !== undefined && !excludes(agent)) program.setExcluded(number, agent.index, false);
  }
}

function dropRow({ constraints }: AllocatorState, number: number): void {
  constraints.rows[number] = undefined;
  constraints.ids.giveBack(number);
}

export function isExcluded(client: Client, agent: AgentRecord): boolean {
  return client.framework.constraints!.isAgentExcluded(client.role.name, agent);
}

/** The row of the client's offer constraints, which is sent if they have changed; -1 without constraints. */
export function sendClientRow(state: AllocatorState, client: Client): number {
  const { numbers } = state.constraints;
  const { framework, role } = client;
  if (framework.constraints?.roles.includes(role.name) !== true) {
    releaseClientRow(state, client);
    return -1;
  }

  const known = numbers.get(client);
  const source = JSON.stringify(framework.constraintsSource);
  const number = known?.number ?? addRow(state, (agent) => isExcluded(client, agent));
  numbers.set(client, { number, source });
  if (known?.source !== source) sendRow(state, number);
  return number;
}

export function releaseClientRow(state: AllocatorState, client: Client): void {
  const number = state.constraints.numbers.get(client)?.number;
  if (number === undefined) return;
  state.constraints.numbers.delete(client);
  dropRow(state, number);
}

/**
 * The row of a request; -1 if it admits all agents. `value` is the value of the attribute `near` that its gang has
 * chosen. Requests with equal constraints share a row.
 */
export function rowOfRequest(state: AllocatorState, request: RequestRecord, value: string): number {
  const { excludes, constraints, agentId, near } = request;
  if (excludes === null && near === undefined) return -1;
  const { shared } = state.constraints;
  const key = JSON.stringify([constraints ?? null, agentId ?? null, near ?? null, value]);
  if (state.constraints.keys.get(request) !== key) releaseRequestRow(state, request);
  let row = shared.get(key);
  if (row === undefined) {
    const isAway = (agent: AgentRecord): boolean => near !== undefined && attributeValue(agent, near) !== value;
    row = { number: addRow(state, (agent) => excludes?.(agent) === true || isAway(agent)), users: new Set() };
    shared.set(key, row);
    sendRow(state, row.number, agentId);
  }
  state.constraints.unused.delete(key);
  row.users.add(request);
  state.constraints.keys.set(request, key);
  return row.number;
}

export function releaseRequestRow(state: AllocatorState, request: RequestRecord): void {
  const { shared, keys, unused } = state.constraints;
  const key = keys.get(request);
  if (key === undefined) return;
  keys.delete(request);
  const row = shared.get(key)!;
  row.users.delete(request);
  if (row.users.size > 0) return;

  unused.add(key);
  for (const oldest of unused) {
    if (unused.size <= UNUSED_ROWS) return;
    dropRow(state, shared.get(oldest)!.number);
    shared.delete(oldest);
    unused.delete(oldest);
  }
}

/** The value of an agent's attribute as text; null if it has none. `hostname` is its host by default. */
export function attributeValue(agent: AgentRecord, name: string): string | null {
  const attribute = agent.attributes.find((one) => one.name === name);
  if (attribute === undefined) return name === 'hostname' ? agent.hostname : null;
  if (attribute.type === 'TEXT') return attribute.text;
  return attribute.type === 'SCALAR' ? String(attribute.value) : attribute.ranges.join();
}

/** Evaluates all constraints on an agent that is new or has new attributes. Engines need rows without gaps. */
export function sendConstraintsOn(state: AllocatorState, agent: AgentRecord): void {
  state.constraints.rows.forEach((excludes, number) => {
    state.program.setExcluded(number, agent.index, excludes?.(agent) ?? false);
  });
}
