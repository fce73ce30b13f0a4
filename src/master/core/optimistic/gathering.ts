/**
 * Gathering: a client's offers stay exclusive up to its fair share, so that it can collect the resources of a large task
 * beside a stream of small ones. That stops once it has had its whole share for 10 s without a launch. It starts again
 * after a launch or REVIVE, and otherwise for a limited time at growing intervals.
 */
import type { FairShare } from '../../../allocator/offers/fair-shares.js';
import { NO_QUANTITIES } from '../../../resources/quantities.js';
import { RECENT_MS, type Recipient } from '../flow/records.js';
import { exclusiveAmounts } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { EXCLUSIVE_MS, type Gathering } from './records.js';

const FIRST_BACKOFF_MS = 60_000;
const MAX_BACKOFF_MS = 480_000;

/** Gathering that restarts after a backoff ends after this time, even if the client never reaches its fair share. */
const ATTEMPT_MS = 60_000;

function gatheringOf({ optimistic }: MasterState, { framework, role }: Offer): Gathering | undefined {
  const recipient = framework.recipients.get(role);
  return recipient && optimistic.gatherings.get(recipient);
}

/** Whether the fair share of the offer's client was not computed in the latest review. */
export function needsReview(state: MasterState, offer: Offer): boolean {
  if (!offer.framework.recipients.has(offer.role)) return false;

  const gathering = gatheringOf(state, offer);
  return gathering?.reviewedMs !== state.optimistic.reviewMs;
}

/** Whether an offer whose exclusive time is over stays exclusive. If so, it counts towards its client's share. */
export function gather(state: MasterState, offer: Offer): boolean {
  const gathering = gatheringOf(state, offer);
  if (gathering === undefined || gathering.roomMilli <= 0) return false;

  const amount = offer.resources.get(gathering.resource);
  if (amount === 0 || amount > gathering.roomMilli + gathering.slackMilli) return false;

  gathering.roomMilli -= amount;
  return true;
}

/** Computes how much each client of these frameworks may gather, as if it had gathered nothing yet. */
export function reviewShares(state: MasterState, frameworks: ReadonlySet<Framework>): void {
  const { flow, allocator, nowMs } = state;
  const holders = [...frameworks].flatMap((framework) => {
    return [...framework.recipients].map(([role, recipient]) => ({
      framework,
      recipient,
      client: recipient.client,
      task: framework.offerHistory.smallestTask ?? NO_QUANTITIES,
      optimistic: framework.holding.optimistic.get(role) ?? NO_QUANTITIES,
    }));
  });
  if (holders.length === 0) return;

  const waiting = [...flow.recipients.values()].flatMap(({ wantedMs, client }) => (wantedMs > -Infinity ? client : []));
  for (const id of flow.stating) allocator.steering.addWaitingClients(id, waiting);

  const present = [...state.frameworks.values()].filter(({ recipients, tasks, offerHistory }) => {
    return recipients.size > 0 || tasks.size > 0 || nowMs - offerHistory.askedMs < RECENT_MS;
  });
  const frameworkIds = present.map(({ id }) => id);
  const shares = allocator.optimistic.fairShares(holders, waiting, frameworkIds, exclusiveAmounts(state.offered));
  holders.forEach(({ framework, recipient }, at) => review(state, framework, recipient, shares[at]!));
}

function review(state: MasterState, framework: Framework, recipient: Recipient, share: FairShare): void {
  const { optimistic, nowMs } = state;
  const { askedMs } = recipient.history;
  const { resource, lackingMilli, ownMilli, optimisticMilli } = share;

  const before = optimistic.gatherings.get(recipient);
  const isFresh = before === undefined || askedMs > before.stoppedMs;
  let { fromMs, stoppedMs, backoffMs } = isFresh ? { fromMs: askedMs, stoppedMs: -Infinity, backoffMs: 0 } : before;

  // Review exactly when the client's time is up. Later, others might have taken part of its share, and it would seem to
  // be still gathering.
  const unusedMs = Math.max(fromMs, wholeSinceMs(framework, recipient, share)) + holdLimitMs(framework);
  if (unusedMs > nowMs) optimistic.nextReviewMs = Math.min(optimistic.nextReviewMs, unusedMs);

  if (nowMs >= unusedMs || (backoffMs > 0 && nowMs >= fromMs + ATTEMPT_MS)) {
    backoffMs = Math.min(Math.max(FIRST_BACKOFF_MS, 2 * backoffMs), MAX_BACKOFF_MS);
    stoppedMs = nowMs;
    fromMs = nowMs + backoffMs;
  }

  // A client whose optimistic offers already cover what it lacks of its fair share need not gather more.
  const roomMilli = nowMs >= fromMs && optimisticMilli < lackingMilli ? lackingMilli : 0;
  const slackMilli = ownMilli - lackingMilli;
  optimistic.gatherings.set(recipient, {
    fromMs,
    stoppedMs,
    backoffMs,
    resource,
    roomMilli,
    slackMilli,
    reviewedMs: nowMs,
  });
}

/** A launch shows that a framework has work, even if it comes too late and its tasks are lost. */
export function noteLostLaunch({ nowMs }: MasterState, { holding, offerHistory }: Framework): void {
  holding.hasLostLaunch = true;
  offerHistory.askedMs = nowMs;
}

/** How long a framework may hold its whole share. A framework that launches tasks, but always late, is slow and not idle. */
function holdLimitMs({ holding: { quickestMs, hasLostLaunch }, offerHistory }: Framework): number {
  // The response time is unknown while all responses were to rescinded offers.
  if (hasLostLaunch && quickestMs === Infinity) return ATTEMPT_MS;

  const isSlow = offerHistory.latestTask !== null && quickestMs >= EXCLUSIVE_MS && quickestMs < ATTEMPT_MS;
  return isSlow ? quickestMs + EXCLUSIVE_MS : EXCLUSIVE_MS;
}

/** Since when the tasks and offers of a client make up its fair share; Infinity if they do not. */
function wholeSinceMs(framework: Framework, { client }: Recipient, share: FairShare): number {
  let lacking = share.lackingMilli;
  let sinceMs = -Infinity;
  for (const offers of [framework.optimisticOffers, framework.offers]) {
    for (const { role, resources, madeMs } of offers) {
      if (role !== client.role.name) continue;

      const amount = resources.get(share.resource);
      lacking -= amount;
      sinceMs = Math.max(sinceMs, madeMs);

      // A competitor may always stay one task ahead, so the share counts as reached even if part of `extraMilli` is
      // missing.
      if (lacking <= 0 || lacking < Math.min(amount, share.extraMilli)) return sinceMs;
    }
  }
  return Infinity;
}
