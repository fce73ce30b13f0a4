/**
 * Drives the core of a module with real connections and a real clock until it ends, and builds the outcome. Results are
 * merged between turns of the core. Progress is reported at a fixed interval.
 */
import type { Core, LogFunction } from '../../../base/core.js';
import { MeteError } from '../../../base/errors.js';
import type { AnyModule, FinishInfo, InputFile, OptionValue } from '../../../modules/definition.js';
import { asTaskProgress } from '../../../modules/module-task.js';
import { writeOutput } from '../../../platform/storage/output-file.js';
import type { SchedulerCall, SchedulerEvent } from '../../../protocol/messages/messages.js';
import { unpack } from '../../../protocol/codec/pack.js';
import { checkPrintable } from '../../../protocol/codec/sendable.js';
import { createRealClock } from '../../../platform/runner/clock.js';
import { createRunner, type EffectBatch } from '../../../platform/runner/runner.js';
import type { Transport } from '../../../platform/transport/transport.js';
import type { ModuleEffect, ModuleEnd, ModuleInput } from '../core/module-events.js';
import { type ModuleProgress, type ModuleState, viewProgress } from '../core/module-state.js';
import { endModule } from '../core/outcomes.js';
import { reduceModule } from '../core/reduce-module.js';
import { type InputOrigin, withOriginalPaths } from './input-origin.js';
import { fileOfResult, type ModuleOutcome, type ModuleStats, printResult, threwError } from './module-outcome.js';
import type { ModuleServer } from './module-server.js';
import type { MasterSource } from '../../driver/shell/master-source.js';
import { createMerger, type Merger } from './merger.js';
import { createSchedulerLink } from '../../driver/shell/scheduler-link.js';
import { type StackMapper, thrownText } from './stack-mapper.js';

export interface ModuleRun {
  readonly module: AnyModule;
  /** Maps error stacks to the module's source files. */
  readonly mapStack: StackMapper;
  readonly options: Readonly<Record<string, OptionValue>>;
  readonly inputs: readonly InputFile[];
  readonly inputOrigin: InputOrigin | undefined;
  readonly server: ModuleServer;
  readonly masters: MasterSource;
  readonly transport: Transport;
  /** Start of the module, as `performance.now()`. */
  readonly startMs: number;
  readonly out: string | undefined;
  readonly signal: AbortSignal | undefined;
  /** Called with the outcome before the framework of a detached module ends. */
  readonly deliver: ((outcome: ModuleOutcome) => void) | undefined;
  readonly onProgress: ((progress: ModuleProgress) => void) | undefined;
  readonly onLog: LogFunction;
}

const PROGRESS_MS = 100;

