/** The spread of samples, and whether a difference between two contenders exceeds it. */
import type { Measurement } from './measure-case.js';
import { times } from './numbers.js';
import { quantile } from './statistics.js';

/** The median of a step, and the range in which its samples usually are. */
export interface Estimate {
  readonly median: number;
  readonly low: number;
  readonly high: number;
  readonly count: number;
}

/** Fewer samples have no known spread, and no meaningful quartiles. */
const MIN_SAMPLES = 3;
const MIN_SAMPLES_FOR_QUARTILES = 5;

/** Equal code differs by this factor from process to process, even on a quiet machine. */
const MIN_RATIO = 1.1;

/** The samples of each process, in order. */
export function samplesByProcess({ samples, processes }: Measurement): readonly (readonly number[])[] {
  return processes ?? [samples];
}

function sorted(samples: readonly number[]): number[] {
  return [...samples].sort((a, b) => a - b);
}

/** The range is that between the quartiles, widened to the median of each process: a whole process can be slow. */
export function estimate(processes: readonly (readonly number[])[]): Estimate {
  const all = sorted(processes.flat());
  const tail = all.length < MIN_SAMPLES_FOR_QUARTILES ? 0 : 0.25;
  const medians = processes.map((samples) => quantile(sorted(samples), 0.5));
  return {
    median: quantile(all, 0.5),
    low: Math.min(quantile(all, tail), ...medians),
    high: Math.max(quantile(all, 1 - tail), ...medians),
    count: all.length,
  };
}

/** `±12%`: half of the range, relative to the median. For a ratio, give both of its estimates. '' if it is unknown. */
export function spreadText(...estimates: readonly Estimate[]): string {
  if (estimates.some(({ count }) => count < MIN_SAMPLES)) return '';

  const shares = estimates.map(({ median, low, high }) => (median === 0 ? 0 : (high - low) / 2 / median));
  const percent = Math.round(100 * Math.hypot(...shares));
  return percent > 99 ? '>99%' : `±${percent}%`;
}

/** `3.2x`; `~1.2x` if it is within the noise; `?3.2x` if the samples are too few to know. */
export function ratioText(of: Estimate, to: Estimate): string {
  const ratio = of.median / to.median;
  if (of === to || !Number.isFinite(ratio)) return times(ratio);
  if (Math.min(of.count, to.count) < MIN_SAMPLES) return `?${times(ratio)}`;

  const isNoise = (of.low <= to.high && to.low <= of.high) || Math.max(ratio, 1 / ratio) < MIN_RATIO;
  return `${isNoise ? '~' : ''}${times(ratio)}`;
}

/** Explains the marks, in lines of at most 80 columns. */
export const SPREAD_LEGEND = [
  '±: half the range between the quartiles, or between the medians of processes.',
  '~: the ratio is within the noise. ?: too few samples to know; use --processes 3.',
];
