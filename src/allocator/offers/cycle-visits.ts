/** The engine's part of an allocation cycle. The library visits the candidates once; a master may make several visits. */
import type { AgentSet } from '../engine/agent-set.js';
import type { Client } from '../model.js';
import type { AllocatorState } from '../state.js';
import { takeGrants } from './grants.js';
import type { OfferColumns } from './offer-rows.js';
import type { SteeredCycle } from './steered-cycle.js';

/** The engines take no larger number, and have fewer agents. */
const MAX_ROOM = 2 ** 24;

/** Limits the further grants of a client; Infinity: no limit. */
export function setRoom({ program }: AllocatorState, client: Client, grants: number): void {
  const room = grants < MAX_ROOM ? grants : -1;
  if (client.room === room) return;

  client.room = room;
  program.setRoom(client.index, room);
}

export class CycleVisits implements SteeredCycle {
  /** Whether `offersPerRun` has ended a visit, and whether a visit was over all agents. */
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

  setRoom(client: Client, grants: number): void {
    setRoom(this.state, client, grants);
  }

  visit(agents: AgentSet | null, most = Infinity): void {
    const { state } = this;
    const { program } = state;
    const { offersPerRun } = state.settings;
    if (!this.isFirst) state.run++;
    this.isFirst = false;

    const isAll = agents === null || agents.size === state.agents.size;
    if (!isAll) program.nameAgents(agents);
    if (most < offersPerRun) program.setMostGrants(most);
    program.flush();

    const grants = program.engine.cycle(state.run, isAll);
    takeGrants(state, grants, this.offers);
    if (most < offersPerRun) program.setMostGrants(offersPerRun === Infinity ? 0 : offersPerRun);

    this.isCut ||= grants >= offersPerRun;
    this.hadAllAgents ||= agents === null;
  }

  offeredAgents(): ReadonlySet<string> {
    const { offers, offered } = this;
    while (this.listedRows < offers.count) offered.add(offers.agentIds[this.listedRows++]!);
    return offered;
  }
}
