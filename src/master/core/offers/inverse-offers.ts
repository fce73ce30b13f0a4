/** Inverse offers ask frameworks to give resources back before maintenance: sending, rescinding and responses. */
import type { OfferRows } from '../../../allocator/model.js';
import type { UnavailabilityMessage } from '../../../protocol/messages/common.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { InverseOfferMessage } from '../../../protocol/messages/offer.js';
import type { AgentId, FrameworkId, OfferId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { toFramework, warn } from '../send.js';
import type { Agent, Framework, InverseOffer, MasterState } from '../state.js';
import { validateInverseOffers } from '../validation/index.js';
import { inverseFiltersFromNow } from './filters.js';
import { urlOf } from './offer-message.js';

export function newInverseOfferId({ offers }: MasterState): OfferId {
  return offers.idOf(offers.nextSerial());
}

export function sendInverseOffers(state: MasterState, rows: OfferRows, effects: MasterEffect[]): void {
  const byFramework = new Map<Framework, InverseOfferMessage[]>();
  for (const { frameworkId, agentId } of rows.inverseOffers) {
    const framework = state.frameworks.get(frameworkId as FrameworkId);
    const agent = state.agents.get(agentId as AgentId);
    if (framework?.active !== true || agent?.active !== true || agent.unavailability === null) continue;
    let messages = byFramework.get(framework);
    if (messages === undefined) byFramework.set(framework, (messages = []));
    messages.push(makeInverseOffer(state, framework, agent, agent.unavailability));
  }
  for (const [framework, inverseOffers] of byFramework) {
    toFramework(framework, { type: 'INVERSE_OFFERS', inverseOffers }, effects);
  }
}

function makeInverseOffer(
  state: MasterState,
  framework: Framework,
  agent: Agent,
  unavailability: UnavailabilityMessage,
): InverseOfferMessage {
  const id = newInverseOfferId(state);
  const ids = { id, frameworkId: framework.id, agentId: agent.id };
  const inverseOffer: InverseOffer = { ...ids, framework, agent, unavailability, madeMs: state.nowMs };
  state.inverseOffers.set(id, inverseOffer);
  framework.inverseOffers.add(inverseOffer);
  agent.inverseOffers.add(inverseOffer);
  return { ...ids, url: urlOf(agent), unavailability };
}

/** Marks an inverse offer as no longer outstanding in the allocator, although the framework has not answered it. */
export function withdrawInverseOffer(state: MasterState, { agent, framework, notice }: InverseOffer): void {
  if (notice !== undefined || agent.unavailability === null) return;
  state.allocator.updateInverseOffer(agent.id, framework.id, null);
}

export function removeInverseOffer(
  state: MasterState,
  inverseOffer: InverseOffer,
  rescind: boolean,
  effects: MasterEffect[],
): void {
  const { id, framework, agent } = inverseOffer;
  state.inverseOffers.delete(id);
  framework.inverseOffers.delete(inverseOffer);
  agent.inverseOffers.delete(inverseOffer);
  if (rescind) toFramework(framework, { type: 'RESCIND_INVERSE_OFFER', inverseOfferId: id }, effects);
}

/** ACCEPT_INVERSE_OFFERS and DECLINE_INVERSE_OFFERS: records the response in the allocator; unknown ids are ignored. */
export function respondToInverseOffers(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'ACCEPT_INVERSE_OFFERS'> | MessageOf<'DECLINE_INVERSE_OFFERS'>,
  effects: MasterEffect[],
): void {
  const refusal = validateInverseOffers(call.inverseOfferIds, framework.id, (id) => state.inverseOffers.get(id));
  if (refusal !== null) warn(effects, `${call.type} used invalid inverse offers`, { reason: refusal });
  const answer = call.type === 'ACCEPT_INVERSE_OFFERS' ? 'ACCEPT' : 'DECLINE';
  for (const id of call.inverseOfferIds) {
    const inverseOffer = state.inverseOffers.get(id);
    if (inverseOffer === undefined || inverseOffer.framework !== framework) continue;
    const { agent, notice } = inverseOffer;
    if (notice !== undefined) notice.isAccepted = answer === 'ACCEPT';
    else
      state.allocator.updateInverseOffer(
        agent.id,
        framework.id,
        answer,
        inverseFiltersFromNow(state, call.filters ?? {}),
      );
    removeInverseOffer(state, inverseOffer, false, effects);
  }
}
