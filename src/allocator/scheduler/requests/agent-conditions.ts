/**
 * Agents that get work only if no other agent could run it (docs/operate/machines.md, docs/operate/agents.md):
 *
 * - A silent agent has missed its latest ping. If most agents are silent, the master is the likely cause, and silence
 *   is ignored.
 * - An agent with a nearly full disk gets no new work, only instances that belong there.
 */
import { compareRequest } from '../../demand/stated-demand.js';
import type { Client, RequestRecord } from '../../model.js';
import { isOfferable, isWhitelisted } from '../../program/send.js';
import type { AllocatorState } from '../../state.js';
import { triggerAgents } from '../../triggers.js';
import { awaitsPing, capacityOn, isEnough } from '../cluster/filters.js';
import type { SchedulerCache, TaskClass } from '../model.js';
import { openPlaces } from './places.js';
import { isQueued } from './records.js';

export interface AgentCondition {
  readonly isSilent: boolean;
  /** The agent is inactive only because its disk is nearly full. */
  readonly isNearlyFull: boolean;
}

const NO_AGENTS: ReadonlySet<string> = new Set();

function silentAgents({ scheduler: { silent }, agents }: AllocatorState): ReadonlySet<string> {
  return 2 * silent.size > agents.size ? NO_AGENTS : silent;
}

export function setCondition(state: AllocatorState, agentId: string, condition: AgentCondition): void {
  const { silent, nearlyFull } = state.scheduler;
  const hasSameDisk = nearlyFull.has(agentId) === condition.isNearlyFull;
  if (hasSameDisk && silent.has(agentId) === condition.isSilent) return;

  const wasIgnored = silentAgents(state) === NO_AGENTS;
  if (condition.isSilent) silent.add(agentId);
  else silent.delete(agentId);
  if (condition.isNearlyFull) nearlyFull.add(agentId);
  else nearlyFull.delete(agentId);

  // A master that is too slow for its pings must not get further passes from them.
  if (hasSameDisk && wasIgnored && silentAgents(state) === NO_AGENTS) return;

  const index = state.agents.indexOf(agentId);
  state.scheduler.outdate();
  if (index >= 0 && state.scheduler.queues.waiting.size > 0) triggerAgents(state, [index]);
}

/** Whether the first request of the class would fit once all batch work has ended, on agents that it may use now. */
export function couldRun(cache: SchedulerCache, taskClass: TaskClass): boolean {
  return isEnough(taskClass, cache.hosts, (host) =>
    awaitsPing(taskClass, host) ? 0 : capacityOn(cache, taskClass, host),
  );
}

/** The agents with a nearly full disk to which a request is bound, or on which its instances are to restart. */
function nearlyFullHomes(state: AllocatorState, { entries }: TaskClass): ReadonlySet<string> {
  const { record } = entries[0]!;
  const { nearlyFull } = state.scheduler;
  if (nearlyFull.size === 0 || !isQueued(record)) return NO_AGENTS;

  const isUsable = (id: string): boolean => {
    const agent = nearlyFull.has(id) ? state.agents.get(id) : undefined;
    return agent !== undefined && isWhitelisted(state, agent);
  };
  return new Set((record.agentId === undefined ? openPlaces(record) : [record.agentId]).filter(isUsable));
}

/** Sets `silent` and `lastResorts` of a task class. Returns whether they depend on what other agents could run. */
export function applyConditions(state: AllocatorState, cache: SchedulerCache, taskClass: TaskClass): boolean {
  const homes = nearlyFullHomes(state, taskClass);
  taskClass.silent = silentAgents(state);
  taskClass.lastResorts = NO_AGENTS;

  if (homes.size > 0 && !couldRun(cache, taskClass)) taskClass.lastResorts = homes;
  if (taskClass.silent.size > 0 && !couldRun(cache, taskClass)) taskClass.silent = NO_AGENTS;

  return homes.size + state.scheduler.silent.size > 0;
}

/** Whether an agent is silent, and answering ones could run all that a client has stated. */
export function canDoWithout(state: AllocatorState, { demand, role }: Client, agentId: string): boolean {
  const silent = silentAgents(state);
  if (demand === null || !silent.has(agentId)) return false;

  return demand.every((request) => {
    const excludes: RequestRecord['excludes'] = (agent) =>
      silent.has(agent.id) || !isOfferable(state, state.agents.get(agent.id)!) || request.excludes?.(agent) === true;
    return compareRequest(state, role.name, { ...request, excludes }) === null;
  });
}
