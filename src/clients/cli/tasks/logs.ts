/** `mete logs TASK…`: prints the output of tasks as it is, and follows it until they end. */
import { nextBackoffMs } from '../../../base/backoff.js';
import { invalid, MeteError } from '../../../base/errors.js';
import { sleep } from '../../../base/wait.js';
import { exitCodeOfTask } from '../../../framework/task/shell/exit-code.js';
import { accessOf, type ClientFlags, clientOf } from '../client-flags.js';
import { tasksSince } from '../../columns/jobs.js';
import { type CommandContext, ExitCode } from '../context.js';
import { taskAgain } from '../lookup/list-objects.js';
import { jobInsteadOfTask, tasksRefusal } from '../lookup/job-tasks.js';
import type { MasterClient } from '../master-client.js';
import { readMoment } from '../moment.js';
import { printableCell } from '../table.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { JobView } from '../../../protocol/job-responses.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import type { LineSource } from '../../../platform/system/line-merger.js';
import { isArray } from './array-watch.js';
import { type FollowedJob, followJob } from './job-output.js';
import { mergedOutput, successiveOutput, unchangedOutput } from './merged-output.js';
import { type Output, type RunsOutput, runsReader } from './output-reader.js';
import { hasStarted, noSandbox, removedText, type Sandbox, sandboxOn, TaskAgents } from './sandbox.js';
import { findRuns, type Lookup } from './task-runs.js';
import { WholeOutput } from './whole-output.js';

export interface LogFlags extends ClientFlags {
  readonly follow?: boolean;
  readonly keepOrder?: boolean;
  readonly headers?: boolean;
  readonly stderr?: boolean;
  readonly previous?: boolean;
  /** Number of lines. */
  readonly tail?: number;
  /** A time, or a duration before now. */
  readonly since?: string;
}

const MIN_PAUSE_MS = 100;
const MAX_PAUSE_MS = 1000;
/** Most consecutive failures of the agent while following. */
const MAX_FAILURES = 30;

/** Prints new output until the task has ended. Returns whether there was a file. */
async function follow(output: RunsOutput, taskNow: () => TaskJson, hasEnded: () => Promise<boolean>): Promise<boolean> {
  let isNew = false;
  const read = runsReader({
    ...output,
    write: (bytes) => {
      isNew = true;
      return output.write(bytes);
    },
  });
  let pauseMs = MIN_PAUSE_MS;
  let failures = 0;
  for (;;) {
    try {
      // Checked before the read, so that the read includes all output.
      const isOver = !isNew && (await hasEnded());
      isNew = false;
      const exists = await read(taskNow());
      if (isOver) return exists;
      failures = 0;
    } catch (error) {
      // The master or the agent may be restarting.
      const isTemporary = error instanceof MeteError && error.code === 'UNAVAILABLE';
      if (!isTemporary || ++failures > MAX_FAILURES) throw error;
    }
    pauseMs = isNew ? MIN_PAUSE_MS : nextBackoffMs(pauseMs, MAX_PAUSE_MS);
    await sleep(pauseMs);
  }
}

type NamedTask = readonly [text: string, record: TaskJson];

/** The task of a text, or one for each instance of its job. */
async function tasksNamed(lookup: Lookup, text: string, job: JobView | null): Promise<NamedTask[]> {
  const { tasks, count } = await findRuns(lookup, text, job);
  return tasks.map((task) => [count === null ? text : task.name, task]);
}

function startOf({ tail, since }: LogFlags): Pick<Output, 'tail' | 'sinceMs'> {
  return { tail, sinceMs: since === undefined ? undefined : readMoment(since, '--since', -1) };
}

/** How long `mete logs` without `--follow` waits for an agent that does not respond. */
const AGENT_RETRY_MS = 1000;

