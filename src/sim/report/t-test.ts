/**
 * Yuen's t-test on trimmed means, so that a run which the machine has disturbed decides nothing. As in Welch's test,
 * each side has a noise of its own.
 */

/** How many of so many samples are set aside at each end. */
export function trimmedCount(count: number): number {
  return Math.floor(count / 5);
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

interface Trimmed {
  readonly mean: number;
  readonly count: number;
  /** The sum of squared deviations, after each outer sample was replaced by the nearest inner one. */
  readonly squares: number;
}

function trim(samples: readonly number[]): Trimmed {
  const outer = trimmedCount(samples.length);
  const inner = [...samples].sort((a, b) => a - b).slice(outer, samples.length - outer);

  const winsorized = samples.map((sample) => Math.min(Math.max(sample, inner[0]!), inner.at(-1)!));
  const center = sum(winsorized) / samples.length;
  const squares = sum(winsorized.map((sample) => (sample - center) ** 2));
  return { mean: sum(inner) / inner.length, count: inner.length, squares };
}

/** P(T ≤ t) for whole degrees of freedom. With t = √degrees × tan(angle), the density is a power of the cosine. */
export function studentCdf(t: number, degrees: number): number {
  const angle = Math.atan(t / Math.sqrt(degrees));
  const isOdd = degrees % 2 === 1;

  // The integrals of that power from 0 to the angle and to a right angle, by the reduction formula.
  let part = isOdd ? angle : Math.sin(angle);
  let half = isOdd ? Math.PI / 2 : 1;
  for (let power = isOdd ? 2 : 3; power < degrees; power += 2) {
    part = (Math.cos(angle) ** (power - 1) * Math.sin(angle) + (power - 1) * part) / power;
    half *= (power - 1) / power;
  }
  return (1 + part / half) / 2;
}

/** The inverse of `studentCdf` from 0.5 on, by bisection of that angle. */
function studentQuantile(share: number, degrees: number): number {
  const tOf = (angle: number): number => Math.sqrt(degrees) * Math.tan(angle);

  let angle = 0;
  for (let step = Math.PI / 4; step > 1e-9; step /= 2) {
    if (studentCdf(tOf(angle + step), degrees) < share) angle += step;
  }
  return tOf(angle);
}

export interface Difference {
  readonly mean: number;
  /** The confidence that the true difference is above a bound. It is 0.5 if a side has one sample, and so an unknown noise. */
  readonly confidenceAbove: (bound: number) => number;
  /** How far the true difference may be from the mean on one side, with a confidence. Infinite if the noise is unknown. */
  readonly margin: (confidence: number) => number;
}

/** `after` minus `before`. Both need a sample. */
export function differenceOf(before: readonly number[], after: readonly number[]): Difference {
  const a = trim(before);
  const b = trim(after);
  const mean = b.mean - a.mean;

  const fewest = Math.min(a.count, b.count);
  if (fewest === 1) return { mean, confidenceAbove: () => 0.5, margin: () => Infinity };

  const ofA = a.squares / (a.count * (a.count - 1));
  const ofB = b.squares / (b.count * (b.count - 1));
  const error = Math.sqrt(ofA + ofB);
  if (error === 0) return { mean, confidenceAbove: (bound) => (1 + Math.sign(mean - bound)) / 2, margin: () => 0 };

  // Welch's degrees of freedom are too many if the smaller side seems quiet by chance, so unequal sides get the least.
  const gain = a.count === b.count ? (ofA + ofB) ** 2 / (ofA ** 2 + ofB ** 2) : 1;
  const degrees = Math.round(gain * (fewest - 1));
  return {
    mean,
    confidenceAbove: (bound) => studentCdf((mean - bound) / error, degrees),
    margin: (confidence) => error * studentQuantile(confidence, degrees),
  };
}
