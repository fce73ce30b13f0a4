/** Runs the tasks of a step: on this node as children, on others as `mete exec` does. All output goes through srun. */
import { type ChildProcess, execFileSync, spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, openSync } from 'node:fs';
import { constants } from 'node:os';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startTimer } from '../../base/long-timer.js';
import { localAddressTowards } from '../../framework/driver/shell/addresses.js';
import { STEP_VARIABLE } from '../../protocol/messages/task-signals.js';
import type { CommandContext } from '../cli/context.js';
import { callerEnvironment } from '../cli/jobs/caller-environment.js';
import { runInContainer, type TaskContainer } from '../cli/tasks/exec.js';
import { asText, type Environment, exportedBy } from './environment.js';
import { refused } from './errors.js';
import { compressHosts } from './hostlist.js';
import type { Options } from './options.js';
import { FORWARDED, onOwnSignals } from './own-signals.js';
import { isAppending, NO_INDEX } from './sbatch.js';
import type { Part } from './step-layout.js';
import { KILL_WAIT_SECONDS } from './submit.js';
import { countOf, fillPattern, printCounts } from './values.js';

/** Unlike dash, bash passes exported functions on, such as `module`; with -p it ignores BASH_ENV. */
export const SHELL = existsSync('/bin/bash') ? ['/bin/bash', '-p'] : ['/bin/sh'];
/** Without --norc, `bash -c` reads ~/.bashrc if its input is a socket. */
const RUN_TEXT = SHELL.length > 1 ? ['/bin/bash', '--norc', '-p', '-c'] : [...SHELL, '-c'];

/** Its arguments: the directory, the positions of the task's GPUs, and the command, which may be in that directory. */
const PROLOGUE = `cd "$1" || exit
echo $$ >> "$MESOS_SANDBOX/.pids-$SLURM_STEP_ID"
export SLURM_TASK_PID=$$
for _name in \${2:+CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES HIP_VISIBLE_DEVICES}; do
  _all=$(printenv $_name) && export $_name="$(echo "$_all" | cut -d, -f"$2")"
done
shift 2
if ! command -v "$1" > /dev/null; then
  [ -e "$1" ] || { printf 'srun: error: %s: command not found\\n' "$1" >&2; exit 2; }
  [ "\${1#/}" != "$1" ] || set -- ./"$@"
fi
exec "$@"`;

/** Prints commands that set the caller's umask and soft limits, as far as the hard limits of a node allow. */
const PRINT_LIMITS = `echo "umask $(umask)"
for kind in c d f l n s t v; do echo "ulimit -S -$kind $(ulimit -S -$kind) 2> /dev/null"; done`;

const LINE_END = 10;
const MAX_LINE_BYTES = 64 * 1024;
/** How long output is read after the end of a task whose own children keep it open. */
const LINGER_MS = 1_000;
const SIGNAL_BASE = 128;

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
  /** By position among the job's nodes; the node of this process has none. */
  readonly containers: ReadonlyMap<number, TaskContainer>;
}

interface Task {
  readonly rank: number;
  readonly local: number;
  /** The position of its node in the step. */
  readonly at: number;
  readonly part: Part;
}

type Write = (data: Uint8Array) => void;

function tasksOf({ options, parts }: Step): Task[] {
  const tasks = parts.flatMap((part, at) => part.gpus.map((_, local) => ({ local, at, part })));
  const distribution = options.get('distribution') ?? 'block';
  if (!/^(?:block|cyclic|\*)(?:[:,]|$)/.test(distribution)) throw refused('-m', distribution, 'use block or cyclic');
  if (distribution.startsWith('cyclic')) tasks.sort((a, b) => a.local - b.local);
  return tasks.map((task, rank) => ({ ...task, rank }));
}

function variablesOf({ options, id, hosts, parts }: Step, tasks: readonly Task[], task: Task): Record<string, string> {
  const counts = printCounts(parts.map((part) => part.tasks));
  return asText({
    [STEP_VARIABLE]: id,
    SLURM_STEP_ID: id,
    SLURM_STEPID: id,
    SLURM_NTASKS: tasks.length,
    SLURM_NPROCS: tasks.length,
    SLURM_STEP_NUM_TASKS: tasks.length,
    SLURM_NNODES: parts.length,
    SLURM_STEP_NUM_NODES: parts.length,
    SLURM_TASKS_PER_NODE: counts,
    SLURM_STEP_TASKS_PER_NODE: counts,
    SLURM_PROCID: task.rank,
    SLURM_LOCALID: task.local,
    SLURM_NODEID: task.at,
    SLURM_STEP_NODELIST: compressHosts(parts.map(({ node }) => hosts[node]!)),
    SLURM_GTIDS: tasks.filter(({ at }) => at === task.at).map(({ rank }) => rank).join(','),
    SLURM_CPUS_PER_TASK: options.get('cpus-per-task'),
    SLURMD_NODENAME: hosts[task.part.node],
  });
}

