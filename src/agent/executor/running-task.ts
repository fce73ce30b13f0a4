/** What the executor knows of a task, and how that decides its final report. */
import { printDuration } from '../../base/duration.js';
import { KILL_GRACE_MS } from '../../base/mesos-defaults.js';
import { IMAGE_DIGEST_LABEL } from '../../protocol/messages/image-digest-label.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { killAfterNotice, type NoticedTask } from './kill-notice.js';
import type { ProbePlace } from './probe.js';
import type { TaskHandle } from './task-handle.js';
import type { CheckStatus, TaskWatch } from './task-watch.js';
import type { TaskReport } from './updates.js';

/** A task group: if one task fails, all are killed. */
export interface Group {
  readonly tasks: RunningTask[];
  /** A task failed or was killed. */
  broken: boolean;
}

export interface RunningTask extends NoticedTask {
  /** Null for a single task. */
  readonly group: Group | null;
  handle: TaskHandle | null;
  killed: boolean;
  /** It has got `HOLDER_DONE`. */
  isDone?: boolean;
  timedOut: boolean;
  /** When its time began, by `performance.now`, and how much it has; Infinity: it has no limit. */
  startMs: number;
  limitMs: number;
  timer: NodeJS.Timeout | null;
  /** Of its warning; after a preemption, of the SIGTERM that follows it. */
  warningTimer: NodeJS.Timeout | undefined;
  /** The running checks. */
  watch: TaskWatch | null;
  healthy: boolean | undefined;
  checkStatus: CheckStatus | undefined;
  /** What only the executor knows of its container. */
  containerStatus: NonNullable<TaskReport['containerStatus']>;
  /** Why the executor has ended it, as a sentence; '' if its framework has asked for that. */
  cause: string;
  /** It was killed by its health check. */
  unhealthy: boolean;
}

export function containerStatusOf({ containerId, networkInfos = [] }: ProbePlace): RunningTask['containerStatus'] {
  return {
    ...(containerId === undefined ? {} : { containerId: containerId as ContainerId }),
    ...(networkInfos.length === 0 ? {} : { networkInfos }),
  };
}

/** The labels of the first TASK_RUNNING. */
export function startLabelsOf({ range, imageDigest }: ProbePlace): Pick<TaskReport, 'labels'> {
  if (range !== undefined) return { labels: range.labels };
  return imageDigest === undefined ? {} : { labels: [{ key: IMAGE_DIGEST_LABEL, value: imageDigest }] };
}

export function graceOf({ info }: RunningTask): number {
  return info.killPolicy?.gracePeriodMs ?? KILL_GRACE_MS;
}

export function endOverdue(task: RunningTask, limitMs: number): void {
  if (task.killed) return;
  task.timedOut = true;
  task.cause = `It exceeded its time limit of ${printDuration(limitMs)}.`;
  task.watch?.end();
  killAfterNotice(task, graceOf(task), 'timeout');
}

/** Adjusts a report: the reason for a kill takes precedence over the exit status. */
export function finalReport(task: RunningTask, report: TaskReport): TaskReport {
  if (!task.killed && !task.timedOut) return report;
  if (task.isDone === true) return { state: 'TASK_FINISHED', message: 'It has ended with the command of its job' };

  const { reason: _reason, takenPort: _takenPort, ...rest } = report;
  const ended = task.cause === '' ? rest : { ...rest, message: `${task.cause} ${report.message ?? ''}`.trimEnd() };
  if (task.timedOut) return { ...ended, state: 'TASK_FAILED', reason: 'REASON_MAX_COMPLETION_TIME_REACHED' };
  return { ...ended, state: 'TASK_KILLED', ...(task.unhealthy ? { healthy: false } : {}) };
}

/** Ends its checks and timers. */
export function stopWatching({ watch, timer, warningTimer }: RunningTask): void {
  watch?.end();
  if (timer !== null) clearTimeout(timer);
  clearTimeout(warningTimer);
}
