/**
 * The controller's reaction to changes of agents: services on every agent, volumes, and tasks that it does not know.
 */
import { call } from '../../framework/driver/core/calls.js';
import type { AgentList } from './agent-watch.js';
import { adoptFramework } from './create.js';
import { cancelMoves } from './drains.js';
import type { ControllerEffects } from './events.js';
import { setHealthy } from './instances.js';
import { startIfDue } from './lifecycle.js';
import { noteMisplaced } from './misplaced.js';
import { killStray } from './restore/adopt-task.js';
import { adoptAllFindings } from './restore/adoption.js';
import { isUndecided } from './restore/findings.js';
import type { ControllerState, Job } from './state.js';
import { continueUpdateSoon } from './update.js';
import { checkVolumes } from './volumes.js';
import { checkSilentTasks } from './silent-tasks.js';
import { taskUnreachable } from './statuses.js';
import { isService } from './policies.js';

export function agentsChanged(state: ControllerState, list: AgentList, effects: ControllerEffects): void {
  state.agents = list.agents;
  state.outage = list.outage;
  state.isListRequested = false;
  for (const [id, { hostname }] of list.agents) state.hostnames.set(id, hostname);
  adoptFramework(state);
  adoptAllFindings(state, effects);
  killUnknownTasks(state, list, effects);
  relistReturned(state, list, effects);
  followRenamed(state, list);
  checkSilentTasks(state, list, effects);
  noteMisplaced(state, list, effects);
  cancelMoves(state, effects);
  if (list.areAbsentOverdue === true) unlistAbsent(state, list);
  for (const job of state.jobs.values()) {
    if (job.counts.unreachable > 0 && isService(job.stored.spec)) replaceReleased(state, job, effects);
    if (job.stored.volumes !== undefined && !job.awaitsAgents) checkVolumes(state, job, list);
    const {
      spec: { everyAgent },
      volumes,
    } = job.stored;
    if (everyAgent === true && !job.awaitsAgents) startIfDue(state, job, effects);
    if (everyAgent === true || volumes !== undefined) continueUpdateSoon(state, job, effects);
  }
}

/** Replaces the unreachable instances that no outage holds back. */
function replaceReleased(state: ControllerState, job: Job, effects: ControllerEffects): void {
  for (const instance of job.instances.values()) {
    if (instance.phase === 'unreachable') taskUnreachable(state, instance, effects);
  }
  continueUpdateSoon(state, job, effects);
}

/** An agent can change its hostname while its tasks run. */
function followRenamed(state: ControllerState, { agents, tasks }: AgentList): void {
  for (const { taskId, agentId } of tasks) {
    const instance = state.byTask.get(taskId);
    const hostname = agents.get(agentId)?.hostname;
    if (instance?.task.address == null || hostname === undefined || instance.task.address.hostname === hostname)
      continue;

    instance.task.address = { ...instance.task.address, hostname };
    state.changedInstances.add(instance);
    state.changedServices.add(instance.job.stored.spec.name);
  }
}

/** Instances on agents that were lost with the former leader get no more requests. They are replaced only later. */
function unlistAbsent(state: ControllerState, { agents, outage }: AgentList): void {
  for (const instance of state.byTask.values()) {
    const { agentId } = instance.task;
    if (agents.get(agentId)?.status === 'absent' && outage?.has(agentId) !== true) setHealthy(state, instance, false);
  }
}

/** If their agent returns, they do not wait for the next reconciliation, which may be a minute away by then. */
function relistReturned({ byTask, driver }: ControllerState, { tasks }: AgentList, effects: ControllerEffects): void {
  for (const { taskId, agentId } of tasks) {
    const instance = byTask.get(taskId);
    const isUnlisted = instance?.phase === 'starting' && instance.task.healthyMs !== null && !instance.task.isHealthy;
    if (isUnlisted) call(driver, { type: 'RECONCILE', tasks: [{ taskId, agentId }] }, effects);
  }
}

/** Kills the tasks that were replaced or removed while their agent was disconnected. */
function killUnknownTasks(state: ControllerState, { tasks }: AgentList, effects: ControllerEffects): void {
  const { driver, byTask, findings } = state;
  for (const { frameworkId, agentId, taskId } of tasks) {
    if (frameworkId !== driver.frameworkId || byTask.has(taskId) || state.handedOver.has(taskId)) continue;
    if (!isUndecided(findings, taskId) && !state.silentTasks.has(taskId)) killStray(state, taskId, agentId, effects);
  }

  for (const task of findings?.rejected ?? []) {
    if (task.framework.id !== driver.frameworkId) continue;
    findings!.rejected.delete(task);
    killStray(state, task.id, task.agentId, effects);
  }
}
