/** Parses the environment of an executor: the MESOS_* variables set by the agent. */
import { parseDuration } from '../../base/duration.js';
import { invalid, type MeteError } from '../../base/errors.js';
import type { ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';

export interface ExecutorEnvironment {
  readonly frameworkId: FrameworkId;
  readonly executorId: ExecutorId;
  readonly containerId: string;
  /** Address of the agent. */
  readonly host: string;
  readonly port: number;
  /** The sandbox. */
  readonly directory: string;
  /** Soft limit of open files for commands; null: that of the executor. */
  readonly openFiles: number | null;
  /** Cache of the code of modules, shared by all executors of the agent. */
  readonly cacheDirectory: string;
  /** Whether to wait for a disconnected agent, and for how long. */
  readonly checkpoint: boolean;
  readonly recoveryTimeoutMs: number;
  readonly maxBackoffMs: number;
  readonly shutdownGracePeriodMs: number;
}

export type Variables = Readonly<Record<string, string | undefined>>;

const DEFAULT_RECOVERY_TIMEOUT_MS = 15 * 60_000;
const DEFAULT_BACKOFF_MS = 2000;
const DEFAULT_GRACE_MS = 5000;

function invalidVariable(name: string, value: unknown, reason: string): MeteError {
  return invalid(name, value, reason, 'the agent sets it when it launches an executor; do not start one by hand');
}

function required(variables: Variables, name: string): string {
  const value = variables[name];
  if (value === undefined || value === '') throw invalidVariable(name, value, 'it is not set');
  return value;
}

function durationMs(variables: Variables, name: string, fallback: number): number {
  const value = variables[name];
  if (value === undefined) return fallback;
  const ms = parseDuration(value);
  if (ms === null) throw invalidVariable(name, value, 'it is not a duration, such as 5secs');
  return ms;
}

/** The authentication token of the executor, if the agent requires one. */
export const TOKEN_VARIABLE = 'MESOS_EXECUTOR_AUTHENTICATION_TOKEN';

/** Variables that commands do not get. */
const PRIVATE: ReadonlySet<string> = new Set([TOKEN_VARIABLE, 'METE_CACHE_DIR', 'METE_OPEN_FILES']);

/** The variables that commands inherit from their executor. */
export function variablesForTasks(variables: Variables): Record<string, string> {
  const environment: Record<string, string> = {};
  for (const [name, value] of Object.entries(variables)) {
    if (value !== undefined && !PRIVATE.has(name)) environment[name] = value;
  }
  return environment;
}

/** Parses the environment. Throws MeteError INVALID_ARGUMENT for missing or malformed variables. */
export function readEnvironment(variables: Variables): ExecutorEnvironment {
  const endpoint = required(variables, 'MESOS_AGENT_ENDPOINT');
  const match = /^\[?(.+?)\]?:(\d{1,5})$/.exec(endpoint);
  if (match === null) throw invalidVariable('MESOS_AGENT_ENDPOINT', endpoint, 'it is not host:port');
  const directory = variables['MESOS_SANDBOX'] || required(variables, 'MESOS_DIRECTORY');
  return {
    frameworkId: required(variables, 'MESOS_FRAMEWORK_ID') as FrameworkId,
    executorId: required(variables, 'MESOS_EXECUTOR_ID') as ExecutorId,
    containerId: variables['METE_CONTAINER_ID'] ?? '',
    host: match[1]!,
    port: Number(match[2]),
    directory,
    openFiles: Number(variables['METE_OPEN_FILES']) || null,
    cacheDirectory: variables['METE_CACHE_DIR'] || `${directory}/cache`,
    checkpoint: variables['MESOS_CHECKPOINT'] === '1',
    recoveryTimeoutMs: durationMs(variables, 'MESOS_RECOVERY_TIMEOUT', DEFAULT_RECOVERY_TIMEOUT_MS),
    maxBackoffMs: durationMs(variables, 'MESOS_SUBSCRIPTION_BACKOFF_MAX', DEFAULT_BACKOFF_MS),
    shutdownGracePeriodMs: durationMs(variables, 'MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD', DEFAULT_GRACE_MS),
  };
}
