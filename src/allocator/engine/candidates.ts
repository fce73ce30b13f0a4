/**
 * The agents that a stage has yet to visit: open ones, and closed ones while a fresh client may get something on them.
 * Twin of native/core/candidates. It tests single agents, so a stage that ends early never lists them all.
 *
 * Invariant: no agent becomes a candidate during a stage.
 */
import type { AgentSet } from './agent-set.js';
import { NodeState } from './opcodes.js';
import { Reach } from './reach.js';
import type { EngineTables, Visit } from './visit.js';

/** Reading one amount of all agents takes about as long as testing one in so many agents. */
const SCAN_GAIN = 16;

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

  constructor(
    private readonly tables: EngineTables,
    private readonly visit: Visit,
  ) {
    this.open = tables.agents.open;
    this.least = new Float64Array(tables.roles.kinds);
    this.reachOfAll = new Reach(tables);
    this.reachOfFresh = new Reach(tables);
  }

  /** Until `beginStage`, the candidates are those of stage 2, which include those of stage 1. */
  beginCycle(allAgents: boolean): void {
    this.allAgents = allAgents;
    this.countFresh();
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
    if (this.visit.newWaiting === 0 || !agents.stocked.has(agent)) return false;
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
    const { demands, roles } = this.tables;
    const { reachOfAll, reachOfFresh, stage } = this;
    this.countFresh();
    reachOfFresh.clear();
    for (const client of demands.fresh) reachOfFresh.addClient(client, stage);
    if (this.open.size === 0) return;

    reachOfAll.clear();
    for (let client = 0; client < roles.clientCapacity && !reachOfAll.isEverywhere; client++) {
      if (this.isWanting(client)) reachOfAll.addClient(client, stage);
    }
  }

  /** A client that can get no grant stops being fresh; it becomes so again when it can. */
  private countFresh(): void {
    const { demands } = this.tables;
    let waiting = 0;
    for (const client of demands.fresh) {
      if (this.isWanting(client)) demands.keepLeast(client, this.least, waiting++ === 0);
      else demands.fresh.delete(client);
    }
    this.visit.newWaiting = waiting;
  }

  private isWanting(client: number): boolean {
    const { demands, forest, roles } = this.tables;
    const node = roles.clientNode[client]!;
    if (!roles.clientExists(client) || node < 0 || forest.state[node] !== NodeState.ACTIVE) return false;
    return roles.hasRoom(client) && demands.isWaiting(client);
  }

  private closedAtMost(): number {
    if (this.visit.newWaiting === 0) return 0;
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
