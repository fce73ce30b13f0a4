/**
 * A master restarts within its process to give way to a standby, and to follow a corrected clock. Its core counts time
 * from its start and cannot jump, so only a new core dates everything alike. Clients see an ordinary failover.
 */
import type { LogFunction } from '../base/core.js';

const CHECK_INTERVAL_MS = 1000;
/** The clocks of a cluster's machines may differ by this much. */
const CLOCK_TOLERANCE_MS = 60_000;
/** A step of the clock must last for so many checks. */
const STEADY_CHECKS = 3;
/** A later step may be a fault, and a leader that followed it into the future would expire its history. */
const BOOT_MS = 3_600_000;

export interface RestartOptions {
  readonly nowMs: () => number;
  readonly timeOfDayMs: () => number;
  readonly isLeading: () => boolean;
  readonly isHandoverDue: () => boolean;
  /** Absent: the master cannot restart, because that would lose its registry. */
  readonly restart: ((reason: string) => void) | undefined;
  readonly log: LogFunction;
}

/** Calls `restart` at most once. */
export function watchForRestart(options: RestartOptions): { stop(): void } {
  const { nowMs, timeOfDayMs, isLeading, isHandoverDue, restart, log } = options;
  const startMs = nowMs();
  let wrongChecks = 0;

  function reasonToRestart(): string | null {
    if (isHandoverDue()) return 'most agents are silent, and a standby may reach them';

    const stepMs = timeOfDayMs() - nowMs();
    wrongChecks = Math.abs(stepMs) > CLOCK_TOLERANCE_MS ? wrongChecks + 1 : 0;
    if (wrongChecks !== STEADY_CHECKS) return null;

    const reason = `the system clock has changed by ${Math.round(stepMs / 1000)} s`;
    if (restart !== undefined && (!isLeading() || nowMs() - startMs < BOOT_MS)) return reason;

    log('warn', `${reason}; the master keeps its former time until it is restarted`);
    return null;
  }

  const timer = setInterval(() => {
    const reason = reasonToRestart();
    if (reason === null || restart === undefined) return;

    clearInterval(timer);
    restart(reason);
  }, CHECK_INTERVAL_MS).unref();
  return { stop: () => clearInterval(timer) };
}
