/**
 * Durations in HDR histograms: compact, with two significant digits. They store microseconds and return milliseconds,
 * can be added up over time and processes, and serialized as text.
 */
import { build, decodeFromCompressedBase64, encodeIntoCompressedBase64, type Histogram } from './histogram-package.js';

export type DurationHistogram = Histogram;

/** Milliseconds. */
export interface Percentiles {
  readonly count: number;
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly max: number;
}

/** Ten years; longer durations are clamped. */
const MAX_US = 3e14;

export function createDurationHistogram(): DurationHistogram {
  return build({ bitBucketSize: 32, autoResize: true, numberOfSignificantValueDigits: 2 });
}

export function recordDuration(times: DurationHistogram, ms: number, count = 1): void {
  times.recordValueWithCount(Math.min(MAX_US, Math.max(0, Math.round(ms * 1000))), count);
}

/** The duration of this percentile in milliseconds; 0 without samples. */
export function percentileMs(times: DurationHistogram, percent: number): number {
  return times.totalCount === 0 ? 0 : times.getValueAtPercentile(percent) / 1000;
}

export function percentilesOf(times: DurationHistogram): Percentiles {
  const [p50, p90, p99, max] = [50, 90, 99, 100].map((percent) => percentileMs(times, percent));
  return { count: times.totalCount, p50: p50!, p90: p90!, p99: p99!, max: max! };
}

/** The serialization format of HdrHistogram in all languages. */
export function packDurations(times: DurationHistogram): string {
  return encodeIntoCompressedBase64(times);
}

/** Adds a serialized histogram, also of another process. */
export function addDurations(times: DurationHistogram, packed: string): void {
  times.add(decodeFromCompressedBase64(packed));
}
