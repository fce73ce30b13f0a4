/**
 * Registration with the master: detection, backoff, registration, reregistration, pings.
 *
 * The agent is RUNNING only while it is registered over the current connection. Any interruption (a disconnect, missing
 * pings, a ping that reports the agent as disconnected, another leader) leads to DISCONNECTED and, after a random
 * backoff, to a new registration with all running tasks. Facts: `detected`, `doReliableRegistration`, `registered`,
 * `reregistered`, `ping` of Mesos' agent.
 */
import { nextBackoffMs } from '../../base/backoff.js';
import type { LinkId } from '../../base/core.js';
import type { ReportedTask } from '../../protocol/messages/agent.js';
import type { AgentCall, MessageOf } from '../../protocol/messages/messages.js';
import { isTerminal } from '../../protocol/messages/task.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import { checkpointAgent } from './checkpoint.js';
import { workingResources } from './device-state.js';
import { reportDiskPressure } from './disk-pressure.js';
import { nextRandom } from './random.js';
import type { Effects, EventOf } from './events.js';
import { forwardUpdates, storeAndForward } from './forwarding.js';
import { resumeMessages } from './messages-to-framework.js';
import { resumeOperations } from './operation-statuses.js';
import { dropMessage, log, sendToMaster } from './send.js';
import { type AgentState, droppedState, type Framework, TIMERS, waitingContainers } from './state.js';
import { pauseStreams, resumeStreams } from './status-updates.js';
import { reportOf } from './task-reports.js';
import { makeStatus } from './task-status.js';
import { defaultUsersOf } from './task-users.js';
import { countPing, joinCluster, noteConflict, renewToken, renounceId, tokenAccepted } from './identity.js';
import { noteFormerUses } from './volume-uses.js';

/** The longest pause after a failed connection, unless the first backoff is longer. */
const RECONNECT_MS = 5000;
const CONFLICT_RETRY_MS = 2000;

/** A new leading master, possibly the same one, or none. */
export function masterDetected(state: AgentState, event: EventOf<'MasterDetected'>, effects: Effects): void {
  if (event.master !== state.master) closeMasterLink(state, 'leadership changed', effects);
  state.master = event.master;
  state.masterSinceMs = state.nowMs;
  if (state.recovering.size > 0) return;
  if (event.master === null) log(effects, 'info', 'lost the leading master', {});
  else log(effects, 'info', 'new master detected', { master: event.master });
  disconnect(state, effects);
}

/**
 * Marks the agent as unregistered and schedules a registration with random backoff, if there is a master. The backoff
 * counts from `sinceMs`.
 */
export function disconnect(state: AgentState, effects: Effects, sinceMs = state.nowMs): void {
  pauseStreams(state.streams);
  effects.push({ type: 'ClearTimer', timer: TIMERS.ping });
  if (state.phase === 'TERMINATING') return;
  state.phase = 'DISCONNECTED';
  if (state.master === null) {
    effects.push({ type: 'ClearTimer', timer: TIMERS.register });
    return;
  }
  state.registrationBackoffMs = state.config.registrationBackoffMs;
  pauseBeforeRegistration(state, effects, sinceMs);
}

/** Schedules the next attempt at a random time in [0, backoff] after `sinceMs`, and doubles the backoff. */
function pauseBeforeRegistration(state: AgentState, effects: Effects, sinceMs = state.nowMs): void {
  const backoffMs = Math.min(state.registrationBackoffMs, state.config.registrationBackoffMaxMs);
  state.registrationBackoffMs = nextBackoffMs(backoffMs);
  const dueMs = Math.max(state.nowMs, sinceMs + nextRandom(state.random) * backoffMs);
  effects.push({ type: 'SetTimer', timer: TIMERS.register, atMs: dueMs });
}

/** The backoff has expired: connects, or registers over an open connection. */
export function registerTimerFired(state: AgentState, effects: Effects): void {
  if (state.phase !== 'DISCONNECTED' || state.master === null) return;
  if (state.masterLink === null) effects.push({ type: 'ConnectMaster', address: state.master });
  else register(state, effects);
  pauseBeforeRegistration(state, effects);
}

/**
 * A long backoff protects a master that is slow to answer, but one that is down needs no protection, and its agents
 * should be back soon after it. They pause for at least half the time, so that 5,000 arrive at about 1,300 a second.
 */
export function masterUnreachable(state: AgentState, effects: Effects): void {
  if (state.phase !== 'DISCONNECTED' || state.master === null || state.masterLink !== null) return;

  // The backoff was doubled when the timer was set. While it is short, that timer is soon enough.
  const longestMs = Math.max(RECONNECT_MS, state.config.registrationBackoffMs);
  if (state.registrationBackoffMs / 2 <= longestMs) return;

  const pauseMs = ((1 + nextRandom(state.random)) * longestMs) / 2;
  effects.push({ type: 'SetTimer', timer: TIMERS.register, atMs: state.nowMs + pauseMs });
}

