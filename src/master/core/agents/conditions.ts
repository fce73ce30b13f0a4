/** Agents that get work only if no other agent could run it: silent ones, and those with a nearly full disk. */
import type { Agent, MasterState, Offer } from '../state.js';

/** Whether the agent is connected, and neither an operator nor a drain keeps tasks from it. */
export function acceptsTasks({ deactivatedAgents }: MasterState, agent: Agent): boolean {
  return agent.link !== null && !deactivatedAgents.has(agent.id) && !(agent.rejectsTasks && agent.tasks.size > 0);
}

export function isOffered({ active, isLastResort }: Agent): boolean {
  return active || isLastResort;
}

/** Call it when an agent misses a ping, and when its disk or `acceptsTasks` changes. */
export function updateCondition(state: MasterState, agent: Agent): void {
  if (!state.settings.agentConditions) return;

  const isSilent = agent.pingTimeouts > 0;
  agent.isLastResort = agent.hasDiskPressure && acceptsTasks(state, agent);
  state.allocator.queue.setCondition(agent.id, { isSilent, isNearlyFull: agent.isLastResort });
}

export function endSilence(state: MasterState, agent: Agent): void {
  if (agent.pingTimeouts === 0) return;

  agent.pingTimeouts = 0;
  if (state.settings.agentConditions) state.allocator.steering.unskip(agent.id);
  updateCondition(state, agent);
}

export function forgetCondition({ allocator }: MasterState, { id }: Agent): void {
  allocator.queue.setCondition(id, { isSilent: false, isNearlyFull: false });
}

/**
 * Keeps a silent agent from a framework whose stated demand other agents could meet, and returns whether it has done
 * so. The filter ends after a ping interval, because the demand may change. Frameworks that state no demand choose
 * their agents themselves, so they get the offer, as in Mesos.
 */
export function skipIfSilent(
  { allocator, settings, nowMs }: MasterState,
  { framework, agent, role }: Pick<Offer, 'framework' | 'agent' | 'role'>,
): boolean {
  const frameworkId = framework.id;
  if (!allocator.queue.canDoWithout({ frameworkId, role }, agent.id)) return false;

  const { steering } = allocator;
  steering.skip(steering.clientOf(frameworkId, role), agent.id, agent.total, nowMs + settings.agentPingTimeoutMs);
  return true;
}
