/**
 * Occasionally sends a client a "whole event": an OFFERS event with about a thousand agents. Successive whole events
 * cover the cluster in order. Rate-limited events are small, so a framework might otherwise never see a particular
 * host, or enough agents at once.
 *
 * A client that declines many small events has offer filters that expire at different times. If the client uses no
 * offers, the master pauses its offers until all those filters have expired, so that one event can contain all agents.
 */
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { MasterState } from '../state.js';
import { isEligible, transition } from './client-state.js';
import {
  AFTER_USE_MS,
  FIRST_PAUSE_BACKOFF_MS,
  MAX_PAUSE_BACKOFF_MS,
  MAX_PAUSE_MS,
  RECENT_MS,
  STRETCH,
  WHOLE_EVENT,
} from './constants.js';
import type { Events } from './events.js';
import { isServed } from './has-work.js';
import type { OfferHistory, Recipient } from './records.js';
import { stopSkipping } from './rotations.js';

/**
 * How many offers to allow at least in a framework's first OFFERS event after a REVIVE; 0 means the usual limit.
 *
 * The result is positive only if the framework's latest offer filter was longer than `MAX_PAUSE_MS`. If such a
 * framework declined the agents a few at a time, it would not see them together for a long time. It may get
 * `basePerClient` offers for each second since its last launch or REVIVE, up to `WHOLE_EVENT`.
 */
export function leastFirstEvent({ flow, nowMs }: MasterState, { refuseMs, askedMs }: OfferHistory): number {
  if ((refuseMs ?? 0) <= MAX_PAUSE_MS || nowMs === askedMs) return 0;
  return Math.min(WHOLE_EVENT, Math.floor((flow.budget.basePerClient * (nowMs - askedMs)) / 1000));
}

/**
 * Records when the filter of a declined offer expires. If offers to the client are paused, extends the pause to that
 * time, unless the pause would then exceed `MAX_PAUSE_MS`.
 */
export function noteFilter(state: MasterState, recipient: Recipient, untilMs: number): void {
  const { flow, nowMs } = state;
  const sweep = (recipient.sweep ??= {
    cursor: 0,
    sweptMs: nowMs,
    hasSeenAll: false,
    refusesUntilMs: 0,
    pausedMs: -Infinity,
    backoffMs: FIRST_PAUSE_BACKOFF_MS / 2,
  });
  sweep.refusesUntilMs = untilMs;
  flow.filtersEndMs = Math.max(flow.filtersEndMs, untilMs);

  const isLater = untilMs >= recipient.untilMs && untilMs <= sweep.pausedMs + MAX_PAUSE_MS;
  if (recipient.state === 'paused' && isLater) transition(state, recipient, 'paused', untilMs + 1);
}

/**
 * Pauses offers to a client that may need many agents at once. The sign is that the client has seen all agents, a few
 * at a time, and has used none. The pause lets all its offer filters expire, so that the agents can be offered
 * together. Called once per allocation interval.
 */
export function pauseIfSplit(state: MasterState, recipient: Recipient): void {
  const { flow, nowMs } = state;
  const { sweep, skipped, client } = recipient;
  if (sweep === null || !isEligible(recipient) || nowMs < sweep.pausedMs + sweep.backoffMs) return;

  const hasSeenAll = sweep.hasSeenAll || flow.budget.coversCluster;
  if (isServed(recipient, nowMs, RECENT_MS) || !hasSeenAll || sweep.refusesUntilMs > nowMs + MAX_PAUSE_MS) return;

  // Pause only if the client's next OFFERS event would otherwise miss some agents. There are two possible causes:
  // - The client's offer filters expire at different times.
  // - The client sets no filters, but some of the agents it declined must go to other clients first.
  const { steering } = state.allocator;
  const nextEventMs = steering.firstFilterEndMs(client);
  const isSplitByFilters = nextEventMs < sweep.refusesUntilMs && nextEventMs <= nowMs + steering.intervalMs;
  const isSplitByRotations = sweep.refusesUntilMs === 0 && skipped.size > 0 && flow.rotations.size > skipped.size;
  if (!isSplitByFilters && !isSplitByRotations) return;

  sweep.pausedMs = nowMs;
  sweep.backoffMs = Math.min(2 * sweep.backoffMs, MAX_PAUSE_BACKOFF_MS);
  transition(state, recipient, 'paused', Math.max(sweep.refusesUntilMs + 1, nowMs + steering.intervalMs / 2));
}

/**
 * Sends whole events to the clients that have waited longest for one. Runs at each tick, and may spend half of the
 * fixed budget (`budget.base`).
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
 * Adds about `WHOLE_EVENT` agents to the client's OFFERS event, and returns the number of offers added. Continues
 * through the list of agents from where the client's previous whole event stopped.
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

  // Delay the next whole event, for any client, by the time that half of the fixed budget needs to pay for this one.
  // Charge at least one offer per `STRETCH` agents visited, so that searches that find nothing are rate-limited too.
  const count = event.offered - offered;
  const costMs = (2 * 1000 * Math.max(count, visited / STRETCH)) / flow.budget.base;
  flow.sweptMs = Math.max(flow.sweptMs, nowMs - steering.intervalMs) + costMs;
  event.prepaid += count;
  sweep.sweptMs = nowMs;
  sweep.hasSeenAll = false;
  return count;
}
