/**
 * Synthetic workloads with the characteristics of real clusters. Sources of the figures:
 *
 * - tasks per job, and burstiness of arrivals: Facebook's Hadoop cluster, 2009, in the samples of SWIM
 *   (github.com/SWIMProjectUCB/SWIM): 85 % of the jobs have one task, 1 % of them more than half of all tasks; the
 *   standard deviation of gaps is 1.7 times their mean;
 * - resources and run times of tasks, and the machines: Alibaba's GPU cluster, 2023, "openb"
 *   (github.com/alibaba/clusterdata); a fraction of a GPU counts as a whole one.
 *
 * The arrival rate of jobs is derived from the requested load.
 */
import { createRandom, type Random } from '../../../base/random.js';
import { amountsOf, amountsOfAgents, KINDS } from './amounts.js';
import { ARRIVALS } from './arrivals.js';
import { meanOf, type Quantiles, valueAt } from './quantiles.js';
import {
  type AgentGroup,
  DEFAULT_BEHAVIOR,
  type FrameworkPlan,
  type Need,
  type TaskBatch,
  type Workload,
} from './workload.js';

export interface SyntheticOptions {
  readonly seed: number;
  /** Total number of tasks. */
  readonly tasks: number;
  readonly frameworks: number;
  /** Number of roles; frameworks are distributed over them. */
  readonly roles: number;
  /** Number of parent roles; roles are distributed over them. Absent: roles have no parent. */
  readonly branches?: number;
  /** Number of machines in the published mix, or custom groups. */
  readonly agents: number | readonly AgentGroup[];
  /** Average demand as a share of the scarcest resource; above 1 the backlog keeps growing. */
  readonly load: number;
  /** Larger jobs are cut to so many tasks; absent: 6,000, as published. */
  readonly maxJobTasks?: number | undefined;
  /** Scales run times to this mean; absent: 1 h 40 min, as published. */
  readonly meanLengthMs?: number;
}

const JOB_TASKS: Quantiles = [
  [0, 1],
  [0.85, 1],
  [0.9, 10],
  [0.95, 88],
  [0.99, 655],
  [1, 6000],
];
const CPUS: Quantiles = [
  [0, 1],
  [0.1, 3.2],
  [0.5, 11.3],
  [0.9, 16.4],
  [0.99, 32],
  [1, 96],
];
const MEM_GIB: Quantiles = [
  [0, 1],
  [0.1, 5.5],
  [0.5, 40.6],
  [0.9, 57],
  [0.99, 123],
  [1, 384],
];
const LENGTH_SECONDS: Quantiles = [
  [0, 10],
  [0.1, 80],
  [0.5, 540],
  [0.9, 6574],
  [0.99, 99_719],
  [1, 300_000],
];
const MEAN_LENGTH_MS = meanOf(LENGTH_SECONDS) * 1000;
const WITHOUT_GPU = 0.13;
const SEVERAL_GPUS = 0.01;

/** The most common machine; for other agents the resources of tasks are scaled relative to it. */
const REFERENCE_MACHINE = { cpus: 96, memGib: 384 };
const MIB = 1024;
const MACHINES: readonly (readonly [share: number, cpus: number, memGib: number, gpus: number])[] = [
  [549, 96, 384, 8],
  [387, 104, 512, 2],
  [129, 32, 256, 0],
  [107, 16, 120, 2],
  [59, 96, 512, 0],
  [39, 128, 768, 8],
];

/** Machines in the published mix, at least one of the most common kind. */
export function publishedMachines(count: number): AgentGroup[] {
  const all = MACHINES.reduce((sum, [share]) => sum + share, 0);
  let left = count;
  const groups: AgentGroup[] = [];
  for (const [share, cpus, memGib, gpus] of [...MACHINES].reverse()) {
    const isLast = share === MACHINES[0]![0];
    const own = isLast ? left : Math.min(left - 1, Math.round((count * share) / all));
    left -= own;
    const resources = `cpus:${cpus};mem:${memGib * MIB}${gpus === 0 ? '' : `;gpus:${gpus}`}`;
    if (own > 0) groups.unshift({ count: own, resources });
  }
  return groups;
}

