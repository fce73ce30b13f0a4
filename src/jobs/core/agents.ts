/** The agents of a service with `everyAgent`. */
import { mayRunOn } from '../../framework/task/core/template.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { AgentFacts, AgentList } from './agent-watch.js';
import { isAgentLost } from './lost-agents.js';
import type { ControllerState, Job } from './state.js';
import { templateOf } from './task.js';

/** Gives an index to each suitable agent. An agent keeps its index until it drains or is lost outside of an outage. */
export function chooseAgents(state: ControllerState, job: Job): void {
  const { agents, outage } = state;
  if (agents === null) return;
  const template = templateOf(job.stored.spec);
  const isSuitable = (facts: AgentFacts): boolean => mayRunOn(template, facts);
  const chosen = new Set<AgentId>();
  for (const [index, id] of job.agents) {
    const facts = isAgentLost(state, id) ? undefined : agents.get(id);
    const stays = facts === undefined ? outage?.has(id) === true : facts.status !== 'draining' && isSuitable(facts);
    if (stays) chosen.add(id);
    else job.agents.delete(index);
    if (!stays && facts === undefined) vacate(job, index, id);
  }
  // An agent whose instance is still stopping gets its index back, so that it never has two.
  const former = new Map([...job.instances.values()].map(({ task, index }) => [task?.agentId, index]));
  let free = 0;
  for (const [id, facts] of agents) {
    if (chosen.has(id) || facts.status !== 'active' || !isSuitable(facts)) continue;
    while (job.agents.has(free) || job.instances.has(free)) free++;
    job.agents.set(former.get(id) ?? free, id);
  }
}

function vacate(job: Job, index: number, agentId: AgentId): void {
  const instance = job.instances.get(index);
  const taskId = instance?.task?.id ?? instance?.ended?.taskId;
  if (taskId !== undefined) (job.vacated ??= new Map()).set(agentId, taskId);
}

/** Gives up the places on agents that will not return, or have returned and got no index. */
export function releaseVacated(state: ControllerState, job: Job, { agents, unreachable }: AgentList): void {
  if (job.vacated === undefined) return;

  const chosen = new Set(job.agents.values());
  for (const id of job.vacated.keys()) {
    const status = agents.get(id)?.status;
    if (chosen.has(id) || unreachable.has(id) || status === 'absent' || status === 'inactive') continue;

    job.vacated.delete(id);
    state.changedDemand.add(job);
  }
}
