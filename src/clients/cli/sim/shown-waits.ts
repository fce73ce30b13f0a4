/** The waits of a simulation for people. Scripts get the values of the histogram. */
import type { Percentiles } from '../../../sim/workloads/model/duration-histogram.js';
import type { SimulationResult } from '../../../sim/workloads/simulate-workload.js';

/** A histogram with two significant digits rounds a duration up by less than this factor. */
const ROUNDING = 1.01;

/** A task that has waited for a whole run of 10 min must not be shown with 10.1 min. */
export function withShownWaits(result: SimulationResult): SimulationResult {
  const { makespanMs, roles, frameworks } = result;
  const shown = (ms: number): number => (ms <= makespanMs * ROUNDING ? Math.min(ms, makespanMs) : ms);

  const withWaits = <Group extends { readonly waitingMs: Percentiles }>(group: Group): Group => {
    const { count, p50, p90, p99, max } = group.waitingMs;
    return { ...group, waitingMs: { count, p50: shown(p50), p90: shown(p90), p99: shown(p99), max: shown(max) } };
  };
  return { ...withWaits(result), roles: roles.map(withWaits), frameworks: frameworks.map(withWaits) };
}
