/** Runs the tasks of a step on its nodes, and ends them together: at a signal, a time limit or a failure. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isatty } from 'node:tty';
import { startTimer } from '../../base/long-timer.js';
import type { WindowSize } from '../../containers/launch/attached-process.js';
import { tolerateLostTerminal } from '../../platform/system/lost-terminal.js';
import { onClosedOutput } from '../cli/closed-output.js';
import type { CommandContext } from '../cli/context.js';
import { exportedBy, warningsAbout } from './environment.js';
import { FORWARDED, onOwnSignals } from './own-signals.js';
import { PmiServer } from './pmi-server.js';
import { PREFER_PMI } from './pmix-detector.js';
import type { TaskLaunch } from './step-messages.js';
import type { RunningTask } from './step-node.js';
import { inputsOf, outputsOf, type TaskInput, type TaskOutputs } from './step-streams.js';
import { type Step, type Task, tasksOf, variablesOf } from './step-tasks.js';
import { KILL_WAIT_SECONDS } from './submit.js';
import { countOf } from './values.js';

/** The status of a task that SIGTERM has ended. */
const TERMINATED_STATUS = 143;

/** Unlike dash, bash passes exported functions on, such as `module`; with -p it ignores BASH_ENV. */
export const SHELL = existsSync('/bin/bash') ? ['/bin/bash', '-p'] : ['/bin/sh'];
/** Without --norc, `bash -c` reads ~/.bashrc if its input is a socket. */
const RUN_TEXT = SHELL.length > 1 ? ['/bin/bash', '--norc', '-p', '-c'] : [...SHELL, '-c'];

/** Its arguments: the directory, the positions of the task's GPUs or `none`, those of the step's, and the command. */
const PROLOGUE = `cd "$1" 2> /dev/null || { printf 'srun: error: cannot enter %s\\n' "$1" >&2; exit 1; }
export SLURM_TASK_PID=$$
unset SLURM_STEP_GPUS
[ -z "$3" ] || export SLURM_STEP_GPUS="$(echo "\${METE_ASSIGNED_GPUS_NUMBERS:-$CUDA_VISIBLE_DEVICES}" | cut -d, -f"$3")"
for _name in \${2:+CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES HIP_VISIBLE_DEVICES}; do
  _all=$(printenv $_name) && export $_name="$([ "$2" = none ] || echo "$_all" | cut -d, -f"$2")"
done
shift 3
if ! command -v "$1" > /dev/null; then
  [ -e "$1" ] || { printf 'srun: error: %s: command not found\\n' "$1" >&2; exit 2; }
  [ "\${1#/}" != "$1" ] || set -- ./"$@"
fi
exec "$@"`;

/** Prints commands that set the caller's umask and soft limits, as far as the hard limits of a node allow. */
const PRINT_LIMITS = `echo "umask $(umask)"
for kind in c d f l n s t v; do echo "ulimit -S -$kind $(ulimit -S -$kind) 2> /dev/null"; done`;

/** Makes the input an unnamed pipe. To open a named one as /dev/stdin blocks once its writer has closed it. */
const RELAY_INPUT = SHELL.length > 1 ? `exec < <(trap '' HUP INT USR1 USR2 ALRM; cat <&0 2> /dev/null &)\n` : '';

const NEEDS_PMIX =
  'needs PMIx, as Open MPI does, and srun serves only PMI. Start the program with mpirun in a batch script, ' +
  'or give --mpi=none if the tasks are independent';

function limitsOfCaller(): string {
  return execFileSync(RUN_TEXT[0]!, [...RUN_TEXT.slice(1), PRINT_LIMITS], { encoding: 'utf8' });
}

function windowSize(): WindowSize {
  return { rows: process.stdout.rows || 24, columns: process.stdout.columns || 80 };
}

