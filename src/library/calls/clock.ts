/** The time of a client: real, or that of a test cluster. */
import { startTimer } from '../../base/long-timer.js';

export interface Clock {
  now(): number;
  /** Acts in this turn of the event loop, after the running code. */
  soon(act: () => void): void;
  /** The result cancels the timer. */
  after(ms: number, act: () => void): () => void;
}

export const REAL_CLOCK: Clock = {
  now: () => performance.now(),
  soon: (act) => process.nextTick(act),
  // After a blocked event loop, timers fire before the sockets are read. What has arrived must count first.
  after(ms, act) {
    let immediate: NodeJS.Immediate | undefined;
    const timer = startTimer(() => (immediate = setImmediate(act)), Math.max(0, ms));
    return () => {
      clearTimeout(timer);
      clearImmediate(immediate);
    };
  },
};

/** An alarm that is so late shows that the process was stopped, or its event loop was blocked. */
const PAUSE_MS = 250;

/** One timer for deadlines that change often. It may ring early: its owner then sets it again. */
export class Alarm {
  private atMs = Infinity;
  /** As `atMs`, but not before the alarm was set. */
  private dueMs = Infinity;
  private lateMs = -Infinity;
  private cancel: (() => void) | null = null;

  constructor(
    private readonly clock: Clock,
    private readonly ring: () => void,
  ) {}

  /** The end of the latest pause of this process that has delayed the alarm; -Infinity: there was none. */
  get resumedMs(): number {
    this.notePause();
    return this.lateMs;
  }

  /** It rings at this time or earlier. */
  set(atMs: number): void {
    if (atMs >= this.atMs) return;
    this.clear();
    this.atMs = atMs;
    this.dueMs = Math.max(atMs, this.clock.now());
    this.cancel = this.clock.after(Math.ceil(atMs - this.clock.now()), () => {
      this.clear();
      this.ring();
    });
  }

  clear(): void {
    this.notePause();
    this.cancel?.();
    this.cancel = null;
    this.atMs = Infinity;
    this.dueMs = Infinity;
  }

  private notePause(): void {
    const nowMs = this.clock.now();
    if (nowMs - this.dueMs >= PAUSE_MS) this.lateMs = nowMs;
  }
}
