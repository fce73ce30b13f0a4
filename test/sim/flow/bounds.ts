/** The numbers in the laws of the flow of offers. They are written here again, so that a change of the rule shows. */
import type { Play } from './play.js';

export const INTERVAL_MS = 1000;

/** Checks of conditions that last are made at this interval. */
export const SAMPLE_MS = 500;

/** Returned resources are offered again within this time: `--reoffer-interval`, and the latency of a message. */
export const REOFFER_MS = 7;

/** A framework that keeps an offer for longer counts as a holder, even if it is only slow. */
export const ANSWER_MS = 1500;

/** For so long an offer is exclusive, an ACCEPT may wait, and a framework may hold its whole share. */
export const EXCLUSIVE_MS = 10_000;

/** The longest attempt at gathering, and the time before the first repeated one. */
export const GATHERING_MS = 60_000;

/** For so long an ACCEPT may name a rescinded offer. */
export const RESCINDED_MS = 120_000;

/** A client that launches nothing gets events up to this size, at intervals that grow up to this time. */
export const WHOLE_EVENT = 1000;
export const WHOLE_EVENT_MS = 64_000;

/** A play without a task or a new job for so long is stuck. Filters and kept offers last 2 minutes at most. */
export const STUCK_MS = 135_000;

const BASE_BUDGET = 1000;

/** A member's part of the agents, as under Mesos' flow, or of a second's budget if that is more. */
export function equalPart({ agents, offerBudget = BASE_BUDGET, members }: Play): number {
  return Math.floor(Math.max(agents, offerBudget) / members.length);
}

/** Offers in a second. */
export function budgetOf({ offerBudget, members }: Play): number {
  return offerBudget ?? BASE_BUDGET + 8 * members.length;
}

/** The time in which the budget lets every member see every agent. */
export function sweepMs(play: Play): number {
  return (1000 * (play.agents + (play.gpuAgents ?? 0)) * play.members.length) / budgetOf(play);
}

/** The longest wait for a launch or an event, from that under Mesos' flow. */
export function longestWaitMs(mesosMs: number): number {
  return 2 * mesosMs + 10_000;
}

/** The mean or median wait of many jobs, from that under Mesos' flow. The summand covers the noise of a short play. */
export function usualWaitMs(mesosMs: number): number {
  return 1.25 * mesosMs + 250;
}

/** The offers beyond the budget that a used offer earns, and those that a SUBSCRIBE or REVIVE earns. */
export function earnedOffers({ agents, firstOffers }: Play): { byUse: number; byAsking: number } {
  return { byUse: 2 * firstOffers, byAsking: 2 * agents };
}
