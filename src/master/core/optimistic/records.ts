/** The master's state for offers that frameworks leave unanswered (docs/internals/offer-flow.md). */
import { Heap } from '../../../base/heap.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import type { OfferId, TaskId } from '../../../protocol/schema/schema.js';
import type { Resources } from '../../../resources/resources.js';
import type { MasterSettings } from '../config.js';
import type { Recipient } from '../flow/records.js';
import type { AmountsByRole } from '../offers/framework-offers.js';
import { type Owned, RescindedOffers } from './rescinded.js';

/** What the master tracks about one framework's unanswered offers, and about how quickly the framework answers. */
export interface OfferState<Offer> {
  /** The summed resources of the framework's optimistic offers. */
  readonly optimistic: AmountsByRole;
  /** The unreserved, non-revocable part of `optimistic`, to which quotas apply. */
  readonly underQuota: AmountsByRole;
  /** When the framework last left a usable offer unanswered for too long; null unless it is a holder. */
  keptMs: number | null;
  /** The framework's fastest response to an offer that was large enough for a task; Infinity if there is none yet. */
  quickestMs: number;
  /**
   * When the master next checks whether the framework's exclusive offers should become optimistic; Infinity if no check
   * is scheduled.
   */
  checkMs: number;
  /** The framework's waiting ACCEPT calls, and an index of them by task id. */
  readonly accepts: Set<WaitingAccept<Offer>>;
  readonly acceptOfTask: Map<TaskId, WaitingAccept<Offer>>;
}

/**
 * An ACCEPT call that is waiting for the resources of its optimistic offers to become free. These offers are no longer
 * listed as open.
 */
export interface WaitingAccept<Offer> {
  /** The parts that still wait. The filter is removed if the framework's filters are (revived-accepts.ts). */
  call: MessageOf<'ACCEPT'>;
  /** A copy of one accepted offer. Its `resources` are what the started parts have left of all accepted offers. */
  offer: Offer;
  readonly untilMs: number;
  /** It is not performed earlier, since the executor of a lost task with one of its ids is still exiting. */
  notBeforeMs: number;
  /** Whether it needs resources that are in exclusive offers. */
  awaitsOffers: boolean;
  /** Whether it has needed resources that tasks use (paused-launches.ts). */
  awaitsTasks: boolean;
  /** What it has collected while it waits for tasks. That is allocated to its framework. */
  held: Resources;
  /** Whether the framework has stated a demand since, in which the tasks of this call no longer wait. */
  isRestated?: true;
  /** Later calls of the framework that must be handled after this ACCEPT. */
  readonly laterCalls: SchedulerCall[];
}

/** The limits within which a client may keep unanswered offers locked, to collect resources for a large task. */
export interface Gathering {
  /** When the client's gathering began or, during a backoff, when it may resume. */
  fromMs: number;
  /** When the client last had to wait for running tasks to end; -Infinity if never. */
  blockedMs: number;
  /** When the client had to stop gathering because it launched nothing; -Infinity again after a launch or REVIVE. */
  stoppedMs: number;
  /**
   * The length of the client's latest pause in gathering. It doubles at each stop; a launch or REVIVE resets it to 0.
   */
  backoffMs: number;
  /** The resource, such as `cpus`, in which the client's fair share is measured. */
  resource: string;
  /** How much more the client may keep in exclusive offers before it has its fair share. */
  leftMilli: number;
  /**
   * A correction to `leftMilli`: an offer is gathered only if it has at most `leftMilli + slackMilli`. A positive value
   * lets the last offer overshoot the fair share, since offers cannot be split. A negative value keeps the client below
   * its fair share, because clients with smaller shares are waiting.
   */
  slackMilli: number;
  reviewedMs: number;
}

/** The state of optimistic offers. The type parameters stand for types of state.ts, to avoid an import cycle. */
export interface OptimisticState<Agent, Framework, Offer extends Owned> {
  readonly isOn: boolean;
  readonly offers: Map<OfferId, Offer>;
  readonly rescinded: RescindedOffers<Offer>;
  /** The frameworks that have optimistic offers. */
  readonly holders: Set<Framework>;
  /**
   * The unanswered offers that stay exclusive beyond the usual time, so that their clients can collect enough resources
   * for a large task (gathering.ts).
   */
  readonly gathered: Set<Offer>;
  /** For each client: how much it may keep locked in unanswered offers, and from when (gathering.ts). */
  readonly gatherings: WeakMap<Recipient, Gathering>;
  /**
   * The scheduled checks for offers that have been unanswered for too long, earliest first. An entry is outdated if its
   * `atMs` no longer equals the framework's `checkMs`.
   */
  readonly checks: Heap<{ readonly atMs: number; readonly framework: Framework }>;
  /** The waiting ACCEPT calls of each agent, oldest first. No list is empty. */
  readonly accepts: Map<Agent, WaitingAccept<Offer>[]>;
  /**
   * The agents on which an ACCEPT waits because it would exceed quota while some exclusive offers are open. Those
   * offers may be on any agent, so the ACCEPT is retried whenever an exclusive offer is removed.
   */
  readonly awaitingQuota: Set<Agent>;
  /** The agents whose optimistic offers and waiting calls are checked at the end of the current event. */
  readonly changedAgents: Set<Agent>;
  /** Whether an exclusive offer was removed since the waiting ACCEPT calls were last retried. */
  isAnyAnswered: boolean;
  /** Whether the optimistic offers must be checked against the quotas again. */
  mayExceedQuota: boolean;
  /** When the timer `optimistic` fires. */
  timerMs: number;
  /**
   * When long-unanswered offers were last checked against fair shares, quotas and the scheduler's plans (review.ts).
   */
  reviewMs: number;
  /** When the next periodic review is due. */
  nextReviewMs: number;
  /** Whether the timer was postponed because the master had stalled. */
  isPostponed: boolean;
}

export function newOfferState<Offer>(): OfferState<Offer> {
  return {
    optimistic: new Map(),
    underQuota: new Map(),
    keptMs: null,
    quickestMs: Infinity,
    checkMs: Infinity,
    accepts: new Set(),
    acceptOfTask: new Map(),
  };
}

export function newOptimisticState<A, F, O extends Owned>(settings: MasterSettings): OptimisticState<A, F, O> {
  return {
    isOn: settings.adaptiveOffers && settings.optimisticOffers && settings.offerTimeoutMs === undefined,
    offers: new Map(),
    rescinded: new RescindedOffers(),
    holders: new Set(),
    gathered: new Set(),
    gatherings: new WeakMap(),
    checks: new Heap((a, b) => a.atMs < b.atMs),
    accepts: new Map(),
    awaitingQuota: new Set(),
    changedAgents: new Set(),
    isAnyAnswered: false,
    mayExceedQuota: false,
    timerMs: Infinity,
    reviewMs: -Infinity,
    nextReviewMs: -Infinity,
    isPostponed: false,
  };
}
