/**
 * The engine's part of an allocation cycle. The library visits the candidates once; a master may make several visits.
 */
import type { AgentSet } from '../engine/agent-set.js';
import type { AllocatorState } from '../state.js';
import { takeGrants } from './grants.js';
import type { OfferColumns } from './offer-rows.js';
import type { SteeredCycle } from './steered-cycle.js';

export class CycleVisits implements SteeredCycle {
  /** `isCut`: `offersPerRun` has ended a visit early. `hadAllAgents`: a visit has covered all agents. */
  isCut = false;
  hadAllAgents = false;
  private isFirst = true;
  private readonly offered = new Set<string>();
  private listedRows = 0;

  constructor(
    private readonly state: AllocatorState,
    readonly offers: OfferColumns,
    readonly candidates: AgentSet | null,
    readonly isBatch: boolean,
  ) {}

  visit(agents: AgentSet | null, allowsOverdraft = false): void {
    const { state } = this;
    const { program } = state;
    const { offersPerRun } = state.settings;
    if (!this.isFirst) state.run++;
    this.isFirst = false;

    const isAll = agents === null || (agents.size === state.agents.size && !allowsOverdraft);
    if (!isAll) program.nameAgents(agents);
    if (allowsOverdraft) program.allowOverdraft();

    const grants = program.cycle(state.run, isAll);
    takeGrants(state, grants, this.offers);

    this.isCut ||= grants >= offersPerRun;
    this.hadAllAgents ||= agents === null;
  }

  offeredAgents(): ReadonlySet<string> {
    const { offers, offered } = this;
    while (this.listedRows < offers.count) offered.add(offers.agentIds[this.listedRows++]!);
    return offered;
  }
}
