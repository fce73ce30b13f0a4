/** `exec`: runs a command, and turns its end into a result or an error. */
import { AsyncResource } from 'node:async_hooks';
import { randomBytes } from 'node:crypto';
import { defined } from '../../base/defined.js';
import { type ErrorCode, invalid, MeteError } from '../../base/errors.js';
import { timeLimitMsOf } from '../../framework/task/core/template.js';
import { executeCommand } from '../../framework/task/shell/execute.js';
import { exitCodeOf, hasOwnExit, interruptionOf } from '../../framework/task/shell/exit-code.js';
import type { ClientOptions } from '../../framework/task/shell/run-one-task.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { CallFiles } from './call-files.js';
import type { Cluster, ExecOptions, ExecResult } from './cluster-types.js';
import { templateOf } from './task-options.js';

export type Command = Parameters<Cluster['exec']>[0];

export interface ExecPlace {
  readonly client: Omit<ClientOptions, 'signal'>;
  readonly files: CallFiles;
  readonly role: string | undefined;
  /** Aborting it cancels the command, which rejects with the reason. */
  readonly stop: AbortController;
}

/** Throws MeteError INVALID_ARGUMENT. */
export function wordsOf(command: Command): string[] {
  const words: unknown[] = Array.isArray(command) ? [...(command as unknown[])] : [command];
  if (words.length === 0 || words.some((word) => typeof word !== 'string')) {
    throw invalid('command', command, 'it is not a string or a list of strings', "write 'ls -l' or ['ls', '-l']");
  }
  if (words[0] === '' || words.join().includes('\0')) {
    throw invalid('command', command, 'it is empty or has a NUL character', "write 'ls -l' or ['ls', '-l']");
  }
  return words as string[];
}

/** Why a command has no exit code of its own; null if it has one. */
function failureOf(status: TaskStatus, limitMs: number | null): readonly [ErrorCode, string, string] | null {
  const { state, reason, message = state } = status;
  if (reason === 'REASON_MAX_COMPLETION_TIME_REACHED') return ['TIMED_OUT', `it took over ${limitMs} ms`, 'allow more'];
  if (reason?.startsWith('REASON_CONTAINER_LIMITATION') === true) return ['LIMIT_EXCEEDED', message, 'allow more'];
  if (reason === 'REASON_TASK_UNAUTHORIZED') return ['FORBIDDEN', message, 'check its user and priority'];
  const interruption = interruptionOf(status);
  if (interruption !== null) return ['UNAVAILABLE', `it ${interruption}`, 'run it again'];
  if (hasOwnExit(status)) return null;
  return ['UNAVAILABLE', `it did not run to its end: ${message}`, 'check its options and the log of the agent'];
}

export async function execCommand(command: Command, options: ExecOptions, place: ExecPlace): Promise<ExecResult> {
  const { files = [], image } = options;
  const onOutput = options.onOutput && AsyncResource.bind(options.onOutput);
  const { signal } = place.stop;
  const hasDefaultMem = (options.memMb ?? options.resources?.['mem']) === undefined;
  const template = { ...templateOf(options, place.role), hasDefaultMem };
  const words = wordsOf(command);
  const program = typeof command === 'string' ? { command } : { args: words };
  const output = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
  let lost: string | null = null;
  const shared = await place.files.share(files, 'command');
  const last = await executeCommand({
    ...place.client,
    name: `exec-${randomBytes(6).toString('hex')}`,
    task: { ...template, ...program, ...defined({ image }), uris: shared.uris },
    async onOutput(stream, bytes) {
      try {
        if (onOutput === undefined) output[stream].push(Uint8Array.from(bytes));
        else await onOutput(stream, bytes);
      } catch (error) {
        place.stop.abort(error);
      }
    },
    onOutputLost: (reason) => (lost = reason),
    signal,
  }).finally(() => shared.release());
  signal.throwIfAborted();
  const errorOf = (code: ErrorCode, reason: string, hint: string): MeteError =>
    new MeteError(code, { field: 'command', value: words.join(' '), reason, hint });
  if (last === null) throw errorOf('UNAVAILABLE', 'the connection was closed', 'run it again');
  const failure = failureOf(last, timeLimitMsOf(template));
  if (failure !== null) throw errorOf(...failure);
  if (lost !== null) {
    const reason = `it exited with ${exitCodeOf(last)}, but its output is missing: ${String(lost)}`;
    const hint = /\b404\b/.test(lost)
      ? 'it must not remove the files stdout and stderr of its working directory'
      : 'check its agent';
    throw errorOf('UNAVAILABLE', reason, hint);
  }
  const text = (parts: readonly Uint8Array[]): string => Buffer.concat(parts).toString();
  return { stdout: text(output.stdout), stderr: text(output.stderr), exitCode: exitCodeOf(last) };
}
