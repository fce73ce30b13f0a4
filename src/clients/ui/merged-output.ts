/** The output of several tasks as one list of lines. Lines have no times, so they are in the order of their arrival. */
import type { TaskJson } from '../../protocol/master-responses.js';
import { type OutputLine, TaskOutput } from './task-output.js';

/** Most bytes that one poll reads of a stream, of all tasks together; what comes before them is skipped. */
const POLL_BYTES = 1024 ** 2;
/** The oldest lines are dropped beyond these. */
const MAX_LINES = 200_000;
const MAX_CHARACTERS = 8 * 1024 ** 2;
/** A slow agent must not delay the output of the others. Its lines come with a later poll. */
const WAIT_MS = 1_000;

export interface MergedLine extends OutputLine {
  readonly key: string;
  readonly task: TaskJson;
}

export interface MergedOutput {
  /** Lines without an end come last. */
  readonly lines: readonly MergedLine[];
  /** Whether the oldest lines were dropped. */
  readonly isCut: boolean;
  /** Of the present tasks. */
  readonly outputs: readonly TaskOutput[];
}

/** Returns the latest lines that fit into the limits. */
function latestOf(lines: readonly MergedLine[]): readonly MergedLine[] {
  let first = lines.length;
  for (let characters = 0; first > 0 && lines.length - first < MAX_LINES && characters < MAX_CHARACTERS;) {
    characters += lines[--first]!.text.length;
  }
  return lines.slice(first);
}

/** Returns a function that reads what is new. It gets the present tasks; one that has left them is read to its end. */
export function createMerger(): (tasks: readonly TaskJson[]) => Promise<MergedOutput> {
  const known = new Map<string, TaskOutput>();
  let lines: readonly MergedLine[] = [];
  let isCut = false;
  let count = 0;
  return async (tasks) => {
    const outputs = tasks.map((task) => {
      const output = known.get(task.id) ?? new TaskOutput(task);
      known.set(task.id, Object.assign(output, { task }));
      return output;
    });
    const replaced = [...known.values()].filter((output) => !outputs.includes(output));
    const all = [...replaced, ...outputs];
    const reads = all.map((output) => output.read(Math.ceil(POLL_BYTES / all.length), replaced.includes(output)));
    await Promise.race([Promise.all(reads), new Promise((resolve) => setTimeout(resolve, WAIT_MS))]);

    const added = all.flatMap((output) =>
      output.takeLines().map((line) => ({ ...line, task: output.task, key: String(count++) })),
    );
    for (const { task, isDone, state } of replaced) if (isDone || state === 'no agent') known.delete(task.id);
    if (added.length > 0) {
      const total = lines.length + added.length;
      lines = latestOf(lines.concat(added));
      isCut ||= lines.length < total;
    }

    const unfinished = outputs.flatMap(({ task, files }) =>
      files.flatMap(({ stream, rest: text }) =>
        text === '' ? [] : { stream, text, task, key: `${task.id} ${stream}` },
      ),
    );
    return { lines: lines.concat(unfinished), isCut, outputs };
  };
}
