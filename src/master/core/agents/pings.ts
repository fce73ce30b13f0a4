/**
 * Health checks of agents by pings. An agent is unreachable after several consecutive pings without a response. Pings
 * continue after a disconnect, to detect agents that never reconnect.
 */
import type { MasterEffect } from '../events.js';
import { toAgent } from '../send.js';
import type { Agent, MasterState } from '../state.js';
import { endSilence } from './conditions.js';

function pingTimer(agent: Agent): string {
  return `ping/${agent.id}`;
}

export function isPingTimer(timer: string): boolean {
  return timer.startsWith('ping/');
}

/** How long an agent may leave pings unanswered before it counts as unreachable. */
export function totalPingTimeoutMs({ settings }: MasterState): number {
  return settings.agentPingTimeoutMs * settings.maxAgentPingTimeouts;
}

export function startPings(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  agent.pingTimeouts = 0;
  ping(state, agent, effects);
}

export function stopPings(agent: Agent, effects: MasterEffect[]): void {
  effects.push({ type: 'ClearTimer', timer: pingTimer(agent) });
}

export function sendPing(agent: Agent, effects: MasterEffect[]): void {
  agent.openPings++;
  toAgent(agent, { type: 'PING', connected: true }, effects);
}

/** Sends a ping and sets the timer for its response. */
export function ping(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  agent.pinged = true;
  sendPing(agent, effects);
  effects.push({ type: 'SetTimer', timer: pingTimer(agent), atMs: state.nowMs + state.settings.agentPingTimeoutMs });
}

/** Whether the agent is connected, but has missed its latest ping. */
export function missesPings({ link, pingTimeouts }: Agent): boolean {
  return link !== null && pingTimeouts > 0;
}

export function isOutOfContact(agent: Agent): boolean {
  return agent.link === null || missesPings(agent);
}

export function pong(state: MasterState, agent: Agent): void {
  endSilence(state, agent);
  agent.pinged = false;
  agent.openPings = Math.max(0, agent.openPings - 1);
}
