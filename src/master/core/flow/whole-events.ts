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

/** To build a whole event, agents are visited in chunks of this size. */
const STRETCH = 250;

/** A client gets no whole event for this long after it has subscribed, since its first OFFERS event is large anyway. */
const AFTER_SUBSCRIBE_MS = 16_000;
/** A client gets no whole event for this long after it has used an offer. */
const AFTER_USE_MS = 8000;

const MAX_PAUSE_MS = 10_000;

/** The minimum time between two pauses of a client starts at `FIRST_BACKOFF_MS`, and doubles up to `MAX_BACKOFF_MS`. */
const FIRST_BACKOFF_MS = 8000;
const MAX_BACKOFF_MS = 64_000;

/**
 * The minimum size of the first OFFERS event after a REVIVE; 0 unless the framework uses long offer filters. If such a
 * framework declined several small events, its filters would keep it from seeing those agents together for a long time.
 * So it gets up to a whole event, as far as the tokens earned since its last launch or REVIVE allow.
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
 * Whether a client needs no whole event, because it has recently subscribed or used an offer. Pausing its offers, or
 * making it decline many agents at once, would only delay its next tasks.
 */
function isServed({ history, sinceMs, usedMs, revivedMs }: Recipient, nowMs: number, afterUseMs: number): boolean {
  if (history.askedMs < sinceMs) return nowMs < sinceMs + AFTER_SUBSCRIBE_MS;
  return usedMs >= revivedMs && nowMs < usedMs + afterUseMs;
}

/**
 * At a tick, pauses offers to a client that has been offered all agents, a few at a time, and has used none. The client
 * may need many agents at once. Its offer filters expire during the pause, and it then gets a whole event.
 */
export function pauseIfSplit(state: MasterState, recipient: Recipient): void {
  const { flow, nowMs } = state;
  const { sweep, skipped, client } = recipient;
  if (sweep === null || !isEligible(recipient) || nowMs < sweep.pausedMs + sweep.backoffMs) return;

  const hasSeenAll = sweep.hasSeenAll || flow.budget.coversCluster;
  if (isServed(recipient, nowMs, RECENT_MS) || !hasSeenAll || sweep.refusesUntilMs > nowMs + MAX_PAUSE_MS) return;

  // Pause only if the client is about to get just some of the agents: because its filters end at different times or,
  // without filters, because it skips some agents in rotations.
  const { steering } = state.allocator;
  const nextEventMs = steering.firstFilterEndMs(client);
  const isSplitByFilters = nextEventMs < sweep.refusesUntilMs && nextEventMs <= nowMs + steering.intervalMs;
  const isSplitByRotations = sweep.refusesUntilMs === 0 && skipped.size > 0 && flow.rotations.size > skipped.size;
  if (!isSplitByFilters && !isSplitByRotations) return;

  sweep.pausedMs = nowMs;
  sweep.backoffMs = Math.min(2 * sweep.backoffMs, MAX_BACKOFF_MS);
  transition(state, recipient, 'paused', Math.max(sweep.refusesUntilMs + 1, nowMs + steering.intervalMs / 2));
}

/** At a tick: spends half of the budget on the clients that have waited longest for a whole event. */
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

/** Gives a client a whole event, starting at its cursor. Returns the number of offers. */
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

  // Charge at least one token for every `STRETCH` agents visited, so that searches that yield no offer are rate-limited
  // too.
  const count = event.offered - offered;
  const costMs = (2 * 1000 * Math.max(count, visited / STRETCH)) / flow.budget.base;
  flow.sweptMs = Math.max(flow.sweptMs, nowMs - steering.intervalMs) + costMs;
  event.paid += count;
  sweep.sweptMs = nowMs;
  sweep.hasSeenAll = false;
  return count;
}
