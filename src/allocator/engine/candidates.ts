/**
 * The candidates of a stage: the agents that it has yet to visit. Twin of native/core/candidates.
 *
 * These are the open agents, and the closed agents on which a fresh client may get a grant. Single agents can be
 * tested, so a stage that ends early never has to list all candidates.
 *
 * Invariant: no agent becomes a candidate during a stage.
 */
import type { AgentSet } from './agent-set.js';
import { Reach } from './reach.js';
import type { EngineTables } from './tables.js';

/** Scanning one kind's amounts on all agents is about this many times faster than testing each agent. */
const SCAN_GAIN = 16;

/**
 * With at most this many open agents, the reach of all clients is not computed. That would cost as much as a visit that
 * tries every client.
 */
const FEW_OPEN = 2;

export class Candidates {
  /** The result of `list`. */
  listed = new Int32Array(0);
  /** The agents that are open in this stage. */
  open: AgentSet;
  private allAgents = true;
  private stage = 2;
  /** For each kind, the smallest amount that any task of the fresh clients needs. */
  private readonly least: Float64Array;
  private readonly reachOfAll: Reach;
  private readonly reachOfFresh: Reach;

  constructor(private readonly tables: EngineTables) {
    this.open = tables.agents.open;
    this.least = new Float64Array(tables.roles.kinds);
    this.reachOfAll = new Reach(tables);
    this.reachOfFresh = new Reach(tables);
  }

  /**
   * Starts a cycle. Until `beginStage` is called, the candidates are those of stage 2, which include those of stage 1.
   */
  beginCycle(allAgents: boolean): void {
    this.allAgents = allAgents;
    this.findLeast();
    this.beginStage(2);
  }

  beginStage(stage: number): void {
    const { agents } = this.tables;
    this.stage = stage;
    this.open = stage === 1 ? agents.openInStage1 : agents.open;
    this.reachOfAll.isEverywhere = true;
    this.reachOfFresh.isEverywhere = true;
  }

  has(agent: number): boolean {
    if (!this.allAgents && !this.tables.agents.named.has(agent)) return false;
    if (this.open.has(agent)) return this.reachOfAll.has(agent);

    const { agents } = this.tables;
    if (this.tables.ready.fresh.length === 0 || !agents.stocked.has(agent)) return false;
    return this.reachOfFresh.has(agent) && agents.hasAtLeast(agent, this.least);
  }

  /** An upper bound on the number of candidates. */
  atMost(): number {
    return this.smallest(this.open, this.reachOfAll).size + this.closedAtMost();
  }

  /** Writes the candidates into `listed`, and returns their number. */
  list(): number {
    const { agents } = this.tables;
    if (this.listed.length < 2 * agents.capacity) this.listed = new Int32Array(2 * agents.capacity);

    const openEnd = this.smallest(this.open, this.reachOfAll).writeTo(this.listed, 0);
    const count = this.allAgents && this.reachOfAll.isEverywhere ? openEnd : this.keep(0, openEnd, true);
    if (this.closedAtMost() === 0) return count;

    const source = this.smallest(agents.stocked, this.reachOfFresh);
    const kind = source.size * SCAN_GAIN > agents.all.size ? agents.scarcestKind(this.least) : -1;
    if (kind < 0) return this.keep(count, source.writeTo(this.listed, count), false);
    return this.keep(count, agents.findWith(kind, this.least[kind]!, this.listed, count), false);
  }

  /** Removes the candidates on which quota or constraints rule out a grant for every client that still waits. */
  narrow(): void {
    const { ready } = this.tables;
    const { reachOfAll, reachOfFresh, stage } = this;
    this.findLeast();
    reachOfFresh.clear();
    for (const client of ready.fresh) {
      ready.checks++;
      reachOfFresh.addClient(client, stage);
      if (reachOfFresh.isEverywhere) break;
    }
    if (this.open.size <= FEW_OPEN) return;

    reachOfAll.clear();
    ready.forEachWhile((client) => {
      reachOfAll.addClient(client, stage);
      return !reachOfAll.isEverywhere;
    });
  }

  private findLeast(): void {
    const { demands, ready } = this.tables;
    const { fresh } = ready;
    for (let i = 0; i < fresh.length; i++) {
      ready.checks++;
      demands.keepLeast(fresh[i]!, this.least, i === 0);
      if (!demands.states(fresh[i]!)) return;
    }
  }

  private closedAtMost(): number {
    if (this.tables.ready.fresh.length === 0) return 0;
    const { stocked } = this.tables.agents;
    return Math.min(stocked.size - this.open.size, this.smallest(stocked, this.reachOfFresh).size);
  }

  /**
   * Returns the smallest of the sets that a candidate must be in: `set`, the agents in `reach`, and the named agents.
   */
  private smallest(set: AgentSet, reach: Reach): AgentSet {
    const { named } = this.tables.agents;
    const smaller = !this.allAgents && named.size < set.size ? named : set;
    return !reach.isEverywhere && reach.agents.size < smaller.size ? reach.agents : smaller;
  }

  /**
   * Filters the part of the list from `start` to `end`. It keeps the open candidates if `areOpen` is true, and the
   * closed candidates otherwise. Returns the new end of that part.
   */
  private keep(start: number, end: number, areOpen: boolean): number {
    const { listed, open } = this;
    let count = start;
    for (let at = start; at < end; at++) {
      const agent = listed[at]!;
      if (open.has(agent) === areOpen && this.has(agent)) listed[count++] = agent;
    }
    return count;
  }
}
