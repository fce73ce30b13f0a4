/** Follows the output of all instances of a job, also of those that start later, until the job has ended. */
import { setTimeout as sleep } from 'node:timers/promises';
import { timerMs } from '../../../base/duration.js';
import { MeteError } from '../../../base/errors.js';
import type { AgentAccess } from '../../../framework/task/shell/agent-reader.js';
import { exitCodeOfTask } from '../../../framework/task/shell/exit-code.js';
import { hasEnded, latestTasks } from '../../columns/jobs.js';
import type { LineSource } from '../../../platform/system/line-merger.js';
import type { JobView } from '../../../protocol/job-responses.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { type CommandContext, ExitCode } from '../context.js';
import { readJob } from '../jobs/managed/requests.js';
import { instanceRuns, taskOfInstance } from '../../common/runs.js';
import { tasksOfJob } from '../../common/task-lists.js';
import type { MasterClient } from '../master-client.js';
import { ArrayWatch, isArray } from './array-watch.js';
import { mergedOutput, successiveOutput, unchangedOutput } from './merged-output.js';
import { type Output, runsReader } from './output-reader.js';
import { hasStarted, noSandbox, removedText, sandboxOn, TaskAgents } from './sandbox.js';
import { runLookupOf } from './task-runs.js';
import { WholeOutput } from './whole-output.js';

const MIN_PAUSE_MS = 100;
const MAX_PAUSE_MS = 1000;
const TASKS_AT_ONCE = 8;
/** Consecutive failures of the master, or of the agent of a task that has ended, until the command gives up. */
const MAX_MASTER_FAILURES = 120;
const MAX_AGENT_FAILURES = 10;
/** How long the result of an array waits for an agent that does not respond. */
const AGENT_RETRY_MS = 60_000;

/**
 * How the output of an array is printed. `lines`: whole lines as they arrive. `pieces`: each index in one piece when it
 * has ended. `ordered`: the pieces by index. Other jobs are always printed by lines.
 */
export type ArrayOutput = 'lines' | 'pieces' | 'ordered';

export interface FollowedJob {
  readonly arrayOutput: ArrayOutput;
  readonly request: MasterClient;
  readonly access: AgentAccess;
  readonly job: JobView;
  /** Only tasks that were launched since this sequence number. */
  readonly since: number;
  readonly streams: readonly Output['name'][];
  /** Where the output of tasks that exist already begins. */
  readonly start?: Pick<Output, 'tail' | 'sinceMs'>;
  /** Where a stream of a task goes. It is ended after its last output. */
  readonly open: (task: TaskJson, stream: Output['name']) => LineSource;
  readonly onJob?: (job: JobView) => void;
  readonly signal?: AbortSignal;
}

interface Followed {
  task: TaskJson;
  readonly start: FollowedJob['start'];
  readers: ReturnType<typeof runsReader>[] | null;
  readonly sources: LineSource[];
  failures: number;
  isDone: boolean;
}

function hasLeft({ state }: TaskJson): boolean {
  return isTerminal(state) || state === 'TASK_UNREACHABLE';
}

async function endOutput({ sources }: Followed): Promise<void> {
  for (const source of sources.splice(0)) await source.end();
}

interface Follower {
  /** Set when it prints something. */
  hasNews: boolean;
  /** Prints what is new. Returns whether nothing more can be expected of the known tasks. */
  read(job: JobView): Promise<boolean>;
  exitCode(job: JobView): number;
  /** Prints what it has held back. */
  end(): Promise<void>;
}

/** Prints the last run of each index in one piece. Earlier runs have failed, so their output is no result. */
class PieceFollower implements Follower {
  hasNews = false;
  private readonly watch: ArrayWatch;
  private readonly output: WholeOutput;
  private firstFailure: number | undefined;

  constructor({ request, access, streams, open, signal, arrayOutput }: FollowedJob, context: CommandContext) {
    const agents = new TaskAgents(request, access);
    this.watch = new ArrayWatch(request, arrayOutput === 'ordered');
    this.output = new WholeOutput({ agents, streams, open, signal, retryMs: AGENT_RETRY_MS }, context);
  }

