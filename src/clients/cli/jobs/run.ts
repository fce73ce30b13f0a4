/** `mete run`: runs a module on an existing cluster, or with `--local` on a temporary one. */
import { invalid } from '../../../base/errors.js';
import type { Fields } from '../../../base/fields.js';
import { startTimer } from '../../../base/long-timer.js';
import { DEFAULT_MASTER } from '../../../base/mesos-defaults.js';
import { loadConfig } from '../../../daemon/settings/config.js';
import { RUN_SETTINGS, type RunConfiguration } from '../../../daemon/settings/run-settings.js';
import { UP_SETTINGS } from '../../../daemon/settings/up-settings.js';
import type { ModuleOutcome } from '../../../framework/modules/shell/module-outcome.js';
import type { Masters } from '../../../framework/driver/shell/master-source.js';
import { runModule, type RunModuleOptions } from '../../../framework/modules/shell/run-module.js';
import type { ModuleProgress } from '../../../framework/modules/core/module-state.js';
import { WaitNotice } from '../../../framework/driver/shell/wait-notice.js';
import { msOf } from '../../../framework/task/core/template.js';
import { clientLog } from '../client-log.js';
import { inContext } from '../contexts/choose-cluster.js';
import { splitFlags } from './command-flags.js';
import { describeModule } from './describe-module.js';
import { moduleFlagsOf } from './module-flags.js';
import { createModuleProgress } from './progress.js';
import { moduleArguments } from './arguments.js';
import { cancellable } from '../interrupts.js';
import { withReachableMaster } from '../reach-master.js';
import { explainsWaiting } from './waiting.js';
import { moduleOptions, type ModuleRequest, report } from './run-module.js';
import { configOf } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import { hasCredentials, ownEnvironment } from '../../../daemon/local-cluster.js';
import { startCluster } from '../daemons/up.js';

/** The module request from the flags that are not settings of the framework. */
function requestOf(module: string, rest: readonly string[], flags: Fields, { driver }: CommandContext): ModuleRequest {
  const { input, copies, out } = flags;
  return {
    module,
    options: moduleArguments(rest),
    inputs: driver?.inputs ?? (input as string[] | undefined),
    copies: copies === undefined ? undefined : wholeNumber('--copies', copies),
    out: out as string | undefined,
  };
}

function wholeNumber(field: string, value: unknown): number {
  const number = Number(value);
  if (Number.isInteger(number) && number >= 1 && number <= 1_000_000) return number;
  throw invalid(field, value, 'it is not a whole number from 1 to 1000000', 'give a number in this range');
}

/** Returns the exit code of the module. */
export async function runCommand(
  module: string,
  rest: readonly string[],
  flags: Fields,
  context: CommandContext,
): Promise<number> {
  if (rest.includes('--describe')) {
    context.out(await describeModule(module));
    return 0;
  }
  const { input: _input, copies: _copies, out: _out, agents, resources, ...others } = flags;
  const split = splitFlags(others);
  const {
    fields: asked,
    task: { env },
    others: { detach, driverResources, ...settings },
  } = split;
  const isDetached = detach === true;
  const hasDriver = isDetached || Object.keys(asked).length > 0;
  const own = moduleFlagsOf(split, hasDriver);
  const fields = env === undefined ? asked : { ...asked, env };
  const given = configOf(RUN_SETTINGS, settings, context);
  const config = given.local ? given : inContext(given, flags, context.environment);
  if (config.image !== undefined) {
    const hint = 'write mete run --image IMAGE -- COMMAND';
    throw invalid('--image', config.image, 'it applies to commands, not to modules', hint);
  }
  const request = { ...requestOf(module, rest, flags, context), flags: own, files: split.files };
  if (hasDriver) {
    const { detachModule } = await import('./detached/detach-module.js');
    return detachModule({ request, rest, config, driverResources, isDetached, fields, agents, resources }, context);
  }
  return cancellable((cancel) =>
    config.local
      ? runLocally({ agents, resources }, request, config, context, cancel)
      : runOn(config.master ?? [DEFAULT_MASTER], request, config, context, cancel),
  );
}

/** Runs a module on a temporary cluster with agents of this `size`. */
async function runLocally(
  size: { readonly agents: unknown; readonly resources: unknown },
  request: ModuleRequest,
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

/** Options of the driver of a detached module, which delivers the outcome itself. */
function driverOptions(
  { driver }: CommandContext,
  deliver: (outcome: ModuleOutcome) => void,
): Partial<RunModuleOptions> {
  if (driver === undefined) return {};
  const { credential } = driver;
  return { driver: { ...driver, deliver }, ...(credential === null ? {} : { credential }) };
}

function hasTasks({ runningTasks, startingTasks = 0 }: ModuleProgress): boolean {
  return runningTasks + startingTasks > 0;
}

/** A module waits while none of its tasks runs; its log has told the reason if no agent is large enough. */
function noteWaiting(notice: WaitNotice, state: ModuleProgress): void {
  const { frameworkId, subscribed, blockedReason, doneUnits, totalUnits } = state;
  if (blockedReason !== '' || doneUnits >= totalUnits) notice.end();
  else if (frameworkId === null || !subscribed || hasTasks(state)) notice.stop();
  else notice.start(frameworkId);
}

interface TimeLimit {
  /** Only the first call counts. */
  start(): void;
  /** A module that the limit has cancelled has failed. */
  end(outcome: ModuleOutcome): ModuleOutcome;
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

/** Runs a module on a cluster; aborting `cancel` cancels it. */
async function runOn(
  masters: Masters,
  request: ModuleRequest,
  config: RunConfiguration,
  context: CommandContext,
  cancel: AbortController,
): Promise<number> {
  const progress = createModuleProgress([request.module], context);
  const log = await clientLog('run', config, (line) => progress.say(line));
  let code = null as number | null;
  let notice = new WaitNotice(undefined);
  const limit = timeLimit(request.flags?.timeout, cancel);
  const deliver = (outcome: ModuleOutcome): number => {
    progress.close();
    return (code = report(request.module, limit.end(outcome), context));
  };
  try {
    const options: RunModuleOptions = {
      ...moduleOptions(request, config, masters, context, (text) => progress.say(`mete: ${text}`)),
      ...driverOptions(context, deliver),
      signal: cancel.signal,
      onProgress: (state) => {
        progress.update(request.module, state);
        noteWaiting(notice, state);
        if (hasTasks(state) || state.finishedTasks > 0) limit.start();
      },
      // Standard output has only the result.
      onOutput: (_stream, bytes) => progress.say(Buffer.from(bytes).toString().replace(/\n$/, '')),
      onLog: log.log,
    };
    const { credential = null, tls = null } = options;
    notice = new WaitNotice(explainsWaiting(masters, credential, tls, (line) => progress.say(line)));
    const outcome = await (config.connectTimeoutMs === undefined
      ? withReachableMaster(masters, cancel, () => runModule(options))
      : runModule(options));
    return code ?? deliver(outcome);
  } finally {
    notice.end();
    progress.close();
    log.close();
  }
}
