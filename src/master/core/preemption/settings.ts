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
   * Limits the work that fair-share preemption may waste. Suppose the value is 1, and a role has been starved for 10
   * minutes. Its task may then preempt a task of equal size with up to 10 minutes of unsaved work. Only work done
   * before the starvation began counts.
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
