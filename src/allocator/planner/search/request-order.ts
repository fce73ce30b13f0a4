/**
 * The order of requests in a role: by priority, then by size and age. A request is small if it needs little for a short
 * time. Its size counts less the longer it has waited, so others cannot overtake it for ever.
 *
 * Only +, *, / and square roots are used: they give the same result on every platform.
 */
import { type PlanOrder, shareOf, type WaitingTasks } from './plan-model.js';

const HOUR_MS = 3_600_000;

/** Work without a known end counts as this long. */
const LONGEST_MS = 720 * HOUR_MS;

interface Patience {
  /** After this time of waiting, the size of a request counts an eighth. 0: only the age counts. */
  readonly ageMs: number;
  /** After this time, smaller requests of the same role no longer delay a promised start. */
  readonly promiseMs: number;
}

const PATIENCE: Readonly<Record<PlanOrder, Patience>> = {
  fair: { ageMs: 36 * HOUR_MS, promiseMs: 48 * HOUR_MS },
  'short-first': { ageMs: 720 * HOUR_MS, promiseMs: 720 * HOUR_MS },
  fifo: { ageMs: 0, promiseMs: 0 },
};

/** Whether a request has waited so long that its promise also holds against smaller requests of its role. */
export function isOverdue({ sinceMs }: WaitingTasks, order: PlanOrder, nowMs: number): boolean {
  return nowMs - sinceMs >= PATIENCE[order].promiseMs;
}

export interface Ranking {
  readonly order: PlanOrder;
  readonly nowMs: number;
  /** The amounts of the whole cluster. */
  readonly total: Float64Array;
  /** The ids of requests with a promise. */
  readonly promised: ReadonlySet<number>;
}

/** Sorts the requests of a role. An overdue one with a promise comes first among those of its priority. */
export function ordered<R extends WaitingTasks>(requests: readonly R[], ranking: Ranking): R[] {
  const { order, nowMs, total, promised } = ranking;
  const ranked = requests.map((request) => {
    const isFirst = promised.has(request.id) && isOverdue(request, order, nowMs);
    const share = shareOf(request.work.need, total) * request.count;
    return { request, rank: isFirst ? -Infinity : rankOf(order, request, share, nowMs) };
  });
  ranked.sort((a, b) => {
    const byPriority = b.request.priority - a.request.priority;
    if (byPriority !== 0) return byPriority;
    if (a.rank !== b.rank) return a.rank < b.rank ? -1 : 1;
    return a.request.sinceMs - b.request.sinceMs || a.request.id - b.request.id;
  });
  return ranked.map(({ request }) => request);
}

/** Requests with a lower rank come first. */
function rankOf(order: PlanOrder, { sinceMs, work }: WaitingTasks, share: number, nowMs: number): number {
  const { ageMs } = PATIENCE[order];
  if (ageMs === 0) return sinceMs;
  const age = (nowMs - sinceMs) / ageMs;
  const factor = 1 + age * age;
  return (Math.min(work.lengthMs, LONGEST_MS) * Math.sqrt(share)) / (factor * factor * factor);
}
