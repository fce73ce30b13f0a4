/** Shared by the benchmarks that play a cluster in use: its two main steps, and one play. */
import type { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { type InUseResult, playInUse, totalMs } from '../../src/sim/in-use/play.js';
import type { InUseOptions } from '../../src/sim/in-use/workload.js';
import { ms } from './problem.js';
import { durationMsOf, type Run } from './run.js';

export const IN_USE_METRICS = {
  'round in use': ms('a cycle, the answers to its offers and the ends of tasks; the mean of 30 rounds'),
  'longest cycle': ms('the longest cycle of those rounds'),
};

export const IN_USE_MAIN_STEPS = { 'round in use': 'a round of offers', 'longest cycle': 'the longest cycle' };

/** Plays the workload, reports its times and offers, and closes the allocator. */
export function timeInUse(run: Run, allocator: HierarchicalAllocator, options: InUseOptions): InUseResult {
  const result = playInUse(allocator, options, durationMsOf);
  allocator.close();

  run.addSample('round in use', totalMs(result.meanRound));
  run.addSample('longest cycle', result.longestCycleMs);
  run.report('offers in use', `${result.runningTasks} tasks run, digest ${result.digest}`);
  return result;
}
