/**
 * The controller's reaction to changes of agents: services on every agent, volumes, and tasks that it does not know.
 */
import { call } from '../../framework/driver/core/calls.js';
import { mayRunOn } from '../../framework/task/core/template.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { AgentFacts, AgentList } from './agent-watch.js';
import type { ControllerEffects } from './events.js';
import { startIfDue } from './lifecycle.js';
import type { ControllerState, Job } from './state.js';
import { templateOf } from './task.js';
import { continueUpdateSoon } from './update.js';
import { checkVolumes } from './volumes.js';

export function agentsChanged(state: ControllerState, list: AgentList, effects: ControllerEffects): void {
  state.agents = list.agents;
  killUnknownTasks(state, list, effects);
  for (const job of state.jobs.values()) {
    if (job.stored.volumes !== undefined) checkVolumes(state, job, list);
    if (job.stored.spec.everyAgent !== true) continue;
    startIfDue(state, job, effects);
    continueUpdateSoon(state, job, effects);
  }
}

/** After the restore of a backup, agents have tasks that the registry does not know. */
function killUnknownTasks(state: ControllerState, { tasks }: AgentList, effects: ControllerEffects): void {
  const { scheduler, byTask, storedFramework } = state;
  for (const { frameworkId, agentId, taskId } of tasks) {
    if (frameworkId !== storedFramework || byTask.has(taskId)) continue;
    // If the call is lost, reconciliation reports the task again.
    scheduler.tasks.set(taskId, { agentId, lastStatusMs: 0 });
    call(scheduler, { type: 'KILL', taskId, agentId }, effects);
  }
}

/** Gives an index to each suitable agent. An agent keeps its index until it drains, is unreachable or is removed. */
export function chooseAgents({ agents }: ControllerState, job: Job): void {
  if (agents === null) return;
  const template = templateOf(job.stored.spec);
  const isSuitable = (facts: AgentFacts): boolean => mayRunOn(template, facts);
  const chosen = new Set<AgentId>();
  for (const [index, id] of job.agents) {
    const facts = agents.get(id);
    if (facts !== undefined && facts.status !== 'draining' && isSuitable(facts)) chosen.add(id);
    else job.agents.delete(index);
  }
  // An agent whose instance is still stopping gets its index back, so that it never has two.
  const former = new Map([...job.instances.values()].map(({ agentId, index }) => [agentId, index]));
  let free = 0;
  for (const [id, facts] of agents) {
    if (chosen.has(id) || facts.status !== 'active' || !isSuitable(facts)) continue;
    while (job.agents.has(free) || job.instances.has(free)) free++;
    job.agents.set(former.get(id) ?? free, id);
  }
}
