/**
 * A list of timers and a manual clock.
 *
 * Due timers fire in order of their deadlines, then of their creation. The list is searched again after each timer,
 * since it may create or cancel others.
 */

import { NO_WITNESS, type Witness } from './witness.js';

export interface Timer {
  readonly deadlineMs: number;
  /** Number of timers created so far, for their order. */
  readonly creation: number;
  readonly purpose: 'batch' | 'filter' | 'inverse filter' | 'hold-off' | 'window' | 'gang';
  readonly act: () => void;
}

export class OracleTimers {
  nowMs = 0;
  private created = 0;
  private timers: Timer[] = [];

  constructor(private readonly witness: Witness = NO_WITNESS) {}

  create(purpose: Timer['purpose'], delayMs: number, act: () => void): Timer {
    this.created++;
    const timer = { deadlineMs: this.nowMs + delayMs, creation: this.created, purpose, act };
    this.timers.push(timer);
    return timer;
  }

  cancel(timer: Timer): void {
    this.timers = this.timers.filter((other) => other !== timer);
  }

  /** Advances the clock; earlier times are ignored. */
  moveTo(atMs: number): void {
    this.nowMs = Math.max(this.nowMs, atMs);
  }

  /** Makes all timers of a purpose due now. Their order of creation does not change. */
  makeDue(purpose: Timer['purpose']): void {
    const { nowMs } = this;
    this.timers = this.timers.map((timer) => (timer.purpose === purpose ? { ...timer, deadlineMs: nowMs } : timer));
  }

  /** Fires every due timer once, in order. */
  fireDue(): void {
    for (;;) {
      const due = this.timers.filter((timer) => timer.deadlineMs <= this.nowMs);
      due.sort((a, b) => a.deadlineMs - b.deadlineMs || a.creation - b.creation);
      const first = due[0];
      if (first === undefined) return;
      this.testify(first, due);
      this.cancel(first);
      first.act();
    }
  }

  private testify(first: Timer, due: readonly Timer[]): void {
    const together = due.filter(({ deadlineMs }) => deadlineMs === first.deadlineMs).map(({ purpose }) => purpose);
    const situation = first.purpose === 'filter' ? 'before' : first.purpose === 'batch' ? 'after' : null;
    if (situation === null || !together.includes('batch') || !together.includes('filter')) return;
    this.witness(`filter ends ${situation} the batch of the same moment`);
  }

  /** The earliest deadline of timers with these purposes, or Infinity. */
  nextDeadlineMs(purposes: readonly Timer['purpose'][]): number {
    const chosen = this.timers.filter((timer) => purposes.includes(timer.purpose));
    return Math.min(Infinity, ...chosen.map((timer) => timer.deadlineMs));
  }
}
