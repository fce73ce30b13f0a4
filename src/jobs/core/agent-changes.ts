/**
 * The controller's reaction to changes of agents: services on every agent, volumes, and tasks that it does not know.
 */
import { call } from '../../framework/driver/core/calls.js';
import { reconcileCalls } from '../../protocol/messages/reconcile-calls.js';
import type { AgentList } from './agent-watch.js';
import { adoptFramework } from './create.js';
import { cancelMoves } from './drains.js';
import type { ControllerEffects } from './events.js';
import { setHealthy } from './instances.js';
import { startIfDue } from './lifecycle.js';
import { endTasksOfGoneAgents, expireLostRun } from './lost-runs.js';
import { noteMisplaced } from './misplaced.js';
import { killStray } from './restore/adopt-task.js';
import { adoptAllFindings } from './restore/adoption.js';
import { isUndecided } from './restore/findings.js';
import { type ControllerState, hasTask, type Job, mayRun } from './state.js';
import { continueUpdateSoon } from './update.js';
import { checkVolumes } from './volumes.js';
import { checkSilentTasks } from './silent-tasks.js';
import { taskUnreachable } from './statuses.js';
import { isService } from './policies.js';
import { reviewVolumes } from './volumes/review.js';

export function agentsChanged(state: ControllerState, list: AgentList, effects: ControllerEffects): void {
  reconcileReturned(state, list, effects);

  state.agents = list.agents;
  state.unreachable = list.unreachable;
  state.gone = list.gone;
  state.outage = list.outage;
  state.deadAfterMs = list.deadAfterMs;
  state.isListRequested = false;
  for (const [id, { hostname }] of list.agents) state.hostnames.set(id, hostname);
  adoptFramework(state);
  adoptAllFindings(state, effects);
  killUnknownTasks(state, list, effects);
  followRenamed(state, list);
  noteMisplaced(state, list, effects);
  cancelMoves(state, effects);
  for (const job of state.jobs.values()) {
    const mayHaveLost = job.counts.unreachable > 0 || list.areAbsentOverdue === true;
    if (mayHaveLost && isService(job.stored.spec)) replaceLost(state, job, effects);
    if (list.areAbsentOverdue === true && job.healthy > 0) unlistAbsent(state, job, list);
    expireLostRun(state, job, effects);
    endTasksOfGoneAgents(state, job, list.gone, effects);
    if (job.stored.volumes !== undefined && !job.awaitsAgents) checkVolumes(state, job, list);
    reviewVolumes(state, job, effects);

    if (job.stored.spec.everyAgent === true && !job.awaitsAgents) startIfDue(state, job, effects);
    continueUpdateSoon(state, job, effects);
  }
  checkSilentTasks(state, list, effects);
}

/**
 * Replaces the unreachable instances that no outage holds back. The master awaits the agents of a former leader for
 * much longer than the ping timeout, but for a service they are unreachable then.
 */
function replaceLost(state: ControllerState, job: Job, effects: ControllerEffects): void {
  for (const instance of job.instances.values()) {
    if (!hasTask(instance)) continue;

    const isLost = mayRun(instance) && state.agents!.get(instance.task.agentId)?.isLost === true;
    if (isLost || instance.phase === 'unreachable') taskUnreachable(state, instance, effects);
  }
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

/** Instances on agents that were lost with the former leader get no more requests, also if their job waits for them. */
function unlistAbsent(state: ControllerState, job: Job, { agents, outage, expired }: AgentList): void {
  for (const instance of [...job.instances.values()].filter(hasTask)) {
    const { agentId } = instance.task;
    const staysListed = outage?.has(agentId) === true && !expired.has(agentId);
    if (agents.get(agentId)?.status === 'absent' && !staysListed) setHealthy(state, instance, false);
  }
}

/**
 * Asks for the tasks that a returned agent has not confirmed. A new leader does not know them, so it cannot report that
 * a reboot has ended them, and the next reconciliation may be a minute away.
 */
function reconcileReturned(state: ControllerState, { agents }: AgentList, effects: ControllerEffects): void {
  const absent = [...(state.agents ?? [])].flatMap(([id, { status }]) => (status === 'absent' ? id : []));
  const returned = new Set([...absent, ...state.unreachable.keys()].filter((id) => agents.get(id)?.isConnected));
  if (returned.size === 0) return;

  const tasks = [...state.byTask.values()].map(({ task }) => task);
  const unconfirmed = tasks.filter(({ isUnconfirmed, agentId }) => isUnconfirmed && returned.has(agentId));
  const calls = reconcileCalls(unconfirmed.map(({ id, agentId }) => ({ taskId: id, agentId })));
  for (const message of calls) call(state.driver, message, effects);
}

/** Kills the tasks that were replaced or removed while their agent was disconnected. */
function killUnknownTasks(state: ControllerState, { tasks }: AgentList, effects: ControllerEffects): void {
  const { byTask, findings } = state;
  for (const { principal, agentId, taskId } of tasks) {
    if (principal !== state.principal || byTask.has(taskId) || state.handedOver.has(taskId)) continue;
    if (!isUndecided(findings, taskId) && !state.silentTasks.has(taskId)) killStray(state, taskId, agentId, effects);
  }

  for (const task of findings?.rejected ?? []) {
    if ((task.framework.info.principal ?? null) !== state.principal) continue;
    findings!.rejected.delete(task);
    killStray(state, task.id, task.agentId, effects);
  }
}
