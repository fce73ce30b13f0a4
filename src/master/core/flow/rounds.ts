/**
 * Rounds: a client that has declined an agent skips it until the others have had their turn. Otherwise the clients with
 * the smallest shares, which are the idle ones, would keep it among themselves.
 *
 * - Progress: an agent reaches a client after at most one offer to each other client. It moves on at once if a job,
 *   stated demand or a busy framework may want it, and otherwise with the next run.
 * - Bound: a round ends at a tick, so an agent begins one round in an interval at most.
 */
import type { Client } from '../../../allocator/model.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterState, Offer } from '../state.js';
import { HOLD_MS } from './held-offers.js';
import type { Conduct, Decline, Recipient, Round } from './records.js';
import { LATELY_MS } from './window.js';

/** Whether a framework is likely to use offers: it has launched or revived lately, or has declined none since. */
export function isBusy({ askedMs, declinedMs }: Conduct, nowMs: number): boolean {
  return nowMs - askedMs < LATELY_MS || askedMs > declinedMs;
}

/** Requests a run for those of the agents that the client of an offer has returned, and another one may want. */
export function passOn(state: MasterState, { frameworkId: id, role }: Offer, agentIds: readonly AgentId[]): void {
  const { flow, nowMs } = state;
  if (!flow.passesOn) return;

  const { steering } = state.allocator;
  if (steering.isFullRunDue) return;

  // A full window has a timer of its own, but a freed agent may be gone by then.
  const takers: Client[] = [];
  for (const { frameworkId, conduct, client, offerWindow, isHungry } of flow.recipients.values()) {
    const isOpen = !offerWindow.isFull || (isHungry && flow.freed.size > 0);
    const isOther = frameworkId !== id || client.role.name !== role;
    if (isOther && isOpen && isBusy(conduct, nowMs)) takers.push(client);
  }

  for (const frameworkId of flow.stating) if (frameworkId !== id) steering.addWaitingClients(frameworkId, takers);
  if (takers.length > 0) steering.passOn(agentIds, takers);
}

function isCurrent({ flow }: MasterState, { recipient, revivedMs }: Decline): boolean {
  return flow.recipients.get(recipient.client) === recipient && recipient.offerWindow.revivedMs === revivedMs;
}

/** Before a run: enters the new declines. Most clients have suppressed offers by now, and cost nothing. */
export function continueRounds(state: MasterState, isTick: boolean): void {
  const { flow } = state;
  const moved = new Set<Round>();
  for (const decline of flow.declines) {
    if (!isCurrent(state, decline)) continue;

    const round: Round = flow.rounds.get(decline.agentId) ?? { declines: new Map(), isOver: false };
    round.declines.set(decline.recipient, decline);
    flow.rounds.set(decline.agentId, round);
    moved.add(round);
  }
  flow.declines = [];

  for (const [agentId, round] of isTick ? flow.rounds : []) {
    if (round.isOver) endRound(state, agentId, round);
    else moved.add(round);
  }

  for (const round of moved) renewFilters(state, round);
}

/** Idle clients have an agent for an interval each. A busy one does not wait for all of them. */
function readmitBusy(state: MasterState, { declines }: Round): void {
  for (const { recipient, agentId } of declines.values()) {
    if (isBusy(recipient.conduct, state.nowMs)) leaveRound(state, recipient, agentId);
  }
}

function leaveRound({ flow, allocator }: MasterState, recipient: Recipient, agentId: AgentId): void {
  flow.rounds.get(agentId)!.declines.delete(recipient);
  if (recipient.skipped.delete(agentId)) allocator.steering.unskip(agentId, recipient.client);
}

/** Where the filter of a decliner has ended, the master adds one for another interval. */
function renewFilters(state: MasterState, { declines }: Round): void {
  const { nowMs, agents } = state;
  const { steering } = state.allocator;
  for (const decline of declines.values()) {
    const { recipient, agentId, resources } = decline;
    if (decline.untilMs > nowMs || !isCurrent(state, decline) || !agents.has(agentId)) continue;

    decline.untilMs = nowMs + steering.intervalMs;
    steering.skip(recipient.client, agentId, resources, decline.untilMs);
    recipient.skipped.add(agentId);
  }
}

export function isSkipped({ flow }: MasterState, agentId: AgentId): boolean {
  for (const { skipped } of flow.rounds.get(agentId)?.declines.keys() ?? []) if (skipped.has(agentId)) return true;
  return false;
}

/** Whether the agent is with a client that has yet to respond. */
function isMoving({ agents, nowMs }: MasterState, agentId: AgentId, justOffered: ReadonlySet<string>): boolean {
  if (justOffered.has(agentId)) return true;

  for (const { madeMs } of agents.get(agentId)?.offers ?? []) if (nowMs - madeMs < HOLD_MS) return true;
  return false;
}

/** Returns whether a client has skipped the agent. */
function endRound({ flow, allocator }: MasterState, agentId: AgentId, { declines }: Round): boolean {
  let wasSkipped = false;
  for (const { skipped } of declines.keys()) if (skipped.delete(agentId)) wasSkipped = true;
  if (wasSkipped) allocator.steering.unskip(agentId);

  declines.clear();
  flow.rounds.delete(agentId);
  return wasSkipped;
}

/** At a tick: ends the rounds of the agents that no other client has taken. Returns whether that may allow offers. */
export function endRounds(state: MasterState, justOffered: ReadonlySet<string>): boolean {
  let isAnyOpened = false;
  for (const [agentId, round] of state.flow.rounds) {
    if (justOffered.has(agentId)) readmitBusy(state, round);
    else if (!isMoving(state, agentId, justOffered) && endRound(state, agentId, round)) isAnyOpened = true;
  }
  return isAnyOpened;
}

/** Lets a client have the agents that it skips and no other has taken. Returns whether there are any. */
export function stopSkipping(state: MasterState, recipient: Recipient, justOffered: ReadonlySet<string>): boolean {
  const { skipped } = recipient;
  const before = skipped.size;
  for (const agentId of skipped) {
    if (isMoving(state, agentId, justOffered)) continue;

    leaveRound(state, recipient, agentId);
    state.flow.rounds.get(agentId)!.isOver = true;
  }
  return skipped.size < before;
}
