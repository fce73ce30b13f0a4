/** The numbers in the laws of the flow of offers. They are written here again, so that a change of the rule shows. */
import type { Member, Play } from './play.js';

export const INTERVAL_MS = 1000;

/** Returned resources are offered again within this time: `--reoffer-interval`, and the way of a message. */
export const REOFFER_MS = 7;

/** A framework that keeps an offer for longer holds it. The slowest answer in a play takes 1.2 s. */
export const ANSWER_MS = 1500;

/** A held offer is not rescinded sooner, and at most `RESCIND_CHECK_MS` later. */
export const HOLD_MS = 10_000;
export const RESCIND_CHECK_MS = 2000;

/** A launch or REVIVE counts as recent for at least and at most this time. */
export const LATELY_MS = { least: 5000, most: 64_000 };

/** Law 2 promises events up to this size, at intervals that grow up to this time. */
export const WHOLE_EVENT = 1000;
export const WHOLE_EVENT_MS = 64_000;

/** The time in which the budget lets every member see every agent. */
export function sweepMs({ agents, members, offerBudget }: Play): number {
  return (1000 * agents * members.length) / offerBudget;
}

/** Law 1: the longest wait for a task, from that under Mesos. */
export function longestWaitMs(play: Play, { kind }: Member, mesosMs: number): number {
  return 2 * mesosMs + 2 * sweepMs(play) + 10_000 + (kind === 'together' ? WHOLE_EVENT_MS : 0);
}

/** Law 3: the offers that a used offer earns, and those that a SUBSCRIBE or REVIVE earns. */
export function earnedOffers({ agents, firstOffers }: Play): { byUse: number; byAsking: number } {
  return { byUse: 2 * firstOffers, byAsking: 2 * agents };
}
