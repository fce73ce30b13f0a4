/**
 * The last moments of a master that is being stopped. It sends its frameworks nothing new, and tells the agents that
 * they may give their unacknowledged messages to the next master. It still performs the calls of frameworks: they are
 * answering the events that they already have, and some discard their unread events if a call fails.
 */
import type { MasterEffect, MasterEvent } from './events.js';
import { toAgent } from './send.js';
import type { MasterState } from './state.js';

export function beginStop(state: MasterState, effects: MasterEffect[]): void {
  state.isStopping = true;
  for (const agent of state.agents.values()) toAgent(agent, { type: 'MASTER_STOPPING' }, effects);
}

/** Whether a stopping master leaves this event to the next master. Agents and frameworks retry by themselves. */
export function isLeftToNextMaster({ links, stores }: MasterState, event: MasterEvent): boolean {
  if (event.type === 'RegistryStored') return stores.get(event.store)?.type === 'readmit';
  if (event.type === 'MessageReceived') return links.get(event.link)?.owner?.type !== 'framework';
  return event.type === 'TimerFired';
}
