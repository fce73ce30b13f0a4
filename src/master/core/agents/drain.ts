/**
 * Deactivates agents, drains them, and marks them gone. Each change is written to the registry before it takes effect.
 *
 * The master sends a draining agent a DRAIN message, and repeats the message after each reregistration. The agent then
 * kills its tasks within the grace period that the operator has set. If the agent lacks the AGENT_DRAINING capability,
 * the master kills the tasks. The agent is drained when no task is left.
 *
 * Tasks with MOVES_LABEL, such as service instances, are spared until a deadline. Their frameworks are notified, so
 * that they can start replacements first. Meanwhile the master kills the other tasks itself, since DRAIN would kill
 * every task.
 *
 * Cancelling a drain prevents further kills, but cannot undo kills that were already sent.
 */
import { MOVES_LABEL } from '../../../protocol/messages/drain-label.js';
import { machineOf } from '../../../protocol/messages/maintenance.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { isTerminal, type KillPolicy } from '../../../protocol/messages/task.js';
import { isOffered } from './conditions.js';
import { agentLost, endUnreachableTask, removeAgentRecord, loseTask } from './loss.js';
import { activateAgent, deactivateAgent, ipOfAgent, type Registration } from './agents.js';
import type { MasterEffect } from '../events.js';
import { sendKill } from '../tasks/kill.js';
import { loseOperations } from '../operations/feedback.js';
import { scheduleRegistryGc } from './registry-gc.js';
import { beginTransition, endTransition, isChanging } from './transitions.js';
import { info, toAgent, toFramework, warn } from '../send.js';
import type { Agent, Draining, LinkRecord, MasterState, Task } from '../state.js';
import { forwardedState, lossState, masterStatus } from '../tasks/master-statuses.js';
import { storeInRegistry } from '../registry-writes.js';
import { takeUnreachableTasks } from '../tasks/tasks.js';
import { forgetAgent, isKnownAgent } from './record.js';

const GONE = 'Agent has been marked gone';

/**
 * How long frameworks get to move their tasks off a draining agent, unless the operator sets a maximum grace period.
 */
const MOVE_MS = 600_000;
/** How often drain notices are resent. Notices are not acknowledged, and a disconnected framework may miss them. */
const NOTICE_MS = 2_000;

/** Why an agent must shut down when it registers: it is marked gone, or its machine is down for maintenance. */
export function shutdownReason(state: MasterState, link: LinkRecord, call: Registration): string | null {
  const { id, hostname } = call.agentInfo;
  if (id !== undefined && state.goneAgents.has(id)) return GONE;
  const machine = machineOf(state.maintenance, hostname, ipOfAgent(call, link));
  return machine?.mode === 'DOWN' ? 'Machine is `DOWN`' : null;
}

/** Stops offers for an agent. */
export function deactivate(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  state.deactivatedAgents.add(id);
  const agent = state.agents.get(id);
  if (agent !== undefined && isOffered(agent)) deactivateAgent(state, agent, effects);
}

/** Resumes offers for an agent; false if it has been removed meanwhile. */
export function reactivate(state: MasterState, id: AgentId): boolean {
  state.deactivatedAgents.delete(id);
  state.draining.delete(id);
  const agent = state.agents.get(id);
  if (agent !== undefined) activateAgent(state, agent);
  return isKnownAgent(state, id);
}

export function movesItself({ extras }: Task): boolean {
  return extras.labels?.some(({ key, value }) => key === MOVES_LABEL.key && value === MOVES_LABEL.value) === true;
}

/**
 * The deadline for frameworks to move their tasks off a draining agent; the remaining tasks are then killed. The
 * deadline counts from the start of the drain or, after a failover, from the agent's reregistration.
 */
export function moveDeadlineMs({ nowMs }: MasterState, { startedMs, info: { config } }: Draining): number {
  return (startedMs ?? nowMs) + (config.maxGracePeriodMs ?? MOVE_MS);
}

function runsJobs({ tasks }: Agent): boolean {
  return [...tasks].some(({ framework, state }) => framework.info.runsJobs === true && state === 'TASK_RUNNING');
}

/**
 * Starts or resumes the drain of an agent, if an operator has requested one. The DRAIN message is repeated even for an
 * agent that is already drained, because the previous message may have been lost.
 */
export function continueDrain(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  const draining = state.draining.get(agent.id);
  if (draining === undefined) return;
  const { state: stage, config } = draining.info;
  if (stage === 'DRAINED' && runsJobs(agent)) {
    // An agent in the state DRAINED should be empty, yet this one runs jobs. An operator must have reactivated it, and
    // that change was lost when the registry was rolled back. So do not kill the tasks.
    return warn(effects, 'a drained agent runs newer tasks of jobs; drain or undrain it', { agent: agent.id });
  }

  const spared = stage === 'DRAINING' ? spareTasks(state, agent, draining, effects) : new Set<Task>();
  const drains = agent.capabilities.has('AGENT_DRAINING') && spared.size === 0;
  if (drains) toAgent(agent, { type: 'DRAIN', config }, effects);
  agent.rejectsTasks ||= drains;
  if (stage !== 'DRAINING') return;
  state.drainCandidates.add(agent);
  draining.startedMs ??= state.nowMs;
  if (drains) return;
  for (const task of agent.tasks) {
    if (isTerminal(task.state) || spared.has(task)) continue;
    task.kill = { policy: killPolicyOf(task, config.maxGracePeriodMs), isOfDrain: true };
    sendKill(task, effects);
  }
}

