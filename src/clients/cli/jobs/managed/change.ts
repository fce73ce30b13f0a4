/** `mete scale|restart|stop|retry|rollback|wait`: change jobs, and wait for them. */
import { MeteError } from '../../../../base/errors.js';
import { type ChangeFlags, reportChanges } from '../../changes.js';
import { type ClientFlags, clientOf } from '../../client-flags.js';
import { type CommandContext, ExitCode } from '../../context.js';
import { cancellable } from '../../interrupts.js';
import { findTarget } from '../../lookup/find-object.js';
import type { MasterClient } from '../../master-client.js';
import { jobLine } from './describe.js';
import { changeJob, isSettled, type JobSummary, nameOfJob, watchJob } from './requests.js';

export interface JobFlags extends ClientFlags, ChangeFlags {
  /** False: returns when the change is stored. */
  readonly wait?: boolean;
}

/** The error for a name that no job has: tasks and frameworks have another command. */
async function explainMissing(error: unknown, request: MasterClient, name: string): Promise<unknown> {
  if (!(error instanceof MeteError) || error.code !== 'NOT_FOUND') return error;
  const isOther = await findTarget(request, ['task', 'framework'], name).then(
    () => true,
    (why: unknown) => why instanceof MeteError && why.code === 'INVALID_ARGUMENT', // there are several
  );
  if (!isOther) return error;
  const [reason, hint] = ['it is a task or framework, not a job', `mete kill ${name} ends it`];
  return new MeteError('NOT_FOUND', { field: 'job', value: name, reason, hint });
}

/** How long `stop` waits before it says so. */
const NOTICE_MS = 15_000;

async function untilStopped(request: MasterClient, name: string, { err }: CommandContext): Promise<JobSummary> {
  const notice = setTimeout(err, NOTICE_MS, `mete: waiting for instances to end; mete job ${name} lists them`);
  try {
    return await cancellable(({ signal }) =>
      watchJob(request, name, { until: ({ state }) => state !== 'STOPPING', signal }));
  } finally {
    clearTimeout(notice);
  }
}

/** Changes jobs in order. `stop` waits until their instances have ended. */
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
    for (const text of names) {
      const name = await nameOfJob(request, text, true);
      const job = await changeJob(request, name, verb, body).catch(async (error: unknown) => {
        throw await explainMissing(error, request, name);
      });
      if (job.state === 'STOPPING' && flags.wait !== false) stopping.push(name);
      else print(job);
    }
    for (const name of stopping) print(await untilStopped(request, name, context));
  });
}

export interface WaitFlags extends ClientFlags {
  /** In milliseconds. */
  readonly timeout?: number;
}

function exitCodeOf({ state, service, last_run: run }: JobSummary): number {
  const last = state === 'SCHEDULED' ? (run?.state ?? 'SUCCEEDED') : state;
  return last === 'SUCCEEDED' || (service && state === 'RUNNING') ? ExitCode.OK : ExitCode.FAILED;
}

/** Waits until jobs have ended, or until all instances of services run. Returns 0 if none has failed. */
export async function waitForJobs(
  names: readonly string[],
  flags: WaitFlags,
  context: CommandContext,
): Promise<number> {
  const request = clientOf(flags, context);
  const { timeout } = flags;
  return cancellable(async (cancel) => {
    const deadline = timeout === undefined ? null : AbortSignal.timeout(timeout);
    const signal = deadline === null ? cancel.signal : AbortSignal.any([cancel.signal, deadline]);
    try {
      const ended = await Promise.all(names.map(async (text) =>
        watchJob(request, await nameOfJob(request, text), { until: isSettled, signal })));
      for (const job of ended) context.out(jobLine(job));
      return ended.map(exitCodeOf).find((code) => code !== ExitCode.OK) ?? ExitCode.OK;
    } catch (error) {
      if (deadline?.aborted !== true) throw error;
      const [reason, hint] = ['not all jobs have reached their state in this time', 'mete jobs shows them'];
      throw new MeteError('TIMED_OUT', { field: '--timeout', value: `${timeout}ms`, reason, hint });
    }
  });
}
