/**
 * The ledger: moves resources between an agent and its clients. Twin of native/core/ledger.
 *
 * Each public method keeps these invariants:
 *
 * 1. What is free on an agent is its total minus all its holdings. Shared lots stay free while they are held.
 * 2. The agent table offers all that is free, except what the caller withholds.
 * 3. Sorters and quota count each holding of a client. No holding is empty, and its client exists.
 * 4. An agent is overcommitted if its total does not contain all its holdings, for example after the agent has shrunk.
 */
import { AgentSet } from './agent-set.js';
import type { AgentTable } from './agent-table.js';
import { grown } from './grown.js';
import { type HoldingTable, UNCLAIMED } from './holdings.js';
import { LotFlag } from './opcodes.js';
import { lotEnd } from './packed-lots.js';
import type { ReturnList } from './return-list.js';
import type { RoleTable } from './role-table.js';
import type { SharedHolds } from './shared-holds.js';
import type { SorterForest } from './sorter-forest.js';
import { EMPTY, type ValueStore } from './values.js';

/** `wanted` is what the caller wants to withhold on an agent. `kept` is the part of that which is free. */
interface Withheld {
  readonly wanted: number;
  kept: number;
}

interface LedgerTables {
  readonly agents: AgentTable;
  readonly forest: SorterForest;
  readonly holdings: HoldingTable;
  readonly holds: SharedHolds;
  readonly roles: RoleTable;
  readonly values: ValueStore;
}

export class Ledger {
  readonly overcommitted = new AgentSet();
  private totals = new Int32Array(0);
  private readonly withheld = new Map<number, Withheld>();
  /** The overcommitted agents on which resources were released. Empty between calls. */
  private readonly uncounted: number[] = [];
  /** Scratch vectors for `count`: the scalars of a value, and the part of them that counts for quota. */
  private readonly amounts: Float64Array;
  private readonly governed: Float64Array;

  constructor(private readonly tables: LedgerTables) {
    this.amounts = new Float64Array(tables.roles.kinds);
    this.governed = new Float64Array(tables.roles.kinds);
  }

  /** Makes room for every agent id that the agent table has room for. */
  reserve(): void {
    const { agents, holdings } = this.tables;
    holdings.reserve(agents.capacity);
    if (agents.capacity > this.totals.length) this.totals = grown(Int32Array, this.totals, agents.capacity);
  }

  /** Drops the total and the holdings of an agent. */
  removeAgent(agent: number): void {
    const { holdings } = this.tables;
    for (let place = holdings.count(agent) - 1; place >= 0; place--) {
      const client = holdings.client(agent, place);
      if (client !== UNCLAIMED) this.count(client, agent, holdings.value(agent, place), -1, 0);
      holdings.remove(agent, place);
    }

    this.withhold(agent, EMPTY);
    this.setTotal(agent, EMPTY);
  }

  setTotal(agent: number, total: number): void {
    const { values } = this.tables;
    values.keep(total);
    values.drop(this.totals[agent]!);
    this.totals[agent] = total;
    this.recount(agent);
  }

  /** Adds a holding of a framework that is not a client yet. */
  addUnclaimed(agent: number, value: number): void {
    if (value !== EMPTY) this.tables.holdings.add(agent, UNCLAIMED, value);
    this.recount(agent);
  }

  /** Frees the holdings of unknown frameworks. */
  dropUnclaimed(agent: number): void {
    const { holdings } = this.tables;
    for (let place = holdings.find(agent, UNCLAIMED); place >= 0; place = holdings.find(agent, UNCLAIMED)) {
      holdings.remove(agent, place);
    }
    this.recount(agent);
  }

  /** Sets the resources that cycles must not offer on an agent. */
  withhold(agent: number, wanted: number): void {
    const { values } = this.tables;
    const free = this.free(agent);
    const before = this.withheld.get(agent);
    values.drop(before?.wanted ?? EMPTY);
    values.drop(before?.kept ?? EMPTY);

    if (wanted === EMPTY) this.withheld.delete(agent);
    else this.withheld.set(agent, { wanted: values.keep(wanted), kept: EMPTY });
    this.setFree(agent, free);
  }

  /** Returns all free resources of an agent, including withheld ones. The caller gets a reference to the value. */
  free(agent: number): number {
    const { agents, values } = this.tables;
    return values.plus(agents.available(agent), this.withheldOn(agent)?.kept ?? EMPTY);
  }

