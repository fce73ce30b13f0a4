/** The files and the standard input that travel with a command. */
import { isUtf8 } from 'node:buffer';
import { once } from 'node:events';
import { accessSync, constants, createWriteStream, fstatSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { gzipSync } from 'node:zlib';
import { invalid, MeteError } from '../../../base/errors.js';
import { MIB } from '../../../base/size.js';
import type { LocalFile } from '../../../jobs/files/job-file.js';
import type { JobFile } from '../../../protocol/messages/task-spec.js';
import type { CommandContext } from '../context.js';
import type { PackedFile } from './detached/package.js';

/** The agent copies each one with a process of its own. */
const MAX_FILES = 100;
/** The name of standard input in the sandbox. */
export const INPUT_FILE = '.stdin';

export function packed(path: string, name: string): PackedFile {
  const { size, mtimeMs, mode } = statSync(path);
  return { name, path: resolve(path), bytes: size, mtimeMs, isExecutable: (mode & 0o100) !== 0 };
}

/** A path below the working directory stays as it is, so that the command finds it; of others the last part stays. */
function nameInSandbox(path: string, directory = '.'): string {
  const whole = resolve(directory, path);
  const below = relative(directory, whole);
  return isAbsolute(path) || below.split(sep)[0] === '..' ? basename(whole) : below;
}

function* filesAt(path: string, name: string): Generator<PackedFile> {
  const found = statSync(path);
  if (found.isDirectory()) {
    for (const inner of readdirSync(path).sort()) yield* filesAt(join(path, inner), join(name, inner));
    return;
  }
  if (!found.isFile()) throw new Error(`${path} is not a regular file`);
  accessSync(path, constants.R_OK);
  yield packed(path, name.split(sep).join('/'));
}

const INTERPRETER = /^(?:node|deno|bun|python[\d.]*|ruby|perl|php|Rscript|julia|(?:ba|da|z)?sh)$/;

/** The file that a command runs, if it is here: `./backup.sh`, `node server.js`. An empty sandbox would not have it. */
export function scriptOf([program = '', first = '']: readonly string[]): string[] {
  const script = INTERPRETER.test(basename(program)) ? first : program.includes('/') ? program : '';
  const isBelow = script !== '' && !isAbsolute(script) && !script.split('/').includes('..');
  try {
    return isBelow && statSync(script).isFile() ? [script] : [];
  } catch {
    return [];
  }
}

/** The files at these paths, with those in directories. Throws MeteError INVALID_ARGUMENT. */
export function gatherFiles(paths: readonly string[]): PackedFile[] {
  const files = new Map<string, PackedFile>();
  for (const path of paths) {
    const refusal = (reason: string, hint: string): MeteError => invalid('--file', path, reason, hint);
    try {
      for (const file of filesAt(path, nameInSandbox(path))) {
        const isTaken = ['stdout', 'stderr', INPUT_FILE].includes(file.name.split('/')[0]!);
        if (isTaken || (files.get(file.name) ?? file).path !== file.path) {
          throw refusal(`the sandbox has another file called ${file.name}`, 'rename it');
        }
        files.set(file.name, file);
        if (files.size > MAX_FILES) throw refusal(`there are more than ${MAX_FILES} files`, 'send an archive');
      }
    } catch (error) {
      throw error instanceof MeteError ? error : refusal((error as Error).message, 'give a file or a directory');
    }
  }
  return [...files.values()];
}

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

/** Larger files cannot fit into the description of a job, even compressed. */
export const MAX_EMBEDDED_BYTES = 16 * MIB;
const SMALL_BYTES = 4096;

/** The files as parts of a job; null if they are far too large. The agent extracts only what is not executable. */
export function embedded(files: readonly PackedFile[], mayCompress = true): JobFile[] | null {
  if (files.reduce((sum, { bytes }) => sum + bytes, 0) > MAX_EMBEDDED_BYTES) return null;
  const names = new Set(files.map(({ name }) => name));
  return files.map(({ name, path, isExecutable = false }) => {
    const bytes = readFileSync(path);
    if (mayCompress && bytes.length > SMALL_BYTES && !isExecutable && !names.has(`${name}.gz`)) {
      return { name: `${name}.gz`, base64: gzipSync(bytes).toString('base64'), extract: true };
    }
    const content = isUtf8(bytes) ? { text: bytes.toString() } : { base64: bytes.toString('base64') };
    return { name, ...content, ...(isExecutable ? { executable: true } : {}) };
  });
}

/** The files at a path of a job file, which is in `directory`. Throws Error. */
export function embedLocal({ path, name, executable, extract = false }: LocalFile, directory: string): JobFile[] {
  if (path === '') throw new Error('it is empty');
  const found: PackedFile[] = [];
  for (const file of filesAt(resolve(directory, path), name ?? nameInSandbox(path, directory))) {
    found.push(executable === undefined ? file : { ...file, isExecutable: executable });
    if (found.length > MAX_FILES) throw new Error(`it has more than ${MAX_FILES} files`);
  }
  const files = embedded(extract ? found.map((file) => ({ ...file, isExecutable: false })) : found, !extract);
  if (files === null) throw new Error('it is far larger than a job may be');
  return extract ? files.map((file) => ({ ...file, extract })) : files;
}

/** Programs often start mete with a pipe to which they never write. */
const SILENCE_MS = 1_000;

export interface InputOptions {
  /** `--stdin` */
  readonly given: string | undefined;
  /** Whether to wait for the first data of a shell's pipe. */
  readonly waits: boolean;
  readonly maxBytes: number;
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
    await pipeline(
      async function* () {
        let bytes = 0;
        for (let next = await first; next.done !== true && bytes <= maxBytes; next = await chunks.next()) {
          bytes += next.value.length;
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
