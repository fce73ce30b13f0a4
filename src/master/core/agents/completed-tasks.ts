/**
 * After a failover, the new leader collects the completed tasks from its agents, for task lists and the history.
 *
 * In Mesos, agents send all their completed tasks when they reregister. To keep the failover fast, this master asks for
 * them later: it waits for a pause in the reregistrations, and then asks a few agents at a time. Each agent may report
 * an equal part of `maxReportedTasks`. The exception is agents whose reports the job controller needs before it can
 * launch tasks: they are asked at once (`isUrgent`).
 */
import { MAX_COMPLETED_TASKS } from '../../../protocol/messages/agent.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { AgentId, FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { newFramework, NO_OPTIONS } from '../frameworks/frameworks.js';
import { isRemovedFramework } from '../frameworks/removed.js';
import { evictOldest } from '../history.js';
import { toAgent, warn } from '../send.js';
import type { Agent, Framework, MasterState, Task } from '../state.js';
import { newTask } from '../tasks/tasks.js';
import { validateCompletedTasks } from '../validation/agents.js';
import { volumesOn } from './record.js';
import { placementOf, takeOverPast } from './reported-tasks.js';

/**
 * While some agents have yet to reregister, the master asks for completed tasks only once no agent has reregistered for
 * this long.
 */
const PAUSE_MS = 1000;

/** The time between two batches of requests for completed tasks. */
const STEP_MS = 50;
/** Agents are asked for their completed tasks in batches. This is the maximum total number of tasks per batch. */
const TASKS_PER_STEP = MAX_COMPLETED_TASKS;

/**
 * The first agents to reregister, up to this number, are asked for their completed tasks at once. The purpose is to
 * detect a registry that was restored from an old backup: the reports then usually name jobs that the registry lacks.
 */
const FIRST_AGENTS = 20;

function setTimer(state: MasterState, afterMs: number, effects: MasterEffect[]): void {
  state.reports.isTimerSet = true;
  effects.push({ type: 'SetTimer', timer: 'reports', atMs: state.nowMs + afterMs });
}

/**
 * Whether to ask a reregistered agent for its completed tasks immediately. The first few agents qualify, because the
 * job controller uses their reports to detect a registry restored from an old backup. An agent with volumes also
 * qualifies, because only that agent knows which task last used its volumes.
 */
function isUrgent(state: MasterState, id: AgentId): boolean {
  const { agents, frameworks } = state;
  if (volumesOn(state, id).length > 0) return true;

  return agents.size <= FIRST_AGENTS && [...frameworks.values()].some(({ info }) => info.runsJobs === true);
}

/**
 * Asks an agent for its completed tasks. Returns false if the agent is unknown. A disconnected agent is asked
 * again when it reconnects.
 */
function requestReport(state: MasterState, id: AgentId, effects: MasterEffect[]): boolean {
  const { reports, agents } = state;
  const agent = agents.get(id);
  reports.unrequested.delete(id);
  if (agent === undefined) return false;

  reports.requested.add(id);
  toAgent(agent, { type: 'LIST_COMPLETED_TASKS', limit: limitOf(state) }, effects);
  return true;
}

/** Queues a request for the completed tasks of an agent that has reregistered with this master. */
export function scheduleReport(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  const { reports, settings, recoveredAgents } = state;
  if ((settings.maxReportedTasks ?? 0) === 0) return;
  reports.requested.delete(id);
  if (isUrgent(state, id)) requestReport(state, id, effects);
  else reports.unrequested.add(id);
  setTimer(state, recoveredAgents.size > 0 ? PAUSE_MS : 0, effects);
}

/** How many completed tasks each agent may report. */
function limitOf({ settings, agents, recoveredAgents }: MasterState): number {
  return Math.min(TASKS_PER_STEP, Math.ceil((settings.maxReportedTasks ?? 0) / (agents.size + recoveredAgents.size)));
}

/** Adds the received tasks to their frameworks' completed tasks, and asks the next batch of agents. */
export function continueReports(state: MasterState, effects: MasterEffect[]): void {
  const { reports } = state;
  reports.isTimerSet = false;
  listReceived(state);
  const limit = limitOf(state);
  let left = TASKS_PER_STEP;
  for (const id of reports.unrequested) {
    if (left < limit) return setTimer(state, STEP_MS, effects);
    if (requestReport(state, id, effects)) left -= limit;
  }
}