export function masterLinkOpened(state: AgentState, event: EventOf<'MasterLinkOpened'>, effects: Effects): void {
  if (state.master === null || (event.master !== undefined && event.master !== state.master)) {
    effects.push({ type: 'CloseLink', link: event.link, reason: 'not the leading master' });
    return;
  }
  if (state.masterLink !== null && state.masterLink !== event.link) {
    closeMasterLink(state, 'replaced by a newer connection', effects);
    if (state.phase === 'RUNNING') disconnect(state, effects);
  }
  state.masterLink = event.link;
  if (state.phase === 'DISCONNECTED') register(state, effects);
}

/** Handles the loss of a connection; returns whether it was that of the master. */
export function masterLinkClosed(state: AgentState, link: LinkId, reason: string, effects: Effects): boolean {
  if (link !== state.masterLink) return false;
  state.masterLink = null;
  log(effects, 'warn', 'disconnected from the master', { reason });
  disconnect(state, effects);
  return true;
}

function closeMasterLink(state: AgentState, reason: string, effects: Effects): void {
  if (state.masterLink !== null) effects.push({ type: 'CloseLink', link: state.masterLink, reason });
  state.masterLink = null;
}

function register(state: AgentState, effects: Effects): void {
  if (state.identity.conflict === 'RENOUNCE') {
    if (state.frameworks.size > 0) {
      // The wait for its executors to end needs no backoff.
      state.registrationBackoffMs = CONFLICT_RETRY_MS;
      return;
    }
    renounceId(state, effects);
  }

  renewToken(state, effects);
  sendToMaster(state, registration(state), effects);
}

export function conflictReported(state: AgentState, message: MessageOf<'AGENT_CONFLICT'>, effects: Effects): void {
  if (state.phase !== 'DISCONNECTED' && state.phase !== 'RUNNING') return;

  noteConflict(state, message, effects);
  if (message.action === 'WAIT') {
    effects.push({ type: 'SetTimer', timer: TIMERS.register, atMs: state.nowMs + CONFLICT_RETRY_MS });
    return;
  }

  // Responses to earlier attempts must not reach the new agent.
  closeMasterLink(state, 'giving up the agent id', effects);
  disconnect(state, effects);
}

function registration(state: AgentState): AgentCall {
  const { info, config, resourceVersion } = state;
  const defaultUsers = defaultUsersOf(config);
  const isAnyLost = state.devices.all.some(({ isLost }) => isLost === true);
  const common = {
    agentInfo: info,
    version: config.version,
    ...(config.release === null ? {} : { release: config.release }),
    capabilities: [...config.capabilities],
    checkpointedResources: resourcesToMessages(state.checkpointedResources),
    resourceVersion,
    lineage: state.identity.lineage,
    clusterId: state.identity.clusterId,
    ...(state.volumeUses.size === 0 ? {} : { volumeUses: [...state.volumeUses.values()] }),
    ...(defaultUsers.length === 0 ? {} : { defaultUsers }),
    ...(config.confines ? { confines: true } : {}),
    ...(config.advertisedIp === null ? {} : { advertisedIp: config.advertisedIp }),
    ...(state.hasDiskPressure === true ? { hasDiskPressure: true } : {}),
    ...(isAnyLost ? { workingResources: resourcesToMessages(workingResources(state)) } : {}),
  };
  if (info.id === undefined) return { type: 'REGISTER_AGENT', ...common };
  const executors: NonNullable<MessageOf<'REREGISTER_AGENT'>['executors']> = [];
  const tasks: ReportedTask[] = [];
  for (const framework of state.frameworks.values()) {
    for (const task of framework.tasks.values()) tasks.push(reportOf(state, task));
    tasks.push(...endedTasks(state, framework));
    for (const executor of framework.executors.values()) {
      if (executor.generated || executor.state === 'TERMINATED') continue;
      executors.push({
        executorInfo: executor.info,
        frameworkId: framework.id,
        containerId: executor.containerId,
        ...(executor.pid === null ? {} : { pid: executor.pid }),
      });
    }
  }
  return {
    type: 'REREGISTER_AGENT',
    ...common,
    executors,
    tasks,
    frameworks: [...state.frameworks.values()].map((framework) => framework.info),
    completedFrameworks: [...state.completedFrameworks.values()].map((framework) => framework.info),
    operations: [...state.operations.values()].map(({ operation }) => operation),
    ...(state.identity.isRenamed ? { isRenamed: true } : {}),
    ...(state.hasAllTasks ? { hasAllTasks: true } : {}),
    ...(state.drainConfig === null ? {} : { drainConfig: state.drainConfig }),
  };
}

/**
 * Tasks without an executor that have an unacknowledged terminal update. Without them a new master would report such a
 * task as gone before it receives the update.
 */
