/** The standard input of a command, as a file that travels with it. */
import { accessSync, constants, createWriteStream, fstatSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { invalid } from '../../../../base/errors.js';
import { atMost } from '../../../../base/wait.js';
import type { CommandContext } from '../../context.js';
import type { PackedFile } from '../detached/package.js';
import { packed } from './local-files.js';
import { INPUT_FILE } from '../../../../framework/task/shell/local-tree.js';

/** Throws MeteError INVALID_ARGUMENT. */
export function inputFile(path: string): PackedFile {
  try {
    if (!statSync(path).isFile()) throw new Error('it is not a regular file');
    accessSync(path, constants.R_OK);
    return { ...packed(path, INPUT_FILE), isExecutable: false };
  } catch (error) {
    throw invalid('--stdin', path, (error as Error).message, 'give a file, or -');
  }
}

/** After this silence, `mete` says that it waits for a pipe. It takes a socket, as Node gives its children, as unused. */
const SILENCE_MS = 1_000;
/** A pipe may be unused, too, as under Python's `subprocess`. Only its writer knows, so the user must decide. */
const MOST_SILENCE_MS = 30_000;

/** A smaller input needs no request for the limit. */
const UNCHECKED_BYTES = 2 ** 20;

export interface InputOptions {
  /** `--stdin` */
  readonly given: string | undefined;
  /** Reading stops beyond this size, so that an endless input is rejected as too large. */
  readonly maxBytes: () => Promise<number>;
  /** For the copy. */
  readonly directory: () => string;
}

function isSilentFor(first: Promise<unknown>, ms: number): Promise<boolean> {
  const hasSpoken = first.then(() => false);
  return atMost(ms, hasSpoken, true);
}

/** Waits for the first data of standard input, or its end. Throws MeteError INVALID_ARGUMENT if a pipe stays silent. */
async function isUsed(first: Promise<unknown>, err: CommandContext['err']): Promise<boolean> {
  if (!(await isSilentFor(first, SILENCE_MS)) || fstatSync(0).isFile()) return true;
  if (!fstatSync(0).isFIFO()) {
    err('mete: standard input is silent, so the command gets none; --stdin - waits for it');
    return false;
  }

  const seconds = MOST_SILENCE_MS / 1000;
  const ways = '--stdin - waits without a limit, and < /dev/null sends none';
  err(`mete: waiting for standard input, for up to ${seconds} s; ${ways}`);
  if (!(await isSilentFor(first, MOST_SILENCE_MS - SILENCE_MS))) return true;
  throw invalid('standard input', undefined, `its pipe was silent for ${seconds} s, so nothing was submitted`, ways);
}

/** Standard input for a command that starts later; null if there is none. Throws MeteError INVALID_ARGUMENT. */
export async function saveInput(options: InputOptions, { openInput, err }: CommandContext): Promise<PackedFile | null> {
  const { given, maxBytes, directory } = options;
  if (given !== undefined && given !== '-') return inputFile(given);
  const input = given === undefined && isatty(0) ? null : (openInput?.() ?? null);
  if (input === null) return null;
  const chunks = input[Symbol.asyncIterator]();
  const first = chunks.next();
  // Standard input does not keep the process alive.
  const timer = setInterval(() => undefined, SILENCE_MS);
  try {
    if (given === undefined && !(await isUsed(first, err))) return null;
    if ((await first).done === true) return null;
    const path = join(directory(), INPUT_FILE);
    let limit = UNCHECKED_BYTES;
    await pipeline(
      async function* () {
        let bytes = 0;
        for (let next = await first; next.done !== true && bytes <= limit; next = await chunks.next()) {
          bytes += next.value.length;
          if (bytes > limit) limit = await maxBytes();
          yield next.value;
        }
      },
      createWriteStream(path, { mode: 0o600 }),
    );
    const file = packed(path, INPUT_FILE);
    return file.bytes === 0 ? null : file;
  } finally {
    clearInterval(timer);
  }
}
