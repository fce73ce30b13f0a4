/** Measures the rounds of a cluster in use on each available engine. Times are printed only if all make the same offers. */
import type { EngineFactory } from '../../../allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../../allocator/hierarchical-allocator.js';
import { type InUseResult, playInUse, totalMs } from '../../../sim/in-use/play.js';
import type { InUseOptions } from '../../../sim/in-use/workload.js';
import { formatTable } from '../table.js';
import { fastestRun } from './demo-warm-run.js';

function durationMsOf(step: () => void): number {
  const startMs = performance.now();
  step();
  return performance.now() - startMs;
}

function measure(engine: EngineFactory, options: InUseOptions): InUseResult {
  const allocator = new HierarchicalAllocator({ engine });
  const result = playInUse(allocator, options, durationMsOf);
  allocator.close();
  return result;
}

/** Throws if the offers of the engines differ. */
export function demonstrateInUse(
  engines: readonly { name: string; factory: EngineFactory }[],
  options: InUseOptions,
): string {
  const results = engines.map(({ name, factory }) => ({
    name,
    ...fastestRun(
      () => measure(factory, options),
      ({ meanRound }) => totalMs(meanRound),
    ),
  }));
  for (const { name, digest } of results) {
    if (digest !== results[0]!.digest) throw new Error(`${name} and ${results[0]!.name} differ`);
  }

  const bestMs = Math.min(...results.map(({ meanRound }) => totalMs(meanRound)));
  const rows = results.map(({ name, meanRound, longestCycleMs, runningTasks }) => {
    const roundMs = totalMs(meanRound);
    const times = [roundMs, longestCycleMs].map((timeMs) => `${timeMs.toFixed(2)} ms`);
    return [name, ...times, String(runningTasks), `${(roundMs / bestMs).toFixed(2)} x`];
  });
  const agreement = results.length > 1 ? '\nBoth engines made the same offers in the same order.' : '';
  return formatTable(['engine', 'round (mean)', 'longest cycle', 'running tasks', 'ratio'], rows) + agreement;
}
