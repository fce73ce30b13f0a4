/**
 * Operations on resources: RESERVE, UNRESERVE, CREATE, DESTROY, GROW_VOLUME, SHRINK_VOLUME. The master applies each to
 * its record of the agent's resources, and sends it to the agent. Invalid operations are logged and dropped; the
 * resources stay unchanged.
 */
import { invalid, MeteError } from '../../../base/errors.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import { resourcesFromMessages, resourcesToMessages } from '../../../resources/message-form.js';
import { toMilli } from '../../../resources/amount.js';
import type { Lot } from '../../../resources/lot.js';
import { applyConversions, type Conversion, conversionsOf, type Operation } from '../../../resources/operations.js';
import type { Acceptance } from '../offers/acceptance.js';
import { changeTotal } from '../agents/agents.js';
import { operationRefusal } from '../authorization.js';
import type { MasterEffect } from '../events.js';
import { nameOf } from '../views/describe.js';
import { invalidateOffers } from '../offers/offers.js';
import { requestFeedback } from './feedback.js';
import { auditFrameworkDenial, toAgent, toFramework, warn } from '../send.js';
import type { Agent, Framework, MasterState } from '../state.js';
import { usedByFramework } from '../usage.js';
import { validateOperation } from '../validation/index.js';
import { noteIdentity } from '../agents/record.js';

export function dropOperation(
  state: MasterState,
  framework: Framework,
  operation: OperationMessage,
  reason: string,
  effects: MasterEffect[],
): void {
  state.counters.operationsRefused[operation.type]++;
  warn(effects, `dropping ${operation.type} operation`, { framework: framework.id, reason });
  if (operation.id === undefined) return;
  const status = { operationId: operation.id, state: 'OPERATION_ERROR', message: reason } as const;
  toFramework(framework, { type: 'UPDATE_OPERATION_STATUS', status }, effects);
}

/** Parses an operation on resources; null for other types. Throws MeteError if it is malformed. */
export function readOperation(operation: OperationMessage): Operation | null {
  const { type, reserve, unreserve, create, destroy, growVolume, shrinkVolume } = operation;
  if (type === 'RESERVE' && reserve !== undefined) {
    return { type, resources: resourcesFromMessages(reserve.resources), source: resourcesFromMessages(reserve.source) };
  }
  if (type === 'UNRESERVE' && unreserve !== undefined) {
    return { type, resources: resourcesFromMessages(unreserve.resources) };
  }
  if (type === 'CREATE' && create !== undefined) return { type, volumes: resourcesFromMessages(create.volumes) };
  if (type === 'DESTROY' && destroy !== undefined) return { type, volumes: resourcesFromMessages(destroy.volumes) };
  if (type === 'GROW_VOLUME' && growVolume !== undefined) {
    const { volume, addition } = growVolume;
    return { type, volume: resourcesFromMessages([volume]), addition: resourcesFromMessages([addition]) };
  }
  if (type === 'SHRINK_VOLUME' && shrinkVolume !== undefined) {
    const { volume, subtract } = shrinkVolume;
    return { type, volume: resourcesFromMessages([volume]), subtractMilli: toMilli(subtract, 'subtract') };
  }
  return null;
}

/** Performs one operation of an ACCEPT. */
export function applyResourceOperation(
  state: MasterState,
  acceptance: Acceptance,
  operation: OperationMessage,
  effects: MasterEffect[],
): void {
  const { framework, agent } = acceptance;
  const refusal = validateOperation(operation, {
    frameworkInfo: framework.info,
    allocationRole: acceptance.role,
    principal: framework.info.principal,
    agentCapabilities: agent.capabilities,
    checkpointedResources: agent.checkpointed,
    usedResources: () => usedByFramework(agent).values(),
  });
  if (refusal !== null) {
    dropOperation(state, framework, operation, `${refusal}; on agent ${nameOf(agent)}`, effects);
    return;
  }
  const forbidden = operationRefusal(state, framework, operation);
  if (forbidden !== null) {
    auditFrameworkDenial(state, framework, operation.type ?? 'ACCEPT', { reason: forbidden }, effects);
    dropOperation(state, framework, operation, forbidden, effects);
    return;
  }
  if (operation.type === 'DESTROY') rescindVolumes(state, agent, operation, effects);
  try {
    const read = readOperation(operation);
    if (read === null) throw notSupported(operation);
    const conversions = conversionsOf(read);
    convertPool(acceptance, operation, conversions);
    acceptance.conversions.push(...conversions);
    convertAgent(state, agent, operation, conversions, effects);
    requestFeedback(state, framework, agent, operation, effects);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    dropOperation(state, framework, operation, error.message, effects);
    return;
  }
  state.counters.operationsFinished[operation.type]++;
  framework.counters.operations[operation.type]++;
}

function notSupported(operation: OperationMessage): MeteError {
  const hint = "use operations on the agent's own resources, such as RESERVE or CREATE";
  return invalid('operation.type', operation.type, 'it requires a resource provider, which agents do not have', hint);
}

/**
 * Applies one operation's conversions to what is left of an ACCEPT's offers (`remaining`). A resized volume moves to
 * `resized`, so that later operations of the same ACCEPT cannot use it.
 */
function convertPool(acceptance: Acceptance, { type }: OperationMessage, conversions: readonly Conversion[]): void {
  if (type !== 'GROW_VOLUME' && type !== 'SHRINK_VOLUME') {
    acceptance.remaining = applyConversions(acceptance.remaining, conversions);
    acceptance.shared = acceptance.remaining.sharedOnly();
    return;
  }
  const [{ consumed, converted }] = conversions as readonly [Conversion];
  acceptance.remaining = applyConversions(acceptance.remaining, [{ consumed, converted }]).minus(converted);
  acceptance.resized = acceptance.resized.plus(converted);
}

/** Rescinds offers that contain a volume that is about to be destroyed. A shared volume may be in several offers. */
export function rescindVolumes(
  state: MasterState,
  agent: Agent,
  { destroy }: OperationMessage,
  effects: MasterEffect[],
): void {
  const volumes = resourcesFromMessages(destroy?.volumes);
  invalidateOffers(state, agent, effects, ({ resources }) => {
    return volumes.lots.some((lot) => resources.lots.some((own) => own.descriptor.key === lot.descriptor.key));
  });
}

/** Whether agents must checkpoint the resource: dynamic reservations and persistent volumes. */
export function needsCheckpointing(lot: Lot): boolean {
  const { reservations, disk } = lot.descriptor;
  return disk?.persistence !== undefined || reservations.at(-1)?.type === 'DYNAMIC';
}

/**
 * Applies an operation to an agent's total resources, and sends the operation to the agent. Throws MeteError
 * (NOT_AVAILABLE) if the agent lacks the resources that the operation consumes.
 */
export function convertAgent(
  state: MasterState,
  agent: Agent,
  operation: OperationMessage,
  conversions: readonly Conversion[],
  effects: MasterEffect[],
): void {
  changeTotal(state, agent, applyConversions(agent.total, conversions));
  agent.checkpointed = agent.total.filter(needsCheckpointing);
  if (operation.type !== 'RESERVE' && operation.type !== 'UNRESERVE') noteIdentity(state, agent, effects);

  toAgent(agent, { type: 'APPLY_OPERATION', operation }, effects);
}

export function sendCheckpointed(agent: Agent, effects: MasterEffect[]): void {
  toAgent(agent, { type: 'CHECKPOINT_RESOURCES', resources: resourcesToMessages(agent.checkpointed) }, effects);
}
