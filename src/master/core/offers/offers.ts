/**
 * The end of an offer: it is declined, rescinded or used. The allocator keeps an exclusive offer's resources allocated
 * to its framework until the offer is recovered or used.
 */
import type { Filters } from '../../../allocator/model.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { MasterEffect } from '../events.js';
import { noteAnswered, noteDeclined } from '../flow/responses.js';
import { noteAge, noteResponse } from '../optimistic/exclusivity.js';
import { toFramework, warn } from '../send.js';
import type { Agent, Framework, MasterState, Offer } from '../state.js';
import { lastingFromNow } from './filters.js';
import { deleteExclusive, deleteOptimistic, findOffer, openOffersOf } from './offer-table.js';

/** Removes an offer from the open offers. If it was exclusive, its resources stay allocated to the framework. */
export function removeOffer(state: MasterState, offer: Offer): void {
  if (offer.isOptimistic) {
    noteAge(state, offer);
    deleteOptimistic(state, offer);
    return;
  }

  deleteExclusive(state, offer);
  noteAnswered(state, offer);
  offer.gang?.offers.delete(offer);
  if (offer.planned === undefined) return;

  const ofRequest = state.scheduled.offers.get(offer.planned.serial);
  ofRequest?.delete(offer);
  if (ofRequest?.size === 0) state.scheduled.offers.delete(offer.planned.serial);
}

/** Recovers an offer's resources without notifying the framework. */
export function discardOffer(state: MasterState, offer: Offer, filters: Filters | null = null): void {
  recover(state, [offer], filters);
  removeOffer(state, offer);
}

/** Rescinds an offer and returns its resources to the allocator. The offers of a gang are rescinded together. */
export function rescindOffer(state: MasterState, offer: Offer, effects: MasterEffect[]): void {
  if (findOffer(state, offer.id) === undefined) return;
  for (const one of offer.gang === null ? [offer] : [...offer.gang.offers]) {
    one.framework.counters.offersRescinded++;
    toFramework(one.framework, { type: 'RESCIND', offerId: one.id }, effects);
    discardOffer(state, one);
  }
}

/**
 * Rescinds an offer for a reason of the optimistic flow: its resources or its quota are taken, or a larger offer
 * replaces it. An ACCEPT may still name it for a while, and is then handled as one of an optimistic offer.
 */
export function rescindOptimistically(state: MasterState, offer: Offer, effects: MasterEffect[]): void {
  rescindOffer(state, offer, effects);
  state.optimistic.rescinded.add({ ...offer, rows: null, isOptimistic: true }, state.nowMs);
}

/**
 * Makes the offers of an agent or framework invalid for good, or those that `isAffected` selects. That includes the
 * offers that the optimistic flow has rescinded before.
 */
export function invalidateOffers(
  state: MasterState,
  owner: Agent | Framework,
  effects: MasterEffect[],
  isAffected: (offer: Offer) => boolean = () => true,
): void {
  const { rescinded } = state.optimistic;
  for (const offer of openOffersOf(owner)) if (isAffected(offer)) rescindOffer(state, offer, effects);
  for (const offer of rescinded.of(owner)) if (isAffected(offer)) rescinded.forget(offer.framework, offer.id);
}

/** Rescinds the other offers of a gang after one of its offers was declined. */
export function rescindGang(state: MasterState, { gang }: Offer, effects: MasterEffect[]): void {
  const [other] = gang?.offers ?? [];
  if (other !== undefined) rescindOffer(state, other, effects);
}

/**
 * Handles DECLINE: returns the offered resources to the allocator, and sets the call's offer filter (5 s by default).
 * Unknown offers are ignored.
 */
export function decline(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'DECLINE'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_decline_offers++;
  const filters = call.filters ?? {};
  const declined: Offer[] = [];
  for (const id of call.offerIds) {
    const offer = findOffer(state, id);
    if (offer === undefined || offer.framework !== framework) {
      state.optimistic.rescinded.forget(framework, id);
      warn(effects, 'ignoring decline of offer that is no longer valid', { offer: id, framework: framework.id });
      continue;
    }
    removeOffer(state, offer);
    framework.counters.offersDeclined++;
    declined.push(offer);
  }
  recover(state, declined, filters);
  for (const offer of declined) rescindGang(state, offer, effects);

  noteDeclined(state, declined, filters);
  if (declined.length > 0) noteResponse(state, declined[0]!, true);
}

/**
 * Returns the resources of offers to the allocator. Consecutive exclusive offers that stem from the same allocation run
 * go back in a single call.
 */
function recover(state: MasterState, offers: readonly Offer[], asked: Filters | null): void {
  const { allocator } = state;
  const filters = asked && lastingFromNow(state, asked);
  let numbers: number[] = [];
  offers.forEach((offer, at) => {
    if (offer.isOptimistic) return allocator.optimistic.refuse(offer, filters);
    if (offer.rows === null) return allocator.recoverOffers([offer], filters);

    numbers.push(offer.row);
    const next = offers[at + 1];
    if (next?.rows === offer.rows && !next.isOptimistic) return;

    allocator.recoverRows(offer.rows, numbers, filters);
    numbers = [];
  });
}
