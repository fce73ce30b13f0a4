/** Microsoft's Philly trace as a workload: one role for each group, machines with 8 GPUs. */
import { DEFAULT_BEHAVIOR, type TaskBatch, type Workload } from '../../../src/sim/workloads/model/workload.js';

export const WEEK_MS = 7 * 86_400_000;
export const GPUS_PER_AGENT = 8;
const HEADER = 'timestamp,duration,num_gpus,gpu_time,cluster';

export interface Job {
  /** Since the start of the week before the measured one, which fills the cluster. */
  readonly atMs: number;
  readonly lengthMs: number;
  readonly gpus: number;
  readonly group: string;
}

/** The jobs that are submitted in the week from this day on, and in the week before it. */
export function readJobs(csv: string, day: string): Job[] {
  const [header, ...lines] = csv.trim().split(/\r?\n/);
  if (header !== HEADER) throw new Error(`the trace must start with the line ${HEADER}`);
  const fromMs = Date.parse(`${day}T00:00:00Z`) - WEEK_MS;
  const jobs = lines.map((line): Job => {
    const [time = '', seconds, gpus, , group = ''] = line.split(',');
    const atMs = Date.parse(`${time.replace(' ', 'T')}Z`) - fromMs;
    return { atMs, lengthMs: Math.round(Number(seconds) * 1000), gpus: Number(gpus), group };
  });
  return jobs.filter(({ atMs }) => atMs >= 0 && atMs < 2 * WEEK_MS).sort((a, b) => a.atMs - b.atMs);
}

/** The mean number of GPUs in use during the measured week if no job waits. */
function meanDemand(jobs: readonly Job[]): number {
  const gpuMs = jobs.map(({ atMs, lengthMs, gpus }) => {
    return gpus * Math.max(0, Math.min(atMs + lengthMs, 2 * WEEK_MS) - Math.max(atMs, WEEK_MS));
  });
  return gpuMs.reduce((sum, one) => sum + one, 0) / WEEK_MS;
}

/** `load` is the mean demand as a part of the cluster. */
export function agentsFor(jobs: readonly Job[], load: number): number {
  return Math.max(1, Math.round(meanDemand(jobs) / load / GPUS_PER_AGENT));
}

/** Jobs that need several machines are gangs of equal tasks. */
export function tasksOf({ gpus }: Job): { readonly count: number; readonly gpus: number } {
  const count = Math.ceil(gpus / GPUS_PER_AGENT);
  return { count, gpus: Math.ceil(gpus / count) };
}

export function workloadOf(jobs: readonly Job[], agents: number): Workload {
  const groups = [...new Set(jobs.map(({ group }) => group))].sort();
  const behavior = { ...DEFAULT_BEHAVIOR, statesDemand: true };
  const batches = jobs.map((one, job): TaskBatch => {
    const { atMs, lengthMs, group } = one;
    const { count, gpus } = tasksOf(one);
    const need = { cpus: gpus, mem: 1024 * gpus, gpus };
    return { atMs, framework: groups.indexOf(group), job, count, need, lengthMs, isGang: true };
  });
  const resources = `cpus:${GPUS_PER_AGENT};mem:${1024 * GPUS_PER_AGENT};gpus:${GPUS_PER_AGENT}`;
  return {
    name: 'philly',
    agents: [{ count: agents, resources }],
    frameworks: groups.map((name) => ({ name, role: name, behavior })),
    batches: () => batches,
  };
}
