/** Reads every counter of `/metrics` in a simulated cluster. Prometheus takes any fall for a restart of the process. */
import type { JobCluster } from '../../bench/jobs/submissions/job-cluster.js';
import { AGENT_METRICS } from '../../src/agent/shell/metrics.js';
import { MASTER_METRICS } from '../../src/daemon/master-metrics.js';
import { jobFiguresOf } from '../../src/jobs/shell/metrics.js';
import type { Metric } from '../../src/platform/telemetry/typed-metrics.js';

const INTERVAL_MS = 500;

export class CounterWatch {
  /** The last values of each process, by its state. */
  private readonly known = new WeakMap<object, Map<string, number>>();
  private dueMs = 0;

  /** Describes a counter that has fallen; null if none has. */
  scrape({ master, jobs, agents }: JobCluster, nowMs: number): string | null {
    if (nowMs < this.dueMs) return null;
    this.dueMs = nowMs + INTERVAL_MS;

    const found = jobs?.alive === true ? [...jobs.state.jobs.values()].map((job) => ({ state: jobs.state, job })) : [];
    const falls = [
      ...this.fallsOf(MASTER_METRICS, { state: master.state, jobs: jobFiguresOf(found, nowMs) }),
      ...[...agents.values()].flatMap(({ process }) => this.fallsOf(AGENT_METRICS, { state: process.state })),
    ];
    return falls[0] ?? null;
  }

  private fallsOf(metrics: readonly Metric<never>[], source: { state: object; jobs?: object }): string[] {
    const before = this.known.get(source.state) ?? new Map<string, number>();
    const now = new Map<string, number>();
    for (const { name, read } of metrics.filter(({ type }) => type === 'counter')) {
      const found = read(source as never);
      for (const [value, ...labels] of typeof found === 'number' ? [[found]] : found)
        now.set(`${name}{${labels.join()}}`, value);
    }
    this.known.set(source.state, now);

    // A job that replaces another of the same name starts at 0.
    const fallen = [...now].filter(([series, value]) => value !== 0 && value < (before.get(series) ?? 0));
    return fallen.map(([series, value]) => `the counter ${series} fell from ${before.get(series)} to ${value}`);
  }
}
