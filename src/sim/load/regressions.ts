/** What `mete load compare --threshold` judges: equal workloads, held rates, and the main figures of each run. */
import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { estimate } from '../report/estimate.js';
import type { Change, Comparison, Side } from '../report/regression.js';
import type { WhichSide } from '../report/shift.js';
import { trimmedCount } from '../report/t-test.js';
import { faultOf } from './answer.js';
import { comparedRows } from './comparison.js';
import { effectiveParameters } from './effective-parameters.js';
import { FIGURE_NAMES, type FigureRow } from './figures.js';
import { heldRate } from './ramp.js';
import type { LoadResult } from './result.js';
import { hasSteadyRate } from './scenarios.js';
import { isHindered, isLimited, OUTCOME_TEXTS } from './verdict.js';

type Tests = Side<LoadResult>;

/** Of the figures of each second. The others repeat these, describe the generator, or are single extremes. */
const STEADY_FIGURES = ['endsPerSecond', 'masterTaskMs', 'taskLatencyMs.p50', 'taskLatencyMs.p99'];

/** The flags that say how a trace is written. */
const NOTATION = ['format', 'dates', 'decimal'];

/** The machine was busier if other programs used this share of its CPUs more. */
const BUSIER_SHARE = 0.25;

/** Tests that differ in these have done different work. Settings of the master may differ. */
function workOf({
  setup,
  api,
  awaitsResponses = false,
  search,
  objective,
  counts,
}: LoadResult): Record<string, unknown> {
  const { scenario, trace, parameters } = setup;
  const until = search?.limit ?? objective?.text;
  const work = { scenario, ...parameters, masterFlag: undefined, api, awaitsResponses, until };

  // A search chooses these for each of its runs.
  if (search !== undefined) return { ...work, rate: undefined, durationMs: undefined };
  if (trace === undefined) return work;

  // Two checkouts have the same trace in different directories.
  const files = trace.files.map((file) => basename(file));
  return { ...work, ...trace, files, tasks: parameters.durationMs === 0 ? counts.submitted : undefined };
}

function differentKeys(a: Record<string, unknown>, b: Record<string, unknown>): string[] {
  return Object.keys({ ...a, ...b }).filter((name) => !isDeepStrictEqual(a[name], b[name]));
}

/** A flag that is given with its default or detected value makes no difference. */
function otherSettings(a: LoadResult, b: LoadResult): string[] {
  const withDefaults = (result: LoadResult): Record<string, unknown> => ({
    ...workOf(result),
    ...effectiveParameters(result.setup),
  });
  const effective = differentKeys(withDefaults(a), withDefaults(b));
  const names = differentKeys(workOf(a), workOf(b)).filter((name) => effective.includes(name));

  if (a.traceDigest === undefined || b.traceDigest === undefined) return names;
  if (a.traceDigest === b.traceDigest) return names.filter((name) => !NOTATION.includes(name));
  return names.length > 0 ? names : ['the tasks of the trace'];
}

/** The runs of a side may have several seeds, if each side has the same ones. */
export function otherWork(sides: readonly Tests[]): string[] {
  const baseline = sides[0]!;
  const first = baseline.runs[0]!;
  const seedsOf = ({ runs }: Tests): Set<number> => new Set(runs.map(({ result }) => result.setup.seed));

  const faults: string[] = [];
  for (const side of sides) {
    if (!isDeepStrictEqual(seedsOf(side), seedsOf(baseline)))
      faults.push(`${side.name} differs from ${baseline.name} in seed`);

    for (const { file, result } of side.runs) {
      const names = otherSettings(first.result, result);
      if (names.length > 0) faults.push(`${file} differs from ${first.file} in ${names.join(', ')}`);
    }
  }
  return faults;
}

function looksForRate({ search, objective }: LoadResult): boolean {
  return search !== undefined || objective !== undefined;
}

interface Miss {
  readonly text: string;
  /** False if the load generator, the machine or a lack of data is the cause. */
  readonly isCertain: boolean;
}

