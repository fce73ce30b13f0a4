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
   * Limits the work that fair-share preemption may waste. With 1, a task whose role has been starved for 10 minutes may
   * preempt a task of equal size that had done up to 10 minutes of unsaved work when the starvation began.
   */
  readonly maxLoss: number;
  /**
   * The roles, with their descendants, whose tasks may use labels to protect themselves from preemption. Default: all
   * roles.
   */
  readonly protectedRoles?: readonly string[];
}

/** The default settings, which are also those of the flags of `mete master`. */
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
