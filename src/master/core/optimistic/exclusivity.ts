/** For how long the offers of a framework are exclusive. */
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import type { MasterEffect } from '../events.js';
import { RECENT_MS } from '../flow/records.js';
import { fitsTask } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { EXCLUSIVE_MS } from './records.js';

/** For a framework that keeps offers: time enough to launch the tasks that already wait. */
const BRIEF_MS = 250;

export function armOptimistic({ optimistic }: MasterState, atMs: number, effects: MasterEffect[]): void {
  if (atMs >= optimistic.timerMs) return;

  optimistic.timerMs = atMs;
  effects.push({ type: 'SetTimer', timer: 'optimistic', atMs });
}

function exclusiveMs({ holding, capabilities }: Framework): number {
  // Such a framework loses its offers when it is silent (offers/silence.ts).
  if (capabilities.has(PROMPT_RESPONSES)) return Infinity;
  return holding.keptMs === null ? EXCLUSIVE_MS : BRIEF_MS;
}

/** Plans a check for an offer that was made at this time. Responses do not move it: it is planned again when it is due. */
export function watchAge(state: MasterState, framework: Framework, madeMs: number, effects: MasterEffect[]): void {
  const atMs = madeMs + exclusiveMs(framework);
  if (!state.optimistic.isOn || atMs >= framework.holding.checkMs) return;

  framework.holding.checkMs = atMs;
  state.optimistic.checks.push({ atMs, framework });
  armOptimistic(state, atMs, effects);
}

/** The offers whose exclusive time has just ended. */
export function expiredOffers(state: MasterState, effects: MasterEffect[]): Offer[] {
  const { optimistic, nowMs } = state;
  const expired: Offer[] = [];
  while ((optimistic.checks.first()?.atMs ?? Infinity) <= nowMs) {
    const { atMs, framework } = optimistic.checks.pop()!;
    if (atMs !== framework.holding.checkMs) continue;

    framework.holding.checkMs = Infinity;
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

/** Many simple frameworks never answer an offer that is too small. That does not make them keep offers. */
export function noteAge({ nowMs }: MasterState, offer: Offer): void {
  if (nowMs >= offer.madeMs + EXCLUSIVE_MS && fitsTask(offer)) offer.framework.holding.keptMs = nowMs;
}

/**
 * Call it after a response to this offer. A framework that was only stalled gets the full time again. One that keeps a
 * pool of offers also uses new ones at once, so a launch proves less than a decline.
 */
export function noteResponse({ nowMs }: MasterState, { framework, madeMs }: Offer, isDecline: boolean): void {
  const { holding, offers, optimisticOffers } = framework;
  holding.quickestMs = Math.min(holding.quickestMs, nowMs - madeMs);
  if (holding.keptMs === null || nowMs >= madeMs + EXCLUSIVE_MS) return;
  if (!isDecline && nowMs < holding.keptMs + RECENT_MS) return;

  for (const open of [optimisticOffers, offers]) {
    for (const offer of open) if (offer.madeMs <= madeMs && fitsTask(offer)) return;
  }
  holding.keptMs = null;
}
