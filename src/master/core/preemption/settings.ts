/** The settings of preemption. Times are in milliseconds. */

export interface PreemptionSettings {
  /** How long a request waits before tasks are preempted for it. */
  readonly waitMs: number;
  /** The time from the notice (an inverse offer) to the kill. With 0, no notice is sent. */
  readonly noticeMs: number;
  /** The time from SIGTERM to SIGKILL, unless the task's kill policy has a shorter one. */
  readonly gracePeriodMs: number;
  /** No task is preempted before it has run this long. */
  readonly minRuntimeMs: number;
  /** A role below this fraction of its fair share may preempt roles above their fair share. 0 turns this rule off. */
  readonly fairShare: number;
  /**
   * Limits the unsaved work that a victim of fair-share preemption may lose, as a multiple of the time for which the
   * preemptor's role has been starved of its share. For example, with the value 2 and after 10 minutes of starvation, a
   * victim as large as the waiting task may lose 20 minutes. Work done since the starvation began is not counted.
   */
  readonly maxLoss: number;
  /**
   * Only tasks in these roles and their descendants may protect themselves from preemption with labels. Default: all
   * roles.
   */
  readonly protectedRoles?: readonly string[];
}

/** The default settings. The flags of `mete master` use the same defaults. */
export const PREEMPTION_DEFAULTS = {
  waitMs: 30_000,
  noticeMs: 10_000,
  gracePeriodMs: 30_000,
  minRuntimeMs: 0,
  fairShare: 0,
  maxLoss: 1,
} as const satisfies PreemptionSettings;

/** The time between two checks of the waiting requests. */
export function checkIntervalMs({ waitMs }: PreemptionSettings): number {
  return Math.min(Math.max(Math.round(waitMs / 10), 1000), 60_000);
}
