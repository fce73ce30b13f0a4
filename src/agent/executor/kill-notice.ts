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

async function writeNotice(task: NoticedTask, value: string, cause: KillCause, maxMs: number): Promise<void> {
  const endMs = performance.now() + maxMs;
  // The notice goes to the file of one index, and a young range has not yet reported which one runs.
  if (task.noticePlace === null && (await task.handle?.seal?.(maxMs)) !== true) return;

  const { info, noticePlace: place } = task;
  task.noticePlace = null;
  if (place === null) return;

  const variables = [{ name: KILL_CAUSE_VARIABLE, value: cause as string }];
  const first = rangeOf(info)?.first;
  if (first !== undefined) variables.push({ name: 'METE_INDEX', value: String(first + (place.range?.succeeded ?? 0)) });

  const probe = { type: 'COMMAND', command: { value, environment: { variables } } } as const;
  await runProbe(probe, place, Math.max(1, endMs - performance.now()), new AbortController().signal);
}

/** The notice goes first, since the container of a task ends with its command. Its time is part of the grace period. */
export function killAfterNotice(task: NoticedTask, graceMs: number, cause: KillCause): void {
  const value = labelValue(task.info.labels, KILL_NOTICE_LABEL) ?? (cause === 'preemption' ? PREEMPTED : undefined);
  const mayHavePlace = task.noticePlace !== null || task.handle?.seal !== undefined;
  if (value === undefined || !mayHavePlace || graceMs === 0) {
    task.noticePlace = null;
    return task.handle?.kill(graceMs);
  }

  const endMs = performance.now() + graceMs;
  void writeNotice(task, value, cause, Math.min(MAX_NOTICE_MS, graceMs / 2)).then(() =>
    task.handle?.kill(Math.max(1, endMs - performance.now())),
  );
}
