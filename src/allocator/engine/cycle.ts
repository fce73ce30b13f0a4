/**
 * One allocation cycle over the open candidates: stage 1 for unmet guarantees, stage 2 for all clients. Twin of
 * native/core/cycle.
 *
 * Skipping is exact: an agent is closed only when a complete visit granted nothing, and every change that could create
 * demand opens it again (docs/internals/allocator.md, section 13). With no open agents a cycle does nothing.
 */
import { stageSalt } from '../../base/mix32.js';
import type { EngineCounters, EngineOptions } from './engine.js';
import { NodeState } from './opcodes.js';
import { VisitOrder } from './visit-order.js';
import type { EngineTables, Visit, VisitMaker } from './visit.js';

export class Cycle {
  /** Set when quota, consumption or headroom may have moved since the last cycle. */
  quotaMoved = true;
  /** Set when a client may now accept more than before on any agent. */
  relaxed = true;
  /** Maximum number of grants in a cycle; 0: unlimited. */
  mostGrants = 0;
  private readonly visit: Visit;
  private readonly order = new VisitOrder();
  private readonly candidates: number[] = [];
  /** Agents that are visited only for fresh clients, and those of them that must be opened. */
  private readonly closed: number[] = [];
  private readonly reopened: number[] = [];
  private readonly least: Float64Array;

  constructor(
    private readonly tables: EngineTables,
    private readonly options: EngineOptions,
    private readonly counters: EngineCounters,
    makeVisit: VisitMaker,
  ) {
    this.visit = makeVisit(tables, options, counters);
    this.least = new Float64Array(options.kinds);
  }

  /** Runs the cycle numbered `run`; the grants are in the grant list afterwards. */
  start(run: number, allAgents: boolean): void {
    const { agents, demands, grants } = this.tables;
    this.counters.cycles++;
    grants.clear();
    this.reopen();
    this.findClosed(allAgents);

    const list = allAgents ? agents.open : agents.named;
    this.visit.wanting = list.length + this.closed.length > 0 ? this.countWanting() : 0;
    // Without a client that can get a grant, the open agents are not visited.
    const isComplete = allAgents && (this.visit.wanting > 0 || list.length === 0);
    if (this.visit.wanting > 0) this.gather(list);
    else this.candidates.length = 0;
    agents.clearNamed();

    if (this.candidates.length + this.closed.length > 0) this.runStages(run);
    if (isComplete) demands.fresh.clear();
  }

  /** Opens agents, or makes clients fresh, for the changes since the last cycle. */
  private reopen(): void {
    const { agents, demands, ledger, roles } = this.tables;
    if (this.quotaMoved) {
      ledger.begin();
      if (ledger.hasRelaxed()) {
        agents.openForSurplus();
        ledger.forgetHeld();
      }
      this.quotaMoved = false;
    }

    if (this.relaxed || !this.options.incremental) {
      agents.openAll();
      ledger.forgetHeld();
      demands.fresh.clear();
      this.relaxed = false;
    } else if (roles.isAnyRelaxed && agents.hasSkipped()) {
      this.refreshRelaxed();
    }
    roles.forgetRelaxed();
  }

  /** Makes the clients fresh whose roles consume less of their quota. Others can only get less. */
  private refreshRelaxed(): void {
    const { demands, forest, roles } = this.tables;
    for (let role = 0; role < roles.capacity; role++) {
      const root = roles.frameworkRoot[role]!;
      if (!roles.roleExists(role) || roles.relaxed[roles.topRole[role]!] === 0 || !forest.isRoot(root)) continue;

      const children = forest.children(root);
      const count = forest.childCount(root);
      for (let i = 0; i < count; i++) {
        const client = roles.clientAt(children[i]!);
        if (client >= 0) demands.fresh.add(client);
      }
    }
  }

  /** Finds the closed agents on which a fresh client may get something. */
  private findClosed(allAgents: boolean): void {
    const { agents, demands, forest, roles } = this.tables;
    let waiting = 0;
    for (const client of demands.fresh) {
      const isActive = forest.state[roles.clientNode[client]!] === NodeState.ACTIVE;
      if (!isActive || !demands.isWaiting(client)) demands.fresh.delete(client);
      else demands.keepLeast(client, this.least, waiting++ === 0);
    }

    this.visit.newWaiting = waiting;
    this.closed.length = 0;
    if (waiting > 0) agents.closedWith(this.least, allAgents, this.closed);
  }

