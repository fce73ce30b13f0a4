/**
 * Converts metrics with Mesos' names (`master/tasks_running`) to the Prometheus text format 0.0.4. Roles and resources
 * in names become labels. Mesos does not distinguish counters and gauges, so all metrics are untyped.
 */
import { TimeSlice } from '../http/time-slices.js';
import { Registry } from './prom-client-package.js';

/** Metrics by Mesos' name. */
export type Metrics = Readonly<Record<string, number>>;

/** Groups of metrics without duplicate names, generated on demand to allow pauses in between. */
export type MetricGroups = Iterable<Metrics>;

export const PROMETHEUS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** Patterns for names that contain labels. Some groups become labels, the rest the metric name. */
const FAMILIES: readonly { pattern: RegExp; labels: readonly string[] }[] = [
  { pattern: /^(allocator\/mesos\/roles)\/(.+)\/(shares\/(?:dominant|usage))$/, labels: ['role'] },
  { pattern: /^(allocator\/mesos\/offer_filters\/roles)\/(.+)\/(active)$/, labels: ['role'] },
  {
    pattern: /^(allocator\/mesos\/quota\/roles)\/(.+)\/resources\/([^/]+)\/([^/]+)$/,
    labels: ['role', 'resource'],
  },
  { pattern: /^(allocator\/mesos\/resources)\/([^/]+)\/([^/]+)$/, labels: ['resource'] },
  {
    pattern: /^(master\/frameworks)\/([^/]+)\/([^/]+)\/roles\/(.+)\/([^/]+)$/,
    labels: ['name', 'framework', 'role'],
  },
  { pattern: /^(master\/frameworks)\/([^/]+)\/([^/]+)\/(.+)$/, labels: ['name', 'framework'] },
  { pattern: /^(master\/waiting_frameworks)\/role_(.+)\/reason_([a-z-]+)$/, labels: ['role', 'reason'] },
  { pattern: /^(master\/task_[a-z_]+)\/source_([a-z_]+)\/reason_([a-z_]+)$/, labels: ['source', 'reason'] },
];

interface Sample {
  readonly metric: string;
  readonly labels: Readonly<Record<string, string>>;
}

function metricName(path: string): string {
  const name = path.replace(/[^a-zA-Z0-9_:]/g, '_');
  return /^(\d|$)/.test(name) ? `_${name}` : name;
}

function sampleOf(path: string): Sample {
  for (const { pattern, labels } of FAMILIES) {
    const groups = pattern.exec(path)?.slice(1);
    if (groups === undefined) continue;
    const head = groups[0]!;
    const values = groups.slice(1, 1 + labels.length);
    const tail = groups.slice(1 + labels.length);
    return {
      metric: metricName([head, ...tail].join('_')),
      labels: Object.fromEntries(values.map((value, i) => [labels[i]!, value])),
    };
  }
  return { metric: metricName(path), labels: {} };
}

/** Longer texts are sent in chunks of about this length. */
const CHUNK_LENGTH = 512 * 1024;

/** Prometheus text in pieces, sorted by name, with pauses. Of duplicate names and labels the first is kept. */
export async function* prometheusPieces(groups: MetricGroups): AsyncGenerator<string> {
  const slice = new TimeSlice();
  const metrics = new Map<string, Map<string, { labels: Sample['labels']; value: number }>>();
  for (const figures of groups) {
    for (const [path, value] of Object.entries(figures)) {
      const { metric, labels } = sampleOf(path);
      if (!metrics.has(metric)) metrics.set(metric, new Map());
      const key = JSON.stringify(labels);
      if (!metrics.get(metric)!.has(key)) metrics.get(metric)!.set(key, { labels, value });
    }
    if (slice.isOver) await slice.next();
  }

  let text = '';
  for (const name of [...metrics.keys()].sort()) {
    // The classes of prom-client have no untyped metric, but a registry prints whatever `get` returns. Its key
    // is fixed, because it takes a name such as `valueOf` for a duplicate.
    const values = [...metrics.get(name)!.values()];
    const registry = new Registry();
    registry.registerMetric({ name: 'only', get: () => ({ name, help: name, type: 'untyped', values }) } as never);
    text += await registry.metrics();
    if (text.length >= CHUNK_LENGTH) {
      yield text;
      text = '';
    }
    if (slice.isOver) await slice.next();
  }
  if (text !== '') yield text;
}

/** The sorted names of a group; those before `next` are written. */
interface Run {
  readonly figures: Metrics;
  readonly names: readonly string[];
  next: number;
}

const headOf = ({ names, next }: Run): string => names[next]!;

/** The JSON object of `/metrics/snapshot` in pieces, sorted by name, without infinite and NaN values. */
export function* snapshotPieces(groups: MetricGroups): Generator<string> {
  const runs: Run[] = [];
  for (const figures of groups) {
    const names = Object.keys(figures)
      .filter((name) => Number.isFinite(figures[name]))
      .sort();
    if (names.length > 0) runs.push({ figures, names, next: 0 });
    yield '';
  }
  // The run with the next name is the last one.
  runs.sort((a, b) => (headOf(a) < headOf(b) ? 1 : -1));
  let separator = '{';
  for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
    const after = runs.at(-1);
    let text = '';
    while (run.next < run.names.length && (after === undefined || headOf(run) <= headOf(after))) {
      const name = run.names[run.next++]!;
      text += `${separator}${JSON.stringify(name)}:${run.figures[name]}`;
      separator = ',';
    }
    yield text;
    if (run.next === run.names.length) continue;
    const head = headOf(run);
    runs.splice(runs.findLastIndex((other) => headOf(other) > head) + 1, 0, run);
  }
  yield separator === '{' ? '{}' : '}';
}
