/** What a master remembers in order to pace offers (docs/internals/offer-flow.md). */
import type { Client } from '../../../allocator/model.js';
import { Heap } from '../../../base/heap.js';
import type { AgentId, FrameworkId } from '../../../protocol/schema/schema.js';
import type { Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import type { MasterSettings } from '../config.js';
import { type Bucket, Budget } from './budget.js';

/** How a framework has responded to offers. A timestamp is -Infinity if the event has never happened. */
export interface OfferHistory {
  /** The time of the framework's latest launch or REVIVE. A task that an agent reports counts as a launch. */
  askedMs: number;
  /** Whether the framework has ever lost a launch for its offers. */
  hasLostLaunch: boolean;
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
 * The pacing state of one client. The record exists only while the client takes unsolicited offers. It is dropped when,
 * for example, the client sends SUPPRESS or states a demand.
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
   * Whether the wait for the client's answer to an OFFERS event has timed out. Until the client does answer, the master
   * sends it further events without waiting for an answer to each.
   */
  isLate: boolean;
  /** The time of the client's latest REVIVE; `sinceMs` if there was none. */
  revivedMs: number;
  hasRevived: boolean;
  usedMs: number;
  /**
   * When the client last showed that it wants resources, by subscribing, reviving or using an offer. Reset to -Infinity
   * when the client passes up an offer that is large enough for a task.
   */
  wantedMs: number;
  /**
   * The earliest time at which the client's ration allows its next OFFERS event (rations.ts). Null if the client has
   * never declined, or if its latest decline set no offer filter.
   */
  rationMs: number | null;
  /** The agents that this client has declined and may not get again until other clients have had a turn. */
  readonly skipped: Set<AgentId>;
  /**
   * The state of this client's whole events (whole-events.ts); null until it declines an offer with cpus and memory.
   */
  sweep: Sweep | null;
}

/**
 * Tracks one client's whole events: the occasional OFFERS events with about 1,000 agents, through which the client
 * eventually sees every agent (whole-events.ts).
 */
export interface Sweep {
  /** The position in the list of agents at which the client's next whole event starts. */
  cursor: number;
  /** When the client last got a whole event. Before the first one, when this record was created. */
  sweptMs: number;
  /** Whether the client has been offered every free agent, because its last whole event ran out of agents. */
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
  /**
   * The client's `revivedMs` at the time of the decline. If the two differ, a later REVIVE has cancelled the decline.
   */
  readonly revivedMs: number;
  /**
   * The earliest time at which the client may be offered these resources again. Initially this is when its offer filter
   * expires. The master postpones it while other clients get their turn at the agent.
   */
  untilMs: number;
}

/** The clients that have declined one agent. They are skipped until the others have had a turn (rotations.ts). */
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
  /** The clients that have become able to get offers again (state `open`) since the last allocation cycle. */
  readonly opened: Set<Recipient>;
  /** Clients that are likely to use an offer, and can get one now. */
  readonly takers: Set<Recipient>;
  /**
   * The clients that have yet to answer an OFFERS event, in the order in which the events were sent. The value is the
   * fraction of the cluster's cpus that was unused at the time of sending.
   */
  readonly awaited: Map<Recipient, number>;
  /** The active frameworks with stated demand or a queue. */
  readonly stating: Set<FrameworkId>;
  /** The cpus that frameworks have requested in demands and queues since the latest allocation cycle. */
  statedCpusMilli: number;
  /** The agents on which resources have become free since the latest cycle. */
  readonly freed: Set<AgentId>;
  /**
   * Whether a framework has newly become a holder. If so, the next freed resources go first to clients with work, among
   * clients with equal shares. `offerFreed` in agenda.ts explains why, and clears the flag.
   */
  hasNewHolder: boolean;
  /** The declines since the latest cycle. */
  declines: Decline[];
  /** The agents in `rotations` that have been declined since the last allocation cycle over all agents. */
  readonly returned: Set<AgentId>;
  readonly rotations: Map<AgentId, Rotation>;
  /**
   * The time of the last tick. A tick is a periodic allocation run that also updates the pacing of all clients. Ticks
   * are at least one allocation interval apart.
   */
  tickMs: number;
  /** The earliest time of the next periodic whole event. All clients share this rate limit (whole-events.ts). */
  sweptMs: number;
  /** The time by which the offer filters from all recorded declines will have expired. */
  filtersEndMs: number;
  /** When offer pacing next needs an allocation run over all agents; Infinity if it needs none. */
  dueMs: number;
}

export function newOfferHistory(): OfferHistory {
  return {
    askedMs: -Infinity,
    hasLostLaunch: false,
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
