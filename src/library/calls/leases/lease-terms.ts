/** How long a role keeps its leases and idle executors. That depends on whether others wait for resources. */

export interface LeaseLimits {
  /** How long a lease takes new calls. */
  readonly ageMs: number;
  /** How long it waits for a call. */
  readonly idleMs: number;
}

/** Frameworks that state no demand may wait without the master knowing, so even these are bounded. */
const ALONE: LeaseLimits = { ageMs: 2000, idleMs: 100 };
const CONTENDED: LeaseLimits = { ageMs: 100, idleMs: 20 };
/** Masters of protocol version 3 and older do not report contention. */
const UNKNOWN: LeaseLimits = { ageMs: 250, idleMs: 50 };
const EXECUTOR_IDLE_MS = { alone: 300_000, contended: 2000, unknown: 5000 };

/** Contention that outlasts the leases needs more than one of them frees: memory of executors, or several at once. */
const LASTING_MS = 300;
/** How long a role then asks for no leases, so that the master sees all of their resources free together. */
const PAUSE_MS = 50;
const MAX_PAUSE_INTERVAL_MS = 4000;

export class LeaseTerms {
  /** Calls of this role wait for leases of different shapes. */
  hasRivals = false;
  private state: keyof typeof EXECUTOR_IDLE_MS = 'unknown';
  private sinceMs = 0;
  /** The start of the current or next pause. */
  private pauseMs = Infinity;

  setContended(isContended: boolean, nowMs: number): void {
    this.state = isContended ? 'contended' : 'alone';
    this.sinceMs = nowMs;
    this.pauseMs = isContended ? nowMs + LASTING_MS : Infinity;
  }

  get limits(): LeaseLimits {
    if (this.hasRivals || this.state === 'contended') return CONTENDED;
    return this.state === 'alone' ? ALONE : UNKNOWN;
  }

  executorIdleMs(nowMs: number): number {
    const isBrief = this.state === 'contended' && nowMs < this.sinceMs + LASTING_MS;
    return EXECUTOR_IDLE_MS[isBrief ? 'alone' : this.state];
  }

  /** Whether the role pauses now. The pauses get rarer while contention lasts. */
  isPaused(nowMs: number): boolean {
    if (nowMs >= this.pauseMs + PAUSE_MS) this.pauseMs = nowMs + Math.min(nowMs - this.sinceMs, MAX_PAUSE_INTERVAL_MS);
    return nowMs >= this.pauseMs;
  }

  /** When `isPaused` changes next. */
  nextChangeMs(nowMs: number): number {
    return nowMs < this.pauseMs ? this.pauseMs : this.pauseMs + PAUSE_MS;
  }
}
