/** Runs the task of a range of indices (src/protocol/messages/ranges.ts) with the launcher's runner. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LaunchedProcess } from '../../../containers/launch/launcher.js';
import {
  firstIndexLaunch,
  rangeCommand,
  type RangeProgress,
  readProgress,
} from '../../../containers/launch/range-runner.js';
import { signal as signalProcess } from '../../../containers/processes/members.js';
import { listProcesses } from '../../../containers/processes/proc.js';
import { RANGE_MS, rangeOf, succeededLabel } from '../../../protocol/messages/ranges.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { type CommandContext, reportOf, startCommandTask } from '../command-task.js';
import type { ProbePlace } from '../probe.js';
import { setupFailureOf } from '../setup-failure.js';
import type { TaskEvents, TaskHandle } from '../task-handle.js';

/** The interval of reads of the runner's events, after the time limit of the range. */
const POLL_MS = 50;
/** The same interval while a kill waits for the last index. */
const SEAL_POLL_MS = 2;

/** As `startCommandTask`; `running` comes when the last index of the range is known. REQUIRES: `isRange`. */
export function startRangeTask(info: TaskInfo, context: CommandContext, events: TaskEvents): TaskHandle {
  const range = rangeOf(info)!;
  const { runsRanges = false } = context.launcher;
  let runner: LaunchedProcess | null = null;
  let place: ProbePlace | null = null;
  let isReported = false;
  let hasEnded = false;
  let timer: NodeJS.Timeout | undefined;

  /** Reports TASK_RUNNING once: when the range is sealed, or with `isForced` at once. */
  const check = (started: ProbePlace, isForced: boolean): RangeProgress => {
    const progress = readProgress(started.launch.directory, range.last - range.first + 1);
    const { succeededMs, isSealed } = progress;
    clearTimeout(timer);
    if (isReported) return progress;
    isReported = isSealed || isForced;
    if (!isReported) timer = setTimeout(() => check(started, false), POLL_MS);
    else if (succeededMs === null) events.running(started);
    else {
      const delayMs = succeededMs.reduce((sum, ms) => sum + ms, 0);
      const labels = [succeededLabel(succeededMs)];
      events.running({ ...started, range: { labels, succeeded: succeededMs.length, delayMs } });
    }
    return progress;
  };

  const task = startCommandTask(
    info,
    {
      ...context,
      prepare: async (given, kill) => {
        const launch = await context.prepare(given, kill);
        return runsRanges ? { ...launch, command: rangeCommand(launch, range) } : firstIndexLaunch(launch, range);
      },
      started: (process) => context.started((runner = process)),
    },
    {
      running: (started) => {
        place = started ?? null;
        if (started === undefined) return;
        if (runsRanges) timer = setTimeout(() => check(started, false), RANGE_MS);
        else check(started, true);
      },
      ended: (report) => {
        hasEnded = true;
        if (place === null) return events.ended(report);
        const { exit, succeededMs } = check(place, true);
        if (exit === null) return events.ended(report);
        const last = `tasks/${range.prefix}${range.first + (succeededMs?.length ?? 0)}${range.suffix}`;
        const failure = setupFailureOf(exit.status, place.launch.directory, last);
        events.ended(failure ?? reportOf(exit.status, null, exit.missing));
      },
    },
  );
  return {
    signal: (wanted) => {
      const hasRunner = runsRanges && place !== null && check(place, false).succeededMs !== null;
      if (wanted.target !== 'command' || !hasRunner) return task.signal?.(wanted);
      // The command of an index is a child of the runner, and leads a session.
      const command = listProcesses().find(({ pid, parent, session }) => parent === runner?.pid && session === pid);
      if (command !== undefined) signalProcess(command.pid, `SIG${wanted.signal}`);
    },
    seal: async (maxMs) => {
      const endMs = performance.now() + maxMs;
      const isOpen = (): boolean => place !== null && !isReported && !check(place, false).isSealed;

      // The runner does not pass this signal on to its command.
      if (isOpen()) runner?.signal('SIGTERM', 'process');
      while (isOpen() && performance.now() < endMs) await sleep(SEAL_POLL_MS);
      return !hasEnded;
    },
    kill: (graceMs) => {
      // The runner must get the signal before its command ends by it, or it would not grant the grace period.
      if (runsRanges && !isReported) runner?.signal('SIGTERM', 'process');
      task.kill(graceMs);
    },
  };
}
