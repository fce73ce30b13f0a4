/** Spreads the launches of many containers over turns of the event loop. */

/** After this time a turn starts no further launch. */
const TURN_MS = 10;

/**
 * Creating directories and control groups takes milliseconds on a busy machine, so requests and messages are handled
 * between launches. Quick launches share a turn, and so the writes to sockets, which cost more than a launch.
 */
export class LaunchTurns {
  private readonly waiting: (() => void)[] = [];
  private isRunning = false;

  next(): Promise<void> {
    if (!this.isRunning) void this.run();
    return new Promise((resolve) => this.waiting.push(resolve));
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    do {
      await new Promise(setImmediate);
      const endMs = performance.now() + TURN_MS;
      do {
        this.waiting.shift()?.();
        // A tick comes after all microtasks: the launch has run until it waits for input or output.
        await new Promise((resolve) => process.nextTick(resolve));
      } while (this.waiting.length > 0 && performance.now() < endMs);
    } while (this.waiting.length > 0);
    this.isRunning = false;
  }
}
