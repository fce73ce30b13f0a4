/** Exit codes, and how errors are printed. docs/start/command-line.md lists the codes. */
import { ERRORS, MeteError, stackText } from '../../base/errors.js';

/** Those of sysexits.h and of a shell. */
export const ExitCode = {
  OK: 0,
  FAILED: 1,
  USAGE: 64,
  DEFECT: 70,
  /** Output could not be written, or not read from the agent. */
  OUTPUT_LOST: 74,
  TRY_AGAIN: 75,
  CANCELLED: 130,
  /** The reader of the output has left; as after SIGPIPE. */
  BROKEN_PIPE: 141,
} as const;

/** A signal has cancelled the command. */
export class CancelledError extends Error {
  constructor() {
    super('cancelled');
  }
}

/** Prints an error in one line and returns the exit code. */
export function printError(error: unknown, print: (line: string) => void): number {
  if (error instanceof MeteError) {
    // A flag or an argument that was omitted has no value to show.
    print(`mete: ${error.message.replace(`: ${error.field} undefined: `, () => `: ${error.field}: `)}`);
    if (ERRORS[error.code].retry) return ExitCode.TRY_AGAIN;
    return ERRORS[error.code].httpStatus < 500 ? ExitCode.USAGE : ExitCode.DEFECT;
  }
  if (error instanceof CancelledError) {
    print('mete: cancelled');
    return ExitCode.CANCELLED;
  }
  print(`mete: ${stackText(error)}`);
  return ExitCode.DEFECT;
}