  async read(job: JobView): Promise<boolean> {
    await this.watch.poll(job, async (ended) => {
      const tasks = ended.flatMap((instance) => taskOfInstance(job, instance));
      this.hasNews ||= tasks.length > 0;
      this.firstFailure ??= tasks.map(exitCodeOfTask).find((code) => code !== ExitCode.OK);
      await this.output.print(tasks);
    });
    return true;
  }

  exitCode({ state }: JobView): number {
    if (state !== 'SUCCEEDED') return this.firstFailure ?? ExitCode.FAILED;
    return this.output.isComplete ? ExitCode.OK : ExitCode.OUTPUT_LOST;
  }

  end(): Promise<void> {
    return Promise.resolve();
  }
}

/** Prints the output of all runs while they run. */
class LineFollower implements Follower {
  private readonly agents: TaskAgents;
  private readonly watch: ArrayWatch;
  private readonly tasks = new Map<string, Followed>();
  private isFirst = true;
  /** The tasks whose output could not be read. */
  private readonly lost: Followed[] = [];
  hasNews = false;

  constructor(
    private readonly options: FollowedJob,
    private readonly context: CommandContext,
  ) {
    this.agents = new TaskAgents(options.request, options.access);
    this.watch = new ArrayWatch(options.request);
  }

  /** The status of the first instance that has failed by itself; that of the job if its tasks do not tell. */
  exitCode({ state, instances }: JobView): number {
    // The output of a run that has failed is no result. The end of a task may have left the master's lists unseen.
    const isLost = this.lost.some(({ task }) => task.state === 'TASK_FINISHED' || !hasLeft(task));
    if (state === 'SUCCEEDED') return isLost ? ExitCode.OUTPUT_LOST : ExitCode.OK;

    const stoppedWithGang = new Set(instances.filter((one) => one.failed_with != null).map((one) => one.task_id));
    const latest = latestTasks([...this.tasks.values()].map(({ task }) => task));
    const causes = latest.filter(({ id }) => !stoppedWithGang.has(id));
    return causes.map(exitCodeOfTask).find((code) => code !== ExitCode.OK) ?? ExitCode.FAILED;
  }

  async read(job: JobView): Promise<boolean> {
    const { request, since, start, signal } = this.options;
    const found = await tasksOfJob(request, job, since);
    const lookup = runLookupOf({ request, context: this.context, maxIndices: Infinity });
    const latest = this.isFirst && start !== undefined ? await instanceRuns(lookup, job.name, job) : found;
    const wanted = new Set(latest.map(({ id }) => id));
    for (const task of new Set([...latest, ...found])) {
      const known = this.tasks.get(task.id);
      if (known === undefined) this.add(task, !wanted.has(task.id));
      else known.task = task;
    }
    this.isFirst = false;

    // Tasks of a large array may end and leave the master's lists between two reads.
    if (isArray(job)) {
      await this.watch.poll(job, (ended) => {
        const tasks = ended.flatMap((instance) => taskOfInstance(job, instance));
        for (const task of tasks) if (!this.tasks.has(task.id)) this.add(task, false);
      });
    }

    const open = [...this.tasks.values()].filter(({ isDone }) => !isDone);
    // The runs of a single instance are printed as they are, so they must not be read at the same time.
    const atOnce = job.count === 1 ? 1 : TASKS_AT_ONCE;
    for (let at = 0; at < open.length; at += atOnce) {
      signal?.throwIfAborted();
      await Promise.all(open.slice(at, at + atOnce).map((one) => this.readTask(one, hasEnded(job))));
    }
    return open.every(({ isDone }) => isDone);
  }

  /** Prints the unfinished lines of all tasks. */
  async end(): Promise<void> {
    for (const followed of this.tasks.values()) await endOutput(followed);
  }

  private add(task: TaskJson, isDone: boolean): void {
    const start = this.isFirst ? this.options.start : undefined;
    this.tasks.set(task.id, { task, start, readers: null, sources: [], failures: 0, isDone });
  }

