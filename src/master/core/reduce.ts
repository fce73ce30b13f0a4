/**
 * The master's core: dispatches events to their handlers. Calls of frameworks and agents are accepted only on the
 * connection on which they subscribed or registered.
 */
import type { LinkId } from '../../base/core.js';
import { countRows } from '../../protocol/codec/columns.js';
import type { AgentCall, MessageOf, SchedulerCall } from '../../protocol/messages/messages.js';
import type { AgentId, FrameworkId } from '../../protocol/schema/schema.js';
import { checkContention } from './frameworks/contention.js';
import { acceptOffers } from './offers/accept-call.js';
import { acceptBefore } from './optimistic/accepts.js';
import { optimisticTimerFired, settleOptimistic } from './optimistic/review.js';
import { removalStored, unreachableStored } from './agents/loss.js';
import { drainedStored, drainTimerFired, completeDrains, goneStored } from './agents/drain.js';
import { disconnectAgent, reconnectTimedOut } from './agents/agents.js';
import { completedTasksReported, continueReports } from './agents/completed-tasks.js';
import { publish } from './changes.js';
import { request, revive, suppress } from './frameworks/demand.js';
import { checkNextDemand } from './frameworks/unmet-demand.js';
import type { MasterEffect, MasterEvent } from './events.js';
import { messageToFramework } from './tasks/executor-messages.js';
import { exitedExecutor, messageToExecutor, shutdownExecutor } from './tasks/executors.js';
import {
  sendHeartbeat,
  disconnectFramework,
  failoverTimedOut,
  noteCall,
  removeFramework,
  silenceTimerFired,
} from './frameworks/frameworks.js';
import { kill } from './tasks/kill-call.js';
import { launchTooLong } from './tasks/launch.js';
import { respondToInverseOffers } from './offers/inverse-offers.js';
import { decline } from './offers/offers.js';
import { allocate } from './offers/send-offers.js';
import { timeOutOffers } from './offers/timeouts.js';
import { operatorCalled, operatorStored } from './operators/operator-calls.js';
import { acknowledgeOperation, reconcileOperations, operationStatusUpdate } from './operations/feedback.js';
import { pong } from './agents/pings.js';
import { allocateWithPreemption, preemptionTimerFired } from './preemption/index.js';
import { labelTasks } from './preemption/labels.js';
import { reconcile } from './tasks/reconcile.js';
import { rejectBeforeRecovery, recoveryTimedOut, registryRecovered } from './recovery.js';
import { admissionStored, registerAgent, unregisterAgent } from './agents/registration.js';
import { runRegistryGc, pruned } from './agents/registry-gc.js';
import { pingTimedOut, removalsDue, reregistrationTimedOut, cancelRemoval } from './agents/unreachable.js';
import { readmissionStored, reregisterAgent } from './agents/reregistration.js';
import { callRefused } from './frameworks/invalid-call.js';
import { storePromises, watchPromises } from './promises.js';
import { storeRoleUsages } from './role-usages.js';
import { armAllocation, toLink } from './send.js';
import type { Agent, Framework, LinkRecord, MasterState } from './state.js';
import { beginStop, isLeftToNextMaster } from './stopping.js';
import { acknowledge, statusUpdate } from './tasks/status-updates.js';
import { subscribe, updateInPlace } from './frameworks/subscribe.js';
import { updateAgent } from './agents/update.js';
import { refuseClaimantsOnPong, dropClaimant } from './agents/identity.js';
import { confirmationTimedOut, takeConfirmation } from './operations/confirmations.js';
import { noteIdentity } from './agents/record.js';

type Handler<Owner, Call> = (state: MasterState, owner: Owner, call: Call, effects: MasterEffect[]) => void;

/** The handlers for calls from a subscribed framework. */
const FRAMEWORK_CALLS: {
  readonly [K in Exclude<SchedulerCall['type'], 'SUBSCRIBE'>]: Handler<Framework, MessageOf<K>>;
} = {
  TEARDOWN: (state, framework, _call, effects) => {
    state.counters.plain.messages_unregister_framework++;
    removeFramework(state, framework, effects);
  },
  ACCEPT: (state, framework, call, effects) => {
    acceptOffers(state, framework, labelTasks(state, framework, call), effects);
  },
  DECLINE: decline,
  ACCEPT_INVERSE_OFFERS: respondToInverseOffers,
  DECLINE_INVERSE_OFFERS: respondToInverseOffers,
  REVIVE: revive,
  SUPPRESS: suppress,
  KILL: kill,
  SHUTDOWN: shutdownExecutor,
  ACKNOWLEDGE: acknowledge,
  RECONCILE: reconcile,
  MESSAGE: messageToExecutor,
  REQUEST: request,
  ACKNOWLEDGE_OPERATION_STATUS: acknowledgeOperation,
  RECONCILE_OPERATIONS: reconcileOperations,
  UPDATE_FRAMEWORK: updateInPlace,
};

