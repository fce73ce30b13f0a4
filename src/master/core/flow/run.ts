/** A run of the allocator under the flow's rule: who may get how many offers, and of which agents first. */
import type { OfferRows } from '../../../allocator/model.js';
import type { Steer, SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { MasterState } from '../state.js';
import { openOffers } from './held-offers.js';
import { type Recipient, termsOf } from './records.js';
import { capHolders, offerSpare } from './reserve.js';
import { continueRounds, endRounds, isSkipped } from './rounds.js';
import { incomePerMs, isWithinBudget, planNextRun } from './timing.js';
import { type Turn, Turns, usualLimit } from './turns.js';
import { endPauses, isPaused, noteCut, planPauses, sweepCluster } from './whole-events.js';
import { advance, allowance, charge, LATELY_MS, type Terms } from './window.js';

/** Whether a run now is a tick. `isBatch`: it is a batch even if the allocator's own is not due. */
export function isTickDue({ flow, nowMs, allocator }: MasterState, isBatch: boolean): boolean {
  const { intervalMs, nextBatchMs } = allocator.steering;
  return nowMs >= flow.tickMs + intervalMs && (isBatch || nowMs >= nextBatchMs);
}

export function runFlow(state: MasterState, isBatch: boolean): OfferRows {
  const { allocator, flow, nowMs } = state;
  const isTick = isTickDue(state, isBatch);
  if (isTick) beginTick(state);
  continueRounds(state, isTick);
  if (allocator.isPaused) flow.dueMs = Infinity;

  const run = (): OfferRows => (isBatch ? allocator.allocateRows(nowMs) : allocator.runRows(nowMs));
  if (!state.settings.adaptiveOffers) return run();

  payBudget(state, termsOf(state));

  const own: Steer = {
    direct: (cycle) => direct(state, cycle, isTick && cycle.isBatch),
    isShutOut(client) {
      const recipient = flow.recipients.get(client);
      if (recipient === undefined) return false;

      const isPassedOver = flow.reclaimedMs === nowMs && recipient.claim === null;
      return isPassedOver || recipient.pacedBy === 'reserve' || !mayBorrow(recipient, termsOf(state));
    },
  };
  return allocator.steering.steer(openOffers(state), own, run);
}

function beginTick(state: MasterState): void {
  const { flow, frameworks, nowMs } = state;
  for (const [agentId, atMs] of flow.freedMs) if (atMs < flow.tickMs) flow.freedMs.delete(agentId);

  for (const id of flow.askers) {
    const askedMs = frameworks.get(id)?.conduct.askedMs ?? -Infinity;
    if (nowMs - askedMs >= LATELY_MS) flow.askers.delete(id);
  }

  flow.tickMs = nowMs;
  planPauses(state);
}

function direct(state: MasterState, cycle: SteeredCycle, isTick: boolean): void {
  const { flow } = state;
  const terms = termsOf(state);

  const isAsInMesos = isTick && isWithinBudget(state);
  const turns = new Turns(state, cycle, (recipient) => allowedFor(recipient, terms, isAsInMesos));
  const hasWindows = flow.first !== Infinity && turns.all.length > 0;

  // An event must have all agents that are there for it, whichever of them has caused the run.
  const agents = hasWindows && flow.passesOn ? null : cycle.candidates;

  if (hasWindows) {
    capHolders(state, turns);
    if (agents === null) offerFreed(state, turns, terms);
    endPauses(state, turns);
    offerReserved(state, turns);
  }

  turns.holdBackStocked(turns.all.some(({ recipient }) => recipient.skipped.size > 0));
  turns.visit(agents);
  if (isTick && flow.rounds.size > 0) beginRounds(state, turns);
  fillEvents(turns);
  offerSpare(state, turns);
  if (isTick) sweepCluster(state, turns);

  if (agents === null) flow.freed.clear();
  for (const turn of turns.all) settle(turn, terms);
  planNextRun(state, terms);
}

/** Agents that have been everywhere go to the smallest shares again. */
function beginRounds(state: MasterState, turns: Turns): void {
  const isAnyOpened = endRounds(state, turns.cycle.offeredAgents());
  const isAnyBack = turns.holdBackStocked(false);
  if (isAnyOpened || isAnyBack) turns.visit(null);
}

/** The time by which a busy master is late earns nothing, so offers that nobody has asked for yield to other work. */
function payBudget(state: MasterState, terms: Terms): void {
  const { flow, nowMs } = state;
  const paidMs = Math.max(0, Math.min(nowMs, flow.dueMs) - flow.paidMs);
  const income = flow.budget === Infinity ? Infinity : paidMs * incomePerMs(state, terms);
  flow.paidMs = nowMs;

  for (const { offerWindow } of flow.recipients.values()) advance(offerWindow, terms, income);
}

function allowedFor(recipient: Recipient, terms: Terms, isAsInMesos: boolean): number {
  if (isPaused(recipient, terms.nowMs)) return 0;
  return isAsInMesos && recipient.offerWindow.size === Infinity ? Infinity : allowance(recipient.offerWindow, terms);
}

/** Whether a client gets freed agents even while its window is shut. */
function mayBorrow(recipient: Recipient, { nowMs, first, depth }: Terms): boolean {
  if (isPaused(recipient, nowMs)) return false;

  const { credit, usedMs } = recipient.offerWindow;
  return credit + depth >= first || (recipient.isHungry && nowMs - usedMs < LATELY_MS);
}

/**
 * Shares are decided where resources become free, so these agents come first, and shut windows may borrow for them.
 * Otherwise a client that spends its credit on leftovers would lose them all to its competitors.
 */
function offerFreed(state: MasterState, turns: Turns, terms: Terms): void {
  const { nowMs, first } = terms;
  const { flow, allocator } = state;
  const { steering } = allocator;
  const isWaiting = ({ recipient }: Turn): boolean => nowMs - recipient.sinceMs >= steering.intervalMs;
  if (flow.freed.size === 0 || !turns.all.some(isWaiting)) return;

  const limit = (turn: Turn): number => {
    const { recipient, allowed, cap } = turn;
    if (!isWaiting(turn) || !mayBorrow(recipient, terms)) return usualLimit(turn);

    return Math.min(cap, Math.max(allowed, first, Math.floor(recipient.offerWindow.credit)));
  };

  turns.holdBackStocked([...flow.freed].some((agentId) => isSkipped(state, agentId)));
  steering.withoutLeftovers(openOffers(state), () => turns.visit(steering.usableAmong(flow.freed), limit));
  turns.holdBackStocked(false);

  for (const turn of turns.all) if (turn.offered > 0) turn.allowed = Math.max(turn.allowed, first);
}

/** A limited event has the agents with volumes or reservations of its role, even if freed agents have filled it. */
function offerReserved({ allocator, agents }: MasterState, turns: Turns): void {
  const limited = turns.all.filter((turn) => turn.allowed > 0 && usualLimit(turn) < agents.size);
  const roles = new Set(limited.map(({ recipient }) => recipient.client.role));

  const limits = new Map(limited.map((turn) => [turn, turn.offered + turn.allowed]));

  for (const role of roles) {
    for (const own of allocator.steering.reservedFor(role.name)) {
      turns.visit(own, (turn) => (turn.recipient.client.role === role ? (limits.get(turn) ?? turn.allowed) : 0));
    }
  }
}

/** Completes events with the agents that their clients skip and no other client has taken. */
function fillEvents(turns: Turns): void {
  let isAnyOpened = false;
  for (const turn of turns.all) {
    if (turn.offered === 0 || turn.offered >= usualLimit(turn)) continue;

    // The engine counts an agent twice if it has granted one part for a guarantee, and then the rest.
    if (turns.stopSkipping(turn) || turn.recipient.client.room === 0) isAnyOpened = true;
  }

  if (isAnyOpened) turns.visit(null);
}

function settle({ recipient, allowed, cap, offered, swept }: Turn, terms: Terms): void {
  const { offerWindow } = recipient;
  charge(offerWindow, terms, offered - swept, offered >= allowed);

  if (offered >= cap && cap < allowed) recipient.pacedBy = 'reserve';
  else recipient.pacedBy = offerWindow.isFull && offerWindow.size === Infinity ? 'budget' : null;

  const isCut = offered > 0 && offered >= Math.min(allowed, cap) && offered < terms.agents;
  if (isCut) noteCut(recipient, terms.nowMs);
}
