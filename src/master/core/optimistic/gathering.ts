/**
 * Gathering lets a client collect the resources for a large task while other clients launch a stream of small tasks.
 * The client's unanswered offers stay exclusive, up to its fair share, instead of becoming optimistic.
 *
 * A client must pause gathering if it has held its whole share for 10 s without a launch, or if its attempt is over.
 * The pause ends with a launch or REVIVE, or else after an exponential backoff. Offers within the guarantee of the
 * client's role can stay exclusive even during the pause (see `reviewShares`).
 */
import type { Client } from '../../../allocator/model.js';
import type { FairShare } from '../../../allocator/offers/fair-shares.js';
import { NO_QUANTITIES } from '../../../resources/quantities.js';
import {
  ATTEMPT_MS,
  EXCLUSIVE_MS,
  FIRST_GATHERING_BACKOFF_MS,
  MAX_GATHERING_BACKOFF_MS,
  RESPONSE_MS,
} from '../flow/constants.js';
import { isRecent, mayHaveWork } from '../flow/has-work.js';
import type { Recipient } from '../flow/records.js';
import { exclusiveAmounts } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';
import type { Gathering } from './records.js';

function gatheringOf({ optimistic }: MasterState, { framework, role }: Offer): Gathering | undefined {
  const recipient = framework.recipients.get(role);
  return recipient && optimistic.gatherings.get(recipient);
}

/** Whether `reviewShares` must run, because the fair share of this offer's client is unknown or outdated. */
export function needsReview(state: MasterState, offer: Offer): boolean {
  if (!offer.framework.recipients.has(offer.role)) return false;

  const gathering = gatheringOf(state, offer);
  return gathering?.reviewedMs !== state.optimistic.reviewMs;
}

/**
 * Decides whether an unanswered offer stays exclusive beyond the usual time, so that its client can gather resources
 * for a large task. If so, deducts the offer from the amount that the client may still gather.
 */
export function gather(state: MasterState, offer: Offer): boolean {
  const gathering = gatheringOf(state, offer);
  if (gathering === undefined || gathering.leftMilli <= 0) return false;

  const amount = offer.resources.get(gathering.resource);
  if (amount === 0 || amount > gathering.leftMilli + gathering.slackMilli) return false;

  gathering.leftMilli -= amount;
  return true;
}

/**
 * Recomputes, from fair shares, how much each client of these frameworks may gather (keep exclusive in unanswered
 * offers). The new amount ignores the offers that are already gathered, so the caller must pass them to `gather` again.
 */
export function reviewShares(state: MasterState, frameworks: ReadonlySet<Framework>): void {
  const { flow, allocator, nowMs } = state;
  const holders = [...frameworks].flatMap((framework) => {
    return [...framework.recipients].map(([role, recipient]) => ({
      framework,
      recipient,
      client: recipient.client,
      task: framework.offerHistory.smallestTask ?? NO_QUANTITIES,
      optimistic: framework.offerState.optimistic.get(role) ?? NO_QUANTITIES,
    }));
  });
  if (holders.length === 0) return;

  const demanding: Client[] = [];
  for (const id of flow.stating) allocator.steering.addWaitingClients(id, demanding);

  const all = [...flow.recipients.values()];
  const waiting = [...all.flatMap(({ wantedMs, client }) => (wantedMs > -Infinity ? client : [])), ...demanding];
  const revived = all.filter(({ hasRevived }) => hasRevived);

  const present = [...state.frameworks.values()].filter(({ recipients, tasks, offerHistory }) => {
    return recipients.size > 0 || tasks.size > 0 || isRecent(offerHistory.askedMs, nowMs);
  });
  const frameworkIds = present.map(({ id }) => id);
  const shares = allocator.optimistic.fairShares(holders, waiting, frameworkIds, exclusiveAmounts(state.offered));
  holders.forEach(({ framework, recipient }, at) => {
    // Normally, offers within a role's guarantee stay exclusive. That rule is off if another client has waiting
    // requests or has sent REVIVE, because that client may need the very agents in those offers. The guarantee is still
    // protected, by the allocator's headroom.
    const othersWait = demanding.length > 0 || revived.some((other) => other !== recipient);
    review(state, framework, recipient, othersWait ? { ...shares[at]!, guaranteedMilli: 0 } : shares[at]!);
  });
}

