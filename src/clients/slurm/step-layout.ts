/**
 * Which tasks of a step run on which node of its job. Concurrent steps share the job's cpus and GPUs: each one in use
 * is marked by a link in the sandbox, whose target is the pid of its srun.
 */
import { readdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { gpusOf, nodeRangeOf, sizeFor } from './allocation.js';
import type { Environment } from './environment.js';
import { refused, SlurmError } from './errors.js';
import { expandHosts } from './hostlist.js';
import { Options } from './options.js';
import { countOf, spread } from './values.js';

/** The tasks on one node. */
export interface Part {
  /** Its position among the job's nodes. */
  readonly node: number;
  readonly tasks: number;
  /** For each task, the positions of its GPUs among those of the job there; empty: all. */
  readonly gpus: readonly (readonly number[])[];
}

/** Takes some of a node's cpus or GPUs; their positions. If too few are free: null, and it keeps nothing there. */
type Take = (node: number, kind: 'cpu' | 'gpu', wanted: number, total: number) => number[] | null;

/** Returns a function that places the step, or returns null. `job`: the job's variables. Throws SlurmError. */
export function layoutOf(options: Options, hosts: readonly string[], job: Environment): (take: Take) => Part[] | null {
  const inherited = (name: string): number | undefined => Number(job[name]) || undefined;
  const [cpus, gpus] = [inherited('SLURM_CPUS_ON_NODE') ?? 1, inherited('SLURM_GPUS_ON_NODE') ?? 0];
  const wanted = expandHosts(options.get('nodelist') ?? '');
  const excluded = expandHosts(options.get('exclude') ?? '');
  const foreign = wanted.find((host) => !hosts.includes(host));
  if (foreign !== undefined) throw refused('--nodelist', foreign, `the job has only ${hosts.join(',')}`);
  const candidates = [...hosts.keys()].slice(Number(options.get('relative') ?? 0))
    .filter((node) => (wanted.length === 0 || wanted.includes(hosts[node]!)) && !excluded.includes(hosts[node]!));
  const [least, most] = nodeRangeOf(options) ?? [1, Infinity];
  if (least > candidates.length) throw new SlurmError(`the step needs ${least} nodes, and has ${candidates.length}`);
  const usable = Math.min(most, candidates.length);
  const perNode = countOf(options, 'ntasks-per-node');
  const implied = perNode ?? (usable < hosts.length ? inherited('SLURM_NTASKS_PER_NODE') : undefined);
  const tasks = countOf(options, 'ntasks') ?? (implied ? implied * usable : (inherited('SLURM_NTASKS') ?? usable));
  const nodes = Math.min(usable, Math.ceil(tasks / (perNode ?? 1)));
  const mostTasks = Math.ceil(tasks / nodes);
  const needs = sizeFor(new Options([...options.given, ['ntasks', String(tasks)]]), nodes).resources;
  if ((needs['cpus']! > cpus && !options.has('overcommit')) || (needs['gpus'] ?? 0) > gpus) {
    throw new SlurmError(`the step needs more than the ${cpus} cpus and ${gpus} GPUs that the job has on a node`);
  }
  const cpusPerTask = countOf(options, 'cpus-per-task') ?? inherited('SLURM_CPUS_PER_TASK') ?? 1;
  const ofJob = Number(job['SLURM_GPUS_PER_TASK']?.replace(/.*:/, '') ?? 0);
  const gpusPerTask = gpusOf(options, 'gpus-per-task')?.count ?? (ofJob * mostTasks <= gpus ? ofJob : 0);
  return (take) => {
    const parts: Part[] = [];
    for (const node of candidates) {
      const here = spread(tasks, nodes)[parts.length];
      if (here === undefined || take(node, 'cpu', Math.min(here * cpusPerTask, cpus), cpus) === null) continue;
      const own = take(node, 'gpu', needs['gpus'] ?? here * gpusPerTask, gpus);
      if (own === null) continue;
      const ofTask = (task: number): number[] => own.slice(task * gpusPerTask, (task + 1) * gpusPerTask || undefined);
      parts.push({ node, tasks: here, gpus: Array.from({ length: here }, (_, task) => ofTask(task)) });
    }
    return parts.length === nodes ? parts : null;
  };
}

/** For steps that share their resources with others. */
export const takeAny: Take = (_node, _kind, wanted) => Array.from({ length: wanted }, (_, i) => i);

/** The marks of this process in the sandbox of a job. */
export class StepMarks {
  /** By path, with the node. */
  private readonly held = new Map<string, number>();

  constructor(private readonly sandbox: string) {}

  nextStep(): number {
    let step = readdirSync(this.sandbox).filter((name) => name.startsWith('.step-')).length;
    while (!this.create(join(this.sandbox, `.step-${step}`))) step++;
    return step;
  }

  readonly take: Take = (node, kind, wanted, total) => {
    const taken: number[] = [];
    const pathOf = (position: number): string => join(this.sandbox, `.${kind}-${node}-${position}`);
    for (let at = 0; at < total && taken.length < wanted; at++) {
      if (this.create(pathOf(at)) || this.takeOver(pathOf(at))) taken.push(at);
    }
    for (const position of taken) this.held.set(pathOf(position), node);
    if (taken.length === wanted) return taken;
    this.release(node);
    return null;
  };

  /** Without a node: on all. */
  release(only?: number): void {
    for (const [path, node] of this.held) {
      if (node !== (only ?? node)) continue;
      rmSync(path, { force: true });
      this.held.delete(path);
    }
  }

  private create(path: string): boolean {
    try {
      symlinkSync(String(process.pid), path);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
      return false;
    }
  }

  /** An srun that is killed leaves its marks behind. */
  private takeOver(path: string): boolean {
    try {
      return !process.kill(Number(readlinkSync(path)), 0);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ESRCH') rmSync(path, { force: true });
      return this.create(path);
    }
  }
}
