/** Options and output of a module that the command line runs. */
import { counted } from '../../../base/counted.js';
import { defined } from '../../../base/defined.js';
import { printDuration } from '../../../base/duration.js';
import type { ErrorFacts } from '../../../base/error-facts.js';
import { MIB } from '../../../base/size.js';
import { credentialOfClient } from '../../../platform/settings/credentials.js';
import { tlsOfClient } from '../../../daemon/settings/tls-settings.js';
import { jobCredential } from '../../../daemon/settings/job-access.js';
import type { RunConfiguration } from '../../../daemon/settings/run-settings.js';
import { originIn } from '../../../framework/modules/shell/input-origin.js';
import type { ModuleOutcome, ModuleStats } from '../../../framework/modules/shell/module-outcome.js';
import { defaultConnectMs, type Masters, parseMasters } from '../../../framework/driver/shell/master-source.js';
import type { RunModuleOptions } from '../../../framework/modules/shell/run-module.js';
import { DRIVER_TOKEN_VARIABLE } from '../../../protocol/job-identity.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { ExitCode, type CommandContext } from '../context.js';
import { taskOfSettings } from './command-flags.js';

/** A module with its options, inputs and output file. */
export interface ModuleRequest {
  readonly module: string;
  readonly options: Readonly<Record<string, unknown>>;
  readonly inputs: readonly string[] | undefined;
  readonly copies: number | undefined;
  readonly out: string | undefined;
  /** See `moduleFlagsOf`. */
  readonly flags?: TaskSpec;
  /** `--file` */
  readonly files?: readonly string[];
}

/** The tasks of a module; its own needs apply unless the settings give others. */
function taskOf({ flags = {} }: ModuleRequest, config: RunConfiguration): TaskSpec {
  const { timeout: _ofJob, resources, ...rest } = flags;
  const { cpus, memBytes, taskTimeoutMs, taskDurationMs } = config;
  const mem = memBytes === undefined ? undefined : memBytes / MIB;
  return {
    ...taskOfSettings(config),
    ...(taskTimeoutMs === undefined ? {} : { timeout: printDuration(taskTimeoutMs) }),
    ...(taskDurationMs === undefined ? {} : { duration: printDuration(taskDurationMs) }),
    ...rest,
    resources: { ...defined({ cpus, mem }), ...resources },
  };
}

/** Converts a request and a configuration to the options of `runJob`. */
export function moduleOptions(
  request: ModuleRequest,
  config: RunConfiguration,
  masters: Masters,
  { environment, driver, isDriver }: Pick<CommandContext, 'environment' | 'driver' | 'isDriver'>,
  warn: (text: string) => void = () => undefined,
): RunModuleOptions {
  const tls = tlsOfClient(config, environment, warn, driver?.certificate);
  // The masters of a driver are those that its job names, whatever their form.
  const token = isDriver === true ? environment[DRIVER_TOKEN_VARIABLE] : undefined;
  const ofJob = token === undefined ? jobCredential(parseMasters(masters), tls, environment) : { token };

  const given = {
    inputs: request.inputs,
    files: request.files,
    inputOrigin: originIn(environment),
    isDriver: isDriver === true || driver !== undefined,
    // The inputs of a driver have left the user's machine already.
    onIgnored: driver === undefined ? warn : undefined,
    copies: request.copies,
    out: request.out,
    task: taskOf(request, config),
    name: config.name,
    maxAttempts: config.maxAttempts,
    principal: config.principal,
    credential: credentialOfClient(config, warn) ?? ofJob ?? undefined,
    failoverTimeoutSeconds: config.failoverTimeoutMs / 1000,
    masterTimeoutMs: config.connectTimeoutMs ?? defaultConnectMs(masters),
    reconnectTimeoutMs: config.reconnectTimeoutMs,
    sessionTimeoutMs: config.zkSessionTimeoutMs,
    advertisedHost: config.advertiseIp,
    port: config.port,
    transport: config.transport,
    tls: tls ?? undefined,
  };
  return { module: request.module, options: request.options, masters, ...defined(given) };
}

/** Statistics of a module in one line. */
export function describeStats(module: string, stats: ModuleStats): string {
  const { units, unit, runSeconds, failed, lost } = stats;
  const rate = runSeconds > 0 ? `${Math.round(units / runSeconds).toLocaleString('en')} ${unit}/s` : '';
  const trouble = failed + lost === 0 ? '' : `, ${failed} failed and ${lost} lost tasks retried`;
  const where = `${counted(stats.tasks, 'task')} on ${counted(stats.agents, 'agent')}`;
  return `${module}: ${where} in ${runSeconds.toFixed(2)} s${rate === '' ? '' : `, ${rate}`}${trouble}`;
}

const REFUSALS: ReadonlySet<ErrorFacts['kind']> = new Set(['ACL_DENIED', 'CERTIFICATE_REJECTED', 'PRINCIPAL_REQUIRED']);

/** Prints the result of a module; returns the exit code. */
export function report(module: string, outcome: ModuleOutcome, context: CommandContext): number {
  switch (outcome.status) {
    case 'finished':
      for (const piece of outcome.print()) context.write(piece);
      context.err(describeStats(module, outcome.stats));
      return ExitCode.OK;
    case 'cancelled':
      context.err(`mete: ${module} was cancelled`);
      return ExitCode.CANCELLED;
    case 'failed':
      for (const reason of outcome.reasons) context.err(`mete: ${module} failed: ${reason}`);
      if (REFUSALS.has(outcome.facts?.kind)) return ExitCode.USAGE;
      return outcome.unavailable ? ExitCode.TRY_AGAIN : ExitCode.FAILED;
  }
}