function endedTasks(state: AgentState, { id: frameworkId, tasks }: Framework): ReportedTask[] {
  const agentId = state.info.id!;
  return [...(state.streams.byFramework.get(frameworkId)?.values() ?? [])].flatMap(({ taskId, pending }) => {
    const last = pending.at(-1)?.status;
    if (tasks.has(taskId) || last === undefined || !isTerminal(last.state)) return [];
    const { status, uuid } = pending[0]!;
    const delivering = { statusUpdateState: status.state, statusUpdateUuid: uuid! };
    const endedMs = pending.at(-1)!.timestamp * 1000;
    return [{ name: taskId, taskId, frameworkId, agentId, state: last.state, ...delivering, endedMs }];
  });
}

export function registered(state: AgentState, message: MessageOf<'AGENT_REGISTERED'>, effects: Effects): void {
  if (state.info.id !== undefined && state.info.id !== message.agentId) {
    exitWithWrongId(state, 'Registered', message.agentId, effects);
    return;
  }
  if (state.phase !== 'DISCONNECTED') {
    dropMessage(state, effects, 'ignoring a registration', { phase: state.phase });
    return;
  }
  if (state.info.id === undefined) state.info = { ...state.info, id: message.agentId };
  run(state, message, effects);
  reportDiskPressure(state, effects);
}

export function reregistered(state: AgentState, message: MessageOf<'AGENT_REREGISTERED'>, effects: Effects): void {
  if (state.info.id !== message.agentId) {
    exitWithWrongId(state, 'Re-registered', message.agentId, effects);
    return;
  }
  if (state.phase !== 'DISCONNECTED' && state.phase !== 'RUNNING') {
    dropMessage(state, effects, 'ignoring a re-registration', { phase: state.phase });
    return;
  }
  if (state.phase === 'DISCONNECTED') run(state, message, effects);
  state.devices.isReported = false;
  reportDiskPressure(state, effects);
  for (const { frameworkId, tasks } of message.reconciliations ?? []) {
    const framework = state.frameworks.get(frameworkId);
    for (const { taskId } of tasks) {
      if (framework?.tasks.has(taskId) === true) continue;
      log(effects, 'warn', 'the master reconciles an unknown task', { frameworkId, taskId });
      const text = 'Reconciliation: task unknown to the agent';
      const to = droppedState(framework);
      const update = makeStatus(state, frameworkId, taskId, to, 'REASON_RECONCILIATION', text);
      storeAndForward(state, update, undefined, effects);
    }
  }
}

function run(
  state: AgentState,
  message: MessageOf<'AGENT_REGISTERED'> | MessageOf<'AGENT_REREGISTERED'>,
  effects: Effects,
): void {
  state.phase = 'RUNNING';
  state.hasAllTasks = true;
  checkpointAgent(state, effects);
  joinCluster(state, message.clusterId, effects);
  noteFormerUses(state, effects);
  tokenAccepted(state, message.type === 'AGENT_REGISTERED', effects);
  state.pingTimeoutMs = message.totalPingTimeoutSeconds * 1000;
  log(effects, 'info', message.type === 'AGENT_REGISTERED' ? 'registered' : 're-registered', {
    agentId: message.agentId,
    masterId: message.masterId,
  });
  useAccess(message, effects);
  effects.push({ type: 'ClearTimer', timer: TIMERS.register });
  setPingTimer(state, effects);
  resumeMessages(state, message, effects);
  forwardUpdates(state, resumeStreams(state.streams, state.nowMs), effects);
  resumeOperations(state, effects);
}

export function useAccess(
  { acls, fullAcls, revoked }: Omit<MessageOf<'UPDATE_ACCESS'>, 'type'>,
  effects: Effects,
): void {
  effects.push({ type: 'UseClusterAcls', acls: fullAcls ?? acls ?? null });
  if (revoked !== undefined) effects.push({ type: 'RevokeCertificates', ids: revoked });
}

function exitWithWrongId(state: AgentState, verb: string, id: string, effects: Effects): void {
  state.exited = true;
  const reason = `${verb} but got wrong id: ${id} (expected: ${state.info.id ?? ''})`;
  effects.push({ type: 'Exit', reason, code: 1, forGood: false, keep: waitingContainers(state) });
}

function setPingTimer(state: AgentState, effects: Effects): void {
  effects.push({ type: 'SetTimer', timer: TIMERS.ping, atMs: state.nowMs + state.pingTimeoutMs });
}

/** Responds in every phase, so that a slow agent is not considered dead. */
export function ping(state: AgentState, connected: boolean, effects: Effects): void {
  const news = countPing(state, effects) ? { lineage: state.identity.lineage } : {};
  sendToMaster(state, { type: 'PONG', ...news }, effects);
  if (state.phase !== 'RUNNING') return;
  if (connected) {
    setPingTimer(state, effects);
    return;
  }
  log(effects, 'info', 'the master considers the agent disconnected; reregistering');
  disconnect(state, effects);
}

export function pingTimerFired(state: AgentState, effects: Effects): void {
  if (state.phase !== 'RUNNING') return;
  log(effects, 'warn', 'no pings from the master', { withinMs: state.pingTimeoutMs });
  closeMasterLink(state, 'no pings from the master', effects);
  disconnect(state, effects);
}
