/**
 * Converts metrics with Mesos' names (`master/tasks_running`) to the Prometheus text format 0.0.4. Roles and resources
 * in names become labels. Mesos does not distinguish counters and gauges, so all metrics are untyped.
 */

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
  readonly labels: string;
}

function metricName(path: string): string {
  const name = path.replace(/[^a-zA-Z0-9_:]/g, '_');
  return /^(\d|$)/.test(name) ? `_${name}` : name;
}

function labelText(name: string, value: string): string {
  const escaped = value.replace(/\\/g, '\\\\').replace(/"/g, '\\"').replace(/\n/g, '\\n');
  return `${name}="${escaped}"`;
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
      labels: `{${values.map((value, i) => labelText(labels[i]!, value)).join(',')}}`,
    };
  }
  return { metric: metricName(path), labels: '' };
}

function printValue(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  return String(value);
}

/** Prometheus text in pieces, sorted by name. Of duplicate names and labels the first is kept. */
export function* prometheusPieces(groups: MetricGroups): Generator<string> {
  const metrics = new Map<string, Map<string, number>>();
  for (const figures of groups) {
    for (const [path, value] of Object.entries(figures)) {
      const { metric, labels } = sampleOf(path);
      const samples = metrics.get(metric) ?? new Map<string, number>();
      metrics.set(metric, samples);
      if (!samples.has(labels)) samples.set(labels, value);
    }
    yield '';
  }
  for (const metric of [...metrics.keys()].sort()) {
    let text = `# TYPE ${metric} untyped\n`;
    for (const [labels, value] of metrics.get(metric)!) text += `${metric}${labels} ${printValue(value)}\n`;
    yield text;
  }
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
