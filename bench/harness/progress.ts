/** Shows on standard error which step of a long measurement runs, of how many, and the time left. */
import { createLiveDisplay } from '../../src/clients/cli/live-display.js';
import { roughTime } from '../../src/clients/cli/time-left.js';

const REFRESH_MS = { terminal: 1000, log: 5000 };

export interface FinishedStep {
  readonly name: string;
  readonly ms: number;
}

/** A step takes as long as the finished ones of its name, or else as all finished ones do on average. */
export function remainingMs(open: readonly string[], finished: readonly FinishedStep[], runningMs: number): number {
  const expectedMs = (name: string): number => {
    const alike = finished.filter((step) => step.name === name);
    const known = alike.length > 0 ? alike : finished;
    return known.reduce((sum, { ms }) => sum + ms, 0) / known.length;
  };

  const [current = 0, ...later] = open.map(expectedMs);
  return later.reduce((sum, ms) => sum + ms, Math.max(0, current - runningMs));
}

export class Progress {
  private readonly live = createLiveDisplay();
  private readonly finished: FinishedStep[] = [];
  private open: readonly string[];

  /** `names`: of all steps, in order. */
  constructor(private readonly names: readonly string[]) {
    this.open = names;
  }

  /** Prints a line that stays. */
  say(line: string): void {
    this.live.say(line);
  }

  /** Runs the next step of this name. Those before it were skipped. */
  async during<T>(name: string, work: () => Promise<T>): Promise<T> {
    this.open = this.open.slice(Math.max(0, this.open.indexOf(name)));
    const startMs = performance.now();
    const show = (): void => this.live.show([this.lineOf(name, performance.now() - startMs)]);

    show();
    const timer = setInterval(show, this.live.redraws ? REFRESH_MS.terminal : REFRESH_MS.log);
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.live.clear();
      this.finished.push({ name, ms: performance.now() - startMs });
      this.open = this.open.slice(1);
    }
  }

  private lineOf(name: string, runningMs: number): string {
    const { names, open, finished } = this;
    const leftMs = remainingMs(open, finished, runningMs);
    const running = runningMs < REFRESH_MS.terminal ? '' : ` for ${roughTime(runningMs)}`;
    const left = leftMs > 0 ? `, about ${roughTime(leftMs)} left` : '';
    return `step ${names.length - open.length + 1} of ${names.length}${running}${left}: ${name}`;
  }
}
