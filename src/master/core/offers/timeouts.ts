/** `--offer-timeout`. All offers have the same timeout, so they expire oldest first, and one timer is enough. */
import type { MasterEffect } from '../events.js';
import type { MasterState } from '../state.js';
import { removeInverseOffer, withdrawInverseOffer } from './inverse-offers.js';
import { rescindOffer } from './offers.js';

/**
 * Sets the timer for the oldest offer's timeout. Removing that offer does not cancel the timer: it fires anyway, and is
 * then set for the next offer.
 */
export function armOfferTimer(state: MasterState, effects: MasterEffect[]): void {
  const { offerTimeoutMs } = state.settings;
  if (offerTimeoutMs === undefined || state.offersAtMs !== Infinity) return;
  const firstMs = Math.min(oldestOf(state.offers), oldestOf(state.inverseOffers.values()));
  if (firstMs === Infinity) return;
  state.offersAtMs = firstMs + offerTimeoutMs;
  effects.push({ type: 'SetTimer', timer: 'offers', atMs: state.offersAtMs });
}

function oldestOf(offers: Iterable<{ readonly madeMs: number }>): number {
  for (const offer of offers) return offer.madeMs;
  return Infinity;
}

/** Rescinds offers that have exceeded the offer timeout. */
export function timeOutOffers(state: MasterState, effects: MasterEffect[]): void {
  const { offerTimeoutMs } = state.settings;
  state.offersAtMs = Infinity;
  if (offerTimeoutMs === undefined) return;
  const latestMs = state.nowMs - offerTimeoutMs;
  for (const offer of state.offers) {
    if (offer.madeMs > latestMs) break;
    rescindOffer(state, offer, effects);
  }
  for (const inverseOffer of state.inverseOffers.values()) {
    if (inverseOffer.madeMs > latestMs) break;
    withdrawInverseOffer(state, inverseOffer);
    removeInverseOffer(state, inverseOffer, true, effects);
  }
  armOfferTimer(state, effects);
}
