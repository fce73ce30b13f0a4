/**
 * Whole events make up for the small ones of pacing. They have up to a thousand agents and sweep the cluster in order,
 * so a framework finds the one host, or the many at once, that it needs. The filters that it has set on small events end
 * at different times, so a client that uses no offers pauses until they have all ended.
 */
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { MasterState } from '../state.js';
import { isEligible, transition } from './client-state.js';
import type { Events } from './events.js';
import { type OfferHistory, RECENT_MS, type Recipient } from './records.js';
import { stopSkipping } from './rotations.js';

const WHOLE_EVENT = 1000;

/** The sweep visits so many agents at a time. */
const STRETCH = 250;

/** A client gets no whole event for these times after SUBSCRIBE, whose event is large, and after it has used an offer. */
const AFTER_SUBSCRIBE_MS = 16_000;
const AFTER_USE_MS = 8000;

const MAX_PAUSE_MS = 10_000;

/** The time between two pauses doubles from the first to the longest. */
const FIRST_BACKOFF_MS = 8000;
const MAX_BACKOFF_MS = 64_000;

/**
 * A framework with long filters would wait as long for the agents of small events to come together. So the first event
 * after its REVIVE is whole, as far as its part of the budget has paid for that since it last asked.
 */
export function leastFirstEvent({ flow, nowMs }: MasterState, { refuseMs, askedMs }: OfferHistory): number {
  if ((refuseMs ?? 0) <= MAX_PAUSE_MS || nowMs === askedMs) return 0;
  return Math.min(WHOLE_EVENT, Math.floor((flow.budget.basePerClient * (nowMs - askedMs)) / 1000));
}

/** The client has declined an offer. A pause also waits for the filters of offers that were open at its start. */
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

/** Whether small events serve a client. A pause, or the filters of a whole event, would only delay its next tasks. */
function isServed({ history, sinceMs, usedMs, revivedMs }: Recipient, nowMs: number, afterUseMs: number): boolean {
  if (history.askedMs < sinceMs) return nowMs < sinceMs + AFTER_SUBSCRIBE_MS;
  return usedMs >= revivedMs && nowMs < usedMs + afterUseMs;
}

/** At a tick: pauses a client that has seen all agents in separate events, and has used none. */
export function pauseIfSplit(state: MasterState, recipient: Recipient): void {
  const { flow, nowMs } = state;
  const { sweep, skipped, client } = recipient;
  if (sweep === null || !isEligible(recipient) || nowMs < sweep.pausedMs + sweep.backoffMs) return;

  const hasSeenAll = sweep.hasSeenAll || flow.budget.coversCluster;
  if (isServed(recipient, nowMs, RECENT_MS) || !hasSeenAll || sweep.refusesUntilMs > nowMs + MAX_PAUSE_MS) return;

  // The pause begins only when the next small event would come. Without filters, rotations divide the agents.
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

/** Returns the number of offers. */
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

  // A stretch without offers costs one token, so that the budget also limits sweeps in vain.
  const count = event.offered - offered;
  const costMs = (2 * 1000 * Math.max(count, visited / STRETCH)) / flow.budget.base;
  flow.sweptMs = Math.max(flow.sweptMs, nowMs - steering.intervalMs) + costMs;
  event.paid += count;
  sweep.sweptMs = nowMs;
  sweep.hasSeenAll = false;
  return count;
}
