/** The timers of a task's time limit, and of the warning before it. */
import { startTimer } from '../../base/long-timer.js';
import { warningIn } from '../../protocol/messages/task-signals.js';
import { endOverdue, type RunningTask } from './running-task.js';
import { warningDelayMs } from './warning.js';

function leftUntil({ startMs }: RunningTask, afterMs: number): number {
  return Math.ceil(Math.max(0, startMs + afterMs - performance.now()));
}

export function awaitLimit(task: RunningTask): void {
  const { limitMs } = task;
  if (limitMs === Infinity) return;

  if (task.timer !== null) clearTimeout(task.timer);
  task.timer = startTimer(() => endOverdue(task, limitMs), leftUntil(task, limitMs));
}

export function awaitWarning(task: RunningTask): void {
  const warning = task.limitMs === Infinity ? null : warningIn(task.info.labels);
  if (warning === null) return;

  const delayMs = leftUntil(task, warningDelayMs(warning, task.limitMs));
  task.warningTimer = startTimer(() => task.handle?.signal?.(warning), delayMs);
}

/** The same limit may arrive many times. A task that is being ended keeps its timers. */
export function changeLimit(task: RunningTask, limitMs: number): void {
  if (limitMs === task.limitMs || task.handle === null || task.killed || task.timedOut) return;

  if (task.timer !== null) clearTimeout(task.timer);
  clearTimeout(task.warningTimer);
  task.timer = null;
  task.limitMs = limitMs;
  awaitLimit(task);
  awaitWarning(task);
}
