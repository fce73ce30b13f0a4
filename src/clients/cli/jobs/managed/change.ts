/** `mete scale|restart|stop|retry|hold|release|requeue|signal|rollback|wait`: change jobs, and wait for them. */
import { defined } from '../../../../base/defined.js';
import { MeteError } from '../../../../base/errors.js';
import { timeoutSignal } from '../../../../base/long-timer.js';
import { pendingStopText } from '../../../../protocol/job-responses.js';
import { type ChangeFlags, reportChanges } from '../../changes.js';
import { type ClientFlags, clientOf } from '../../client-flags.js';
import { type CommandContext, ExitCode } from '../../context.js';
import { cancellable } from '../../interrupts.js';
import { findTarget } from '../../lookup/find-object.js';
import type { MasterClient } from '../../master-client.js';
import { jobLine } from './describe.js';
import { changeJob, findJob, isSettled, type JobSummary, type JobView, nameOfJob, watchJob } from './requests.js';
import { followersFirst } from './stop-order.js';

export interface JobFlags extends ChangeFlags {
  /** False: returns when the change is stored. */
  readonly wait?: boolean;
  /** Of `rollback`: the revision. */
  readonly to?: number;
  /** Of `restart` and `rollback`. */
  readonly takeOver?: boolean;
  /** Of `signal`. */
  readonly signal?: string;
  readonly target?: string;
}

/** The error for a name that no job has: tasks and frameworks have another command. */
export async function explainMissing(error: unknown, request: MasterClient, name: string): Promise<unknown> {
  if (!(error instanceof MeteError) || error.code !== 'NOT_FOUND') return error;
  const isOther = await findTarget(request, ['task', 'framework'], name).then(
    () => true,
    (why: unknown) => why instanceof MeteError && why.code === 'INVALID_ARGUMENT', // there are several
  );
  if (!isOther) return error;
  const reason = 'it is a task or framework, not a job';
  const hint = `mete kill ${name} ends it`;
  return new MeteError('NOT_FOUND', { field: 'job', value: name, reason, hint });
}

/** How long `stop` waits before it says so. */
const NOTICE_MS = 15_000;

export async function untilStopped(name: string, flags: ClientFlags, context: CommandContext): Promise<JobSummary> {
  const notice = setTimeout(context.err, NOTICE_MS, `mete: waiting for instances to end; mete job ${name} lists them`);
  try {
    return await cancellable(({ signal }) => {
      const request = clientOf(flags, context, '--master', signal);
      return watchJob(request, name, { until: ({ state }) => state !== 'STOPPING', signal });
    });
  } finally {
    clearTimeout(notice);
  }
}

/** `sweep.7` and `sweep.1,7-20`: the job and its indices. */
const INDICES = /^(.+)\.(\d[\d,:-]*)$/;
const TAKING_INDICES = ['stop', 'requeue', 'signal'];

/** The job that an operand names, and the rest of the path of the request. */
async function targetOf(
  request: MasterClient,
  verb: string,
  text: string,
  { to, takeOver, signal, target }: JobFlags,
): Promise<readonly [name: string, action: string]> {
  const [, job = text, indices] = (TAKING_INDICES.includes(verb) ? INDICES.exec(text) : null) ?? [];
  const name = await nameOfJob(request, job, true);
  const parameters = { indices, signal, target, revision: to?.toString(), take_over: takeOver?.toString() };
  const query = new URLSearchParams(defined(parameters)).toString();
  return [name, query === '' ? verb : `${verb === 'stop' ? 'cancel' : verb}?${query}`];
}

/** The operands of `stop` in a safe order. Those that name no job come last, so that their error spares no job. */
async function inStopOrder(request: MasterClient, texts: readonly string[]): Promise<string[]> {
  const jobs: JobView[] = [];
  const textsOf = new Map<string, string[]>();
  const unknown: string[] = [];
  for (const text of texts) {
    const job = await findJob(request, await nameOfJob(request, INDICES.exec(text)?.[1] ?? text, true));
    if (job === null) {
      unknown.push(text);
      continue;
    }
    jobs.push(job);
    textsOf.set(job.name, [...(textsOf.get(job.name) ?? []), text]);
  }
  return [...followersFirst(jobs).flatMap(({ name }) => textsOf.get(name) ?? []), ...unknown];
}

/** These errors concern one job, so the other jobs of a command are still changed. */
const REFUSALS: readonly string[] = ['NOT_FOUND', 'INVALID_ARGUMENT', 'NOT_AVAILABLE'];

/** Changes jobs one after the other. `stop` waits until their instances have ended. */
export async function changeJobs(
  verb: string,
  names: readonly string[],
  body: object,
  flags: JobFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  await reportChanges(flags, context, async (report) => {
    const print = (job: JobSummary): void =>
      report(jobLine(job), { action: verb, kind: 'job', id: job.name, version: job.version });
    const stopping: string[] = [];
    const refusals: MeteError[] = [];
    for (const text of verb === 'stop' && names.length > 1 ? await inStopOrder(request, names) : names) {
      const [name, action] = await targetOf(request, verb, text, flags);
      try {
        const job = await changeJob(request, name, action, body);
        const pending = pendingStopText(job);
        if (pending !== null) context.err(`mete: ${pending}`);
        if (job.state === 'STOPPING' && flags.wait !== false) stopping.push(name);
        else print(job);
      } catch (error) {
        const explained = await explainMissing(error, request, name);
        if (!(explained instanceof MeteError) || !REFUSALS.includes(explained.code)) throw explained;
        refusals.push(explained);
      }
    }
    for (const name of stopping) print(await untilStopped(name, flags, context));
    const last = refusals.pop();
    for (const { message } of refusals) context.err(`mete: ${message}`);
    if (last !== undefined) throw last;
  });
}

export interface WaitFlags extends ClientFlags {
  /** In milliseconds. */
  readonly timeout?: number;
}

function exitCodeOf(job: JobSummary): number {
  const { state, service, schedule, count, succeeded, last_run: run, change_failure: failure = null } = job;
  if (failure !== null) return ExitCode.FAILED;
  // It was stopped after it had succeeded.
  if (state === 'STOPPED' && schedule === null && count > 0 && succeeded === count) return ExitCode.OK;
  const last = state === 'SCHEDULED' ? (run?.state ?? 'SUCCEEDED') : state;
  return last === 'SUCCEEDED' || (service && state === 'RUNNING') ? ExitCode.OK : ExitCode.FAILED;
}

/** Waits until jobs have ended, or until all instances of services run. Returns 0 if none has failed. */
export async function waitForJobs(
  names: readonly string[],
  flags: WaitFlags,
  context: CommandContext,
): Promise<number> {
  const { timeout } = flags;
  return cancellable(async (cancel) => {
    const deadline = timeout === undefined ? null : timeoutSignal(timeout);
    const signal = deadline === null ? cancel.signal : AbortSignal.any([cancel.signal, deadline]);
    const request = clientOf(flags, context, '--master', signal);
    try {
      const ended = await Promise.all(
        names.map(async (text) => watchJob(request, await nameOfJob(request, text), { until: isSettled, signal })),
      );
      for (const job of ended) context.out(jobLine(job));
      return ended.map(exitCodeOf).find((code) => code !== ExitCode.OK) ?? ExitCode.OK;
    } catch (error) {
      if (deadline?.aborted !== true) throw error;
      const reason = 'not all jobs have reached their state in this time';
      const hint = 'mete jobs shows them';
      throw new MeteError('TIMED_OUT', { field: '--timeout', value: `${timeout}ms`, reason, hint });
    }
  });
}
