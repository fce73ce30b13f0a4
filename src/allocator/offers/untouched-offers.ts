/**
 * Offers that return as they were made: all that an agent had, and nothing changed since. Most declined offers do. The
 * columns of agents have all that is needed for them, and the engine, which remembers the grant, gets one short
 * operation.
 */
import type { Resources } from '../../resources/resources.js';
import { NodeState } from '../engine/opcodes.js';
import type { Declines } from '../filters/offer-filters.js';
import type { Client } from '../model.js';
import type { AllocatorState } from '../state.js';

const NONE = -1;

/** Whether an offer to the client on the agent with this number is untouched. */
export function isUntouched({ agents }: AllocatorState, index: number, client: Client, resources: unknown): boolean {
  if (agents.isAllGranted[index] !== 1 || agents.available[index] !== resources) return false;
  // A removed client, whose number another one may have, is not active.
  if (agents.grantee[index] !== client.index || agents.overcommitted[index] === 1) return false;
  return client.demand === null && client.node.state === NodeState.ACTIVE;
}

/** The number of the agent if the offer is untouched, otherwise -1. The slot of the agent has its client. */
export function untouchedAgent(
  state: AllocatorState,
  frameworkId: string | undefined,
  agentId: string | undefined,
  role: string | undefined,
  resources: Resources | undefined,
): number {
  const { agents } = state;
  const index = agents.indexOfOffered(agentId ?? '');
  if (index === NONE || agents.isAllGranted[index] === 0) return NONE;
  const client = agents.clients[agents.grantee[index]!]!;
  if (client.framework.id !== frameworkId || client.role.name !== role) return NONE;
  return isUntouched(state, index, client, resources) ? index : NONE;
}

/** Recovers an untouched offer whose slot has been emptied. `deadlineMs`: the end of its filter; 0: it has none. */
export function recoverUntouched(state: AllocatorState, index: number, client: Client, deadlineMs: number): void {
  const { agents, filters, generation } = state;
  const resources = agents.available[index]!;
  const refusal = deadlineMs > 0 ? filters.record(client, index, resources, deadlineMs, generation) : NONE;
  state.plan.touchAgent(index);
  state.program.recover(client.index, index, refusal);
}

/** As `recoverUntouched` for each offer, column by column. */
export function recoverAllUntouched(state: AllocatorState, declines: Declines, deadlineMs: number): void {
  const { count, agents, clients, refusals } = declines;
  const { filters, generation, plan, program } = state;
  if (deadlineMs > 0) filters.recordAll(declines, deadlineMs, generation);
  else refusals.fill(NONE, 0, count);
  for (let at = 0; at < count; at++) {
    plan.touchAgent(agents[at]!);
    program.recover(clients[at]!, agents[at]!, refusals[at]!);
  }
}
