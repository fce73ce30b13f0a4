/**
 * Progress of concurrent modules: progress bars on a terminal, otherwise one line per module for every 10 %. Uses
 * standard error, so that results can be piped.
 */
import { counted } from '../../../base/counted.js';
import type { ModuleProgress } from '../../../framework/modules/core/module-state.js';
import { createLiveDisplay } from '../live-display.js';
import type { CommandContext } from '../context.js';

export interface ModuleProgressDisplay {
  update(module: string, progress: ModuleProgress): void;
  /** Prints a permanent line. */
  say(line: string): void;
  close(): void;
}

const BAR_CELLS = 28;

function bar(fraction: number): string {
  const full = Math.floor(fraction * BAR_CELLS);
  return '█'.repeat(full) + '░'.repeat(BAR_CELLS - full);
}

function describe(progress: ModuleProgress): string {
  const done = `${counted(progress.finishedTasks, 'task')} done`;
  if (progress.doneUnits >= progress.totalUnits) return done;
  if (!progress.subscribed) return progress.blockedReason === '' ? 'waiting for a master' : progress.blockedReason;
  const parts = [done, `${progress.runningTasks} running`];
  if ((progress.startingTasks ?? 0) > 0) parts.push(`${progress.startingTasks} starting`);
  if (progress.agents > 0) parts.push(`on ${counted(progress.agents, 'agent')}`);
  const again = progress.failedTasks + progress.lostTasks;
  if (again > 0) parts.push(`${again} retried`);
  return parts.join(', ');
}

function fractionOf({ doneUnits, totalUnits }: ModuleProgress): number {
  return totalUnits === 0 ? 1 : Math.min(1, doneUnits / totalUnits);
}

/** The progress display of the named modules. */
export function createModuleProgress(modules: readonly string[], context: CommandContext): ModuleProgressDisplay {
  const latest = new Map<string, ModuleProgress>();
  const tenths = new Map<string, number>();
  const width = Math.max(...modules.map((module) => module.length));
  const live = createLiveDisplay();
  const line = (module: string, progress: ModuleProgress): string => {
    const percent = `${Math.floor(fractionOf(progress) * 100)}%`.padStart(4);
    return `${module.padEnd(width)} ${bar(fractionOf(progress))} ${percent}  ${describe(progress)}`;
  };
  const plain = (module: string, progress: ModuleProgress): void => {
    const tenth = progress.subscribed ? Math.floor(fractionOf(progress) * 10) : -1;
    if (tenths.get(module) === tenth) return;
    tenths.set(module, tenth);
    context.err(`${module}: ${Math.floor(fractionOf(progress) * 100)}%, ${describe(progress)}`);
  };
  return {
    update(module, progress) {
      latest.set(module, progress);
      if (!live.redraws) plain(module, progress);
      else live.show([...latest].map(([name, state]) => line(name, state)));
    },
    say: (text) => live.say(text),
    close: () => live.close(),
  };
}
