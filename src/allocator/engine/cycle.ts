/**
 * Runs one allocation cycle over the candidate agents. Stage 1 serves unmet guarantees, and stage 2 serves all clients.
 * Twin of native/core/cycle.
 *
 * Skipping closed agents never changes the result. An agent is closed only when a visit would grant nothing, and every
 * change that could allow a grant either opens the agent again or makes a client fresh
 * (docs/internals/allocator/incremental.md).
 */
import { stageSalt } from '../../base/mix32.js';
import { Candidates } from './candidates.js';
import type { EngineCounters, EngineOptions } from './engine.js';
import { Matching } from './matching.js';
import { VisitOrder } from './visit-order.js';
import type { EngineTables } from './tables.js';
import type { Visit, VisitMaker } from './visit.js';

/** The candidates are narrowed after this many consecutive visits without a grant. The number then doubles. */
const VAIN_VISITS = 8;
/**
 * The candidates are narrowed only if more than one agent in this many is a candidate, because narrowing reads all
 * agents, 32 at a time.
 */
const WORTH_NARROWING = 64;

export class Cycle {
  /** Set when quota, consumption or headroom may have changed since the last cycle. */
  quotaMoved = true;
  /** Set when a change may let any client accept more on any agent. The next cycle then opens all agents. */
  relaxed = true;
  /** The maximum number of grants in a cycle; 0 means no limit. */
  mostGrants = 0;
  /**
   * With more agents than this, a cycle uses the permuted order if grants are limited or a client states its demand. -1
   * means that the hashed order is always used.
   */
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

    // After a cycle over all agents, the skipped agents have nothing for any client either, so all agents are closed.
    // That does not hold if `mostGrants` has cut the cycle short.
    if (allAgents && !this.isFull()) {
      agents.closeAll();
      ready.clearFresh();
    }
    while (this.reopened.length > 0) agents.openAgent(this.reopened.pop()!);
    agents.named.clear();
    if (ready.allowsOverdraft) ready.allowOverdraft(false);
  }

  /**
   * Opens all agents that this cycle may visit. A closed agent has nothing for the clients within their grant limit,
   * but may have something for a client that uses its overdraft.
   */
  private openCandidates(allAgents: boolean): void {
    const { agents } = this.tables;
    if (allAgents) agents.openAll();
    else for (const agent of agents.named.members()) agents.openAgent(agent);
  }

  /** Opens the agents on which changes since the last cycle may allow a grant. */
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
   * Makes a client fresh if its role was activated or consumes less of its quota; the clients of other roles can only
   * get less than before. This is put off until a cycle has a closed agent to consider.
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
    // Stage 2 may have met guarantees that `required` still counts. So if headroom has reduced an offer, the next cycle
    // must compute the headroom again.
    this.quotaMoved = headroom.heldBack > 0;
  }

  /**
   * Collects the stated demand of the ready clients. This is put off until the first visit, because in a full cluster a
   * cycle often has no candidate to visit.
   */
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

  /** Starts the order in which a stage visits agents. Returns the first candidate, or -1 if there is none. */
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

  /** Whether another visit of an agent that was just visited may grant something, even if nothing else changes. */
  private mayInterest(agent: number, run: number): boolean {
    const { agents, roles, headroom } = this.tables;
    if (agents.grantedRun[agent] === run) return true;
    return agents.indivisible[agent] === 1 && (roles.limitedCount > 0 || headroom.requiredAny);
  }
}
