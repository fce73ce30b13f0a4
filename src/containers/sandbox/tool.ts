/** Runs system programs (tar, unzip, cp …) as a given user with a timeout. */
import { closeSync, openSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { MeteError } from '../../base/errors.js';
import { spawnChild } from '../launch/child.js';
import { DEFAULT_PATH } from '../launch/command.js';
import type { User } from '../launch/users.js';

export interface ToolOptions {
  readonly directory: string;
  /** Null: the user of this process. */
  readonly user: User | null;
  /** Aborting it kills the program. */
  readonly signal: AbortSignal;
  /** Standard input: a file, to whose path the user may not have access, or its bytes. */
  readonly input?: string | AsyncIterable<Uint8Array>;
}

/** Maximum length of the error output in a message. */
const MAX_STDERR_CHARACTERS = 300;

function failed(program: string, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('NOT_AVAILABLE', { field: 'program', value: program, reason, hint, cause });
}

function missing(program: string, cause?: unknown): MeteError {
  return failed(program, 'not installed on this agent', `install ${program}`, cause);
}

function notStarted(program: string, cause: NodeJS.ErrnoException): MeteError {
  if (cause.code === 'ENOENT') return missing(program, cause);
  return failed(program, cause.message, 'check the permissions of the agent', cause);
}

/** Exit code of a shell for a missing program. */
const NO_PROGRAM = 127;

/**
 * Runs a program to its end. Rejects with MeteError NOT_AVAILABLE if it is missing, fails or is killed, and
 * with the MeteError of its input.
 */
export function runTool(program: string, args: readonly string[], options: ToolOptions): Promise<void> {
  const { directory, user, signal, input } = options;
  return new Promise((resolve, reject) => {
    const command = { shell: false, value: program, arguments: [program, ...args] } as const;
    const stdin = input === undefined ? 'ignore' : typeof input === 'string' ? openSync(input, 'r') : 'pipe';
    const what = { command, directory, environment: { PATH: DEFAULT_PATH, LC_ALL: 'C' }, user };
    const child = spawnChild(what, { stdio: [stdin, 'ignore', 'pipe'], signal });
    if (typeof stdin === 'number') closeSync(stdin);

    // A program may accept truncated input as complete. If it closes its input, its exit status has the cause.
    let inputError: MeteError | null = null;
    const feeding =
      typeof input === 'object' && child.stdin !== null
        ? pipeline(input, child.stdin).catch((error: unknown) => {
            if (error instanceof MeteError) inputError = error;
          })
        : Promise.resolve();

    let stderr = '';
    (child.stderr as Readable).on('data', (chunk: Buffer) => {
      if (stderr.length < MAX_STDERR_CHARACTERS) stderr += chunk.toString();
    });
    child.on('error', (error) => {
      reject(signal.aborted ? (signal.reason as Error) : notStarted(program, error));
    });
    const conclude = (code: number | null, by: string | null): void => {
      if (inputError !== null) return reject(inputError);
      if (code === 0) return resolve();
      if (code === NO_PROGRAM) return reject(missing(program));
      const end = code === null ? `was killed by ${by ?? 'a signal'}` : `failed with status ${code}`;
      const text = stderr.slice(0, MAX_STDERR_CHARACTERS).trim().split('\n').join('; ');
      const hint = /Permission denied|No such file/.test(text)
        ? 'check that the file exists on the agent, and that the user of the task may read it'
        : /No space left|quota exceeded/.test(text)
          ? 'free disk space on the agent'
          : 'check the type of the file';
      reject(failed(program, `it ${end}${text === '' ? '' : `: ${text}`}`, hint));
    };
    child.on('close', (code, by) => void feeding.then(() => conclude(code, by)));
  });
}
