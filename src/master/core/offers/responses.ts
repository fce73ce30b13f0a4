/**
 * Frameworks that have yet to respond to offers. While a response is on its way, or queued in a busy master, further
 * first offers would only be declined, so the allocator makes none (src/allocator/filters/windows.ts).
 */
import type { AwaitedFrameworks } from '../../../allocator/filters/windows.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { countOffers } from './first-window.js';

/** A framework that has not responded to its latest offers for this time holds them, and may wait for more. */
const RESPONSE_MS = 1000;

/** The rest of a narrow window is not awaited: the window must grow as soon as it would have without narrowing. */
export function offersSent({ awaitedSince, awaited, nowMs }: MasterState, framework: Framework, count: number): void {
  framework.lastOfferMs = nowMs;
  const isRest = countOffers(framework, count);
  if (isRest) return;

  framework.offerUse.awaitedOfferMs = nowMs;
  if (awaitedSince.has(framework.id)) return;

  awaitedSince.set(framework.id, nowMs);
  awaited.add(framework.id);
}

export function stopAwaiting({ awaitedSince, awaited }: MasterState, { id }: Framework): void {
  if (awaitedSince.delete(id)) awaited.delete(id);
}

/**
 * The framework has accepted or declined an offer. If it is one of the latest, the framework has received all of them.
 * Otherwise it stays awaited, but the time does not start again: with constant offers in one role, a framework may
 * never respond to the latest, and another role still waits for offers.
 */
export function responded(state: MasterState, { framework, madeMs }: Offer): void {
  if (madeMs >= framework.offerUse.awaitedOfferMs) stopAwaiting(state, framework);
}

export function awaitedFrameworks({ awaitedSince, awaited, nowMs }: MasterState): AwaitedFrameworks {
  for (const id of awaited) {
    if (nowMs - awaitedSince.get(id)! < RESPONSE_MS) break;
    awaited.delete(id);
  }
  return awaited;
}
