/** Compares the figures of two versions that were measured alternately. */
import { markdownTable } from '../harness/markdown.js';
import { duration } from '../harness/numbers.js';
import { summarize } from '../harness/statistics.js';

/** Milliseconds by the name of a figure. */
export type Figures = ReadonlyMap<string, number>;

/** A figure is a regression if its median is this much higher, and its best round is slower than the other's worst. */
const TOLERANCE = 1.15;

export interface Comparison {
  readonly name: string;
  readonly ownMs: number;
  /** Null if the other version does not have the figure. */
  readonly otherMs: number | null;
  readonly isRegression: boolean;
}

function samplesOf(rounds: readonly Figures[], name: string): number[] {
  return rounds.flatMap((figures) => figures.get(name) ?? []);
}

export function compareRounds(own: readonly Figures[], other: readonly Figures[]): Comparison[] {
  const names = new Set(own.flatMap((figures) => [...figures.keys()]));
  return [...names].map((name) => {
    const [ours, theirs] = [samplesOf(own, name), samplesOf(other, name)];
    const ownMs = summarize(ours).median;
    const otherMs = theirs.length === 0 ? null : summarize(theirs).median;
    const isRegression = otherMs !== null && ownMs > TOLERANCE * otherMs && Math.min(...ours) > Math.max(...theirs);
    return { name, ownMs, otherMs, isRegression };
  });
}

function timeText(ms: number): string {
  return duration(ms, ms < 0.001 ? 'ns' : ms < 1 ? 'us' : 'ms');
}

/** A table in Markdown. */
export function comparisonTable(comparisons: readonly Comparison[], otherName: string): string {
  const rows = comparisons.map(({ name, ownMs, otherMs, isRegression }) => {
    const speed = otherMs === null ? '–' : `${(otherMs / ownMs).toFixed(2)}${isRegression ? ' REGRESSION' : ''}`;
    return [name, timeText(ownMs), otherMs === null ? '–' : timeText(otherMs), speed];
  });
  return markdownTable(['median', 'this checkout', otherName, `speed ÷ ${otherName}`], rows);
}
