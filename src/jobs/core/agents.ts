/** The agents of a service with `everyAgent`. */
import { mayRunOn } from '../../framework/task/core/template.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { AgentFacts } from './agent-watch.js';
import type { ControllerState, Job } from './state.js';
import { templateOf } from './task.js';

/** Gives an index to each suitable agent. An agent keeps its index until it drains or is lost outside of an outage. */
export function chooseAgents({ agents, outage }: ControllerState, job: Job): void {
  if (agents === null) return;
  const template = templateOf(job.stored.spec);
  const isSuitable = (facts: AgentFacts): boolean => mayRunOn(template, facts);
  const chosen = new Set<AgentId>();
  for (const [index, id] of job.agents) {
    const facts = agents.get(id);
    const stays = facts === undefined ? outage?.has(id) === true : facts.status !== 'draining' && isSuitable(facts);
    if (stays) chosen.add(id);
    else job.agents.delete(index);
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
