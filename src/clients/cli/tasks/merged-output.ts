/** Prints the output of the tasks that a command follows, so that no line has bytes of two tasks. */
import { LineMerger, type LineSource } from '../../../platform/system/line-merger.js';
import type { CommandContext } from '../context.js';

const LINE_END = 10;

/** Opens one stream of a task. Streams with the same destination pass the same `write`. */
export type OpenOutput = (write: (bytes: Uint8Array) => void) => LineSource;

/** For tasks that run at the same time. */
export function mergedOutput({ drained, err }: CommandContext): OpenOutput {
  const merger = new LineMerger({ drained, warn: (text) => err(`mete: ${text}`) });
  return (write) => merger.open(write);
}

/** For the runs of one instance, one after the other: bytes pass at once, and a new run begins a new line. */
export function successiveOutput({ drained }: CommandContext): OpenOutput {
  /** By destination, the source of its unfinished line. */
  const unfinished = new Map<unknown, LineSource>();

  return (write) => {
    const source: LineSource = {
      write: async (bytes) => {
        if (bytes.length === 0) return;
        if ((unfinished.get(write) ?? source) !== source) write(Uint8Array.of(LINE_END));

        if (bytes.at(-1) === LINE_END) unfinished.delete(write);
        else unfinished.set(write, source);
        write(bytes);
        await drained?.();
      },
      end: () => Promise.resolve(),
    };
    return source;
  };
}

/** For pieces whose concatenation is the result, which may be binary: no byte is added. */
export function unchangedOutput({ drained }: CommandContext): OpenOutput {
  return (write) => ({
    write: async (bytes) => {
      write(bytes);
      await drained?.();
    },
    end: () => Promise.resolve(),
  });
}
