/** Distributions of job arrivals: the time between two jobs as a multiple of the mean. */
import type { Random } from '../../../base/random.js';

/** Standard deviation of gaps relative to their mean: Facebook's Hadoop cluster, 2009, in the samples of SWIM. */
const BURSTY_DEVIATION = 1.7;

export const ARRIVALS = {
  even: () => 1,
  poisson: (random) => -Math.log(1 - random.unit()),
  /** Log-normal distribution: bursts of jobs, and long pauses. */
  bursty(random) {
    const variance = Math.log(1 + BURSTY_DEVIATION ** 2);
    return Math.exp(random.normal() * Math.sqrt(variance) - variance / 2);
  },
} as const satisfies Readonly<Record<string, (random: Random) => number>>;

export type Arrivals = keyof typeof ARRIVALS;
