/** What a benchmark has found, in one or two sentences. They claim no difference within the noise. */
import { capitalized } from '../../src/base/capitalized.js';
import { counted } from '../../src/base/counted.js';
import { amountText, factorText } from './numbers.js';
import { ENGINES, sizeText } from './problem.js';
import { type BenchRecord, isInterruption } from './record.js';
import { type CaseFigures, gainIn, labelOf, type Row } from './rows.js';
import { type Gain, isRough } from './spread.js';

function subjectOf({ problem }: CaseFigures, { name }: Row): string {
  return problem.mainSteps[name] ?? `the step "${name}"`;
}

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
  const clauses = mainRows
    .filter(({ cells }) => cells[at] !== null)
    .map((row) => `${subjectOf(figures, row)} takes ${costOf(row, at)}`);

  const contender = Object.keys(problem.contenders).length > 1 ? `with ${labelOf(runs[at]!)}${setting}, ` : '';
  return `${capitalized(contender + clauses.join(', and '))}.`;
}

/** The times of the main steps, and how the first two contenders compare in the first of them. */
export function caseAnswer(figures: CaseFigures): string {
  const { problem, runs, mainRows } = figures;
  const setting = problem.setting === undefined ? '' : ` ${problem.setting}`;
  const row = mainRows[0]!;
  const gain = gainIn(row);
  if (gain === null) return loneAnswer(figures, setting);

  const label = (at: number): string => labelOf(runs[at]!);
  const takes = `${subjectOf(figures, row)} takes`;
  if (gain.kind === 'less' || gain.kind === 'more') {
    const [fast, slow] = gain.kind === 'less' ? [0, 1] : [1, 0];
    const factor = factorText(Math.max(gain.ratio, 1 / gain.ratio));
    const claim = `${label(fast)} is ${factor} times as fast as ${label(slow)}${setting}`;
    const doubt = isRough(row.cells[0]!, row.cells[1]!) ? ' The times vary widely, so the factor is rough.' : '';
    return `${claim}: ${takes} ${costOf(row, fast)} instead of ${costOf(row, slow)}.${doubt}${agreementOf(figures)}`;
  }

  const times = `${takes} ${costOf(row, 0)} with ${label(0)} and ${costOf(row, 1)} with ${label(1)}`;
  if (gain.kind === 'noise') return `No difference beyond the noise${setting}: ${times}.${agreementOf(figures)}`;
  return `${capitalized(times)}${setting}. That may be noise; --processes 3 takes enough samples to tell.`;
}

function enginesAnswer(cases: readonly CaseFigures[]): string | null {
  const gains = cases.filter(comparesEngines).flatMap(({ mainRows }) => gainIn(mainRows[0]!) ?? []);
  if (gains.length === 0) return null;

  const ofKind = (kind: Gain['kind']): Gain[] => gains.filter((gain) => gain.kind === kind);
  const ratios = ofKind('less').map(({ ratio }) => ratio);
  const range = [...new Set([Math.min(...ratios), Math.max(...ratios)].map(factorText))].join(' to ');
  const all = counted(gains.length, 'compared case');
  if (ratios.length === gains.length)
    return `C++ is ${range} times as fast as TypeScript in ${gains.length === 1 ? 'the' : 'all'} ${all}.`;

  const claim =
    ratios.length === 0
      ? `C++ is clearly faster than TypeScript in none of ${all}`
      : `C++ is ${range} times as fast as TypeScript in ${ratios.length} of ${all}`;
  const others = Object.entries({
    more: 'TypeScript is faster',
    noise: 'the difference is within the noise',
    unknown: 'the samples are too few to tell',
  }).flatMap(([kind, text]) => {
    const { length } = ofKind(kind as Gain['kind']);
    return length === 0 ? [] : `in ${length}, ${text}`;
  });
  return `${claim}. ${capitalized(others.join('; '))}.`;
}

/** The case that speaks for a whole run: the only one, or the first of the overview. */
export function leadOf(cases: readonly CaseFigures[], isOverview: boolean): CaseFigures | null {
  const [first, second] = cases;
  return second === undefined || (isOverview && second.problem !== first!.problem) ? (first ?? null) : null;
}

function casesAnswer(cases: readonly CaseFigures[], isOverview: boolean): string {
  const lead = leadOf(cases, isOverview);
  if (lead !== null) return caseAnswer(lead);
  if (cases.length === 0) return 'No case has figures.';

  const last = cases.at(-1)!;
  const place = `${last.problem.name} with ${sizeText(last.runs[0]!.size)}`;
  return enginesAnswer(cases) ?? `${caseAnswer(last)} This is the last of ${cases.length} cases: ${place}.`;
}

/** Of a whole run. */
export function overallAnswer(cases: readonly CaseFigures[], { failures }: BenchRecord, isOverview: boolean): string {
  const failed = failures.filter((failure) => !isInterruption(failure)).length;
  return [
    ...(failed === 0 ? [] : [`${counted(failed, 'case')} failed.`]),
    casesAnswer(cases, isOverview),
    ...(failures.some(isInterruption) ? ['The run was interrupted before its end.'] : []),
  ].join(' ');
}