/** Null if the test has held its rate, or need not: tasks that are meant to queue must only do as in the baseline. */
function missOf(file: string, result: LoadResult, hasBaselineHeld: boolean): Miss | null {
  if (looksForRate(result)) return heldRate(result) === null ? { text: `${file} held no rate`, isCertain: true } : null;

  const { verdict, setup } = result;
  if (verdict === undefined || verdict.outcome === 'held') return null;
  if (!hasBaselineHeld && !(isLimited(verdict) && hasSteadyRate(setup))) return null;

  const { outcome } = verdict;
  const text = `${file} did not hold its rate: ${OUTCOME_TEXTS[outcome]}`;
  return { text, isCertain: isLimited(verdict) && !isHindered(verdict) };
}

/** Misses in most runs are a fault. As with figures, the worst fifth of the runs decides nothing. */
function missedRates(baseline: Tests, { runs }: Tests): Pick<Comparison, 'faults' | 'doubts'> {
  const hasBaselineHeld = baseline.runs.every(({ result }) => result.verdict?.outcome === 'held');
  const misses = runs.flatMap(({ file, result }) => missOf(file, result, hasBaselineHeld) ?? []);
  const texts = misses.map(({ text }) => text);

  if (misses.filter(({ isCertain }) => isCertain).length > runs.length / 2) return { faults: texts, doubts: [] };
  return { faults: [], doubts: misses.length > trimmedCount(runs.length) ? texts : [] };
}

/** The share of the machine's CPUs that other programs used, in the median of the runs. */
function otherLoad({ runs }: Tests): number {
  const shares = runs.map(({ result: { steady, machine } }) => {
    const { machineUse = 0, masterCpus = 0, generatorCpus = 0 } = steady;
    return Math.max(0, machineUse - (masterCpus + generatorCpus) / machine.cpus);
  });
  return estimate([shares]).median;
}

export function busySideOf(baseline: Tests, side: Tests): WhichSide {
  const before = otherLoad(baseline);
  const after = otherLoad(side);
  if (Math.abs(after - before) >= BUSIER_SHARE) return after > before ? 'after' : 'before';
  return Math.min(before, after) >= BUSIER_SHARE ? 'both' : null;
}

export function isMainFigure({ name, unit, better }: FigureRow, baseline: LoadResult): boolean {
  // Memory per agent and per task depend on when the master has collected garbage.
  if (better === undefined || unit === 'bytes') return false;

  // Two searches end at different rates, so their other figures cannot be compared.
  return looksForRate(baseline) ? name === 'heldRate' : STEADY_FIGURES.includes(name) || !FIGURE_NAMES.has(name);
}

function compareWith(baseline: Tests, side: Tests): Comparison {
  const results = [...baseline.runs, ...side.runs].map(({ result }) => result);
  const wasBusier = busySideOf(baseline, side) === 'after';

  const changes: Change[] = [];
  const missing: string[] = [];
  for (const row of comparedRows(results)) {
    const { name, title, better, values } = row;
    const before = values.slice(0, baseline.runs.length).filter((value) => value !== null);
    const after = values.slice(baseline.runs.length).filter((value) => value !== null);
    if (better === undefined || before.length === 0 || !isMainFigure(row, results[0]!)) continue;

    if (after.length === 0) missing.push(`${side.name} has no ${name}`);
    else
      changes.push({
        name: `${side.name}: ${name}`,
        title: `${title} of ${side.name}`,
        better,
        before,
        after,
        wasBusier,
      });
  }

  const { faults, doubts } = missedRates(baseline, side);
  return { changes, faults: [...missing, ...faults], doubts };
}

export function compareWithFirst(sides: readonly Tests[]): Comparison {
  const runs = sides.flatMap((side) => side.runs);
  const failed = runs.flatMap(({ file, result }) => {
    const fault = faultOf(result);
    return fault === null ? [] : [`${file}: ${fault}`];
  });

  const different = otherWork(sides);
  const parts = different.length > 0 ? [] : sides.slice(1).map((side) => compareWith(sides[0]!, side));
  return {
    changes: parts.flatMap(({ changes }) => changes),
    faults: [...failed, ...different, ...parts.flatMap(({ faults }) => faults)],
    doubts: parts.flatMap(({ doubts }) => doubts),
  };
}
