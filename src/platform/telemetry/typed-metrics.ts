/** The metrics of `/metrics`: tables with their types, help and labels, which prom-client prints. */
import { X509Certificate } from 'node:crypto';
import { getHeapSpaceStatistics } from 'node:v8';
import { isAnyDiskHung } from '../system/file-thread.js';
import type { TlsIdentity } from '../tls/tls.js';
import { Counter, Gauge, Histogram, Registry } from './prom-client-package.js';

/** The value, then that of each label. */
export type Sample = readonly [value: number, ...labels: string[]];

export interface MetricInfo {
  readonly type: 'gauge' | 'counter' | 'histogram';
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
}

/** A metric that is read from a source at each scrape. */
export interface Metric<S> extends MetricInfo {
  readonly read: (source: S) => number | readonly Sample[];
}

/** Users choose the names of roles and jobs, so a metric keeps only its first series. */
export const MAX_SERIES = 2000;

const SECONDS = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10];

export const DROPPED_SERIES: MetricInfo = {
  type: 'gauge',
  name: 'mete_metrics_dropped_series',
  help: `Series that are left out, because their metric has more than ${MAX_SERIES}.`,
  labels: [],
};

export function gauge<S>(name: string, help: string, labels: readonly string[], read: Metric<S>['read']): Metric<S> {
  return { type: 'gauge', name, help, labels, read };
}

export function counter<S>(name: string, help: string, labels: readonly string[], read: Metric<S>['read']): Metric<S> {
  return { type: 'counter', name, help, labels, read };
}

function expiriesOf(tls: TlsIdentity | null): Sample[] {
  const { identity = null, ca = [] } = tls?.material ?? {};
  const endOf = (pem: string): number => Date.parse(new X509Certificate(pem).validTo) / 1000;
  const own: Sample[] = identity === null ? [] : [[endOf(identity.cert), 'own']];
  return ca.length === 0 ? own : [...own, [Math.min(...ca.map(endOf)), 'authority']];
}

function heapSpaces(): Sample[] {
  return getHeapSpaceStatistics().map((space) => [space.space_used_size, space.space_name.replace(/_space$/, '')]);
}

/** By the name of a part of the settings: whether its last reload has failed. */
export type ReloadFailures = ReadonlyMap<string, boolean>;

export interface ProcessFigures {
  readonly tls: TlsIdentity | null;
  readonly reloadFailures?: ReloadFailures | undefined;
}

function reloadsOf({ tls, reloadFailures }: ProcessFigures): Sample[] {
  const parts = [...(reloadFailures ?? [])].map(([part, hasFailed]): Sample => [Number(hasFailed), part]);
  return tls === null ? parts : [...parts, [Number(tls.hasReloadFailed === true), 'certificates']];
}

/** The metrics that masters and agents both have. */
export const PROCESS_METRICS: readonly Metric<ProcessFigures>[] = [
  gauge(
    'mete_certificate_expiry_timestamp_seconds',
    'When the certificate of the process expires (own), and the first of --tls-ca (authority).',
    ['certificate'],
    ({ tls }) => expiriesOf(tls),
  ),
  gauge(
    'mete_reload_failed',
    '1 if the last reload of a part has failed: certificates, acls, credentials or agent_credential.',
    ['part'],
    reloadsOf,
  ),
  gauge('mete_file_system_hung', '1 while a file call, as on a shared folder, does not return.', [], () =>
    Number(isAnyDiskHung()),
  ),
  counter('process_cpu_seconds_total', 'CPU time of the process.', [], () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  }),
  gauge('process_resident_memory_bytes', 'Resident memory of the process.', [], () => process.memoryUsage.rss()),
  gauge('nodejs_heap_space_size_used_bytes', "Used memory in each space of V8's heap.", ['space'], heapSpaces),
  gauge('process_start_time_seconds', 'When the process started.', [], () => performance.timeOrigin / 1000),
];

export class MetricsExporter<S> {
  private readonly histograms = new Registry();

  constructor(private readonly metrics: readonly Metric<S>[]) {}

  /** Adds a histogram of durations. Returns the function that records one, in milliseconds. */
  durations({ name, help }: MetricInfo): (ms: number) => void {
    const histogram = new Histogram({ name, help, buckets: SECONDS, registers: [this.histograms] });
    return (ms) => histogram.observe(ms / 1000);
  }

  /** The text format of Prometheus. */
  print(source: S): Promise<string> {
    const registry = Registry.merge([this.histograms]);
    const registers = [registry];
    let dropped = 0;

    for (const { type, name, help, labels: labelNames, read } of this.metrics) {
      const found = read(source);
      const samples: readonly Sample[] = typeof found === 'number' ? [[found]] : found;
      if (samples.length === 0) continue;

      const options = { name, help, labelNames, registers };
      const metric = type === 'counter' ? new Counter(options) : new Gauge(options);
      for (const [value, ...labels] of samples.slice(0, MAX_SERIES)) metric.labels(...labels).inc(value);
      dropped += Math.max(0, samples.length - MAX_SERIES);
    }
    new Gauge({ name: DROPPED_SERIES.name, help: DROPPED_SERIES.help, registers }).set(dropped);
    return registry.metrics();
  }
}
