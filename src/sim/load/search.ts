/**
 * Finds the highest rate that holds within a limit. Short runs bracket and bisect it. One long run confirms it; if that
 * fails, the rate is lowered.
 */
import type { Objective } from './objective.js';
import type { Measured, Search, Trial } from './result.js';
import { hasFailed, hasPassed as isPass, USUAL_LIMIT } from './verdict.js';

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

/** A run without enough data is repeated once, this many times as long. */
const STRETCH = 3;

/** `shortRunsLeft`: how many short runs follow at least, if the bisection goes as usual. */
type RunAt<R> = (rate: number, isLong: boolean, stretch: number, shortRunsLeft: number) => Promise<R>;

/** Three significant digits. */
function rounded(rate: number): number {
  return Number(rate.toPrecision(3));
}

/** The runs that bisect a range, after the next one. An open range first needs a run that closes it to a factor of two. */
function shortRunsAfter(low: number, high: number): number {
  const isOpenRange = low === 0 || high === Infinity;
  const bisections = Math.ceil(Math.log2(Math.log(isOpenRange ? 2 : high / low) / Math.log(PRECISION)));
  return Math.max(0, isOpenRange ? bisections : bisections - 1);
}

function isBroken({ isCut, failure, problems }: Measured): boolean {
  return isCut || failure !== undefined || problems.length > 0;
}

/** A run that has reached the limit has failed, however few tasks it had. */
function isOpen({ verdict }: Pick<Trial, 'verdict'>): boolean {
  return verdict?.outcome === 'inconclusive' && !hasFailed(verdict);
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
  // The highest rate that has passed or was too low to be judged, and the lowest that has failed.
  let low = 0;
  let high = Infinity;

  const search = (): Search => {
    const confirmed = trials.find(({ isLong, hasPassed }) => isLong && hasPassed);
    return { limit: limit.text, trials, rate: confirmed?.verdict?.rate ?? confirmed?.rate ?? null };
  };
  const runOnce = async (rate: number, isLong: boolean, stretch: number): Promise<Trial> => {
    last = await runAt(rate, isLong, stretch, isLong ? 0 : shortRunsAfter(low, high));
    const { steady: figures, verdict } = last;
    const hasPassed = verdict !== undefined && isPass(verdict) && !isBroken(last);
    const trial = {
      rate,
      figures,
      ...(verdict === undefined ? {} : { verdict }),
      isLong,
      hasPassed,
      ...(stretch > 1 ? { isRepeat: true } : {}),
    };
    trials.push(trial);
    onTrial(trial, last, search());
    return trial;
  };
  // Another run would have no samples of the limit either.
  const isHopeless = (): boolean => isBroken(last) || last.verdict?.lacks === 'samples';
  const run = async (rate: number, isLong: boolean): Promise<Trial> => {
    const trial = await runOnce(rate, isLong, 1);
    return isOpen(trial) && !isHopeless() ? runOnce(rate, isLong, STRETCH) : trial;
  };

  for (let rate = firstRate; rate >= MIN_RATE && rate <= MAX_RATE && rate > low && rate < high;) {
    const trial = await run(rate, false);
    if (isHopeless()) return { last, search: search() };

    if (trial.hasPassed || isOpen(trial)) low = rate;
    else high = rate;
    if (high <= low * PRECISION) break;
    rate = rounded(high === Infinity ? 2 * low : low === 0 ? high / 2 : Math.sqrt(low * high));
  }

  for (let i = 0; i < MAX_LONG_RUNS && low >= MIN_RATE; i++, low = rounded(low * LOWERING)) {
    const trial = await run(low, true);
    if (trial.hasPassed || isBroken(last) || isOpen(trial)) break;
  }
  return { last, search: search() };
}
