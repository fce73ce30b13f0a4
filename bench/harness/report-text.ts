/** Terminal output: an answer and a table for each case, then the method, the machine and what has failed. */
import { paragraph, resultTable } from '../../src/clients/cli/result-text.js';
import type { TerminalSize } from '../../src/clients/cli/table.js';
import { caseAnswer, leadOf, overallAnswer } from './answer.js';
import { digits } from './numbers.js';
import { COLD_TITLE } from './phases.js';
import { type Case, hasPhases, type Problem, sizeText } from './problem.js';
import { type BenchRecord, type Failure, isInterruption, type RunRecord, type Verdict } from './record.js';
import { type CaseFigures, casesIn, figuresOf, hasMesos, tableOf } from './rows.js';

export interface Layout {
  readonly terminal: TerminalSize;
  /** Only warm times, and no counts of work. */
  readonly isOverview: boolean;
  /** If other cases follow, a title says to which one an answer belongs. */
  readonly isTitleFirst: boolean;
}

function tableText(figures: CaseFigures, terminal: TerminalSize): string {
  const { head, lines } = tableOf(figures);
  const rows = lines.flatMap(({ row, cells: [name, ...cells] }) => {
    const group = row?.metric.group;
    return [...(group === undefined ? [] : [group]), [row === undefined ? name! : `  ${name}`, ...cells]];
  });
  return resultTable(head, rows, terminal);
}

export function workLines(runs: readonly RunRecord[]): string[] {
  return runs.flatMap(({ contender, counters }) => {
    if (counters === null) return [];

    const { cycles, visits, clientChecks, grants, sorts } = counters;
    const counts = Object.entries({ cycles, visits, 'client checks': clientChecks, grants, sorts });
    return `  work of ${contender}: ${counts.map(([name, count]) => `${count.toLocaleString('en')} ${name}`).join(', ')}`;
  });
}

/** Each warning once, with the contenders that have it unless all do. */
export function warningsOf(runs: readonly RunRecord[]): string[] {
  return [...new Set(runs.flatMap(({ warnings }) => warnings))].map((warning) => {
    const warned = runs.filter(({ warnings }) => warnings.includes(warning)).map(({ contender }) => contender);
    return `warning${warned.length === runs.length ? '' : `, ${warned.join(', ')}`}: ${warning}`;
  });
}

/** Null if the case has failed. */
export function answerTo(problem: Problem, runs: readonly RunRecord[]): string | null {
  return runs.every(({ measurements }) => measurements.length === 0) ? null : caseAnswer(figuresOf(problem, runs));
}

/** The common answer of several cases; null if one case speaks for the run. */
export function summaryOf(record: BenchRecord, problems: readonly Problem[], isOverview: boolean): string | null {
  const cases = casesIn(record, problems);
  if (cases.length < 2 || leadOf(cases, isOverview) !== null) return null;
  return `Summary: ${overallAnswer(cases, record, isOverview)}`;
}

export function caseText(problem: Problem, one: Case, runs: readonly RunRecord[], layout: Layout): string {
  const { terminal, isOverview, isTitleFirst } = layout;
  const size = sizeText(one.size);
  const title = paragraph(
    isOverview ? size : `${problem.title}\n  ${problem.name} ${one.name}: ${size}`,
    terminal,
    '  ',
  );
  const found = answerTo(problem, runs);
  if (found === null) return title;

  const answer = paragraph(found, terminal);
  const hasCold = hasPhases(problem) && !isOverview;
  const cold = hasCold ? ['', COLD_TITLE, tableText(figuresOf(problem, runs, 'cold'), terminal)] : [];
  const remarks = [...(isOverview ? [] : workLines(runs)), ...warningsOf(runs)];
  return [
    ...(isTitleFirst ? [title, '', answer, ''] : [answer, '', title]),
    tableText(figuresOf(problem, runs), terminal),
    ...cold,
    ...remarks.map((line) => paragraph(line, terminal, '  ')),
  ].join('\n');
}

export function verdictText({ problem, budget, ratio, range, kept }: Verdict): string {
  const bounds = `${range[0]} to ${range[1]}`;
  if (ratio === null) return `not checked  ${problem}: ${budget}: a figure is missing (${bounds})`;
  return `${kept ? 'kept        ' : 'BREACHED    '} ${problem}: ${budget}: ${digits(ratio)} (${bounds})`;
}

export function failureText(failure: Failure): string {
  const { problem, case: name, reason } = failure;
  if (isInterruption(failure)) return `${reason} in ${problem} ${name}; the finished cases are valid`;
  return `FAILED ${problem} ${name}: ${reason}`;
}

function methodText(cases: readonly CaseFigures[]): string {
  const problems = [...new Set(cases.map(({ problem }) => problem))];
  return [
    cases.some(({ rows }) => rows.some(({ isCold }) => isCold))
      ? 'Times are medians. Cold ones are from the first runs in a process, in which V8 compiles the code.'
      : `Times are medians${problems.every(hasPhases) ? ', after V8 has compiled the code' : ''}.`,
    ...problems.flatMap(({ phaseNotes = [] }) => phaseNotes),
    ...(cases.some(hasMesos) ? ["* Mesos' own benchmarks, from another run on another machine."] : []),
  ].join(' ');
}

/** The text after all tables. */
export function closingText(
  record: BenchRecord,
  problems: readonly Problem[],
  { terminal, isOverview }: Omit<Layout, 'isTitleFirst'>,
): string {
  const { version, commit, node, machine, absent, failures, verdicts } = record;
  const cases = casesIn(record, problems);
  const summary = summaryOf(record, problems, isOverview);
  const lines = [
    `mete ${version}${commit === 'unknown' ? '' : `, commit ${commit}`}, Node ${node}, ${machine.cpu} x ${machine.cpus}`,
    ...absent.map(({ contender, reason }) => `not run: ${contender}: ${reason}`),
    ...verdicts.map(verdictText),
    ...failures.map(failureText),
  ];
  return [
    ...(summary === null ? [] : [paragraph(summary, terminal), '']),
    ...(cases.length === 0 ? [] : [paragraph(methodText(cases), terminal)]),
    ...lines.map((line) => paragraph(line, terminal, '  ')),
  ].join('\n');
}
