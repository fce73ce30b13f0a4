/**
 * The window of a client that states no demand: one record, and one function, `allowance`, that says how many offers
 * it may get now (docs/internals/offer-flow.md). An offer costs one credit. Credit comes from the budget, from
 * SUBSCRIBE and REVIVE, and from using offers.
 */
import { GROW_MS, GROWTH, WINDOW_END } from '../../../allocator/filters/windows.js';

/** A client that has not responded to an offer for this time holds it. */
export const RESPONSE_MS = 1000;

/** A launch, a REVIVE and a held offer count for this time. */
export const LATELY_MS = 60_000;

/** A SUBSCRIBE earns the client's part of the budget of so many seconds, if there are as many agents. */
const SUBSCRIBE_SECONDS = 10;

/** The terms of all windows at one time. */
export interface Terms {
  readonly nowMs: number;
  /** The smallest event. */
  readonly first: number;
  readonly agents: number;
  /** One client's part of the budget of a second. The budget fills its credit up to this, and it may owe as much. */
  readonly depth: number;
}

export interface Window {
  credit: number;
  /** The largest event. It is `first` after a REVIVE, and grows to Infinity. */
  size: number;
  /** When a run first had this `size`, or an event has filled the window. Infinity: no run has followed the REVIVE. */
  stepMs: number;
  /** Whether more offers may be there: the latest run has filled the window, or found it shut. */
  isFull: boolean;
  /** Since when a response to a full event is pending; Infinity: none is. */
  awaitedMs: number;
  revivedMs: number;
  /** When it last used an offer. */
  usedMs: number;
}

/** After SUBSCRIBE: at least the client's part of all agents, in one event. */
export function subscribedWindow({ nowMs, agents, depth }: Terms, clients: number): Window {
  return {
    credit: Math.max(depth, agents / clients, Math.min(agents, SUBSCRIBE_SECONDS * depth)),
    size: Infinity,
    stepMs: nowMs,
    isFull: false,
    awaitedMs: Infinity,
    revivedMs: nowMs,
    usedMs: -Infinity,
  };
}

/** When the client may get its next event, if it has the credit. The step leaves time for its SUPPRESS to arrive. */
export function opensAtMs({ isFull, stepMs, awaitedMs }: Window): number {
  if (!isFull) return -Infinity;
  return Math.max(stepMs + GROW_MS, awaitedMs === Infinity ? -Infinity : awaitedMs + RESPONSE_MS);
}

/** How many offers the client may get now: none, or a whole event. */
export function allowance(offerWindow: Window, { nowMs, first }: Terms): number {
  if (offerWindow.credit < first || nowMs < opensAtMs(offerWindow)) return 0;
  return Math.min(offerWindow.size, Math.floor(offerWindow.credit));
}

/** Time has passed, in which the budget has paid `income` to each client that lacks credit. */
export function advance(offerWindow: Window, { nowMs, first, depth }: Terms, income: number): void {
  if (offerWindow.credit < depth) offerWindow.credit = Math.min(depth, offerWindow.credit + income);

  // The time that a busy master takes to get from a REVIVE to its run is no reason to grow.
  offerWindow.stepMs = Math.min(offerWindow.stepMs, nowMs);

  const steps = Math.floor((nowMs - offerWindow.stepMs) / GROW_MS);
  if (offerWindow.size === Infinity || steps === 0 || nowMs < opensAtMs(offerWindow)) return;

  // A full window grows by one step even if that is late: a busy master has yet to read the responses.
  const size = offerWindow.size * GROWTH ** (offerWindow.isFull ? 1 : steps);
  offerWindow.size = size < first * WINDOW_END ? size : Infinity;
  offerWindow.stepMs = nowMs;
  offerWindow.isFull = false;
}

/**
 * A REVIVE after a SUPPRESS earns one offer of each agent. Some frameworks revive after every task and never suppress,
 * so any other REVIVE earns one event, or the client's part of the budget since the previous one.
 */
export function revived(offerWindow: Window, { nowMs, first, agents, depth }: Terms, wasSuppressed: boolean): void {
  const earned = wasSuppressed || depth === Infinity ? Infinity : (depth * (nowMs - offerWindow.revivedMs)) / 1000;
  offerWindow.credit = Math.max(first, Math.min(offerWindow.credit + earned, agents + depth));

  // If the events since the previous REVIVE were of no use, they do not get smaller.
  if (wasSuppressed || offerWindow.usedMs >= offerWindow.revivedMs) {
    offerWindow.size = first;
    offerWindow.stepMs = Infinity;
  }

  offerWindow.isFull = false;
  offerWindow.revivedMs = nowMs;
}

/** A used offer earns another event, and more than it has cost. */
export function used(offerWindow: Window, { nowMs, first, agents, depth }: Terms): void {
  offerWindow.credit = Math.min(offerWindow.credit + Math.max(first, 2), agents + depth);
  offerWindow.usedMs = nowMs;
}

/** A run has made `count` offers to the client. `isFull`: the window has let no more through. */
export function charge(offerWindow: Window, { nowMs, depth }: Terms, count: number, isFull: boolean): void {
  offerWindow.credit = Math.max(-depth, offerWindow.credit - count);
  offerWindow.isFull = isFull;
  if (!isFull || count === 0) return;

  offerWindow.stepMs = nowMs;
  offerWindow.awaitedMs = Math.min(offerWindow.awaitedMs, nowMs);
}
