/**
 * REREGISTER_AGENT: an agent reconnects and reports its tasks and executors. If the agent is registered, the master
 * reconciles both sides: it requests the status of unreported tasks and adds unknown ones. If the agent was unreachable
 * or unknown, its report is the source of truth.
 */
import { withFields } from '../../../base/with-fields.js';
import { MeteError } from '../../../base/errors.js';
import type { AgentInfo } from '../../../protocol/messages/framework.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { Resources } from '../../../resources/resources.js';
import { removeAddress, indexAddress } from './addresses.js';
import {
  activateAgent,
  addAgent,
  allocatorAgent,
  cancelReregistrationTimeout,
  changeTotal,
  closeLink,
  deactivateAgent,
  disconnectAgent,
  isStale,
  moveToLink,
  registeredTotal,
  rescindAgentOffers,
  setDiskPressure,
  applyMaintenance,
} from './agents.js';
import { clusterField, settleClusterId } from './cluster-id.js';
import { scheduleReport } from './completed-tasks.js';
import { endSilence, isOffered } from './conditions.js';
import { shutdownReason, continueDrain } from './drain.js';
import { repeatStarts } from '../tasks/reconcile.js';
import type { MasterEffect } from '../events.js';
import { addFramework, startFailoverTimeout, NO_OPTIONS } from '../frameworks/frameworks.js';
import { isRemovedFramework } from '../frameworks/removed.js';
import { sendKill } from '../tasks/kill.js';
import { recoverEnds } from '../offers/time-limits.js';
import { repeatConfirmations } from '../operations/confirmations.js';
import { reconcileAgentOperations } from '../operations/feedback.js';
import { sendCheckpointed } from '../operations/resource-operations.js';
import { markUnreachable } from './loss.js';
import { startPings, totalPingTimeoutMs } from './pings.js';
import { bindPrincipal, ownerRefusal } from './principals.js';
import { accessForAgent, agentAccessRefusal } from '../authorization.js';
import { agentRefusal, createAgent, refuseAgent, totalRefusal, registeredMessage } from './admission.js';
import { beginTransition, endTransition, isChanging } from './transitions.js';
import { cancelRemoval } from './unreachable.js';
import { auditDenial, info, toAgent, warn } from '../send.js';
import type { Agent, LinkRecord, MasterState } from '../state.js';
import { receiptFor } from '../tasks/executor-messages.js';
import { storeInRegistry } from '../registry-writes.js';
import { equalMessages, validateReregisterAgent } from '../validation/index.js';
import {
  addReportedExecutor,
  addReportedTask,
  adoptUnknownTasks,
  dropMissingExecutors,
  forwardLostStarts,
  missingTasks,
  restoreUnreachableTasks,
  sendReregisteredStatus,
  type Reconciliations,
  startSentOnce,
} from './reported-tasks.js';
import { awaitDevices } from './devices.js';
import { noteAgentId } from '../id-numbers.js';
import { dismissIfRenamed, checkIdentity } from './identity.js';
import { noteIdentity } from './record.js';
import type { Readmission as Call } from '../continuation.js';

