/** Runs the tasks of a step on this node: in srun itself, and on other nodes in the supervisor of the step. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { errorMessage } from '../../base/errors.js';
import { atMost } from '../../base/wait.js';
import { inputFrames, sizeFrame, terminalWords, writeTo } from '../../containers/launch/attached-process.js';
import { openChildPipes } from '../../containers/launch/named-pipes.js';
import { killAll, SESSION_VARIABLE, signal as signalProcess } from '../../containers/processes/members.js';
import { listProcesses } from '../../platform/system/processes.js';
import { callerEnvironment } from '../cli/jobs/caller-environment.js';
import { SIGNAL_BASE } from '../cli/tasks/exec.js';
import type { Environment } from './environment.js';
import { PmixDetector } from './pmix-detector.js';
import type { Order, OutputStream, Report, TaskLaunch, TaskOrder, TaskReport, Variables } from './step-messages.js';

/** How long output is read after the end of a task whose own children keep it open. */
const LINGER_MS = 1_000;
/** Above the descriptors that scripts redirect, and those in which shells save others. */
const PMI_FD = 20;

interface Started {
  readonly child: ChildProcess;
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly pmi: Socket | undefined;
}

class Task {
  private started: Started | null = null;
  /** Orders that have arrived while it starts. */
  private readonly early: TaskOrder[] = [];
  private hasExited = false;

  /** `session`: if given, the task gets its own session with this mark, and its other processes end with it. */
  constructor(
    private readonly launch: TaskLaunch,
    private readonly report: (report: TaskReport) => void,
    private readonly session: string | undefined,
  ) {}

  /** Returns its exit status. Rejects if it cannot start. */
  async run(inherited: Environment): Promise<number> {
    const started = await this.start({ ...inherited, ...this.launch.env });
    const { child, stdin, stdout, stderr, pmi } = started;
    const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals]>;
    const closed = Promise.all([this.passOn(stdout, 'stdout'), this.passOn(stderr, 'stderr')]);

    // A task may end without reading these.
    for (const stream of [stdin, pmi]) stream?.on('error', () => undefined);
    pmi?.on('data', (data: Buffer) => this.report({ type: 'pmi', data }));

    this.started = started;
    for (const order of this.early.splice(0)) this.handle(order);

    try {
      const [code, signal] = await exited;
      this.hasExited = true;
      await this.killLeftovers();

      // A slow reader does not use up the time to linger.
      for (const stream of [stdout, stderr]) stream.resume();
      await atMost(LINGER_MS, closed);
      return code ?? SIGNAL_BASE + constants.signals[signal];
    } finally {
      for (const stream of [stdin, stdout, stderr, pmi]) stream?.destroy();
    }
  }

  handle(order: TaskOrder): void {
    if (this.started === null) return void this.early.push(order);
    const { stdin, pmi } = this.started;

    if (order.type === 'input') {
      const data = this.launch.terminal === undefined ? order.data : inputFrames(order.data);
      void writeTo(stdin, data).then(() => this.report({ type: 'input-taken' }));
    } else if (order.type === 'end-input') stdin.end();
    else if (order.type === 'resize') void writeTo(stdin, sizeFrame(order.size));
    else if (order.type === 'output-taken') this.started[order.stream].resume();
    else if (order.type === 'pmi') pmi?.write(order.data);
    else if (order.type === 'signal') this.signal(this.started.child, order.signal);
  }

  private async start(variables: Environment): Promise<Started> {
    const { words, input, terminal, pmiRank } = this.launch;
    const [program = '', ...args] = terminal === undefined ? words : terminalWords(words[0]!, words, terminal);
    const hasPmi = pmiRank !== undefined;
    const env = { ...variables, ...(hasPmi ? { PMI_FD: String(PMI_FD) } : {}) };
    if (this.session !== undefined) Object.assign(env, { [SESSION_VARIABLE]: this.session });

    // Scripts may set TMPDIR to a directory that their tasks create.
    const { files, ...pipes } = await openChildPipes(null, variables['MESOS_SANDBOX']);
    const more = hasPmi ? [...Array<'ignore'>(PMI_FD - files.length).fill('ignore'), 'pipe' as const] : [];
    const stdio = [input === 'pipe' ? files[0] : input, files[1], files[2], ...more];

    try {
      const child = spawn(program, args, { env, stdio, detached: this.session !== undefined });
      return { child, ...pipes, pmi: hasPmi ? (child.stdio.at(PMI_FD) as Socket) : undefined };
    } finally {
      for (const file of files) closeSync(file);
    }
  }

  /** Resolves when the pipe has closed. */
  private passOn(pipe: Readable, stream: OutputStream): Promise<void> {
    pipe.on('data', (data: Buffer) => {
      if (!this.hasExited) pipe.pause();
      this.report({ type: 'output', stream, data });
    });
    return new Promise((resolve) => pipe.once('close', resolve));
  }

  /** With a terminal, the child only serves that, and the command is its child. */
  private signal(child: ChildProcess, signal: NodeJS.Signals): void {
    const isIndirect = this.launch.terminal !== undefined && !this.hasExited;
    const command = isIndirect ? listProcesses().find(({ parent }) => parent === child.pid) : undefined;

    if (command === undefined) child.kill(signal);
    else signalProcess(command.pid, signal);
  }

  private async killLeftovers(): Promise<void> {
    const pid = this.started?.child.pid;
    if (this.session === undefined || pid === undefined) return;
    await killAll({ variable: `${SESSION_VARIABLE}=${this.session}`, sessions: new Set([pid]) });
  }
}

export class TaskRunner {
  private readonly tasks = new Map<number, Task>();
  private readonly pmix = new PmixDetector();
  private exported: Variables = {};

  /** `supervisor`: the name of this process, if it is one. Otherwise the job's end kills what tasks leave behind. */
  constructor(
    private readonly environment: Environment,
    private readonly report: (report: Report) => void,
    private readonly supervisor?: string,
  ) {}

  handle(order: Order): void {
    if (order.type === 'start') void this.run(order.task, order.launch);
    else if (order.type === 'export') this.exported = order.env;
    else if (order.type !== 'finish') this.tasks.get(order.task)?.handle(order);
  }

  kill(): void {
    for (const task of this.tasks.values()) task.handle({ type: 'signal', signal: 'SIGKILL' });
  }

  private async run(number: number, launch: TaskLaunch): Promise<void> {
    const report = (what: TaskReport): void => this.report({ ...what, task: number });
    const task = new Task(launch, report, this.supervisor && `${this.supervisor}.${number}`);
    const portable = launch.inherits === 'all' ? {} : callerEnvironment(this.environment);
    const inherited = Object.entries(this.environment).filter(([name]) => !Object.hasOwn(portable, name));
    const variables = { ...Object.fromEntries(inherited), ...this.exported };
    this.tasks.set(number, task);

    try {
      const { pmiRank } = launch;
      const pmix = pmiRank === undefined ? {} : await this.pmix.watch(pmiRank, () => report({ type: 'needs-pmix' }));
      report({ type: 'exited', status: await task.run({ ...variables, ...pmix }) });
    } catch (error) {
      report({ type: 'not-started', reason: errorMessage(error) });
    } finally {
      this.tasks.delete(number);
    }
  }
}
