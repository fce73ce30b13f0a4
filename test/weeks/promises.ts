/** The promises of docs/operate/promises.md by name, and how a play reports that one is broken. */
import { setTimeout as sleep } from 'node:timers/promises';

export const PROMISES = [
  'volumes',
  'versions',
  'folders',
  'availability',
  'listing',
  'identity',
  'continuity',
  'progress',
  'outages',
  'once',
  'priority',
  'plans',
  'lookup',
  'statuses',
  'privacy',
  'backups',
  'ignorance',
  'leader',
  'placement',
  'reloads',
  'counters',
] as const;

export type PromiseName = (typeof PROMISES)[number];

/** The exceptions to the promises. A play prints those that it has used. */
export type Allowance =
  | 'an index ran again'
  | 'a command failed during a fault'
  | 'an instance on an unreachable agent was replaced'
  | 'a drain ended a service that a restore had lost'
  | 'an agent that a restore had lost was unknown'
  | 'a lost job could not start an index'
  | 'output was lost with a disk';

/** One play runs in a process. */
export const usedAllowances = new Set<Allowance>();

export class Violation extends Error {
  constructor(
    readonly promise: PromiseName,
    message: string,
  ) {
    super(message);
  }
}

/** What is not yet as promised; null if everything is. */
export type Problem = string | null;

const POLL_MS = { first: 50, last: 400 };

export class Judge {
  constructor(
    private readonly ignored: readonly string[],
    readonly timeoutMs: number,
  ) {}

  check(promise: PromiseName, holds: boolean, message: string): void {
    if (!holds && !this.ignored.includes(promise)) throw new Violation(promise, message);
  }

  /** Polls until `look` finds no problem. An error, such as a refused connection, counts as a problem. */
  async eventually(promise: PromiseName, look: () => Problem | Promise<Problem>): Promise<void> {
    if (this.ignored.includes(promise)) return;
    const endMs = performance.now() + this.timeoutMs;

    for (let pauseMs = POLL_MS.first; ; pauseMs = Math.min(1.5 * pauseMs, POLL_MS.last)) {
      let problem: Problem;
      try {
        problem = await look();
      } catch (error) {
        if (error instanceof Violation) throw error;
        problem = String(error);
      }
      if (problem === null) return;

      this.check(promise, performance.now() < endMs, `after ${this.timeoutMs / 1000} s: ${problem}`);
      await sleep(pauseMs);
    }
  }
}
