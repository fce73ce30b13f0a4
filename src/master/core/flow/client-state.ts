/**
 * The states of a paced client. The engine knows how many offers each client may get, and is told only of changes.
 *
 *             filled              answered, timeout
 *     open ──────────▶ awaiting ─────────────────────▶ throttled
 *      ▲                                                   │
 *      └──────────── it has the tokens for an event ───────┘
 *
 * A client with unanswered exclusive offers is `holding` instead of open, and gets further ones at ticks, as in Mesos.
 * The same holds for a client that is `rationed`, because it has just declined many agents (rations.ts).
 * `paused` (whole-events.ts) and `at-quota` (optimistic/overlaps.ts) interrupt any state until their timeout, or until
 * the client uses an offer. A REVIVE ends every state.
 */
import { GROW_MS, GROWTH, WINDOW_END } from '../../../allocator/filters/windows.js';
import { fitsTask } from '../offers/offer-table.js';
import type { MasterState } from '../state.js';
import { isRationed, rationSize } from './rations.js';
import { hasJustRevived, isBusy, type Recipient, wantsMore } from './records.js';

/** How long the master waits for a client to answer an OFFERS event. */
export const RESPONSE_MS = 1000;

/**
 * The inputs of the state machine. `changed`: the client's tokens or offer history have changed. `filled`: the client
 * was sent an OFFERS event with the maximum number of offers allowed.
 */
type Input = 'changed' | 'filled' | 'answered' | 'used' | 'revived' | 'timeout' | 'paused' | 'at-quota' | 'removed';

/**
 * The states that a client does not leave just because its bucket refills. Each maps to the inputs that end the state.
 */
const ENDED_BY: Partial<Record<Recipient['state'], readonly Input[]>> = {
  awaiting: ['answered', 'revived', 'timeout'],
  paused: ['used', 'revived', 'timeout'],
  'at-quota': ['used', 'revived', 'timeout'],
};

/**
 * Applies an input to a client's state machine, and updates the client's offer limit in the engine. For the
 * inputs `paused` and `at-quota`, `untilMs` is the time at which that state ends.
 */
export function transition(state: MasterState, recipient: Recipient, input: Input, untilMs = Infinity): void {
  const { flow, nowMs } = state;
  const tokens = flow.budget.tokensOf(recipient.bucket, nowMs);

  if (input === 'filled') recipient.filledMs = nowMs;
  if (input === 'answered') recipient.isLate = false;
  if (input === 'timeout' && recipient.state === 'awaiting') recipient.isLate = true;

  if (input === 'paused' || input === 'at-quota' || input === 'removed') {
    enter(state, recipient, input, untilMs);
  } else if (input === 'filled' && !recipient.isLate && recipient.state !== 'holding') {
    if (recipient.state !== 'awaiting') enter(state, recipient, 'awaiting', nowMs + RESPONSE_MS);
  } else if (ENDED_BY[recipient.state]?.includes(input) !== false) {
    const readyMs = input === 'revived' ? nowMs : readyMsOf(state, recipient, tokens);
    const rationMs = nextRationMs(state, recipient);
    if (isHolding(state, recipient)) enter(state, recipient, 'holding', Infinity);
    else if (rationMs > nowMs) enter(state, recipient, 'rationed', rationMs);
    else if (readyMs > nowMs) enter(state, recipient, 'throttled', readyMs);
    else open(state, recipient);
  }

  updateLimits(state, recipient, tokens);
}

/**
 * Whether the client is sitting on an exclusive offer that is large enough for a task. If such a client kept getting
 * offers, it would end up locking every agent that other clients decline. Always false if the budget is too small to
 * offer all agents in each interval, because the client's token bucket then already restricts its offers.
 */
function isHolding({ flow, frameworks, nowMs }: MasterState, recipient: Recipient): boolean {
  const hasAsked = hasJustRevived(recipient, nowMs);
  if (hasAsked || flow.first === Infinity || !flow.passesOn || !flow.budget.coversCluster) return false;

  const { offers, offerState } = frameworks.get(recipient.frameworkId)!;
  const [oldest] = offers;
  if (oldest === undefined || offerState.keptMs !== null || flow.recipients.size === 1) return false;

  return (!recipient.history.declinesPromptly || nowMs >= oldest.madeMs + RESPONSE_MS) && fitsTask(oldest);
}

/**
 * When a throttled client may get offers again. After an OFFERS event of the maximum size there is a short delay, which
 * gives the client time to send SUPPRESS. If the client lacks tokens, the time is rounded up, so that one allocation
 * cycle can serve many clients.
 */
