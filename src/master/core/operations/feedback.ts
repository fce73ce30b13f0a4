/**
 * Handles operation feedback: a framework that gives an operation (such as RESERVE) an id gets status updates for it.
 * The master forwards the agent's updates and the framework's acknowledgements, and answers reconciliations with the
 * latest status. Operations take effect without waiting for feedback.
 *
 * Facts: `updateOperationStatus`, `acknowledgeOperationStatus`, `reconcileOperations`, `sendBulkOperationFeedback` of
 * Mesos' master.
 */
import { defined } from '../../../base/defined.js';
import { mix32 } from '../../../base/mix32.js';
import type { AgentOperation } from '../../../protocol/messages/agent.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { OperationMessage, OperationState, OperationStatus } from '../../../protocol/messages/offer.js';
import type { AgentId, OperationId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { isRemovedFramework } from '../frameworks/removed.js';
import { toAgent, toFramework, warn } from '../send.js';
import type { Agent, FeedbackOperation, Framework, MasterState } from '../state.js';
import type { Refusal } from '../validation/index.js';

/** Terminal states. */
const FINAL: ReadonlySet<OperationState> = new Set<OperationState>([
  'OPERATION_FINISHED',
  'OPERATION_FAILED',
  'OPERATION_ERROR',
  'OPERATION_DROPPED',
]);

/**
 * Why an operation cannot get status updates: the agent lacks a capability, or the operation's id is in use. Null if it
 * can, or if it has no id and thus asks for none.
 */
export function feedbackRefusal({ id }: OperationMessage, framework: Framework, agent: Agent): Refusal {
  if (id === undefined) return null;
  if (!agent.capabilities.has('RESOURCE_PROVIDER')) {
    const lack = 'does not have the required RESOURCE_PROVIDER capability';
    return `Operation requested feedback, but agent ${agent.id} ${lack}`;
  }
  if (!agent.capabilities.has('AGENT_OPERATION_FEEDBACK')) {
    const lack = 'does not have the required AGENT_OPERATION_FEEDBACK and RESOURCE_PROVIDER capabilities';
    return `Operation on agent default resources requested feedback, but agent ${agent.id} ${lack}`;
  }
  return framework.operations.has(id) ? `Operation '${id}' is still in progress: its id cannot be reused` : null;
}

function keyOf(uuid: Uint8Array): string {
  let key = '';
  for (const byte of uuid) key += byte.toString(16).padStart(2, '0');
  return key;
}

/** A uuid that is unique across masters: a hash of the master's id and a counter. */
export function newUuid(state: MasterState): Uint8Array {
  const uuid = new Uint8Array(16);
  const view = new DataView(uuid.buffer);
  const words = [1, 2, 3];
  for (let i = 0; i < state.settings.masterInfo.id.length; i++) {
    const code = state.settings.masterInfo.id.charCodeAt(i);
    words.forEach((word, at) => (words[at] = mix32((word ^ code) >>> 0)));
  }
  words.forEach((word, at) => view.setUint32(4 * at, word));
  view.setUint32(12, state.nextOperation++);
  return uuid;
}

/**
 * Records an operation as pending and sends it to the agent, which will report its status. Does nothing if the
 * operation has no id.
 */
export function requestFeedback(
  state: MasterState,
  framework: Framework,
  agent: Agent,
  operation: OperationMessage,
  effects: MasterEffect[],
): void {
  if (operation.id === undefined) return;
  const latestStatus = { operationId: operation.id, state: 'OPERATION_PENDING', agentId: agent.id } as const;
  const added = addOperation(framework, agent, operation.id, newUuid(state), operation, latestStatus);
  sendOperation(added, effects);
}

function addOperation(
  framework: Framework,
  agent: Agent,
  id: OperationId,
  uuid: Uint8Array,
  info: OperationMessage,
  latestStatus: OperationStatus,
): FeedbackOperation {
  const operation: FeedbackOperation = { id, uuid, framework, agent, info, latestStatus };
  framework.operations.set(id, operation);
  agent.operations.set(keyOf(uuid), operation);
  return operation;
}

function sendOperation({ framework, agent, info, uuid }: FeedbackOperation, effects: MasterEffect[]): void {
  const message = { type: 'APPLY_OPERATION', frameworkId: framework.id, operation: info, operationUuid: uuid } as const;
  toAgent(agent, message, effects);
}

function removeOperation({ framework, agent, id, uuid }: FeedbackOperation): void {
  if (framework.operations.get(id)?.uuid === uuid) framework.operations.delete(id);
  agent.operations.delete(keyOf(uuid));
}

export function acknowledge(
  agent: Agent,
  operationUuid: Uint8Array,
  statusUuid: Uint8Array,
  effects: MasterEffect[],
): void {
  toAgent(agent, { type: 'OPERATION_STATUS_ACKNOWLEDGEMENT', operationUuid, statusUuid }, effects);
}

/**
 * Forwards an agent's OPERATION_STATUS_UPDATE to the framework. If the update names no framework or a removed one, the
 * master acknowledges the update itself, so that the agent stops resending it.
 */
export function operationStatusUpdate(
  state: MasterState,
  agent: Agent,
  { operation: reported }: MessageOf<'OPERATION_STATUS_UPDATE'>,
  effects: MasterEffect[],
): void {
  const { plain } = state.counters;
  plain.messages_operation_status_update++;
  const operation = agent.operations.get(keyOf(reported.operationUuid)) ?? adoptOperation(state, agent, reported);
  const { latestStatus: status } = reported;
  if (operation === null) {
    const { frameworkId } = reported;
    // The framework is unknown, but may still resubscribe after a failover. Leave the update unacknowledged, so that
    // the agent resends it.
    if (frameworkId !== undefined && !isRemovedFramework(state, frameworkId)) return;
    plain.invalid_operation_status_updates++;
    if (status.uuid !== undefined) acknowledge(agent, reported.operationUuid, status.uuid, effects);
    return;
  }
  plain.valid_operation_status_updates++;
  operation.latestStatus = status;
  toFramework(operation.framework, { type: 'UPDATE_OPERATION_STATUS', status }, effects);
}

/**
 * Starts tracking an operation that an agent has reported. Returns null if the framework is unknown, or if the
 * operation's id is missing or already in use.
 */
function adoptOperation(state: MasterState, agent: Agent, reported: AgentOperation): FeedbackOperation | null {
  const { frameworkId, operationUuid, info, latestStatus } = reported;
  const framework = frameworkId === undefined ? undefined : state.frameworks.get(frameworkId);
  if (framework === undefined || info.id === undefined || framework.operations.has(info.id)) return null;
  return addOperation(framework, agent, info.id, operationUuid, info, latestStatus);
}

/** Reconciles operations with a reregistered agent: resends those that it does not report. */
export function reconcileAgentOperations(
  state: MasterState,
  agent: Agent,
  reported: readonly AgentOperation[] | undefined,
  effects: MasterEffect[],
): void {
  const there = new Set((reported ?? []).map(({ operationUuid }) => keyOf(operationUuid)));
  for (const operation of reported ?? []) {
    if (!agent.operations.has(keyOf(operation.operationUuid))) adoptOperation(state, agent, operation);
  }
  for (const [key, operation] of agent.operations) if (!there.has(key)) sendOperation(operation, effects);
}

/** Removes the operations of a lost agent, and reports them to their frameworks as unreachable or gone. */
export function loseOperations(
  agent: Agent,
  to: 'OPERATION_UNREACHABLE' | 'OPERATION_GONE_BY_OPERATOR',
  message: string,
  effects: MasterEffect[],
): void {
  for (const operation of [...agent.operations.values()]) {
    removeOperation(operation);
    const status = { operationId: operation.id, state: to, message, agentId: agent.id } as const;
    toFramework(operation.framework, { type: 'UPDATE_OPERATION_STATUS', status }, effects);
  }
}

/** Drops the remaining operations of a removed agent. */
export function removeAgentOperations(agent: Agent): void {
  for (const operation of [...agent.operations.values()]) removeOperation(operation);
}

/** Drops the operations of a removed framework. */
export function removeFrameworkOperations(framework: Framework): void {
  for (const operation of [...framework.operations.values()]) removeOperation(operation);
}

/** ACKNOWLEDGE_OPERATION_STATUS: forwarded to the agent. After a terminal status the operation is dropped. */
export function acknowledgeOperation(
  state: MasterState,
  framework: Framework,
  { operationId, agentId, uuid }: MessageOf<'ACKNOWLEDGE_OPERATION_STATUS'>,
  effects: MasterEffect[],
): void {
  const { plain } = state.counters;
  plain.messages_operation_status_update_acknowledgement++;
  const ignore = (why: string): void => {
    plain.invalid_operation_status_update_acknowledgements++;
    const fields = { framework: framework.id, operation: operationId, reason: why };
    warn(effects, 'ignoring operation status acknowledgement', fields);
  };
  const agent = agentId === undefined ? undefined : state.agents.get(agentId);
  if (agent === undefined) return ignore('agent is not registered');
  if (agent.link === null) return ignore('agent is disconnected');
  const operation = framework.operations.get(operationId);
  if (operation?.agent !== agent) return ignore('the operation is unknown');
  const known = operation.latestStatus.uuid;
  if (known === undefined || keyOf(known) !== keyOf(uuid)) return ignore('the status is unknown');
  plain.valid_operation_status_update_acknowledgements++;
  if (FINAL.has(operation.latestStatus.state)) removeOperation(operation);
  acknowledge(agent, operation.uuid, uuid, effects);
}

/** Handles RECONCILE_OPERATIONS: sends the status of each listed operation. An empty list means all operations. */
export function reconcileOperations(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'RECONCILE_OPERATIONS'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_reconcile_operations++;
  const send = (status: OperationStatus): void =>
    toFramework(framework, { type: 'UPDATE_OPERATION_STATUS', status }, effects);
  // Strip the uuid from a repeated status, so that the framework need not acknowledge it.
  const known = ({ latestStatus: { uuid: _uuid, ...status } }: FeedbackOperation): void => send(status);
  if ((call.operations ?? []).length === 0) framework.operations.forEach(known);
  for (const { operationId, agentId, resourceProviderId } of call.operations ?? []) {
    const operation = framework.operations.get(operationId);
    if (operation !== undefined) {
      known(operation);
      continue;
    }
    const [operationState, fact] = unknownStateOf(state, agentId);
    send({
      operationId,
      state: operationState,
      message: `Reconciliation: ${fact}`,
      ...defined({ agentId, resourceProviderId }),
    });
  }
}

function unknownStateOf(state: MasterState, agentId: AgentId | undefined): readonly [OperationState, string] {
  if (agentId === undefined) return ['OPERATION_UNKNOWN', "Operation is unknown and no 'agent_id' was provided"];
  if (state.recoveredAgents.has(agentId)) {
    return ['OPERATION_RECOVERING', 'Agent is recovered but has not re-registered'];
  }
  if (state.agents.has(agentId)) return ['OPERATION_UNKNOWN', 'Operation is unknown'];
  if (state.unreachableAgents.has(agentId)) return ['OPERATION_UNREACHABLE', 'Agent is unreachable'];
  if (state.goneAgents.has(agentId)) return ['OPERATION_GONE_BY_OPERATOR', 'Agent marked gone by operator'];
  return ['OPERATION_UNKNOWN', 'Both operation and agent are unknown'];
}
