/** What a plan is made of (docs/plan.md). */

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
export interface Use {
  readonly need: Float64Array;
  readonly count: number;
  /** The latest end; Infinity: unknown. */
  readonly endMs: number;
  readonly quota?: number | undefined;
}

export interface RunningWork extends Use {
  readonly agent: number;
  readonly role: number;
}

/** What is free on an agent now, and what is in use. Uses without end and quota may be left out. */
export interface AgentLoad {
  readonly free: Float64Array;
  readonly uses: readonly Use[];
}

/** Amounts by kind; a limit of Infinity is none. */
export interface PlanQuota {
  readonly guarantees: Float64Array;
  readonly limits: Float64Array;
}

/** Tasks on one agent, with their planned start. */
export interface Slot {
  readonly agent: number;
  readonly count: number;
  readonly startMs: number;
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
  /** Whether it may get a new promise. */
  readonly mayPromise: boolean;
}

/** A whole cluster, for a plan from nothing. */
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

/** The dominant share of amounts in a cluster with this total. */
export function shareOf(amounts: Float64Array, total: Float64Array): number {
  let most = 0;
  for (let k = 0; k < amounts.length; k++) if (total[k]! > 0) most = Math.max(most, amounts[k]! / total[k]!);
  return most;
}