  /** Moves the resources of a grant from the agent to the client. REQUIRES: the agent offers the value. */
  grant(client: number, agent: number, granted: number): void {
    const { agents, holdings, values } = this.tables;
    holdings.add(agent, client, granted);

    const flags = this.count(client, agent, granted, 1, 1);
    const taken = (flags & LotFlag.SHARED) === 0 ? values.keep(granted) : values.nonShared(granted);
    agents.shrink(agent, values.minus(agents.available(agent), taken));
    values.drop(taken);
  }

  /** Like `grant`, for all resources that the agent offers. REQUIRES: the agent offers no shared lots. */
  grantAll(client: number, agent: number): void {
    const { agents, holdings } = this.tables;
    holdings.add(agent, client, agents.available(agent));
    this.count(client, agent, agents.available(agent), 1, 1);
    agents.takeAll(agent);
  }

  /** Gives resources to a client outside of a cycle. The sorters count them as `grants` grants. */
  hold(client: number, agent: number, value: number, grants: number): void {
    if (value === EMPTY) return;

    this.tables.holdings.add(agent, client, value);
    this.count(client, agent, value, 1, grants);
    this.setFree(agent, this.without(agent, this.free(agent), value));
  }

  /** The number of returns before the first one that its client would no longer hold. Changes nothing. */
  countHeld(returns: ReturnList): number {
    const held = this.subtractAll(returns);
    this.restore(returns, held);
    return held;
  }

  /**
   * Frees the unused parts of all returns, or of none if one is not held. The result is that of `countHeld`. The first
   * pass changes only the holdings, so it is easy to undo. The second one cannot fail, and calls `onFreed` with the
   * position of each return.
   */
  release(returns: ReturnList, onFreed: (at: number) => void): number {
    const held = this.subtractAll(returns);
    if (held < returns.count) {
      this.restore(returns, held);
      return held;
    }

    const { client, agent, unused, heldBefore, wasPending } = returns;
    for (let at = 0; at < held; at++) {
      if (wasPending[at] === 0) this.removeIfEmpty(client[at]!, agent[at]!);
      if (unused[at] !== EMPTY) this.freeSubtracted(client[at]!, agent[at]!, unused[at]!);
      onFreed(at);
      this.tables.values.drop(heldBefore[at]!);
    }
    this.recountReleased();
    return held;
  }

  /** Frees all that a client holds on an agent. Returns false if the client holds nothing there. */
  releaseHolding(client: number, agent: number): boolean {
    const { holdings, values } = this.tables;
    const place = holdings.find(agent, client);
    if (place < 0) return false;

    const held = values.keep(holdings.value(agent, place));
    holdings.remove(agent, place);
    this.freeSubtracted(client, agent, held);
    this.recountReleased();
    values.drop(held);
    return true;
  }

  /** Subtracts the returns from their holdings, up to the first one that is not held. The result is their number. */
  private subtractAll(returns: ReturnList): number {
    let held = 0;
    while (held < returns.count && this.subtract(returns, held)) held++;
    return held;
  }

  /**
   * Subtracts a return from the client's holding, and moves the old holding to `heldBefore`. Returns false if the
   * client does not hold the returned resources.
   */
  private subtract(returns: ReturnList, at: number): boolean {
    const { holdings, values } = this.tables;
    const agent = returns.agent[at]!;
    const unused = returns.unused[at]!;
    const pending = holdings.pending(agent, returns.client[at]!);
    const isPending = pending !== EMPTY && unused === returns.offered[at] && values.isSame(pending, unused);
    returns.wasPending[at] = isPending ? 1 : 0;
    if (isPending) {
      returns.heldBefore[at] = returns.unused[at] = holdings.takePending(agent);
      return true;
    }

    const place = holdings.find(agent, returns.client[at]!);
    if (place < 0) return false;

    const held = holdings.value(agent, place);
    if (values.isSame(held, unused) && unused === returns.offered[at]) {
      // Release the holding's own value instead of the equal staged one, because other agents and filters may share it.
      returns.unused[at] = held;
    } else if (!values.contains(held, returns.offered[at]!)) {
      return false;
    }

    returns.heldBefore[at] = held;
    holdings.setValue(agent, place, values.minus(held, returns.unused[at]!));
    return true;
  }

  /** Undoes `subtract` for the first `count` returns, starting with the last one. */
  private restore(returns: ReturnList, count: number): void {
    const { holdings, values } = this.tables;
    for (let at = count - 1; at >= 0; at--) {
      const agent = returns.agent[at]!;
      if (returns.wasPending[at] === 1) {
        holdings.add(agent, returns.client[at]!, returns.heldBefore[at]!);
        values.drop(returns.heldBefore[at]!);
        continue;
      }

      const place = holdings.find(agent, returns.client[at]!);
      values.drop(holdings.value(agent, place));
      holdings.setValue(agent, place, returns.heldBefore[at]!);
    }
  }

