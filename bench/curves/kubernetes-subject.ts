/**
 * Kubernetes as a subject, with a pod for each job. Nodes have no kubelets, so a pod is only created and bound. It counts
 * as started when a watch reports the binding.
 */
import type { IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import {
  createDurationHistogram,
  type DurationHistogram,
  recordDuration,
} from '../../src/sim/workloads/model/duration-histogram.js';
import { KubernetesCluster } from './kubernetes-cluster.js';
import type { Subject, SubjectPlan } from './subject.js';

const PODS = '/api/v1/namespaces/default/pods';
const POD = { containers: [{ name: 'job', image: 'none', resources: { requests: { cpu: '100m', memory: '32Mi' } } }] };

const BOUND = 'fieldSelector=spec.nodeName!%3D';

/** A watch from this version begins with all present pods. */
const ANY_VERSION = '0';

/** Pods never end here, so nodes are large enough for all pods of a run. */
const CAPACITY = { cpu: '10000', memory: '10000Gi', pods: '100000' };

interface Pods {
  /** The planned submission of each pod that is not bound, by its name. */
  readonly dueMs: Map<string, number>;
  latencies: DurationHistogram;
  /** The first failure of a request or of the watch. */
  error: Error | null;
}

/** Reads a watch until it ends. Resolves to the version of the last pod, or to `ANY_VERSION` if that has expired. */
async function readWatch(response: IncomingMessage, since: string, pods: Pods): Promise<string> {
  if (response.statusCode !== 200) throw new Error(`the watch of pods was refused with ${response.statusCode}`);

  let version = since;
  for await (const line of createInterface(response)) {
    // Parsing whole pods would take CPU time from the servers.
    const [, name = ''] = /"name":"(pod-\w+)"/.exec(line) ?? [];
    const dueMs = pods.dueMs.get(name);
    if (dueMs !== undefined) recordDuration(pods.latencies, performance.now() - dueMs);
    pods.dueMs.delete(name);
    version = /"resourceVersion":"(\d+)"/.exec(line)?.[1] ?? ANY_VERSION;
  }
  return version;
}

/** A busy API server ends a watch that falls behind, and expects the client to resume it. */
function watchPods(cluster: KubernetesCluster): Pods {
  const pods: Pods = { dueMs: new Map(), latencies: createDurationHistogram(), error: null };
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

export async function openKubernetes({ path, directory, kubernetesPrefix }: SubjectPlan): Promise<Subject> {
  const cluster = new KubernetesCluster(kubernetesPrefix, directory);
  await cluster.startApiServer();

  const status = { capacity: CAPACITY, allocatable: CAPACITY };
  const nodes = Array.from({ length: path.agents }, (_, i) => ({ metadata: { name: `node-${i}` }, status }));
  await Promise.all(nodes.map((node) => cluster.send('/api/v1/nodes', node)));
  await cluster.startScheduler();

  const pods = watchPods(cluster);
  let serial = 0;
  const createPod = (dueMs: number): void => {
    const name = `pod-${serial++}`;
    pods.dueMs.set(name, dueMs);
    cluster.send(PODS, { metadata: { name }, spec: POD }).catch((error: unknown) => (pods.error ??= error as Error));
  };
  const backlog = (): number => {
    cluster.check();
    if (pods.error !== null) throw pods.error;
    return pods.dueMs.size;
  };

  // The scheduler is ready when it has bound a pod.
  createPod(performance.now());
  await cluster.until(() => backlog() === 0);

  return {
    submit: (batches) => batches.forEach(({ atMs }) => createPod(atMs)),
    backlog,
    isDrained: () => backlog() === 0,
    cpuMs: () => Promise.resolve(cluster.cpuMs()),
    takeLatencies() {
      const { latencies } = pods;
      pods.latencies = createDurationHistogram();
      return latencies;
    },
  };
}
