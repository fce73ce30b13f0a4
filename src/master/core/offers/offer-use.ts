/** What a master remembers of how frameworks use offers. first-window.ts and passing-on.ts decide with it. */

export interface OfferUse {
  /** The latest launch, or report of a task by an agent, and the latest decline; -Infinity: none. */
  launchedMs: number;
  declinedMs: number;
  /** Whether it has declined an offer since its latest launch or REVIVE. */
  hasDeclined: boolean;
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
    hasDeclined: false,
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

/** A time in which an agent that is passed on is offered to each decliner once. */
export interface Round {
  readonly endMs: number;
  /** Its length in allocation intervals. */
  readonly intervals: number;
}
