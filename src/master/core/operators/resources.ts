/**
 * Operator calls that change reservations and volumes. They use an agent's unallocated resources, and rescind offers if
 * needed.
 */
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import { conversionsOf } from '../../../resources/operations.js';
import { Resources } from '../../../resources/resources.js';
import { nameOf } from '../views/describe.js';
import type { MasterEffect } from '../events.js';
import { rescindOffer } from '../offers/offers.js';
import { awaitConfirmation } from '../operations/confirmations.js';
import { convertAgent, readOperation, rescindVolumes } from '../operations/resource-operations.js';
import type { CallResult, CallOf, OperatorHandler } from './handler.js';
import type { Agent, MasterState } from '../state.js';
import { usedByFramework } from '../usage.js';
import { upgradeOperation, validateOperation } from '../validation/index.js';

export type ResourceCall = CallOf<
  `${'RESERVE' | 'UNRESERVE'}_RESOURCES` | `${'CREATE' | 'DESTROY'}_VOLUMES` | `${'GROW' | 'SHRINK'}_VOLUME`
>;

const NO_AGENT: CallResult = { status: 400, body: 'No agent found with specified ID' };

export const OPERATOR_RESOURCE_CALLS: { readonly [T in ResourceCall['type']]: OperatorHandler<CallOf<T>> } = {
  RESERVE_RESOURCES: { check, act },
  UNRESERVE_RESOURCES: { check, act },
  CREATE_VOLUMES: { check, act },
  DESTROY_VOLUMES: { check, act },
  GROW_VOLUME: { check, act },
  SHRINK_VOLUME: { check, act },
};

export const PROBE_AGENT: OperatorHandler<CallOf<'PROBE_AGENT'>> = {
  act(state, { agentId }, effects, request) {
    const agent = state.agents.get(agentId);
    return agent === undefined ? NO_AGENT : awaitConfirmation(state, agent, request, effects);
  },
};

/** The operations whose error messages name the agent, as in Mesos. */
const NAMING: ReadonlySet<OperationMessage['type']> = new Set(['RESERVE', 'CREATE', 'GROW_VOLUME', 'SHRINK_VOLUME']);

/** Validates a call; null if it is valid. Throws MeteError for invalid resources. */
function check(state: MasterState, call: ResourceCall): CallResult | null {
  const agent = state.agents.get(call.agentId);
  if (agent === undefined) return NO_AGENT;
  const message = operationOf(call);
  const principal = 'principal' in call ? call.principal : undefined;
  const refusal = validateOperation(message, {
    principal,
    agentCapabilities: agent.capabilities,
    checkpointedResources: agent.checkpointed,
    usedResources: () => usedByFramework(agent).values(),
  });
  if (refusal === null) return null;
  const on = NAMING.has(message.type) ? ` on agent ${nameOf(agent)}` : '';
  return { status: 400, body: `Invalid ${message.type} operation${on}: ${refusal}` };
}

/** Performs a call. Throws MeteError (NOT_AVAILABLE) if the resources are in use. */
function act(state: MasterState, call: ResourceCall, effects: MasterEffect[], request: number): CallResult | null {
  const agent = state.agents.get(call.agentId);
  const message = operationOf(call);
  const operation = readOperation(message);
  if (agent === undefined || operation === null) return NO_AGENT;
  const conversions = conversionsOf(operation);
  // Rescind all offers that contain a volume to destroy. `rescindForResources` would miss offers of a shared volume: it
  // stops once the needed resources are available, and a shared volume is available even while it is offered.
  if (message.type === 'DESTROY') rescindVolumes(state, agent, message, effects);
  const needed = conversions.reduce((sum, { consumed }) => sum.plus(consumed), Resources.EMPTY);
  rescindForResources(state, agent, needed, effects);
  state.allocator.updateAvailable(agent.id, [operation]);
  convertAgent(state, agent, message, conversions, effects);
  const confirms = call.type === 'DESTROY_VOLUMES' && call.confirms === true;
  return confirms ? awaitConfirmation(state, agent, request, effects) : { status: 202 };
}

/** The call as an offer operation. */
export function operationOf(call: ResourceCall): OperationMessage {
  return upgradeOperation(messageOf(call));
}

function messageOf(call: ResourceCall): OperationMessage {
  switch (call.type) {
    case 'RESERVE_RESOURCES':
      return { type: 'RESERVE', reserve: { resources: [...call.resources], source: [...(call.source ?? [])] } };
    case 'UNRESERVE_RESOURCES':
      return { type: 'UNRESERVE', unreserve: { resources: [...call.resources] } };
    case 'CREATE_VOLUMES':
      return { type: 'CREATE', create: { volumes: [...call.volumes] } };
    case 'DESTROY_VOLUMES':
      return { type: 'DESTROY', destroy: { volumes: [...call.volumes] } };
    case 'GROW_VOLUME':
      return { type: 'GROW_VOLUME', growVolume: { volume: call.volume, addition: call.addition } };
    case 'SHRINK_VOLUME':
      return { type: 'SHRINK_VOLUME', shrinkVolume: { volume: call.volume, subtract: call.subtract } };
  }
}

/** Rescinds offers of an agent until the needed resources are free, or no remaining offer contains them. */
function rescindForResources(state: MasterState, agent: Agent, needed: Resources, effects: MasterEffect[]): void {
  let missing = needed.minus(state.allocator.agent(agent.id).available);
  for (const offer of [...agent.offers]) {
    if (missing.isEmpty) return;
    const rest = missing.minus(offer.resources);
    if (rest === missing) continue;
    missing = rest;
    rescindOffer(state, offer, effects);
  }
}
