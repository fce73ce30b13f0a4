/**
 * What the silence of agents means for the counts of a job. An agent is silent from its first missed ping, and lost
 * after the ping timeout. docs/internals/agent-identity.md lists every wait for such an agent, and what ends it.
 */
import type { AgentId } from '../../protocol/schema/schema.js';
import type { ControllerEffects } from './events.js';
import { type ControllerState, homeOf, type Instance, type Job, wantedCount } from './state.js';

/** Whether an agent is unreachable or removed, or has not found this leader within the ping timeout. */
export function isAgentLost({ agents }: ControllerState, agentId: AgentId): boolean {
  return agents !== null && (agents.get(agentId)?.isLost ?? true);
}

/** The list of agents is polled, so a status may be newer than it. */
export function requestAgentList(state: ControllerState, effects: ControllerEffects): void {
  if (state.isListRequested) return;

  state.isListRequested = true;
  effects.push({ type: 'ListAgents' });
}

/** The health of an instance on a silent agent is unknown, although load balancers may still list it. */
export function isKnownHealthy({ agents }: ControllerState, { phase, task }: Instance): boolean {
  return phase === 'running' && task.isHealthy && agents?.get(task.agentId)?.isSilent !== true;
}

export function healthyCount(state: ControllerState, { healthy, instances }: Job): number {
  return healthy === 0 ? 0 : [...instances.values()].filter((instance) => isKnownHealthy(state, instance)).length;
}

/** Whether an instance can neither end nor start again before its agent returns. */
export function awaitsAgent(state: ControllerState, { phase, task }: Instance): boolean {
  return phase === 'unreachable' || (phase === 'stopping' && isAgentLost(state, task.agentId));
}

/** The agent to which an instance is bound, or else that of its latest task. */
export function lastAgentOf(instance: Instance): AgentId | undefined {
  return homeOf(instance) ?? (instance.task ?? instance.ended)?.agentId;
}

/** Whether an instance has lost its agent, and has not started on another one. */
export function isStranded(state: ControllerState, instance: Instance): boolean {
  if (instance.phase !== 'ready') return awaitsAgent(state, instance);

  const agentId = lastAgentOf(instance);
  return agentId !== undefined && isAgentLost(state, agentId);
}

/** The instances that wait for the return of an agent, with their task or their volume. */
export function awaitingCount(state: ControllerState, { counts, instances, stored }: Job): number {
  const hasVolumes = stored.volumes !== undefined;
  if (counts.unreachable + counts.stopping === 0 && !hasVolumes) return 0;

  const waits = hasVolumes ? isStranded : awaitsAgent;
  return [...instances.values()].filter((instance) => waits(state, instance)).length;
}

/** The lost agents of a service on every agent that has served, if it has no other one. */
export function lastAgentsLost(state: ControllerState, { stored, versions, agents, vacancies }: Job): number {
  if (stored.spec.everyAgent !== true || agents.size > 0) return 0;
  if (stored.wasHealthy !== true && !versions.some(({ healthy }) => healthy)) return 0;

  return [...(vacancies ?? [])].filter((agentId) => isAgentLost(state, agentId)).length;
}

/**
 * The instances that users expect to run. For a service on every agent, lost agents count only if no other is left, so
 * that the service is then reported as down.
 */
export function expectedCount(state: ControllerState, job: Job): number {
  if (job.agents.size === 0) return wantedCount(job) + lastAgentsLost(state, job);

  return [...job.agents.values()].filter((agentId) => !isAgentLost(state, agentId)).length || job.agents.size;
}
