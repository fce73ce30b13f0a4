/** Shared by the benchmarks that play a cluster in use: its main steps, and its plays. */
import type { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { CallsName } from '../../src/sim/in-use/calls.js';
import { type InUseResult, playInUse, totalMs } from '../../src/sim/in-use/play.js';
import type { InUseOptions } from '../../src/sim/in-use/workload.js';
import { ms } from './problem.js';
import { durationMsOf, type Run } from './run.js';

export const IN_USE_METRICS = {
  'round in use': ms('a cycle, the answers to its offers and the ends of tasks; the mean of 30 rounds'),
  'longest cycle': ms('the longest cycle of those rounds'),
  'in use with rows': ms('the same round through runRows, answerRows and releaseTasks'),
};

export const IN_USE_MAIN_STEPS = { 'round in use': 'a round of offers', 'longest cycle': 'the longest cycle' };

type Make = () => HierarchicalAllocator;

function play(make: Make, options: InUseOptions, calls: CallsName): InUseResult {
  const allocator = make();
  const result = playInUse(allocator, options, durationMsOf, calls);
  allocator.close();
  return result;
}

/** Plays the workload, and reports its times and offers. */
export function timeInUse(run: Run, make: Make, options: InUseOptions, calls: CallsName): InUseResult {
  const result = play(make, options, calls);

  run.addSample('round in use', totalMs(result.meanRound));
  run.addSample('longest cycle', result.longestCycleMs);
  run.report('offers in use', `${result.runningTasks} tasks run, digest ${result.digest}`);
  return result;
}

/** Plays the workload again with other calls. Throws if the offers differ from those of the first play. */
export function replay(first: InUseResult, make: Make, options: InUseOptions, calls: CallsName): InUseResult {
  const result = play(make, options, calls);
  if (result.digest !== first.digest) throw new Error('the offers with rows differ from those with objects');
  return result;
}

/** All steps of `IN_USE_METRICS`, in one process. */
export function timeBothWays(run: Run, make: Make, options: InUseOptions): void {
  const withObjects = timeInUse(run, make, options, 'objects');
  const withRows = replay(withObjects, make, options, 'rows');
  run.addSample('in use with rows', totalMs(withRows.meanRound));
}
