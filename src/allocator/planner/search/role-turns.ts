/** Whose turn it is in a plan: in each level of the role tree the role with the lowest share (docs/run/plan.md). */
import { compareSiblings, dominantShare, shareAfter } from '../../engine/share-order.js';
import type { PlanRole, WaitingTasks } from './plan-model.js';

/** The part of the cluster that a role gets in a turn, unless one task or gang needs more. */
const TURN_SHARE = 0.01;

/** The share of a role in the engine, which includes its past use, with the amounts that are planned for it. */
function shareWith({ share, weight }: PlanRole<WaitingTasks>, held: Float64Array, total: Float64Array): number {
  return shareAfter(share, dominantShare(held, total), weight);
}

/** A role in a plan, and how far its queue is planned. */
export class RoleTurn<R extends WaitingTasks> {
  /** Null: it has none. */
  children: RoleTurn<R>[] | null = null;
  /** The current request, and the number of its tasks that are not planned yet. */
  at = 0;
  left: number;
  /** Of roles with equal shares, the one with the earliest time has its turn. */
  sinceMs: number;
  /** The amounts that its tasks hold, now or later. */
  held: Float64Array | null;
  share: number;

  constructor(
    readonly role: PlanRole<R>,
    readonly parent: RoleTurn<R> | null,
    total: Float64Array,
  ) {
    this.left = role.queue[0]?.count ?? 0;
    this.sinceMs = role.oldestMs;
    this.held = role.held?.slice() ?? null;
    this.share = this.held === null ? role.share : shareWith(role, this.held, total);
  }

  /** REQUIRES: `left` is not 0. */
  get request(): R {
    return this.role.queue[this.at]!;
  }

  /** Of `count` tasks, `placed` were planned. If some were not, no further ones of the request can be. */
  advance(count: number, placed: number): void {
    this.left = placed < count ? 0 : this.left - placed;
    if (this.left === 0) this.left = this.role.queue[++this.at]?.count ?? 0;
  }
}

export class RoleTurns<R extends WaitingTasks> {
  readonly all: RoleTurn<R>[] = [];
  private readonly top: RoleTurn<R>[] = [];

  constructor(
    roles: readonly PlanRole<R>[],
    private readonly total: Float64Array,
  ) {
    for (const role of roles) {
      const turn = new RoleTurn(role, role.parent < 0 ? null : this.all[role.parent]!, total);
      this.all.push(turn);
      (turn.parent === null ? this.top : (turn.parent.children ??= [])).push(turn);
    }
    for (const { children } of this.all) children?.sort((a, b) => (b.role.tier ?? 0) - (a.role.tier ?? 0));
  }

  /** The role whose turn it is: lowest share, then earliest `sinceMs`, then the first. Null: everything is planned. */
  next(siblings: RoleTurn<R>[] = this.top): RoleTurn<R> | null {
    let best: RoleTurn<R> | null = null;
    let share = Infinity;
    while (siblings[0]?.role.tier !== undefined && siblings[0].left === 0) siblings.shift();
    for (const turn of siblings) {
      if (turn.role.tier !== siblings[0]!.role.tier) break;
      if (compareSiblings(turn.share, 0, share, 0) > 0) continue;
      const leaf = turn.left > 0 ? turn : turn.children === null ? null : this.next(turn.children);
      if (leaf === null) continue;
      if (best !== null && compareSiblings(turn.share, leaf.sinceMs, share, best.sinceMs) >= 0) continue;
      best = leaf;
      ({ share } = turn);
    }
    return best;
  }

  /** The number of tasks of the current request that a turn plans. */
  portionOf({ request: { work }, left }: RoleTurn<R>): number {
    if (work.isGang) return left;
    return Math.min(left, Math.max(1, Math.floor(TURN_SHARE / dominantShare(work.need, this.total))));
  }

  /** Counts planned tasks of the current request towards the shares of a role and those above it. */
  hold(leaf: RoleTurn<R>, count: number): void {
    if (count === 0) return;
    const { need } = leaf.request.work;
    for (let turn: RoleTurn<R> | null = leaf; turn !== null; turn = turn.parent) {
      const held = (turn.held ??= new Float64Array(need.length));
      for (let k = 0; k < need.length; k++) held[k]! += need[k]! * count;
      turn.share = shareWith(turn.role, held, this.total);
    }
  }
}
