/**
 * An index of the ready clients, so that a cycle need not read the other clients. Twin of native/core/ready_clients.
 *
 * A client is ready if it is active, its demand is not met, and its grant limit (its room) or its overdraft allows a
 * grant. A sorter node is ready if it leads to a ready client.
 *
 * Invariants, which operations and grants keep by calling `updateClient` and `updateNode`:
 *   - a ready node is in its parent's order after a refresh;
 *   - a fresh client is ready, and has not reached its grant limit.
 */
import type { DemandTable } from './demand.js';
import { Groups, NO_GROUP } from './groups.js';
import { grown } from './grown.js';
import { NodeState } from './opcodes.js';
import type { RoleTable } from './role-table.js';
import type { SorterForest } from './sorter-forest.js';

/**
 * The level of a client or node says when it is ready: in every cycle, only in cycles that allow overdrafts, or never.
 */
const WITH_ROOM = 0;
const WITH_OVERDRAFT = 1;
const NOT_READY = 2;

/** The keys by which clients are grouped: whether they state their demand. */
const UNSTATED = 0;
const STATED = 1;

/** The only group of `freshClients`. */
const FRESH = 0;

/** The group for a key and a level. Each key has one group for each of the two ready levels. */
function groupFor(key: number, level: number): number {
  return level === NOT_READY ? NO_GROUP : 2 * key + level;
}

export class ReadyClients {
  /** The number of clients and nodes that searches have read. It is included in the counter `clientChecks`. */
  checks = 0;
  /** Whether any client is ready. */
  isAny = false;
  /** Clients and nodes up to this level are ready in the current cycle, or in the next one if none is running. */
  private maxLevel = WITH_ROOM;
  /** The level of each client. */
  private levels = new Uint8Array(0);
  /** The ready clients, grouped by whether they state a demand, and by level. */
  private readonly clients = new Groups();
  /** The ready sorter nodes, grouped by parent and level. */
  private readonly nodes = new Groups();
  /** The ready clients that have not reached their grant limit, grouped by top-level role. */
  private readonly byTopRole = new Groups();
  private readonly freshClients = new Groups();

  constructor(
    private readonly forest: SorterForest,
    private readonly roles: RoleTable,
    private readonly demands: DemandTable,
  ) {}

  get allowsOverdraft(): boolean {
    return this.maxLevel === WITH_OVERDRAFT;
  }

  allowOverdraft(isAllowed: boolean): void {
    this.maxLevel = isAllowed ? WITH_OVERDRAFT : WITH_ROOM;
    this.recount();
  }

  has(client: number): boolean {
    return this.levels[client]! <= this.maxLevel;
  }

  /** The number of grants that a ready client may still get in this cycle. */
  grantsLeft(client: number): number {
    const room = this.roles.clientRoom[client]!;
    if (room < 0) return Infinity;
    return this.allowsOverdraft ? room + this.roles.clientOverdraft[client]! : room;
  }

  /** Whether a walk over a sorter may skip the node because it is not ready. Only an incremental engine skips nodes. */
  maySkip(node: number): boolean {
    return !this.isReady(this.nodes.groupOf(node)) && this.forest.incremental;
  }

  /** Whether all ready clients state their demand. */
  areAllStated(): boolean {
    return this.count(this.clients, UNSTATED) === 0;
  }

  /** Calls `use` for the ready clients until it returns false. */
  forEachWhile(use: (client: number) => boolean): void {
    if (this.every(this.clients, UNSTATED, use)) this.every(this.clients, STATED, use);
  }

  forEachStated(use: (client: number) => void): void {
    this.every(this.clients, STATED, (client) => {
      use(client);
      return true;
    });
  }

  /**
   * The position of the first child at or after `from` that a walk must not skip, or the end of the order.
   * REQUIRES: `order` is the result of the last `forest.children(parent)`.
   */
  next(parent: number, order: Int32Array, from: number): number {
    const isSkipped = from < this.forest.childCount(parent) && this.maySkip(order[from]!);
    return isSkipped ? this.skip(parent, order, from) : from;
  }

  /**
   * The fresh clients: those that may now accept offers on closed agents. A client becomes fresh when it becomes ready,
   * its demand changes, or its role consumes less of its quota. It stays fresh until a cycle over all agents completes.
   */
  get fresh(): readonly number[] {
    return this.freshClients.members(FRESH);
  }

  /**
   * Marks a client as fresh, unless it is not ready or has reached its grant limit. Such a client becomes fresh as soon
   * as that changes.
   */
  makeFresh(client: number): void {
    if (this.levels[client] === WITH_ROOM) this.freshClients.move(client, FRESH);
  }