function roleOf(number: number, branches?: number): string {
  const role = `role-${number + 1}`;
  return branches === undefined ? role : `branch-${(number % branches) + 1}/${role}`;
}

export function syntheticWorkload(options: SyntheticOptions): Workload {
  const { seed, tasks, frameworks, roles, branches } = options;
  const agents = typeof options.agents === 'number' ? publishedMachines(options.agents) : options.agents;
  const plans = Array.from({ length: frameworks }, (_, i): FrameworkPlan => {
    return { name: `framework-${i + 1}`, role: roleOf(i % roles, branches), behavior: DEFAULT_BEHAVIOR };
  });
  const scale = scaleOf(agents, options);
  const batches = (): Iterable<TaskBatch> => jobs(createRandom(seed), scale, tasks, frameworks);
  return { name: 'synthetic', agents, frameworks: plans, batches };
}

interface Scale {
  /** Resources of the largest agent: the maximum for a task. */
  readonly largest: Required<Need>;
  readonly needs: number;
  readonly maxJobTasks: number;
  readonly meanLengthMs: number;
  readonly meanGapMs: number;
}

function scaleOf(agents: readonly AgentGroup[], options: SyntheticOptions): Scale {
  const { load, meanLengthMs = MEAN_LENGTH_MS, maxJobTasks = Infinity } = options;
  const total = amountsOfAgents(agents);
  const largest = { cpus: 0, mem: 0, gpus: 0 };
  for (const { resources } of agents) {
    const amounts = amountsOf(resources);
    for (const kind of KINDS) largest[kind] = Math.max(largest[kind], amounts[kind] ?? 0);
  }
  const needs = Math.min(1, largest.cpus / REFERENCE_MACHINE.cpus);
  const shares = [
    (meanOf(CPUS) * needs) / total.cpus,
    (meanOf(MEM_GIB) * MIB * needs) / total.mem,
    total.gpus === 0 ? 0 : (1 - WITHOUT_GPU) / total.gpus,
  ];
  const taskMs = meanLengthMs * Math.max(...shares);
  return { largest, needs, maxJobTasks, meanLengthMs, meanGapMs: (meanOf(JOB_TASKS, maxJobTasks) * taskMs) / load };
}

function* jobs(random: Random, scale: Scale, tasks: number, frameworks: number): Generator<TaskBatch> {
  let atMs = 0;
  let left = tasks;
  for (let job = 1; left > 0; job++) {
    const count = Math.min(left, scale.maxJobTasks, Math.round(valueAt(JOB_TASKS, random.unit())));
    left -= count;
    const need = needOf(random, scale);
    const lengthMs = heavyLengthMs(scale.meanLengthMs, random);
    yield { atMs, framework: random.whole(0, frameworks - 1), job, count, need, lengthMs };
    atMs += Math.round(scale.meanGapMs * ARRIVALS.bursty(random));
  }
}

/**
 * A random run time in whole milliseconds, from the published distribution scaled to this mean. Half of the tasks run
 * for less than a tenth of the mean, one in a hundred at least 17 times as long.
 */
export function heavyLengthMs(meanMs: number, random: Random): number {
  return Math.max(1, Math.round((valueAt(LENGTH_SECONDS, random.unit()) * 1000 * meanMs) / MEAN_LENGTH_MS));
}

function needOf(random: Random, { largest, needs }: Scale): Need {
  const cpus = Math.min(largest.cpus, Math.max(0.1, Math.round(valueAt(CPUS, random.unit()) * needs * 10) / 10));
  const mem = Math.min(largest.mem, Math.max(32, Math.round(valueAt(MEM_GIB, random.unit()) * needs * MIB)));
  const kind = random.unit();
  const wanted = kind < WITHOUT_GPU ? 0 : kind < 1 - SEVERAL_GPUS ? 1 : random.whole(2, 8);
  const gpus = Math.min(wanted, largest.gpus);
  return gpus === 0 ? { cpus, mem } : { cpus, mem, gpus };
}
