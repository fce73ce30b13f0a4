/** What a benchmark has found, in a few sentences. They name the size, and no factor that noise or cold code could explain. */
import { capitalized } from '../../src/base/capitalized.js';
import { counted } from '../../src/base/counted.js';
import { boundText, shiftText } from '../../src/sim/report/shift.js';
import { COLD_NOTE, WARM_UP_FLAG } from './cold-times.js';
import { amountText, factorText } from './numbers.js';
import { ENGINES, type Scale, sizeText } from './problem.js';
import { type BenchRecord, isInterruption } from './record.js';
import {
  boundsNote,
  type CaseFigures,
  gainIn,
  labelOf,
  mainSizeOf,
  type Row,
  settingText,
  subjectOf,
  wasBusy,
} from './rows.js';
import { type Gain, isRough } from './spread.js';
import { sweepAnswer, sweepOf } from './sweep-answer.js';

function costOf({ cells, metric }: Row, contender: number): string {
  return amountText(cells[contender]!.median, metric.unit);
}

export function comparesEngines({ runs }: CaseFigures): boolean {
  return ENGINES.every((engine, at) => runs[at]?.contender === engine);
}

/** The harness has compared them; otherwise the case would have no figures. */
function agreementOf({ runs }: CaseFigures): string {
  if (runs.slice(0, 2).some(({ engine }) => engine === 'none')) return '';
  return (runs[0]!.counters?.grants ?? 0) > 0 ? ' Both made the same offers.' : ' Both gave the same results.';
}

function loneAnswer(figures: CaseFigures, setting: string): string {
  const { problem, runs, mainRows } = figures;
  const at = mainRows[0]!.cells.findIndex((cell) => cell !== null);
  const rows = mainRows.filter(({ cells }) => cells[at] !== null);
  const clauses = rows.map((row) => `${subjectOf(figures, row)} takes ${costOf(row, at)}`);

  const contender = Object.keys(problem.contenders).length > 1 ? `with ${labelOf(runs[at]!)} ` : '';
  const cold = rows.some(({ isCold }) => isCold) ? ` ${COLD_NOTE}; ${WARM_UP_FLAG} gives warm ones.` : '';
  return `${capitalized(`${contender}${setting}, ${clauses.join(', and ')}`)}.${cold}`;
}

/** Why the times of two contenders give no factor, and what helps. */
function doubtAbout(figures: CaseFigures, { kind }: Gain): string {
  if (figures.mainRows[0]!.isCold) return `${COLD_NOTE}, so add ${WARM_UP_FLAG} for a factor.`;
  if (kind === 'unknown') return 'That may be noise; --processes 3 takes enough samples to tell.';
  if (wasBusy(figures)) return 'Other programs loaded the machine; more runs on a quiet one are needed to tell.';

  const processes = figures.runs[0]!.measurements[0]!.processes?.length ?? 1;
  return `More runs are needed to tell them apart; try --processes ${Math.max(5, 2 * processes)}.`;
}

function timesAnswer(figures: CaseFigures): string {
  const { problem, runs, mainRows } = figures;
  const setting = settingText(problem, mainSizeOf(figures));
  const row = mainRows[0]!;
  const gain = gainIn(row);
  if (gain === null) return loneAnswer(figures, setting);

  const label = (at: number): string => labelOf(runs[at]!);
  const takes = `${subjectOf(figures, row)} takes`;
  if (!row.isCold && (gain.kind === 'less' || gain.kind === 'more')) {
    const [fast, slow] = gain.kind === 'less' ? [0, 1] : [1, 0];
    const factor = factorText(Math.max(gain.ratio, 1 / gain.ratio));
    const claim = `${label(fast)} is ${factor} times as fast as ${label(slow)} ${setting}`;
    const doubt = isRough(row.cells[0]!, row.cells[1]!) ? ' The times vary widely, so the factor is rough.' : '';
    return `${claim}: ${takes} ${costOf(row, fast)} instead of ${costOf(row, slow)}.${doubt}${agreementOf(figures)}`;
  }

  const times = `${capitalized(setting)}, ${takes} ${costOf(row, 0)} with ${label(0)} and ${costOf(row, 1)} with ${label(1)}.`;
  const verdict = !row.isCold && gain.kind === 'equal' ? `That is ${shiftText(gain)}.` : doubtAbout(figures, gain);
  return `${times} ${verdict}${agreementOf(figures)}`;
}

/** The times of the main steps, and how the first two contenders compare in the first of them. */
export function caseAnswer(figures: CaseFigures): string {
  return timesAnswer(figures) + boundsNote(figures.runs.slice(0, 2), figures.mainRows[0]!.name);
}

