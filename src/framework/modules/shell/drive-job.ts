/**
 * Drives the core of a job with real connections and a real clock until it ends, and builds the outcome. Results are
 * merged between turns of the core. Progress is reported at a fixed interval.
 */
import type { Core, LogFunction } from '../../../base/core.js';
import { MeteError } from '../../../base/errors.js';
import type { AnyJob, FinishInfo, InputFile, OptionValue } from '../../../modules/job.js';
import { asTaskProgress } from '../../../modules/job-task.js';
import type { SchedulerCall, SchedulerEvent } from '../../../protocol/messages/messages.js';
import { unpack } from '../../../protocol/codec/pack.js';
import { checkPrintable } from '../../../protocol/codec/sendable.js';
import { createRealClock } from '../../../platform/runner/clock.js';
import { createRunner, type EffectBatch } from '../../../platform/runner/runner.js';
import type { Transport } from '../../../platform/transport/transport.js';
import type { JobEffect, JobEnd, JobInput } from '../core/job-events.js';
import { type JobProgress, type JobState, viewProgress } from '../core/job-state.js';
import { endJob } from '../core/outcomes.js';
import { reduceJob } from '../core/reduce-job.js';
import { type JobOutcome, type JobStats, printResult, threwError, writeResult } from './job-outcome.js';
import type { JobServer } from './job-server.js';
import type { MasterSource } from '../../driver/shell/master-source.js';
import { createMerger, type Merger } from './merger.js';
import { createSchedulerLink, type SchedulerLink } from '../../driver/shell/scheduler-link.js';
import { type StackMapper, thrownText } from './stack-mapper.js';

export interface JobRun {
  readonly job: AnyJob;
  /** Maps error stacks to the job's source files. */
  readonly mapStack: StackMapper;
  readonly options: Readonly<Record<string, OptionValue>>;
  readonly inputs: readonly InputFile[];
  readonly server: JobServer;
  readonly masters: MasterSource;
  readonly transport: Transport;
  /** Start of the job, as `performance.now()`. */
  readonly startMs: number;
  readonly out: string | undefined;
  readonly signal: AbortSignal | undefined;
  /** Called with the outcome before the framework of a detached job ends. */
  readonly deliver: ((outcome: JobOutcome) => void) | undefined;
  readonly onProgress: ((progress: JobProgress) => void) | undefined;
  readonly progressMs: number;
  readonly onLog: LogFunction;
}

/** Runs a job to its end. */
export async function executeJob(state: JobState, run: JobRun): Promise<JobOutcome> {
  const { end, merger, leave } = await driveCore(run, state);
  try {
    run.onProgress?.(viewProgress(state));
    const outcome = await makeOutcome(run, state, merger, end);
    run.deliver?.(outcome);
    return outcome;
  } finally {
    await leave();
  }
}

/** The core of a job. An error in its `piece`, `inputsOf` or `boundary`, which the core calls, fails the job. */
function coreOf(mapStack: StackMapper): Core<JobState, JobInput, JobEffect> {
  return {
    reduce(state, event, effects) {
      try {
        reduceJob(state, event, effects);
      } catch (error) {
        const reasons = [mapStack(thrownText(error))];
        endJob(state, { type: 'failed', unavailable: false, reasons }, effects);
      }
    },
  };
}

interface Driven {
  readonly end: JobEnd;
  readonly merger: Merger;
  /** Ends the framework if the job has kept it for its outcome. */
  readonly leave: () => Promise<void>;
}

/** The components that perform the effects of the core. */
interface Outlets {
  readonly links: SchedulerLink;
  readonly merger: Merger;
  readonly log: JobRun['onLog'];
  readonly ended: (end: JobEnd) => void;
  readonly stopped: () => void;
}

function performOne(effect: EffectBatch<JobEffect, SchedulerCall>['rest'][number], outlets: Outlets): void {
  const { links, merger, log, ended, stopped } = outlets;
  switch (effect.type) {
    case 'ConnectMaster':
      return links.connect(effect.address);
    case 'CloseLink':
      return links.close(effect.link, effect.reason);
    case 'Log':
      return log(effect.level, effect.text, effect.fields);
    case 'MergeResult':
      return merger.take(effect);
    case 'JobEnded':
      return ended(effect.end);
    case 'Stopped':
      return stopped();
    case 'Notify':
  }
}

