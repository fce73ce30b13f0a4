/** The order of waiting requests (docs/run/queue.md): by role, tier, user, and then by nice, age, duration and size. */
import type { DemandState } from '../model.js';
import type { Entry, PlanOrder, Shape } from './model.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

const OVERDUE_MS = 2 * DAY_MS;

interface Policy {
  /** A request counts as this much younger for each doubling of its duration; for one of its cpus, 3/4 of it. */
  readonly doublingMs: number;
  /** How long a request with a duration waits before it gets a claim against its own tier. */
  readonly claimAfterMs: number;
}

const POLICIES: Readonly<Record<PlanOrder, Policy>> = {
  fair: { doublingMs: 10 * HOUR_MS, claimAfterMs: 0 },
  'short-first': { doublingMs: 10 * DAY_MS, claimAfterMs: 30 * DAY_MS },
  fifo: { doublingMs: 0, claimAfterMs: 0 },
};

/** How much later than its arrival a request counts. All without a duration count as a task of one cpu for a day. */
export function delayOf(order: PlanOrder, { durationMs, resources }: DemandState, tasks: number): number {
  const cpus = durationMs === undefined ? 1 : Math.max(1, (tasks * (resources.get('cpus') ?? 0)) / 1000);
  const doublings = Math.log2(1 + (durationMs ?? DAY_MS) / 1000) + 0.75 * Math.log2(cpus);

  // Whole milliseconds, so that the last bits of a logarithm decide nothing.
  return Math.round(POLICIES[order].doublingMs * doublings);
}

/** Whether a request has waited long enough for a claim. */
export function isOldEnough(order: PlanOrder, { sinceMs, shape }: Entry, nowMs: number): boolean {
  return shape.durationMs === Infinity || POLICIES[order].claimAfterMs <= Math.max(0, nowMs - sinceMs);
}

/** Whether a request has waited so long that it gets its claim before those of other users. */
export function isOverdue(order: PlanOrder, entry: Entry, nowMs: number): boolean {
  return nowMs - entry.sinceMs >= OVERDUE_MS && isOldEnough(order, entry, nowMs);
}

/** The order of the requests of one user and tier. It does not depend on the time, so lists stay sorted. */
export function isBefore(a: Entry, b: Entry): boolean {
  return (a.nice - b.nice || a.sinceMs + a.delayMs - (b.sinceMs + b.delayMs) || a.serial - b.serial) < 0;
}

/** What roles, tiers and users are compared by, each with its siblings. */
export interface Standing {
  /** The share of a role or user. For a tier it is the negated tier, so that the highest comes first. */
  readonly share: number;
  /** Since when the request that would start has waited. The wait begins anew when its user is served. */
  readonly waitsSinceMs: number;
  readonly serial: number;
}

/** The comparator of the scheduler. */
export function comesFirst(a: Standing, b: Standing): boolean {
  return (a.share - b.share || a.waitsSinceMs - b.waitsSinceMs || a.serial - b.serial) < 0;
}

/** Whether work may preempt other work depends only on the priority and role of both. */
export function classOf({ sample, client }: Shape): string {
  return `${sample.priority ?? 0} ${client.role.name}`;
}

/** A request may use what is claimed for lower tiers of its role. */
export function outranks(a: Pick<Entry, 'tier' | 'client'>, b: Entry): boolean {
  return a.tier > b.tier && a.client.role === b.client.role;
}
