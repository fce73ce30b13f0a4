/**
 * The agents that a stage has yet to visit: open ones, and closed ones while a fresh client may get something on them.
 * Twin of native/core/candidates. It tests single agents, so a stage that ends early never lists them all.
 *
 * Invariant: no agent becomes a candidate during a stage.
 */
import type { AgentSet } from './agent-set.js';
import { Reach } from './reach.js';
import type { EngineTables } from './tables.js';

/** Reading one amount of all agents takes about as long as testing one in so many agents. */
const SCAN_GAIN = 16;

/** The reach of all clients costs as much as a visit that asks them all. It does not pay for so few open agents. */
const FEW_OPEN = 2;

export class Candidates {
  /** The result of `list`. */
  listed = new Int32Array(0);
  /** The agents that are open in this stage. */
  open: AgentSet;
  private allAgents = true;
  private stage = 2;
  /** What each task of the fresh clients needs at least. */
  private readonly least: Float64Array;
  private readonly reachOfAll: Reach;
  private readonly reachOfFresh: Reach;

  constructor(private readonly tables: EngineTables) {
    this.open = tables.agents.open;
    this.least = new Float64Array(tables.roles.kinds);
    this.reachOfAll = new Reach(tables);
    this.reachOfFresh = new Reach(tables);
  }

  /** Until `beginStage`, the candidates are those of stage 2, which include those of stage 1. */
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

  /** An upper bound of their number. */
  atMost(): number {
    return this.smallest(this.open, this.reachOfAll).size + this.closedAtMost();
  }

  /** Fills `listed`, and returns their number. */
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

  /** Drops the agents that are out of the reach of the clients that still wait. */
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

  /** The smallest of the sets that a candidate must be in: this one, the reach, and the named agents. */
  private smallest(set: AgentSet, reach: Reach): AgentSet {
    const { named } = this.tables.agents;
    const smaller = !this.allAgents && named.size < set.size ? named : set;
    return !reach.isEverywhere && reach.agents.size < smaller.size ? reach.agents : smaller;
  }

  /** Keeps the open, or the closed, candidates in a part of the list; returns its new end. */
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
