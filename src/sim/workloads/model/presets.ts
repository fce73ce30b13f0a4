/** Predefined workloads by name. */
import { createRandom } from '../../../base/random.js';
import { ARRIVALS } from './arrivals.js';
import { KUEUE_WORKLOADS } from './kueue.js';
import { MESOS_KINDS } from './mesos-kinds.js';
import { DEFAULT_BEHAVIOR, type FrameworkPlan, type TaskBatch, type Workload } from './workload.js';

function mesosMix(): Workload {
  const frameworks: FrameworkPlan[] = [];
  const batches: TaskBatch[] = [];
  for (const [name, kind] of Object.entries(MESOS_KINDS)) {
    const { frameworks: count, tasks, need, tasksPerOffer, shared } = kind;
    for (let i = 1; i <= count; i++) {
      const framework = frameworks.length;
      const role = shared ? name : `${name}-${i}`;
      frameworks.push({ name: `${name}-${i}`, role, behavior: { ...DEFAULT_BEHAVIOR, tasksPerOffer } });
      batches.push({ atMs: 0, framework, job: framework, count: tasks, need, lengthMs: 30_000 });
    }
  }
  const agents = [{ count: 80, resources: 'cpus:64;mem:488000' }];
  const about = 'services, continuous integration and dispatchers, as in the benchmarks of Mesos';
  return { name: 'mesos-mix', about, agents, frameworks, batches: () => batches };
}

/**
 * Two top-level roles: one wants GPUs; the other has a child that wants GPUs, and one that wants CPUs and keeps them.
 */
function hdrfStarvation(): Workload {
  const roles = ['graphics', 'science/simulation', 'science/training'];
  const behavior = { ...DEFAULT_BEHAVIOR, refuseSeconds: 60 };
  const batches = [0, 2].flatMap((framework) => gpuTasks(framework));
  const cpuTasks = { count: 100, need: { cpus: 1, mem: 32 }, lengthMs: Infinity };
  return {
    name: 'hdrf-starvation',
    about: 'two child roles of which one starves, unless the policy is hdrf (Bhattacharya et al., 2013)',
    endMs: 3_600_000,
    agents: [{ count: 100, resources: 'cpus:1;gpus:1;mem:1024' }],
    frameworks: roles.map((role) => ({ name: role.replace('/', '-'), role, behavior })),
    batches: () => [...batches, { atMs: 0, framework: 1, job: 1, ...cpuTasks }],
  };
}

/** More than can run in an hour; about half of those that run also end. */
function gpuTasks(framework: number): TaskBatch[] {
  const common = { atMs: 0, framework, job: framework, count: 100, need: { cpus: 0, mem: 32, gpus: 1 } };
  return Array.from({ length: 100 }, (_, i) => ({ ...common, lengthMs: 50_000 + 1000 * i }));
}

/** In thirtieths of the cluster, a task of one role needs 1 of the cpus and 3 of the memory; of the other, 1 and 1. */
function twoResources(): Workload {
  const behavior = { ...DEFAULT_BEHAVIOR, statesDemand: true, tasksPerOffer: 1, refuseSeconds: 0 };
  const batches = [3072, 1024].map((mem, framework) => {
    return { atMs: 0, framework, job: framework, count: 200, need: { cpus: 1, mem }, lengthMs: 60_000 };
  });
  return {
    name: 'two-resources',
    about: 'two roles with tasks of different shapes (Ghodsi et al., 2011)',
    endMs: 600_000,
    agents: [{ count: 1, resources: 'cpus:30;mem:30720' }],
    frameworks: ['memory-heavy', 'balanced'].map((role) => ({ name: role, role, behavior })),
    batches: () => batches,
  };
}

/** Each role has tasks with the ratio of memory to cpus of one family of agents, which has room for 800 of them. */
function unlikeAgents(): Workload {
  const roles = ['cpu-heavy', 'memory-heavy'];
  return {
    name: 'unlike-agents',
    about: 'agents and tasks of two shapes, at 90 % load (Wang et al., 2013)',
    agents: [
      { count: 50, resources: 'cpus:64;mem:131072' },
      { count: 50, resources: 'cpus:16;mem:262144' },
    ],
    frameworks: roles.map((role) => ({ name: role, role, behavior: DEFAULT_BEHAVIOR })),
    batches: unlikeTasks,
  };
}

/** For 500 s, each role gets 12 tasks a second, which run for 60 s on average: 720 of its 800 run at a time. */
function* unlikeTasks(): Generator<TaskBatch> {
  const random = createRandom(1);
  const needs = [
    { cpus: 4, mem: 8192 },
    { cpus: 1, mem: 16_384 },
  ];
  const meanGapMs = 1000 / (12 * needs.length);

  for (let job = 0, atMs = 0; atMs < 500_000; job++) {
    const framework = random.whole(0, needs.length - 1);
    yield { atMs, framework, job, count: 1, need: needs[framework]!, lengthMs: random.whole(10_000, 110_000) };
    atMs += Math.round(meanGapMs * ARRIVALS.poisson(random));
  }
}

export const PRESETS: Readonly<Record<string, () => Workload>> = {
  'hdrf-starvation': hdrfStarvation,
  ...KUEUE_WORKLOADS,
  'mesos-mix': mesosMix,
  'two-resources': twoResources,
  'unlike-agents': unlikeAgents,
};
