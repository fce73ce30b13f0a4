/**
 * The child process: runs one case with one contender and returns its measurements. All repetitions must have the same
 * results; otherwise the contender is not deterministic, which is an error.
 */
import { existsSync, readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { EngineCounters } from '../../src/allocator/engine/engine.js';
import { isColdTime } from './cold-times.js';
import type { ContenderName, Problem, Scale, Size } from './problem.js';
import { type RepeatLimits, type Result, Run } from './run.js';
import { summarize, type Summary, thinned } from './statistics.js';

/** Durations of one step, in milliseconds. */
export interface Measurement extends Summary {
  readonly metric: string;
  readonly by: 'hand' | 'tinybench';
  /** All samples in order; or evenly spaced quantiles if there are more than `SAMPLES_KEPT`. */
  readonly samples: readonly number[];
  /** If several processes have measured the step: the samples of each. */
  readonly processes?: readonly (readonly number[])[];
  /** The times that tables show are from the first runs in a process, in which V8 compiles the code. */
  readonly isCold?: true;
  /** The times leave out unfinished work. */
  readonly isLowerBound?: true;
}

/** The result of a child process. */
export interface Outcome {
  readonly measurements: readonly Measurement[];
  readonly results: readonly Result[];
  readonly counters: EngineCounters | null;
  readonly warnings: readonly string[];
  /** Memory of the process in megabytes: before the first repetition, and the peak. */
  readonly startRssMb: number;
  readonly peakRssMb: number;
}

/** First argument of a child process. */
export const JOB_FLAG = '--play';

export const SAMPLES_KEPT = 200;

const REPEAT_LIMITS: Readonly<Record<Scale, RepeatLimits>> = {
  tiny: { timeMs: 1, iterations: 2 },
  quick: { timeMs: 150, iterations: 8 },
  default: { timeMs: 500, iterations: 32 },
};

/** A record has only the flags that are set. */
function flagsOf(isCold: boolean, isLowerBound: boolean): Pick<Measurement, 'isCold' | 'isLowerBound'> {
  return { ...(isCold ? { isCold } : {}), ...(isLowerBound ? { isLowerBound } : {}) };
}

/**
 * Runs a case `repeats` times from an empty state, after `warmUps` runs that do not count, in which V8 compiles the
 * code. Rejects if the contender does not exist or the results differ.
 */
export async function measureCase(
  problem: Problem,
  size: Size,
  contender: ContenderName,
  scale: Scale,
  repeats: number,
  warmUps = 0,
  input?: unknown,
): Promise<Outcome> {
  const benchmark = problem.contenders[contender];
  if (benchmark === undefined) throw new Error(`${problem.name} has no contender ${contender}`);
  const startRssMb = process.memoryUsage.rss() / 2 ** 20;
  const warmUp = new Run(REPEAT_LIMITS[scale]);
  for (let i = 0; i < warmUps; i++) await benchmark(warmUp, size, input);
  const run = new Run(REPEAT_LIMITS[scale]);
  let first: Result[] | null = null;
  for (let i = 0; i < repeats; i++) {
    await setImmediate(); // lets the process notice that its parent is gone
    run.results = [];
    await benchmark(run, size, input);
    first ??= run.results;
    const difference = firstDifference(first, run.results);
    if (difference !== null) throw new Error(`run ${i + 1} has other results than the first: ${difference}`);
  }
  // Until here it kept the allocator of the warm-ups alive, and with it the compiled code.
  warmUp.allocator = null;

  const peakMb = peakRssMb();
  run.lastSteps?.();

  const measurements = [...run.timings].map(([metric, { samples, by }]): Measurement => {
    const summary = summarize(samples);
    const isCold = run.timedOnce.has(metric) && isColdTime(problem, summary.median, warmUps, repeats);
    return {
      metric,
      by,
      ...summary,
      samples: thinned(samples, SAMPLES_KEPT),
      ...flagsOf(isCold, run.lowerBounds.has(metric)),
    };
  });
  return {
    measurements,
    results: run.results,
    counters: run.counters,
    warnings: run.warnings,
    startRssMb,
    peakRssMb: peakMb,
  };
}

/** The outcomes of several processes for one contender as one. Their results are equal. */
export function mergeOutcomes(outcomes: readonly Outcome[]): Outcome {
  const first = outcomes[0]!;
  if (outcomes.length === 1) return first;

  const measurements = first.measurements.map(({ metric, by }): Measurement => {
    const parts = outcomes.flatMap((outcome) => outcome.measurements.filter((one) => one.metric === metric));
    const processes = parts.map(({ samples }) => samples);
    const count = parts.reduce((sum, part) => sum + part.count, 0);
    return {
      metric,
      by,
      ...summarize(processes.flat()),
      count,
      samples: thinned(processes.flat(), SAMPLES_KEPT),
      processes,
      ...flagsOf(
        parts.some(({ isCold }) => isCold),
        parts.some(({ isLowerBound }) => isLowerBound),
      ),
    };
  });
  const warnings = [...new Set(outcomes.flatMap((outcome) => outcome.warnings))];
  return { ...first, measurements, warnings, peakRssMb: Math.max(...outcomes.map((outcome) => outcome.peakRssMb)) };
}

/** On Linux, `maxRSS` is at least the size that the parent had when it started this process; `VmHWM` is not. */
function peakRssMb(): number {
  const status = existsSync('/proc/self/status') ? readFileSync('/proc/self/status', 'utf8') : '';
  return Number(/^VmHWM:\s*(\d+) kB/m.exec(status)?.[1] ?? process.resourceUsage().maxRSS) / 1024;
}

/** The first difference between two lists of results; null if they are equal. */
export function firstDifference(a: readonly Result[], b: readonly Result[]): string | null {
  const length = Math.max(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const left = a[i];
    const right = b[i];
    if (left?.label === right?.label && left?.value === right?.value) continue;
    return `result ${i + 1} is ${show(left)} in one and ${show(right)} in the other`;
  }
  return null;
}

function show(result: Result | undefined): string {
  return result === undefined ? 'missing' : `"${result.label}: ${result.value}"`;
}