export function reregisterAgent(state: MasterState, link: LinkRecord, call: Call, effects: MasterEffect[]): void {
  state.counters.plain.messages_reregister_slave++;
  const { agentInfo } = call;
  const { id } = agentInfo;
  if (id === undefined) {
    refuseAgent(link, 'REREGISTER_AGENT requires an agent id', effects);
    return;
  }
  if (isChanging(state, id)) return;
  // A machine leaves the cluster when its agent is marked gone, but must still learn that it has to end its tasks.
  if (link.refusal !== undefined && link.principal !== null && state.goneAgents.has(id)) {
    return shutDown(state, link, shutdownReason(state, link, call)!, effects);
  }
  const forbidden = agentAccessRefusal(state, link, call.agentInfo, 'reregister');
  if (forbidden !== null) auditDenial(link, call.type, { reason: forbidden }, effects);
  const stolen = ownerRefusal(state, link, id);
  const isIdBarred = stolen !== null || state.goneAgents.has(id);
  if (forbidden === null && isIdBarred && dismissIfRenamed(id, link, call, effects)) return;

  const refusal = forbidden ?? validateReregisterAgent(call) ?? stolen ?? agentRefusal(state, call);
  if (refusal !== null) {
    refuseAgent(link, refusal, effects);
    return;
  }
  const shutdown = shutdownReason(state, link, call);
  if (shutdown !== null) {
    shutDown(state, link, shutdown, effects);
    return;
  }
  const agent = state.agents.get(id);
  if (isStale(state, agent ?? null, link, effects)) return;

  // Reject a changed hostname if the agent is too old to send identity tokens (`lineage`). Without them, the master
  // cannot tell a renamed machine from a different machine.
  if (call.lineage === undefined && agent !== undefined && agent.info.hostname !== agentInfo.hostname) {
    shutDown(state, link, 'Agent attempted to reregister with different IP / hostname', effects);
    return;
  }
  settleClusterId(state, call, effects);
  if (checkIdentity(state, id, link, call, effects)) readmit(state, link, call, effects);
}

/** Readmits an agent that has passed the identity check. REQUIRES: no change to the agent's state is being stored. */
export function readmit(state: MasterState, link: LinkRecord, call: Call, effects: MasterEffect[]): void {
  const { agentInfo } = call;
  const id = agentInfo.id!;
  state.claimants.delete(link.id);
  noteAgentId(state, id);
  cancelRemoval(state, id);
  beginTransition(state, id, 'REREGISTERING');
  const continuation = { type: 'readmit', link: link.id, call } as const;
  const known = state.agents.get(id)?.info ?? state.recoveredAgents.get(id);
  const owner = bindPrincipal(state, link, id);
  const type = known === undefined ? 'MARK_AGENT_REACHABLE' : 'UPDATE_AGENT';
  const isStored = known !== undefined && equalMessages(known, agentInfo) && owner.principal === undefined;
  if (isStored) readmissionStored(state, link.id, call, true, effects);
  else storeInRegistry(state, { type, agentInfo, ...owner }, continuation, effects);
}

function shutDown(state: MasterState, link: LinkRecord, message: string, effects: MasterEffect[]): void {
  warn(effects, 'shutting down agent', { remote: link.remote, reason: message });
  effects.push({ type: 'Send', link: link.id, message: { type: 'SHUTDOWN_AGENT', message } });
  if (link.owner === null) closeLink(state, link.id, message, effects);
}

/** Completes a reregistration once it is stored. If the connection has closed meanwhile, the agent will retry. */
export function readmissionStored(
  state: MasterState,
  linkId: number,
  call: Call,
  ok: boolean,
  effects: MasterEffect[],
): void {
  const id = call.agentInfo.id!;
  const link = state.links.get(linkId) ?? null;
  if (!endTransition(state, id, 'REREGISTERING', ok, effects)) {
    if (link !== null) refuseAgent(link, 'the agent is being removed', effects);
    return;
  }
  const agent = state.agents.get(id);
  if (agent === undefined) readmitAgent(state, id, call, link, effects);
  else if (link !== null) reconnectAgent(state, agent, call, link, effects);
}

