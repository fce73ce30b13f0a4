/** All constants of the flow of offers, each with its reason (docs/internals/offer-flow.md). */

/**
 * Slow start, which the library's option `firstOffers` shares. After a REVIVE, events grow by the factor `GROWTH`, and
 * lose their limit at `WINDOW_END` times the first size. They are `GROW_MS` apart, which leaves time for a SUPPRESS.
 */
export { GROW_MS, GROWTH, WINDOW_END } from '../../../allocator/filters/windows.js';

/**
 * A framework is assumed to have work for this long after a launch or REVIVE (has-work.ts). Work comes in series, and a
 * wrong guess only costs some offers.
 */
export const RECENT_MS = 60_000;

// The budget, and the states of a client

/**
 * The fixed part of the default budget, in offers per second. With the default interval, a cluster of up to 1,000
 * agents is thus offered whole at each tick, as under Mesos.
 */
export const BASE_RATE = 1000;

/**
 * A new client's token bucket starts with this many seconds of its part of the fixed budget, or with one token per
 * agent if that is less. Frameworks often subscribe with work, and send no REVIVE for it.
 */
export const SUBSCRIBE_SECONDS = 10;

/**
 * A new client that leaves an offer unanswered for this long loses the rest of those tokens. This is well below
 * `EXCLUSIVE_MS`, so that it cannot spend them on the offers of other holders when these become optimistic.
 */
export const KEPT_MS = 5000;

/**
 * How long the master waits for the answer to an OFFERS event before it sends the next. Some frameworks answer only
 * once they have collected several events. Mesos sends one in each interval, by default 1 s.
 */
export const RESPONSE_MS = 1000;

/**
 * The part of the unused cpus that quicker clients may take before a client with unanswered offers gets further ones.
 * It bounds how far response times can skew shares, and spares those offers when the others take little.
 */
export const OVERTAKEN_PART = 1 / 8;

/**
 * Subtracted from a client's count of grants to make it win ties between equal shares. The value exceeds any real
 * count, but is small enough to keep floating-point sums exact.
 */
export const HEAD_START = 2 ** 32;

// Rotations

/**
 * Before it requests a cycle for a declined agent, the master checks whether any client wants the agent. With more
 * clients to check than this, it skips the check, because the cycle is cheaper.
 */
export const FEW_TAKERS = 16;

/**
 * Caps the tracked declines, which could otherwise reach clients × agents in each interval. With 100 clients, at most
 * 300 agents rotate at a time. The other agents are offered in plain fair-share order.
 */
export const MAX_DECLINES = 30_000;

// Whole events

/** The agents in a whole event: as many as `BASE_RATE` offers at a tick in a cluster within the budget. */
export const WHOLE_EVENT = 1000;

/** A whole event visits agents in chunks of this size, so that it can stop soon after it is full. */
export const STRETCH = 250;

/**
 * A new client gets no whole event for this long, unless it launches a task or sends REVIVE. Its initial tokens have
 * just paid for many offers.
 */
export const AFTER_SUBSCRIBE_MS = 16_000;

/** A client that has used an offer gets no whole event for this long. Small events evidently serve it. */
export const AFTER_USE_MS = 8000;

/** The longest pause in which a client's filters may end. It delays new work, and law 1 allows 10 s for that. */
export const MAX_PAUSE_MS = 10_000;

/**
 * The time between two pauses of a client doubles from the first value to the second. A client that stays idle is thus
 * seldom paused, and still sees all agents together about once a minute.
 */
export const FIRST_PAUSE_BACKOFF_MS = 8000;
export const MAX_PAUSE_BACKOFF_MS = 64_000;

// Held offers

/**
 * How long an unanswered offer stays exclusive. Frameworks that mean to answer take seconds at most, so one that lets
 * this time pass is a holder. It is also the longest wait of an ACCEPT for such an offer.
 */
export const EXCLUSIVE_MS = 10_000;

/** How long a holder's offers stay exclusive. This is just long enough to launch tasks that are already waiting. */
export const BRIEF_MS = 250;

/**
 * How long an ACCEPT may name an offer that the optimistic flow has rescinded. Fenzo keeps its offers for this long.
 */
export const RESCINDED_MS = 120_000;

/**
 * How often the master rechecks held offers. It has to poll, because it is not notified when fair shares change, or
 * when the scheduler claims resources for a waiting request.
 */
export const REVIEW_MS = 1000;

/**
 * The time limit for gathering below the fair share, if it resumes after a backoff or waits for no task. Most such
 * clients are idle, so the limit bounds the wait of their neighbours. A framework that answers more slowly than this
 * counts as idle.
 */
export const ATTEMPT_MS = 60_000;

/**
 * The time between two such attempts doubles from the first value to the second. In the end, an idle holder locks its
 * share for at most a ninth of the time.
 */
export const FIRST_GATHERING_BACKOFF_MS = 60_000;
export const MAX_GATHERING_BACKOFF_MS = 480_000;

// Stalls

/**
 * A framework with PROMPT_RESPONSES that has an offer and makes no call for this long is stalled. That is longer than a
 * usual garbage collection, and well below `EXCLUSIVE_MS`.
 */
export const SILENCE_MS = 3000;

/** If a timer fires this late, the master itself was stalled, and may not have read the latest calls yet. */
export const STALL_MS = 500;
