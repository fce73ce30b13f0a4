/**
 * Runs the allocator under pacing: advances the clients' states, lets agenda.ts direct the cycles, and plans the next.
 */
import type { OfferRows } from '../../../allocator/model.js';
import type { Steer } from '../../../allocator/offers/steered-cycle.js';
import { exclusiveAmounts } from '../offers/offer-table.js';
import type { MasterState } from '../state.js';
import { runAgenda } from './agenda.js';
import { protectAwaited } from './awaited.js';
import { nextTimeout, transition } from './client-state.js';
import { Events } from './events.js';
import { creditNewAgents, noteSeenAll } from './recipients.js';
import type { Recipient } from './records.js';
import { continueRotations } from './rotations.js';
import { pauseIfSplit } from './whole-events.js';

/**
 * Runs the allocator with offer pacing, and returns its offers. `isBatch` forces a cycle over all agents, even if the
 * periodic allocation run is not due.
 */
export function runFlow(state: MasterState, isBatch: boolean): OfferRows {
  const { allocator, flow, agents, nowMs } = state;
  const { steering } = allocator;
  const run = (): OfferRows => (isBatch ? allocator.allocateRows(nowMs) : allocator.runRows(nowMs));
  if (!state.settings.adaptiveOffers) return run();

  const isTick = nowMs >= flow.tickMs + steering.intervalMs && (isBatch || nowMs >= steering.nextBatchMs);
  flow.budget.resize(nowMs, agents.size, flow.recipients.size);
  const resumed = fireTimeouts(state);
  if (isTick) tick(state);
  continueRotations(state, isTick);

  const events = new Events(state);
  const overtaken = protectAwaited(state, events);

  const steer: Steer = {
    direct: (cycle) => runAgenda({ state, events, cycle, isTick: isTick && cycle.isBatch, resumed, overtaken }),
    isShutOut: ({ room, overdraft }) => room === 0 && overdraft === 0,
  };
  flow.dueMs = Infinity;
  const rows = steering.steer(exclusiveAmounts(state.offered), steer, run);

  events.settle();
  planNextCycle(state);
  return rows;
}

/**
 * Advances the pacing state of every client whose timeout has expired. Returns the first client that thereby leaves the
 * state `paused`, or null if none does. The caller sends that client a whole event.
 */
function fireTimeouts(state: MasterState): Recipient | null {
  let resumed: Recipient | null = null;
  for (let due = nextTimeout(state); due !== undefined && due.untilMs <= state.nowMs; due = nextTimeout(state)) {
    if (due.state === 'paused') resumed ??= due;
    transition(state, due, 'timeout');
  }
  return resumed;
}

function tick(state: MasterState): void {
  const { flow, nowMs } = state;
  for (const recipient of flow.recipients.values()) {
    if (recipient.state === 'open' && !flow.opened.has(recipient)) noteSeenAll(state, recipient);

    creditNewAgents(state, recipient);
    transition(state, recipient, 'changed');
    pauseIfSplit(state, recipient);
  }
  flow.tickMs = nowMs;
}

function planNextCycle(state: MasterState): void {
  const { flow, allocator, nowMs } = state;
  const needsTick = flow.rotations.size > 0 || flow.budget.isFilling || flow.filtersEndMs > nowMs;
  const tickMs = needsTick && flow.recipients.size > 0 ? flow.tickMs + allocator.steering.intervalMs : Infinity;
  flow.dueMs = Math.min(flow.dueMs, tickMs, nextTimeout(state)?.untilMs ?? Infinity);
}