/** Runs a module to its end. */
export async function executeModule(state: ModuleState, run: ModuleRun): Promise<ModuleOutcome> {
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

/** The core of a module. An error in its `piece`, `inputsOf` or `boundary`, which the core calls, fails the module. */
function coreOf(mapStack: StackMapper): Core<ModuleState, ModuleInput, ModuleEffect> {
  return {
    reduce(state, event, effects) {
      try {
        reduceModule(state, event, effects);
      } catch (error) {
        const reasons = [mapStack(thrownText(error))];
        endModule(state, { type: 'failed', unavailable: false, reasons }, effects);
      }
    },
  };
}

interface Driven {
  readonly end: ModuleEnd;
  readonly merger: Merger;
  /** Ends the framework if the module has kept it for its outcome. */
  readonly leave: () => Promise<void>;
}

function driveCore(run: ModuleRun, state: ModuleState): Promise<Driven> {
  return new Promise((resolve, reject) => {
    let stopped!: () => void;
    const isStopped = new Promise<void>((done) => (stopped = done));
    const perform = ({ sends, rest }: EffectBatch<ModuleEffect, SchedulerCall>): void => {
      links.send(sends);
      for (const effect of rest) {
        if (effect.type === 'ConnectMaster') links.connect(effect.address);
        else if (effect.type === 'CloseLink') links.close(effect.link, effect.reason);
        else if (effect.type === 'Log') run.onLog(effect.level, effect.text, effect.fields);
        else if (effect.type === 'MergeResult') merger.take(effect);
        else if (effect.type === 'ModuleEnded') ended(effect.end);
        else if (effect.type === 'Stopped') setImmediate(halt);
      }
    };
    const runner = createRunner<ModuleState, ModuleInput, ModuleEffect, SchedulerCall>({
      core: coreOf(run.mapStack),
      state,
      clock: createRealClock(),
      perform,
      onDefect: (error) => fail(error instanceof Error ? error : new Error(String(error))),
    });
    const push = (event: ModuleInput): ReturnType<typeof runner.push> => runner.push(event);
    const links = createSchedulerLink({
      transport: run.transport,
      now: () => runner.now(),
      push,
      intercept: (message) =>
        takeProgress(message, (taskId, doneUnits) =>
          push({ type: 'ProgressReported', at: runner.now(), taskId, doneUnits }),
        ),
    });
    const merger = createMerger({
      module: run.module,
      options: run.options as never,
      server: run.server,
      mapStack: run.mapStack,
      now: () => runner.now(),
      push,
    });
    const cancel = (): void => {
      push({ type: 'ModuleStopped', at: runner.now(), reason: 'cancelled', byUser: true });
    };
    const ticker = setInterval(() => run.onProgress?.(viewProgress(state)), PROGRESS_MS).unref();
    const halt = (): void => {
      clearInterval(ticker);
      run.signal?.removeEventListener('abort', cancel);
      runner.stop();
      stopped();
    };
    const fail = (error: Error): void => {
      halt();
      links.closeAll('the module has failed');
      reject(error);
    };
    const leave = (): Promise<void> => {
      push({ type: 'ResultDelivered', at: runner.now() });
      return isStopped;
    };

    const ended = (end: ModuleEnd): void => {
      clearInterval(ticker);
      // The other effects of this turn, such as TEARDOWN, are performed first.
      setImmediate(resolve, { end, merger, leave });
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

function percentiles(times: readonly number[]): ModuleStats['startMs'] {
  if (times.length === 0) return null;
  const sorted = [...times].sort((a, b) => a - b);
  const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))]!;
  return { p50: at(0.5), p99: at(0.99) };
}

async function makeOutcome(run: ModuleRun, state: ModuleState, merger: Merger, end: ModuleEnd): Promise<ModuleOutcome> {
  const runSeconds = ((state.lastResultMs ?? 0) - (state.firstLaunchMs ?? state.lastResultMs ?? 0)) / 1000;
  const workSeconds = ((state.lastResultMs ?? 0) - (state.firstRunningMs ?? state.lastResultMs ?? 0)) / 1000;
  const statsNow = (): ModuleStats => ({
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
    const { type: status, ...failure } = end;
    return { status, stats: statsNow(), ...failure };
  }
  const info = {
    options: run.options,
    inputs: run.inputs,
    units: state.config.work.units,
    tasks: state.finishedTasks,
    seconds: statsNow().runSeconds,
  } as FinishInfo<never>;
  const { module } = run;
  try {
    const sum = await merger.sum;
    const result: unknown = module.finish === undefined ? sum : await module.finish(sum, info);
    if (module.format === undefined) checkPrintable(result, 'result');
    if (run.out !== undefined) {
      writeOutput('out', run.out, withOriginalPaths(fileOfResult(module, result, info), run.inputOrigin));
    }
    return { status: 'finished', stats: statsNow(), result, print: () => printed(run, result, info) };
  } catch (error) {
    const reason = `failed to produce the result: ${run.mapStack(thrownText(error))}`;
    return { status: 'failed', stats: statsNow(), unavailable: false, reasons: [reason] };
  }
}

/** The printed result. An error in the module's `format` names its source file and line. */
function* printed(
  { module, mapStack, inputOrigin }: ModuleRun,
  result: unknown,
  info: FinishInfo<never>,
): Generator<string | Uint8Array> {
  try {
    yield* withOriginalPaths(printResult(module, result, info), inputOrigin);
  } catch (cause) {
    throw cause instanceof MeteError ? cause : threwError('format', module, mapStack(thrownText(cause)), cause);
  }
}
