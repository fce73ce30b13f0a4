/** Kills a task after it has noted that in its output (src/protocol/messages/kill-notice.ts). */
import { KILL_CAUSE_VARIABLE, KILL_NOTICE_LABEL, type KillCause } from '../../protocol/messages/kill-notice.js';
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import { rangeOf } from '../../protocol/messages/ranges.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { type ProbePlace, runProbe } from './probe.js';
import type { TaskHandle } from './task-handle.js';

/** The file may be on a file system that hangs. */
const MAX_NOTICE_MS = 1000;

/** The notice of a task without one of its own. Its user has not asked for the kill, and would suspect a crash. */
const PREEMPTED = 'echo "mete: this task was preempted at $(date +%FT%T)" >>"$MESOS_SANDBOX/stderr"';

export interface NoticedTask {
  readonly info: TaskInfo;
  readonly handle: TaskHandle | null;
  /** Where the notice runs; null before the command has started, and after the notice. */
  noticePlace: ProbePlace | null;
}

/** The notice goes first, since the container of a task ends with its command. Its time is part of the grace period. */
export function killAfterNotice(task: NoticedTask, graceMs: number, cause: KillCause): void {
  const { info, noticePlace: place } = task;
  const value = labelValue(info.labels, KILL_NOTICE_LABEL) ?? (cause === 'preemption' ? PREEMPTED : undefined);
  task.noticePlace = null;
  if (value === undefined || place === null || graceMs === 0) return task.handle?.kill(graceMs);

  const variables = [{ name: KILL_CAUSE_VARIABLE, value: cause as string }];
  const first = rangeOf(info)?.first;
  if (first !== undefined) variables.push({ name: 'METE_INDEX', value: String(first + (place.range?.succeeded ?? 0)) });

  const endMs = performance.now() + graceMs;
  const probe = { type: 'COMMAND', command: { value, environment: { variables } } } as const;
  void runProbe(probe, place, Math.min(MAX_NOTICE_MS, graceMs / 2), new AbortController().signal).then(() =>
    task.handle?.kill(Math.max(1, endMs - performance.now())),
  );
}
