/** Colors for the states of agents. */
import { agentState } from '../columns/agents.js';
import type { AgentJson } from '../../protocol/master-responses.js';

const TONES: Readonly<Record<string, string>> = { active: 'good', disconnected: 'bad' };

export function toneOf(agent: AgentJson): string {
  return TONES[agentState(agent)] ?? 'odd';
}
