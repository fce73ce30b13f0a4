/** The standard input of a command, as a file that travels with it. */
import { once } from 'node:events';
import { accessSync, constants, createWriteStream, fstatSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { invalid } from '../../../../base/errors.js';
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

/** Programs often start mete with a pipe to which they never write. */
const SILENCE_MS = 1_000;

/** A smaller input needs no request for the limit. */
const UNCHECKED_BYTES = 2 ** 20;

export interface InputOptions {
  /** `--stdin` */
  readonly given: string | undefined;
  /** Whether to wait for the first data of a shell's pipe. */
  readonly waits: boolean;
  /** Reading stops beyond this size, so that an endless input is rejected as too large. */
  readonly maxBytes: () => Promise<number>;
  /** For the copy. */
  readonly directory: () => string;
}

/** Standard input for a command that starts later; null if there is none. Throws MeteError INVALID_ARGUMENT. */
export async function saveInput(options: InputOptions, { openInput, err }: CommandContext): Promise<PackedFile | null> {
  const { given, waits, maxBytes, directory } = options;
  if (given !== undefined && given !== '-') return inputFile(given);
  const input = given === undefined && isatty(0) ? null : (openInput?.() ?? null);
  if (input === null) return null;
  const chunks = input[Symbol.asyncIterator]();
  const first = chunks.next();
  const silence = new AbortController();
  // The timer also keeps the process alive, which standard input does not.
  const timer = setInterval(() => silence.abort(), SILENCE_MS);
  try {
    const isSilent = await Promise.race([first.then(() => false), once(silence.signal, 'abort').then(() => true)]);
    if (isSilent && given === undefined && !fstatSync(0).isFile()) {
      const goesOn = waits && fstatSync(0).isFIFO();
      err(`mete: ${goesOn ? 'waiting for standard input; < /dev/null sends none' : SILENT_INPUT}`);
      if (!goesOn) return null;
    }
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

const SILENT_INPUT = 'standard input is silent, so the command gets none; --stdin - waits for it';
