/**
 * Gathering: a client's unanswered offers stay exclusive, up to its fair share. It can thus collect the resources for a
 * large task while other clients launch a stream of small tasks. Gathering stops once the client has held its whole
 * share for 10 s without a launch. It resumes after a launch or REVIVE, and is otherwise retried with exponential
 * backoff. Offers within the guarantee of the client's role stay exclusive in between, too.
 */
import type { Client } from '../../../allocator/model.js';
import type { FairShare } from '../../../allocator/offers/fair-shares.js';
import { NO_QUANTITIES } from '../../../resources/quantities.js';
import { RECENT_MS, type Recipient } from '../flow/records.js';
import { exclusiveAmounts } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { EXCLUSIVE_MS, type Gathering } from './records.js';

const FIRST_BACKOFF_MS = 60_000;
const MAX_BACKOFF_MS = 480_000;

/**
 * When a client retries collecting offers for a large task, the retry ends after this long, even if the client is still
 * below its fair share. Slow frameworks get more time (`extraHoldMs`).
 */
const ATTEMPT_MS = 60_000;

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
 * Recomputes, from fair shares, how much each client of these frameworks may lock in unanswered offers. The caller must
 * then deduct each client's existing offers from that amount by calling `gather`.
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
    return recipients.size > 0 || tasks.size > 0 || nowMs - offerHistory.askedMs < RECENT_MS;
  });
  const frameworkIds = present.map(({ id }) => id);
  const shares = allocator.optimistic.fairShares(holders, waiting, frameworkIds, exclusiveAmounts(state.offered));
  holders.forEach(({ framework, recipient }, at) => {
    // A client that has asked for resources may need the very agent that an offer locks. A guarantee then locks no
    // offers; the allocator still keeps its amounts free.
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

  // A client must stop collecting offers once it has held its full fair share for too long without a launch. Schedule a
  // check for exactly that deadline. If the check ran later, other clients might have taken part of the share, and this
  // client would appear not to have reached it yet.
  const unusedMs = Math.max(fromMs, wholeSinceMs(framework, recipient, share)) + EXCLUSIVE_MS + extraMs;
  if (unusedMs > nowMs) optimistic.nextReviewMs = Math.min(optimistic.nextReviewMs, unusedMs);

  if (nowMs >= unusedMs || (backoffMs > 0 && nowMs >= fromMs + ATTEMPT_MS + extraMs)) {
    backoffMs = Math.min(Math.max(FIRST_BACKOFF_MS, 2 * backoffMs), MAX_BACKOFF_MS);
    stoppedMs = nowMs;
    fromMs = nowMs + backoffMs;
  }

  // If the client could reach its fair share by accepting the optimistic offers that it has, nothing needs to be locked
  // for it. A slow client is the exception: others might take those resources before it answers.
  const isCovered = optimisticMilli >= lackingMilli && extraMs === 0;
  const isGathering = nowMs >= fromMs && !isCovered && lackingMilli > 0;
  const leftMilli = Math.max(isGathering ? lackingMilli : 0, guaranteedMilli);
  const slackMilli = Math.max(isGathering ? ownMilli : 0, guaranteedMilli) - leftMilli;
  optimistic.gatherings.set(recipient, {
    fromMs,
    stoppedMs,
    backoffMs,
    resource,
    leftMilli,
    slackMilli,
    reviewedMs: nowMs,
  });
}

/** Records a launch that failed because its offers were no longer valid. It still shows that the framework has work. */
export function noteLostLaunch({ nowMs }: MasterState, { offerState, offerHistory }: Framework): void {
  offerState.hasLostLaunch = true;
  offerHistory.askedMs = nowMs;
}

/**
 * The extra time for which a slow framework may keep offers locked while it collects resources for a large task.
 * - If the framework's fastest answer took between 10 and 60 s, it gets that much extra time.
 * - If it has never answered, it may keep its offers until the oldest is a minute old.
 *
 * The first attempt to collect resources is extended only if the framework has tried to launch a task before.
 */
function extraHoldMs({ nowMs }: MasterState, framework: Framework, isRepeated: boolean): number {
  const { offerState, offerHistory, offers, optimisticOffers } = framework;
  const { quickestMs, hasLostLaunch } = offerState;
  const mayHaveWork = isRepeated || hasLostLaunch;

  if (quickestMs === Infinity) {
    const isIdle = [offers, optimisticOffers].some(([oldest]) => nowMs - (oldest?.madeMs ?? nowMs) >= ATTEMPT_MS);
    return mayHaveWork && !isIdle ? Infinity : 0;
  }

  const isSlow = quickestMs >= EXCLUSIVE_MS && quickestMs < ATTEMPT_MS;
  return isSlow && (mayHaveWork || offerHistory.latestTask !== null) ? quickestMs : 0;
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

      // Tolerate a small shortfall: resources are handed out in whole tasks, so another client may always be one task
      // ahead. The shortfall must be smaller than this offer. It must also be below `extraMilli`, which means that the
      // client already has more than the weights alone would give it.
      if (lacking <= 0 || lacking < Math.min(amount, share.extraMilli)) return sinceMs;
    }
  }
  return Infinity;
}
