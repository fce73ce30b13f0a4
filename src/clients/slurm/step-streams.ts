/** Where the input of a step's tasks comes from, and where their output goes. All of it passes through srun. */
import { appendFileSync, createReadStream, fstatSync, mkdirSync, openSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { LineMerger, type LineSource } from '../../platform/system/line-merger.js';
import type { CommandContext } from '../cli/context.js';
import { unchangedOutput } from '../cli/tasks/merged-output.js';
import { refused } from './errors.js';
import { isAppending, NO_INDEX } from './sbatch.js';
import type { OutputStream } from './step-messages.js';
import type { Step, Task } from './step-tasks.js';
import { fillPattern } from './values.js';

type Write = (data: Uint8Array) => void;

export type TaskOutputs = Readonly<Record<OutputStream, LineSource>>;
/** `own`: the task alone reads the standard input of srun. */
export type TaskInput = PassThrough | 'own' | 'none';

/** The file that `--input`, `--output` or `--error` names for a task. */
function pathOf({ options, command, id, hosts, job }: Step, task: Task, pattern: string): string {
  const [j, A = j, a = NO_INDEX] = ['JOB_ID', 'ARRAY_JOB_ID', 'ARRAY_TASK_ID'].map((name) =>
    job[`SLURM_${name}`] === undefined ? undefined : Number(job[`SLURM_${name}`]),
  );
  const x = job['SLURM_JOB_NAME'] ?? basename(command[0]!);
  const names = { N: hosts[task.part.node], x, u: job['SLURM_JOB_USER'], '%': '%' };
  const r = Number(job['SLURM_RESTART_COUNT'] ?? 0);
  const values = { j, A, a, b: a % 10, r, J: `${j}.${id}`, s: id, t: task.rank, n: task.at, ...names };
  // As in sbatch, a backslash turns all patterns off.
  const name = pattern.includes('\\') ? pattern.replaceAll('\\', '') : fillPattern(pattern, values);
  return resolve(options.get('chdir') ?? '.', name);
}

/** Where a task's stream goes. `files`: those that are open, by path. */
function outputOf(step: Step, task: Task, pattern: string, files: Map<string, number>): Write {
  const path = /^(?:none|\d+)$/.test(pattern) ? '/dev/null' : pathOf(step, task, pattern);
  const attempt = <T>(action: () => T): T => {
    try {
      return action();
    } catch (error) {
      throw refused('output', path, (error as Error).message);
    }
  };

  if (!files.has(path)) attempt(() => mkdirSync(dirname(path), { recursive: true }));
  const file = files.get(path) ?? attempt(() => openSync(path, isAppending(step.options) ? 'a' : 'w'));
  files.set(path, file);
  return (data) => attempt(() => appendFileSync(file, data));
}

function openInput(path: string): Readable {
  try {
    if (statSync(path).isDirectory()) throw new Error('it is a directory');
    return createReadStream(path, { fd: openSync(path, 'r') });
  } catch (error) {
    throw refused('--input', path, (error as Error).message);
  }
}

/** By rank. With `--pty`, only task 0 is shown. */
export function outputsOf(step: Step, tasks: readonly Task[], context: CommandContext): TaskOutputs[] {
  const { options } = step;
  const files = new Map<string, number>();
  const merger = new LineMerger({ drained: context.drained, warn: (text) => context.err(`srun: warning: ${text}`) });
  const isUnbuffered = tasks.length === 1 || options.has('unbuffered') || options.has('pty');

  const open = (task: Task, own: Write, pattern = options.has('pty') ? '0' : 'all'): LineSource => {
    // A number selects the task whose output is passed on.
    const write = pattern === 'all' || pattern === String(task.rank) ? own : outputOf(step, task, pattern, files);
    const label = options.has('label') ? `${String(task.rank).padStart(String(tasks.length - 1).length)}: ` : '';
    return label === '' && isUnbuffered ? unchangedOutput(context)(write) : merger.open(write, label);
  };

  return tasks.map((task) => ({
    stdout: open(task, context.write, options.get('output')),
    stderr: open(task, context.writeErr, options.get('error') ?? options.get('output')),
  }));
}

/** By rank. The standard input of a script is /dev/null, which needs no copies. */
export function inputsOf(step: Step, tasks: readonly Task[]): TaskInput[] {
  const { options } = step;
  const isEmpty = fstatSync(0).rdev === statSync('/dev/null').rdev;
  const input = options.get('input') ?? (options.has('pty') || tasks.length === 1 || isEmpty ? '0' : 'all');
  if (/^(?:none|\d+)$/.test(input)) return tasks.map(({ rank }) => (input === String(rank) ? 'own' : 'none'));

  const sources = new Map<string, Readable>();
  return tasks.map((task) => {
    const path = pathOf(step, task, input);
    const source = input === 'all' ? process.stdin : (sources.get(path) ?? openInput(path));
    sources.set(path, source);
    return source.setMaxListeners(0).pipe(new PassThrough());
  });
}
