/**
 * The workloads of Kueue's performance tests, from their parameters (test/performance/scheduler/configs of
 * github.com/kubernetes-sigs/kueue, Apache-2.0). A queue is a role below that of its cohort. The queues of a cohort
 * share their quotas of 20 cpus each. Two of the tests have no machines: there, an agent has the quota of a cohort.
 */
import { inRacks } from './agent-groups.js';
import {
  type AgentGroup,
  DEFAULT_BEHAVIOR,
  type FrameworkPlan,
  type OfferBehavior,
  type TaskBatch,
  type Workload,
} from './workload.js';

/** Equal jobs of a queue, which are submitted one after the other. */
interface Series {
  readonly jobs: number;
  readonly intervalMs: number;
  /** Of each task. */
  readonly cpus: number;
  readonly lengthMs: number;
  readonly priority: number;
  /** A job is a gang of so many tasks in one rack; absent: it has one task. */
  readonly gang?: number;
}

interface KueueTest {
  readonly name: string;
  readonly about: string;
  readonly cohorts: number;
  /** In each cohort. */
  readonly queues: number;
  /** Of each queue. */
  readonly series: readonly Series[];
  readonly agents: readonly AgentGroup[];
  readonly behavior: OfferBehavior;
  /** The agents have more than the quotas, so these are set as limits. */
  readonly hasLimits?: boolean;
}

const QUEUE_CPUS = 20;

/** Most offers are too small for a waiting large task, so filters are long. */
const BEHAVIOR = { ...DEFAULT_BEHAVIOR, refuseSeconds: 60 };

/** 39,600 cpu-seconds on 600 cpus. */
const BASELINE: KueueTest = {
  name: 'kueue',
  about: '15,000 tasks in 30 queues, as in the performance test of Kueue; takes 66 s at least',
  cohorts: 5,
  queues: 6,
  series: [
    { jobs: 350, intervalMs: 100, cpus: 1, lengthMs: 200, priority: 50 },
    { jobs: 100, intervalMs: 500, cpus: 5, lengthMs: 500, priority: 100 },
    { jobs: 50, intervalMs: 1200, cpus: 20, lengthMs: 1000, priority: 200 },
  ],
  agents: [{ count: 5, resources: 'cpus:120;mem:100000' }],
  behavior: BEHAVIOR,
};

/** 80,500 cpu-seconds on 20,000 cpus. */
const LARGE: KueueTest = {
  name: 'kueue-large',
  about: '50,000 tasks in 1,000 queues, as in the large test of Kueue; takes 4 s at least',
  cohorts: 10,
  queues: 100,
  series: [
    { jobs: 35, intervalMs: 60, cpus: 1, lengthMs: 150, priority: 50 },
    { jobs: 11, intervalMs: 300, cpus: 5, lengthMs: 350, priority: 100 },
    { jobs: 4, intervalMs: 700, cpus: 20, lengthMs: 700, priority: 200 },
  ],
  agents: [{ count: 10, resources: 'cpus:2000;mem:100000' }],
  behavior: BEHAVIOR,
};

/**
 * The work of the baseline in gangs. Kueue has three series of each size: one requires a rack, one prefers it, and one
 * requires it for parts of the gang. Here all of them require one rack, which meets all three.
 */
const TOPOLOGY: KueueTest = {
  ...BASELINE,
  name: 'kueue-topology',
  about: '15,000 gangs in 30 queues and 10 racks, as in the topology test of Kueue; takes 66 s at least',
  series: [
    ...[120, 120, 110].map((jobs) => ({ jobs, intervalMs: 100, gang: 2, cpus: 0.5, lengthMs: 200, priority: 50 })),
    ...[34, 33, 33].map((jobs) => ({ jobs, intervalMs: 500, gang: 4, cpus: 1.25, lengthMs: 500, priority: 100 })),
    ...[17, 17, 16].map((jobs) => ({ jobs, intervalMs: 1200, gang: 8, cpus: 2.5, lengthMs: 1000, priority: 200 })),
  ],
  agents: inRacks([{ count: 640, resources: 'cpus:96;mem:262144' }]),
  behavior: { ...BEHAVIOR, statesDemand: true, statedJobs: 8 },
  hasLimits: true,
};

function workloadOf({ name, about, cohorts, queues, series, agents, behavior, hasLimits }: KueueTest): Workload {
  const cohortRoles = Array.from({ length: cohorts }, (_, i) => `cohort-${i + 1}`);
  const frameworks = cohortRoles.flatMap((cohort) =>
    Array.from({ length: queues }, (_, i): FrameworkPlan => {
      return { name: `${cohort}-queue-${i + 1}`, role: `${cohort}/queue-${i + 1}`, behavior };
    }),
  );
  const limits = Object.fromEntries(cohortRoles.map((role) => [role, `cpus:${queues * QUEUE_CPUS}`]));
  const batches = (): Iterable<TaskBatch> => batchesOf(series, frameworks.length);
  return { name, about, agents, frameworks, ...(hasLimits === true ? { limits } : {}), batches };
}

/** All queues get the same jobs at the same times. */
function* batchesOf(series: readonly Series[], queues: number): Generator<TaskBatch> {
  const ofQueue = series.flatMap(({ jobs, intervalMs, cpus, lengthMs, priority, gang }) => {
    const tasks = gang === undefined ? { count: 1 } : { count: gang, isGang: true, near: 'rack' };
    const common = { ...tasks, need: { cpus, mem: 1 }, lengthMs, priority };
    return Array.from({ length: jobs }, (_, i) => ({ ...common, atMs: i * intervalMs }));
  });
  ofQueue.sort((a, b) => a.atMs - b.atMs || b.priority - a.priority);
  for (const [job, batch] of ofQueue.entries()) {
    for (let framework = 0; framework < queues; framework++) yield { framework, job, ...batch };
  }
}

export const KUEUE_WORKLOADS: Readonly<Record<string, () => Workload>> = Object.fromEntries(
  [BASELINE, LARGE, TOPOLOGY].map((test) => [test.name, () => workloadOf(test)]),
);
