/** A view of what a framework waits for in a role, and which agents suit it. Forecasts use it as their input. */
import { requestsOf } from '../demand/demand.js';
import type { DemandState, FrameworkRecord, RequestRecord } from '../model.js';
import { barsOf, isOfferable, lacksOf } from '../program/send.js';
import type { AllocatorState } from '../state.js';

export interface WaitingClientView {
  /** The framework's stated requests, or null if it states no demand. */
  readonly demand: readonly DemandState[] | null;
  /** Whether the framework may be offered the agent, in general or for one request. Free resources are ignored. */
  suits(agentId: string, request?: number): boolean;
}

export function viewWaitingClient(state: AllocatorState, framework: FrameworkRecord, role: string): WaitingClientView {
  const client = framework.clients.get(role);
  let demand: readonly RequestRecord[] | null | undefined;
  const requests = (): readonly RequestRecord[] | null => {
    return (demand ??= client === undefined ? null : requestsOf(state, client));
  };
  const lacks = lacksOf(framework, role);
  const { constraints } = framework;
  const isConstrained = constraints?.roles.includes(role) ?? false;
  return {
    get demand() {
      return requests();
    },
    suits(agentId, request = -1) {
      const agent = state.agents.get(agentId);
      if (agent === undefined || !isOfferable(state, agent) || (barsOf(state, agent) & lacks) !== 0) return false;
      if (isConstrained && constraints!.isAgentExcluded(role, agent)) return false;
      return request < 0 || requests()?.[request]?.excludes?.(agent) !== true;
    },
  };
}
