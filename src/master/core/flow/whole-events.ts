/**
 * Whole events: occasional OFFERS events with about a thousand agents, which go through the cluster in order. Paced
 * events are small, so a framework might otherwise never see a particular host, or enough agents at once. Offer filters
 * from small events end at different times, so a client that uses no offers is paused until all have ended.
 */
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { MasterState } from '../state.js';
import { isEligible, transition } from './client-state.js';
import type { Events } from './events.js';
import { type OfferHistory, RECENT_MS, type Recipient } from './records.js';
import { stopSkipping } from './rotations.js';

const WHOLE_EVENT = 1000;

/** To build a large batch of offers, agents are visited in chunks of this size. */
const STRETCH = 250;

/**
 * After subscribing, a client gets no extra large batch of offers (whole event) for this long, since its first OFFERS
 * event is large anyway.
 */
const AFTER_SUBSCRIBE_MS = 16_000;
/** After a client has used an offer, it gets no large batch of offers (whole event) for this long. */
const AFTER_USE_MS = 8000;

const MAX_PAUSE_MS = 10_000;

/** The minimum time between two pauses of a client starts at `FIRST_BACKOFF_MS`, and doubles up to `MAX_BACKOFF_MS`. */
const FIRST_BACKOFF_MS = 8000;
const MAX_BACKOFF_MS = 64_000;

/**
 * The minimum size of the first OFFERS event after a REVIVE; 0 unless the framework declines with long offer filters.
 * If such a framework got agents a few at a time and declined them, it would not see them together for a long time. So
 * it gets up to `WHOLE_EVENT` offers at once: as many as its rate limit has accrued since its last launch or REVIVE.
 */
export function leastFirstEvent({ flow, nowMs }: MasterState, { refuseMs, askedMs }: OfferHistory): number {
  if ((refuseMs ?? 0) <= MAX_PAUSE_MS || nowMs === askedMs) return 0;
  return Math.min(WHOLE_EVENT, Math.floor((flow.budget.basePerClient * (nowMs - askedMs)) / 1000));
}

/**
 * Records when the filter of a declined offer ends. If the client is paused, extends the pause to that time, within
 * `MAX_PAUSE_MS`.
 */
export function noteFilter(state: MasterState, recipient: Recipient, untilMs: number): void {
  const { flow, nowMs } = state;
  const sweep = (recipient.sweep ??= {
    cursor: 0,
    sweptMs: nowMs,
    hasSeenAll: false,
    refusesUntilMs: 0,
    pausedMs: -Infinity,
    backoffMs: FIRST_BACKOFF_MS / 2,
  });
  sweep.refusesUntilMs = untilMs;
  flow.filtersEndMs = Math.max(flow.filtersEndMs, untilMs);

  const isLater = untilMs >= recipient.untilMs && untilMs <= sweep.pausedMs + MAX_PAUSE_MS;
  if (recipient.state === 'paused' && isLater) transition(state, recipient, 'paused', untilMs + 1);
}

/**
 * Whether the client can do without a whole event (one large batch of offers), because it has recently subscribed or
 * used an offer. Pausing its offers, or making it decline many agents at once, would only delay its next tasks.
 */
function isServed({ history, sinceMs, usedMs, revivedMs }: Recipient, nowMs: number, afterUseMs: number): boolean {
  if (history.askedMs < sinceMs) return nowMs < sinceMs + AFTER_SUBSCRIBE_MS;
  return usedMs >= revivedMs && nowMs < usedMs + afterUseMs;
}

/**
 * Helps a client that may need many agents at once: it was offered all agents, a few at a time, and has used none. Its
 * offers are paused until all its offer filters have expired, and it then gets one large batch of offers. Called once
 * in each allocation interval.
 */
export function pauseIfSplit(state: MasterState, recipient: Recipient): void {
  const { flow, nowMs } = state;
  const { sweep, skipped, client } = recipient;
  if (sweep === null || !isEligible(recipient) || nowMs < sweep.pausedMs + sweep.backoffMs) return;

  const hasSeenAll = sweep.hasSeenAll || flow.budget.coversCluster;
  if (isServed(recipient, nowMs, RECENT_MS) || !hasSeenAll || sweep.refusesUntilMs > nowMs + MAX_PAUSE_MS) return;

  // A pause helps only if the client's next OFFERS event would otherwise lack some agents. That happens if its offer
  // filters expire at different times. For a client without filters, it happens if the master is keeping some of its
  // declined agents from it, to offer them to others first.
  const { steering } = state.allocator;
  const nextEventMs = steering.firstFilterEndMs(client);
  const isSplitByFilters = nextEventMs < sweep.refusesUntilMs && nextEventMs <= nowMs + steering.intervalMs;
  const isSplitByRotations = sweep.refusesUntilMs === 0 && skipped.size > 0 && flow.rotations.size > skipped.size;
  if (!isSplitByFilters && !isSplitByRotations) return;

  sweep.pausedMs = nowMs;
  sweep.backoffMs = Math.min(2 * sweep.backoffMs, MAX_BACKOFF_MS);
  transition(state, recipient, 'paused', Math.max(sweep.refusesUntilMs + 1, nowMs + steering.intervalMs / 2));
}

/**
 * Sends whole events (large batches of offers) to the clients that have waited longest for one. Runs once in each
 * allocation interval, and spends half of the cluster-wide offer rate `budget.base`.
 */
export function sweepCluster(state: MasterState, events: Events, cycle: SteeredCycle): void {
  const { flow, nowMs } = state;
  const waiting = [...flow.recipients.values()].filter((recipient) => {
    const { sweep, maxEvent } = recipient;
    return (
      sweep !== null && maxEvent === Infinity && isEligible(recipient) && !isServed(recipient, nowMs, AFTER_USE_MS)
    );
  });
  waiting.sort((a, b) => a.sweep!.sweptMs - b.sweep!.sweptMs);

  for (const recipient of waiting) {
    if (flow.sweptMs > nowMs) return;
    recipient.sweep!.hasSeenAll = offerWhole(state, events, cycle, recipient) < WHOLE_EVENT;
  }
}

/**
 * Offers a client about `WHOLE_EVENT` agents at once, continuing in the list of agents where its previous such batch
 * stopped. Returns the number of offers.
 */
export function offerWhole(state: MasterState, events: Events, cycle: SteeredCycle, recipient: Recipient): number {
  const { flow, nowMs } = state;
  const { steering } = state.allocator;
  const sweep = recipient.sweep!;
  const event = events.of(recipient);
  const { allowed, offered } = event;
  stopSkipping(state, recipient, cycle);
  events.allow(recipient, Infinity);

  const numbers = steering.agentNumbers;
  let visited = 0;
  while (visited < numbers && event.offered - offered < WHOLE_EVENT) {
    events.visit(cycle, steering.agentsFrom(sweep.cursor, STRETCH));
    sweep.cursor = sweep.cursor + STRETCH < numbers ? sweep.cursor + STRETCH : 0;
    visited += STRETCH;
  }
  events.allow(recipient, allowed);

  // Delay the next large batch in proportion to the size of this one. Count at least one offer for every `STRETCH`
  // agents visited, so that searches that find nothing are rate-limited too.
  const count = event.offered - offered;
  const costMs = (2 * 1000 * Math.max(count, visited / STRETCH)) / flow.budget.base;
  flow.sweptMs = Math.max(flow.sweptMs, nowMs - steering.intervalMs) + costMs;
  event.paid += count;
  sweep.sweptMs = nowMs;
  sweep.hasSeenAll = false;
  return count;
}
