/** The order of roles and requests, and how a plan is made and its gaps are filled (docs/run/plan.md). */
import type { PlanOrder } from '../../../src/allocator/planner/search/plan-model.js';
import { type Amounts, plus } from '../amounts.js';
import { countOf, type OracleSpace, type Request, type Slot } from './space.js';

const HOUR_MS = 3_600_000;

/** After how many hours size counts an eighth, and after how many a request is overdue. */
const HOURS = { fair: [36, 48], 'short-first': [720, 720], fifo: [0, 0] } as const;

export interface Start {
  readonly request: Request;
  readonly slots: readonly Slot[];
  readonly isPromised: boolean;
}

export interface Starts {
  readonly due: Start[];
  readonly later: Start[];
}

/** A node in the tree of roles. Only leaves have requests. */
export interface Role {
  readonly weight: number;
  /** Its share without `held`. */
  readonly share: number;
  held: Amounts;
  readonly children: readonly Role[];
  readonly requests: readonly Request[];
  /** Whether it may get a new promise while this is its first request. */
  mayPromise(first: Request): boolean;
}

export interface Rules {
  readonly order: PlanOrder;
  readonly laterStarts: number;
  /** The amounts of the cluster. */
  readonly total: Amounts;
  /** The time of the plan, at which ages are taken. */
  readonly plannedMs: number;
}

/** A role with requests, and how far they are considered. */
interface Turn {
  /** From the top to the role. */
  readonly path: readonly Role[];
  readonly all: readonly Request[];
  readonly queue: Request[];
  left: number;
}

export class OracleTurns {
  private readonly turns: Turn[];

  constructor(
    private readonly space: OracleSpace,
    private readonly roles: readonly Role[],
    /** The later starts of the last plan. */
    private readonly before: readonly Start[],
    private readonly rules: Rules,
  ) {
    const leaves = (path: readonly Role[], below: readonly Role[]): Turn[] =>
      below.flatMap((role) => {
        const all = this.ordered(role.requests);
        if (all.length === 0) return leaves([...path, role], role.children);
        return [{ path: [...path, role], all, queue: [...all], left: all[0]!.count }];
      });
    this.turns = leaves([], roles);
  }

  private shareOf(amounts: Amounts): number {
    return Math.max(0, ...[...this.rules.total].map(([name, total]) => (amounts.get(name) ?? 0) / total));
  }

  private promiseOf({ id }: Request): Start | undefined {
    return this.before.find(({ request, isPromised }) => isPromised && request.id === id);
  }

  private isOverdue({ sinceMs }: Request): boolean {
    return this.rules.plannedMs - sinceMs >= HOURS[this.rules.order][1] * HOUR_MS;
  }

  private rank(request: Request): number {
    const { sinceMs, lengthMs, need, count } = request;
    const isKept = this.rules.order !== 'short-first' || this.isOverdue(request);
    if (this.promiseOf(request) !== undefined && isKept) return -Infinity;
    const [hours] = HOURS[this.rules.order];
    if (hours === 0) return sinceMs;
    const age = (this.rules.plannedMs - sinceMs) / (hours * HOUR_MS);
    const factor = 1 + age * age;
    return (Math.min(lengthMs, 720 * HOUR_MS) * Math.sqrt(this.shareOf(need) * count)) / (factor * factor * factor);
  }

  private ordered(requests: readonly Request[]): Request[] {
    return [...requests].sort((a, b) => {
      if (a.priority !== b.priority) return b.priority - a.priority;
      if (this.rank(a) !== this.rank(b)) return this.rank(a) < this.rank(b) ? -1 : 1;
      return a.sinceMs - b.sinceMs || a.id - b.id;
    });
  }

  /** Of each sibling the role whose turn it would be; the best of them. */
  private next(siblings: readonly Role[], sinceOf: (turn: Turn) => number): Turn | undefined {
    return siblings
      .flatMap((role) => {
        const own = this.turns.find(({ path, left }) => path.at(-1) === role && left > 0);
        const turn = own ?? this.next(role.children, sinceOf);
        return turn === undefined ? [] : [{ turn, share: role.share + this.shareOf(role.held) / role.weight }];
      })
      .sort((a, b) => a.share - b.share || sinceOf(a.turn) - sinceOf(b.turn))[0]?.turn;
  }

  /** A gang, or a hundredth of the cluster. */
  private portionOf({ queue: [request], left }: Turn): number {
    return request!.isGang ? left : Math.min(left, Math.max(1, Math.floor(0.01 / this.shareOf(request!.need))));
  }