  makeFreshBelow(topRole: number): void {
    const clients = this.byTopRole.members(topRole);
    this.checks += clients.length;
    for (const client of clients) this.freshClients.move(client, FRESH);
  }

  clearFresh(): void {
    this.freshClients.clear(FRESH);
  }

  /**
   * Updates the index after a change of the client's node, state, demand, grant limit or overdraft. Ignores the client
   * -1.
   */
  updateClient(client: number): void {
    if (client < 0) return;

    const { demands, roles } = this;
    const level = this.levelOfClient(client);
    if (client >= this.levels.length) this.levels = grown(Uint8Array, this.levels, roles.clientCapacity);
    this.levels[client] = level;

    const role = roles.clientRole[client]!;
    if (this.clients.move(client, groupFor(demands.states(client) ? STATED : UNSTATED, level))) this.recount();

    const hasRoom = level === WITH_ROOM;
    if (this.byTopRole.move(client, hasRoom ? roles.topRole[role]! : NO_GROUP)) {
      this.freshClients.move(client, hasRoom ? FRESH : NO_GROUP);
    }

    this.updateNode(roles.clientNode[client]!);
    this.updateNode(roles.roleNode[role]!);
  }

  /**
   * Updates the index after a change of the node's state or owner, and after the node's removal. Ignores the node -1.
   */
  updateNode(changed: number): void {
    const { parent } = this.forest;
    for (let node = changed; node >= 0 && parent[node]! >= 0; node = parent[node]!) {
      if (!this.nodes.move(node, groupFor(parent[node]!, this.levelOfNode(node)))) return;
    }
  }

  private levelOfClient(client: number): number {
    const { demands, forest, roles } = this;
    const node = roles.clientNode[client]!;
    if (node < 0 || forest.state[node] !== NodeState.ACTIVE || !demands.isWaiting(client)) return NOT_READY;
    if (roles.clientRoom[client] !== 0) return WITH_ROOM;
    return roles.clientOverdraft[client]! > 0 ? WITH_OVERDRAFT : NOT_READY;
  }

  private levelOfNode(node: number): number {
    const { forest, roles } = this;
    if (forest.state[node] === NodeState.INTERNAL) return this.levelBelow(node);
    if (forest.state[node] !== NodeState.ACTIVE) return NOT_READY;

    const client = roles.clientAt(node);
    if (client >= 0) return this.levelOfClient(client);

    const role = roles.roleAt(node);
    const root = role < 0 ? -1 : roles.frameworkRoot[role]!;
    return root < 0 ? NOT_READY : this.levelBelow(root);
  }

  private levelBelow(parent: number): number {
    if (this.nodes.members(groupFor(parent, WITH_ROOM)).length > 0) return WITH_ROOM;
    return this.nodes.members(groupFor(parent, WITH_OVERDRAFT)).length > 0 ? WITH_OVERDRAFT : NOT_READY;
  }

  /**
   * Returns the position of the next ready child after the position `skipped`. It first scans as many positions as
   * there are ready children. If that finds none, it compares the keys of the ready children instead. So the cost is
   * bounded both by the length of the gap and by the number of ready children.
   */
  private skip(parent: number, order: Int32Array, skipped: number): number {
    const { forest } = this;
    const end = forest.childCount(parent);
    const last = skipped + this.count(this.nodes, parent);
    for (let at = skipped + 1; at <= last; at++) {
      if (at === end || !this.maySkip(order[at]!)) return at;
      this.checks++;
    }

    let first = -1;
    this.every(this.nodes, parent, (node) => {
      if (forest.before(order[last]!, node) && (first < 0 || forest.before(node, first))) first = node;
      return true;
    });
    return first < 0 ? end : forest.placeOf(parent, first);
  }

  private isReady(group: number): boolean {
    return group !== NO_GROUP && (group & 1) <= this.maxLevel;
  }

  private recount(): void {
    this.isAny = this.count(this.clients, UNSTATED) > 0 || this.count(this.clients, STATED) > 0;
  }

  /** The number of ready items with this key. */
  private count(groups: Groups, key: number): number {
    let count = 0;
    for (let level = 0; level <= this.maxLevel; level++) count += groups.members(groupFor(key, level)).length;
    return count;
  }

  /** Whether `test` is true for all ready items with this key. */
  private every(groups: Groups, key: number, test: (item: number) => boolean): boolean {
    for (let level = 0; level <= this.maxLevel; level++) {
      for (const item of groups.members(groupFor(key, level))) {
        this.checks++;
        if (!test(item)) return false;
      }
    }
    return true;
  }
}
