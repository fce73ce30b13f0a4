/**
 * Runs property tests on random sequences of calls, limits their number and time, and prints failures.
 *
 * METE_PROPERTY_RUNS is the number of sequences for the largest property (others in proportion), METE_PROPERTY_SEED the
 * seed. By default all properties together take well below a minute.
 */
import fc from '../../property.js';
import { anyOptions, type PlainOptions } from './options.js';
import { type Step, steps } from './steps.js';

export const DEFAULT_RUNS = 250;
const RUNS = Number(process.env['METE_PROPERTY_RUNS'] ?? DEFAULT_RUNS);
export const SEED = Number(process.env['METE_PROPERTY_SEED'] ?? 1);

/**
 * The time limit of one property in milliseconds, including shrinking. It does not apply to an explicit number of runs.
 */
const LIMIT_MS = 300_000;

export interface Size {
  /** The number of sequences relative to the largest property. */
  readonly part: number;
  /** The maximum number of steps. */
  readonly most: number;
}

/** Checks a property; a failure is shrunk and printed with its seed. Returns the number of sequences. */
export async function checkPlays(
  { part, most }: Size,
  property: (options: PlainOptions, list: Step[]) => void,
): Promise<number> {
  let plays = 0;
  const counted = (options: PlainOptions, list: Step[]): void => {
    plays++;
    property(options, list);
  };
  await fc.assert(fc.property(anyOptions, steps(20, most), counted), {
    numRuns: Math.ceil(RUNS * part),
    seed: SEED,
    plugins: RUNS > DEFAULT_RUNS ? [] : [fc.interruptAfterTimeLimit(LIMIT_MS)],
  });
  return plays;
}
