/**
 * The master's guesses whether a framework has work. Most never say so. No two guesses are equal:
 *
 * | guess            | begins with                      | ends with                                       |
 * | ---------------- | -------------------------------- | ----------------------------------------------- |
 * | `isBusy`         | a launch or REVIVE, in any role  | a minute and a decline, both                    |
 * | `wantsMore`      | SUBSCRIBE, REVIVE, a used offer  | a minute, or passing up an offer that fits      |
 * | `hasJustRevived` | REVIVE                           | a minute                                        |
 * | `hasUnmetRevive` | REVIVE                           | a used offer                                    |
 * | `isServed`       | SUBSCRIBE, a used offer          | some time, or a REVIVE                          |
 * | `mayHaveWork`    | a lost launch, a repeated try    | nothing                                         |
 */
import { AFTER_SUBSCRIBE_MS, RECENT_MS } from './constants.js';
import type { OfferHistory, Recipient } from './records.js';

export function isRecent(atMs: number, nowMs: number): boolean {
  return nowMs - atMs < RECENT_MS;
}

/** Whether the client has used an offer since its latest REVIVE, or at all if it has sent none. */
export function hasUsedSinceRevive({ usedMs, revivedMs }: Recipient): boolean {
  return usedMs >= revivedMs;
}

/** Whether a framework is likely to use offers, so that a declined agent is worth an allocation cycle for it. */
export function isBusy({ askedMs, declinedMs }: OfferHistory, nowMs: number): boolean {
  return isRecent(askedMs, nowMs) || askedMs > declinedMs;
}

/** Whether a client seems to have waiting tasks now, so that its share needs protection. */
export function wantsMore({ wantedMs }: Recipient, nowMs: number): boolean {
  return isRecent(wantedMs, nowMs);
}

/** Whether a client has asked for offers, so that neither unanswered offers nor rations hold new ones back. */
export function hasJustRevived({ hasRevived, revivedMs }: Recipient, nowMs: number): boolean {
  return hasRevived && isRecent(revivedMs, nowMs);
}

/** Whether a client may still be looking for the agent that it has revived for. */
export function hasUnmetRevive(recipient: Recipient): boolean {
  return recipient.hasRevived && !hasUsedSinceRevive(recipient);
}

/**
 * Whether the client needs neither a whole event nor a pause, because it has recently subscribed or used an offer. Both
 * would only delay its next tasks: a pause stops its offers, and a whole event makes it decline many agents at once.
 */
export function isServed(recipient: Recipient, nowMs: number, afterUseMs: number): boolean {
  const { history, sinceMs, usedMs } = recipient;
  if (history.askedMs < sinceMs) return nowMs < sinceMs + AFTER_SUBSCRIBE_MS;
  return hasUsedSinceRevive(recipient) && nowMs < usedMs + afterUseMs;
}

/**
 * Whether a framework that has launched nothing may be slow rather than idle. `isRepeated`: it gathers again after a
 * backoff, so its first attempt may have been too short for its answer.
 */
export function mayHaveWork({ hasLostLaunch }: OfferHistory, isRepeated: boolean): boolean {
  return isRepeated || hasLostLaunch;
}
