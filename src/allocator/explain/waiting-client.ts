/** What a framework waits for in a role, and where: for forecasts, which simulate the rest. */
import type { DemandState, FrameworkRecord } from '../model.js';
import { barsOf, isOfferable, lacksOf } from '../program/send.js';
import type { AllocatorState } from '../state.js';

export interface WaitingClientView {
  /** The requests that it has stated; null if it states nothing. */
  readonly demand: readonly DemandState[] | null;
  /** Whether it may be offered the agent, for one of these requests or in general, whatever is free there. */
  suits(agentId: string, request?: number): boolean;
}

export function viewWaitingClient(state: AllocatorState, framework: FrameworkRecord, role: string): WaitingClientView {
  const demand = framework.clients.get(role)?.demand ?? null;
  const lacks = lacksOf(framework, role);
  const { constraints } = framework;
  const isConstrained = constraints?.roles.includes(role) ?? false;
  return {
    demand,
    suits(agentId, request = -1) {
      const agent = state.agents.get(agentId);
      if (agent === undefined || !isOfferable(state, agent) || (barsOf(state, agent) & lacks) !== 0) return false;
      if (isConstrained && constraints!.isAgentExcluded(role, agent)) return false;
      return demand?.[request]?.excludes?.(agent) !== true;
    },
  };
}
