/** What a master remembers in order to pace offers (docs/internals/offer-flow.md). */
import type { Client } from '../../../allocator/model.js';
import { Heap } from '../../../base/heap.js';
import type { AgentId, FrameworkId } from '../../../protocol/schema/schema.js';
import type { Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import type { MasterSettings } from '../config.js';
import { type Bucket, Budget } from './budget.js';

/** A framework is assumed to have work for this long after a launch or REVIVE. */
export const RECENT_MS = 60_000;

/** How a framework has treated offers. Times are -Infinity for never. */
export interface OfferHistory {
  /** The time of the framework's latest launch or REVIVE. A task that an agent reports counts as a launch. */
  askedMs: number;
  declinedMs: number;
  declinesPromptly: boolean;
  /** The duration of the offer filter in the framework's latest decline; null if it has never declined. */
  refuseMs: number | null;
  /** The smallest amount of each resource among the framework's tasks; null before its first launch. */
  smallestTask: Quantities | null;
  /** The resources of the framework's most recent task; null before its first launch. */
  latestTask: Resources | null;
  /**
   * How many offers the framework has used since its latest REVIVE. Counted only for frameworks that collect several
   * offers before they answer; null for all others.
   */
  collected: number | null;
}

/**
 * The rate-limiting state of a client (a framework in one role) that takes ordinary offers. The record is dropped when
 * the client stops taking them, for example because it sends SUPPRESS or states a demand.
 */
export interface Recipient {
  readonly frameworkId: FrameworkId;
  readonly history: OfferHistory;
  readonly client: Client;
  readonly sinceMs: number;
  readonly bucket: Bucket;
  /** The number of agents at the latest periodic allocation run, or when the client began to take offers. */
  knownAgents: number;
  /** The client's pacing state, which lasts at most until `untilMs`. Only client-state.ts changes these two fields. */
  state: 'open' | 'awaiting' | 'throttled' | 'rationed' | 'holding' | 'paused' | 'at-quota' | 'removed';
  untilMs: number;
  /**
   * The maximum number of offers in an OFFERS event. After a REVIVE it starts small, and grows to Infinity, as in TCP's
   * slow start.
   */
  maxEvent: number;
  /**
   * When the client last got a full OFFERS event, with as many offers as it was allowed. Reset to null when the client
   * may get offers again (the state `open`).
   */
  filledMs: number | null;
  /**
   * Whether the client has failed to answer an OFFERS event in time. Until it answers, the master does not wait for its
   * response before sending further offers.
   */
  isLate: boolean;
  /** The time of the client's latest REVIVE; `sinceMs` if there was none. */
  revivedMs: number;
  hasRevived: boolean;
  usedMs: number;
  /**
   * When the client last showed demand: by SUBSCRIBE, REVIVE or using an offer. -Infinity once it leaves a large enough
   * offer unused.
   */
  wantedMs: number;
  /**
   * The earliest time of the next OFFERS event if the client's offers are being spread over time (rations.ts). Null
   * unless its latest decline set an offer filter.
   */
  rationMs: number | null;
  /** The agents that the client has declined, and that the master keeps from it until other clients have had a turn. */
  readonly skipped: Set<AgentId>;
  /**
   * Tracks the occasional large batches of offers to this client (whole-events.ts); null until it declines an offer.
   */
  sweep: Sweep | null;
}

/**
 * Tracks a client's whole events: occasional large batches of offers, which go through all agents in turn so that the
 * client eventually sees each of them (whole-events.ts).
 */
export interface Sweep {
  /** The position in the list of agents at which the client's next large batch of offers starts. */
  cursor: number;
  /** When the client last got a large batch of offers (a whole event). */
  sweptMs: number;
  /**
   * Whether the client has seen all free agents, because they ran out before its last large batch of offers was full.
   */
  hasSeenAll: boolean;
  /** When the filter of the client's latest decline ends. */
  refusesUntilMs: number;
  /** When the client's offers were last paused to let its offer filters expire. */
  pausedMs: number;
  /** The minimum time between two pauses of the client's offers. */
  backoffMs: number;
}

/** Resources of an agent that a client has declined. */
export interface Decline {
  readonly recipient: Recipient;
  readonly agentId: AgentId;
  readonly resources: Resources;
  /** The client's `revivedMs` at the time of the decline. If the two differ now, a REVIVE has cancelled the decline. */
  readonly revivedMs: number;
  /**
   * Until when the client is not offered these resources again. This starts as the end of its own offer filter. The
   * master extends it while other clients get their turn at the agent.
   */
  untilMs: number;
}

/** The clients that have declined an agent, and are not offered it again until the others were (rotations.ts). */
export type Rotation = Map<Recipient, Decline>;

export interface Flow {
  /** The maximum number of offers in the first OFFERS event after a REVIVE. Infinity if events may have any size. */
  readonly first: number;
  readonly budget: Budget;
  /** Whether declined agents are offered to other clients without waiting for the periodic allocation run. */
  readonly passesOn: boolean;
  readonly recipients: Map<Client, Recipient>;
  /** When the clients' states time out. An item is stale if its time differs from its client's `untilMs`. */
  readonly timeouts: Heap<{ readonly atMs: number; readonly recipient: Recipient }>;
  /** The clients that have entered the state `open`, and so may get offers again, since the latest allocation cycle. */
  readonly opened: Set<Recipient>;
  /** Clients that are likely to use an offer, and can get one now. */
  readonly takers: Set<Recipient>;
  /**
   * The clients whose answer to an OFFERS event the master is waiting for, oldest first. Each maps to the fraction of
   * the cluster's cpus that was unused when the event was sent.
   */
  readonly awaited: Map<Recipient, number>;
  /** The active frameworks with stated demand or a queue. */
  readonly stating: Set<FrameworkId>;
  /** The cpus that frameworks have requested in demands and queues since the latest allocation cycle. */
  statedCpusMilli: number;
  /** The agents on which resources have become free since the latest cycle. */
  readonly freed: Set<AgentId>;
  /**
   * Set when a framework is first seen to hoard offers. Clients with work then win ties for the next freed agents, and
   * the flag is cleared (`offerFreed` in run.ts).
   */
  hasNewHolder: boolean;
  /** The declines since the latest cycle. */
  declines: Decline[];
  /**
   * Of the agents that are being passed from client to client (`rotations`), those that were declined since the latest
   * allocation cycle over all agents.
   */
  readonly returned: Set<AgentId>;
  readonly rotations: Map<AgentId, Rotation>;
  /**
   * The time of the latest tick: the periodic allocation run at which the pacing of all clients is updated. The next
   * tick is the first run over all agents that comes at least one allocation interval later.
   */
  tickMs: number;
  /**
   * The earliest time at which the rate limit allows the next large batch of offers to any client (whole-events.ts).
   */
  sweptMs: number;
  /** The time by which the offer filters from all recorded declines will have expired. */
  filtersEndMs: number;
  /** When pacing next needs an allocation run over all agents; Infinity: never. */
  dueMs: number;
}

export function newOfferHistory(): OfferHistory {
  return {
    askedMs: -Infinity,
    declinedMs: -Infinity,
    declinesPromptly: false,
    refuseMs: null,
    smallestTask: null,
    latestTask: null,
    collected: null,
  };
}

export function newFlow(settings: MasterSettings, intervalMs: number): Flow {
  const { adaptiveOffers, allocator, offerBudget, reofferIntervalMs = Infinity, startMs } = settings;
  const first = adaptiveOffers ? (allocator.firstOffers ?? Infinity) : Infinity;
  return {
    first,
    budget: new Budget(first === Infinity ? 0 : offerBudget, first, intervalMs),
    passesOn: adaptiveOffers && reofferIntervalMs < intervalMs,
    recipients: new Map(),
    timeouts: new Heap((a, b) => a.atMs < b.atMs),
    opened: new Set(),
    takers: new Set(),
    awaited: new Map(),
    stating: new Set(),
    statedCpusMilli: 0,
    freed: new Set(),
    hasNewHolder: false,
    declines: [],
    returned: new Set(),
    rotations: new Map(),
    tickMs: startMs,
    sweptMs: startMs,
    filtersEndMs: 0,
    dueMs: Infinity,
  };
}

/**
 * Whether a framework is likely to use offers: it has launched or revived recently, or has declined no offer since its
 * last launch or REVIVE.
 */
export function isBusy({ askedMs, declinedMs }: OfferHistory, nowMs: number): boolean {
  return nowMs - askedMs < RECENT_MS || askedMs > declinedMs;
}

export function hasJustRevived({ hasRevived, revivedMs }: Recipient, nowMs: number): boolean {
  return hasRevived && nowMs < revivedMs + RECENT_MS;
}

/** Whether a client seems to have waiting tasks. */
export function wantsMore({ wantedMs }: Recipient, nowMs: number): boolean {
  return nowMs - wantedMs < RECENT_MS;
}
