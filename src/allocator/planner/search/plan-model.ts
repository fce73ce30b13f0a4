/** What a plan is made of (docs/run/plan.md). */

/** The orders of requests of equal priority in a role. */
export const PLAN_ORDERS = ['fair', 'short-first', 'fifo'] as const;
export type PlanOrder = (typeof PLAN_ORDERS)[number];

/** What each of some equal tasks needs. */
export interface PlannedWork {
  /** The amount of each kind of resource. */
  readonly need: Float64Array;
  /** A task ends after this time at the latest; Infinity: it may run for ever. */
  readonly lengthMs: number;
  /** All tasks start together, or none. */
  readonly isGang: boolean;
  /** For each agent 1 if it is not suitable; null: all are. */
  readonly excluded: Uint8Array | null;
  /** For each agent the number of its place, or -1: all tasks of the gang run in one place. Null: anywhere. */
  readonly places: Int32Array | null;
  /** Agents on which the tasks do not start now, because their framework has declined them. */
  readonly declined?: ReadonlySet<number> | undefined;
  /** The number of the quota that the tasks count against. */
  readonly quota?: number | undefined;
  /** The pools of reserved resources that the tasks may use, in the order of their use; by agent, ascending. */
  readonly pools?: ReadonlyMap<number, readonly number[]> | undefined;
  readonly spread?: Spread | undefined;
}

/** Rules for the number of tasks on each agent. */
export interface Spread {
  /** Tasks by agent: those that run, and those with a slot in the space, which updates this map. */
  readonly running: ReadonlyMap<number, number>;
  readonly planned: Map<number, number>;
  /** The limit for their sum on one agent. */
  readonly most: number;
  /** Tasks that start now go to the agents with the fewest, and to those of `last` only if no other has room. */
  readonly isEven: boolean;
  readonly last: ReadonlySet<number>;
}

/** Equal tasks that wait. */
export interface WaitingTasks {
  /** Unique; of equally good requests the smallest comes first. */
  readonly id: number;
  readonly priority: number;
  /** Since when it waits. */
  readonly sinceMs: number;
  readonly work: PlannedWork;
  /** Number of tasks that wait, at least 1. */
  readonly count: number;
}

export interface PlanRequest extends WaitingTasks {
  readonly role: number;
}

/** Equal tasks that use resources of an agent. */
export interface RunningWork {
  readonly agent: number;
  readonly role: number;
  readonly need: Float64Array;
  readonly count: number;
  /** The latest end; Infinity: unknown. */
  readonly endMs: number;
  readonly quota?: number | undefined;
}

/** Amounts by kind; a limit of Infinity is none. */
export interface PlanQuota {
  readonly guarantees: Float64Array;
  readonly limits: Float64Array;
}

/** What the tasks of a slot take from a pool together, by kind. */
export interface Draw {
  readonly pool: number;
  readonly amounts: readonly number[];
}

/** Tasks on one agent, with their planned start. */
export interface Slot {
  readonly agent: number;
  readonly count: number;
  readonly startMs: number;
  /** The rest of what they need is unreserved. */
  readonly draws?: readonly Draw[];
}

/** Where and when tasks of a request start. */
export interface PlannedStart<R extends WaitingTasks = PlanRequest> {
  readonly request: R;
  readonly slots: readonly Slot[];
  /** A later plan does not delay it. */
  readonly isPromised: boolean;
}

/** A node in the tree of roles. Only leaves have requests. */
export interface PlanRole<R extends WaitingTasks> {
  /** The index of its parent, which is earlier in the list; -1: none. */
  readonly parent: number;
  readonly weight: number;
  /** Its share is this one plus the dominant share of `held` and of its planned tasks, divided by the weight. */
  readonly share: number;
  readonly held: Float64Array | null;
  /** In their order (request-order.ts). */
  readonly queue: readonly R[];
  /** Since when its oldest request waits. */
  readonly oldestMs: number;
  /** Whether it may get a new promise. */
  readonly mayPromise: boolean;
  /** Only in the subqueues of a role: siblings with a higher tier come first, whatever their shares are. */
  readonly tier?: number;
  /** Among equal shares, its requests count as no older than this. */
  readonly servedMs?: number;
  /** The number of its first requests that may get a later start; absent: all. */
  readonly depth?: number;
}

/** What a plan is made from, except for the space. */
export interface Waiting<R extends WaitingTasks> {
  readonly roles: readonly PlanRole<R>[];
  /** The amounts of the whole cluster. */
  readonly total: Float64Array;
}

/** A whole cluster without reservations, for a plan from nothing. */
export interface PlanInput {
  readonly nowMs: number;
  /** Number of kinds of resources. */
  readonly kinds: number;
  /** For each agent the total amount of each kind. */
  readonly totals: Float64Array;
  /** The weight of each role. */
  readonly weights: readonly number[];
  /** The parent of each role, as in PlanRole. Absent: no role has one. */
  readonly parents?: readonly number[];
  readonly quotas?: readonly PlanQuota[];
  readonly running: readonly RunningWork[];
  readonly requests: readonly PlanRequest[];
  /** Promised starts of the plan before. */
  readonly promises: readonly PlannedStart[];
}

export interface Starts<R extends WaitingTasks = PlanRequest> {
  /** Tasks that start now. */
  readonly due: readonly PlannedStart<R>[];
  /** Later starts, in the order in which they were planned. */
  readonly later: readonly PlannedStart<R>[];
}

export interface Plan<R extends WaitingTasks = PlanRequest> extends Starts<R> {
  /** Promises of the plan before that could not be kept: a task ran over, or an agent was lost. */
  readonly broken: number;
}

export interface PlanOptions {
  readonly order: PlanOrder;
  /** The steps of the time line: at most 1/fineness of their distance from now. */
  readonly fineness: number;
  readonly horizonMs: number;
  /** Number of later starts in a plan. Each role has one, even if there are more roles. */
  readonly laterStarts: number;
}

export function countOf(slots: readonly Slot[]): number {
  let sum = 0;
  for (const { count } of slots) sum += count;
  return sum;
}

export function oldestOf(queue: readonly WaitingTasks[]): number {
  return queue.reduce((least, { sinceMs }) => Math.min(least, sinceMs), Infinity);
}

/** The ids of the requests with a later start, and of those with a promised one. */
export interface StartsById {
  readonly planned: ReadonlySet<number>;
  readonly promised: ReadonlySet<number>;
}

/** Most runs leave the later starts as they are. */
const BY_ID = new WeakMap<readonly PlannedStart<WaitingTasks>[], StartsById>();

export function startsById(later: readonly PlannedStart<WaitingTasks>[]): StartsById {
  let ids = BY_ID.get(later);
  if (ids === undefined) {
    const promised = new Set(later.filter(({ isPromised }) => isPromised).map(({ request }) => request.id));
    BY_ID.set(later, (ids = { planned: new Set(later.map(({ request }) => request.id)), promised }));
  }
  return ids;
}
