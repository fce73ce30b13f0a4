/** The result files of benchmarks, load tests and simulations. The name `-` means standard output. */
import { Console } from 'node:console';
import { invalid } from '../../base/errors.js';
import { checkOutputs, writeOutput } from '../../platform/storage/output-file.js';
import type { CommandContext } from './context.js';
import { terminalOf } from './result-text.js';

export const STANDARD_OUTPUT = '-';

const FORMATS = ['json', 'csv', 'html', 'svg'] as const;

/** Paths by the names of their flags. */
export type ResultFiles = { readonly [Format in (typeof FORMATS)[number]]?: string | null | undefined };

/** As `checkOutputs`. Throws MeteError. */
export function checkResultFiles(files: ResultFiles, inputs?: Iterable<string>): void {
  const [first, second] = FORMATS.filter((format) => files[format] === STANDARD_OUTPUT);
  if (second !== undefined) {
    throw invalid(`--${second}`, STANDARD_OUTPUT, `--${first} also writes to standard output`, 'give a file');
  }

  const others = FORMATS.filter((format) => format !== first);
  checkOutputs(Object.fromEntries(others.map((format) => [`--${format}`, files[format] ?? undefined])), inputs);
}

export function usesStandardOutput(files: ResultFiles): boolean {
  return FORMATS.some((format) => files[format] === STANDARD_OUTPUT);
}

/** If a result takes standard output, the tables for people go to standard error. */
export function contextBeside(files: ResultFiles, context: CommandContext): CommandContext {
  if (!usesStandardOutput(files)) return context;
  return { ...context, out: (text) => context.writeErr(`${text}\n`), terminal: terminalOf(process.stderr) };
}

/** Keeps what a user's sorter logs out of a result on standard output. Call it before the sorter is loaded. */
export function divertConsole(files: ResultFiles): void {
  if (usesStandardOutput(files)) globalThis.console = new Console(process.stderr);
}

/** Throws MeteError. */
export function writeResult(
  flag: string,
  path: string,
  pieces: Iterable<string | Uint8Array>,
  standardOutput: Pick<CommandContext, 'write'>,
): void {
  if (path !== STANDARD_OUTPUT) return writeOutput(flag, path, pieces);

  for (const piece of pieces) standardOutput.write(piece);
}

/** For `writeResult` while a run goes on: a file can be replaced later, but standard output cannot. */
export const ONLY_FILES: Pick<CommandContext, 'write'> = { write: () => undefined };
