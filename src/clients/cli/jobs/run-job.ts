/** Options and output of a job that the command line runs. */
import { counted } from '../../../base/counted.js';
import { defined } from '../../../base/defined.js';
import { printDuration } from '../../../base/duration.js';
import { MIB } from '../../../base/size.js';
import { credentialOfClient } from '../../../daemon/settings/credentials.js';
import { tlsOfClient } from '../../../daemon/settings/tls-settings.js';
import type { RunConfiguration } from '../../../daemon/settings/run-settings.js';
import type { JobOutcome, JobStats } from '../../../framework/modules/shell/job-outcome.js';
import type { Masters } from '../../../framework/driver/shell/master-source.js';
import { runJob, type RunJobOptions } from '../../../framework/modules/shell/run-job.js';
import { DRIVER_TOKEN_VARIABLE } from '../../../protocol/job-identity.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { DEFAULT_CONNECT_MS } from '../reach-master.js';
import { ExitCode, type CommandContext } from '../context.js';
import { taskOfSettings } from './command-flags.js';

/** A job with its options, inputs and output file. */
export interface JobRequest {
  readonly job: string;
  readonly options: Readonly<Record<string, unknown>>;
  readonly inputs: readonly string[] | undefined;
  readonly copies: number | undefined;
  readonly out: string | undefined;
  /** See `moduleFlagsOf`. */
  readonly flags?: TaskSpec;
}

/** The tasks of a module; its own needs apply unless the settings give others. */
function taskOf({ flags = {} }: JobRequest, config: RunConfiguration): TaskSpec {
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
export function jobOptions(
  request: JobRequest,
  config: RunConfiguration,
  masters: Masters,
  { environment, driver }: Pick<CommandContext, 'environment' | 'driver'>,
  warn: (text: string) => void = () => undefined,
): RunJobOptions {
  const given = {
    inputs: request.inputs,
    copies: request.copies,
    out: request.out,
    task: taskOf(request, config),
    name: config.name,
    maxAttempts: config.maxAttempts,
    principal: config.principal,
    credential: credentialOfClient(config, warn) ?? undefined,
    token: environment[DRIVER_TOKEN_VARIABLE],
    failoverTimeoutSeconds: config.failoverTimeoutMs / 1000,
    masterTimeoutMs: config.connectTimeoutMs ?? DEFAULT_CONNECT_MS,
    reconnectTimeoutMs: config.reconnectTimeoutMs,
    sessionTimeoutMs: config.zkSessionTimeoutMs,
    advertisedHost: config.advertiseIp,
    port: config.port,
    transport: config.transport,
    tls: tlsOfClient(config, environment, warn, driver?.certificate) ?? undefined,
  };
  return { job: request.job, options: request.options, masters, ...defined(given) };
}

/** Statistics of a job in one line. */
export function describeStats(job: string, stats: JobStats): string {
  const { units, unit, runSeconds, failed, lost } = stats;
  const rate = runSeconds > 0 ? `${Math.round(units / runSeconds).toLocaleString('en')} ${unit}/s` : '';
  const trouble = failed + lost === 0 ? '' : `, ${failed} failed and ${lost} lost tasks retried`;
  const where = `${counted(stats.tasks, 'task')} on ${counted(stats.agents, 'agent')}`;
  return `${job}: ${where} in ${runSeconds.toFixed(2)} s${rate === '' ? '' : `, ${rate}`}${trouble}`;
}

/** Prints the result of a job; returns the exit code. */
export function report(job: string, outcome: JobOutcome, context: CommandContext): number {
  switch (outcome.status) {
    case 'finished':
      for (const piece of outcome.print()) context.write(piece);
      context.err(describeStats(job, outcome.stats));
      return ExitCode.OK;
    case 'cancelled':
      context.err(`mete: ${job} was cancelled`);
      return ExitCode.CANCELLED;
    case 'failed':
      for (const reason of outcome.reasons) context.err(`mete: ${job} failed: ${reason}`);
      return outcome.unavailable ? ExitCode.TRY_AGAIN : ExitCode.FAILED;
  }
}

export { runJob };