  /** Of `count` tasks of the current request, those of the slots are placed. */
  private advance(turn: Turn, count: number, slots: readonly Slot[]): void {
    const used = new Map([...turn.queue[0]!.need].map(([name, one]) => [name, one * countOf(slots)]));
    for (const role of turn.path) role.held = plus(role.held, used);
    turn.left -= count;
    if (countOf(slots) === count && turn.left > 0) return;
    turn.queue.shift();
    turn.left = turn.queue[0]?.count ?? 0;
  }

  /** Reserves the promised slots of the first request of each role, and places again what does not fit. */
  private keepPromises(): { promises: Map<Turn, readonly Slot[]>; broken: number } {
    const { space } = this;
    const promises = new Map<Turn, readonly Slot[]>();
    const broken = new Map<Turn, number>();
    for (const turn of this.turns) {
      const request = turn.all[0]!;
      const slots = this.promiseOf(request)?.slots;
      if (slots === undefined) continue;
      const count = request.isGang ? request.count : Math.min(request.count, countOf(slots));
      const kept = space.reserve(request, slots, count);
      if (countOf(kept) === count) promises.set(turn, kept);
      else {
        space.release(kept);
        broken.set(turn, count);
      }
    }
    for (const [turn, count] of broken) {
      const moved = space.place(turn.all[0]!, count, false);
      if (moved.length > 0) promises.set(turn, moved);
    }
    return { promises, broken: broken.size };
  }

  /** The earliest slots, unless a task would start later than promised. */
  private improve(request: Request, promise: readonly Slot[]): readonly Slot[] {
    const { space } = this;
    const startsOf = (all: readonly Slot[]): number[] => {
      return all.flatMap(({ count, startMs }) => Array<number>(count).fill(Math.max(startMs, space.nowMs)));
    };
    space.release(promise);
    const slots = space.place(request, countOf(promise), false);
    if (startsOf(promise).every((startMs, i) => (startsOf(slots)[i] ?? Infinity) <= startMs)) return slots;
    space.release(slots);
    space.occupy(request, promise);
    return promise;
  }

  /** REQUIRES: the space has no slots. */
  plan(): Starts & { readonly broken: number } {
    const { space, rules } = this;
    const { promises, broken } = this.keepPromises();
    const { due, later }: Starts = { due: [], later: [] };
    for (;;) {
      const turn = this.next(this.roles, ({ queue }) => queue[0]!.sinceMs);
      if (turn === undefined) return { due, later, broken };
      const request = turn.queue[0]!;
      const promise = promises.get(turn);
      promises.delete(turn);
      const isOfRole = (start: Start): boolean => turn.all.includes(start.request);
      const count = promise === undefined ? this.portionOf(turn) : countOf(promise);
      const mayWait = !later.some(isOfRole) || later.length < rules.laterStarts;
      const slots = promise === undefined ? space.place(request, count, !mayWait) : this.improve(request, promise);
      const isNext = request === turn.all[0] || (this.isOverdue(request) && request.priority === turn.all[0]!.priority);
      const isFirst = !later.some(isOfRole) && due.filter(isOfRole).every((start) => start.request === request);
      const isPromised = promise !== undefined || (isNext && isFirst && turn.path.at(-1)!.mayPromise(turn.all[0]!));
      const now = slots.filter(({ startMs }) => startMs <= space.nowMs);
      const then = slots.filter(({ startMs }) => startMs > space.nowMs);
      if (now.length > 0) due.push({ request, slots: now, isPromised: promise !== undefined });
      if (then.length > 0) later.push({ request, slots: then, isPromised });
      this.advance(turn, count, slots);
    }
  }

  /** Between plans. REQUIRES: the space has no slots. */
  fill(): Starts {
    const { space } = this;
    const { due, later }: Starts = { due: [], later: [...this.before] };
    for (const { request, slots } of later) space.occupy(request, slots);
    for (;;) {
      const turn = this.next(this.roles, ({ all }) => Math.min(...all.map(({ sinceMs }) => sinceMs)));
      if (turn === undefined) return { due, later };
      const request = turn.queue[0]!;
      const own = later.find((start) => start.request === request);
      const isPortion = own === undefined || request.isGang;
      const count = isPortion ? this.portionOf(turn) : Math.min(turn.left, countOf(own.slots));
      space.release(own?.slots ?? []);
      const slots = space.place(request, count, true);
      this.advance(turn, count, slots);
      if (slots.length === 0) {
        space.occupy(request, own?.slots ?? []);
        continue;
      }
      due.push({ request, slots, isPromised: own?.isPromised ?? false });
      if (own === undefined) continue;
      const kept = request.isGang ? [] : space.reserve(request, own.slots, countOf(own.slots) - countOf(slots));
      later.splice(later.indexOf(own), 1, ...(kept.length > 0 ? [{ ...own, slots: kept }] : []));
    }
  }
}
