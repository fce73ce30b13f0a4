/** Reads the output of a task from its agent: from its start, its last lines or a time, and then what is new. */
import { MeteError } from '../../../base/errors.js';
import { LogReader } from '../../../platform/http/log-reader.js';
import type { TakeData } from '../../../platform/http/read-remote-file.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { awaitsRunId, runIdOf, runsAfter, runsOf } from '../../columns/tasks.js';
import type { AgentFiles } from './agent-files.js';
import { type Sandbox, sandboxOn } from './sandbox.js';

const LINE_END = 10;
const CHUNK_BYTES = 64 * 1024;

/** The offset of the last `lines` lines after `start`. Reads backwards from the end. */
export async function offsetOfTail(
  files: Pick<AgentFiles, 'size' | 'read'>,
  path: string,
  lines: number,
  start = 0,
): Promise<number> {
  const size = (await files.size(path)) ?? 0;
  if (lines === 0) return size;
  let found = 0;
  for (let to = size; to > start; to -= CHUNK_BYTES) {
    const from = Math.max(start, to - CHUNK_BYTES);
    const parts: Uint8Array[] = [];
    await files.read(path, { from, to }, (bytes) => void parts.push(bytes));
    const bytes = Buffer.concat(parts);
    for (let at = bytes.lastIndexOf(LINE_END); at >= 0; at = at === 0 ? -1 : bytes.lastIndexOf(LINE_END, at - 1)) {
      // The end of the last line does not start another one.
      if (from + at + 1 < size && ++found === lines) return from + at + 1;
    }
  }
  return start;
}

const NO_DATA = (): void => undefined;

/** The position of the last lines in a log, also if they begin in a rotated file. */
async function positionOfTail(files: AgentFiles, path: string, lines: number): Promise<number> {
  const start = await files.readLog(path, { position: 0, length: 0 }, NO_DATA);
  const whole: Pick<AgentFiles, 'size' | 'read'> = {
    size: () => files.readLog(path, { position: -1 }, NO_DATA),
    read: async (_path, { from, to }, onData) => {
      for (let at = from; at < to!;) {
        const end = await files.readLog(path, { position: at, length: to! - at }, onData);
        if (end <= at) return;
        at = end;
      }
    },
  };
  return offsetOfTail(whole, path, lines, start);
}

/**
 * The position of the first file of a log that was written to after a time. Lines have no times, so older lines of that
 * file are printed, too.
 */
export async function positionSince(
  files: AgentFiles,
  directory: string,
  name: string,
  sinceMs: number,
): Promise<number> {
  const path = `${directory}/${name}`;
  const end = await files.readLog(path, { position: -1 }, NO_DATA);
  const parts = ((await files.list(directory)) ?? []).filter((entry) => {
    const isPart = entry.path.slice(entry.path.lastIndexOf('/') + 1).replace(/\.\d+$/, '') === name;
    // Times of files are whole seconds.
    return isPart && (entry.mtime + 1) * 1000 > sinceMs;
  });
  return Math.max(0, end - parts.reduce((sum, { size }) => sum + size, 0));
}

export interface Output {
  readonly sandbox: Sandbox;
  readonly name: 'stdout' | 'stderr';
  /** Number of lines to start with; undefined: all. */
  readonly tail: number | undefined;
  /** Leaves out files that were last written to before this time. */
  readonly sinceMs?: number | undefined;
  readonly write: TakeData;
}

/** Reads what is new since the last call, and returns whether the file exists. */
export function outputReader(output: Output): () => Promise<boolean> {
  const {
    sandbox: { files, findDirectory },
    name,
    tail,
    sinceMs,
    write,
  } = output;
  let reader: LogReader | null = null;
  return async () => {
    let end = Infinity;
    if (reader === null) {
      const directory = await findDirectory();
      const path = `${directory}/${name}`;
      if (directory === null || (await files.size(path)) === null) return false;
      const since = sinceMs === undefined ? 0 : await positionSince(files, directory, name, sinceMs);
      const last = tail === undefined ? 0 : await positionOfTail(files, path, tail);
      reader = new LogReader(files, path, Math.max(since, last));
      // A task may write faster than its output is read.
      end = await files.readLog(path, { position: -1 }, NO_DATA);
    }
    await reader.read(write, end);
    return true;
  };
}

export interface RunsOutput extends Omit<Output, 'sandbox'> {
  readonly files: AgentFiles;
  /** Whether it begins with the first run of the task, instead of the latest. */
  readonly hasAllRuns: boolean;
}

/** As `outputReader`, but continues with the next run if the task was restarted. Pass it the task's current record. */
export function runsReader({ files, hasAllRuns, ...output }: RunsOutput): (task: TaskJson) => Promise<boolean> {
  let present: { readonly run: TaskJson; readonly read: () => Promise<boolean> } | null = null;
  return async (task) => {
    if (awaitsRunId(task)) return false;

    const run = runsOf(task).at(hasAllRuns ? 0 : -1)!;
    present ??= { run, read: outputReader({ ...output, sandbox: sandboxOn(files, run) }) };
    if (runIdOf(present.run) === undefined) present = { ...present, run };

    for (const next of runsAfter(present.run, task)) {
      // The agent keeps only the latest sandboxes of an instance.
      await present.read().catch((error: unknown) => {
        if (!(error instanceof MeteError && error.code === 'NOT_FOUND')) throw error;
      });
      const whole = { ...output, tail: undefined, sinceMs: undefined };
      present = { run: next, read: outputReader({ ...whole, sandbox: sandboxOn(files, next) }) };
    }
    return present.read();
  };
}