/** Returns the exit code: that of the first failed task if the output was followed to the end. */
export async function printLogs(texts: readonly string[], given: LogFlags, context: CommandContext): Promise<number> {
  const keepsOrder = given.keepOrder === true;
  const isPartial = given.tail !== undefined || given.since !== undefined;
  if (keepsOrder && (isPartial || given.previous === true || texts.length > 1)) {
    const hint = 'name one job, without --tail, --since and --previous';
    throw invalid('--keep-order', undefined, 'it prints the whole output of one job', hint);
  }

  const flags = keepsOrder ? { ...given, follow: true } : given;
  const request = clientOf(flags, context);
  const access = accessOf(flags, context);
  const lookup = { request, context, isPrevious: flags.previous, waits: flags.follow, maxIndices: Infinity };
  const tasks: NamedTask[] = [];
  const jobs: JobView[] = [];
  for (const text of texts) {
    const job = await jobInsteadOfTask(request, text);
    if (job !== null && flags.follow === true && flags.previous !== true) jobs.push(job);
    else for (const task of await tasksNamed(lookup, text, job)) tasks.push(task);
  }

  const refusal = jobs.map(tasksRefusal).find((error) => error !== null);
  if (refusal !== undefined) throw refusal;

  if (keepsOrder && jobs.some((job) => job.count > 1 && !isArray(job))) {
    const hint = `name one instance, such as ${texts[0]}.0`;
    throw invalid('--keep-order', undefined, 'only the instances of an array can be printed in order', hint);
  }

  const hasMany = tasks.length + jobs.reduce((sum, { count }) => sum + count, 0) > 1;
  const hasHeaders = hasMany && (context.terminal.isTerminal || flags.headers === true);
  let last = '';
  /** As `tail` does, names the task whose output follows. */
  const writeOf =
    (text: string) =>
    (bytes: Uint8Array): void => {
      if (hasHeaders && last !== text) context.write(`${last === '' ? '' : '\n'}==> ${printableCell(text)} <==\n`);
      last = text;
      context.write(bytes);
    };
  const isOrdered = keepsOrder && jobs.some(isArray);
  const openOutput = (isOrdered ? unchangedOutput : hasMany ? mergedOutput : successiveOutput)(context);
  /** One function for each name, which the runs of an instance share. */
  const writes = new Map<string, (bytes: Uint8Array) => void>();
  const sourceOf = (text: string): LineSource => {
    if (!writes.has(text)) writes.set(text, writeOf(text));
    return openOutput(writes.get(text)!);
  };
  const agents = new TaskAgents(request, access);
  const streams = [flags.stderr === true ? 'stderr' : 'stdout'] as const;
  const print = ([text, record]: NamedTask): Promise<number> => {
    const source = sourceOf(text);
    return printTask(text, record, { request, agents, flags, write: source.write }, context).finally(source.end);
  };

  if (flags.follow !== true && hasMany && !isPartial) {
    const textOf = new Map(tasks.map(([text, task]) => [task, text]));
    const open = (task: TaskJson): LineSource => sourceOf(textOf.get(task)!);
    const output = new WholeOutput({ agents, streams, open, retryMs: AGENT_RETRY_MS }, context);
    await output.print([...textOf.keys()]);
    if (last === '' && output.hasOtherOutput && flags.stderr !== true) context.err(emptyText(texts.join(' ')));
    return output.isComplete ? ExitCode.OK : ExitCode.OUTPUT_LOST;
  }

  if (flags.follow !== true) {
    let code: number = ExitCode.OK;
    for (const task of tasks) {
      const own = await print(task).catch((error: unknown) => {
        // One removed sandbox must not hide the others.
        if (tasks.length === 1 || !(error instanceof MeteError)) throw error;
        context.err(`mete: output of ${printableCell(task[0])} is missing: ${error.reason}`);
        return ExitCode.OUTPUT_LOST;
      });
      if (own !== ExitCode.OK) code = own;
    }
    return code;
  }

  const open: FollowedJob['open'] = ({ name }) => sourceOf(name);
  const arrayOutput = keepsOrder ? 'ordered' : 'lines';
  const common = { request, access, streams, start: startOf(flags), open, arrayOutput } as const;
  const followed = jobs.map((job) => followJob({ ...common, job, since: tasksSince(job) }, context));
  const codes = await Promise.all([...tasks.map(print), ...followed]);
  const code = codes.find((one) => one !== ExitCode.OK) ?? ExitCode.OK;
  if (code !== ExitCode.OK && last === '' && tasks.length === 0 && flags.stderr !== true) {
    context.err(`mete: it has failed without output; mete logs --stderr ${printableCell(texts[0]!)} prints stderr`);
  }
  return code;
}

interface Printed {
  readonly request: MasterClient;
  readonly agents: TaskAgents;
  readonly flags: LogFlags;
  readonly write: LineSource['write'];
}

async function printTask(
  text: string,
  record: TaskJson,
  { request, agents, flags, write }: Printed,
  context: CommandContext,
): Promise<number> {
  const sandbox = sandboxOn(await agents.filesOf(record), record);
  let isEmpty = true;
  const output: RunsOutput = {
    files: sandbox.files,
    hasAllRuns: text === record.id && flags.tail === undefined && flags.since === undefined,
    name: flags.stderr === true ? 'stderr' : 'stdout',
    ...startOf(flags),
    write: (bytes) => {
      isEmpty = false;
      return write(bytes);
    },
  };
  let last: TaskJson = record;
  const hasEnded = async (): Promise<boolean> => {
    // The task of a previous run may go on with a later run.
    if (flags.previous === true && isTerminal(record.state)) return true;

    const task = await taskAgain(request, record);
    if (task === 'awaited') return false;
    if (task !== null) last = task.record;
    return task?.isActive !== true;
  };
  const reading = flags.follow === true ? follow(output, () => last, hasEnded) : runsReader(output)(record);
  const exists = await reading.catch((error: unknown) => {
    if (error instanceof MeteError && error.code === 'NOT_FOUND' && error.field === 'agent') return false;
    throw error;
  });
  if (!exists) {
    if (!hasStarted(last) || (await sandbox.findDirectory()) === null) throw noSandbox(last);

    context.err(`mete: output of ${printableCell(text)} is missing: ${removedText(output.name)}`);
    return ExitCode.OUTPUT_LOST;
  }

  const isWhole = flags.tail !== 0 && flags.since === undefined;
  if (isEmpty && isWhole && flags.stderr !== true) await mentionErrors(text, sandbox, context);
  return flags.follow === true && isTerminal(last.state) ? exitCodeOfTask(last) : ExitCode.OK;
}

/** Commands that fail often write only to stderr. */
async function mentionErrors(text: string, { files, findDirectory }: Sandbox, context: CommandContext): Promise<void> {
  const directory = await findDirectory();
  const size = directory === null ? null : await files.size(`${directory}/stderr`);
  if (size !== null && size > 0) context.err(emptyText(text));
}

function emptyText(text: string): string {
  return `mete: stdout is empty; mete logs --stderr ${text} prints stderr`;
}
