/**
 * Silence is not death. An instance of a service remembers the healthy task that it had on an unreachable agent, until
 * it has a healthy task again. If the silent task returns first, it stays, and its replacement is killed. In an outage
 * (master/core/agents/outage.ts) its replacement waits for its turn, and it stays listed: for a time, and after that
 * while its service has no healthy instance.
 */
import { call } from '../../framework/driver/core/calls.js';
import { outcomeOf } from '../../framework/task/core/outcome.js';
import type { OutageStage } from '../../master/core/agents/outage.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { AgentList } from './agent-watch.js';
import type { ControllerEffects } from './events.js';
import { describeEnd, newTask, setHealthy, setPhase, setSilent } from './instances.js';
import { isAgentLost, requestAgentList } from './lost-agents.js';
import { isService } from './policies.js';
import { killStray } from './restore/adopt-task.js';
import { type ControllerState, type Instance, isWanted, type LaunchedInstance } from './state.js';

/** Undefined if the agent is lost by itself. Only a current list can tell that. */
function stageOf(state: ControllerState, agentId: AgentId): OutageStage | undefined {
  return isAgentLost(state, agentId) ? state.outage?.get(agentId) : 'held';
}

/** The agent of an instance is unreachable. Returns whether its replacement must wait. */
export function noteSilence(state: ControllerState, instance: LaunchedInstance, effects: ControllerEffects): boolean {
  const { job, index, phase, revision, task } = instance;
  const { id: taskId, agentId, address, isChecked: checked } = task;
  const isMeantToRun = phase === 'starting' || phase === 'running' || phase === 'unreachable';
  if (!isMeantToRun || !isService(job.stored.spec) || job.stored.spec.gang === true) return false;

  const stage = stageOf(state, agentId);
  if (instance.silent === null && address !== null && task.healthyMs !== null && task.healthError === '') {
    const listed = task.isHealthy && stage !== undefined;
    const launchedMs = Math.floor(task.launchedMs);
    setSilent(state, instance, { taskId, agentId, revision, address, checked, listed, launchedMs });
  }

  if (phase !== 'unreachable' && !isAgentLost(state, agentId)) requestAgentList(state, effects);
  return stage === 'held' && isWanted(job, index);
}

/** Takes a silent task back if a status shows it healthy, and forgets it if the status shows anything else. */
export function noteReturn(state: ControllerState, status: TaskStatus, effects: ControllerEffects): void {
  const instance = state.silentTasks.get(status.taskId);
  if (instance?.silent == null || outcomeOf(status) === 'unreachable') return;

  const { job, index, phase, task: present } = instance;
  const { taskId, agentId, revision, address, checked, launchedMs = Infinity } = instance.silent;
  setSilent(state, instance, null);

  const isReplaced = present?.id !== taskId;
  const isNeeded = isWanted(job, index) && !instance.isCancelled && (isReplaced || phase !== 'stopping');
  if (!isNeeded || status.state !== 'TASK_RUNNING' || status.healthy === false) return;

  if (isReplaced && present !== null) killStray(state, present.id, present.agentId, effects);
  if (isReplaced) describeEnd(instance, '');

  const task = isReplaced ? newTask(state, taskId, agentId, Math.min(launchedMs, state.nowMs)) : present;
  task.address = { ...address, hostname: state.hostnames.get(agentId) ?? address.hostname };
  task.isChecked = checked;
  task.isUnconfirmed = true;
  task.healthyMs ??= state.nowMs;
  instance.revision = revision;
  setPhase(state, instance, 'running', task);
  setHealthy(state, instance, true);
}

function setListed(state: ControllerState, instance: Instance, listed: boolean): void {
  const silent = instance.silent!;
  if (silent.listed !== listed) setSilent(state, instance, { ...silent, listed });
}

/**
 * Call it before changed services are published. One without a healthy instance lists its silent ones again. Only a
 * current list of agents unlists them, since the instance that has become healthy may be the first of many to return.
 */
export function failOpen(state: ControllerState, isListCurrent: boolean, effects: ControllerEffects): void {
  const { outage, changedServices, jobs } = state;
  if (outage === undefined || outage.size === 0) return;

  for (const job of [...changedServices].flatMap((name) => jobs.get(name) ?? [])) {
    for (const instance of job.instances.values()) {
      if (instance.silent === null || !outage.has(instance.silent.agentId)) continue;

      if (job.healthy === 0) setListed(state, instance, true);
      else if (instance.silent.listed && !isListCurrent) requestAgentList(state, effects);
    }
  }
}

export function checkSilentTasks(
  state: ControllerState,
  { agents, gone, expired }: AgentList,
  effects: ControllerEffects,
): void {
  for (const instance of [...state.silentTasks.values()]) {
    const { taskId, agentId } = instance.silent!;
    if (gone.has(agentId)) {
      setSilent(state, instance, null);
    } else if (agents.get(agentId)?.isConnected === true) {
      // Its status may have come before this controller was subscribed, and a new leader sends none for a lost task.
      state.driver.tasks.set(taskId, { agentId, lastStatusMs: 0 });
      call(state.driver, { type: 'RECONCILE', tasks: [{ taskId, agentId }] }, effects);
    } else if (stageOf(state, agentId) === undefined) {
      setListed(state, instance, false);
    } else if (expired.has(agentId)) {
      setListed(state, instance, instance.job.healthy === 0);
    }
  }
}