/** Handles an agent's COMPLETED_TASKS. A report that the master has not requested is ignored. */
export function completedTasksReported(
  state: MasterState,
  agent: Agent,
  call: MessageOf<'COMPLETED_TASKS'>,
  effects: MasterEffect[],
): void {
  const { reports } = state;
  if (!reports.requested.delete(agent.id)) return;
  const refusal = call.tasks.length > TASKS_PER_STEP ? 'too many tasks' : validateCompletedTasks(call, agent.id);
  if (refusal !== null) return warn(effects, 'ignoring completed tasks', { agent: agent.id, reason: refusal });
  const infos = new Map(call.frameworks.map((info) => [info.id, info]));
  for (const reported of call.tasks) {
    const { frameworkId, taskId } = reported;
    const { framework, tasks } = receivedOf(state, frameworkId, infos.get(frameworkId)!);
    if (!isTerminal(reported.state) || framework.tasks.get(taskId)?.agent === agent) continue;
    const task = newTask(reported, placementOf(reported, framework, agent), reported.state, 0);
    task.agent = null;
    takeOverPast(state, task, reported, agent);
    tasks.push(task);
    if (framework.info.runsJobs === true) reports.ofJobs?.push(task);
  }
  if (!reports.isTimerSet && reports.received.size > 0) setTimer(state, STEP_MS, effects);
}

function listedFramework(state: MasterState, id: FrameworkId): Framework | undefined {
  return state.frameworks.get(id) ?? state.completedFrameworks.get(id);
}

function receivedOf(state: MasterState, id: FrameworkId, info: FrameworkInfo): { framework: Framework; tasks: Task[] } {
  const { received } = state.reports;
  let entry = received.get(id);
  if (entry === undefined) {
    const framework = listedFramework(state, id) ?? newFramework(state, { ...info, id }, NO_OPTIONS, null);
    received.set(id, (entry = { framework, tasks: [] }));
  }
  return entry;
}

/** Adds the received tasks to their frameworks' lists of completed tasks. Beyond the limits, the oldest are evicted. */
function listReceived(state: MasterState): void {
  const { completedFrameworks, reports, settings } = state;
  let hasPresumed = false;
  for (const [id, { framework: reported, tasks }] of reports.received) {
    // The framework may have subscribed, or been removed, since the report.
    const listed = listedFramework(state, id);
    if (tasks.length === 0 || (listed === undefined && isRemovedFramework(state, id))) continue;
    const framework = listed ?? reported;
    mergeTasks(framework, tasks);
    if (listed !== undefined && !listed.isPresumedCompleted) continue;
    hasPresumed = framework.isPresumedCompleted = true;
    for (const { startedMs, endedMs } of tasks) {
      framework.reregisteredMs = framework.registeredMs = Math.min(framework.registeredMs, startedMs);
      framework.unregisteredMs = Math.max(framework.unregisteredMs ?? 0, endedMs ?? 0);
    }
    completedFrameworks.set(id, framework);
  }
  reports.received.clear();
  if (!hasPresumed) return;
  const sorted = [...completedFrameworks.values()].sort((a, b) => a.unregisteredMs! - b.unregisteredMs!);
  completedFrameworks.clear();
  for (const framework of sorted) completedFrameworks.set(framework.id, framework);
  evictOldest(completedFrameworks, settings.maxCompletedFrameworks);
}

/**
 * Merges reported tasks into a framework's completed tasks. Tasks that this master already knows keep their records.
 */
function mergeTasks(framework: Framework, tasks: readonly Task[]): void {
  const all = framework.completedTasks.toArray();
  const agentIds = new Map(all.map(({ id, agentId }) => [id, agentId]));
  for (const task of tasks) {
    if (agentIds.get(task.id) === task.agentId || framework.unreachableTasks.has(task.id)) continue;
    all.push(task.framework === framework ? task : { ...task, framework });
  }
  framework.completedTasks.replace(all.sort((a, b) => (a.endedMs ?? 0) - (b.endedMs ?? 0)));
}
