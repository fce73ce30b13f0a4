/**
 * Makes offers optimistic once they have been unanswered for too long, and rescinds optimistic offers whose resources
 * other frameworks have taken.
 */
import type { MasterEffect } from '../events.js';
import { REVIEW_MS, STALL_MS } from '../flow/constants.js';
import { noteUnused } from '../flow/responses.js';
import { addOptimistic } from '../offers/offer-table.js';
import { discardOffer, rescindOptimistically } from '../offers/offers.js';
import { reoffer } from '../offers/reoffer.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterState, Offer } from '../state.js';
import { type CallHandler, retryAccepts } from './accepts.js';
import { armOptimistic, expiredOffers } from './exclusivity.js';
import { gather, needsReview, reviewShares } from './gathering.js';
import { offersBeyondQuota, takenOffers } from './overlaps.js';

export function optimisticTimerFired(state: MasterState, effects: MasterEffect[]): void {
  const { optimistic, nowMs } = state;
  const { offers, gathered, rescinded, checks, accepts } = optimistic;
  optimistic.isPostponed = !optimistic.isPostponed && nowMs >= optimistic.timerMs + STALL_MS;
  optimistic.timerMs = Infinity;
  if (optimistic.isPostponed) return armOptimistic(state, nowMs + STALL_MS, effects);

  const expired = expiredOffers(state, effects);
  const isReviewDue = nowMs >= optimistic.nextReviewMs || expired.some((offer) => needsReview(state, offer));
  if (isReviewDue) review(state, expired);

  for (const offer of expired) {
    const isGathered = !accepts.has(offer.agent) && gather(state, offer);
    if (isGathered) gathered.add(offer);
    else makeOptimistic(state, offer);
    optimistic.changedAgents.add(offer.agent);
  }

  let nextMs = checks.first()?.atMs ?? Infinity;
  if (offers.size + gathered.size + rescinded.size > 0) nextMs = Math.min(nextMs, optimistic.nextReviewMs);
  for (const [agent, waiting] of accepts) {
    optimistic.changedAgents.add(agent);
    for (const { untilMs } of waiting) if (untilMs > nowMs) nextMs = Math.min(nextMs, untilMs);
  }
  armOptimistic(state, nextMs, effects);
}

function review(state: MasterState, expired: readonly Offer[]): void {
  const { optimistic, allocator, agents, nowMs } = state;
  const { holders, gathered, changedAgents } = optimistic;
  optimistic.reviewMs = nowMs;
  optimistic.nextReviewMs = nowMs + REVIEW_MS;
  optimistic.rescinded.forgetExpired(nowMs);

  reviewShares(state, new Set([...holders, ...[...gathered, ...expired].map(({ framework }) => framework)]));
  for (const offer of gathered) if (!gather(state, offer)) makeOptimistic(state, offer);
  if (holders.size === 0) return;

  optimistic.mayExceedQuota = true;
  for (const id of allocator.optimistic.agentsWithPlans()) changedAgents.add(agents.get(id as AgentId)!);
  for (const { rooms } of state.preemption?.running ?? []) for (const { agent } of rooms) changedAgents.add(agent);
}

function makeOptimistic(state: MasterState, offer: Offer): void {
  discardOffer(state, offer);
  addOptimistic(state, offer);
  noteUnused(state, offer);
  reoffer(state, offer.agentId);
}

/**
 * Retries the ACCEPT calls that wait because their resources are also in other frameworks' exclusive offers. Also
 * rescinds the optimistic offers whose resources were taken, or that now exceed quota. Call it after each event that
 * the core handles. `handle` runs a framework's later calls, such as a KILL, that had to wait for its ACCEPT.
 */
export function settleOptimistic(state: MasterState, handle: CallHandler, effects: MasterEffect[]): void {
  const { optimistic } = state;
  if (optimistic.offers.size + optimistic.accepts.size + optimistic.changedAgents.size === 0) return;

  const rescind = (offer: Offer): void => {
    rescindOptimistically(state, offer, effects);
    reoffer(state, offer.agentId);
  };

  if (optimistic.isAnyAnswered) for (const agent of optimistic.awaitingQuota) optimistic.changedAgents.add(agent);
  optimistic.isAnyAnswered = false;

  for (const agent of optimistic.changedAgents) {
    optimistic.changedAgents.delete(agent);
    retryAccepts(state, agent, handle, effects);
    for (const offer of takenOffers(state, agent)) rescind(offer);
  }

  if (optimistic.mayExceedQuota) for (const offer of offersBeyondQuota(state)) rescind(offer);
  optimistic.mayExceedQuota = false;
}