/** Where a task's stream goes. `files`: those that are open, by path. */
function outputOf(step: Step, task: Task, pattern: string, files: Map<string, number>): Write {
  const { options, id, hosts, job } = step;
  const [j, A = j, a = NO_INDEX] = ['JOB_ID', 'ARRAY_JOB_ID', 'ARRAY_TASK_ID'].map((name) =>
    (job[`SLURM_${name}`] === undefined ? undefined : Number(job[`SLURM_${name}`])));
  const names = { N: hosts[task.part.node], x: job['SLURM_JOB_NAME'], u: job['SLURM_JOB_USER'], '%': '%' };
  const values = { j, A, a, J: `${j}.${id}`, s: id, t: task.rank, n: task.at, ...names };
  // As in sbatch, a backslash turns all patterns off.
  const name = pattern.includes('\\') ? pattern.replaceAll('\\', '') : fillPattern(pattern, values);
  const path = pattern === 'none' ? '/dev/null' : resolve(options.get('chdir') ?? '.', name);
  try {
    const file = files.get(path) ?? openSync(path, isAppending(options) ? 'a' : 'w');
    files.set(path, file);
    return (data) => appendFileSync(file, data);
  } catch (error) {
    throw refused('output', path, (error as Error).message);
  }
}

/** Passes on whole lines, so that those of different tasks do not mix; a label begins a line. Null ends the stream. */
function byLines(write: Write, label: string): (data: Uint8Array | null) => void {
  let rest = Buffer.alloc(0);
  return (data) => {
    const all = Buffer.concat([rest, data ?? Buffer.alloc(0)]);
    const end = data === null || all.length > MAX_LINE_BYTES ? all.length : all.lastIndexOf(LINE_END) + 1;
    rest = all.subarray(end);
    if (end === 0) return;
    const lines = all.toString('latin1', 0, end).replace(/(?<=^|\n)(?!$)/g, label);
    write(Buffer.from(label === '' || lines.endsWith('\n') ? lines : `${lines}\n`, 'latin1'));
  };
}

function limitsOfCaller(): string {
  return execFileSync(RUN_TEXT[0]!, [...RUN_TEXT.slice(1), PRINT_LIMITS], { encoding: 'utf8' });
}

/**
 * A task on another node starts with the environment of the job's submission. This command removes the variables that
 * the script has unset since, or does not export. Those that describe the node stay.
 */
function keepOnly(names: readonly string[]): string {
  const ofNode = 'MESOS_*|METE_*|*_VISIBLE_DEVICES|PORT_GANG|PWD|HOSTNAME';
  const kept = [ofNode, ...names.filter((name) => /^\w+$/.test(name))];
  return `for _name in $(compgen -e 2> /dev/null); do
case $_name in (${kept.join('|')}) ;; (*) unset -v $_name 2> /dev/null ;; esac; done\n`;
}

/** The address of this machine on the route to the other nodes. */
function launchAddressOf({ containers: [first] }: Step): Promise<string> {
  const [, host = '127.0.0.1'] = /@\[?(.+?)\]?:\d+$/.exec(first?.[1].agent.pid ?? '') ?? [];
  return localAddressTowards(host);
}

async function endOf(child: ChildProcess): Promise<number> {
  const closed = new Promise((done) => child.once('close', done));
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
  await Promise.race([closed, sleep(LINGER_MS, undefined, { ref: false })]);
  for (const stream of [child.stdout, child.stderr]) stream?.destroy();
  return code ?? SIGNAL_BASE + constants.signals[signal];
}

