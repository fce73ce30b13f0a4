/** What a master remembers of how frameworks use offers. first-window.ts and passing-on.ts decide with it. */
import type { FrameworkId } from '../../../protocol/schema/schema.js';

/** The master extends a filter to at most so many allocation intervals. */
export const MAX_ROUND_INTERVALS = 64;

export interface OfferUse {
  /** The latest launch, or report of a task by an agent, and the latest decline; -Infinity: none. */
  launchedMs: number;
  declinedMs: number;
  /** When the filter that its latest decline has asked for ends. */
  refusesUntilMs: number;
  /** Whether it has declined an offer since its latest launch or REVIVE. */
  hasDeclined: boolean;
  /** Whether it has ever kept an offer from a waiting job (hoarding.ts). */
  hasHoarded: boolean;
  /** Its latest response to an offer. */
  respondedMs: number;
  /** When the latest offers were made for which a response is awaited (responses.ts). */
  awaitedOfferMs: number;
  /** How many offers it has needed after each of its latest REVIVEs, the oldest first. */
  readonly needs: number[];
  /** Since its latest REVIVE: all offers, those before the latest event, and those that it has needed. */
  offered: number;
  offeredBefore: number;
  needed: number;
  /** The first offers that its latest REVIVE would have brought without narrow windows; 0: none was narrow. */
  fullWindow: number;
  /** When its narrow windows are widened; Infinity: there is no timer. */
  widenAtMs: number;
  /** How long after its last response its SUPPRESS has lately arrived. */
  suppressLagMs: number;
}

export function noOfferUse(): OfferUse {
  return {
    launchedMs: -Infinity,
    declinedMs: -Infinity,
    refusesUntilMs: -Infinity,
    hasDeclined: false,
    hasHoarded: false,
    respondedMs: -Infinity,
    awaitedOfferMs: -Infinity,
    needs: [],
    offered: 0,
    offeredBefore: 0,
    needed: 0,
    fullWindow: 0,
    widenAtMs: Infinity,
    suppressLagMs: 0,
  };
}

/** The turns of idle frameworks (rotation.ts). */
export interface Rotation {
  readonly madeMs: number;
  readonly starved: readonly FrameworkId[];
  /** How long an agent takes to reach every framework. */
  readonly lengthMs: number;
}

/** A time in which an agent that is passed on is offered to each decliner once. */
export interface Round {
  readonly endMs: number;
  /** Its length in allocation intervals. */
  readonly intervals: number;
}
