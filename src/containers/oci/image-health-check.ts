/**
 * HEALTHCHECK of an image as the health check of a task. Defaults and times are those of Docker (`daemon/health.go` of
 * Moby); what a failure means is up to the executor.
 */
import type { ImageConfig } from '../images/images.js';
import type { CommandInfo } from '../../protocol/messages/common.js';
import type { HealthCheck } from '../../protocol/messages/container.js';

export interface ImageHealthCheck extends HealthCheck {
  /** Time between checks until the first success, at most until the end of the grace period. */
  readonly startIntervalSeconds: number;
  /** The file in the sandbox for the output of the last check. Pages that it fetches are not output of the task. */
  readonly log: string;
}

const INTERVAL_SECONDS = 30;
const TIMEOUT_SECONDS = 30;
const START_INTERVAL_SECONDS = 5;
const RETRIES = 3;
const SHELL = ['/bin/sh', '-c'];

/** Null: there is no check. Docker ignores unknown kinds, too. */
function commandFor([kind, ...rest]: readonly string[], shell: readonly string[]): CommandInfo | null {
  const runs = kind === 'CMD' || kind === 'CMD-SHELL';
  const line = kind === 'CMD-SHELL' ? [...(shell.length > 0 ? shell : SHELL), ...rest] : rest;
  return runs && rest.length > 0 ? { shell: false, value: line[0]!, arguments: line } : null;
}

export function healthCheckOf({ healthcheck, shell }: ImageConfig): ImageHealthCheck | undefined {
  if (healthcheck === null) return undefined;
  const command = commandFor(healthcheck.test, shell);
  if (command === null) return undefined;
  const { startPeriodSeconds: gracePeriodSeconds } = healthcheck;
  const intervalSeconds = healthcheck.intervalSeconds || INTERVAL_SECONDS;
  const startIntervalSeconds = healthcheck.startIntervalSeconds || START_INTERVAL_SECONDS;
  return {
    type: 'COMMAND',
    command,
    delaySeconds: gracePeriodSeconds > 0 ? Math.min(startIntervalSeconds, gracePeriodSeconds) : intervalSeconds,
    intervalSeconds,
    timeoutSeconds: healthcheck.timeoutSeconds || TIMEOUT_SECONDS,
    gracePeriodSeconds,
    startIntervalSeconds,
    log: 'healthcheck.log',
    consecutiveFailures: healthcheck.retries || RETRIES,
  };
}
