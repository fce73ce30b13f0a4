/** The results of runs, and their summary as points of curves and as a table. */
import { valueText } from '../../src/charts/units.js';
import { isHindered, isLimited, type Verdict } from '../../src/sim/load/verdict.js';
import type { TextTable } from '../harness/markdown.js';
import { type Estimate, estimate } from '../harness/spread.js';
import { type Contender, CONTENDERS, type Path } from './paths.js';

/** What a slice of load has shown. */
export interface Observed {
  /** The requested rate; 0 with a fixed number of tasks in flight. */
  readonly rate: number;
  readonly verdict: Verdict;
  readonly achievedRate: number;
  /** Absent without samples. */
  readonly p50Ms: number | undefined;
  readonly p99Ms: number | undefined;
  /** CPU time of the servers for a task or job. */
  readonly cpuMs: number | undefined;
  /** The evidence for the verdict; absent in results of 0.3.0. */
  readonly figures?: Readonly<Record<string, number>>;
}

export interface CurveRun extends Observed {
  readonly path: string;
  readonly contender: Contender;
}

/** The part of the file of `--json` from which charts and tables are made. */
export interface CurveRecord {
  readonly paths: readonly Path[];
  readonly runs: readonly CurveRun[];
}

/** The runs at one rate: their median, with the lowest and the highest. */
export interface CurvePoint {
  readonly rate: number;
  readonly p50: Estimate;
  readonly p99: Estimate;
  /** In every run. */
  readonly isHeld: boolean;
  readonly isHeldOnce: boolean;
  /** In any run. */
  readonly isOverloaded: boolean;
  /** A run has failed at this rate because of the load generator or the machine. */
  readonly isHindered: boolean;
}

export function curveOf(runs: readonly CurveRun[], path: Path, contender: Contender): CurvePoint[] {
  const all = runs.filter((run) => run.path === path.name && run.contender === contender);
  return path.rates.flatMap((rate) => {
    const own = all.filter((run) => run.rate === rate);
    const sampled = own.filter(({ p99Ms }) => p99Ms !== undefined);
    if (sampled.length === 0) return [];

    // A run that fails at a lower rate does not get to this one.
    const isOverloaded = all.some((run) => run.rate <= rate && isLimited(run.verdict));
    return {
      rate,
      p50: estimate(sampled.map(({ p50Ms }) => [p50Ms!])),
      p99: estimate(sampled.map(({ p99Ms }) => [p99Ms!])),
      isHeld: !isOverloaded && own.every(({ verdict }) => verdict.outcome === 'held'),
      isHeldOnce: own.some(({ verdict }) => verdict.outcome === 'held'),
      isOverloaded,
      isHindered: own.some(({ verdict }) => isHindered(verdict)),
    };
  });
}

export function contendersIn(runs: readonly CurveRun[]): Contender[] {
  return (Object.keys(CONTENDERS) as Contender[]).filter((name) => runs.some(({ contender }) => contender === name));
}

function cellOf(curve: readonly CurvePoint[], { rates }: Path): string {
  if (curve.length === 0) return '';

  const held = curve.findLast(({ isHeld }) => isHeld);
  if (held === undefined) return 'none';

  const best = curve.findLast(({ isHeldOnce }) => isHeldOnce)!;
  const rateText = ({ rate }: CurvePoint): string => {
    const isLowerBound = rate === rates.at(-1) || curve.find((next) => next.rate > rate)?.isHindered === true;
    return `${isLowerBound ? '≥ ' : ''}${valueText(rate, '')}/s`;
  };
  const cell = `${rateText(held)}, ${valueText(held.p99.median, 'ms')}`;
  return best === held ? cell : `${cell} (best run: ${rateText(best)})`;
}

/** The highest rate that every run has held, with its median p99, and that of the best run. */
export function summaryTable(runs: readonly CurveRun[], paths: readonly Path[]): TextTable {
  const contenders = contendersIn(runs);
  return {
    head: ['highest rate held, p99', ...contenders.map((name) => CONTENDERS[name].title)],
    rows: paths.map((path) => [path.title, ...contenders.map((name) => cellOf(curveOf(runs, path, name), path))]),
  };
}

/** What the first contender has held on the first path. */
export function summaryAnswer(runs: readonly CurveRun[], paths: readonly Path[]): string {
  const { path: name, contender } = runs[0]!;
  const path = paths.find((one) => one.name === name)!;
  const held = curveOf(runs, path, contender).findLast(({ isHeld }) => isHeld);

  const subject = `${path.title}: ${CONTENDERS[contender].title} held`;
  if (held === undefined) return `${subject} no rate in every run.`;
  return `${subject} ${valueText(held.rate, '')} ${path.work} a second on ${valueText(path.agents, '')} agents in every run, with a p99 of ${valueText(held.p99.median, 'ms')}.`;
}
