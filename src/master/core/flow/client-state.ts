/**
 * The state machine that decides when a rate-limited client may get offers. The allocation engine keeps each client's
 * offer limit, so only changes are sent to it.
 *
 * - `open`: the client may get offers.
 * - `awaiting`: it has got a full event, and has not answered yet.
 * - `throttled`: it lacks the tokens for an event, or its latest event is less than `GROW_MS` old.
 * - `rationed`: it has just declined many agents (rations.ts). It gets more at the tick.
 * - `holding`: it has unanswered exclusive offers. It too gets more at the tick, as in Mesos.
 * - `paused`: the master is letting its offer filters expire (whole-events.ts).
 * - `at-quota`: more offers would exceed its quota (optimistic/overlaps.ts).
 * - `removed`: it takes no unsolicited offers any more.
 */
import { fitsTask } from '../offers/offer-table.js';
import type { MasterState } from '../state.js';
import { GROW_MS, GROWTH, RESPONSE_MS, WINDOW_END } from './constants.js';
import { hasJustRevived, isBusy, wantsMore } from './has-work.js';
import { isRationed, rationSize } from './rations.js';
import type { Recipient } from './records.js';

type State = Recipient['state'];

/**
 * What happens to a client. `changed`: its tokens or its offer history have changed. `filled`: it was sent an OFFERS
 * event with the maximum number of offers allowed.
 */
type Input = 'changed' | 'filled' | 'answered' | 'used' | 'revived' | 'timeout';

/** These inputs lead from every state to the state of the same name. */
type Interrupt = 'paused' | 'at-quota' | 'removed';

/** The next state is the first that applies of `holding`, `rationed`, `throttled` and `open` (`pickState`). */
const PICK = 'pick';
const STAY = 'stay';

/** The next state, by state and input. */
const TRANSITIONS: Record<State, Record<Input, 'awaiting' | typeof PICK | typeof STAY>> = {
  open: { changed: PICK, filled: 'awaiting', answered: PICK, used: PICK, revived: PICK, timeout: PICK },
  awaiting: { changed: STAY, filled: STAY, answered: PICK, used: STAY, revived: PICK, timeout: PICK },
  throttled: { changed: PICK, filled: 'awaiting', answered: PICK, used: PICK, revived: PICK, timeout: PICK },
  rationed: { changed: PICK, filled: 'awaiting', answered: PICK, used: PICK, revived: PICK, timeout: PICK },
  holding: { changed: PICK, filled: PICK, answered: PICK, used: PICK, revived: PICK, timeout: PICK },
  paused: { changed: STAY, filled: 'awaiting', answered: STAY, used: PICK, revived: PICK, timeout: PICK },
  'at-quota': { changed: STAY, filled: 'awaiting', answered: STAY, used: PICK, revived: PICK, timeout: PICK },
  removed: { changed: STAY, filled: STAY, answered: STAY, used: STAY, revived: STAY, timeout: STAY },
};

/**
 * Applies an input to a client's state machine, and updates the client's offer limit in the allocator. The state that
 * an interrupt enters lasts until `untilMs`.
 */
export function transition(
  state: MasterState,
  recipient: Recipient,
  input: Input | Interrupt,
  untilMs = Infinity,
): void {
  const { flow, nowMs } = state;
  const tokens = flow.budget.tokensOf(recipient.bucket, nowMs);

  if (input === 'filled') recipient.filledMs = nowMs;
  if (input === 'answered') recipient.isLate = false;
  if (input === 'timeout' && recipient.state === 'awaiting') recipient.isLate = true;

  if (input === 'paused' || input === 'at-quota' || input === 'removed') {
    enter(state, recipient, input, untilMs);
  } else {
    // The master does not wait again for a client that is already late with an answer.
    const next = TRANSITIONS[recipient.state][input === 'filled' && recipient.isLate ? 'changed' : input];
    if (next === 'awaiting') enter(state, recipient, 'awaiting', nowMs + RESPONSE_MS);
    else if (next === PICK) pickState(state, recipient, input, tokens);
  }

  updateLimits(state, recipient, tokens);
}