/** The handlers for calls from a registered agent. */
const AGENT_CALLS: {
  readonly [K in Exclude<AgentCall['type'], 'REGISTER_AGENT' | 'REREGISTER_AGENT'>]: Handler<Agent, MessageOf<K>>;
} = {
  UNREGISTER_AGENT: unregisterAgent,
  UPDATE_AGENT: updateAgent,
  STATUS_UPDATE: statusUpdate,
  EXITED_EXECUTOR: exitedExecutor,
  OPERATION_STATUS_UPDATE: (state, agent, update, effects) => {
    if (!takeConfirmation(agent, update.operation, effects)) operationStatusUpdate(state, agent, update, effects);
  },
  EXECUTOR_TO_FRAMEWORK: messageToFramework,
  COMPLETED_TASKS: completedTasksReported,
  PONG: (state, agent, { lineage }, effects) => {
    pong(state, agent);
    if (lineage !== undefined) noteIdentity(state, agent, effects, lineage);
    refuseClaimantsOnPong(state, agent, effects);
    cancelRemoval(state, agent.id);
  },
};

/** Timers of a single framework or agent, such as `ping/<agent id>`. */
const TIMERS: Readonly<Record<string, (state: MasterState, id: string, effects: MasterEffect[]) => void>> = {
  heartbeat: (state, id, effects) => {
    const framework = state.frameworks.get(id as FrameworkId);
    if (framework !== undefined) sendHeartbeat(state, framework, effects);
  },
  failover: (state, id, effects) => failoverTimedOut(state, id as FrameworkId, effects),
  silence: (state, id, effects) => silenceTimerFired(state, id as FrameworkId, effects),
  drain: (state, id, effects) => drainTimerFired(state, id as AgentId, effects),
  claim: (state, link, effects) => dropClaimant(state, Number(link), effects),
  confirm: (_state, id, effects) => confirmationTimedOut(Number(id), effects),
  ping: (state, id, effects) => pingTimedOut(state, id as AgentId, effects),
  reconnect: (state, id, effects) => reconnectTimedOut(state, id as AgentId, effects),
  reregister: (state, id, effects) => reregistrationTimedOut(state, id as AgentId, effects),
};

/** Handles one event: updates the state and appends effects. Event times must not decrease. */
export function reduceMaster(state: MasterState, event: MasterEvent, effects: MasterEffect[]): void {
  if (state.hasExited) return;
  if (event.at > state.nowMs) state.nowMs = event.at;
  if (!state.isRecovered && rejectBeforeRecovery(state, event, effects)) return;
  if (state.isStopping && isLeftToNextMaster(state, event)) return;
  switch (event.type) {
    case 'MessageReceived':
      messageReceived(state, event.link, event.message, effects);
      break;
    case 'TimerFired':
      timerFired(state, event.timer, effects);
      break;
    case 'LinkOpened':
      state.links.set(event.link, newLink(event.link, event.remote));
      break;
    case 'LinkAuthenticated':
      linkAuthenticated(state, event);
      break;
    case 'LaunchTooLong':
      launchTooLong(state, event, effects);
      break;
    case 'CallRefused':
      callRefused(state, event, effects);
      break;
    case 'CallDelayed':
      callDelayed(state, event.link);
      break;
    case 'LinkClosed':
      linkClosed(state, event, effects);
      break;
    case 'RegistryRecovered':
      registryRecovered(state, event, effects);
      break;
    case 'RegistryStored':
      registryStored(state, event, effects);
      break;
    case 'OperatorCalled':
      operatorCalled(state, event.request, event.call, effects);
      break;
    case 'StopRequested':
      beginStop(state, effects);
      break;
  }
  settleOptimistic(state, handleCall, effects);
  if (state.drainCandidates.size > 0) completeDrains(state, effects);
  if (state.changes !== null) publish(state, effects);
  armAllocation(state, effects);
}

function newLink(id: LinkId, remote: string): LinkRecord {
  return {
    id,
    remote,
    owner: null,
    principal: null,
    isAuthenticated: false,
  };
}

function linkAuthenticated(state: MasterState, event: Extract<MasterEvent, { type: 'LinkAuthenticated' }>): void {
  const link = state.links.get(event.link);
  if (link === undefined) return;
  link.principal = event.principal;
  link.purposes = event.purposes;
  link.isV1 = event.isV1;
  link.refusal = event.refusal;
  link.isAuthenticated = event.refusal === undefined;
}

