/**
 * Which tasks of a step run on which node of its job. Concurrent steps share the job's cpus and GPUs: each one in use
 * is marked by a link in the sandbox, whose target is the pid of its srun.
 */
import { readdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { insertionPoint } from '../../base/insertion-point.js';
import { orElse } from '../../base/or-else.js';
import { readCounts } from '../../base/run-lengths.js';
import { spreadOver } from '../../base/spread-over.js';
import { processExists } from '../../platform/system/processes.js';
import { gpusOf, nodeRangeOf, sizeFor } from './allocation.js';
import { type Environment, variableOf } from './environment.js';
import { refused, SlurmError } from './errors.js';
import { expandHosts } from './hostlist.js';
import { Options } from './options.js';
import { countOf, spread } from './values.js';

/** The tasks on one node. */
export interface Part {
  /** Its position among the job's nodes. */
  readonly node: number;
  readonly tasks: number;
  /** What it may use of the job there: the number of cpus, and the positions of GPUs. */
  readonly size: { readonly cpus: number; readonly gpus: readonly number[] };
  /** For each task, the positions of its GPUs among those of the job there; null: all. */
  readonly gpus: readonly (readonly number[] | null)[];
}

/** The most that Slurm can be configured for. */
const MAX_TASKS_PER_NODE = 65_533;

const GPU_OPTIONS = ['gres', 'gpus', 'gpus-per-node', 'gpus-per-task', 'ntasks-per-gpu'];
/** Without one of these, a step takes all cpus that the job has on its nodes. */
const EXACT_OPTIONS = ['exact', 'exclusive', 'cpus-per-task', 'cpus-per-gpu', ...GPU_OPTIONS];

/** Returns a function that selects a task's GPUs among those of the step; null if each task gets all. */
function bindingOf(options: Options): ((own: readonly number[], task: number) => number[]) | null {
  const perTask = gpusOf(options, 'gpus-per-task')?.count;
  const perGpu = countOf(options, 'ntasks-per-gpu');
  const implied = perTask ? `per_task:${perTask}` : perGpu ? `single:${perGpu}` : 'none';
  const text = options.get('gpu-bind')?.replace(/^verbose,?/, '') || implied;
  if (text === 'none' || text === 'closest') return null;
  const [, kind, list] = /^(per_task(?=:[1-9])|single(?=:[1-9])|map_gpu):(\d{1,4}(?:,\d{1,4})*)$/.exec(text) ?? [];
  if (list === undefined) throw refused('--gpu-bind', text, 'use none, closest, per_task:N, single:N or map_gpu:LIST');
  const numbers = list.split(',').map(Number);
  const [count = 1] = numbers;
  const positionsOf = (task: number): number[] => {
    if (kind === 'per_task') return firstPositions(count).map((i) => task * count + i);
    return [kind === 'single' ? Math.floor(task / count) : numbers[task % numbers.length]!];
  };
  return (own, task) => positionsOf(task).flatMap((position) => own[position % own.length] ?? []);
}

/** Takes some of a node's cpus or GPUs; their positions. If too few are free: null, and it keeps nothing there. */
type Take = (node: number, kind: 'cpu' | 'gpu', wanted: number, total: number) => number[] | null;

const firstPositions = (length: number): number[] => Array.from({ length }, (_, i) => i);

/** The nodes that a step may use, and the number of tasks for each one that it takes. */
interface Division {
  readonly nodes: readonly number[];
  readonly counts: readonly number[];
}

/** Evenly among any nodes with room for that, or else among the largest; null if these have too little room. */
function divide(tasks: number, [least, most]: readonly [number, number], rooms: Map<number, number>): Division | null {
  const even = spread(tasks, most);
  const roomy = [...rooms.keys()].filter((node) => rooms.get(node)! >= even[0]!);
  if (roomy.length >= most) return { nodes: roomy, counts: even };

  const largest = [...rooms].filter(([, room]) => room > 0).sort(([, a], [, b]) => b - a);
  const chosen = largest.slice(0, most).sort(([a], [b]) => a - b);
  const limits = chosen.map(([, room]) => room);
  if (chosen.length < least || limits.reduce((sum, room) => sum + room, 0) < tasks) return null;

  return { nodes: chosen.map(([node]) => node), counts: spreadOver(tasks, limits) };
}

/** What the job has on each of its nodes. A single number stands for all. */
function sizesOf(job: Environment): (node: number) => { cpus: number; gpus: number } {
  const cpus = readCounts(job['SLURM_JOB_CPUS_PER_NODE'] ?? '') ?? [1];
  const gpus = readCounts(job['METE_HOST_GPUS'] ?? job['SLURM_GPUS_ON_NODE'] ?? '') ?? [0];
  return (node) => ({ cpus: cpus[node] ?? cpus[0]!, gpus: gpus[node] ?? gpus[0]! });
}

/** Returns a function that places the step, or returns null. `job`: the job's variables. Throws SlurmError. */
export function layoutOf(options: Options, hosts: readonly string[], job: Environment): (take: Take) => Part[] | null {
  const inherited = (name: string): number | undefined => parseInt(job[name] ?? '', 10) || undefined;
  const sizeOn = sizesOf(job);
  const wanted = expandHosts(options.get('nodelist') ?? '');
  const excluded = expandHosts(options.get('exclude') ?? '');
  const foreign = wanted.find((host) => !hosts.includes(host));
  if (foreign !== undefined) throw refused('--nodelist', foreign, `the job has only ${hosts.join(',')}`);
  const allowed = [...hosts.keys()]
    .slice(countOf(options, 'relative', 0))
    .filter((node) => !excluded.includes(hosts[node]!));
  const [given, most] = nodeRangeOf(options) ?? [1, Infinity];
  const least = Math.min(given, countOf(options, 'ntasks') ?? given);

  // A step that needs more nodes than it lists gets the largest of the others, too.
  const listed = allowed.filter((node) => wanted.length === 0 || wanted.includes(hosts[node]!));
  const others = allowed.filter((node) => !listed.includes(node)).sort((a, b) => sizeOn(b).cpus - sizeOn(a).cpus);
  const added = others.slice(0, listed.length === 0 ? 0 : Math.max(0, least - listed.length));
  const candidates = [...listed, ...added].sort((a, b) => a - b);
  if (least > candidates.length) throw new SlurmError(`the step needs ${least} nodes, and has ${candidates.length}`);
  const usable = Math.min(most, candidates.length);
  const perNode = countOf(options, 'ntasks-per-node');
  const implied = perNode ?? (usable < hosts.length ? inherited('SLURM_NTASKS_PER_NODE') : undefined);
  const tasks = countOf(options, 'ntasks') ?? (implied ? implied * usable : (inherited('SLURM_NTASKS') ?? usable));
  const nodes = Math.min(usable, tasks, Math.max(least, Math.ceil(tasks / (perNode ?? 1))));
  const stated = new Options([...options.given, ['ntasks', String(tasks)]]);
  const hasNoGpus = GPU_OPTIONS.some((name) => /^(?:none|(?:gpu:)?0)$/i.test(options.get(name) ?? ''));
  const ofJob = ['cpus-per-task', ...(hasNoGpus ? [] : ['gpus-per-task', 'ntasks-per-gpu'])].flatMap((name) =>
    job[variableOf(name)] ? [[name, job[variableOf(name)]!] as const] : [],
  );
  const step = new Options([...ofJob, ...stated.given]);
  const isExact = step.lastOf(...EXACT_OPTIONS) !== undefined && !options.has('whole');
  const binding = bindingOf(step);

  const needsOf = (of: Options, here: number): Record<string, number> =>
    sizeFor(new Options([...of.given, ['ntasks', String(here * nodes)]]), nodes).resources;
  const counts = firstPositions(Math.min(MAX_TASKS_PER_NODE, Math.max(perNode ?? tasks, Math.ceil(tasks / nodes))));
  const roomOn = (of: Options, node: number): number => {
    const { cpus, gpus } = sizeOn(node);
    return insertionPoint(counts, (at) => {
      const needs = needsOf(of, at + 1);
      return needs['cpus']! <= cpus && (needs['gpus'] ?? 0) <= gpus;
    });
  };
  const divideBy = (of: Options): Division | null =>
    divide(tasks, [least, nodes], new Map(candidates.map((node) => [node, roomOn(of, node)])));

  // What the step inherits from its job gives way to its own options.
  const division = divideBy(step) ?? divideBy(stated);
  if (division === null) {
    const [cpus, gpus] = (['cpus', 'gpus'] as const).map((name) => candidates.map((one) => sizeOn(one)[name]));
    const isEqual = new Set(cpus).size === 1 && new Set(gpus).size === 1;
    const [sizes, where] = isEqual
      ? [[cpus![0], gpus![0]], 'a node']
      : [[cpus!.join('+'), gpus!.join('+')], 'its nodes'];
    throw new SlurmError(
      `the step needs more than the ${sizes[0]} cpus and ${sizes[1]} GPUs that the job has on ${where}`,
    );
  }

  return (take) => {
    const parts: Part[] = [];
    for (const node of division.nodes) {
      const here = division.counts[parts.length];
      if (here === undefined) break;

      const { cpus, gpus } = sizeOn(node);
      const needs = needsOf(step, here);
      const taken = take(node, 'cpu', isExact ? Math.min(needs['cpus']!, cpus) : cpus, cpus);
      const own = taken && take(node, 'gpu', Math.min(needs['gpus'] ?? 0, gpus), gpus);
      if (taken === null || own === null) continue;
      const isAll = own.length === 0 && !hasNoGpus;
      const visible = isAll ? firstPositions(gpus) : own;
      const ofTasks = Array.from({ length: here }, (_, task) => binding?.(visible, task) ?? (isAll ? null : own));
      parts.push({ node, tasks: here, size: { cpus: taken.length, gpus: visible }, gpus: ofTasks });
    }
    return parts.length === division.counts.length ? parts : null;
  };
}

/** For steps that share their resources with others. */
export const takeAny: Take = (_node, _kind, wanted) => firstPositions(wanted);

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
    for (let at = 0; at < total && taken.length < wanted; at++) {
      const path = this.mark(join(this.sandbox, `.${kind}-${node}-${at}`));
      if (path === null) continue;
      this.held.set(path, node);
      taken.push(at);
    }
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

  /**
   * Returns the path of the new mark; null if the resource is in use. The mark of a killed srun stays, and the next one
   * is put beside it: two processes that both replace it would both get the resource.
   */
  private mark(stem: string): string | null {
    for (let generation = 0; ; generation++) {
      const path = `${stem}-${generation}`;
      if (this.create(path)) return path;
      const owner = ownerOf(path);
      // An owner that has ended normally has removed its mark meanwhile.
      if (owner === null || processExists(owner) || ownerOf(path) !== owner) return null;
    }
  }
}

/** Null if the mark is gone. */
function ownerOf(path: string): number | null {
  return orElse(() => Number(readlinkSync(path)), null);
}
