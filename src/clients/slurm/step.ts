/** Runs the tasks of a step: on this node as children, on others as `mete exec` does. All output goes through srun. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  closeSync,
  createReadStream,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  statSync,
} from 'node:fs';
import { constants } from 'node:os';
import { dirname, resolve } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { printCounts } from '../../base/run-lengths.js';
import { startTimer } from '../../base/long-timer.js';
import { openChildPipes } from '../../containers/launch/named-pipes.js';
import { localAddressTowards } from '../../framework/driver/shell/addresses.js';
import { LineMerger, type LineSource } from '../../platform/system/line-merger.js';
import { STEP_VARIABLE } from '../../protocol/messages/task-signals.js';
import { onClosedOutput } from '../cli/closed-output.js';
import type { CommandContext } from '../cli/context.js';
import { callerEnvironment } from '../cli/jobs/caller-environment.js';
import { runInContainer, SIGNAL_BASE, type TaskContainer } from '../cli/tasks/exec.js';
import { unchangedOutput } from '../cli/tasks/merged-output.js';
import { asText, type Environment, exportedBy, warningsAbout } from './environment.js';
import { refused } from './errors.js';
import { compressHosts } from './hostlist.js';
import type { Options } from './options.js';
import { FORWARDED, onOwnSignals } from './own-signals.js';
import { isAppending, NO_INDEX } from './sbatch.js';
import type { Part } from './step-layout.js';
import { KILL_WAIT_SECONDS } from './submit.js';
import { countOf, fillPattern } from './values.js';

/** Unlike dash, bash passes exported functions on, such as `module`; with -p it ignores BASH_ENV. */
export const SHELL = existsSync('/bin/bash') ? ['/bin/bash', '-p'] : ['/bin/sh'];
/** Without --norc, `bash -c` reads ~/.bashrc if its input is a socket. */
const RUN_TEXT = SHELL.length > 1 ? ['/bin/bash', '--norc', '-p', '-c'] : [...SHELL, '-c'];

/**
 * Its arguments: the directory, the positions of the task's GPUs or `none`, those of the step's, and the command.
 * It writes its pid before it looks for a signal, and srun does the reverse, so a task that is starting misses none.
 */
const PROLOGUE = `cd "$1" 2> /dev/null || { printf 'srun: error: cannot enter %s\\n' "$1" >&2; exit 1; }
echo $$ >> "$_step.pids"
[ ! -s "$_step.signal" ] || kill -s "$(cat "$_step.signal")" $$
export SLURM_TASK_PID=$$
unset SLURM_STEP_GPUS
[ -z "$3" ] || export SLURM_STEP_GPUS="$(echo "$CUDA_VISIBLE_DEVICES" | cut -d, -f"$3")"
for _name in \${2:+CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES HIP_VISIBLE_DEVICES}; do
  _all=$(printenv $_name) && export $_name="$([ "$2" = none ] || echo "$_all" | cut -d, -f"$2")"
done
shift 3
if ! command -v "$1" > /dev/null; then
  [ -e "$1" ] || { printf 'srun: error: %s: command not found\\n' "$1" >&2; exit 2; }
  [ "\${1#/}" != "$1" ] || set -- ./"$@"
fi
exec "$@"`;
const SEND_SIGNAL = 'echo $0 > "$_step.signal"; kill -s $0 $(cat "$_step.pids")';

/** Prints commands that set the caller's umask and soft limits, as far as the hard limits of a node allow. */
const PRINT_LIMITS = `echo "umask $(umask)"
for kind in c d f l n s t v; do echo "ulimit -S -$kind $(ulimit -S -$kind) 2> /dev/null"; done`;

/** Makes the input an unnamed pipe. To open a named one as /dev/stdin blocks once its writer has closed it. */
const RELAY_INPUT = SHELL.length > 1 ? `exec < <(trap '' HUP INT USR1 USR2 ALRM; cat <&0 2> /dev/null &)\n` : '';

/** How long output is read after the end of a task whose own children keep it open. */
const LINGER_MS = 1_000;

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