/** Sends a drain notice for each task that still has time to move, and returns those tasks. */
function spareTasks(state: MasterState, agent: Agent, draining: Draining, effects: MasterEffect[]): Set<Task> {
  const deadlineMs = moveDeadlineMs(state, draining);
  if (state.nowMs >= deadlineMs) return new Set();
  const tasks = [...agent.tasks].filter((task) => movesItself(task) && !isTerminal(task.state));
  for (const task of tasks) {
    const detail = { taskId: task.id, agentId: agent.id, state: forwardedState(task), latest: task.statuses.at(-1) };
    const status = masterStatus(state, { ...detail, reason: 'REASON_AGENT_DRAINING', message: 'Agent is draining' });
    toFramework(task.framework, { type: 'UPDATE', status }, effects);
  }
  const atMs = Math.min(state.nowMs + NOTICE_MS, deadlineMs);
  if (tasks.length > 0) effects.push({ type: 'SetTimer', timer: `drain/${agent.id}`, atMs });
  return new Set(tasks);
}

export function drainTimerFired(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  const agent = state.agents.get(id);
  const draining = state.draining.get(id);
  // The drain of a disconnected agent continues when it reregisters.
  if (agent?.link == null || draining?.info.state !== 'DRAINING') return;
  if (spareTasks(state, agent, draining, effects).size === 0) continueDrain(state, agent, effects);
}

/**
 * The task's kill policy, with its grace period capped at `maxGracePeriodMs`. Returns undefined if neither is set; the
 * executor then uses its default.
 */
function killPolicyOf({ extras }: Task, maxGracePeriodMs: number | undefined): KillPolicy | undefined {
  const own = extras.killPolicy?.gracePeriodMs;
  if (maxGracePeriodMs === undefined) return extras.killPolicy;
  return { gracePeriodMs: own === undefined ? maxGracePeriodMs : Math.min(own, maxGracePeriodMs) };
}

/**
 * Completes the drain of agents that have no tasks left, and marks them gone if requested. A disconnected agent is
 * skipped until it reregisters, because it may still be running tasks that the master has removed from its records.
 */
export function completeDrains(state: MasterState, effects: MasterEffect[]): void {
  const drainCandidates = [...state.drainCandidates];
  state.drainCandidates.clear();
  for (const agent of drainCandidates) {
    const { id, tasks, link } = agent;
    const draining = state.draining.get(id);
    if (draining === undefined && state.agents.get(id) === agent) activateAgent(state, agent);
    if (draining?.info.state !== 'DRAINING' || tasks.size > 0 || link === null) continue;
    if (draining.storing || isChanging(state, id)) continue;
    if (draining.info.config.markGone === true) {
      markGone(state, id, null, effects);
      continue;
    }
    draining.storing = true;
    storeInRegistry(state, { type: 'MARK_AGENT_DRAINED', agentId: id }, { type: 'drained', agentId: id }, effects);
  }
}

export function drainedStored(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  const draining = state.draining.get(id);
  if (draining === undefined) return;
  const { info: before, startedMs } = draining;
  state.draining.set(id, { info: { ...before, state: 'DRAINED' }, startedMs, storing: false });
  info(effects, 'agent drained', { agent: id });
}

/**
 * Starts to mark an agent gone, unless it is being removed or marked unreachable. `request` identifies the operator
 * call to answer afterwards, if there is one.
 */
export function markGone(state: MasterState, id: AgentId, request: number | null, effects: MasterEffect[]): void {
  if (!beginTransition(state, id, 'MARKING_GONE')) return;
  const goneMs = state.nowMs;
  const operation = { type: 'MARK_AGENT_GONE', agentId: id, goneTimeMs: goneMs } as const;
  storeInRegistry(state, operation, { type: 'gone', agentId: id, goneMs, request }, effects);
  info(effects, 'marking agent gone', { agent: id });
}

/** Terminates the tasks of an agent, once the registry has stored that the agent is gone. */
export function goneStored(
  state: MasterState,
  id: AgentId,
  goneMs: number,
  request: number | null,
  ok: boolean,
  effects: MasterEffect[],
): void {
  if (!endTransition(state, id, 'MARKING_GONE', ok, effects)) {
    // The registry rejected the change. It may have garbage-collected the unreachable agent in the meantime.
    const body = `Agent '${id}' is no longer in the registry`;
    if (request !== null) effects.push({ type: 'AnswerOperator', request, status: 404, body });
    return;
  }
  state.goneAgents.set(id, goneMs);
  scheduleRegistryGc(state, effects);
  forgetAgent(state, id);
  const agent = state.agents.get(id);
  if (agent === undefined) endUnreachableTasks(state, id, effects);
  else removeGoneAgent(state, agent, effects);
  if (request !== null) effects.push({ type: 'AnswerOperator', request, status: 200 });
}

function removeGoneAgent(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  toAgent(agent, { type: 'SHUTDOWN_AGENT', message: GONE }, effects);
  state.counters.plain.slave_removals++;
  state.allocator.removeAgent(agent.id);
  for (const task of [...agent.tasks]) loseTask(state, task, ...goneLoss(task), effects);
  loseOperations(agent, 'OPERATION_GONE_BY_OPERATOR', 'Agent has been marked gone', effects);
  removeAgentRecord(state, agent, GONE, effects);
}

function goneLoss({ framework }: Task): [ReturnType<typeof lossState>, Parameters<typeof loseTask>[3]] {
  const isAware = framework.capabilities.has('PARTITION_AWARE');
  const reason = isAware ? 'REASON_AGENT_REMOVED_BY_OPERATOR' : 'REASON_AGENT_REMOVED';
  return [lossState(framework, 'TASK_GONE_BY_OPERATOR'), { message: GONE, unreachable: false, reason }];
}

function endUnreachableTasks(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  for (const task of takeUnreachableTasks(state, id)) {
    const [lost, { message, reason }] = goneLoss(task);
    endUnreachableTask(state, task, lost, { message, reason: reason! }, effects);
  }
  agentLost(state, id, effects);
}