  private async readersOf({ task, start, sources }: Followed): Promise<ReturnType<typeof runsReader>[]> {
    const { streams, open, signal } = this.options;
    const files = await this.agents.filesOf(task);
    return streams.map((name) => {
      const source = open(task, name);
      sources.push(source);
      return runsReader({
        files,
        hasAllRuns: start === undefined,
        name,
        tail: start?.tail,
        sinceMs: start?.sinceMs,
        write: (bytes) => {
          // A task may write faster than it is read, and then its read never ends.
          signal?.throwIfAborted();
          this.hasNews = true;
          return source.write(bytes);
        },
      });
    });
  }

  private reportMissing(followed: Followed, reason: string): void {
    this.context.err(`mete: output of ${followed.task.name} is missing: ${reason}`);
    this.lost.push(followed);
  }

  /** An ended task has no `stdout`. That is no loss if its command has never run. */
  private async reportAbsentOutput(followed: Followed): Promise<void> {
    const { task } = followed;
    const directory = await sandboxOn(await this.agents.filesOf(task), task).findDirectory();

    if (directory !== null && hasStarted(task)) this.reportMissing(followed, removedText('stdout'));
    else if (task.state === 'TASK_FINISHED') this.reportMissing(followed, noSandbox(task).reason);
  }

  private async readTask(followed: Followed, isJobOver: boolean): Promise<void> {
    const { task } = followed;
    const isOver = isJobOver || isTerminal(task.state);
    if (!isOver && task.state === 'TASK_UNREACHABLE') return;
    try {
      followed.readers ??= await this.readersOf(followed);
      const exists: boolean[] = [];
      for (const read of followed.readers) exists.push(await read(task));
      if (isOver && exists[this.options.streams.indexOf('stdout')] === false) await this.reportAbsentOutput(followed);
      followed.isDone = isOver;
    } catch (error) {
      this.options.signal?.throwIfAborted();
      if (!(error instanceof MeteError)) throw error;
      // The agent may be restarting.
      this.agents.forget(task);
      if (error.code === 'UNAVAILABLE' && (!isOver || ++followed.failures <= MAX_AGENT_FAILURES)) return;
      this.reportMissing(followed, error.reason);
      followed.isDone = true;
    }
    if (followed.isDone) await endOutput(followed);
  }
}

/** Prints the streams of a job's tasks to the same streams of the command. */
export function printedOutput(job: JobView, arrayOutput: ArrayOutput, context: CommandContext): FollowedJob['open'] {
  const isOrdered = arrayOutput === 'ordered' && isArray(job);
  const open = (isOrdered ? unchangedOutput : job.count === 1 ? successiveOutput : mergedOutput)(context);
  return (_task, stream) => open(stream === 'stdout' ? context.write : context.writeErr);
}

/** Returns the exit code of the job. It retries while no master responds: a standby may take over. */
export async function followJob(options: FollowedJob, context: CommandContext): Promise<number> {
  const hasPieces = options.arrayOutput !== 'lines' && isArray(options.job);
  const follower = hasPieces ? new PieceFollower(options, context) : new LineFollower(options, context);
  try {
    return await poll(follower, options);
  } finally {
    await follower.end();
  }
}

async function poll(follower: Follower, options: FollowedJob): Promise<number> {
  const {
    request,
    job: { name },
    onJob,
    signal,
  } = options;
  let pauseMs = MIN_PAUSE_MS;
  let failures = 0;
  for (;;) {
    try {
      // Read before the output, so that the output is whole.
      const job = await readJob(request, name);
      follower.hasNews = false;
      const isRead = await follower.read(job);
      if (isRead || !hasEnded(job)) onJob?.(job);
      if (isRead && hasEnded(job)) {
        // Only the instances of a gang say which of them has failed first.
        const isFailedGang = job.spec.gang === true && job.state === 'FAILED';
        return follower.exitCode(isFailedGang ? await readJob(request, name, job.count) : job);
      }
      failures = 0;
    } catch (error) {
      const isTemporary = error instanceof MeteError && error.code === 'UNAVAILABLE';
      if (!isTemporary || ++failures > MAX_MASTER_FAILURES) throw error;
    }
    pauseMs = follower.hasNews ? MIN_PAUSE_MS : Math.min(1.25 * pauseMs, MAX_PAUSE_MS);
    await sleep(timerMs(pauseMs), undefined, signal === undefined ? {} : { signal });
  }
}
