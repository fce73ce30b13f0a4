/**
 * Progress of concurrent jobs: progress bars on a terminal, otherwise one line per job for every 10 %. Uses standard
 * error, so that results can be piped.
 */
import { counted } from '../../../base/counted.js';
import type { JobProgress } from '../../../framework/modules/core/job-state.js';
import { createLiveDisplay } from '../live-display.js';
import type { CommandContext } from '../context.js';

export interface JobProgressDisplay {
  update(job: string, progress: JobProgress): void;
  /** Prints a permanent line. */
  say(line: string): void;
  close(): void;
}

const BAR_CELLS = 28;

function bar(fraction: number): string {
  const full = Math.floor(fraction * BAR_CELLS);
  return '█'.repeat(full) + '░'.repeat(BAR_CELLS - full);
}

function describe(progress: JobProgress): string {
  const done = `${counted(progress.finishedTasks, 'task')} done`;
  if (progress.doneUnits >= progress.totalUnits) return done;
  if (!progress.subscribed) return progress.blockedReason === '' ? 'waiting for a master' : progress.blockedReason;
  const parts = [done, `${progress.runningTasks} running`];
  if (progress.agents > 0) parts.push(`on ${counted(progress.agents, 'agent')}`);
  const again = progress.failedTasks + progress.lostTasks;
  if (again > 0) parts.push(`${again} retried`);
  return parts.join(', ');
}

function fractionOf({ doneUnits, totalUnits }: JobProgress): number {
  return totalUnits === 0 ? 1 : Math.min(1, doneUnits / totalUnits);
}

/** The progress display of the named jobs. */
export function createJobProgress(jobs: readonly string[], context: CommandContext): JobProgressDisplay {
  const latest = new Map<string, JobProgress>();
  const tenths = new Map<string, number>();
  const width = Math.max(...jobs.map((job) => job.length));
  const live = createLiveDisplay();
  const line = (job: string, progress: JobProgress): string => {
    const percent = `${Math.floor(fractionOf(progress) * 100)}%`.padStart(4);
    return `${job.padEnd(width)} ${bar(fractionOf(progress))} ${percent}  ${describe(progress)}`;
  };
  const plain = (job: string, progress: JobProgress): void => {
    const tenth = progress.subscribed ? Math.floor(fractionOf(progress) * 10) : -1;
    if (tenths.get(job) === tenth) return;
    tenths.set(job, tenth);
    context.err(`${job}: ${Math.floor(fractionOf(progress) * 100)}%, ${describe(progress)}`);
  };
  return {
    update(job, progress) {
      latest.set(job, progress);
      if (!live.redraws) plain(job, progress);
      else live.show([...latest].map(([name, state]) => line(name, state)));
    },
    say: (text) => live.say(text),
    close: () => live.close(),
  };
}
