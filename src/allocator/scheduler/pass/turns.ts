/** Whose turn it is: a tree of roles, tiers and users, in which the comparator orders the children of each node. */
import { groupBy } from '../../../base/group-by.js';
import { Heap } from '../../../base/heap.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import type { Board, Entry, Lane, Shape, UserQueue } from '../model.js';
import { comesFirst } from '../order.js';
import { type RoleKey, roleKeyOf } from './role-keys.js';
import { servedMsOf, shareOfNode, shareOfUser, weightOf } from './shares.js';

/** The position of a user in its queue. The caller moves it. */
export interface Cursor {
  readonly queue: UserQueue;
  at: number;
}

interface TurnNode {
  readonly parent: TurnNode | null;
  /** Null for a user, who has a cursor instead. */
  readonly children: Heap<TurnNode> | null;
  readonly cursor: Cursor | null;
  /** What a start adds to `share`, for each unit of its dominant share: 1 / weight. It is 0 for a tier. */
  readonly growth: number;
  readonly servedMs: number;
  share: number;
  /** Of a role under a custom sorter: it gives `share`. */
  key: RoleKey | null;
  waitsSinceMs: number;
  serial: number;
  /** The smallest share of a child with a request that did not fit. */
  leastPassed: number;
  /** Of a tier: shares of its users have grown by starts in a higher tier. */
  isUnsorted: boolean;
  /** Of a user: its nodes in all tiers of the role. */
  namesakes: TurnNode[];
}

/** What the order needs to know of a waiting request. */
type Waiting = Pick<Entry, 'sinceMs' | 'serial'>;

export interface Turn<T = Entry> {
  readonly cursor: Cursor;
  readonly entry: T;
}

function newNode(
  parent: TurnNode | null,
  share: number,
  growth: number,
  cursor: Cursor | null,
  servedMs = 0,
): TurnNode {
  const children = cursor === null ? new Heap<TurnNode>(comesFirst) : null;
  return {
    parent,
    children,
    cursor,
    growth,
    servedMs,
    share,
    key: null,
    waitsSinceMs: 0,
    serial: 0,
    leastPassed: Infinity,
    isUnsorted: false,
    namesakes: [],
  };
}

function sortAgain(tier: TurnNode): void {
  const users = tier.children!;
  users.reset([...users.values()]);
  tier.isUnsorted = false;
  tier.waitsSinceMs = users.first()!.waitsSinceMs;
  tier.serial = users.first()!.serial;
}

export class Turns<T extends Waiting = Entry> {
  private readonly root = newNode(null, 0, 0, null);
  private readonly heads = new Map<TurnNode, T>();
  private readonly cursors: Cursor[] = [];
  private current: TurnNode | null = null;

  /** `advance` moves a cursor to the user's next request that needs a turn, and returns it; null if there is none. */
  constructor(
    state: AllocatorState,
    board: Pick<Board, 'queuesOf'> & Partial<Pick<Board, 'names'>>,
    private readonly advance: (cursor: Cursor) => T | null,
  ) {
    const roles = new Map<TreeNode, TurnNode>();
    const nodeOf = (node: TreeNode): TurnNode => {
      if (node.parent === null) return this.root;
      if (!roles.has(node)) {
        const weight = weightOf(state, node);
        const role = newNode(nodeOf(node.parent), 0, 1 / weight, null);
        // Preemption gives no names: it restores dominant shares under any sorter.
        if (board.names !== undefined) role.key = roleKeyOf(state, board.names, node, weight);
        role.share = role.key?.([], []) ?? shareOfNode(state, node, weight);
        roles.set(node, role);
      }
      return roles.get(node)!;
    };

    for (const [role, queues] of board.queuesOf) {
      const parent = nodeOf(state.roleSorter.leafOf(role.name));
      const users = new Map<string, TurnNode[]>();
      for (const [tier, ofTier] of groupBy([...queues], (queue) => queue.tier)) {
        const node = newNode(parent, -tier, 0, null);
        for (const queue of ofTier) {
          const user = newNode(node, shareOfUser(state, queue), 1, { queue, at: 0 }, servedMsOf(state, queue));
          user.namesakes = users.get(queue.owner) ?? user.namesakes;
          user.namesakes.push(user);
          users.set(queue.owner, user.namesakes);
          this.cursors.push(user.cursor!);
          this.enter(user);
        }
        this.enter(node);
      }
    }

    // A role was added after the roles above it.
    for (const node of [...roles.values()].reverse()) this.enter(node);
  }

  /** Puts a node among the children of its parent, unless nothing below it needs a turn. */
  private enter(node: TurnNode): void {
    if (node.cursor === null) {
      const first = node.children!.first();
      if (first === undefined) return;

      if (first.isUnsorted) sortAgain(first);
      node.waitsSinceMs = first.waitsSinceMs;
      node.serial = first.serial;
    } else {
      const head = this.advance(node.cursor);
      if (head === null) return;

      this.heads.set(node, head);
      node.waitsSinceMs = Math.max(head.sinceMs, node.servedMs);
      node.serial = head.serial;
    }
    node.parent!.children!.push(node);
  }

  /** Ends the current turn, and begins the next one; null if no request is left to examine. */
  next(): Turn<T> | null {
    for (let node = this.current; node !== null && node.parent !== null; node = node.parent) this.enter(node);

    let node: TurnNode | undefined = this.root;
    while (node !== undefined && node.cursor === null) node = node.children!.pop();

    this.current = node ?? null;
    return node === undefined ? null : { cursor: node.cursor!, entry: this.heads.get(node)! };
  }

  /** Tasks of the current turn start, so its user and roles have larger shares. Services do not count for a user. */
  charge(
    { isService, kinds }: Pick<Shape, 'isService'> & Partial<Shape>,
    share: number,
    amounts: readonly number[] = [],
  ): void {
    const current = this.current!;
    for (let node = current.parent; node !== null; node = node.parent) {
      node.share = node.key?.(kinds!, amounts) ?? node.share + share * node.growth;
    }
    if (isService) return;

    for (const user of current.namesakes) {
      user.share += share;
      user.parent!.isUnsorted ||= user !== current;
    }
  }

  /** The request of the current turn does not fit. Returns whether a user or role with a smaller share waits, too. */
  pass(): boolean {
    let isBehind = false;
    for (let node = this.current!; node.parent !== null; node = node.parent) {
      isBehind ||= node.growth > 0 && node.parent.leastPassed < node.share;
      node.parent.leastPassed = Math.min(node.parent.leastPassed, node.share);
    }
    return isBehind;
  }

  /** The lanes that the cursors have moved past. */
  passedLanes(): Lane[] {
    const lanes: Lane[] = [];
    for (const { queue, at } of this.cursors) {
      for (let i = 0; i < at; i++) lanes.push(queue.lanes[i]!);
    }
    return lanes;
  }

  /** The role of the current turn gets no further one. */
  skipRole(): void {
    const role = this.current!.parent!.parent!;
    role.children!.reset();
    this.current = role;
  }
}