function variablesOf(step: Step, tasks: readonly Task[], task: Task): Record<string, string> {
  const { options, id, hosts, parts, isInJob } = step;
  const { size } = task.part;
  const gpus = step.job['SLURM_GPUS_ON_NODE'] === undefined ? undefined : size.gpus.length;
  const counts = printCounts(parts.map((part) => part.tasks));
  const sizes = { SLURM_NTASKS: tasks.length, SLURM_NPROCS: tasks.length, SLURM_NNODES: parts.length };
  return asText({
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
  });
}

/** The file that `--input`, `--output` or `--error` names for a task. */
function pathOf({ options, id, hosts, job }: Step, task: Task, pattern: string): string {
  const [j, A = j, a = NO_INDEX] = ['JOB_ID', 'ARRAY_JOB_ID', 'ARRAY_TASK_ID'].map((name) =>
    job[`SLURM_${name}`] === undefined ? undefined : Number(job[`SLURM_${name}`]),
  );
  const names = { N: hosts[task.part.node], x: job['SLURM_JOB_NAME'], u: job['SLURM_JOB_USER'], '%': '%' };
  const r = Number(job['SLURM_RESTART_COUNT'] ?? 0);
  const values = { j, A, a, b: a % 10, r, J: `${j}.${id}`, s: id, t: task.rank, n: task.at, ...names };
  // As in sbatch, a backslash turns all patterns off.
  const name = pattern.includes('\\') ? pattern.replaceAll('\\', '') : fillPattern(pattern, values);
  return resolve(options.get('chdir') ?? '.', name);
}

/** Where a task's stream goes. `files`: those that are open, by path. */
function outputOf(step: Step, task: Task, pattern: string, files: Map<string, number>): Write {
  const path = /^(?:none|\d+)$/.test(pattern) ? '/dev/null' : pathOf(step, task, pattern);
  try {
    if (!files.has(path)) mkdirSync(dirname(path), { recursive: true });
    const file = files.get(path) ?? openSync(path, isAppending(step.options) ? 'a' : 'w');
    files.set(path, file);
    return (data) => appendFileSync(file, data);
  } catch (error) {
    throw refused('output', path, (error as Error).message);
  }
}

function limitsOfCaller(): string {
  return execFileSync(RUN_TEXT[0]!, [...RUN_TEXT.slice(1), PRINT_LIMITS], { encoding: 'utf8' });
}

/**
 * A task on another node starts with the environment of the job's submission. These words before its command remove
 * the variables that the script has unset since, or does not export. Those that describe the node stay. They use `env`,
 * since a shell cannot unset names such as `a.b`, or those of exported functions.
 */
function keepOnly(names: readonly string[]): string[] {
  const script = `_unset=()
while IFS= read -rd '' _pair; do
  _name=\${_pair%%=*}
  case $_name in (''|MESOS_*|METE_*|*_VISIBLE_DEVICES|PORT_GANG|PWD|HOSTNAME) continue ;; esac
  [[ $1 = *"=$_name="* ]] || _unset+=(-u "$_name")
done < <(/usr/bin/env -0)
exec /usr/bin/env "\${_unset[@]}" "\${@:2}"`;
  return SHELL.length > 1 ? [...RUN_TEXT, script, 'srun', `=${names.join('=')}=`] : [];
}

/** The address of this machine on the route to the other nodes. */
function launchAddressOf({ containers: [first] }: Step): Promise<string> {
  const [, host = '127.0.0.1'] = /@\[?(.+?)\]?:\d+$/.exec(first?.[1].agent.pid ?? '') ?? [];
  return localAddressTowards(host);
}

function openInput(path: string): Readable {
  try {
    if (statSync(path).isDirectory()) throw new Error('it is a directory');
    return createReadStream(path, { fd: openSync(path, 'r') });
  } catch (error) {
    throw refused('--input', path, (error as Error).message);
  }
}

/** By rank, a copy of standard input or of the file that `input` names. Empty if at most one task has input. */
function copiesOf(step: Step, tasks: readonly Task[], input: string): PassThrough[] {
  if (/^(?:none|\d+)$/.test(input)) return [];
  const sources = new Map<string, Readable>();
  return tasks.map((task) => {
    const path = pathOf(step, task, input);
    const source = input === 'all' ? process.stdin : (sources.get(path) ?? openInput(path));
    sources.set(path, source);
    return source.setMaxListeners(0).pipe(new PassThrough());
  });
}