function driveCore(run: JobRun, state: JobState): Promise<Driven> {
  return new Promise((resolve, reject) => {
    let stopped!: () => void;
    const isStopped = new Promise<void>((done) => (stopped = done));
    const perform = ({ sends, rest }: EffectBatch<JobEffect, SchedulerCall>): void => {
      links.send(sends);
      for (const effect of rest) performOne(effect, outlets);
    };
    const runner = createRunner<JobState, JobInput, JobEffect, SchedulerCall>({
      core: coreOf(run.mapStack),
      state,
      clock: createRealClock(),
      perform,
      onDefect: (error) => fail(error instanceof Error ? error : new Error(String(error))),
    });
    const push = (event: JobInput): ReturnType<typeof runner.push> => runner.push(event);
    const links = createSchedulerLink({
      transport: run.transport,
      now: () => runner.now(),
      push,
      intercept: (message) => takeProgress(message, (taskId, doneUnits) =>
        push({ type: 'ProgressReported', at: runner.now(), taskId, doneUnits })),
    });
    const merger = createMerger({
      job: run.job,
      options: run.options as never,
      server: run.server,
      mapStack: run.mapStack,
      now: () => runner.now(),
      push,
    });
    const cancel = (): void => void push({ type: 'JobStopped', at: runner.now(), reason: 'cancelled', byUser: true });
    const ticker = setInterval(() => run.onProgress?.(viewProgress(state)), run.progressMs).unref();
    const halt = (): void => {
      clearInterval(ticker);
      run.signal?.removeEventListener('abort', cancel);
      runner.stop();
      stopped();
    };
    const fail = (error: Error): void => {
      halt();
      links.closeAll('the job has failed');
      reject(error);
    };
    const leave = (): Promise<void> => {
      push({ type: 'ResultDelivered', at: runner.now() });
      return isStopped;
    };

    const outlets: Outlets = {
      links,
      merger,
      log: run.onLog,
      ended: (end) => {
        clearInterval(ticker);
        // The other effects of this turn, such as TEARDOWN, are performed first.
        setImmediate(resolve, { end, merger, leave });
      },
      stopped: () => void setImmediate(halt),
    };
    if (run.signal?.aborted === true) cancel();
    run.signal?.addEventListener('abort', cancel);
    push({ type: 'Started', at: runner.now() });
    const detected = (master: string | null): void => void push({ type: 'MasterDetected', at: runner.now(), master });
    run.masters.follow(detected, run.onLog).catch(fail);
  });
}

/** Messages from executors report progress. No other framework messages reach the core. */
function takeProgress(message: SchedulerEvent, report: (taskId: string, doneUnits: number) => void): boolean {
  if (message.type !== 'EXECUTOR_MESSAGE') return false;
  try {
    const progress = asTaskProgress(unpack(message.data));
    if (progress !== null) report(progress.taskId, progress.doneUnits);
  } catch {
    // Not a progress message. Progress is best effort.
  }
  return true;
}

function percentiles(times: readonly number[]): JobStats['startMs'] {
  if (times.length === 0) return null;
  const sorted = [...times].sort((a, b) => a - b);
  const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))]!;
  return { p50: at(0.5), p99: at(0.99) };
}

async function makeOutcome(run: JobRun, state: JobState, merger: Merger, end: JobEnd): Promise<JobOutcome> {
  const runSeconds = ((state.lastResultMs ?? 0) - (state.firstLaunchMs ?? state.lastResultMs ?? 0)) / 1000;
  const workSeconds = ((state.lastResultMs ?? 0) - (state.firstRunningMs ?? state.lastResultMs ?? 0)) / 1000;
  const statsNow = (): JobStats => ({
    units: state.config.work.units,
    unit: state.config.work.unit,
    tasks: state.finishedTasks,
    launched: state.launchedTasks,
    failed: state.failedTasks,
    lost: state.lostTasks,
    agents: viewProgress(state).agents,
    totalSeconds: (performance.now() - run.startMs) / 1000,
    runSeconds: Math.max(0, runSeconds),
    workSeconds: Math.max(0, workSeconds),
    startMs: percentiles(state.startTimesMs),
    mergeSeconds: merger.mergeMs / 1000,
  });
  if (end.type === 'cancelled') return { status: 'cancelled', stats: statsNow(), reason: end.reason };
  if (end.type === 'failed') {
    return { status: 'failed', stats: statsNow(), unavailable: end.unavailable, reasons: end.reasons };
  }
  const info = {
    options: run.options,
    inputs: run.inputs,
    units: state.config.work.units,
    tasks: state.finishedTasks,
    seconds: statsNow().runSeconds,
  } as FinishInfo<never>;
  const { job } = run;
  try {
    const sum = await merger.sum;
    const result: unknown = job.finish === undefined ? sum : await job.finish(sum, info);
    if (job.format === undefined) checkPrintable(result, 'result');
    if (run.out !== undefined) writeResult(run.out, job, result, info);
    return { status: 'finished', stats: statsNow(), result, print: () => printed(run, result, info) };
  } catch (error) {
    const reason = `failed to produce the result: ${run.mapStack(thrownText(error))}`;
    return { status: 'failed', stats: statsNow(), unavailable: false, reasons: [reason] };
  }
}

/** The printed result. An error in the job's `format` names its source file and line. */
function* printed(
  { job, mapStack }: JobRun,
  result: unknown,
  info: FinishInfo<never>,
): Generator<string | Uint8Array> {
  try {
    yield* printResult(job, result, info);
  } catch (cause) {
    throw cause instanceof MeteError ? cause : threwError('format', job, mapStack(thrownText(cause)), cause);
  }
}
