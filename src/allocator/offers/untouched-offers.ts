/**
 * Offers that return as they were made: all that an agent had, and nothing changed since. Most declined offers do. The
 * columns of agents have all that is needed for them, and the engine, which remembers the grant, gets one short
 * operation.
 */
import type { Resources } from '../../resources/resources.js';
import { NodeState } from '../engine/opcodes.js';
import type { Client } from '../model.js';
import type { AllocatorState } from '../state.js';

const NONE = -1;

/** The number of the agent if the offer is untouched, otherwise -1. The slot of the agent has its client. */
export function untouchedAgent(
  state: AllocatorState,
  frameworkId: string | undefined,
  agentId: string | undefined,
  role: string | undefined,
  resources: Resources | undefined,
): number {
  const { agentColumns: columns } = state;
  // Offers usually return in the order in which they were made.
  let index = columns.offeredNext[columns.lastReturned] ?? NONE;
  if (columns.ids[index] !== agentId) index = state.agents.get(agentId!)?.index ?? NONE;
  if (index === NONE) return NONE;
  columns.lastReturned = index;
  if (columns.isAllGranted[index] === 0 || columns.available[index] !== resources) return NONE;
  const client = state.clientsByIndex[columns.grantee[index]!]!;
  if (client.framework.id !== frameworkId || client.role.name !== role) return NONE;
  if (columns.overcommitted[index] === 1 || client.demand !== null) return NONE;
  return client.node.state === NodeState.ACTIVE ? index : NONE;
}

/** Recovers an untouched offer whose slot has been emptied. `deadlineMs`: the end of its filter; 0: it has none. */
export function recoverUntouched(state: AllocatorState, index: number, client: Client, deadlineMs: number): void {
  const { agentColumns, agentsByIndex, filters, generation, program } = state;
  let refusal = NONE;
  if (deadlineMs > 0) {
    const resources = agentColumns.available[index]!;
    refusal = filters.find(index, resources);
    if (refusal === NONE) refusal = filters.addRefusal(agentsByIndex[index]!, resources);
    if (!filters.addFilter(refusal, client, deadlineMs, generation)) refusal = NONE;
  }
  state.plan.touchAgent(index);
  program.recover(client.index, index, refusal);
}
