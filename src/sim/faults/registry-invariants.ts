/**
 * Invariants of the registry: whenever the leader has no pending write, its state equals the registry. Agents are
 * admitted and operator calls acknowledged only after the registry was stored.
 */
import type { MasterEffect } from '../../master/core/events.js';
import type { MasterState } from '../../master/core/state.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { Registry } from '../../protocol/stored/registry.js';

/** The differences; the leader must have no pending write. */
export function checkRegistry(state: MasterState, registry: Registry): string[] {
  if (!state.isRecovered || state.hasExited || state.stores.size > 0) return [];
  return [
    ...checkRegisteredAgents(state, registry),
    ...differ('weights', [...state.weights].map(String), [...registry.weights].map(String)),
    ...differ('quotas', [...state.quotas.values()].map(print), [...registry.quotas.values()].map(print)),
  ];
}

/** The differences in agents only. */
export function checkRegisteredAgents(state: MasterState, registry: Registry): string[] {
  if (!state.isRecovered || state.hasExited || state.stores.size > 0) return [];
  const admitted = new Set<AgentId>([...state.recoveredAgents.keys(), ...state.agents.keys()]);
  const drains = [...state.draining].map(([id, { info }]) => `${id} ${info.state}`);
  return [
    ...differ('admitted agents', admitted, registry.agents.keys()),
    ...differ('unreachable agents', state.unreachableAgents.keys(), registry.unreachable.keys()),
    ...differ('gone agents', state.goneAgents.keys(), registry.gone.keys()),
    ...differ('deactivated agents', state.deactivatedAgents, registry.deactivated),
    ...differ(
      'drained agents',
      drains,
      [...registry.draining].map(([id, { state: is }]) => `${id} ${is}`),
    ),
  ];
}

function print(value: unknown): string {
  return JSON.stringify(value);
}

function differ(what: string, inMaster: Iterable<string>, onDisk: Iterable<string>): string[] {
  const mine = [...inMaster].sort().join(', ');
  const stored = [...onDisk].sort().join(', ');
  return mine === stored ? [] : [`${what}: the master has ${mine || 'none'}, the disk ${stored || 'none'}`];
}

/** Agents that received an admission although the registry does not have them. */
export function checkAdmissions(effects: readonly { readonly type: string }[], registry: () => Registry): string[] {
  const faults: string[] = [];
  for (const effect of effects as readonly MasterEffect[]) {
    if (effect.type !== 'Send') continue;
    const { message } = effect;
    if (message.type !== 'AGENT_REGISTERED' && message.type !== 'AGENT_REREGISTERED') continue;
    if (!registry().agents.has(message.agentId)) faults.push(`${message.agentId} is admitted but not on disk`);
  }
  return faults;
}