/** `all`, `none`, a rank or a file. The standard input of a script is /dev/null, which needs no copies. */
function readersOf(options: Options, tasks: number): string {
  const isEmpty = fstatSync(0).rdev === statSync('/dev/null').rdev;
  return options.get('input') ?? (options.has('pty') || tasks === 1 || isEmpty ? '0' : 'all');
}

interface LocalTask {
  readonly words: readonly string[];
  readonly env: Environment;
  readonly out: LineSource;
  readonly err: LineSource;
}

/** Passes on a pipe until it closes, or has had LINGER_MS after `exited`. A slow reader does not use up that time. */
async function passOn(pipe: Readable, source: LineSource, exited: Promise<unknown>): Promise<void> {
  let hasExited = false;
  pipe.on('data', (data: Buffer) => {
    const written = source.write(data);
    if (hasExited) return;
    pipe.pause();
    void written.then(() => pipe.resume());
  });
  const closed = once(pipe, 'close');

  await exited;
  hasExited = true;
  pipe.resume();
  await Promise.race([closed, sleep(LINGER_MS, undefined, { ref: false })]);
}

/** Runs a task as one of `children`, and sends it the signals that it has missed. Returns its exit status. */
async function runHere(
  { words: [program = '', ...args], env, out, err }: LocalTask,
  input: PassThrough | 'inherit' | 'ignore',
  children: ChildProcess[],
  signals: ReadonlySet<NodeJS.Signals>,
): Promise<number> {
  // Scripts may set TMPDIR to a directory that their tasks create.
  const { stdin, stdout, stderr, files } = await openChildPipes(null, env['MESOS_SANDBOX']);
  const child = spawn(program, args, { env, stdio: [typeof input === 'string' ? input : files[0], ...files.slice(1)] });
  for (const file of files) closeSync(file);
  children.push(child);
  for (const missed of signals) child.kill(missed);
  // A task that closes its input must not hold up that of the others.
  if (typeof input !== 'string') input.pipe(stdin).on('error', () => input.destroy());
  const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals]>;
  const [[code, signal]] = await Promise.all([exited, passOn(stdout, out, exited), passOn(stderr, err, exited)]);
  for (const stream of [stdin, stdout, stderr]) stream.destroy();
  return code ?? SIGNAL_BASE + constants.signals[signal];
}

