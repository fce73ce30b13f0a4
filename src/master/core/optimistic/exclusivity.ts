/** For how long the offers of a framework are exclusive. */
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import type { MasterEffect } from '../events.js';
import { RECENT_MS } from '../flow/records.js';
import { fitsTask } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { EXCLUSIVE_MS } from './records.js';

/** The exclusive time for a framework that is known to keep offers: just enough to launch tasks that already wait. */
const BRIEF_MS = 250;

export function armOptimistic({ optimistic }: MasterState, atMs: number, effects: MasterEffect[]): void {
  if (atMs >= optimistic.timerMs) return;

  optimistic.timerMs = atMs;
  effects.push({ type: 'SetTimer', timer: 'optimistic', atMs });
}

function exclusiveMs({ holding, capabilities }: Framework): number {
  // These offers need not become optimistic: they are rescinded if the framework does not answer (offers/silence.ts).
  if (capabilities.has(PROMPT_RESPONSES)) return Infinity;
  return holding.keptMs === null ? EXCLUSIVE_MS : BRIEF_MS;
}

/**
 * Schedules a check for the end of the exclusive time of an offer made at `madeMs`. Answers do not reschedule the
 * check; `expiredOffers` does.
 */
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

/**
 * Marks the framework as keeping offers if this offer is old. Offers too small for its tasks do not count, since many
 * simple frameworks never answer those.
 */
export function noteAge({ nowMs }: MasterState, offer: Offer): void {
  if (nowMs >= offer.madeMs + EXCLUSIVE_MS && fitsTask(offer)) offer.framework.holding.keptMs = nowMs;
}

/**
 * Records a response. A framework that answers promptly again regains the full exclusive time. A launch counts only
 * after `RECENT_MS`, since frameworks that keep offers also launch on new ones at once.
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
