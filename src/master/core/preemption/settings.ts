/** The settings of preemption. Times are in milliseconds. */

export interface PreemptionSettings {
  /** How long a request waits before tasks are preempted for it. */
  readonly waitMs: number;
  /** From the inverse offer to the kill; 0: no inverse offers. */
  readonly noticeMs: number;
  /** From SIGTERM to SIGKILL, unless the task's kill policy has a shorter time. */
  readonly gracePeriodMs: number;
  /** No task is preempted before it has run so long. */
  readonly minRuntimeMs: number;
  /** Roles below this part of their fair share preempt tasks of roles above theirs; 0: never. */
  readonly fairShare: number;
  /** For a fair share, victims lose at most so many times the work that the claimant's tasks missed while waiting. */
  readonly maxLoss: number;
  /** Only tasks of these roles, and those below them, can protect themselves with labels; absent: all. */
  readonly protectedRoles?: readonly string[];
}

/** Also the defaults of the flags of `mete master`. */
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
