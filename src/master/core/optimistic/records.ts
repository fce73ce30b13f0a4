/** The master's state for offers that frameworks leave unanswered (docs/internals/offer-flow.md). */
import { Heap } from '../../../base/heap.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import type { OfferId, TaskId } from '../../../protocol/schema/schema.js';
import type { Resources } from '../../../resources/resources.js';
import type { MasterSettings } from '../config.js';
import type { Recipient } from '../flow/records.js';

/** How long an unanswered offer stays exclusive. Frameworks that are known to hoard offers get less time. */
export const EXCLUSIVE_MS = 10_000;

export type AmountsByRole = Map<string, Map<string, number>>;

/** What the master tracks about one framework's unanswered offers, and about how quickly the framework answers. */
export interface OfferState<Offer> {
  /**
   * `exclusive` sums the resources in the framework's exclusive offers. `outsideQuota` is the reserved or revocable
   * part of that sum.
   */
  readonly exclusive: AmountsByRole;
  readonly outsideQuota: AmountsByRole;
  /**
   * `optimistic` sums the resources in the framework's optimistic offers. `underQuota` is the unreserved, non-revocable
   * part of that sum, to which quotas apply.
   */
  readonly optimistic: AmountsByRole;
  readonly underQuota: AmountsByRole;
  /** When the framework last held a usable offer beyond the exclusive time; null if it is not known to keep offers. */
  keptMs: number | null;
  /** The framework's shortest response time to an offer that its tasks fit; Infinity before such a response. */
  quickestMs: number;
  /** Whether the framework has ever tried to launch tasks on offers that were no longer valid. */
  hasLostLaunch: boolean;
  /** When the master next checks whether the framework's exclusive offers should become optimistic; Infinity: never. */
  checkMs: number;
  /** The framework's waiting ACCEPT calls, and an index of them by task id. */
  readonly accepts: Set<WaitingAccept<Offer>>;
  readonly acceptOfTask: Map<TaskId, WaitingAccept<Offer>>;
}

/** An ACCEPT of optimistic offers that waits for their resources. Its offers are no longer listed as open. */
export interface WaitingAccept<Offer> {
  readonly call: MessageOf<'ACCEPT'>;
  /** A copy of one accepted offer, whose `resources` are replaced by the sum over all accepted offers. */
  readonly offer: Offer;
  /** The part of `offer.resources` that the call's operations use. */
  readonly needed: Resources;
  readonly untilMs: number;
  /** Later calls of the framework that must be handled after this ACCEPT. */
  readonly laterCalls: SchedulerCall[];
}

/** How a client gathers offers (gathering.ts). */
export interface Gathering {
  /** The earliest time at which the client may gather. */
  fromMs: number;
  /** When the client last had to stop gathering, and the backoff; the backoff is 0 after a launch or REVIVE. */
  stoppedMs: number;
  backoffMs: number;
  /**
   * `resource` names the resource, such as `cpus`, in which the client's fair share is measured. `roomMilli` is how
   * much more of that resource the client may keep in exclusive offers.
   */
  resource: string;
  roomMilli: number;
  /**
   * By how much the last gathered offer may exceed `roomMilli`. Negative if part of `roomMilli` should first go to
   * waiting clients with smaller shares.
   */
  slackMilli: number;
  reviewedMs: number;
}

/** The state of optimistic offers. The type parameters stand for types of state.ts, to avoid an import cycle. */
export interface OptimisticState<Agent, Framework, Offer> {
  readonly isOn: boolean;
  readonly offers: Map<OfferId, Offer>;
  /** The frameworks that have optimistic offers. */
  readonly holders: Set<Framework>;
  /**
   * `gathered` has the offers that would have become optimistic, but stay exclusive because their clients are
   * gathering. `gatherings` has each client's gathering state.
   */
  readonly gathered: Set<Offer>;
  readonly gatherings: WeakMap<Recipient, Gathering>;
  /** When each framework's offers are next checked for their age. An item is stale if it differs from `checkMs`. */
  readonly checks: Heap<{ readonly atMs: number; readonly framework: Framework }>;
  /** The waiting ACCEPT calls of each agent, oldest first. No list is empty. */
  readonly accepts: Map<Agent, WaitingAccept<Offer>[]>;
  /** The agents on which an ACCEPT waits because exclusive offers, on any agent, are using the quota that it needs. */
  readonly awaitingQuota: Set<Agent>;
  /** The agents whose optimistic offers and waiting calls are checked at the end of the current event. */
  readonly changedAgents: Set<Agent>;
  /** Whether the current input has removed an exclusive offer, and whether optimistic offers may now exceed a quota. */
  isAnyAnswered: boolean;
  mayExceedQuota: boolean;
  /**
   * `timerMs` is when the timer `optimistic` fires. `reviewMs` and `nextReviewMs` are the times of the last and the
   * next periodic review of optimistic and gathered offers.
   */
  timerMs: number;
  reviewMs: number;
  nextReviewMs: number;
  /** Whether the timer was postponed because the master had stalled. */
  isPostponed: boolean;
}

export function newOfferState<Offer>(): OfferState<Offer> {
  return {
    exclusive: new Map(),
    outsideQuota: new Map(),
    optimistic: new Map(),
    underQuota: new Map(),
    keptMs: null,
    quickestMs: Infinity,
    hasLostLaunch: false,
    checkMs: Infinity,
    accepts: new Set(),
    acceptOfTask: new Map(),
  };
}

export function newOptimisticState<A, F, O>(settings: MasterSettings): OptimisticState<A, F, O> {
  return {
    isOn: settings.adaptiveOffers && settings.optimisticOffers && settings.offerTimeoutMs === undefined,
    offers: new Map(),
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