/** Of one problem: `at 200 to 2,000 agents, 40 frameworks`. */
function sizesText(cases: readonly CaseFigures[], scale: Scale): string {
  const sizes = cases.map(mainSizeOf);
  const counts = Object.keys(sizes[0]!).filter((name) => typeof sizes[0]![name] === 'number');
  if (counts.length === 0 || cases.some(({ problem }) => problem !== cases[0]!.problem)) return `at the ${scale} sizes`;

  const ranges = counts.map((name) => {
    const values = sizes.map((size) => Number(size[name]));
    const least = Math.min(...values);
    const most = Math.max(...values);
    return `${least === most ? '' : `${least.toLocaleString('en')} to `}${sizeText({ [name]: most })}`;
  });
  return `at ${ranges.join(', ')}`;
}

const OTHER_GAINS: Readonly<Record<Exclude<Gain['kind'], 'less'>, string>> = {
  more: 'TypeScript is faster',
  equal: 'they are equal',
  undecided: 'more runs are needed to tell',
  unknown: 'the samples are too few to tell',
};

/** REQUIRES: there is a case, and each has a warm gain. */
function warmEnginesAnswer(cases: readonly CaseFigures[], scale: Scale, noun: string): string {
  const gains = cases.map(({ mainRows }) => gainIn(mainRows[0]!)!);
  const ratios = gains.filter(({ kind }) => kind === 'less').map(({ ratio }) => ratio);
  const range = [...new Set([Math.min(...ratios), Math.max(...ratios)].map(factorText))].join(' to ');
  const all = `${counted(gains.length, noun)}, ${sizesText(cases, scale)}`;
  if (ratios.length === gains.length)
    return `C++ is ${range} times as fast as TypeScript in ${gains.length === 1 ? 'the' : 'all'} ${all}.`;

  const claim =
    ratios.length === 0
      ? `C++ is clearly faster than TypeScript in none of ${all}`
      : `C++ is ${range} times as fast as TypeScript in ${ratios.length} of ${all}`;
  const others = Object.entries(OTHER_GAINS).flatMap(([kind, text]) => {
    const own = gains.filter((gain) => gain.kind === kind);
    const bounds = own.flatMap((gain) => (gain.kind === 'equal' ? gain.bound : []));
    const bound = bounds.length === 0 ? '' : ` ${boundText(Math.max(...bounds))}`;
    return own.length === 0 ? [] : `in ${own.length}, ${text}${bound}`;
  });
  return `${claim}. ${capitalized(others.join('; '))}.`;
}

/** Null if no case has times of both engines. */
function enginesAnswer(cases: readonly CaseFigures[], scale: Scale): string | null {
  const compared = cases.filter((one) => comparesEngines(one) && gainIn(one.mainRows[0]!) !== null);
  if (compared.length === 0) return null;

  const warm = compared.filter(({ mainRows }) => !mainRows[0]!.isCold);
  if (warm.length === compared.length) return warmEnginesAnswer(warm, scale, 'compared case');

  const advice = `so add ${WARM_UP_FLAG} to compare the engines`;
  if (warm.length === 0)
    return `${COLD_NOTE} in ${counted(compared.length, 'case')} ${sizesText(compared, scale)}, ${advice}.`;

  const cold = `${COLD_NOTE} in ${compared.length - warm.length} more, ${advice} there.`;
  return `${warmEnginesAnswer(warm, scale, 'warm case')} ${cold}`;
}

/** The case that speaks for a whole run: the only one, or the first of the overview. */
export function leadOf(cases: readonly CaseFigures[], isOverview: boolean): CaseFigures | null {
  const [first, second] = cases;
  return second === undefined || (isOverview && second.problem !== first!.problem) ? (first ?? null) : null;
}

function casesAnswer(cases: readonly CaseFigures[], record: BenchRecord, isOverview: boolean): string {
  const lead = leadOf(cases, isOverview);
  if (lead !== null) return caseAnswer(lead);
  if (cases.length === 0) return 'No case has figures.';

  const engines = enginesAnswer(cases, record.scale);
  const sweep = sweepOf(cases, record);
  if (sweep !== null) return engines === null || sweep.isCold ? sweepAnswer(sweep) : `${sweepAnswer(sweep)} ${engines}`;

  const last = cases.at(-1)!;
  return engines ?? `${caseAnswer(last)} This is ${last.problem.name}, the last of ${cases.length} cases.`;
}

/** Of a whole run. */
export function overallAnswer(cases: readonly CaseFigures[], record: BenchRecord, isOverview: boolean): string {
  const { failures } = record;
  const failed = failures.filter((failure) => !isInterruption(failure)).length;
  return [
    ...(failed === 0 ? [] : [`${counted(failed, 'case')} failed.`]),
    casesAnswer(cases, record, isOverview),
    ...(failures.some(isInterruption) ? ['The run was interrupted before its end.'] : []),
  ].join(' ');
}