/** Returns the highest exit status of the tasks. Only task 0 gets standard input. Throws SlurmError or MeteError. */
export async function runStep(step: Step, context: CommandContext): Promise<number> {
  const { options, command, hosts, containers, limit = null } = step;
  const tasks = tasksOf(step);
  const address = await launchAddressOf(step);
  const launcher = { SLURM_LAUNCH_NODE_IPADDR: address, SLURM_SRUN_COMM_HOST: address };
  const exported = { ...exportedBy(options.get('export'), context.environment), ...launcher };
  // Variables of this machine, such as its GPUs, reach only its own tasks.
  const portable = callerEnvironment(context.environment);
  const own = Object.entries(context.environment).filter(([name]) => !Object.hasOwn(portable, name));
  // Only the tasks of this machine inherit them.
  const limits = containers.size === 0 ? '' : limitsOfCaller();
  const children: ChildProcess[] = [];
  const files = new Map<string, number>();
  const signalAll = (signal: NodeJS.Signals): void => {
    for (const child of children) child.kill(signal);
    const words = ['sh', '-c', `kill -s ${signal.slice(3)} $(cat "$MESOS_SANDBOX/.pids-${step.id}")`];
    // A task that has ended needs no signal, and the complaint does not belong in its output.
    const quiet = { ...context, writeErr: () => undefined, err: () => undefined };
    for (const container of containers.values()) runInContainer(container, words, {}, quiet).catch(() => undefined);
  };
  const endAfter = (seconds: number): void => {
    startTimer(() => signalAll('SIGTERM'), seconds * 1000).unref();
    startTimer(() => signalAll('SIGKILL'), (seconds + KILL_WAIT_SECONDS) * 1000).unref();
  };
  const patterns = [options.get('output'), options.get('error') ?? options.get('output')];
  const outputs = tasks.map((task) => patterns.map((file, i) => {
    const write = file === undefined ? [context.write, context.writeErr][i]! : outputOf(step, task, file, files);
    const label = options.has('label') ? `${String(task.rank).padStart(String(tasks.length - 1).length)}: ` : '';
    const isDirect = label === '' && (tasks.length === 1 || options.has('unbuffered') || options.has('pty'));
    return isDirect ? (data: Uint8Array | null) => void (data && write(data)) : byLines(write, label);
  }));
  const waitSeconds = options.get('wait') === '0' ? undefined : countOf(options, 'wait');
  let [ended, failed] = [0, 0];
  const runTask = async (task: Task): Promise<number> => {
    const [out, err] = outputs[task.rank] as [ReturnType<typeof byLines>, ReturnType<typeof byLines>];
    const gpus = task.part.gpus[task.local]!.map((position) => position + 1).join(',');
    const env = { ...exported, ...variablesOf(step, tasks, task) };
    const container = containers.get(task.part.node);
    const cleanup = container !== undefined && step.isInJob === true ? keepOnly(Object.keys(env)) : '';
    const directory = resolve(options.get('chdir') ?? '.');
    const words = [...RUN_TEXT, cleanup + limits + PROLOGUE, 'srun', directory, gpus, ...command];
    const hasInput = task.rank === 0 && options.get('input') !== 'none';
    let status: number;
    if (container === undefined) {
      const stdio: StdioOptions = [hasInput ? 'inherit' : 'ignore', 'pipe', 'pipe'];
      const child = spawn(words[0]!, words.slice(1), { env: { ...Object.fromEntries(own), ...env }, stdio });
      children.push(child);
      child.stdout?.on('data', out);
      child.stderr?.on('data', err);
      status = await endOf(child);
    } else {
      const tty = hasInput && options.has('pty') && process.stdin.isTTY;
      const flags = { interactive: hasInput, tty, env: Object.entries(env).map((pair) => pair.join('=')) };
      const to = (write: Write) => (data: string | Uint8Array): void => write(Buffer.from(data));
      status = await runInContainer(container, words, flags, { ...context, write: to(out), writeErr: to(err) });
    }
    for (const stream of [out, err]) stream(null);
    if (++ended === 1 && waitSeconds !== undefined) endAfter(waitSeconds);
    if (status === 0) return 0;
    context.err(`srun: error: ${hosts[task.part.node]}: task ${task.rank}: Exited with exit code ${status}`);
    if (++failed === 1 && ended < tasks.length && (options.get('kill-on-bad-exit') ?? '0') !== '0') endAfter(0);
    return status;
  };
  if (limit !== null) endAfter(limit);
  if (step.isInJob === true) onOwnSignals(signalAll);
  else for (const signal of FORWARDED) process.on(signal, signalAll);
  process.once('exit', () => children.forEach((child) => child.kill('SIGKILL')));
  const statuses = await Promise.all(tasks.map((task) => runTask(task).catch((error: unknown) => {
    signalAll('SIGKILL');
    throw error;
  })));
  return statuses.reduce((most, status) => Math.max(most, status));
}