/** Returns the highest exit status of the tasks. Throws SlurmError or MeteError. */
export async function runStep(step: Step, context: CommandContext): Promise<number> {
  const { options, command, hosts, containers, limit = null } = step;
  const tasks = tasksOf(step);
  const address = await launchAddressOf(step);
  const launcher = { SLURM_LAUNCH_NODE_IPADDR: address, SLURM_SRUN_COMM_HOST: address };
  const exported = { ...exportedBy(options.get('export'), context.environment), ...launcher };
  for (const text of warningsAbout(exported)) context.err(`srun: warning: ${text}`);
  // Variables of this machine, such as its GPUs, reach only its own tasks.
  const portable = callerEnvironment(context.environment);
  const own = Object.entries(context.environment).filter(([name]) => !Object.hasOwn(portable, name));
  // Only the tasks of this machine inherit them.
  const limits = containers.size === 0 ? '' : limitsOfCaller();
  const children: ChildProcess[] = [];
  const files = new Map<string, number>();
  // Steps that were started on different nodes may have the same id.
  const setStep = `_step="$MESOS_SANDBOX/.tasks-${step.id}-${process.pid}"\n`;
  const signals = new Set<NodeJS.Signals>();
  const signalAll = (signal: NodeJS.Signals): void => {
    signals.add(signal);
    for (const child of children) child.kill(signal);
    const words = ['sh', '-c', setStep + SEND_SIGNAL, signal.slice(3)];
    // A task that has ended needs no signal, and the complaint does not belong in its output.
    const quiet = { ...context, writeErr: () => undefined, err: () => undefined };
    for (const container of containers.values()) runInContainer(container, words, {}, quiet).catch(() => undefined);
  };
  const endAfter = (seconds: number): void => {
    startTimer(() => signalAll('SIGTERM'), seconds * 1000).unref();
    startTimer(() => signalAll('SIGKILL'), (seconds + KILL_WAIT_SECONDS) * 1000).unref();
  };
  const patterns = [options.get('output'), options.get('error') ?? options.get('output')];
  const merger = new LineMerger({ drained: context.drained, warn: (text) => context.err(`srun: warning: ${text}`) });
  const outputs = tasks.map((task) =>
    patterns.map((file, i) => {
      // A number selects the task whose output is passed on.
      const isPassed = file === undefined || file === 'all' || file === String(task.rank);
      const write = isPassed ? [context.write, context.writeErr][i]! : outputOf(step, task, file, files);
      const label = options.has('label') ? `${String(task.rank).padStart(String(tasks.length - 1).length)}: ` : '';
      const isDirect = label === '' && (tasks.length === 1 || options.has('unbuffered') || options.has('pty'));
      return isDirect ? unchangedOutput(context)(write) : merger.open(write, label);
    }),
  );
  const waitSeconds = options.get('wait') === '0' ? undefined : countOf(options, 'wait');
  const input = readersOf(options, tasks.length);
  const copies = copiesOf(step, tasks, input);
  let [ended, failed] = [0, 0];
  const runTask = async (task: Task): Promise<number> => {
    const [out, err] = outputs[task.rank] as [LineSource, LineSource];
    const lists = [task.part.gpus[task.local], task.part.size.gpus];
    const [gpus, ofStep = ''] = lists.map((positions) => positions?.map((position) => position + 1).join(','));
    const env = { ...exported, ...variablesOf(step, tasks, task) };
    const container = containers.get(task.part.node);
    const cleanup = container !== undefined && step.isInJob === true ? keepOnly(Object.keys(env)) : [];
    const directory = resolve(options.get('chdir') ?? '.');
    const copy = copies[task.rank];
    const script = setStep + limits + (copy === undefined ? '' : RELAY_INPUT) + PROLOGUE;
    const words = [...cleanup, ...RUN_TEXT, script, 'srun', directory, gpus === '' ? 'none' : (gpus ?? ''), ofStep];
    const hasInput = copy !== undefined || input === String(task.rank);
    let status: number;
    if (container === undefined) {
      const local = { words: [...words, ...command], env: { ...Object.fromEntries(own), ...env }, out, err };
      status = await runHere(local, copy ?? (hasInput ? 'inherit' : 'ignore'), children, signals);
    } else {
      const tty = hasInput && options.has('pty') && process.stdin.isTTY;
      const flags = { interactive: hasInput, tty, env: Object.entries(env).map((pair) => pair.join('=')) };
      let written = Promise.resolve();
      const to =
        (source: LineSource) =>
        (data: string | Uint8Array): void => {
          written = source.write(Buffer.from(data));
        };
      const streams = { ...context, write: to(out), writeErr: to(err), drained: () => written };
      status = await runInContainer(container, [...words, ...command], flags, streams, copy);
    }
    copy?.destroy();
    for (const source of [out, err]) await source.end();
    if (++ended === 1 && waitSeconds !== undefined) endAfter(waitSeconds);
    if (status === 0) return 0;
    context.err(`srun: error: ${hosts[task.part.node]}: task ${task.rank}: Exited with exit code ${status}`);
    if (++failed === 1 && ended < tasks.length && (options.get('kill-on-bad-exit') ?? '0') !== '0') endAfter(0);
    return status;
  };
  if (limit !== null) endAfter(limit);
  // The listener stays, so that srun lives to end its job if the error of the last write comes late.
  onClosedOutput(() => endAfter(0));
  if (step.isInJob === true) onOwnSignals(signalAll);
  else for (const signal of FORWARDED) process.on(signal, signalAll);
  process.once('exit', () => children.forEach((child) => child.kill('SIGKILL')));
  const statuses = await Promise.all(
    tasks.map((task) =>
      runTask(task).catch((error: unknown) => {
        signalAll('SIGKILL');
        throw error;
      }),
    ),
  );
  return statuses.reduce((most, status) => Math.max(most, status));
}