function pickState(state: MasterState, recipient: Recipient, input: Input, tokens: number): void {
  const { nowMs } = state;
  const readyMs = input === 'revived' ? nowMs : readyMsOf(state, recipient, tokens);
  const rationMs = nextRationMs(state, recipient);

  if (isHolding(state, recipient)) enter(state, recipient, 'holding', Infinity);
  else if (rationMs > nowMs) enter(state, recipient, 'rationed', rationMs);
  else if (readyMs > nowMs) enter(state, recipient, 'throttled', readyMs);
  else open(state, recipient);
}

/**
 * Whether the client belongs in the state `holding`, which holds back further offers. That state is for a client that
 * has not answered an exclusive offer large enough for a task. Exclusive offers lock their resources, so such a client
 * would otherwise end up locking every agent that others decline.
 *
 * Always false if the budget is too small to offer all agents in each allocation interval. In such a cluster, the token
 * bucket restrains the client enough.
 */
function isHolding({ flow, frameworks, nowMs }: MasterState, recipient: Recipient): boolean {
  const hasAsked = hasJustRevived(recipient, nowMs);
  if (hasAsked || flow.first === Infinity || !flow.passesOn || !flow.budget.coversCluster) return false;

  const { offers, offerState } = frameworks.get(recipient.frameworkId)!;
  const { oldest } = offers;
  if (oldest === undefined || offerState.keptMs !== null || flow.recipients.size === 1) return false;

  return (!recipient.history.declinesPromptly || nowMs >= oldest.madeMs + RESPONSE_MS) && fitsTask(oldest);
}

/**
 * The time at which a throttled client may get offers again.
 * - If it has enough tokens: `GROW_MS` after its last full OFFERS event, which gives it time to send SUPPRESS.
 * - Otherwise: when its bucket has refilled enough. This time is rounded up to a multiple of `GROW_MS`, so that many
 *   clients become ready together and share one allocation cycle.
 */
function readyMsOf({ flow: { budget }, nowMs }: MasterState, { filledMs }: Recipient, tokens: number): number {
  if (tokens >= budget.leastEvent) return (filledMs ?? -Infinity) + GROW_MS;

  // A bucket may go down to `-depth` tokens. If it is too close to that floor to pay for one more OFFERS event, wait
  // only until it can pay for one on credit. Otherwise wait until it can pay without credit.
  const spendable = tokens + budget.depth < budget.leastEvent ? tokens + budget.depth : tokens;
  return Math.ceil((nowMs + Math.max(1, budget.waitMs(spendable))) / GROW_MS) * GROW_MS;
}

/**
 * Until when the client's ration (rations.ts) delays its next OFFERS event. There are two special results:
 * - -Infinity: there is no delay.
 * - Infinity: there is a delay, but the client is unlikely to use offers. It waits for the periodic allocation run,
 *   since it is not worth a timer and an extra allocation cycle.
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

function enter({ flow, nowMs }: MasterState, recipient: Recipient, next: State, untilMs: number): void {
  if (recipient.state === 'awaiting') flow.awaited.delete(recipient);

  if (next === 'open' && recipient.state !== 'open') {
    flow.opened.add(recipient);

    // Request an allocation cycle now, since the client may be waiting for offers. If its own unanswered offers had
    // blocked it (the state `holding`), do so only if its last OFFERS event was full or its framework is busy.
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
 * Whether the client may get offers beyond its normal limit, such as an overdraft or a whole event. False if it is
 * paused, at its quota, or removed.
 */
export function isEligible({ state }: Recipient): boolean {
  return state !== 'paused' && state !== 'at-quota' && state !== 'removed';
}

/**
 * Whether the client may overdraw its token bucket to be offered newly freed resources. Without this, a client could
 * spend its tokens on uselessly small offers, miss the freed resources, and lose its fair share. A client may not
 * overdraw right after subscribing or ending a SUPPRESS, since it starts with enough tokens.
 */
export function mayOverdraw({ nowMs, allocator }: MasterState, recipient: Recipient): boolean {
  return nowMs - recipient.sinceMs >= allocator.steering.intervalMs;
}

/** How many offers a client may get now without overdrawing its token bucket. */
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
