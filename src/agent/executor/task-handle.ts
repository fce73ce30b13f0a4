/** The interface between the executor and its tasks. */
import type { TaskSignal } from '../../protocol/messages/task-signals.js';
import type { ProbePlace } from './probe.js';
import type { TaskReport } from './updates.js';

/** Events of a task. `ended` comes once and last, with a terminal state. */
export interface TaskEvents {
  /** `place` is the execution environment for command checks, if the task is a process. */
  running(place?: ProbePlace): void;
  ended(report: TaskReport): void;
}

export interface TaskHandle {
  /**
   * Terminates the task gracefully, and kills it after `graceMs`. After several calls the earliest deadline applies.
   * The report only says how the task ended; the caller knows that it was killed.
   */
  kill(graceMs: number): void;
  /** Only commands take signals, and only while they run. */
  signal?(signal: TaskSignal): void;
  /**
   * Only for a range, and before a kill: starts no further index, and waits up to `maxMs` for its event `running`.
   * Resolves to false if the task has ended.
   */
  seal?(maxMs: number): Promise<boolean>;
}
