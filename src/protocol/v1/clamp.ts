/**
 * Numbers by which clients of Mesos say "no limit", such as Infinity and 2^64 - 1. Our messages cannot hold them, so
 * fields that are marked `clamped` get the nearest number that they can hold.
 */

/** NaN counts as unset. */
export function clampDouble(value: number): number | undefined {
  return Number.isNaN(value) ? undefined : Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, value));
}

export function clampInteger(value: number): number {
  return Math.min(Number.MAX_SAFE_INTEGER, value);
}