  private runStages(run: number): void {
    const { ledger } = this.tables;
    ledger.begin();
    if (ledger.requiredAny) this.runStage(run, 1);
    this.runStage(run, 2);
    ledger.end();
    // Stage 2 may have met guarantees that `required` still counts, so check again.
    this.quotaMoved = ledger.heldBack > 0;
    this.close(run);
  }

  /** The number of clients that can be offered something. At 0 all agents stay open. */
  private countWanting(): number {
    const { forest, roles, demands } = this.tables;
    const { visit } = this;
    const { waitingOf } = visit;
    let wanting = 0;
    let isFirst = true;
    visit.isAllStated = demands.count > 0 && this.options.incremental;
    waitingOf.length = 0;
    for (let role = 0; role < roles.capacity; role++) {
      if (demands.count > 0) waitingOf.push(0);
      const root = roles.frameworkRoot[role]!;
      if (!roles.roleExists(role) || !forest.isRoot(root)) continue;
      const children = forest.children(root);
      const count = forest.childCount(root);
      // Without limits on grants, only whether there is a client matters.
      if (count > 0 && roles.boundedCount === 0 && demands.count === 0) return Infinity;
      for (let i = 0; i < count; i++) {
        const client = roles.clientAt(children[i]!);
        if (client < 0 || !demands.isWaiting(client)) continue;
        if (demands.count > 0) waitingOf[role]!++;
        if (roles.clientRoom[client] !== 0) wanting++;
        if (!demands.states(client)) visit.isAllStated = false;
        if (visit.isAllStated) demands.keepLeast(client, visit.leastNeeded, isFirst);
        isFirst = false;
      }
    }
    return wanting;
  }

  /** Collects the agents to visit. Closes those that cannot be offered; the next change opens them again. */
  private gather(list: readonly number[]): void {
    const { agents } = this.tables;
    this.candidates.length = 0;
    for (const agent of list) {
      if (!agents.isOpen(agent)) continue;
      const offerable = agents.exists(agent) && agents.offerable[agent] === 1;
      if (offerable && agents.hasAnything(agent)) this.candidates.push(agent);
      else agents.closeAgent(agent);
    }
    if (this.candidates.length === 0) agents.compactOpen();
  }

  private runStage(run: number, stage: number): void {
    const { agents, ledger } = this.tables;
    const { order, visit } = this;
    const salt = stageSalt(this.options.seed, run, stage);
    if (!visit.beginStage(run, stage, salt)) return;

    order.start(this.candidates, this.closed, agents, salt);
    let open = this.candidates.length;
    for (let agent = order.next(); agent >= 0; agent = order.next()) {
      if (stage === 1 && !ledger.requiredAny) return;
      if (visit.wanting === 0 || this.isFull()) {
        this.keepOpen(run, agent);
        return;
      }
      if (agents.isOpen(agent)) {
        open--;
        visit.visit(agent, stage === 1 && agents.isOpenForSurplus(agent));
      } else if (visit.newWaiting > 0) {
        visit.visit(agent, true);
        if (this.mayInterest(agent, run)) this.reopened.push(agent);
      } else if (open === 0) {
        return;
      }
    }
  }

  private isFull(): boolean {
    return this.mostGrants > 0 && this.tables.grants.count >= this.mostGrants;
  }

  /** Whether no client waits for anything. Then every agent can be closed: later demand is new. */
  private isAllMet(): boolean {
    return this.visit.wanting === 0 && this.tables.roles.boundedCount === 0;
  }

  /** The cycle ends early: the agents from `first` on stay open. */
  private keepOpen(run: number, first: number): void {
    if (this.isAllMet()) return;
    const { agents } = this.tables;
    for (let agent = first; agent >= 0; agent = this.order.next()) {
      agents.grantedRun[agent] = run;
      agents.openAgent(agent);
    }
  }

  /** Whether the next visit of a visited agent may grant something, even if nothing opens it. */
  private mayInterest(agent: number, run: number): boolean {
    const { agents, roles, ledger } = this.tables;
    if (agents.grantedRun[agent] === run) return true;
    return agents.indivisible[agent] === 1 && (roles.limitedCount > 0 || ledger.requiredAny);
  }

  /** Closes the visited agents without a grant. Those that were not fully visited stay open. */
  private close(run: number): void {
    const { agents } = this.tables;
    const isAllMet = this.isAllMet();
    for (const agent of this.candidates) {
      if (isAllMet || !agents.hasAnything(agent) || !this.mayInterest(agent, run)) agents.closeAgent(agent);
      else agents.openAgent(agent);
    }
    agents.compactOpen();
    if (!isAllMet) for (const agent of this.reopened) agents.openAgent(agent);
    this.reopened.length = 0;
  }
}