  private removeIfEmpty(client: number, agent: number): void {
    const { holdings } = this.tables;
    const place = holdings.find(agent, client);
    if (place >= 0 && holdings.value(agent, place) === EMPTY) holdings.remove(agent, place);
  }

  /** Frees resources that were subtracted from a client's holding. */
  private freeSubtracted(client: number, agent: number, released: number): void {
    const { values } = this.tables;
    const flags = this.count(client, agent, released, -1, 0);
    if (this.overcommitted.has(agent)) return void this.uncounted.push(agent);

    const freed = (flags & LotFlag.SHARED) === 0 ? values.keep(released) : values.nonShared(released);
    const before = this.free(agent);
    this.setFree(agent, values.plus(before, freed));
    values.drop(before);
    values.drop(freed);
  }

  /**
   * Recomputes the free resources of the overcommitted agents that had a release. The released resources cannot simply
   * be added, because such an agent may no longer have them. This comes last, or later returns would be freed twice.
   */
  private recountReleased(): void {
    while (this.uncounted.length > 0) this.recount(this.uncounted.pop()!);
  }

  /** Computes what is free from the total and the holdings. */
  private recount(agent: number): void {
    const { holdings, values } = this.tables;
    let free = values.keep(this.totals[agent]!);
    this.overcommitted.delete(agent);

    // Subtract one holding at a time. In a sum of several holdings, a port that is held twice would count only once.
    for (let place = 0; place < holdings.count(agent); place++) {
      free = this.without(agent, free, holdings.value(agent, place));
    }
    this.setFree(agent, free);
  }

  /**
   * Adds a value to the client's allocation in the sorters and in quota, or subtracts it if `sign` is -1. Returns the
   * union of the flags of the value's lots.
   */
  private count(client: number, agent: number, value: number, sign: number, grants: number): number {
    const { agents, forest, roles } = this.tables;
    const flags = agents.sum(agent, value, sign, this.amounts, this.governed);
    const role = roles.clientRole[client]!;
    forest.allocate(roles.clientNode[client]!, this.amounts, 0, grants);
    forest.allocate(roles.roleNode[role]!, this.amounts, 0, grants);
    roles.consume(role, this.governed, 0);

    if ((flags & LotFlag.SHARED) !== 0) this.countShared(client, agent, value, sign);
    return flags;
  }

  /**
   * Adds the copies of a value's shared lots to the sorter nodes of a client and its role, or removes them if `sign` is
   * -1.
   */
  private countShared(client: number, agent: number, value: number, sign: number): void {
    const { holds, roles, values } = this.tables;
    const { cells } = values;
    for (let lot = values.begin(value), end = values.end(value); lot < end; lot = lotEnd(cells, lot)) {
      const { identity, kind, flags, unit } = values.descriptors.list[cells[lot]!]!;
      if ((flags & LotFlag.SHARED) === 0) continue;

      const copies = sign * cells[lot + 1]!;
      holds.change(roles.clientNode[client]!, agent, identity, kind, unit, copies);
      holds.change(roles.roleNode[roles.clientRole[client]!]!, agent, identity, kind, unit, copies);
    }
  }

  /**
   * Returns `free` minus `held`, and marks the agent as overcommitted if `free` does not contain `held`. Shared lots
   * are not subtracted. Takes over the caller's reference to `free`.
   */
  private without(agent: number, free: number, held: number): number {
    const { values } = this.tables;
    const taken = values.nonShared(held);
    if (!values.contains(free, taken)) this.overcommitted.add(agent);

    const rest = values.minus(free, taken);
    values.drop(taken);
    values.drop(free);
    return rest;
  }

  /**
   * Sets the agent's free resources, and offers those that are not withheld. Takes over the caller's reference to
   * `free`.
   */
  private setFree(agent: number, free: number): void {
    const { agents, values } = this.tables;
    const withheld = this.withheldOn(agent);
    if (withheld === undefined) return agents.setAvailable(agent, free);

    const offered = values.minus(free, withheld.wanted);
    values.drop(withheld.kept);
    withheld.kept = values.minus(free, offered);
    values.drop(free);
    agents.setAvailable(agent, offered);
  }

  private withheldOn(agent: number): Withheld | undefined {
    return this.withheld.size === 0 ? undefined : this.withheld.get(agent);
  }
}
