/** Formats durations and ratios for tables and reports. */
import { digits } from '../../src/charts/units.js';
import { PER_MS, type Unit } from './problem.js';

export { digits };

const SHOWN: Readonly<Record<Unit, string>> = { ms: 'ms', us: 'µs', ns: 'ns', MB: 'MB' };

/** Larger values use the next larger unit. */
const READABLE = 100_000;

/** Formats milliseconds in a unit, or in a larger one if the number would be too long. */
export function duration(timeMs: number, unit: Unit): string {
  const value = timeMs * PER_MS[unit];
  if (value < READABLE) return `${digits(value)} ${SHOWN[unit]}`;
  if (unit === 'ms') return `${digits(timeMs / 1000)} s`;
  return duration(timeMs, unit === 'ns' ? 'us' : 'ms');
}

/** Formats milliseconds in the largest unit in which they are at least 1. */
export function shortDuration(timeMs: number): string {
  if (timeMs >= 1000) return `${digits(timeMs / 1000)} s`;
  if (timeMs >= 1) return duration(timeMs, 'ms');
  return duration(timeMs, timeMs >= 1e-3 ? 'us' : 'ns');
}

/** The value of a step: milliseconds, or megabytes. */
export function amountText(value: number, unit: Unit): string {
  return unit === 'MB' ? `${digits(value)} MB` : shortDuration(value);
}

/** `3.2`; two significant digits below a hundred. */
export function factorText(ratio: number): string {
  return digits(ratio < 100 ? Number(ratio.toPrecision(2)) : Math.round(ratio));
}
