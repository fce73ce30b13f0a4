/**
 * Frameworks that have yet to respond to offers. While a response is on its way, or queued in a busy master, further
 * first offers would only be declined, so the allocator makes none (src/allocator/filters/windows.ts).
 */
import type { AwaitedFrameworks } from '../../../allocator/filters/windows.js';
import type { Framework, MasterState, Offer } from '../state.js';

/** A framework that has not responded to its latest offers for this time holds them, and may wait for more. */
const RESPONSE_MS = 1000;

export function offersSent({ awaitedSince, nowMs }: MasterState, framework: Framework): void {
  framework.lastOfferMs = nowMs;
  if (!awaitedSince.has(framework.id)) awaitedSince.set(framework.id, nowMs);
}

/**
 * The framework has accepted or declined an offer. If it is one of the latest, the framework has received all of them.
 * Otherwise it stays awaited, but the time does not start again: with constant offers in one role, a framework may
 * never respond to the latest, and another role still waits for offers.
 */
export function responded({ awaitedSince }: MasterState, { framework, madeMs }: Offer): void {
  if (madeMs === framework.lastOfferMs) awaitedSince.delete(framework.id);
}

export function awaitedFrameworks({ awaitedSince, nowMs }: MasterState): AwaitedFrameworks {
  const awaited = new Set<string>();
  for (const [id, sinceMs] of awaitedSince) if (nowMs - sinceMs < RESPONSE_MS) awaited.add(id);
  return awaited;
}