function messageReceived(
  state: MasterState,
  linkId: LinkId,
  message: SchedulerCall | AgentCall,
  effects: MasterEffect[],
): void {
  const link = state.links.get(linkId);
  if (link === undefined) {
    state.counters.plain.dropped_messages += countRows([message]);
    return;
  }
  const { owner } = link;
  const { type } = message;
  if (type === 'SUBSCRIBE' && owner?.type !== 'agent') subscribe(state, link, message, effects);
  else if (type === 'REGISTER_AGENT' && owner?.type !== 'framework') registerAgent(state, link, message, effects);
  else if (type === 'REREGISTER_AGENT' && owner?.type !== 'framework') reregisterAgent(state, link, message, effects);
  else if (owner?.type === 'framework' && type in FRAMEWORK_CALLS) {
    noteCall(state, owner.framework);
    owner.framework.counters.calls[type as keyof typeof FRAMEWORK_CALLS]++;
    handleCall(state, owner.framework, message as SchedulerCall, effects);
  } else if (owner?.type === 'agent' && type in AGENT_CALLS) {
    const handler = AGENT_CALLS[type as keyof typeof AGENT_CALLS] as Handler<Agent, typeof message>;
    handler(state, owner.agent, message, effects);
  } else rejectUnregistered(state, link, message, effects);
}

function handleCall(state: MasterState, framework: Framework, call: SchedulerCall, effects: MasterEffect[]): void {
  const handler = FRAMEWORK_CALLS[call.type as keyof typeof FRAMEWORK_CALLS] as Handler<Framework, SchedulerCall>;
  const accept = acceptBefore(framework, call);
  if (accept === undefined) handler(state, framework, call, effects);
  else accept.laterCalls.push(call);
}

/** Rejects a call from a framework that has not subscribed, or an agent that has not registered, on this connection. */
function rejectUnregistered(
  state: MasterState,
  link: LinkRecord,
  message: SchedulerCall | AgentCall,
  effects: MasterEffect[],
): void {
  state.counters.plain.dropped_messages += countRows([message]);
  if (link.owner !== null) return;
  if (message.type in AGENT_CALLS) toLink(link.id, { type: 'PING', connected: false }, effects);
  else toLink(link.id, { type: 'ERROR', message: 'Framework disconnected' }, effects);
}

function callDelayed(state: MasterState, linkId: LinkId): void {
  const owner = state.links.get(linkId)?.owner;
  if (owner?.type === 'framework') owner.framework.delayedCalls++;
}

function linkClosed(
  state: MasterState,
  event: Extract<MasterEvent, { type: 'LinkClosed' }>,
  effects: MasterEffect[],
): void {
  const link = state.links.get(event.link);
  if (link === undefined) return;
  state.links.delete(event.link);
  state.claimants.delete(event.link);
  if (link.owner?.type === 'framework') disconnectFramework(state, link.owner.framework, effects, event.isTimeout);
  else if (link.owner?.type === 'agent') disconnectAgent(state, link.owner.agent, effects);
}

function timerFired(state: MasterState, timer: string, effects: MasterEffect[]): void {
  if (timer === 'allocate') {
    if (state.preemption === null) allocate(state, effects);
    else allocateWithPreemption(state, state.preemption, effects);
    storeRoleUsages(state, effects);
    watchPromises(state, effects);
  } else if (timer === 'offers') timeOutOffers(state, effects);
  else if (timer === 'optimistic') optimisticTimerFired(state, effects);
  else if (timer === 'recovered') recoveryTimedOut(state, effects);
  else if (timer === 'removals') removalsDue(state, effects);
  else if (timer === 'registry-gc') runRegistryGc(state, effects);
  else if (timer === 'reports') continueReports(state, effects);
  else if (timer === 'demand') checkNextDemand(state, effects);
  else if (timer === 'contention') checkContention(state, effects);
  else if (timer === 'promises') storePromises(state, effects);
  else if (timer === 'preemption') preemptionTimerFired(state, effects);
  else {
    const slash = timer.indexOf('/');
    TIMERS[timer.slice(0, slash)]?.(state, timer.slice(slash + 1), effects);
  }
}

function registryStored(
  state: MasterState,
  { store, ok, kept }: Extract<MasterEvent, { type: 'RegistryStored' }>,
  effects: MasterEffect[],
): void {
  const then = state.stores.get(store);
  if (then === undefined) return;
  state.stores.delete(store);
  switch (then.type) {
    case 'admit':
      admissionStored(state, then.agentInfo, then.link, then.call, ok, effects);
      break;
    case 'readmit':
      readmissionStored(state, then.link, then.call, ok, effects);
      break;
    case 'unreachable':
      unreachableStored(state, then.agentId, then.unreachableMs, then.message, ok, effects);
      break;
    case 'remove':
      removalStored(state, then, ok, effects);
      break;
    case 'drained':
      drainedStored(state, then.agentId, effects);
      break;
    case 'gone':
      goneStored(state, then.agentId, then.goneMs, then.request, ok, effects);
      break;
    case 'pruned':
      pruned(state, then, new Set(kept), effects);
      break;
    case 'record':
    case 'weights':
    case 'usages':
    case 'promises':
      break;
    case 'operator':
      operatorStored(state, then.request, then.call, ok, effects);
      break;
  }
}
