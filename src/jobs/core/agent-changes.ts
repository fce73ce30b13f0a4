/**
 * The controller's reaction to changes of agents: services on every agent, volumes, and tasks that it does not know.
 */
import { call } from '../../framework/driver/core/calls.js';
import type { AgentList } from './agent-watch.js';
import type { ControllerEffects } from './events.js';
import { startIfDue } from './lifecycle.js';
import type { ControllerState } from './state.js';
import { continueUpdateSoon } from './update.js';
import { checkVolumes } from './volumes.js';

export function agentsChanged(state: ControllerState, list: AgentList, effects: ControllerEffects): void {
  state.agents = list.agents;
  for (const [id, { hostname }] of list.agents) state.hostnames.set(id, hostname);
  killUnknownTasks(state, list, effects);
  for (const job of state.jobs.values()) {
    if (job.stored.spec.exclusive === true && job.ready.size > 0) {
      // It could not use the offers of agents whose size it did not know.
      job.placement.excluded.clear();
      state.changedDemand.add(job);
    }
    if (job.stored.volumes !== undefined) checkVolumes(state, job, list);
    const {
      spec: { everyAgent },
      volumes,
    } = job.stored;
    if (everyAgent === true) startIfDue(state, job, effects);
    if (everyAgent === true || volumes !== undefined) continueUpdateSoon(state, job, effects);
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
