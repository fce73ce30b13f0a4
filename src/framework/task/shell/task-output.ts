/**
 * Follows the output of a task: reads `stdout` and `stderr` of its sandbox from the agent, until the task has ended and
 * both are read to the end.
 */
import { nextBackoffMs } from '../../../base/backoff.js';
import { errorMessage } from '../../../base/errors.js';
import { sleep } from '../../../base/wait.js';
import { LogReader, type LogSource } from '../../../platform/http/log-reader.js';
import { readRemoteLog, StatusError } from '../../../platform/http/read-remote-file.js';
import type { AgentReader } from './agent-reader.js';

export type OutputStream = 'stdout' | 'stderr';

export interface TaskOutputOptions {
  /** `host:port` of the agent. */
  readonly agent: string;
  readonly frameworkId: string;
  readonly executorId: string;
  readonly authenticated: AgentReader;
  /** A promise delays the next read. */
  readonly onOutput: (stream: OutputStream, bytes: Uint8Array) => void | Promise<void>;
}

export interface TaskOutput {
  /** Reads the rest after the task has ended. Resolves to null, or to the reason why output is missing. */
  finish(): Promise<string | null>;
  cancel(): void;
}

/** Poll interval: short while there is output, longer without. */
const MIN_PAUSE_MS = 25;
const MAX_PAUSE_MS = 500;
/** How long to try to read the rest after the end of the task: its agent may be restarting. */
const LAST_READ_MS = 15_000;

export function followOutput(options: TaskOutputOptions): TaskOutput {
  const stop = new AbortController();
  const end = new AbortController();
  const followed = Promise.all((['stdout', 'stderr'] as const).map((name) => follow(name, options, stop.signal, end)));
  return {
    async finish() {
      end.abort();
      return (await followed).find((problem) => problem !== null) ?? null;
    },
    cancel: () => stop.abort(),
  };
}

async function follow(
  name: OutputStream,
  { agent, frameworkId, executorId, authenticated, onOutput }: TaskOutputOptions,
  stop: AbortSignal,
  end: AbortController,
): Promise<string | null> {
  const path = `/frameworks/${frameworkId}/executors/${executorId}/runs/latest/${name}`;
  const remote = { server: agent, signal: stop };
  const source: LogSource = {
    readLog: (from, request, onData) =>
      authenticated((way) => readRemoteLog({ ...remote, ...way, path: from }, request, onData)),
  };
  const reader = new LogReader(source, path);
  let isNew = false;
  let pauseMs = MIN_PAUSE_MS;
  let giveUpMs = Infinity;
  while (!stop.aborted) {
    // Checked before the read, so that the read includes everything the task wrote before its end.
    const hasEnded = end.signal.aborted;
    isNew = false;
    try {
      await reader.read((bytes) => {
        isNew = true;
        return onOutput(name, bytes);
      });
      if (hasEnded) return null;
    } catch (error) {
      if (hasEnded) giveUpMs = Math.min(giveUpMs, performance.now() + (isRefusal(error) ? 0 : LAST_READ_MS));
      if (performance.now() >= giveUpMs) return reasonOf(error);
    }
    pauseMs = isNew ? MIN_PAUSE_MS : nextBackoffMs(pauseMs, MAX_PAUSE_MS);
    await sleep(pauseMs, stop, ...(hasEnded ? [] : [end.signal]));
  }
  return null;
}

/** The agent has responded, so there is no use in trying again. */
function isRefusal(error: unknown): boolean {
  return error instanceof StatusError && error.status < 500;
}

function reasonOf(error: unknown): string {
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  return errorMessage(cause);
}
