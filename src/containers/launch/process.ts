/**
 * Starts a process as leader of its own session and process group and reports its exit. Its output is written to files.
 */
import { closeSync, openSync } from 'node:fs';
import { endOomProtection } from '../processes/oom-score.js';
import { untilEnded } from '../processes/process-watch.js';
import { outputIn } from '../sandbox/log-folder.js';
import { type Child, spawnChild } from './child.js';
import { type CopiedOutput, copyOutput } from './output-copies.js';
import { closeOutput, openOutput, type OutputFiles } from '../sandbox/sandbox.js';
import { checkStart, startFailure } from './start-failure.js';
import { UNKNOWN_STATUS, waitStatus } from './wait-status.js';

export interface RunningProcess {
  readonly pid: number;
  /** Resolves to the wait status when the process itself has exited; its children may still run. Never rejects. */
  readonly ended: Promise<number>;
  /** Allows this process to exit first. */
  readonly release: () => void;
  /** As in `CopiedOutput`. */
  readonly copied: Promise<boolean>;
}

export interface StartOptions {
  /** A named pipe; absent: its standard input is empty. */
  readonly input?: string | undefined;
  /** Its output goes through pipes, so that it does not empty the files when it opens `/dev/stdout`. */
  readonly hasPipes?: boolean | undefined;
}

/**
 * Starts a process. Its output goes to the files `stdout` and `stderr` in its directory unless `output` names others.
 * Resolves when it runs; rejects with MeteError NOT_AVAILABLE if it cannot be started (missing program, permissions,
 * memory).
 */
export async function startProcess(
  child: Child,
  output: OutputFiles = outputIn(child.directory),
  { input, hasPipes = false }: StartOptions = {},
): Promise<RunningProcess> {
  checkStart(child);
  const files = openOutput(output, child.user);
  const failed = (cause: unknown): never => {
    throw startFailure(child, cause as Error);
  };
  const direct: CopiedOutput = { ...files, copied: Promise.resolve(true) };
  const { stdout, stderr, copied } = hasPipes ? await copyOutput(files, child.user).catch(failed) : direct;
  let stdin: number | 'ignore' = 'ignore';
  let process;
  try {
    if (input !== undefined) stdin = openSync(input, 'r');
    process = spawnChild(child, { stdio: [stdin, stdout, stderr], detached: true });
  } catch (cause) {
    return failed(cause);
  } finally {
    closeOutput({ stdout, stderr });
    if (stdin !== 'ignore') closeSync(stdin);
  }
  const started = process;
  endOomProtection(started.pid);
  const { pid } = started;
  if (pid === undefined) {
    return failed(await new Promise<Error>((resolve) => started.once('error', resolve)));
  }
  started.on('error', () => undefined);
  const ended = new Promise<number>((end) => {
    started.once('exit', (code, signal) => end(waitStatus(code, signal)));
  });
  return { pid, ended, release: () => started.unref(), copied };
}

/** A process that a former run of this program has started. Its exit is detected by polling; its status is unknown. */
export function adoptProcess(pid: number, startTicks: number): RunningProcess {
  const released = new AbortController();
  const ended = untilEnded(pid, startTicks, released.signal).then(() => UNKNOWN_STATUS);
  return { pid, ended, release: () => released.abort(), copied: Promise.resolve(true) };
}
