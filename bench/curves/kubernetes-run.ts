/**
 * One run of Kubernetes, with a pod for each job of `mete load jobs`, at the same times and with the same judge. Nodes
 * have no kubelets, so a pod is only created and bound. Its latency ends when a watch reports the binding.
 */
import { createInterface } from 'node:readline';
import { sleep } from '../../src/base/wait.js';
import { findScenario, workloadOf } from '../../src/sim/load/scenarios.js';
import { type BacklogSample, judge } from '../../src/sim/load/verdict.js';
import { quantile } from '../harness/statistics.js';
import { KubernetesCluster } from './kubernetes-cluster.js';
import { DRAIN_MS } from './load-run.js';
import type { RunPlan } from './paths.js';
import type { Observed } from './points.js';

const PODS = '/api/v1/namespaces/default/pods';
const POD = { containers: [{ name: 'job', image: 'none', resources: { requests: { cpu: '100m', memory: '32Mi' } } }] };

/** Pods never end here, so nodes are large enough for all pods of a run. */
const CAPACITY = { cpu: '10000', memory: '10000Gi', pods: '100000' };

/** The intervals of the load generator. */
const TICK_MS = 4;
const SAMPLE_MS = 50;

interface Pods {
  /** The times of bindings, by the name of the pod. */
  readonly boundMs: Map<string, number>;
  /** The first failure of a request or of the watch. */
  error: Error | null;
}

async function watchPods(cluster: KubernetesCluster): Promise<Pods> {
  const pods: Pods = { boundMs: new Map(), error: null };
  const fail = (): void => void (pods.error ??= new Error('the watch of pods has ended'));
  const response = await cluster.open(`${PODS}?watch=1&resourceVersion=0&fieldSelector=spec.nodeName!%3D`);
  const lines = createInterface(response.on('error', fail)).on('error', fail).on('close', fail);
  lines.on('line', (line) => {
    // Parsing whole pods would take CPU time from the servers.
    const [, name] = /"name":"(pod-\w+)"/.exec(line) ?? [];
    if (name !== undefined && !pods.boundMs.has(name)) pods.boundMs.set(name, performance.now());
  });
  return pods;
}

function arrivalsOf({ rate, seed, durationMs }: RunPlan): number[] {
  const parameters = { ...findScenario('jobs').parameters, rate };
  const times: number[] = [];
  for (const { atMs } of workloadOf({ scenario: 'jobs', parameters, seed }).batches()) {
    if (atMs >= durationMs) break;
    times.push(atMs);
  }
  return times;
}

async function measure(cluster: KubernetesCluster, pods: Pods, plan: RunPlan): Promise<Observed> {
  const { rate, warmUpMs, durationMs } = plan;
  const { boundMs } = pods;
  const arrivals = arrivalsOf(plan);
  const backlog: BacklogSample[] = [];
  const startMs = performance.now();
  let submitted = 0;

  const runUntil = async (endMs: number): Promise<{ cpuMs: number; bound: number }> => {
    for (let atMs = performance.now() - startMs; atMs < endMs; atMs = performance.now() - startMs) {
      cluster.check();
      if (pods.error !== null) throw pods.error;
      if (atMs >= durationMs && boundMs.size === arrivals.length) break;

      while ((arrivals[submitted] ?? Infinity) <= atMs) {
        cluster
          .send(PODS, { metadata: { name: `pod-${submitted++}` }, spec: POD })
          .catch((error: unknown) => (pods.error ??= error as Error));
      }
      if (atMs >= (backlog.at(-1)?.atMs ?? warmUpMs) + SAMPLE_MS)
        backlog.push({ atMs, submitted, tasks: submitted - boundMs.size });
      await sleep(TICK_MS);
    }
    return { cpuMs: cluster.cpuMs(), bound: boundMs.size };
  };
  const first = await runUntil(warmUpMs);
  const last = await runUntil(durationMs);
  await runUntil(durationMs + DRAIN_MS);

  const nowMs = performance.now();
  const waits = arrivals
    .flatMap((atMs, i) => (atMs < warmUpMs ? [] : (boundMs.get(`pod-${i}`) ?? nowMs) - startMs - atMs))
    .sort((a, b) => a - b);
  const [p50Ms, p99Ms] = waits.length === 0 ? [] : [quantile(waits, 0.5), quantile(waits, 0.99)];
  const seconds = (durationMs - warmUpMs) / 1000;
  const bound = last.bound - first.bound;
  const figures = { submittedPerSecond: waits.length / seconds, 'taskLatencyMs.p99': p99Ms ?? Infinity };
  return {
    verdict: judge({ kind: 'rate', backlog, figures, seconds: [], processes: 1, requestedRate: rate }),
    achievedRate: bound / seconds,
    p50Ms,
    p99Ms,
    cpuMs: bound === 0 ? undefined : (last.cpuMs - first.cpuMs) / bound,
  };
}

export async function runKubernetes(
  plan: RunPlan,
  prefix: string,
  directory: string,
  signal: AbortSignal,
): Promise<Observed> {
  const cluster = new KubernetesCluster(prefix, directory, signal);
  try {
    await cluster.startApiServer();
    const status = { capacity: CAPACITY, allocatable: CAPACITY };
    const nodes = Array.from({ length: plan.path.agents }, (_, i) => ({ metadata: { name: `node-${i}` }, status }));
    await Promise.all(nodes.map((node) => cluster.send('/api/v1/nodes', node)));

    // The scheduler is ready when it has bound a pod.
    await cluster.startScheduler();
    const pods = await watchPods(cluster);
    await cluster.send(PODS, { metadata: { name: 'pod-first' }, spec: POD });
    await cluster.until(() => pods.boundMs.delete('pod-first'));

    return await measure(cluster, pods, plan);
  } finally {
    await cluster.close();
  }
}
