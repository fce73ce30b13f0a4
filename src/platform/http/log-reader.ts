/** Reads what was written to a log of an agent since the last read, also if the log was rotated meanwhile. */
import type { LogRequest, TakeData, TakeLog } from './read-remote-file.js';

/** The files of an agent. Methods reject if it does not respond. */
export interface LogSource {
  /** The size of a file; null if there is none. */
  size(path: string): Promise<number | null>;
  read(path: string, part: { readonly from: number }, onData: TakeData): Promise<void>;
  /**
   * Passes on the next part of a log; resolves to the position after it. Absent or null: the agent is of a former
   * release, which does not know positions.
   */
  readLog?(path: string, request: LogRequest, onData: TakeLog): Promise<number | null>;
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
      const after = await this.source.readLog?.(this.path, { position: before }, (bytes, position) => {
        this.position = position;
        return onData(bytes);
      });
      if (after === undefined || after === null) return this.readFile(onData);
      if (after === before) return;
      this.position = after;
    }
  }

  /** Notices a rotation only if the file is smaller than before. */
  private async readFile(onData: TakeData): Promise<void> {
    const { source, path } = this;
    const before = this.position;
    const readRest = (from: string): Promise<void> =>
      source.read(from, { from: this.position }, (bytes) => {
        this.position += bytes.length;
        return onData(bytes);
      });
    await readRest(path);
    if (this.position > before) return;
    // A file that is shorter than what was read has been rotated.
    const size = await source.size(path);
    if (size === null || size >= before) return;
    const copy = `${path}.1`;
    if (((await source.size(copy)) ?? 0) > before) await readRest(copy);
    this.position = 0;
    await readRest(path);
  }
}
