/** The agents of a service with `everyAgent`. */
import { mayRunOn } from '../../framework/task/core/template.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { AgentFacts } from './agent-watch.js';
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
  }
  // An agent whose instance is still stopping gets its index back, so that it never has two.
  const former = new Map([...job.instances.values()].map(({ task, index }) => [task?.agentId, index]));
  let free = 0;
  for (const [id, facts] of agents) {
    if (chosen.has(id) || facts.status !== 'active' || !isSuitable(facts)) continue;
    while (job.agents.has(free) || job.instances.has(free)) free++;
    job.agents.set(former.get(id) ?? free, id);
  }

  updateVacancies(state, job, agents);
}

/**
 * Each suitable agent that is away and has no index is a vacancy, so a new leader derives them from its list of agents.
 * A vacancy lasts until its agent has a task, or is back and gets no index.
 */
function updateVacancies(state: ControllerState, job: Job, agents: ReadonlyMap<AgentId, AgentFacts>): void {
  const template = templateOf(job.stored.spec);
  const former = job.vacancies ?? new Set();
  const awaited = [...agents].filter(
    ([id, { status }]) => status === 'absent' || (status === 'inactive' && former.has(id)),
  );
  const suitable = [...state.unreachable, ...awaited].filter(([, facts]) => mayRunOn(template, facts));
  const vacancies = new Set(suitable.map(([id]) => id));

  for (const [index, id] of job.agents) {
    if (former.has(id) && (job.instances.get(index)?.task ?? null) === null) vacancies.add(id);
    else vacancies.delete(id);
  }

  job.vacancies = vacancies;
  if (vacancies.size !== former.size || [...vacancies].some((id) => !former.has(id))) state.changedDemand.add(job);
}
