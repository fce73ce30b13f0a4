/** What a master remembers about offers that frameworks keep (docs/internals/offer-flow.md). */
import { Heap } from '../../../base/heap.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import type { OfferId, TaskId } from '../../../protocol/schema/schema.js';
import type { Resources } from '../../../resources/resources.js';
import type { MasterSettings } from '../config.js';
import type { Recipient } from '../flow/records.js';

/** An offer is exclusive for this time, unless its framework is known to keep offers longer. */
export const EXCLUSIVE_MS = 10_000;

export type AmountsByRole = Map<string, Map<string, number>>;

/** The offers of one framework. */
export interface Holding<Offer> {
  /** The amounts in its exclusive offers, and their reserved or revocable part. */
  readonly exclusive: AmountsByRole;
  readonly outsideQuota: AmountsByRole;
  /** The amounts in its optimistic offers, and their part that quotas govern. */
  readonly optimistic: AmountsByRole;
  readonly underQuota: AmountsByRole;
  /** When the framework last held a usable offer beyond the exclusive time; null if it is not known to keep offers. */
  keptMs: number | null;
  /** The least time in which it has responded to an offer; Infinity before its first response. */
  quickestMs: number;
  /** Whether it has launched tasks on offers that were no longer valid. */
  hasLostLaunch: boolean;
  /** When its exclusive offers are next checked for their age; Infinity: never. */
  checkMs: number;
  /** The framework's waiting ACCEPT calls, and an index of them by task id. */
  readonly accepts: Set<WaitingAccept<Offer>>;
  readonly acceptOfTask: Map<TaskId, WaitingAccept<Offer>>;
}

/** An ACCEPT of optimistic offers. The offers are in no table any more. */
export interface WaitingAccept<Offer> {
  readonly call: MessageOf<'ACCEPT'>;
  /** One of the offers, with the resources of all. */
  readonly offer: Offer;
  /** The part of these resources that the operations use. */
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
  /** The resource in which its offers are measured, and how much more of it may stay exclusive. */
  resource: string;
  roomMilli: number;
  /**
   * By how much the last gathered offer may exceed `roomMilli`; negative if waiting clients with smaller shares come
   * first.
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
  /** Offers that stay exclusive although their time is over, and the state of their clients. */
  readonly gathered: Set<Offer>;
  readonly gatherings: WeakMap<Recipient, Gathering>;
  /** When each framework's offers are next checked for their age. An item is stale if it differs from `checkMs`. */
  readonly checks: Heap<{ readonly atMs: number; readonly framework: Framework }>;
  /** The waiting ACCEPT calls of each agent, oldest first. No list is empty. */
  readonly accepts: Map<Agent, WaitingAccept<Offer>[]>;
  /** The agents with an ACCEPT that waits for quota, which exclusive offers of other agents are using. */
  readonly awaitingQuota: Set<Agent>;
  /** The agents whose optimistic offers and waiting calls are checked at the end of the current event. */
  readonly changedAgents: Set<Agent>;
  /** Whether the current input has removed an exclusive offer, and whether optimistic offers may now exceed a quota. */
  isAnyAnswered: boolean;
  mayExceedQuota: boolean;
  /** The time of the timer `optimistic`, and those of the latest and the next review of all kept offers. */
  timerMs: number;
  reviewMs: number;
  nextReviewMs: number;
  /** Whether the timer was postponed because the master had stalled. */
  isPostponed: boolean;
}

export function newHolding<Offer>(): Holding<Offer> {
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
