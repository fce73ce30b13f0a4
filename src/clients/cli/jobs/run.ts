/** `mete run`: runs a job on an existing cluster, or with `--local` on a temporary one. */
import { MeteError } from '../../../base/errors.js';
import { startTimer } from '../../../base/long-timer.js';
import { DEFAULT_MASTER } from '../../../base/mesos-defaults.js';
import { loadConfig } from '../../../daemon/settings/config.js';
import { RUN_SETTINGS, type RunConfiguration } from '../../../daemon/settings/run-settings.js';
import { UP_SETTINGS } from '../../../daemon/settings/up-settings.js';
import type { JobOutcome } from '../../../framework/modules/shell/job-outcome.js';
import type { Masters } from '../../../framework/driver/shell/master-source.js';
import { runJob, type RunJobOptions } from '../../../framework/modules/shell/run-job.js';
import type { JobProgress } from '../../../framework/modules/core/job-state.js';
import { WaitNotice } from '../../../framework/driver/shell/wait-notice.js';
import { msOf } from '../../../framework/task/core/template.js';
import { clientLog } from '../client-log.js';
import { inContext } from '../contexts/choose-cluster.js';
import { splitFlags } from './command-flags.js';
import { describeJob } from './describe-job.js';
import { moduleFlagsOf } from './module-flags.js';
import { createJobProgress } from './progress.js';
import { jobArguments } from './arguments.js';
import { cancellable } from '../interrupts.js';
import { withReachableMaster } from '../reach-master.js';
import { explainsWaiting } from './waiting.js';
import { jobOptions, type JobRequest, report } from './run-job.js';
import { configOf } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import { hasCredentials, ownEnvironment } from '../../../daemon/local-cluster.js';
import { startCluster } from '../daemons/up.js';

type Flags = Readonly<Record<string, unknown>>;

/** The job request from the flags that are not settings of the framework. */
function requestOf(job: string, rest: readonly string[], flags: Flags, { driver }: CommandContext): JobRequest {
  const { input, copies, out } = flags;
  return {
    job,
    options: jobArguments(rest),
    inputs: driver?.inputs ?? (input as string[] | undefined),
    copies: copies === undefined ? undefined : wholeNumber('--copies', copies),
    out: out as string | undefined,
  };
}

function wholeNumber(field: string, value: unknown): number {
  const number = Number(value);
  if (Number.isInteger(number) && number >= 1 && number <= 1_000_000) return number;
  throw new MeteError('INVALID_ARGUMENT', {
    field,
    value,
    reason: 'it is not a whole number from 1 to 1000000',
    hint: 'give a number in this range',
  });
}

/** Returns the exit code of the job. */
export async function runCommand(
  job: string,
  rest: readonly string[],
  flags: Flags,
  context: CommandContext,
): Promise<number> {
  if (rest.includes('--describe')) {
    context.out(await describeJob(job));
    return 0;
  }
  const { input: _input, copies: _copies, out: _out, agents, resources, ...others } = flags;
  const split = splitFlags(others);
  const { fields: asked, task: { env }, others: { detach, driverResources, ...settings } } = split;
  const isDetached = detach === true;
  const hasDriver = isDetached || Object.keys(asked).length > 0;
  const own = moduleFlagsOf(split, hasDriver);
  const fields = env === undefined ? asked : { ...asked, env };
  const given = configOf(RUN_SETTINGS, settings, context);
  const config = given.local ? given : inContext(given, flags, context.environment);
  if (config.image !== undefined) {
    throw new MeteError('INVALID_ARGUMENT', {
      field: '--image',
      value: config.image,
      reason: 'it applies to commands, not to modules',
      hint: 'write mete run --image IMAGE -- COMMAND',
    });
  }
  const request = { ...requestOf(job, rest, flags, context), flags: own };
  if (hasDriver) {
    const { detachJob } = await import('./detached/detach-job.js');
    return detachJob({ request, rest, config, driverResources, isDetached, fields, agents, resources }, context);
  }
  return cancellable((cancel) =>
    config.local
      ? runLocally({ agents, resources }, request, config, context, cancel)
      : runOn(config.master ?? [DEFAULT_MASTER], request, config, context, cancel));
}

