/** Index of agents by address. Before an agent has an id, its hostname and port identify it. */
import type { AgentInfo } from '../../../protocol/messages/framework.js';
import type { Agent, MasterState } from '../state.js';

/** The agent's `hostname:port`; null if it reports no port. */
export function addressOf({ hostname, port }: AgentInfo): string | null {
  return port === undefined ? null : `${hostname}:${port}`;
}

export function indexAddress(state: MasterState, agent: Agent): void {
  const address = addressOf(agent.info);
  if (address !== null) state.agentsByAddress.set(address, agent);
}

export function removeAddress(state: MasterState, agent: Agent): void {
  const address = addressOf(agent.info);
  if (address !== null && state.agentsByAddress.get(address) === agent) state.agentsByAddress.delete(address);
}
