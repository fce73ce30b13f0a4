/** Statistics of durations, named like the timers of Mesos. */

const PERCENTILES = { p50: 0.5, p90: 0.9, p95: 0.95, p99: 0.99, p999: 0.999, p9999: 0.9999 };

/** `NAME` is the last duration; the others are `NAME/count`, `/min`, `/max`, `/p50` …. Empty without durations. */
export function timerMetrics(name: string, durations: readonly number[]): Record<string, number> {
  const last = durations.at(-1);
  if (last === undefined) return {};
  const sorted = Float64Array.from(durations).sort();
  const at = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1]!;
  const metrics = { [name]: last, [`${name}/count`]: sorted.length, [`${name}/min`]: sorted[0]! };
  for (const [label, share] of Object.entries({ max: 1, ...PERCENTILES })) metrics[`${name}/${label}`] = at(share);
  return metrics;
}
