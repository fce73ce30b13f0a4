/**
 * The first window after a REVIVE follows what the framework has needed lately, since most offers beyond that would
 * only be declined. The rest of `firstOffers` follows if the framework responds without suppressing offers, and at the
 * latest when the window first grows. From then on, it has had as many offers as with a full window.
 */
import { GROW_MS } from '../../../allocator/filters/windows.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import type { Framework, MasterState, Offer } from '../state.js';

/** The window is the largest need after so many REVIVEs. */
const NEEDS_KEPT = 6;

/** The part of the longest lag of a SUPPRESS that is remembered at the next one. */
const LAG_DECAY = 0.75;

function widenBy({ id, offerUse }: Framework, atMs: number, effects: MasterEffect[]): void {
  if (atMs >= offerUse.widenAtMs) return;

  offerUse.widenAtMs = atMs;
  effects.push({ type: 'SetTimer', timer: `window/${id}`, atMs });
}

/** Call it after the allocator has revived offers. */
export function narrowWindow(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const { firstOffers } = state.settings.allocator;
  if (!state.settings.adaptiveOffers || firstOffers === undefined) return;

  const { offerUse: use } = framework;
  if (use.needed > 0) use.needs.push(use.needed);
  if (use.needs.length > NEEDS_KEPT) use.needs.shift();
  use.offered = 0;
  use.offeredBefore = 0;
  use.needed = 0;
  if (use.needs.length === 0) return;

  const narrowed = state.allocator.steering.narrowWindows(framework.id, Math.max(...use.needs));
  use.fullWindow = narrowed === 0 ? 0 : narrowed * firstOffers;
  if (narrowed > 0) widenBy(framework, state.nowMs + GROW_MS, effects);
}

/** Counts the offers of an event. Returns whether they are only the rest of a narrow window. */
export function countOffers({ offerUse: use }: Framework, count: number): boolean {
  use.offeredBefore = use.offered;
  use.offered += count;
  return use.offeredBefore > 0 && use.offered <= use.fullWindow;
}

/** Counts an accepted offer. Those of earlier events count as needed, too: they were not enough, or unsuitable. */
export function countNeeded({ framework: { offerUse: use, lastOfferMs }, madeMs }: Offer): void {
  use.needed = Math.max(use.needed, madeMs === lastOfferMs ? use.offeredBefore : 0) + 1;
}

/**
 * Call it after an ACCEPT or DECLINE. Over HTTP a SUPPRESS is a request of its own, so the rest of the window waits
 * for twice the time that this has lately taken.
 */
export function widenAfterResponse({ nowMs }: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const { offerUse: use, offers } = framework;
  use.respondedMs = nowMs;
  if (use.widenAtMs === Infinity || offers.size > 0) return;

  widenBy(framework, nowMs + Math.floor(2 * use.suppressLagMs), effects);
}

/** Call it after a SUPPRESS. */
export function noteSuppress({ nowMs }: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const { offerUse: use, roles, suppressedRoles } = framework;
  const lagMs = nowMs - use.respondedMs;
  // Waiting for a SUPPRESS that comes after the window has grown would save no offer.
  use.suppressLagMs = Math.max(lagMs < GROW_MS ? lagMs : 0, use.suppressLagMs * LAG_DECAY);
  if (suppressedRoles.size === roles.size) cancelWidening(framework, effects);
}

export function cancelWidening({ id, offerUse }: Framework, effects: MasterEffect[]): void {
  if (offerUse.widenAtMs === Infinity) return;

  offerUse.widenAtMs = Infinity;
  effects.push({ type: 'ClearTimer', timer: `window/${id}` });
}

export function windowTimerFired(state: MasterState, id: FrameworkId): void {
  const framework = state.frameworks.get(id);
  if (framework === undefined) return;

  framework.offerUse.widenAtMs = Infinity;
  state.allocator.steering.widenWindows(id);
}