/** Passes keys and sizes of srun's terminal on to that of a task. Returns a function that restores the terminal. */
function connectTerminal(task: RunningTask): () => void {
  const resize = (): void => task.send({ type: 'resize', size: windowSize() });
  process.stdin.setRawMode(true);
  process.stdout.on('resize', resize);

  return () => {
    if (isatty(0)) process.stdin.setRawMode(false);
    process.stdout.off('resize', resize);
  };
}

class RunningStep {
  private readonly tasks: readonly Task[];
  /** For the tasks on other nodes. The children of srun inherit its limits. */
  private readonly limits: string;
  private readonly waitSeconds: number | undefined;
  private readonly pmi: PmiServer | null;
  private readonly running: RunningTask[] = [];
  private ended = 0;
  private failed = 0;
  /** The tasks have got SIGTERM, and may be saving their state. */
  private isTerminating = false;
  /** Set when srun has killed the tasks of an MPI program; `status` replaces theirs. */
  private aborted: { readonly status: number | undefined } | null = null;

  constructor(
    private readonly step: Step,
    private readonly context: CommandContext,
  ) {
    const { options, parts, localNode } = step;
    this.tasks = tasksOf(step);
    this.limits = parts.every(({ node }) => node === localNode) ? '' : limitsOfCaller();
    this.waitSeconds = countOf(options, 'wait', 0) || undefined;

    // A single task is rank 0 of 1 anyway, and its subprocesses may close the descriptor of PMI.
    const mpi = options.get('mpi') ?? (this.tasks.length > 1 ? 'pmi2' : 'none');
    this.pmi = mpi === 'none' ? null : this.servePmi();
  }

  async run(): Promise<number> {
    const { step, tasks, context } = this;
    const { limit = null } = step;

    const exported = exportedBy(step.options.get('export'), context.environment);
    for (const text of warningsAbout(exported)) context.err(`srun: warning: ${text}`);
    for (const node of step.nodes.values()) node.export({ ...(this.pmi === null ? {} : PREFER_PMI), ...exported });

    const outputs = outputsOf(step, tasks, context);
    const inputs = inputsOf(step, tasks);

    if (limit !== null) this.endAtLimit(limit);
    // The listener stays, so that srun lives to end its job if the error of the last write comes late.
    onClosedOutput(() => this.endAfter(0));
    tolerateLostTerminal();
    process.on('SIGTERM', () => (this.isTerminating = true));
    if (step.isInJob === true) onOwnSignals((signal) => this.signal(signal));
    else for (const signal of FORWARDED) process.on(signal, () => this.signal(signal));

    const ends = tasks.map((task) => this.runTask(task, inputs[task.rank]!, outputs[task.rank]!));
    for (const node of step.nodes.values()) node.finish();
    for (const end of ends) end.catch(() => this.signal('SIGKILL'));

    // If tasks are lost, the others end before srun reports that.
    await Promise.allSettled(ends);
    const highest = (await Promise.all(ends)).reduce((most, status) => Math.max(most, status));
    return this.aborted === null ? highest : (this.aborted.status ?? 1);
  }

  private servePmi(): PmiServer {
    // MPICH 5 names its shared memory after the store. A requeued job would join what its killed run has left behind.
    const unique = Math.floor(Math.random() * 2 ** 52).toString(36);
    return new PmiServer({
      name: `${this.step.job['SLURM_JOB_ID']}.${this.step.id}.${unique}`,
      nodes: this.tasks.map(({ at }) => at),
      send: (rank, data) => this.running[rank]!.send({ type: 'pmi', data }),
      abort: (reason, status) => this.abort(reason, status),
    });
  }