function review(state: MasterState, framework: Framework, recipient: Recipient, share: FairShare): void {
  const { optimistic, nowMs } = state;
  const { askedMs } = recipient.history;
  const { resource, lackingMilli, ownMilli, optimisticMilli, guaranteedMilli } = share;

  const before = optimistic.gatherings.get(recipient);
  const isFresh = before === undefined || askedMs > before.stoppedMs;
  let { fromMs, stoppedMs, backoffMs } = isFresh ? { fromMs: askedMs, stoppedMs: -Infinity, backoffMs: 0 } : before;

  const extraMs = extraHoldMs(state, framework, backoffMs > 0);

  // `unusedMs` is the time at which the client must stop gathering, having held its whole fair share for too long
  // without a launch. Schedule a review for exactly that time. By a later review, other clients might have taken part
  // of the share, and this client would seem never to have reached it.
  const unusedMs = Math.max(fromMs, wholeSinceMs(framework, recipient, share)) + EXCLUSIVE_MS + extraMs;
  if (unusedMs > nowMs) optimistic.nextReviewMs = Math.min(optimistic.nextReviewMs, unusedMs);

  // The minute of a first attempt counts only while the client gets no further offer, and waits for no task to end.
  // Something else then keeps it below its share, perhaps for good: a quota, a reservation, or its own constraints.
  const kept = [...framework.offers].filter((offer) => {
    return offer.role === recipient.client.role.name && optimistic.gathered.has(offer);
  });
  const isBlocked = share.isTakenByTasks || kept.some(({ agent }) => agent.tasks.size > 0);
  const blockedMs = isBlocked ? nowMs : (before?.blockedMs ?? -Infinity);
  const attemptMs = backoffMs > 0 ? fromMs : Math.max(fromMs, blockedMs, kept.at(-1)?.madeMs ?? nowMs);

  if (nowMs >= unusedMs || nowMs >= attemptMs + ATTEMPT_MS + extraMs) {
    backoffMs = Math.min(Math.max(FIRST_GATHERING_BACKOFF_MS, 2 * backoffMs), MAX_GATHERING_BACKOFF_MS);
    stoppedMs = nowMs;
    fromMs = nowMs + backoffMs;
  }

  // A client need not gather if its optimistic offers already cover what it lacks of its fair share. A slow client
  // (`extraMs` > 0) gathers anyway, because others might take those resources before it answers.
  const isCovered = optimisticMilli >= lackingMilli && extraMs === 0;
  const isGathering = nowMs >= fromMs && !isCovered && lackingMilli > 0;
  const leftMilli = Math.max(isGathering ? lackingMilli : 0, guaranteedMilli);
  const slackMilli = Math.max(isGathering ? ownMilli : 0, guaranteedMilli) - leftMilli;
  optimistic.gatherings.set(recipient, {
    fromMs,
    blockedMs,
    stoppedMs,
    backoffMs,
    resource,
    leftMilli,
    slackMilli,
    reviewedMs: nowMs,
  });
}

/**
 * The extra time for which a framework may gather offers because it is slow to answer them; 0 for other frameworks.
 * - If its fastest answer took between 10 and 60 s, the result is that time.
 * - If it has never answered, the result is Infinity until its oldest offer is a minute old, and 0 afterwards.
 *
 * A framework that has never tried to launch a task gets extra time only when it gathers again after a backoff
 * (`isRepeated`).
 */
function extraHoldMs({ nowMs }: MasterState, framework: Framework, isRepeated: boolean): number {
  const { offerState, offerHistory, offers, optimisticOffers } = framework;
  const { quickestMs } = offerState;
  const mayBeSlow = mayHaveWork(offerHistory, isRepeated);

  if (quickestMs === Infinity) {
    const isIdle = [offers, optimisticOffers].some(([oldest]) => nowMs - (oldest?.madeMs ?? nowMs) >= ATTEMPT_MS);
    return mayBeSlow && !isIdle ? Infinity : 0;
  }

  // `quickestMs` includes the way to the framework and back, so an answer after one minute measures a little more.
  const isSlow = quickestMs >= EXCLUSIVE_MS && quickestMs < ATTEMPT_MS + RESPONSE_MS;
  return isSlow && (mayBeSlow || offerHistory.latestTask !== null) ? quickestMs : 0;
}

/** When the client reached its fair share, counting both tasks and offers; Infinity if it is below that share. */
function wholeSinceMs(framework: Framework, { client }: Recipient, share: FairShare): number {
  let lacking = share.lackingMilli;
  let sinceMs = -Infinity;
  for (const offers of [framework.optimisticOffers, framework.offers]) {
    for (const { role, resources, madeMs } of offers) {
      if (role !== client.role.name) continue;

      const amount = resources.get(share.resource);
      lacking -= amount;
      sinceMs = Math.max(sinceMs, madeMs);

      // The share also counts as reached if only a little is lacking: resources are handed out in whole tasks, so
      // another client may always be one task ahead. "A little" is less than this offer, and less than `extraMilli`,
      // the part of the fair share beyond what the weights alone give the client.
      if (lacking <= 0 || lacking < Math.min(amount, share.extraMilli)) return sinceMs;
    }
  }
  return Infinity;
}
