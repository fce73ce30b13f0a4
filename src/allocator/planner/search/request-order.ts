/**
 * The order of requests in a role: by priority, then by size and age. A request is small if it needs little for a short
 * time. Its size counts less the longer it has waited, so others cannot overtake it for ever.
 *
 * Only +, *, / and square roots are used: they give the same result on every platform.
 */
import { dominantShare } from '../../engine/share-order.js';
import type { PlanOrder, WaitingTasks } from './plan-model.js';

const HOUR_MS = 3_600_000;

/** Work without a known end counts as this long. */
const LONGEST_MS = 720 * HOUR_MS;

interface Aging {
  /** After this time of waiting, the size of a request counts an eighth. 0: only the age counts. */
  readonly ageMs: number;
  /** After this time it is overdue: it gets a promise also behind requests that fit nowhere. */
  readonly overdueMs: number;
}

const AGING: Readonly<Record<PlanOrder, Aging>> = {
  fair: { ageMs: 36 * HOUR_MS, overdueMs: 48 * HOUR_MS },
  'short-first': { ageMs: 720 * HOUR_MS, overdueMs: 720 * HOUR_MS },
  fifo: { ageMs: 0, overdueMs: 0 },
};

export function isOverdue({ sinceMs }: Pick<WaitingTasks, 'sinceMs'>, order: PlanOrder, nowMs: number): boolean {
  return nowMs - sinceMs >= AGING[order].overdueMs;
}

/** Whether its promise holds against smaller requests of its priority. If not, users see it as an estimate. */
export function holdsPromise(request: Pick<WaitingTasks, 'sinceMs'>, order: PlanOrder, nowMs: number): boolean {
  return order !== 'short-first' || isOverdue(request, order, nowMs);
}

export interface Ranking {
  readonly order: PlanOrder;
  readonly nowMs: number;
  /** The amounts of the whole cluster. */
  readonly total: Float64Array;
  /** The ids of requests with a promise. */
  readonly promised: ReadonlySet<number>;
}

/** Sorts the requests of a role. */
export function ordered<R extends WaitingTasks>(requests: readonly R[], ranking: Ranking): R[] {
  const ranked = requests.map((request) => ({ request, rank: rankOf(request, ranking) }));
  ranked.sort((a, b) => compareRanked(a.request, a.rank, b.request, b.rank));
  return ranked.map(({ request }) => request);
}

/** The same order, for two requests. */
export function comparison(ranking: Ranking): (a: WaitingTasks, b: WaitingTasks) => number {
  return (a, b) => compareRanked(a, rankOf(a, ranking), b, rankOf(b, ranking));
}

function compareRanked(a: WaitingTasks, rankA: number, b: WaitingTasks, rankB: number): number {
  if (a.priority !== b.priority) return b.priority - a.priority;
  if (rankA !== rankB) return rankA < rankB ? -1 : 1;
  return a.sinceMs - b.sinceMs || a.id - b.id;
}

/** Requests with a lower rank come first, and before them one whose promise holds. */
function rankOf(request: WaitingTasks, { order, nowMs, total, promised }: Ranking): number {
  const { id, sinceMs, work, count } = request;
  if (promised.has(id) && holdsPromise(request, order, nowMs)) return -Infinity;
  const { ageMs } = AGING[order];
  if (ageMs === 0) return sinceMs;
  const age = (nowMs - sinceMs) / ageMs;
  const factor = 1 + age * age;
  const share = dominantShare(work.need, total) * count;
  return (Math.min(work.lengthMs, LONGEST_MS) * Math.sqrt(share)) / (factor * factor * factor);
}
