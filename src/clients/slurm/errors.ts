/** Errors of the Slurm commands. Unlike mete's own commands they exit with 1, or for bad options as in Slurm. */
import { printValue } from '../../base/errors.js';

export class SlurmError extends Error {
  /** `isUsage`: the options cannot be parsed, for which sbatch and srun exit with 255. */
  constructor(
    message: string,
    readonly isUsage = false,
  ) {
    super(message);
  }
}

/** A value that cannot be parsed. */
export function malformed(flag: string, value: string, hint: string): SlurmError {
  return new SlurmError(`invalid ${flag} ${printValue(value)}; ${hint}`, true);
}

/** A request that is understood, but cannot be met. */
export function refused(flag: string, value: string, reason: string): SlurmError {
  return new SlurmError(`${flag} ${printValue(value)}: ${reason}`);
}

/** Clients search for this text. */
export const UNKNOWN_JOB = 'Invalid job id specified';
