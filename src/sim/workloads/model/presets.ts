/** Predefined workloads by name. */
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

export const PRESETS: Readonly<Record<string, () => Workload>> = {
  'hdrf-starvation': hdrfStarvation,
  ...KUEUE_WORKLOADS,
  'mesos-mix': mesosMix,
  'two-resources': twoResources,
};
