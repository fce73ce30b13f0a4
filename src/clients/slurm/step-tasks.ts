/** A step, its tasks in the order of their ranks, and their variables. */
import { printCounts } from '../../base/run-lengths.js';
import { STEP_VARIABLE } from '../../protocol/messages/task-signals.js';
import { asText, type Environment } from './environment.js';
import { refused } from './errors.js';
import { compressHosts } from './hostlist.js';
import type { Options } from './options.js';
import type { Part } from './step-layout.js';
import type { StepNode } from './step-node.js';

export interface Step {
  readonly options: Options;
  readonly command: readonly string[];
  readonly id: number;
  /** In seconds, if the step has a time limit of its own. */
  readonly limit?: number | null;
  /** Whether srun itself is a process of the job. */
  readonly isInJob?: boolean;
  readonly hosts: readonly string[];
  readonly parts: readonly Part[];
  /** The job's variables. */
  readonly job: Environment;
  /** By position among the job's nodes. */
  readonly nodes: ReadonlyMap<number, StepNode>;
  /** The position of the node whose tasks are children of srun. */
  readonly localNode?: number;
  /** The address of srun's machine on the route to the other nodes. */
  readonly address: string;
}

export interface Task {
  readonly rank: number;
  readonly local: number;
  /** The position of its node in the step. */
  readonly at: number;
  readonly part: Part;
}

export function tasksOf({ options, parts }: Step): Task[] {
  const tasks = parts.flatMap((part, at) => part.gpus.map((_, local) => ({ local, at, part })));
  const distribution = options.get('distribution') ?? 'block';
  if (!/^(?:block|cyclic|\*)(?:[:,]|$)/.test(distribution)) throw refused('-m', distribution, 'use block or cyclic');
  if (distribution.startsWith('cyclic')) tasks.sort((a, b) => a.local - b.local);
  return tasks.map((task, rank) => ({ ...task, rank }));
}

/** Tasks have these variables of their job, even if the caller of srun has removed them. */
const OF_JOB = ['SLURM_JOB_NODELIST', 'SLURM_NODELIST', 'SLURM_JOB_USER'];

export function variablesOf(step: Step, tasks: readonly Task[], task: Task): Record<string, string> {
  const { options, id, hosts, parts, isInJob, address } = step;
  const { size } = task.part;
  const gpus = step.job['SLURM_GPUS_ON_NODE'] === undefined ? undefined : size.gpus.length;
  const counts = printCounts(parts.map((part) => part.tasks));
  const sizes = { SLURM_NTASKS: tasks.length, SLURM_NPROCS: tasks.length, SLURM_NNODES: parts.length };
  return asText({
    ...(isInJob === true ? Object.fromEntries(OF_JOB.map((name) => [name, step.job[name]])) : {}),
    SLURM_JOBID: step.job['SLURM_JOB_ID'],
    [STEP_VARIABLE]: id,
    SLURM_STEP_ID: id,
    SLURM_STEPID: id,
    ...(options.has('preserve-env') ? {} : sizes),
    SLURM_STEP_NUM_TASKS: tasks.length,
    SLURM_STEP_NUM_NODES: parts.length,
    SLURM_TASKS_PER_NODE: counts,
    SLURM_STEP_TASKS_PER_NODE: counts,
    SLURM_PROCID: task.rank,
    SLURM_LOCALID: task.local,
    SLURM_NODEID: task.at,
    SLURM_STEP_NODELIST: compressHosts(parts.map(({ node }) => hosts[node]!)),
    SLURM_GTIDS: tasks
      .filter(({ at }) => at === task.at)
      .map(({ rank }) => rank)
      .join(','),
    SLURM_CPUS_PER_TASK: options.get('cpus-per-task'),
    // The step of an srun that has submitted its job has all of that job.
    ...(isInJob === true ? { SLURM_CPUS_ON_NODE: size.cpus, SLURM_GPUS_ON_NODE: gpus } : {}),
    SLURMD_NODENAME: hosts[task.part.node],
    SLURM_LAUNCH_NODE_IPADDR: address,
    SLURM_SRUN_COMM_HOST: address,
  });
}