function readyMsOf({ flow: { budget }, nowMs }: MasterState, { filledMs }: Recipient, tokens: number): number {
  if (tokens >= budget.leastEvent) return (filledMs ?? -Infinity) + GROW_MS;

  // If the bucket is so far below zero that the client cannot borrow more tokens, wake the client as soon as it can
  // borrow again. That is long before its balance is positive.
  const spendable = tokens + budget.depth < budget.leastEvent ? tokens + budget.depth : tokens;
  return Math.ceil((nowMs + Math.max(1, budget.waitMs(spendable))) / GROW_MS) * GROW_MS;
}

/**
 * When the client's ration allows its next OFFERS event. Only a busy framework is worth a timer and an allocation
 * cycle. For an idle one this is Infinity, and a later tick opens it.
 */
function nextRationMs(state: MasterState, recipient: Recipient): number {
  const { rationMs, history } = recipient;
  if (!isRationed(state, recipient) || rationMs! <= state.nowMs) return -Infinity;
  return isBusy(history, state.nowMs) ? Math.ceil(rationMs! / GROW_MS) * GROW_MS : Infinity;
}

/**
 * Lets the client get offers again. If its last OFFERS event had the maximum size, the maximum grows, as in TCP's slow
 * start.
 */
function open(state: MasterState, recipient: Recipient): void {
  const { filledMs, maxEvent } = recipient;
  if (filledMs !== null && state.nowMs >= filledMs + GROW_MS) {
    recipient.maxEvent = maxEvent * GROWTH < state.flow.first * WINDOW_END ? maxEvent * GROWTH : Infinity;
  }

  enter(state, recipient, 'open', Infinity);
  recipient.filledMs = null;
}

function enter({ flow, nowMs }: MasterState, recipient: Recipient, next: Recipient['state'], untilMs: number): void {
  if (recipient.state === 'awaiting') flow.awaited.delete(recipient);

  if (next === 'open' && recipient.state !== 'open') {
    flow.opened.add(recipient);

    // Request an allocation cycle now, since the client may need more offers. That is needless for an idle client that
    // had been sitting on offers, unless its last OFFERS event was cut off at the maximum size.
    const mayLack = recipient.state !== 'holding' || recipient.filledMs !== null || isBusy(recipient.history, nowMs);
    if (mayLack) flow.dueMs = Math.min(flow.dueMs, nowMs);
  } else if (untilMs !== Infinity && untilMs !== recipient.untilMs) {
    flow.timeouts.push({ atMs: untilMs, recipient });
    flow.dueMs = Math.min(flow.dueMs, untilMs);
  }

  recipient.state = next;
  recipient.untilMs = untilMs;
}

/**
 * Whether an allocation cycle may raise the number of offers that the client may get. False if the client is paused, at
 * its quota, or removed.
 */
export function isEligible({ state }: Recipient): boolean {
  return state !== 'paused' && state !== 'at-quota' && state !== 'removed';
}

/**
 * Whether the client may borrow tokens to be offered agents with newly freed resources. Otherwise a client that has
 * spent its tokens on small, useless offers would miss these agents, and lose its fair share. A client that has just
 * subscribed or ended a SUPPRESS has enough tokens, and may not borrow.
 */
export function mayOverdraw({ nowMs, allocator }: MasterState, recipient: Recipient): boolean {
  return nowMs - recipient.sinceMs >= allocator.steering.intervalMs;
}

/** How many offers a client may get now without borrowing tokens. */
export function eventLimit(state: MasterState, recipient: Recipient, tokens: number): number {
  if (recipient.state !== 'open') return 0;
  return Math.min(recipient.maxEvent, Math.floor(tokens), rationSize(state, recipient));
}

function updateLimits(state: MasterState, recipient: Recipient, tokens: number): void {
  const { flow, nowMs, allocator } = state;
  const { depth, leastEvent } = flow.budget;
  const isOpen = recipient.state === 'open';
  const isWanting = wantsMore(recipient, nowMs);

  const isSolvent = isWanting || tokens + depth >= leastEvent;
  const hasOverdraft = !isOpen && isEligible(recipient) && isSolvent && mayOverdraw(state, recipient);
  const room = eventLimit(state, recipient, tokens);
  const overdraft = hasOverdraft ? Math.max(leastEvent, Math.floor(tokens)) : 0;
  allocator.steering.setLimits(recipient.client, recipient.state === 'removed' ? Infinity : room, overdraft);

  if ((isOpen && isBusy(recipient.history, nowMs)) || (hasOverdraft && isWanting)) flow.takers.add(recipient);
  else flow.takers.delete(recipient);
}

/** The client whose current state times out first. Outdated entries at the top of the heap are discarded. */
export function nextTimeout({ flow: { timeouts } }: MasterState): Recipient | undefined {
  while (timeouts.size > 0 && timeouts.first()!.atMs !== timeouts.first()!.recipient.untilMs) timeouts.pop();
  return timeouts.first()?.recipient;
}
