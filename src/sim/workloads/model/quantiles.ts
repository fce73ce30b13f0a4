/**
 * Distributions defined by published quantiles. Between two quantiles the logarithm of the value is interpolated, which
 * matches the published table without assuming a formula.
 */

/** `[share of smaller values, value]`, ascending from share 0 to share 1; values are positive. */
export type Quantiles = readonly (readonly [share: number, value: number])[];

/** The value of a quantile (0 to 1). */
export function valueAt(quantiles: Quantiles, share: number): number {
  let at = 1;
  while (at < quantiles.length - 1 && quantiles[at]![0] < share) at++;
  const [lowShare, low] = quantiles[at - 1]!;
  const [highShare, high] = quantiles[at]!;
  return low * (high / low) ** ((share - lowShare) / (highShare - lowShare));
}

/** The mean, if larger values count as `most`. */
export function meanOf(quantiles: Quantiles, most = Infinity): number {
  let sum = 0;
  for (let at = 1; at < quantiles.length; at++) {
    const [lowShare, low] = quantiles[at - 1]!;
    const [highShare, high] = quantiles[at]!;
    sum += (highShare - lowShare) * meanBetween(low, high, most);
  }
  return sum;
}

function meanBetween(low: number, high: number, most: number): number {
  if (high === low || low >= most) return Math.min(low, most);
  const top = Math.min(high, most);
  return (top - low + top * Math.log(high / top)) / Math.log(high / low);
}