/** Runs a job on a temporary cluster with agents of this `size`. */
async function runLocally(
  size: { readonly agents: unknown; readonly resources: unknown },
  request: JobRequest,
  config: RunConfiguration,
  context: CommandContext,
  cancel: AbortController,
): Promise<number> {
  const { transport, logLevel, logFile, logFormat } = config;
  const up = loadConfig(UP_SETTINGS, { ...size, port: 0, transport, logLevel, logFile, logFormat }, {}, undefined);
  const cluster = await startCluster(up, context, cancel.signal);
  try {
    const { environment } = context;
    const local = { ...context, environment: ownEnvironment(environment) };
    const clear = { tlsCa: undefined, tlsCert: undefined, tlsKey: undefined, tlsVerify: undefined };
    const open = hasCredentials(environment) ? {} : { secretFile: undefined, credential: undefined };
    return await runOn([cluster.master], request, { ...config, ...clear, ...open }, local, cancel);
  } finally {
    await cluster.close();
  }
}

/** Options of the driver of a detached job, which delivers the outcome itself. */
function driverOptions({ driver }: CommandContext, deliver: (outcome: JobOutcome) => void): Partial<RunJobOptions> {
  if (driver === undefined) return {};
  const { credential } = driver;
  return { driver: { ...driver, deliver }, ...(credential === null ? {} : { credential }) };
}

/** A job waits while none of its tasks runs; its log has told the reason if no agent is large enough. */
function noteWaiting(notice: WaitNotice, state: JobProgress): void {
  const { frameworkId, subscribed, blockedReason, runningTasks, doneUnits, totalUnits } = state;
  if (blockedReason !== '' || doneUnits >= totalUnits) notice.end();
  else if (frameworkId === null || !subscribed || runningTasks > 0) notice.stop();
  else notice.start(frameworkId);
}

interface TimeLimit {
  /** Only the first call counts. */
  start(): void;
  /** A job that the limit has cancelled has failed. */
  end(outcome: JobOutcome): JobOutcome;
}

function timeLimit(timeout: string | undefined, cancel: AbortController): TimeLimit {
  const reason = 'it exceeded its time limit (--timeout)';
  let timer: NodeJS.Timeout | undefined;
  return {
    start() {
      if (timeout !== undefined) timer ??= startTimer(() => cancel.abort(reason), msOf(timeout)).unref();
    },
    end(outcome) {
      clearTimeout(timer);
      if (outcome.status !== 'cancelled' || cancel.signal.reason !== reason) return outcome;
      return { status: 'failed', stats: outcome.stats, unavailable: false, reasons: [reason] };
    },
  };
}

/** Runs a job on a cluster; aborting `cancel` cancels it. */
async function runOn(
  masters: Masters,
  request: JobRequest,
  config: RunConfiguration,
  context: CommandContext,
  cancel: AbortController,
): Promise<number> {
  const progress = createJobProgress([request.job], context);
  const log = await clientLog('run', config, (line) => progress.say(line));
  let code = null as number | null;
  let notice = new WaitNotice(undefined);
  const limit = timeLimit(request.flags?.timeout, cancel);
  const deliver = (outcome: JobOutcome): number => {
    progress.close();
    return (code = report(request.job, limit.end(outcome), context));
  };
  try {
    const options: RunJobOptions = {
      ...jobOptions(request, config, masters, context, (text) => progress.say(`mete: ${text}`)),
      ...driverOptions(context, deliver),
      signal: cancel.signal,
      onProgress: (state) => {
        progress.update(request.job, state);
        noteWaiting(notice, state);
        if (state.runningTasks + state.finishedTasks > 0) limit.start();
      },
      onLog: log.log,
    };
    const { credential = null, tls = null } = options;
    notice = new WaitNotice(explainsWaiting(masters, credential, tls, (line) => progress.say(line)));
    const outcome = await (config.connectTimeoutMs === undefined
      ? withReachableMaster(masters, cancel, () => runJob(options))
      : runJob(options));
    return code ?? deliver(outcome);
  } finally {
    notice.end();
    progress.close();
    log.close();
  }
}
