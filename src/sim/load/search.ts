/**
 * Finds the highest rate that holds within a limit. Short runs bracket and bisect it. One long run confirms it; if that
 * fails, the rate is lowered.
 */
import type { Objective } from './objective.js';
import type { Measured, Search, Trial } from './result.js';
import { hasPassed as isPass, USUAL_LIMIT } from './verdict.js';

/** The condition that fails a run, unless the user sets another. */
export const DEFAULT_LIMIT = `${USUAL_LIMIT.figure} >= ${USUAL_LIMIT.bound}`;

/** Bisection ends when the failed rate is at most this many times the passed one. */
const PRECISION = 1.05;

/** Each failed long run multiplies the rate by this. */
const LOWERING = 0.9;
const MAX_LONG_RUNS = 10;

/** Tasks per second. */
const MIN_RATE = 1;
const MAX_RATE = 10_000_000;

type RunAt<R> = (rate: number, isLong: boolean) => Promise<R>;

/** Three significant digits. */
function rounded(rate: number): number {
  return Number(rate.toPrecision(3));
}

function isBroken({ isCut, failure, problems }: Measured): boolean {
  return isCut || failure !== undefined || problems.length > 0;
}

/** Resolves to the last run and the search. A run that is interrupted, fails or loses tasks ends the search. */
export async function searchRate<R extends Measured>(
  firstRate: number,
  limit: Objective,
  runAt: RunAt<R>,
  onTrial: (trial: Trial, last: R, search: Search) => void,
): Promise<{ readonly last: R; readonly search: Search }> {
  const trials: Trial[] = [];
  let last!: R;
  const search = (): Search => {
    const confirmed = trials.find(({ isLong, hasPassed }) => isLong && hasPassed);
    return { limit: limit.text, trials, rate: confirmed?.verdict?.rate ?? confirmed?.rate ?? null };
  };
  const run = async (rate: number, isLong: boolean): Promise<Trial> => {
    last = await runAt(rate, isLong);
    const { steady: figures, verdict } = last;
    const hasPassed = verdict !== undefined && isPass(verdict) && !isBroken(last);
    const trial = { rate, figures, ...(verdict === undefined ? {} : { verdict }), isLong, hasPassed };
    trials.push(trial);
    onTrial(trial, last, search());
    return trial;
  };

  // The highest rate that has passed or was too low to be judged, and the lowest that has failed.
  let low = 0;
  let high = Infinity;
  for (let rate = firstRate; rate >= MIN_RATE && rate <= MAX_RATE && rate > low && rate < high;) {
    const { hasPassed, verdict } = await run(rate, false);
    // Another rate would have no samples of the limit either.
    if (isBroken(last) || verdict?.lacks === 'samples') return { last, search: search() };

    if (hasPassed || verdict?.outcome === 'inconclusive') low = rate;
    else high = rate;
    if (high <= low * PRECISION) break;
    rate = rounded(high === Infinity ? 2 * low : low === 0 ? high / 2 : Math.sqrt(low * high));
  }

  for (let i = 0; i < MAX_LONG_RUNS && low >= MIN_RATE; i++, low = rounded(low * LOWERING)) {
    const { hasPassed, verdict } = await run(low, true);
    if (hasPassed || isBroken(last) || verdict?.outcome === 'inconclusive') break;
  }
  return { last, search: search() };
}
