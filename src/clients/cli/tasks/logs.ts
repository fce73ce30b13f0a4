/** `mete logs TASK…`: prints the output of tasks as it is, and follows it until they end. */
import { nextBackoffMs } from '../../../base/backoff.js';
import { MeteError } from '../../../base/errors.js';
import { exitCodeOfTask } from '../../../framework/task/shell/exit-code.js';
import { accessOf, type ClientFlags, clientOf } from '../client-flags.js';
import { type CommandContext, ExitCode } from '../context.js';
import { taskAgain } from '../lookup/list-objects.js';
import { jobInsteadOfTask } from '../lookup/job-tasks.js';
import type { MasterClient } from '../master-client.js';
import { readMoment } from '../moment.js';
import { printableCell } from '../table.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { JobView } from '../../../protocol/job-responses.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import type { LineSource } from '../../../platform/system/line-merger.js';
import { type FollowedJob, followJob, MAX_INSTANCES } from './job-output.js';
import { mergedOutput, successiveOutput } from './merged-output.js';
import { type Output, outputReader } from './output-reader.js';
import { noSandbox, openSandbox, type Sandbox } from './sandbox.js';
import { findRuns, type Lookup } from './task-runs.js';

export interface LogFlags extends ClientFlags {
  readonly follow?: boolean;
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
async function follow(output: Output, hasEnded: () => Promise<boolean>): Promise<boolean> {
  let isNew = false;
  const read = outputReader({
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
      const exists = await read();
      if (isOver) return exists;
      failures = 0;
    } catch (error) {
      // The master or the agent may be restarting.
      const isTemporary = error instanceof MeteError && error.code === 'UNAVAILABLE';
      if (!isTemporary || ++failures > MAX_FAILURES) throw error;
    }
    pauseMs = isNew ? MIN_PAUSE_MS : nextBackoffMs(pauseMs, MAX_PAUSE_MS);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

type NamedTask = readonly [text: string, record: TaskJson];

/** Says that a job has more instances than the command prints, and how to get the others. */
function warnOfOmitted(name: string, printed: string, { err }: Pick<CommandContext, 'err'>): void {
  err(`mete: ${printed}; mete logs ${name}.INDEX prints another one, mete files --download copies all`);
}

/** The task of a text, or one for each instance of its job. */
async function tasksNamed(lookup: Lookup, text: string, job: JobView | null): Promise<NamedTask[]> {
  const { tasks, count } = await findRuns(lookup, text, job);
  if (count !== null && (job === null ? count === MAX_INSTANCES : count > MAX_INSTANCES)) {
    warnOfOmitted(job?.name ?? text, `these are ${tasks.length} of the instances`, lookup.context);
  }
  return tasks.map((task) => [count === null ? text : task.name, task]);
}

function startOf({ tail, since }: LogFlags): Pick<Output, 'tail' | 'sinceMs'> {
  return { tail, sinceMs: since === undefined ? undefined : readMoment(since, '--since', -1) };
}

/** Returns the exit code: that of the first failed task if the output was followed to the end. */
export async function printLogs(texts: readonly string[], flags: LogFlags, context: CommandContext): Promise<number> {
  const request = clientOf(flags, context);
  const lookup = { request, context, isPrevious: flags.previous, waits: flags.follow, maxIndices: MAX_INSTANCES };
  const tasks: NamedTask[] = [];
  const jobs: JobView[] = [];
  for (const text of texts) {
    const job = await jobInsteadOfTask(request, text);
    if (job !== null && flags.follow === true && flags.previous !== true) jobs.push(job);
    else tasks.push(...(await tasksNamed(lookup, text, job)));
  }
  const hasMany = tasks.length + jobs.reduce((sum, { count }) => sum + count, 0) > 1;
  let last = '';
  /** As `tail` does, names the task whose output follows. */
  const writeOf =
    (text: string) =>
    (bytes: Uint8Array): void => {
      if (hasMany && last !== text) context.write(`${last === '' ? '' : '\n'}==> ${printableCell(text)} <==\n`);
      last = text;
      context.write(bytes);
    };
  const isMerged = hasMany && flags.follow === true;
  const openOutput = isMerged ? mergedOutput(context) : successiveOutput(context);
  /** One function for each name, which the runs of an instance share. */
  const writes = new Map<string, (bytes: Uint8Array) => void>();
  const sourceOf = (text: string): LineSource => {
    if (!writes.has(text)) writes.set(text, writeOf(text));
    return openOutput(writes.get(text)!);
  };
  const print = ([text, record]: NamedTask): Promise<number> => {
    const source = sourceOf(text);
    return printTask(text, record, { request, flags, write: source.write }, context).finally(source.end);
  };
  if (flags.follow !== true) {
    let code: number = ExitCode.OK;
    for (const task of tasks) {
      await print(task).catch((error: unknown) => {
        // One removed sandbox must not hide the others.
        if (tasks.length === 1 || !(error instanceof MeteError)) throw error;
        context.err(`mete: output of ${printableCell(task[0])} is missing: ${error.reason}`);
        code = ExitCode.OUTPUT_LOST;
      });
    }
    return code;
  }
  for (const { name, count } of jobs) {
    const printed = `of the instances that have started already, at most ${MAX_INSTANCES} are printed`;
    if (count > MAX_INSTANCES) warnOfOmitted(name, printed, context);
  }

  const open: FollowedJob['open'] = ({ name }) => sourceOf(name);
  const streams = [flags.stderr === true ? 'stderr' : 'stdout'] as const;
  const common = { request, access: accessOf(flags, context), streams, start: startOf(flags), open };
  const followed = jobs.map((job) => followJob({ ...common, job, since: job.created }, context));
  const codes = await Promise.all([...tasks.map(print), ...followed]);
  const code = codes.find((one) => one !== ExitCode.OK) ?? ExitCode.OK;
  if (code !== ExitCode.OK && last === '' && tasks.length === 0 && flags.stderr !== true) {
    context.err(`mete: it has failed without output; mete logs --stderr ${printableCell(texts[0]!)} prints stderr`);
  }
  return code;
}

interface Printed {
  readonly request: MasterClient;
  readonly flags: LogFlags;
  readonly write: LineSource['write'];
}

async function printTask(
  text: string,
  record: TaskJson,
  { request, flags, write }: Printed,
  context: CommandContext,
): Promise<number> {
  const sandbox = await openSandbox(request, accessOf(flags, context), record);
  let isEmpty = true;
  const output: Output = {
    sandbox,
    name: flags.stderr === true ? 'stderr' : 'stdout',
    ...startOf(flags),
    write: (bytes) => {
      isEmpty = false;
      return write(bytes);
    },
  };
  let last: TaskJson = record;
  const hasEnded = async (): Promise<boolean> => {
    const task = await taskAgain(request, record);
    if (task === 'awaited') return false;
    if (task !== null) last = task.record;
    return task?.isActive !== true;
  };
  const exists = await (flags.follow === true ? follow(output, hasEnded) : outputReader(output)());
  if (!exists) throw noSandbox(last);
  const isWhole = flags.tail !== 0 && flags.since === undefined;
  if (isEmpty && isWhole && flags.stderr !== true) await mentionErrors(text, sandbox, context);
  return flags.follow === true && isTerminal(last.state) ? exitCodeOfTask(last) : ExitCode.OK;
}

/** Commands that fail often write only to stderr. */
async function mentionErrors(text: string, { files, findDirectory }: Sandbox, context: CommandContext): Promise<void> {
  const directory = await findDirectory();
  const size = directory === null ? null : await files.size(`${directory}/stderr`);
  if (size !== null && size > 0) context.err(`mete: stdout is empty; mete logs --stderr ${text} prints stderr`);
}