/** Adds an agent that was unreachable, recovered from the registry, or unknown. */
function readmitAgent(
  state: MasterState,
  id: AgentId,
  call: Call,
  link: LinkRecord | null,
  effects: MasterEffect[],
): void {
  const agent = createAgent(state, id, call, link, effects);
  if (agent === null) {
    revokeReadmission(state, call.agentInfo, effects);
    return;
  }
  const wasUnreachable = state.unreachableAgents.has(id);
  const isUnknown = !state.recoveredAgents.has(id);
  recoverFrameworks(state, call, effects);
  const message = wasUnreachable ? 'Unreachable agent re-reregistered' : 'Unknown agent reregistered';
  for (const { executorInfo, frameworkId } of call.executors ?? []) {
    addReportedExecutor(state, agent, executorInfo, frameworkId);
  }
  const entered = (call.tasks ?? []).flatMap((reported) => addReportedTask(state, agent, reported, effects) ?? []);
  agent.reregisteredMs = state.nowMs;
  state.counters.plain.slave_reregistrations++;
  addAgent(state, agent, link, effects);
  noteIdentity(state, agent, effects, call.lineage);
  if (call.lacksId === true) toAgent(agent, registeredMessage(state, agent), effects);
  recoverEnds(state, agent, call.tasks ?? []);
  restoreUnreachableTasks(state, agent);
  agent.rejectsTasks = call.drainConfig !== undefined && agent.tasks.size > 0;
  if (agent.rejectsTasks && isOffered(agent)) deactivateAgent(state, agent, effects);
  toAgent(agent, reregisteredMessage(state, agent, missingTasks(state, agent, call, effects)), effects);
  startPings(state, agent, effects);
  if (isUnknown) for (const task of entered) sendReregisteredStatus(state, task, message, effects);
  else repeatStarts(state, entered.filter(startSentOnce(call)), effects);
  shutDownRemoved(state, agent, call, effects);
  sendFrameworkInfos(state, agent, call, effects);
  reconcileAgentOperations(state, agent, call.operations, effects);
  continueDrain(state, agent, effects);
  scheduleReport(state, id, effects);
  info(effects, 'agent reregistered', { agent: id });
}

/**
 * Undoes a readmission in the registry, by marking the agent unreachable. Called when the master refuses an agent after
 * the registry write. Without this, the next leader would wait for the refused agent to reregister.
 */
function revokeReadmission(state: MasterState, agentInfo: AgentInfo, effects: MasterEffect[]): void {
  const id = agentInfo.id!;
  if (state.recoveredAgents.has(id)) return;
  state.unreachableAgents.delete(id);
  state.recoveredAgents.set(id, agentInfo);
  markUnreachable(state, id, 'the agent was refused', effects);
}

/**
 * Adds the frameworks that the agent reports and the master does not know, as after a failover. Their tasks keep
 * running while the master waits for the frameworks to resubscribe.
 */
function recoverFrameworks(state: MasterState, call: Call, effects: MasterEffect[]): void {
  for (const frameworkInfo of call.frameworks ?? []) {
    const { id } = frameworkInfo;
    if (id === undefined || state.frameworks.has(id) || isRemovedFramework(state, id)) continue;
    const reported = withFields(frameworkInfo, { id });
    startFailoverTimeout(state, addFramework(state, reported, NO_OPTIONS, null), effects);
  }
}

function reregisteredMessage(
  state: MasterState,
  agent: Agent,
  reconciliations: Reconciliations,
): MessageOf<'AGENT_REREGISTERED'> {
  return {
    type: 'AGENT_REREGISTERED',
    agentId: agent.id,
    masterId: state.settings.masterInfo.id,
    ...clusterField(state),
    totalPingTimeoutSeconds: totalPingTimeoutMs(state) / 1000,
    messages: receiptFor(state, agent.id),
    ...accessForAgent(state),
    ...(reconciliations.length === 0 ? {} : { reconciliations }),
  };
}

/** Shuts down removed frameworks on the agent. */
function shutDownRemoved(state: MasterState, agent: Agent, call: Call, effects: MasterEffect[]): void {
  for (const { id } of call.frameworks ?? []) {
    if (id === undefined || !isRemovedFramework(state, id)) continue;
    toAgent(agent, { type: 'SHUTDOWN_FRAMEWORK', frameworkId: id }, effects);
  }
}

/**
 * Sends the agent the current FrameworkInfo of each framework that it has reported, since its copies may be outdated.
 */
