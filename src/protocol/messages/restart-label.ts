/**
 * The backoff between the runs of an instance. The job controller applies it, and so does an agent that restarts an
 * instance without a master (agent/core/restart-in-place.ts). They pass the counters to each other in a label.
 */
import { backoffMs } from '../../base/backoff.js';
import type { Label } from './common.js';
import { labelValue } from './preemption-labels.js';

/** On a task: its agent may restart it. On a status: its agent has restarted it. */
const RESTART_LABEL = 'mete.restart';

/**
 * The framework message that notifies an agent of a stored stop, whose kill follows after the shutdown delay. The agent
 * records it as a label with this key.
 */
export const STOP_NOTICE = 'mete.stopping';

/** An instance that has run for this time, and longer than its last backoff, starts again with the shortest one. */
const STABLE_MS = 10_000;
const BACKOFF_MS = 1_000;
const BACKOFF_MAX_MS = 300_000;

/** The counters of an instance at the start of a run. */
export interface RestartCounts {
  /** Its earlier runs. */
  readonly restarts: number;
  /** Consecutive runs that ended soon: the exponent of the backoff. */
  readonly backoffs: number;
}

/** The delay before the next start after so many runs that ended soon. */
export function restartDelayMs(backoffs: number): number {
  return backoffs === 0 ? 0 : backoffMs(backoffs - 1, BACKOFF_MS, BACKOFF_MAX_MS);
}

/** Whether a run resets the backoff. `sinceMs` is when it first ran, or passed its health check; null if it never did. */
export function isStable(backoffs: number, sinceMs: number | null, nowMs: number): boolean {
  return sinceMs !== null && nowMs - sinceMs >= Math.max(STABLE_MS, restartDelayMs(backoffs));
}

/** The labels with these counters in place of any former ones. */
export function withRestartCounts(labels: readonly Label[], { restarts, backoffs }: RestartCounts): Label[] {
  return [
    ...labels.filter(({ key }) => key !== RESTART_LABEL),
    { key: RESTART_LABEL, value: `${restarts} ${backoffs}` },
  ];
}

export function restartCountsIn(labels: readonly Label[] | undefined): RestartCounts | null {
  const value = labelValue(labels, RESTART_LABEL);
  const match = value === undefined ? null : /^(\d{1,15}) (\d{1,15})$/.exec(value);
  return match && { restarts: Number(match[1]), backoffs: Number(match[2]) };
}
