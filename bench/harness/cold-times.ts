/** Times from the first runs in a process, in which V8 compiles the code. TypeScript then seems many times too slow. */
import { isOlder, parseVersion } from '../../src/master/core/agents/version.js';
import { hasPhases, type Problem } from './problem.js';

/** V8 has compiled the code of a case after so many runs, and early in a step of this length. */
const WARM_RUNS = 3;
const WARM_STEP_MS = 1000;

/** The first version whose records mark cold times. */
const MARKED_SINCE = [0, 7, 0];

export const COLD_NOTE = 'The times are cold';
export const WARM_UP_FLAG = '--warm-ups 6';

/** Whether the median that tables show is cold. */
export function isColdTime(problem: Problem, medianMs: number, warmUps: number, repeats: number): boolean {
  // The median is in the middle of the repetitions, or of their later half.
  const earlierRuns = warmUps + Math.floor(repeats * (hasPhases(problem) ? 0.75 : 0.5));
  return earlierRuns < WARM_RUNS && medianMs < WARM_STEP_MS;
}

/** Whether the records of a version of mete say which times are cold. */
export function marksColdTimes(version: string): boolean {
  return !isOlder(parseVersion(version) ?? MARKED_SINCE, MARKED_SINCE);
}
