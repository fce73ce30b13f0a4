/** The times at which a command is warned of its end (src/protocol/messages/task-signals.ts). */
import type { Warning } from '../../protocol/messages/task-signals.js';

/** The run time at the warning. One at the very start would end a command that has no handler yet. */
export function warningDelayMs({ beforeMs }: Warning, limitMs: number): number {
  return beforeMs < limitMs ? limitMs - beforeMs : limitMs / 2;
}

/** The part of a preemption's grace period between warning and SIGTERM. `ownGraceMs`: that of the task. */
export function noticeMs({ beforeMs }: Warning, graceMs: number, ownGraceMs: number): number {
  return Math.min(beforeMs, graceMs - Math.min(ownGraceMs, graceMs / 2));
}
