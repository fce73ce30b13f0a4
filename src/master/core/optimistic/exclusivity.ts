/** Decides how long a framework's unanswered offers stay exclusive before they become optimistic. */
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import type { MasterEffect } from '../events.js';
import { BRIEF_MS, EXCLUSIVE_MS } from '../flow/constants.js';
import { isRecent } from '../flow/has-work.js';
import { fitsTask } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';

export function armOptimistic({ optimistic }: MasterState, atMs: number, effects: MasterEffect[]): void {
  if (atMs >= optimistic.timerMs) return;

  optimistic.timerMs = atMs;
  effects.push({ type: 'SetTimer', timer: 'optimistic', atMs });
}

function exclusiveMs({ offerState, capabilities }: Framework): number {
  // The offers of such a framework stay exclusive. If it does not answer, they are rescinded (offers/silence.ts).
  if (capabilities.has(PROMPT_RESPONSES)) return Infinity;
  return offerState.keptMs === null ? EXCLUSIVE_MS : BRIEF_MS;
}

/**
 * Schedules a check for the time at which an offer made at `madeMs` stops being exclusive. If the offer is answered
 * earlier, the check still runs, and `expiredOffers` then schedules the next one.
 */
export function watchAge(state: MasterState, framework: Framework, madeMs: number, effects: MasterEffect[]): void {
  const atMs = madeMs + exclusiveMs(framework);
  if (!state.optimistic.isOn || atMs >= framework.offerState.checkMs) return;

  framework.offerState.checkMs = atMs;
  state.optimistic.checks.push({ atMs, framework });
  armOptimistic(state, atMs, effects);
}

/** The offers whose exclusive time has just ended. */
export function expiredOffers(state: MasterState, effects: MasterEffect[]): Offer[] {
  const { optimistic, nowMs } = state;
  const expired: Offer[] = [];
  while ((optimistic.checks.first()?.atMs ?? Infinity) <= nowMs) {
    const { atMs, framework } = optimistic.checks.pop()!;
    if (atMs !== framework.offerState.checkMs) continue;

    framework.offerState.checkMs = Infinity;
    for (const offer of framework.offers) {
      if (offer.isForDemand || optimistic.gathered.has(offer)) continue;

      if (nowMs < offer.madeMs + exclusiveMs(framework)) {
        watchAge(state, framework, offer.madeMs, effects);
        break;
      }
      noteAge(state, offer);
      expired.push(offer);
    }
  }
  return expired;
}

/**
 * Marks the offer's framework as a holder (`keptMs`) if the offer has been unanswered for `EXCLUSIVE_MS`. A holder's
 * offers stay exclusive only for `BRIEF_MS`. Offers that are too small for the framework's tasks do not count, since
 * many simple frameworks never answer them.
 */
export function noteAge({ flow, nowMs }: MasterState, offer: Offer): void {
  if (nowMs < offer.madeMs + EXCLUSIVE_MS || !fitsTask(offer)) return;

  const { offerState } = offer.framework;
  if (offerState.keptMs === null) flow.hasNewHolder = true;
  offerState.keptMs = nowMs;
}

/**
 * Records how quickly a framework has answered an offer. Also clears its mark as a holder (`keptMs`) if:
 * - The answer came within `EXCLUSIVE_MS`.
 * - The answer is a decline, or the mark is at least `RECENT_MS` old. (Even holders launch promptly if they have
 *   work.)
 * - The framework holds no other usable offer that is at least as old as the answered one.
 */
export function noteResponse({ nowMs }: MasterState, answered: Offer, isDecline: boolean): void {
  const { framework, madeMs } = answered;
  const { offerState, offers, optimisticOffers } = framework;
  if (nowMs - madeMs < offerState.quickestMs && (!isDecline || fitsTask(answered)))
    offerState.quickestMs = nowMs - madeMs;

  if (offerState.keptMs === null || nowMs >= madeMs + EXCLUSIVE_MS) return;
  if (!isDecline && isRecent(offerState.keptMs, nowMs)) return;

  for (const open of [optimisticOffers, offers]) {
    for (const offer of open) if (offer.madeMs <= madeMs && fitsTask(offer)) return;
  }
  offerState.keptMs = null;
}
