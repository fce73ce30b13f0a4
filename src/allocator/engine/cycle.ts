/**
 * One allocation cycle over the open candidates: stage 1 for unmet guarantees, stage 2 for all clients. Twin of
 * native/core/cycle.
 *
 * Skipping is exact: an agent is closed only when a visit would grant nothing, and every change that could create
 * demand opens it again or makes a client fresh (docs/internals/allocator/incremental.md).
 */
import { stageSalt } from '../../base/mix32.js';
import { Candidates } from './candidates.js';
import type { EngineCounters, EngineOptions } from './engine.js';
import { Matching } from './matching.js';
import { VisitOrder } from './visit-order.js';
import type { EngineTables } from './tables.js';
import type { Visit, VisitMaker } from './visit.js';

/** The candidates are narrowed after so many consecutive visits without a grant, then after twice as many. */
const VAIN_VISITS = 8;
/** Narrowing reads all agents, 32 at a time. It does not pay if fewer than one in so many are candidates. */
const WORTH_NARROWING = 64;

export class Cycle {
  /** Set when quota, consumption or headroom may have moved since the last cycle. */
  quotaMoved = true;
  /** Set when a client may now accept more than before on any agent. */
  relaxed = true;
  /** Maximum number of grants in a cycle; 0: unlimited. */
  mostGrants = 0;
  /** With more agents than this, cycles with a limit on grants use the permuted order; -1: never. */
  maxHashed = -1;
  private readonly visit: Visit;
  private readonly candidates: Candidates;
  private readonly order: VisitOrder;
  private readonly matching: Matching;
  /** Visited agents that are opened again after the cycle. */
  private readonly reopened: number[] = [];
  private hasReadDemands = false;
  private isMatched = false;

  constructor(
    private readonly tables: EngineTables,
    private readonly options: EngineOptions,
    private readonly counters: EngineCounters,
    makeVisit: VisitMaker,
  ) {
    this.visit = makeVisit(tables, options, counters);
    this.candidates = new Candidates(tables);
    this.order = new VisitOrder(tables.agents, this.candidates);
    this.matching = new Matching(tables, options, this.visit, this.candidates, this.order);
  }

  /** Runs the cycle numbered `run`; the grants are in the grant list afterwards. */
  start(run: number, allAgents: boolean): void {
    const { agents, grants, ready } = this.tables;
    this.counters.cycles++;
    grants.clear();
    this.visit.beginCycle();
    if (ready.allowsOverdraft) this.openCandidates(allAgents);
    this.reopen();
    this.refreshRelaxed(allAgents);
    this.candidates.beginCycle(allAgents);

    if (ready.isAny && this.candidates.atMost() > 0) this.runStages(run);

    // Unless `mostGrants` has ended the cycle, the agents that it skipped have nothing for any client.
    if (allAgents && !this.isFull()) {
      agents.closeAll();
      ready.clearFresh();
    }
    while (this.reopened.length > 0) agents.openAgent(this.reopened.pop()!);
    agents.named.clear();
    if (ready.allowsOverdraft) ready.allowOverdraft(false);
  }

  /** A closed agent has nothing for the clients with room, but may have something for those with an overdraft. */
  private openCandidates(allAgents: boolean): void {
    const { agents } = this.tables;
    if (allAgents) agents.openAll();
    else for (const agent of agents.named.members()) agents.openAgent(agent);
  }

  /** Opens agents for the changes since the last cycle. */
  private reopen(): void {
    const { agents, headroom, ready } = this.tables;
    if (this.quotaMoved) {
      headroom.begin();
      if (headroom.hasRelaxed()) {
        agents.openForSurplus();
        headroom.forgetHeld();
      }
      this.quotaMoved = false;
    }

    if (this.relaxed || !this.options.incremental) {
      agents.openAll();
      headroom.forgetHeld();
      ready.clearFresh();
      this.relaxed = false;
    }
  }

  /**
   * Makes the clients fresh whose roles were activated or consume less of their quota. Others can only get less. That
   * can wait until a cycle has a closed candidate.
   */
  private refreshRelaxed(allAgents: boolean): void {
    const { agents, ready, roles } = this.tables;
    if (roles.relaxed.length === 0) return;

    if (agents.hasSkipped()) {
      if (!allAgents && !this.isAnyNamedClosed()) return;
      for (const top of roles.relaxed) ready.makeFreshBelow(top);
    }
    roles.forgetRelaxed();
  }

