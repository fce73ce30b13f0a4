/**
 * Explains requests that are pinned to one agent, for example by a persistent volume. `mete why` reports only on that
 * agent, since no other agent could run the task.
 */
import type { DemandState } from '../../../../allocator/model.js';
import type { AgentId } from '../../../../protocol/schema/schema.js';
import { lastInfoOf } from '../../agents/record.js';
import type { MasterState } from '../../state.js';
import { cutName } from './text.js';

export interface Home {
  readonly id: AgentId;
  readonly host: string;
  /** Why the agent is not registered; null if it is registered. */
  readonly absence: { readonly reason: string; readonly text: string } | null;
}

function absenceOf({ agents, recoveredAgents }: MasterState, id: AgentId, host: string): Home['absence'] {
  if (agents.has(id)) return null;

  const waits = `can run only on its agent ${host}, which`;
  if (recoveredAgents.has(id)) return { reason: 'awaited', text: `${waits} has not reregistered since the failover` };
  return { reason: 'unreachable', text: `${waits} is unreachable` };
}

/** The agent to which the request is pinned; null if the request is not pinned. */
export function homeOf(state: MasterState, request: DemandState | null): Home | null {
  if (request?.agentId === undefined) return null;

  const id = request.agentId as AgentId;
  const host = cutName(lastInfoOf(state, id)?.hostname ?? id);
  return { id, host, absence: absenceOf(state, id, host) };
}
