/** The sentences with which a comparison of load tests begins. */
import { valueText } from '../../charts/units.js';
import { outlierSentences } from '../report/outliers.js';
import type { Side } from '../report/regression.js';
import { shiftAnswer } from '../report/shift-answer.js';
import { agentsText, faultOf } from './answer.js';
import { mainFigures, type MedianRow, medianRows, recoveryMsOf } from './comparison-report.js';
import { differences } from './comparison.js';
import { busySideOf, otherWork } from './regressions.js';
import type { LoadResult } from './result.js';
import { isLimited, OUTCOME_TEXTS } from './verdict.js';

type Tests = Side<LoadResult>;

/** A sentence names so many figures or settings; the tables have all. */
const MOST_NAMED = 5;

/** These have the address of the master and the load of the machine, which differ between any two tests. */
const INCIDENTAL_SETTINGS = ['master', 'machine'];

/** A search chooses these for each of its runs. */
const SEARCHED_SETTINGS = ['rate', 'duration'];

function namesText(names: readonly string[]): string {
  const more = names.length > MOST_NAMED ? [`${names.length - MOST_NAMED} more`] : [];
  return new Intl.ListFormat('en-GB').format([...names.slice(0, MOST_NAMED), ...more]);
}

function failures(sides: readonly Tests[]): string[] {
  return sides
    .filter(({ runs }) => runs.some(({ result }) => faultOf(result) !== null))
    .map(({ name }) => `A test of ${name} has failed or was interrupted.`);
}

/** Memory is no main figure, but a clear change in it must not hide behind equal ones. */
function memoryChange(sides: readonly Tests[], rows: readonly MedianRow[], side: number): string[] {
  const memory = rows.find(({ name }) => name === 'masterRssBytes');
  const kind = memory?.shifts[side]?.kind;
  if (memory === undefined || (kind !== 'better' && kind !== 'worse')) return [];

  const [before, after] = [0, side].map((at) => valueText(memory.values[at]!, memory.unit));
  return [`The master of ${sides[side]!.name} took ${after} of memory instead of ${before}.`];
}

function sideAnswer(sides: readonly Tests[], rows: readonly MedianRow[], side: number): string[] {
  const figures = mainFigures(sides, rows, side);
  const subject = namesText(figures.map(({ title }) => title));
  return [shiftAnswer(figures, sides[0]!.name, sides[side]!.name, subject), ...memoryChange(sides, rows, side)];
}

function outliers(sides: readonly Tests[], rows: readonly MedianRow[]): string[] {
  const main = rows.filter(({ isMain }) => isMain);
  return sides.flatMap(({ name }, side) =>
    outlierSentences(
      name,
      main.map(({ title, unit, runs }) => ({ title, runs: runs[side]!, format: (value) => valueText(value, unit) })),
    ),
  );
}

/** What the user has varied, and the size of the tests. */
function scope(sides: readonly Tests[]): string[] {
  const isSearch = sides[0]!.runs[0]!.result.search !== undefined;
  const incidental = [...INCIDENTAL_SETTINGS, ...(isSearch ? SEARCHED_SETTINGS : [])];
  const varied = differences(sides, true).flatMap(([setting, ...values]) => {
    if (incidental.includes(setting!) || new Set(values).size === 1) return [];

    const ofSides = values.map((value, at) => `${value === '–' ? 'the default' : value} in ${sides[at]!.name}`);
    return `${setting} (${ofSides.join(', ')})`;
  });
  const isOtherWork = otherWork(sides).length > 0;
  const sizes = new Set(sides.flatMap(({ runs }) => runs.map(({ result }) => agentsText(result))));

  const sentences = sizes.size === 1 ? [`The tests had ${[...sizes][0]}.`] : [];
  if (varied.length > 0)
    return [...sentences, `The ${isOtherWork ? 'workloads' : 'settings'} differ: ${namesText(varied)}.`];
  return isOtherWork ? [...sentences, 'The workloads differ.'] : sentences;
}

/** What the figures of a side alone would hide. */
function reservations({ name, runs }: Tests): string[] {
  const results = runs.map(({ result }) => result);
  const limits = results.flatMap(({ verdict }) => (verdict !== undefined && isLimited(verdict) ? verdict.outcome : []));
  const hasUnfinished = results.some(({ unfinishedTasks = 0 }) => unfinishedTasks > 0);
  return [
    ...(2 * limits.length > runs.length ? [`${name} was ${OUTCOME_TEXTS[limits[0]!]}.`] : []),
    ...(hasUnfinished ? [`Some tasks of ${name} did not end, so its latencies are lower bounds.`] : []),
  ];
}

export function comparisonAnswer(sides: readonly Tests[]): string {
  const [baseline, ...others] = sides;
  if (others.length === 0) return `There is nothing to compare ${baseline!.name} with; give a second result.`;

  const rows = medianRows(sides);
  const answers = others.flatMap((_, at) => sideAnswer(sides, rows, at + 1));
  return [
    ...failures(sides),
    ...answers,
    ...outliers(sides, rows),
    ...scope(sides),
    ...sides.flatMap(reservations),
  ].join(' ');
}

/** What the verdict of `--threshold` leaves out. */
export function gateReservations(sides: readonly Tests[]): string[] {
  const hasRecovery = sides.some(({ runs }) => runs.some(({ result }) => recoveryMsOf(result) !== null));
  const isBusy = sides.slice(1).some((side) => busySideOf(sides[0]!, side) === 'both');
  return [
    ...outliers(sides, medianRows(sides)),
    ...(hasRecovery ? ['The gate does not judge the time to recover.'] : []),
    ...(isBusy ? ['Other programs loaded the machine on both sides.'] : []),
  ];
}
