/** Reports once why a framework waits for offers. */
import type { LogLevel } from '../../../base/core.js';
import { startTimer } from '../../../base/long-timer.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';

/** `taskId`: it waits for the start of this task; absent: for an offer. */
export type OnWaiting = (frameworkId: FrameworkId, taskId?: string) => void;
type OnLog = (level: LogLevel, text: string) => void;

/** Offers usually arrive within a second. */
const WAIT_MS = 2_000;

export class WaitNotice {
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private onWaiting: OnWaiting | undefined,
    private onLog?: OnLog,
  ) {}

  /** The framework waits from now on. */
  start(frameworkId: FrameworkId, taskId?: string): void {
    this.timer ??= startTimer(() => {
      this.onWaiting?.(frameworkId, taskId);
      this.end();
    }, WAIT_MS);
  }

  /** It does not wait now. */
  stop(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
  }

  /** It waits for this reason. */
  explain(reason: string): void {
    this.onLog?.('warn', reason);
    this.end();
  }

  /** Stops reporting. */
  end(): void {
    this.stop();
    this.onWaiting = undefined;
    this.onLog = undefined;
  }
}
