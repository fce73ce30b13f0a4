/**
 * Labels of tasks and statuses that control preemption (docs/run/preemption.md). Agents report labels to a new leader,
 * so they survive a failover.
 */
import type { Label } from './common.js';

export const PREEMPTION_LABELS = {
  /** `false`: the task is never preempted. */
  preemptible: 'mete.preemptible',
  /** The task is not preempted before it has run so long: seconds, or a duration such as `10m`. */
  minRuntime: 'mete.min-runtime',
  /** An integer; default: the priority of the request for which the task's offer was made. */
  priority: 'mete.priority',
  /** Tasks of a framework with the same value are preempted together. */
  gang: 'mete.gang',
  /** Set by the master: the preemptors for which earlier runs were preempted, separated by spaces. */
  preemptedFor: 'mete.preempted-for',
  /** Set by the master: the running time that these runs lost, in seconds. */
  lostSeconds: 'mete.lost-seconds',
  /** Set by the master: the task runs in a gap that the plan has lent. */
  lent: 'mete.lent',
  /** In a status update, with any value: the task has just saved its work. */
  checkpoint: 'mete.checkpoint',
} as const;

/** The value of the last label with this key; '' if it has none, undefined without such a label. */
export function labelValue(labels: readonly Label[] | undefined, key: string): string | undefined {
  const found = labels?.findLast((label) => label.key === key);
  return found === undefined ? undefined : (found.value ?? '');
}