  private launchOf(task: Task, given: TaskInput): TaskLaunch {
    const { options, command, isInJob, localNode } = this.step;
    const hasTerminal = given === 'own' && task.rank === 0 && options.has('pty') && process.stdin.isTTY;
    const isInherited = given === 'own' && !hasTerminal && task.part.node === localNode;
    const input = given === 'none' ? 'ignore' : isInherited ? 'inherit' : 'pipe';

    const lists = [task.part.gpus[task.local], task.part.size.gpus];
    const [gpus, ofStep = ''] = lists.map((positions) => positions?.map((position) => position + 1).join(','));
    const script = this.limits + (input === 'pipe' && !hasTerminal ? RELAY_INPUT : '') + PROLOGUE;
    const directory = resolve(options.get('chdir') ?? '.');

    return {
      words: [...RUN_TEXT, script, 'srun', directory, gpus === '' ? 'none' : (gpus ?? ''), ofStep, ...command],
      env: { ...variablesOf(this.step, this.tasks, task), ...this.pmi?.variablesOf(task.rank) },
      // A node has the variables of the job's submission. The script may have unset some, or not export them.
      inherits: isInJob === true ? 'node' : 'all',
      input,
      terminal: hasTerminal ? windowSize() : undefined,
      pmiRank: this.pmi === null ? undefined : task.rank,
    };
  }

  private async runTask(task: Task, given: TaskInput, outputs: TaskOutputs): Promise<number> {
    const { rank } = task;
    const launch = this.launchOf(task, given);
    const running = this.step.nodes.get(task.part.node)!.start(launch, {
      output: (stream, data) => outputs[stream].write(data),
      pmi: (data) => this.pmi?.receive(rank, data),
      needsPmix: () => this.abort(`task ${rank} ${NEEDS_PMIX}`),
    });
    this.running[rank] = running;

    const restore = launch.terminal === undefined ? null : connectTerminal(running);
    const input = typeof given !== 'string' ? given : launch.input === 'pipe' ? process.stdin : null;
    if (input !== null) running.feed(input);

    const status = await running.ended.finally(async () => {
      restore?.();
      // A task that has ended must not hold up the input of the others, or keep srun alive.
      input?.destroy();
      for (const source of [outputs.stdout, outputs.stderr]) await source.end();
    });
    this.noteEnd(task, status);
    return status;
  }

  private noteEnd({ rank, part }: Task, status: number): void {
    const { options, hosts } = this.step;
    if (this.aborted !== null) return;

    if (++this.ended === 1 && this.waitSeconds !== undefined) this.endAfter(this.waitSeconds);
    if (status !== 0) {
      this.context.err(`srun: error: ${hosts[part.node]}: task ${rank}: Exited with exit code ${status}`);
      const killsOthers = (options.get('kill-on-bad-exit') ?? '0') !== '0';
      if (++this.failed === 1 && killsOthers) this.endAfter(0);
    }
    this.pmi?.taskEnded(rank, status);
  }

  private signal(signal: NodeJS.Signals): void {
    if (signal === 'SIGTERM') this.isTerminating = true;
    for (const task of this.running) task.send({ type: 'signal', signal });
  }

  private endAfter(seconds: number): void {
    startTimer(() => this.signal('SIGTERM'), seconds * 1000).unref();
    startTimer(() => this.signal('SIGKILL'), (seconds + KILL_WAIT_SECONDS) * 1000).unref();
  }

  private endAtLimit(seconds: number): void {
    const { job, id } = this.step;
    const notice = `srun: error: *** STEP ${job['SLURM_JOB_ID']}.${id} CANCELLED DUE TO TIME LIMIT ***`;
    startTimer(() => this.context.err(notice), seconds * 1000).unref();
    this.endAfter(seconds);
  }

  private abort(reason: string, status?: number): void {
    if (this.aborted !== null) return;
    this.aborted = { status };

    this.context.err(`srun: error: ${reason}`);
    // A rank on another node can die of its job's SIGTERM before srun gets that signal.
    const hasGracePeriod = this.isTerminating || status === TERMINATED_STATUS;
    if (hasGracePeriod) startTimer(() => this.signal('SIGKILL'), KILL_WAIT_SECONDS * 1000).unref();
    else this.signal('SIGKILL');
  }
}

/** Returns the highest exit status of the tasks. Throws SlurmError or MeteError. */
export function runStep(step: Step, context: CommandContext): Promise<number> {
  return new RunningStep(step, context).run();
}