function sendFrameworkInfos(state: MasterState, agent: Agent, call: Call, effects: MasterEffect[]): void {
  for (const { id } of call.frameworks ?? []) {
    const framework = id === undefined ? undefined : state.frameworks.get(id);
    if (framework === undefined || framework.recovered) continue;
    toAgent(agent, { type: 'UPDATE_FRAMEWORK_INFO', frameworkInfo: framework.info }, effects);
  }
}

/** Reconnects a registered agent. */
function reconnectAgent(state: MasterState, agent: Agent, call: Call, link: LinkRecord, effects: MasterEffect[]): void {
  let total: Resources;
  try {
    total = registeredTotal(call, agent.checkpointed);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    shutDown(state, link, error.reason, effects);
    return;
  }
  const refusal = totalRefusal(state, agent.id, total);
  if (refusal !== null) {
    refuseAgent(link, refusal, effects);
    return;
  }
  if (!total.equals(agent.total)) rescindAgentOffers(state, agent, effects);
  changeTotal(state, agent, total);
  if (agent.link !== null && agent.link !== link.id) {
    // Treat the old connection as lost. It may have been broken for some time, and dropped messages.
    closeLink(state, agent.link, 'agent reregistered on another connection', effects);
    disconnectAgent(state, agent, effects);
  }

  const { ip, info: before } = agent;
  updateDescription(state, agent, call);
  moveToLink(state, agent, call, link, effects);
  if (agent.ip !== ip || agent.info.hostname !== before.hostname) applyMaintenance(state, agent);
  noteIdentity(state, agent, effects, call.lineage);

  recoverFrameworks(state, call, effects);
  reconcileKnown(state, agent, call, effects);
  cancelReregistrationTimeout(agent, effects);
  endSilence(state, agent);
  setDiskPressure(state, agent, call.hasDiskPressure ?? false, effects);
  agent.rejectsTasks = call.drainConfig !== undefined;
  activateAgent(state, agent);
  sendFrameworkInfos(state, agent, call, effects);
  sendCheckpointed(agent, effects);
  repeatConfirmations(state, agent, effects);
  reconcileAgentOperations(state, agent, call.operations, effects);
  continueDrain(state, agent, effects);
  if (state.reports.requested.has(agent.id)) scheduleReport(state, agent.id, effects);
  info(effects, 'agent reconnected', { agent: agent.id });
}

function updateDescription(state: MasterState, agent: Agent, call: Call): void {
  removeAddress(state, agent);
  agent.info = withFields(call.agentInfo, { id: agent.id });
  indexAddress(state, agent);
  agent.version = call.version;
  agent.release = call.release;
  awaitDevices(state, agent);
  agent.capabilities = new Set(call.capabilities ?? []);
  agent.resourceVersion = call.resourceVersion;
  agent.defaultUsers = call.defaultUsers ?? [];
  agent.confines = call.confines ?? false;
  agent.reregisteredMs = state.nowMs;
  agent.offerFields = null;
  state.allocator.updateAgent(agent.id, allocatorAgent(agent));
}

/** Reconciles the tasks and executors of the master and the agent. */
function reconcileKnown(state: MasterState, agent: Agent, call: Call, effects: MasterEffect[]): void {
  toAgent(agent, reregisteredMessage(state, agent, missingTasks(state, agent, call, effects)), effects);
  dropMissingExecutors(state, agent, call);
  forwardLostStarts(state, agent, call, effects);
  for (const { frameworkId, taskId, state: taskState } of call.tasks ?? []) {
    const task = state.frameworks.get(frameworkId)?.tasks.get(taskId);
    if (task?.agent === agent && !isTerminal(taskState)) sendKill(task, effects);
  }
  adoptUnknownTasks(state, agent, call, effects);
  recoverEnds(state, agent, call.tasks ?? []);
  shutDownRemoved(state, agent, call, effects);
}
