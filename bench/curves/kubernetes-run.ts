/**
 * One run of Kubernetes, with a pod for each job of `mete load jobs`, at the same times and with the same judge. Nodes
 * have no kubelets, so a pod is only created and bound. Its latency ends when a watch reports the binding.
 */
import type { IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { sleep } from '../../src/base/wait.js';
import { TICK_MS } from '../../src/sim/load/load-worker.js';
import { findScenario, workloadOf } from '../../src/sim/load/scenarios.js';
import { type BacklogSample, isLimited, judge } from '../../src/sim/load/verdict.js';
import { quantile } from '../harness/statistics.js';
import { KubernetesCluster } from './kubernetes-cluster.js';
import { GROWTH, type RunPlan, warmUpRate } from './paths.js';
import type { Observed } from './points.js';

const PODS = '/api/v1/namespaces/default/pods';
const POD = { containers: [{ name: 'job', image: 'none', resources: { requests: { cpu: '100m', memory: '32Mi' } } }] };

const BOUND = 'fieldSelector=spec.nodeName!%3D';

/** A watch from this version begins with all present pods. */
const ANY_VERSION = '0';

/** Pods never end here, so nodes are large enough for all pods of a run. */
const CAPACITY = { cpu: '10000', memory: '10000Gi', pods: '100000' };

/** As in a load test. */
const SAMPLE_MS = 50;

/** A run ends this long after its last submission. After an overload, its latencies are lower bounds. */
const DRAIN_MS = 3000;

interface Pods {
  /** The times of bindings, by the name of the pod. */
  readonly boundMs: Map<string, number>;
  /** The first failure of a request or of the watch. */
  error: Error | null;
}

/** Reads a watch until it ends. Resolves to the version of the last pod, or to `ANY_VERSION` if that has expired. */
async function readWatch(response: IncomingMessage, since: string, { boundMs }: Pods): Promise<string> {
  if (response.statusCode !== 200) throw new Error(`the watch of pods was refused with ${response.statusCode}`);

  let version = since;
  for await (const line of createInterface(response)) {
    // Parsing whole pods would take CPU time from the servers.
    const [, name] = /"name":"(pod-\w+)"/.exec(line) ?? [];
    if (name !== undefined && !boundMs.has(name)) boundMs.set(name, performance.now());
    version = /"resourceVersion":"(\d+)"/.exec(line)?.[1] ?? ANY_VERSION;
  }
  return version;
}

/** A busy API server ends a watch that falls behind, and expects the client to resume it. */
function watchPods(cluster: KubernetesCluster): Pods {
  const pods: Pods = { boundMs: new Map(), error: null };
  const watch = async (): Promise<never> => {
    let version = ANY_VERSION;
    for (;;) {
      const response = await cluster.watch(`${PODS}?watch=1&resourceVersion=${version}&${BOUND}`);
      version = await readWatch(response, version, pods);
    }
  };

  watch().catch((error: unknown) => (pods.error ??= error as Error));
  return pods;
}

function arrivalsOf({ path, seed, stepMs }: RunPlan): number[] {
  const parameters = { ...findScenario('jobs').parameters, rate: warmUpRate(path), growth: GROWTH, stepMs };
  const times: number[] = [];
  for (const { atMs } of workloadOf({ scenario: 'jobs', parameters, seed }).batches()) {
    if (atMs >= (path.rates.length + 1) * stepMs) break;
    times.push(atMs);
  }
  return times;
}

/** What happened in a step. */
interface Span {
  readonly rate: number;
  readonly fromMs: number;
  readonly backlog: readonly BacklogSample[];
  readonly cpuMs: number;
  readonly bound: number;
}

class Ramp {
  private readonly arrivals: readonly number[];
  private readonly startMs: number;
  private submitted = 0;

  constructor(
    private readonly cluster: KubernetesCluster,
    private readonly pods: Pods,
    private readonly plan: RunPlan,
  ) {
    this.arrivals = arrivalsOf(plan);
    this.startMs = performance.now();
  }

  async run(): Promise<Observed[]> {
    const { path, stepMs } = this.plan;
    await this.runStep(warmUpRate(path), 0);

    const spans: Span[] = [];
    for (const [i, rate] of path.rates.entries()) {
      const span = await this.runStep(rate, (i + 1) * stepMs);
      spans.push(span);
      if (isLimited(this.observedIn(span).verdict)) break;
    }

    await sleep(DRAIN_MS);
    return spans.map((span) => this.observedIn(span));
  }

  private async runStep(rate: number, fromMs: number): Promise<Span> {
    const { cluster, pods, startMs } = this;
    const toMs = fromMs + this.plan.stepMs;
    const before = { cpuMs: cluster.cpuMs(), bound: pods.boundMs.size };
    const backlog: BacklogSample[] = [];

    for (let atMs = fromMs; atMs < toMs;) {
      await sleep(TICK_MS);
      cluster.check();
      if (pods.error !== null) throw pods.error;

      atMs = performance.now() - startMs;
      this.submitUntil(Math.min(atMs, toMs));

      const { submitted } = this;
      const isSampleDue = atMs >= (backlog.at(-1)?.atMs ?? fromMs) + SAMPLE_MS;
      if (isSampleDue) backlog.push({ atMs, submitted, tasks: submitted - pods.boundMs.size });
    }
    return { rate, fromMs, backlog, cpuMs: cluster.cpuMs() - before.cpuMs, bound: pods.boundMs.size - before.bound };
  }

  private submitUntil(atMs: number): void {
    while ((this.arrivals[this.submitted] ?? Infinity) <= atMs) {
      this.cluster
        .send(PODS, { metadata: { name: `pod-${this.submitted++}` }, spec: POD })
        .catch((error: unknown) => (this.pods.error ??= error as Error));
    }
  }

  /** A pod that is not bound counts with its wait so far. */
  private observedIn({ rate, fromMs, backlog, cpuMs, bound }: Span): Observed {
    const { arrivals, pods, startMs, plan } = this;
    const nowMs = performance.now();
    const isInStep = (atMs: number): boolean => atMs >= fromMs && atMs < fromMs + plan.stepMs;
    const waits = arrivals
      .flatMap((atMs, i) => (isInStep(atMs) ? (pods.boundMs.get(`pod-${i}`) ?? nowMs) - startMs - atMs : []))
      .sort((a, b) => a - b);

    const [p50Ms, p99Ms] = waits.length === 0 ? [] : [quantile(waits, 0.5), quantile(waits, 0.99)];
    const seconds = plan.stepMs / 1000;
    const figures = { submittedPerSecond: waits.length / seconds, 'taskLatencyMs.p99': p99Ms ?? Infinity };
    return {
      rate,
      verdict: judge({ kind: 'rate', backlog, figures, seconds: [], processes: 1, requestedRate: rate }),
      achievedRate: bound / seconds,
      p50Ms,
      p99Ms,
      cpuMs: bound === 0 ? undefined : cpuMs / bound,
    };
  }
}

export async function runKubernetes(
  plan: RunPlan,
  prefix: string,
  directory: string,
  signal: AbortSignal,
): Promise<Observed[]> {
  const cluster = new KubernetesCluster(prefix, directory, signal);
  try {
    await cluster.startApiServer();
    const status = { capacity: CAPACITY, allocatable: CAPACITY };
    const nodes = Array.from({ length: plan.path.agents }, (_, i) => ({ metadata: { name: `node-${i}` }, status }));
    await Promise.all(nodes.map((node) => cluster.send('/api/v1/nodes', node)));

    // The scheduler is ready when it has bound a pod.
    await cluster.startScheduler();
    const pods = watchPods(cluster);
    await cluster.send(PODS, { metadata: { name: 'pod-first' }, spec: POD });
    await cluster.until(() => pods.boundMs.delete('pod-first'));

    return await new Ramp(cluster, pods, plan).run();
  } finally {
    await cluster.close();
  }
}
