/** The order of waiting requests (docs/run/queue.md): by role, tier, user, and then by nice, age, duration and size. */
import type { DemandState } from '../model.js';
import type { Entry, PlanOrder, Shape } from './model.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

const OVERDUE_MS = 2 * DAY_MS;

interface Policy {
  /**
   * The sorting penalty for each doubling of a request's duration. With a value of 10 hours, a 2-hour job is sorted as
   * if it had arrived 10 hours after a 1-hour job that was submitted with it. Doubling the cpus costs 3/4 as much.
   */
  readonly doublingMs: number;
  /**
   * How long a request with a duration must wait before resources are claimed (kept free) for it. Until then, other
   * requests in the same priority tier may start first.
   */
  readonly claimAfterMs: number;
}

const POLICIES: Readonly<Record<PlanOrder, Policy>> = {
  fair: { doublingMs: 10 * HOUR_MS, claimAfterMs: 0 },
  'short-first': { doublingMs: 10 * DAY_MS, claimAfterMs: 30 * DAY_MS },
  fifo: { doublingMs: 0, claimAfterMs: 0 },
};

/**
 * The penalty that is added to a request's arrival time, so that short and small requests come first. A request without
 * a duration counts as one cpu for a day.
 */
export function delayOf(order: PlanOrder, { durationMs, resources }: DemandState, tasks: number): number {
  const cpus = durationMs === undefined ? 1 : Math.max(1, (tasks * (resources.get('cpus') ?? 0)) / 1000);
  const doublings = Math.log2(1 + (durationMs ?? DAY_MS) / 1000) + 0.75 * Math.log2(cpus);

  // Round to milliseconds, so that floating-point differences between platforms cannot change the order.
  return Math.round(POLICIES[order].doublingMs * doublings);
}

/** Whether a request has waited long enough for a claim. */
export function isOldEnough(order: PlanOrder, { sinceMs, shape }: Entry, nowMs: number): boolean {
  return shape.durationMs === Infinity || POLICIES[order].claimAfterMs <= Math.max(0, nowMs - sinceMs);
}

/** Whether a request has waited so long that it may claim resources ahead of other users' requests. */
export function isOverdue(order: PlanOrder, entry: Entry, nowMs: number): boolean {
  return nowMs - entry.sinceMs >= OVERDUE_MS && isOldEnough(order, entry, nowMs);
}

/** Orders one user's requests within a tier. The result does not depend on the current time, so lists stay sorted. */
export function isBefore(a: Entry, b: Entry): boolean {
  return (a.nice - b.nice || a.sinceMs + a.delayMs - (b.sinceMs + b.delayMs) || a.serial - b.serial) < 0;
}

/** The sort key of a role, tier or user among its siblings. */
export interface Standing {
  /** The share of a role or user; the smallest sorts first. For a tier it is `-tier`, so the highest tier is first. */
  readonly share: number;
  /**
   * Since when the user who is next in line has waited: since their next request arrived, or since they were last
   * served if that is later. Among equal shares, the longest wait comes first.
   */
  readonly waitsSinceMs: number;
  readonly serial: number;
}

/** Fair-share order: the smallest share comes first, then the longest wait, then the request that arrived first. */
export function comesFirst(a: Standing, b: Standing): boolean {
  return (a.share - b.share || a.waitsSinceMs - b.waitsSinceMs || a.serial - b.serial) < 0;
}

/** Combines a request's priority and role into one key. Both determine which other requests may preempt its tasks. */
export function priorityClassOf({ sample, client }: Shape): string {
  return `${sample.priority ?? 0} ${client.role.name}`;
}

/** Whether `a` has a higher tier than `b` in the same role. Then `a` may use resources that `b` has claimed. */
export function outranks(a: Pick<Entry, 'tier' | 'client'>, b: Entry): boolean {
  return a.tier > b.tier && a.client.role === b.client.role;
}
