/** Reads what was written to a log of an agent since the last read, also if the log was rotated meanwhile. */
import type { LogRequest, TakeData, TakeLog } from './read-remote-file.js';

/** The logs of an agent. A read rejects if it does not respond. */
export interface LogSource {
  /** Passes on the next part of a log; resolves to the position after it. */
  readLog(path: string, request: LogRequest, onData: TakeLog): Promise<number>;
}

export class LogReader {
  /** `position`: where to start; afterwards the position after the data that was passed on. */
  constructor(
    private readonly source: LogSource,
    private readonly path: string,
    public position = 0,
  ) {}

  /** Passes on all new data, or only that before the position `end`. Rejects with the errors of the source. */
  async read(onData: TakeData, end = Infinity): Promise<void> {
    while (this.position < end) {
      const before = this.position;
      const after = await this.source.readLog(this.path, { position: before }, (bytes, position) => {
        this.position = position;
        return onData(bytes);
      });
      if (after === before) return;
      this.position = after;
    }
  }
}
