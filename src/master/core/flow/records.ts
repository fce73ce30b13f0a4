/** What a master remembers for the flow of offers (docs/internals/offer-flow.md). */
import type { Client } from '../../../allocator/model.js';
import type { AgentId, FrameworkId } from '../../../protocol/schema/schema.js';
import type { Resources } from '../../../resources/resources.js';
import type { MasterSettings } from '../config.js';
import type { Terms, Window } from './window.js';

/** How a framework has treated offers. Times are -Infinity for never. */
export interface Conduct {
  /** Its latest launch or REVIVE. A task that an agent reports counts as a launch. */
  askedMs: number;
  declinedMs: number;
  /** The length of the filter of its latest decline; null before the first. */
  refuseMs: number | null;
  /** When it last returned an offer late, unless it has been prompt since. Infinity: it has yet to respond. */
  heldMs: number;
  /** What its open offers have, by role and name, without those for stated demand. */
  readonly offered: Map<string, Map<string, number>>;
  readonly recipients: Map<string, Recipient>;
}

/** A client that takes offers without stating demand. It exists until the framework suppresses the role. */
export interface Recipient {
  readonly frameworkId: FrameworkId;
  readonly conduct: Conduct;
  readonly client: Client;
  readonly offerWindow: Window;
  readonly sinceMs: number;
  /** Whether it has used an offer, and declined no usable freed agent since. */
  isHungry: boolean;
  /** What has limited its offers in the latest run: the budget, or the reserve for others. */
  pacedBy: 'budget' | 'reserve' | null;
  /** Null until it has declined an offer, or a limit has cut one of its events. */
  sweep: Sweep | null;
  /** The agents that it skips in their rounds. */
  readonly skipped: Set<AgentId>;
  /** How many held agents may be rescinded for it, and those that were last. */
  claim: { readonly agents: number; readonly given: readonly AgentId[]; readonly givenMs: number } | null;
}

/** The whole events of a client (whole-events.ts). */
export interface Sweep {
  /** The number of the agent with which the next one begins, and the time of the latest. */
  cursor: number;
  sweptMs: number;
  /** Whether the latest had all the agents that such an event can have. */
  wasComplete: boolean;
  /** When the filter of its latest decline ends. */
  refusesUntilMs: number;
  /** It gets no offers in this time, so that its filters have all ended for the event after it. */
  pause: { readonly fromMs: number; untilMs: number } | null;
  wasCut: boolean;
  /** When the latest pause was planned, and the least time until the next. */
  plannedMs: number;
  backoffMs: number;
}

/** Resources of an agent that a client has declined. */
export interface Decline {
  readonly recipient: Recipient;
  readonly agentId: AgentId;
  readonly resources: Resources;
  /** The `revivedMs` of its window then: a later REVIVE cancels the decline. */
  readonly revivedMs: number;
  /** When its filter ends: at first that of the framework, then that of the master. */
  untilMs: number;
}

/** The clients that have had their turn with an agent (rounds.ts). */
export interface Round {
  readonly declines: Map<Recipient, Decline>;
  /** Whether the agent has reached all that wanted it. */
  isOver: boolean;
}

export interface Flow {
  /** The smallest event, and the budget for a second; Infinity: no limit. */
  readonly first: number;
  readonly budget: number;
  /** Whether declined agents move on before the next batch. */
  readonly passesOn: boolean;
  readonly recipients: Map<Client, Recipient>;
  /** Active frameworks with stated demand or a queue. */
  readonly stating: Set<FrameworkId>;
  /** Among them are all frameworks that have lately launched or revived. */
  readonly askers: Set<FrameworkId>;
  /** When resources were freed on agents, unless an offer of them was used since; for about an interval. */
  readonly freedMs: Map<AgentId, number>;
  /** Those of them that the next run offers first. */
  readonly freed: Set<AgentId>;
  /** The declines since the latest run. */
  declines: Decline[];
  readonly rounds: Map<AgentId, Round>;
  /** The keys of the work that waited at the latest check of held offers. */
  waiting: ReadonlySet<string>;
  /** When held offers were last rescinded for a job or stated demand. In that run it leaves nothing to idle clients. */
  reclaimedMs: number;
  /** The latest tick: the first batch that is an interval after the previous tick. */
  tickMs: number;
  /** Until when the budget is paid out to windows, and is spent on whole events. */
  paidMs: number;
  spentMs: number;
  /** When the flow needs a batch; Infinity: it needs none. */
  dueMs: number;
}

export function newConduct(): Conduct {
  return {
    askedMs: -Infinity,
    declinedMs: -Infinity,
    refuseMs: null,
    heldMs: Infinity,
    offered: new Map(),
    recipients: new Map(),
  };
}

export function newFlow(settings: MasterSettings, intervalMs: number): Flow {
  const { adaptiveOffers, allocator, offerBudget, reofferIntervalMs = Infinity, startMs } = settings;
  const first = adaptiveOffers ? (allocator.firstOffers ?? Infinity) : Infinity;
  return {
    first,
    budget: first === Infinity || offerBudget === 0 ? Infinity : offerBudget,
    passesOn: adaptiveOffers && reofferIntervalMs < intervalMs,
    recipients: new Map(),
    stating: new Set(),
    askers: new Set(),
    freedMs: new Map(),
    freed: new Set(),
    declines: [],
    rounds: new Map(),
    waiting: new Set(),
    reclaimedMs: -Infinity,
    tickMs: startMs,
    paidMs: startMs,
    spentMs: startMs,
    dueMs: Infinity,
  };
}

/** The part of the master's state that the terms depend on. */
interface Cluster {
  readonly flow: Flow;
  readonly nowMs: number;
  readonly agents: { readonly size: number };
}

export function termsOf({ flow, nowMs, agents }: Cluster, clients = flow.recipients.size): Terms {
  const { first, budget } = flow;
  return { nowMs, first, agents: agents.size, depth: Math.max(first, budget / Math.max(1, clients)) };
}
