/**
 * Whole events make up for what a window has cut. They have up to a thousand agents and sweep the cluster in order, so
 * a framework finds the one host, or the many at once, that it needs. The filters that it has set on cut events end at
 * different times, so a client that uses no offers pauses until they have all ended.
 */
import type { MasterState } from '../state.js';
import { isStocked } from './held-offers.js';
import type { Conduct, Recipient, Sweep } from './records.js';
import { isWithinBudget } from './timing.js';
import type { Turn, Turns } from './turns.js';
import type { Terms } from './window.js';

const WHOLE_EVENT = 1000;

/** The sweep visits so many agents at a time. */
const STRETCH = 250;

const MAX_PAUSE_MS = 10_000;

/** The time between two pauses doubles from the first to the longest. */
const FIRST_BACKOFF_MS = 8000;
const MAX_BACKOFF_MS = 64_000;

function newSweep(nowMs: number): Sweep {
  return {
    cursor: 0,
    sweptMs: nowMs,
    wasComplete: true,
    refusesUntilMs: 0,
    pause: null,
    wasCut: false,
    plannedMs: nowMs,
    backoffMs: MAX_BACKOFF_MS / 2,
  };
}

/** A limit has cut an event of the client. After the first time, it may pause at once. */
export function noteCut(recipient: Recipient, nowMs: number): void {
  const sweep = (recipient.sweep ??= newSweep(nowMs));
  if (sweep.wasCut) return;

  sweep.wasCut = true;
  sweep.plannedMs = -Infinity;
  sweep.backoffMs = FIRST_BACKOFF_MS / 2;
}

/**
 * A framework with long filters would wait as long for the parts of a cut event to come together. So the first event
 * after its REVIVE is whole, as far as its part of the budget has paid for that since it last asked.
 */
export function leastFirstEvent({ refuseMs, askedMs }: Conduct, { nowMs, depth }: Terms): number {
  if ((refuseMs ?? 0) <= MAX_PAUSE_MS || nowMs === askedMs) return 0;
  return Math.min(WHOLE_EVENT, Math.floor((depth * (nowMs - askedMs)) / 1000));
}

export function isPaused({ sweep }: Recipient, nowMs: number): boolean {
  return sweep?.pause != null && nowMs >= sweep.pause.fromMs;
}

/** The client has declined an offer with a filter. A pause also waits for the offers that were open at its planning. */
export function noteFilter(recipient: Recipient, madeMs: number, untilMs: number): void {
  const sweep = (recipient.sweep ??= newSweep(madeMs));
  const { pause, plannedMs } = sweep;
  sweep.refusesUntilMs = untilMs;
  if (pause === null || madeMs > plannedMs || untilMs > pause.fromMs + MAX_PAUSE_MS) return;

  pause.untilMs = Math.max(pause.untilMs, untilMs + 1);
}

/** Rounds divide the agents among clients without filters. One of these in a tick gets them together, without a wait. */
function isSplitByRounds(state: MasterState, { skipped }: Recipient): boolean {
  return skipped.size > 0 && state.flow.rounds.size > skipped.size && isWithinBudget(state);
}

/** At a tick: plans the pauses of clients that have used no offer for a while, although they have seen all agents. */
export function planPauses(state: MasterState): void {
  const { flow, nowMs, allocator } = state;
  let isAnyDue = false;
  for (const recipient of flow.recipients.values()) {
    const { sweep, offerWindow, client } = recipient;
    if (sweep === null || isPaused(recipient, nowMs)) continue;
    if (nowMs < Math.max(sweep.plannedMs, offerWindow.usedMs) + sweep.backoffMs) continue;
    if ((sweep.wasComplete && !isWithinBudget(state)) || isStocked(state, recipient)) continue;

    if (sweep.refusesUntilMs > nowMs) {
      const firstEndMs = offerWindow.isFull ? nowMs : allocator.steering.firstFilterEndMs(client);
      const untilMs = sweep.refusesUntilMs + 1;
      const fromMs = Math.min(untilMs, Math.max(firstEndMs, untilMs - MAX_PAUSE_MS));
      if (sweep.wasCut || firstEndMs < sweep.refusesUntilMs) sweep.pause = { fromMs, untilMs };
    } else if (sweep.refusesUntilMs === 0 && !isAnyDue && isSplitByRounds(state, recipient)) {
      sweep.pause = { fromMs: nowMs, untilMs: nowMs };
      isAnyDue = true;
    } else continue;

    sweep.plannedMs = nowMs;
    sweep.backoffMs = Math.min(2 * sweep.backoffMs, MAX_BACKOFF_MS);
    sweep.wasComplete = true;
  }
}

/** Makes the whole events that end a pause. */
export function endPauses(state: MasterState, turns: Turns): void {
  for (const turn of turns.all) {
    const { sweep } = turn.recipient;
    if (sweep?.pause == null || state.nowMs < sweep.pause.untilMs) continue;

    sweep.pause = null;
    offerWhole(state, turns, turn);
    sweep.wasComplete = true;
  }
}

/** At a tick: spends half of the budget on the clients that have waited longest. Within it, the batch is whole. */
export function sweepCluster(state: MasterState, turns: Turns): void {
  if (isWithinBudget(state)) return;

  const { flow, nowMs } = state;
  const waiting = turns.all.filter(({ recipient }) => {
    return recipient.sweep !== null && recipient.offerWindow.size === Infinity && !isPaused(recipient, nowMs);
  });
  waiting.sort((a, b) => a.recipient.sweep!.sweptMs - b.recipient.sweep!.sweptMs);

  for (const turn of waiting) {
    if (flow.spentMs > nowMs) return;
    offerWhole(state, turns, turn);
  }
}

function offerWhole(state: MasterState, turns: Turns, turn: Turn): void {
  const { flow, nowMs } = state;
  if (turn.cap < flow.first) return;

  const { steering } = state.allocator;
  const sweep = turn.recipient.sweep!;
  const before = turn.offered;
  turns.stopSkipping(turn);

  const numbers = steering.agentNumbers;
  let visited = 0;
  while (visited < numbers && turn.offered - before < WHOLE_EVENT && turn.offered < turn.cap) {
    turns.visit(steering.agentsFrom(sweep.cursor, STRETCH), (other) => (other === turn ? turn.cap : 0));
    sweep.cursor = sweep.cursor + STRETCH < numbers ? sweep.cursor + STRETCH : 0;
    visited += STRETCH;
  }

  // A stretch without offers costs one, so that the budget also limits sweeps in vain.
  const count = turn.offered - before;
  const costMs = (2 * 1000 * Math.max(count, visited / STRETCH)) / flow.budget;
  flow.spentMs = Math.max(flow.spentMs, nowMs - steering.intervalMs) + costMs;
  turn.swept += count;
  sweep.sweptMs = nowMs;
  sweep.wasComplete = count >= WHOLE_EVENT;
}
