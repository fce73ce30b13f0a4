/**
 * Yields the waiting requests in fair-share order, from a tree of heaps: roles, then tiers, then users. Starting a task
 * raises the shares of its user and roles, so the order changes during the iteration.
 */
import { Heap } from '../../../base/heap.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import type { SchedulerCache, Entry, TaskClass, Shape, UserQueue } from '../model.js';
import { comesFirst } from '../order.js';
import { type RoleKey, roleKeyOf } from './role-keys.js';
import { servedMsOf, shareOfNode, shareOfUser, weightOf } from './shares.js';

/** The index of the next item to examine in a user's queue. The caller advances it. */
export interface Cursor {
  readonly queue: UserQueue;
  at: number;
}

interface QueueNode {
  readonly parent: QueueNode | null;
  /** The children that still have requests. Null for a user's node, which has a cursor instead. */
  readonly children: Heap<QueueNode> | null;
  readonly cursor: Cursor | null;
  /**
   * How fast `share` rises when tasks start: 1 / weight. With weight 2, tasks that take 10 % of the cluster add 0.05.
   * It is 0 for a node that stands for a priority tier, since tiers have a fixed order.
   */
  readonly growth: number;
  readonly servedMs: number;
  share: number;
  /** The function that computes `share`, if this node is a role and a custom role sorter is configured; else null. */
  key: RoleKey | null;
  waitsSinceMs: number;
  serial: number;
  /**
   * The smallest share of any child that was passed over in this scan, meaning that one of its requests did not fit.
   * Infinity if no child was passed over.
   */
  leastPassed: number;
  /**
   * Whether this tier's heap of users is out of order. A user has the same share in all tiers, so starting a task in
   * one tier changes the user's position in the others.
   */
  isUnsorted: boolean;
  /** If this node is a user: all nodes of that user in the role, one for each tier in which the user has requests. */
  sameUser: QueueNode[];
}

/** The fields of a waiting request that break ties between equal shares. */
type Waiting = Pick<Entry, 'sinceMs' | 'serial'>;

export interface Attempt<T = Entry> {
  readonly cursor: Cursor;
  readonly entry: T;
}

function newNode(
  parent: QueueNode | null,
  share: number,
  growth: number,
  cursor: Cursor | null,
  servedMs = 0,
): QueueNode {
  const children = cursor === null ? new Heap<QueueNode>(comesFirst) : null;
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
    sameUser: [],
  };
}

function sortAgain(tier: QueueNode): void {
  const users = tier.children!;
  users.reset([...users.values()]);
  tier.isUnsorted = false;
  tier.waitsSinceMs = users.first()!.waitsSinceMs;
  tier.serial = users.first()!.serial;
}

export class FairQueue<T extends Waiting = Entry> {
  private readonly root = newNode(null, 0, 0, null);
  private readonly heads = new Map<QueueNode, T>();
  private readonly cursors: Cursor[] = [];
  private current: QueueNode | null = null;

  /** `advance` moves a cursor to the user's next request to try. It returns that request, or null if none is left. */
  constructor(
    state: AllocatorState,
    cache: Pick<SchedulerCache, 'queuesOf'> & Partial<Pick<SchedulerCache, 'names'>>,
    private readonly advance: (cursor: Cursor) => T | null,
  ) {
    const roles = new Map<TreeNode, QueueNode>();
    const nodeOf = (node: TreeNode): QueueNode => {
      if (node.parent === null) return this.root;
      if (!roles.has(node)) {
        const weight = weightOf(state, node);
        const role = newNode(nodeOf(node.parent), 0, 1 / weight, null);
        // Use the custom role sorter, if there is one, only if the caller has passed the resource names that it needs.
        // Preemption omits the names on purpose, because it always orders roles by dominant share.
        if (cache.names !== undefined) role.key = roleKeyOf(state, cache.names, node, weight);
        role.share = role.key?.([], []) ?? shareOfNode(state, node, weight);
        roles.set(node, role);
      }
      return roles.get(node)!;
    };

    for (const [role, queues] of cache.queuesOf) {
      const parent = nodeOf(state.roleSorter.leafOf(role.name));
      const users = new Map<string, QueueNode[]>();
      for (const [tier, ofTier] of Map.groupBy([...queues], (queue) => queue.tier)) {
        const node = newNode(parent, -tier, 0, null);
        for (const queue of ofTier) {
          const user = newNode(node, shareOfUser(state, queue), 1, { queue, at: 0 }, servedMsOf(state, queue));
          user.sameUser = users.get(queue.owner) ?? user.sameUser;
          user.sameUser.push(user);
          users.set(queue.owner, user.sameUser);
          this.cursors.push(user.cursor!);
          this.enter(user);
        }
        this.enter(node);
      }
    }

    // Parents were added before their children, so the reverse order fills the heaps bottom-up.
    for (const node of [...roles.values()].reverse()) this.enter(node);
  }

  /** Pushes a node onto its parent's heap, unless no request is left below it. */
  private enter(node: QueueNode): void {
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

  /** Ends the current attempt, and returns the next one; null if no request is left to examine. */
  next(): Attempt<T> | null {
    for (let node = this.current; node !== null && node.parent !== null; node = node.parent) this.enter(node);

    let node: QueueNode | undefined = this.root;
    while (node !== undefined && node.cursor === null) node = node.children!.pop();

    this.current = node ?? null;
    return node === undefined ? null : { cursor: node.cursor!, entry: this.heads.get(node)! };
  }

  /** Adds started tasks to the shares of the current user and its roles. Services do not count for a user's share. */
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

    for (const user of current.sameUser) {
      user.share += share;
      user.parent!.isUnsorted ||= user !== current;
    }
  }

  /**
   * Records that the current request does not fit. Returns true if the same has already happened, in this scan, to a
   * user or role with a smaller share than the current request's user or role.
   */
  pass(): boolean {
    let isBehind = false;
    for (let node = this.current!; node.parent !== null; node = node.parent) {
      isBehind ||= node.growth > 0 && node.parent.leastPassed < node.share;
      node.parent.leastPassed = Math.min(node.parent.leastPassed, node.share);
    }
    return isBehind;
  }

  /** The task classes that the iteration has examined and left waiting, from the queues of all users. */
  passedClasses(): TaskClass[] {
    const classes: TaskClass[] = [];
    for (const { queue, at } of this.cursors) {
      for (let i = 0; i < at; i++) classes.push(queue.classes[i]!);
    }
    return classes;
  }

  /** Skips all remaining requests of the current role. */
  skipRole(): void {
    const role = this.current!.parent!.parent!;
    role.children!.reset();
    this.current = role;
  }
}
