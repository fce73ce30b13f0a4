/**
 * Silence is not death. An instance of a service remembers the healthy task that it had on an unreachable agent, until
 * it has a healthy task again. If the silent task returns first, it stays, and its replacement is killed. In an outage
 * (master/core/agents/outage.ts) it also stays listed, and its replacement waits for its turn.
 */
import { call } from '../../framework/driver/core/calls.js';
import { outcomeOf } from '../../framework/task/core/outcome.js';
import type { OutageStage } from '../../master/core/agents/outage.js';
import { launchMsIn } from '../../protocol/legacy-text.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { AgentList } from './agent-watch.js';
import type { ControllerEffects } from './events.js';
import { describeEnd, newTask, setHealthy, setPhase, setSilent } from './instances.js';
import { isService } from './policies.js';
import { killStray } from './restore/adopt-task.js';
import { type ControllerState, isWanted, type LaunchedInstance } from './state.js';

/** Whether the list of agents is from before this one became unreachable. */
function isListOutdated({ agents }: ControllerState, agentId: AgentId): boolean {
  return agents === null || agents.has(agentId);
}

/** Undefined if the agent is lost by itself. Only a current list can tell that. */
function stageOf(state: ControllerState, agentId: AgentId): OutageStage | undefined {
  return isListOutdated(state, agentId) ? 'held' : state.outage?.get(agentId);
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
    setSilent(state, instance, { taskId, agentId, revision, address, checked, listed });
  }

  if (phase !== 'unreachable' && isListOutdated(state, agentId) && !state.isListRequested) {
    state.isListRequested = true;
    effects.push({ type: 'ListAgents' });
  }
  return stage === 'held' && isWanted(job, index);
}

/** Takes a silent task back if a status shows it healthy, and forgets it if the status shows anything else. */
export function noteReturn(state: ControllerState, status: TaskStatus, effects: ControllerEffects): void {
  const instance = state.silentTasks.get(status.taskId);
  if (instance?.silent == null || outcomeOf(status) === 'unreachable') return;

  const { job, index, phase, task: present } = instance;
  const { taskId, agentId, revision, address, checked } = instance.silent;
  setSilent(state, instance, null);

  const isReplaced = present?.id !== taskId;
  const isNeeded = isWanted(job, index) && !instance.isCancelled && (isReplaced || phase !== 'stopping');
  if (!isNeeded || status.state !== 'TASK_RUNNING' || status.healthy === false) return;

  if (isReplaced && present !== null) killStray(state, present.id, present.agentId, effects);
  if (isReplaced) describeEnd(instance, '');

  const task = isReplaced ? newTask(state, taskId, agentId, Math.min(launchMsIn(taskId), state.nowMs)) : present;
  task.address = { ...address, hostname: state.hostnames.get(agentId) ?? address.hostname };
  task.isChecked = checked;
  task.healthyMs ??= state.nowMs;
  instance.revision = revision;
  setPhase(state, instance, 'running', task);
  setHealthy(state, instance, true);
  if (revision < job.stored.revision) state.updating.add(job);
}

export function checkSilentTasks(
  state: ControllerState,
  { agents, gone }: AgentList,
  effects: ControllerEffects,
): void {
  for (const instance of [...state.silentTasks.values()]) {
    const silent = instance.silent!;
    const { taskId, agentId } = silent;
    if (gone.has(agentId)) {
      setSilent(state, instance, null);
    } else if (agents.get(agentId)?.isConnected === true) {
      // Its status may have come before this controller was subscribed, and a new leader sends none for a lost task.
      state.driver.tasks.set(taskId, { agentId, lastStatusMs: 0 });
      call(state.driver, { type: 'RECONCILE', tasks: [{ taskId, agentId }] }, effects);
    } else if (silent.listed && stageOf(state, agentId) === undefined) {
      setSilent(state, instance, { ...silent, listed: false });
    }
  }
}
