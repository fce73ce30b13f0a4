/** The answer and the chart of a run in which the user has varied sizes or sorters. */
import { capitalized } from '../../src/base/capitalized.js';
import type { BarChart } from '../../src/sim/report/report.js';
import { casesChart } from './charts.js';
import { COLD_NOTE, WARM_UP_FLAG } from './cold-times.js';
import { amountText } from './numbers.js';
import { type ContenderName, type Size, sizeText } from './problem.js';
import type { BenchRecord } from './record.js';
import {
  boundsNote,
  type CaseFigures,
  estimateOf,
  isColdIn,
  labelOf,
  mainSizeOf,
  settingText,
  subjectOf,
} from './rows.js';
import { gainOf, gainText } from './spread.js';

/** Cases that differ only in the parameters `varied`. */
export interface Sweep {
  readonly cases: readonly CaseFigures[];
  readonly varied: readonly string[];
  /** It has the first main step in all cases. */
  readonly contender: ContenderName;
  readonly isCold: boolean;
}

function sizeOf({ runs }: CaseFigures): Size {
  return runs[0]!.size;
}

function partOf(size: Size, isKept: (name: string) => boolean): Size {
  return Object.fromEntries(Object.entries(size).filter(([name]) => isKept(name)));
}

/** The cases of a problem have names of their own; those of `--size` and of a described cluster do not. */
function isChosen({ problem, runs }: CaseFigures, { cluster, scale }: BenchRecord): boolean {
  return cluster !== undefined || problem.scales[scale].every(({ name }) => name !== runs[0]!.case);
}

/** If both words, such as sorters, and numbers were varied, the words are compared at the last numbers. */
export function sweepOf(all: readonly CaseFigures[], record: BenchRecord): Sweep | null {
  const last = all.at(-1);
  if (last === undefined || !all.every((one) => one.problem === last.problem && isChosen(one, record))) return null;

  const isAsLast = (one: CaseFigures, name: string): boolean => sizeOf(one)[name] === sizeOf(last)[name];
  const differing = Object.keys(sizeOf(last)).filter((name) => !all.every((one) => isAsLast(one, name)));
  const words = differing.filter((name) => typeof sizeOf(last)[name] === 'string');
  const varied = words.length > 0 ? words : differing;
  const cases = all.filter((one) => differing.every((name) => varied.includes(name) || isAsLast(one, name)));

  const step = last.mainRows[0]!.name;
  const common = last.runs.find(({ contender }) =>
    cases.every(({ runs }) => runs.some((run) => run.contender === contender && estimateOf(run, step) !== null)),
  );
  if (varied.length === 0 || cases.length < 2 || common === undefined) return null;

  const isCold = cases.some(({ runs }) => runs.some((run) => isColdIn(run, step)));
  return { cases, varied, contender: common.contender, isCold };
}

function labelIn({ varied }: Sweep, figures: CaseFigures): string {
  return sizeText(partOf(mainSizeOf(figures), (name) => varied.includes(name)));
}

/** Where all cases ran. */
function commonSetting({ cases, varied }: Sweep): string {
  const common = partOf(mainSizeOf(cases[0]!), (name) => !varied.includes(name));
  return settingText(cases[0]!.problem, common);
}

/** The time of each case, and how it compares with the first. Of a sweep of numbers, the first and the last case. */
export function sweepAnswer(sweep: Sweep): string {
  const { cases, varied, contender, isCold } = sweep;
  const first = cases[0]!;
  const last = cases.at(-1)!;
  const row = last.mainRows[0]!;

  const named = typeof sizeOf(last)[varied[0]!] === 'number' ? [first, last] : cases;
  const runs = named.map((one) => one.runs.find((run) => run.contender === contender)!);
  const times = runs.map((run) => estimateOf(run, row.name)!);
  const clauses = times.map((time, at) => {
    const gain = at === 0 || isCold ? '' : ` (${gainText(gainOf(time, times[0]!))})`;
    return `${amountText(time.median, row.metric.unit)} with ${labelIn(sweep, named[at]!)}${gain}`;
  });

  const who = Object.keys(first.problem.contenders).length > 1 ? `with ${labelOf({ contender })}` : '';
  const where = `${who} ${commonSetting(sweep)}`.trim();
  const list = `${clauses.slice(0, -1).join(', ')}, and ${clauses.at(-1)}`;
  const cold = isCold ? ` ${COLD_NOTE}, so add ${WARM_UP_FLAG} for factors.` : '';
  return `${capitalized(`${where}${where === '' ? '' : ', '}${subjectOf(last, row)} takes ${list}`)}.${cold}${boundsNote(runs, row.name)}`;
}

export function sweepChart(sweep: Sweep): BarChart {
  const cases = sweep.cases.map((figures) => ({ label: labelIn(sweep, figures), figures }));
  return casesChart(`${sweep.isCold ? 'Cold times' : 'Time taken'} ${commonSetting(sweep)}`, cases);
}
