/** Predicts the tasks that frameworks will submit, assuming the same amount and bursts as in the recent past. */

/** Equal tasks that a framework submits in the future. */
export interface Arrival {
  /** The time of the submission, relative to now. */
  readonly atMs: number;
  readonly count: number;
}

/**
 * The maximum number of predicted submissions per client. If there are more tasks, neighbours in time are merged: 100
 * tasks become 20 submissions of 5.
 */
const MAX_ARRIVALS = 20;

/**
 * Predicts submissions by mirroring the recent past. For example, if a task started 5 minutes ago, another task is
 * expected 5 minutes from now.
 */
export function arrivalsOf(startedAgoMs: readonly number[]): Arrival[] {
  const sorted = Float64Array.from(startedAgoMs).sort();
  const size = Math.ceil(sorted.length / MAX_ARRIVALS);
  const arrivals: Arrival[] = [];
  for (let at = 0; at < sorted.length; at += size) {
    const group = sorted.slice(at, at + size);
    arrivals.push({ atMs: group[group.length >> 1]!, count: group.length });
  }
  return arrivals;
}
