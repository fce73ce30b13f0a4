/**
 * Runs the checks of a task. A health check reports whether the task is healthy, and after enough consecutive failures
 * that it must be killed; failures while the task starts do not count. A general check only reports its result when
 * that changes. Facts: `HealthChecker`, `Checker` and `CheckerProcess` of Mesos.
 */
import { sleep } from '../../base/wait.js';
import type { ImageHealthCheck } from '../../containers/oci/image-health-check.js';
import type { TaskInfo, TaskStatus } from '../../protocol/messages/task.js';
import { type Probe, type ProbePlace, type ProbeResult, runProbe } from './probe.js';

type HealthCheck = NonNullable<TaskInfo['healthCheck']> & Partial<ImageHealthCheck>;
type Check = NonNullable<TaskInfo['check']>;
export type CheckStatus = NonNullable<TaskStatus['checkStatus']>;

export interface TaskWatchOptions {
  readonly info: Pick<TaskInfo, 'healthCheck' | 'check'>;
  readonly place: ProbePlace;
  /** `kill`: the limit of consecutive failures is reached. */
  readonly onHealth: (healthy: boolean, kill: boolean, message: string) => void;
  readonly onCheck: (status: CheckStatus) => void;
}

const DELAY_SECONDS = 15;
const INTERVAL_SECONDS = 10;
const TIMEOUT_SECONDS = 20;
const GRACE_PERIOD_SECONDS = 10;
const CONSECUTIVE_FAILURES = 3;

/** The status of a check without a result. */
export function noCheckStatus({ check }: TaskInfo): CheckStatus | undefined {
  return check === undefined ? undefined : emptyStatus(check);
}

function emptyStatus({ type = 'UNKNOWN' }: Check): CheckStatus {
  if (type === 'COMMAND') return { type, command: {} };
  if (type === 'HTTP') return { type, http: {} };
  return type === 'TCP' ? { type, tcp: {} } : { type };
}

function probeOf({ type, command, http, tcp, ...more }: HealthCheck | Check): Probe | null {
  if (type === 'COMMAND' && command !== undefined) {
    const log = 'log' in more ? more.log : undefined;
    return { type, command: 'command' in command ? command.command : command, log };
  }
  if (type === 'HTTP' && http !== undefined) return { ...http, type };
  return type === 'TCP' && tcp !== undefined ? { ...tcp, type } : null;
}

export interface TaskWatch {
  /** Suspends the checks until `resume`, which runs them at once. */
  readonly pause: () => void;
  readonly resume: () => void;
  readonly end: () => void;
}

/** Starts the checks of a task. */
export function watchTask({ info, place, onHealth, onCheck }: TaskWatchOptions): TaskWatch {
  const { healthCheck = place.healthCheck, check } = info;
  const watches = [
    ...(healthCheck === undefined ? [] : [watchHealth(healthCheck, place, onHealth)]),
    ...(check === undefined ? [] : [watchCheck(check, place, onCheck)]),
  ];
  const all = (what: keyof TaskWatch) => (): void => {
    for (const watch of watches) watch[what]();
  };
  return { pause: all('pause'), resume: all('resume'), end: all('end') };
}

/** Repeats a check after the initial delay. `intervalOf`: the seconds until the next one. */
function repeat(
  of: HealthCheck | Check,
  place: ProbePlace,
  found: (result: ProbeResult) => void,
  intervalOf = (): number => of.intervalSeconds ?? INTERVAL_SECONDS,
): TaskWatch {
  const probe = probeOf(of);
  const { delaySeconds = DELAY_SECONDS, timeoutSeconds = TIMEOUT_SECONDS } = of;
  const firstAtMs = performance.now() + delaySeconds * 1000;
  const run = async (what: Probe, stopped: AbortSignal): Promise<void> => {
    await sleep(firstAtMs - performance.now(), stopped);
    while (!stopped.aborted) {
      const result = await runProbe(what, place, timeoutSeconds * 1000, stopped);
      if (stopped.aborted) return;
      found(result);
      await sleep(intervalOf() * 1000, stopped);
    }
  };
  let running: AbortController | null = null;
  let isOver = probe === null;
  const pause = (): void => {
    running?.abort();
    running = null;
  };
  const resume = (): void => {
    if (isOver || probe === null || running !== null) return;
    running = new AbortController();
    void run(probe, running.signal);
  };
  resume();
  return {
    pause,
    resume,
    end: () => {
      isOver = true;
      pause();
    },
  };
}

/**
 * Why a result is a failure; null if healthy. Mesos' executors treat 200 to 399 as healthy and ignore `statuses`. Here
 * `statuses` extends that range, so a task is healthy by either rule.
 */
function faultOf(result: ProbeResult, statuses: readonly number[] = []): string | null {
  if (typeof result === 'string') return result;
  switch (result.type) {
    case 'COMMAND':
      return result.exitCode === 0 ? null : `Command exited with status ${result.exitCode}`;
    case 'TCP':
      return result.succeeded ? null : 'TCP connection failed';
    case 'HTTP': {
      const { statusCode } = result;
      const isHealthy = (statusCode >= 200 && statusCode < 400) || statuses.includes(statusCode);
      return isHealthy ? null : `Unexpected HTTP response code: ${statusCode}`;
    }
  }
}

function watchHealth(check: HealthCheck, place: ProbePlace, onHealth: TaskWatchOptions['onHealth']): TaskWatch {
  const { gracePeriodSeconds = GRACE_PERIOD_SECONDS, consecutiveFailures: most = CONSECUTIVE_FAILURES } = check;
  const graceEndMs = performance.now() + gracePeriodSeconds * 1000;
  let isStarting = true;
  let failures = 0;
  const { intervalSeconds = INTERVAL_SECONDS, startIntervalSeconds } = check;
  const intervalOf = (): number => {
    const graceSeconds = (graceEndMs - performance.now()) / 1000;
    const isEarly = isStarting && graceSeconds > 0 && startIntervalSeconds !== undefined;
    return isEarly ? Math.min(startIntervalSeconds, graceSeconds) : intervalSeconds;
  };
  return repeat(
    check,
    place,
    (result) => {
      const fault = faultOf(result, check.http?.statuses);
      if (fault === null) {
        if (isStarting || failures > 0) onHealth(true, false, '');
        isStarting = false;
        failures = 0;
        return;
      }
      if (isStarting && performance.now() < graceEndMs) return;
      failures++;
      onHealth(false, failures >= most, fault);
    },
    intervalOf,
  );
}

function watchCheck(check: Check, place: ProbePlace, onCheck: TaskWatchOptions['onCheck']): TaskWatch {
  let last = JSON.stringify(emptyStatus(check));
  return repeat(check, place, (result) => {
    const status = statusOf(check, result);
    const text = JSON.stringify(status);
    if (text === last) return;
    last = text;
    onCheck(status);
  });
}

function statusOf(check: Check, result: ProbeResult): CheckStatus {
  if (typeof result === 'string') return emptyStatus(check);
  const { type } = result;
  if (type === 'COMMAND') return { type, command: { exitCode: result.exitCode } };
  if (type === 'HTTP') return { type, http: { statusCode: result.statusCode } };
  return { type, tcp: { succeeded: result.succeeded } };
}
