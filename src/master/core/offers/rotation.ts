/**
 * Lets idle frameworks take turns with an agent that waits for the batch. With one offer in an interval, the filters of
 * the first decliners end before the last framework has had its turn, and that one may have new work by now.
 *
 * - Progress: while a framework is starved, idle decliners wait until each other framework could have had the agent.
 * - Bound: filters only get longer, and no run is requested, so an idle cluster makes no more offers.
 */
import type { ReturnedOffer } from '../../../allocator/model.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterState } from '../state.js';
import { MAX_ROUND_INTERVALS, type Rotation } from './offer-use.js';

/** A framework is starved after so many allocation intervals without an offer. */
const STARVED_INTERVALS = 10;

/** Call it when offers that an idle framework has declined are recovered, and are not passed on. */
export function rotate(state: MasterState, offers: readonly (ReturnedOffer & { readonly madeMs: number })[]): void {
  if (offers.length === 0) return;

  const { steering } = state.allocator;
  const { starved, lengthMs } = rotationOf(state);
  const active = starved.filter((id) => state.frameworks.get(id)?.active === true);
  const takers = active.map((frameworkId) => ({ frameworkId, isBusy: true }));
  for (const offer of steering.wanted(offers, takers)) steering.filterUntil(offer, offer.madeMs + lengthMs);
}

/** The frameworks are examined once in an interval, not for each decline. */
function rotationOf(state: MasterState): Rotation {
  const { allocator, frameworks, nowMs, rotation } = state;
  const { intervalMs } = allocator.steering;
  if (rotation !== null && nowMs - rotation.madeMs < intervalMs) return rotation;

  const starved: FrameworkId[] = [];
  let turns = 0;
  let usedTurns = 0;
  for (const framework of frameworks.values()) {
    const { id, active, usesQueue, roles, suppressedRoles, demandRoles, lastOfferMs, reregisteredMs } = framework;
    const isOffered = [...roles].some((role) => !suppressedRoles.has(role) && !demandRoles.has(role));
    if (!active || usesQueue || !isOffered) continue;

    // A framework with a long filter would leave its turn unused.
    if (framework.offerUse.refusesUntilMs - nowMs > MAX_ROUND_INTERVALS * intervalMs) continue;

    turns++;
    if (lastOfferMs !== null && nowMs - lastOfferMs <= MAX_ROUND_INTERVALS * intervalMs) usedTurns++;

    const waitedMs = nowMs - (lastOfferMs ?? reregisteredMs);
    if (waitedMs >= STARVED_INTERVALS * intervalMs) starved.push(id);
  }

  // A framework at its quota limit never uses its turn, so the rotation grows only as frameworks get offers.
  const intervals = Math.min(turns, 2 * usedTurns, MAX_ROUND_INTERVALS);
  state.rotation = { madeMs: nowMs, starved, lengthMs: intervals * intervalMs };
  return state.rotation;
}
