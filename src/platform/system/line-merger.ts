/**
 * Merges the output of several tasks by whole lines. A line is written when it has ended, however long it is, and a
 * task's last line gets a line end if it has none. Bytes are not decoded. No task waits for another one to end its
 * line, since the tasks of a gang may wait for each other.
 */
import { tmpdir } from 'node:os';
import { errorMessage } from '../../base/errors.js';
import { UnfinishedLine } from './unfinished-line.js';

const LINE_END = 10;
const NEW_LINE = Uint8Array.of(LINE_END);

export interface LineMergerOptions {
  /** Resolves when the destinations have taken what was written; absent: they always have. */
  readonly drained?: (() => Promise<void>) | undefined;
  readonly warn: (text: string) => void;
  /** Of an unfinished line; the rest is in a temporary file. Default: 64 KiB. */
  readonly maxMemoryBytes?: number;
  /** For temporary files; default: that of the system. */
  readonly directory?: string;
}

/** One stream of one task. For backpressure, await the promises: they resolve when the ended lines are written. */
export interface LineSource {
  readonly write: (bytes: Uint8Array) => Promise<void>;
  readonly end: () => Promise<void>;
}

/** Puts a label before each line of pieces that begin with a line and end with one. */
function* labelled(pieces: Iterable<Uint8Array>, label: string): Generator<Uint8Array> {
  const prefix = Buffer.from(label);
  let isAtStart = true;

  for (const piece of pieces) {
    const parts: Uint8Array[] = [];
    for (let at = 0; at < piece.length;) {
      const end = piece.indexOf(LINE_END, at) + 1 || piece.length;
      if (isAtStart) parts.push(prefix);
      parts.push(piece.subarray(at, end));
      isAtStart = piece[end - 1] === LINE_END;
      at = end;
    }
    yield Buffer.concat(parts);
  }
}

/** Use one for standard output and standard error together: they may be the same pipe. */
export class LineMerger {
  private written: Promise<void> = Promise.resolve();
  private hasWarned = false;

  constructor(private readonly options: LineMergerOptions) {}

  /** Adds a source whose lines go to `write`, each after `label`. */
  open(write: (bytes: Uint8Array) => void, label = ''): LineSource {
    const { maxMemoryBytes = 64 * 1024, directory = tmpdir() } = this.options;
    let line = new UnfinishedLine(maxMemoryBytes, directory);

    const finishLine = (end: Uint8Array): void => {
      const pieces = line.take(end);
      line = new UnfinishedLine(maxMemoryBytes, directory);
      this.enqueue(label === '' ? pieces : labelled(pieces, label), write);
    };

    return {
      write: (bytes) => {
        const end = bytes.lastIndexOf(LINE_END) + 1;
        if (end > 0) finishLine(bytes.subarray(0, end));

        try {
          line.add(bytes.subarray(end));
        } catch (error) {
          this.warnOfSplit(error);
          finishLine(NEW_LINE);
        }
        return this.written;
      },
      end: () => {
        if (!line.isEmpty) finishLine(NEW_LINE);
        return this.written;
      },
    };
  }

  private enqueue(pieces: Iterable<Uint8Array>, write: (bytes: Uint8Array) => void): void {
    this.written = this.written.then(async () => {
      for (const piece of pieces) {
        write(piece);
        await this.options.drained?.();
      }
    });
  }

  private warnOfSplit(error: unknown): void {
    if (this.hasWarned) return;
    this.hasWarned = true;

    const text = `long lines are split: ${errorMessage(error)}; set TMPDIR to a directory with free space`;
    this.written = this.written.then(() => this.options.warn(text));
  }
}