  private isAnyNamedClosed(): boolean {
    const { named, openInStage1, stocked } = this.tables.agents;
    return named.members().some((agent) => stocked.has(agent) && !openInStage1.has(agent));
  }

  private runStages(run: number): void {
    const { headroom } = this.tables;
    headroom.begin();
    this.hasReadDemands = false;

    if (headroom.requiredAny) this.runStage(run, 1);
    this.runStage(run, 2);
    headroom.end();
    // Stage 2 may have met guarantees that `required` still counts, so check again.
    this.quotaMoved = headroom.heldBack > 0;
  }

  /** Precedes the first visit: in a full cluster, a new demand often finds no candidate. */
  private readDemands(): void {
    const { demands, ready } = this.tables;
    const { visit } = this;
    this.hasReadDemands = true;
    visit.isAllStated = this.options.incremental && ready.areAllStated();
    visit.contention.waiting.length = 0;

    let isFirst = true;
    ready.forEachStated((client) => {
      if (demands.isDivisible(client)) visit.contention.waiting.push(client);
      if (visit.isAllStated) demands.keepLeast(client, visit.leastNeeded, isFirst);
      isFirst = false;
    });
    this.isMatched = this.matching.applies();
  }

  private runStage(run: number, stage: number): void {
    const salt = stageSalt(this.options.seed, run, stage);
    if (this.isOver(stage) || !this.visit.beginStage(run, stage, salt)) return;

    let agent = this.firstAgent(stage, salt);
    if (agent < 0) return;
    if (!this.hasReadDemands) this.readDemands();

    if (this.isMatched) {
      const { grants } = this.tables;
      this.matching.run(stage, salt, agent, this.mostGrants > 0 ? this.mostGrants - grants.count : Infinity);
      for (const kept of this.matching.kept) this.reopened.push(kept);
      agent = this.isOver(stage) ? -1 : this.firstAgent(stage, salt);
    }
    this.visitAgents(agent, run, stage);
  }

  /** Starts the order of a stage. Returns its first candidate, or -1. */
  private firstAgent(stage: number, salt: number): number {
    this.candidates.beginStage(stage);
    this.order.start(salt, this.isPermuted());
    return this.order.next();
  }

  private visitAgents(first: number, run: number, stage: number): void {
    const { candidates, order } = this;
    let vainVisits = 0;
    let narrowAt = VAIN_VISITS;
    for (let agent = first; agent >= 0; agent = this.isOver(stage) ? -1 : order.next()) {
      if (this.isMatched && this.matching.kept.has(agent)) continue;

      vainVisits = this.visitAgent(agent, run, stage) ? 0 : vainVisits + 1;
      if (vainVisits < narrowAt || !this.options.incremental) continue;

      if (candidates.atMost() * WORTH_NARROWING > this.tables.agents.all.size) candidates.narrow();
      narrowAt *= 2;
    }
  }

  /** Visits an agent, and closes it for the stage. Returns whether there was a grant. */
  private visitAgent(agent: number, run: number, stage: number): boolean {
    const { agents, grants } = this.tables;
    const before = grants.count;
    this.visit.visit(agent, !this.candidates.open.has(agent));

    if (agents.stocked.has(agent)) {
      if (stage === 1) agents.openInStage1.delete(agent);
      else agents.closeAgent(agent);
      if (this.mayInterest(agent, run)) this.reopened.push(agent);
    }
    return grants.count > before;
  }

  private isPermuted(): boolean {
    const { agents, demands, roles } = this.tables;
    const isLimited = this.mostGrants > 0 || roles.boundedCount > 0 || demands.count > 0;
    return isLimited && this.maxHashed >= 0 && agents.all.size > this.maxHashed;
  }

  private isOver(stage: number): boolean {
    return !this.tables.ready.isAny || this.isFull() || (stage === 1 && !this.tables.headroom.requiredAny);
  }

  private isFull(): boolean {
    return this.mostGrants > 0 && this.tables.grants.count >= this.mostGrants;
  }

  /** Whether the next visit of a visited agent may grant something, even if nothing opens it. */
  private mayInterest(agent: number, run: number): boolean {
    const { agents, roles, headroom } = this.tables;
    if (agents.grantedRun[agent] === run) return true;
    return agents.indivisible[agent] === 1 && (roles.limitedCount > 0 || headroom.requiredAny);
  }
}
