/**
 * Tasks on agents with resources that are reserved for their role. They take what is free in the pools during all of
 * their time, and the rest from the unreserved resources. Only the rest counts against limits and headroom.
 */
import type { FreeAmounts } from './free-amounts.js';
import type { Draw, PlannedWork, Slot } from './plan-model.js';

/** Where and when tasks would run: from step `first` to step `last`. */
export interface Span {
  readonly agent: number;
  readonly first: number;
  readonly last: number;
  /** The most that they may take from each pool; absent: all. */
  readonly within?: readonly Draw[] | undefined;
}

function freeIn(free: FreeAmounts, { first, last, within }: Span, pool: number, kind: number): number {
  const most = within === undefined ? Infinity : (within.find((draw) => draw.pool === pool)?.amounts[kind] ?? 0);
  return Math.min(most, free.least(pool, kind, first, last));
}

/** The number of tasks, at most `most`, that fit. REQUIRES: the work has pools on the agent. */
export function tasksWithPools(free: FreeAmounts, work: PlannedWork, span: Span, most: number): number {
  const { need, pools, quota } = work;
  const { agent, first, last } = span;
  let tasks = most;
  for (let k = 0; k < need.length && tasks > 0; k++) {
    if (need[k] === 0) continue;
    let amount = free.least(agent, k, first, last);
    for (let step = first; step <= last && amount > 0; step++) {
      amount = Math.min(amount, free.sums.allowed(quota, k, step));
    }
    for (const pool of pools!.get(agent)!) amount += freeIn(free, span, pool, k);
    tasks = Math.min(tasks, Math.floor(amount / need[k]!));
  }
  return tasks;
}

/** What so many tasks take from the pools. */
export function drawsOf(free: FreeAmounts, { need, pools }: PlannedWork, span: Span, count: number): Draw[] {
  const missing = Array.from(need, (one) => one * count);
  return pools!.get(span.agent)!.flatMap((pool) => {
    const amounts = missing.map((amount, k) => Math.min(amount, freeIn(free, span, pool, k)));
    amounts.forEach((amount, k) => (missing[k]! -= amount));
    return amounts.some((amount) => amount > 0) ? [{ pool, amounts }] : [];
  });
}

/** What the tasks of a slot need of a kind in a row: that of its agent, or one of its pools. */
export function amountIn({ need }: PlannedWork, { agent, count, draws }: Slot, row: number, kind: number): number {
  if (row !== agent) return draws?.find(({ pool }) => pool === row)?.amounts[kind] ?? 0;
  let amount = need[kind]! * count;
  if (draws !== undefined) for (const { amounts } of draws) amount -= amounts[kind]!;
  return amount;
}
