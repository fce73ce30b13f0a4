/**
 * A visit that records for each client why it got an offer or not. Only explanations use this class, so ordinary cycles
 * pay nothing for it. `Visit` makes the decisions, and this class determines the reason after each one.
 */
import type { EngineCounters, EngineOptions } from './engine.js';
import type { EngineTables } from './tables.js';
import { Visit } from './visit.js';

/**
 * Why a client got an offer on an agent, or did not:
 *
 * - `offered`: the client gets an offer.
 * - `capabilities`: the framework lacks a capability that the agent requires.
 * - `constraints`: the client's offer constraints exclude the agent.
 * - `nothing`: quota, guarantees of other roles, reservations or its capabilities leave no resources for the client.
 * - `minimum`: the resources that the client could get are below the minimum for an offer.
 * - `later`: the client has used up its grant limit, as after a revive with `firstOffers`; more offers follow later.
 * - `demand`: none of the client's waiting tasks fits, or clients with smaller shares get the resources.
 * - `met`: the client waits for no more tasks.
 * - `refused`: the client declined these resources on this agent, and the filter has not expired.
 */
export type Reason =
  'offered' | 'capabilities' | 'constraints' | 'nothing' | 'minimum' | 'later' | 'demand' | 'met' | 'refused';

export interface Verdict {
  readonly agent: number;
  readonly client: number;
  /** Stage 1 serves unmet guarantees, and stage 2 serves fair shares. */
  readonly stage: number;
  readonly reason: Reason;
}

export class ExplainingVisit extends Visit {
  constructor(
    tables: EngineTables,
    options: EngineOptions,
    counters: EngineCounters,
    private readonly verdicts: Verdict[],
  ) {
    super(tables, options, counters);
  }

  private note(client: number, reason: Reason): void {
    this.verdicts.push({ agent: this.agent, client, stage: this.stage, reason });
  }

  protected override visitRole(role: number): void {
    const { demands } = this.tables;
    const clients = this.activeClientsOf(role);
    const before = this.verdicts.length;
    if (clients.some((client) => demands.isWaiting(client))) super.visitRole(role);
    if (this.cutMode === 'step' || this.stage === 1 || this.verdicts.length > before) return;

    // No client was evaluated: there are no resources for this role, or its demand is met.
    for (const client of clients) this.note(client, demands.isWaiting(client) ? 'nothing' : 'met');
  }

  private activeClientsOf(role: number): Int32Array {
    const { forest, roles } = this.tables;
    const root = role < 0 ? -1 : roles.frameworkRoot[role]!;
    if (!forest.isRoot(root)) return new Int32Array(0);

    const nodes = forest.children(root).subarray(0, forest.childCount(root));
    return nodes.map((node) => roles.clientAt(node));
  }

  protected override takesWhole(client: number): boolean {
    const { grants, demands, roles } = this.tables;
    const before = grants.count;
    const takes = super.takesWhole(client);
    if (client < 0) return takes;
    if (grants.count > before) {
      this.note(client, 'offered');
    } else if (demands.states(client)) {
      this.offering.takeAll(this.agent);
      const reaches = this.offering.reachesMinimum(this.agent, roles.clientMinimum[client]!);
      this.note(client, this.whyBarred(client) ?? (reaches ? this.whyNoTasks(client) : 'minimum'));
    } else {
      this.note(client, this.whyBarred(client) ?? (this.refusesWhole(client) ? 'refused' : 'minimum'));
    }
    return takes;
  }

  protected override offerTo(role: number, client: number): boolean {
    const { grants, roles } = this.tables;
    const before = grants.count;
    const goesOn = super.offerTo(role, client);
    if (client < 0 || this.cutMode === 'step') return goesOn;
    if (grants.count > before) {
      this.note(client, 'offered');
      return goesOn;
    }
    const { agent, offering } = this;
    const reason = this.whyBarred(client) ?? (this.shape(role, client, this.stage) ? null : 'nothing');
    const reaches = reason === null && offering.reachesMinimum(agent, roles.clientMinimum[client]!);
    this.note(client, reason ?? (reaches ? this.whyNoTasks(client) : 'minimum'));
    return goesOn;
  }

  /** Why the shaped offer is not made, although it reaches the minimum. */
  private whyNoTasks(client: number): Reason {
    if (this.cutMode === 'all') return this.fitsDemand(client) ? 'refused' : 'demand';

    // A client takes no part in a division if one of its filters covers a single task, so test an offer of one step.
    this.cutMode = 'step';
    const isDeclined = this.fitsDemand(client) && this.isRefused(client);
    this.cutMode = 'portion';
    return isDeclined ? 'refused' : 'demand';
  }

  private whyBarred(client: number): Reason | null {
    const { agents, roles } = this.tables;
    if ((agents.bars[this.agent]! & roles.clientLacks[client]!) !== 0) return 'capabilities';
    if (this.isExcluded(client)) return 'constraints';
    if (!this.tables.demands.isWaiting(client)) return 'met';
    return this.tables.ready.has(client) ? null : 'later';
  }
}
