/** The benchmark report as one HTML file: the answer with one chart, each case with its table, then the method. */
import { sorterText } from '../../src/allocator/roles/custom-sorter.js';
import { capitalized } from '../../src/base/capitalized.js';
import { reportPage } from '../../src/sim/report/page.js';
import type { BarChart, Cell, Facts, Part, Section, Table } from '../../src/sim/report/report.js';
import { caseAnswer, comparesEngines, leadOf, overallAnswer } from './answer.js';
import { gainsChart, growthChart, timesChart } from './charts.js';
import { CONTENDERS } from './contenders.js';
import { MESOS_SOURCE } from './mesos.js';
import { digits } from './numbers.js';
import { COLD_TITLE } from './phases.js';
import { ENGINES, hasPhases, type Problem, sizeText } from './problem.js';
import { type BenchRecord, isInterruption, type RunRecord } from './record.js';
import { failureText, verdictText, warningsOf } from './report-text.js';
import { type CaseFigures, casesIn, figuresOf, hasMesos, labelOf, runsByCase, tableOf } from './rows.js';
import { sweepChart, sweepOf } from './sweep-answer.js';

const METHOD =
  'Times are medians. The spread is half the range between the quartiles, or between the medians of processes. ' +
  'A factor is named if it is at least 1.1, these ranges are apart, and a t-test rules out noise. Times are equal if ' +
  'the test rules out a larger gap than the one named; otherwise they are undecided. Cold times are from the first runs in a ' +
  'process, in which V8 compiles the code. ' +
  'A case has figures only if all contenders gave the same results.';

const note = (text: string): Part => ({ kind: 'text', text, tone: 'note' });

function tablePart(title: string, figures: CaseFigures): Table {
  const { head, lines } = tableOf(figures);
  return {
    kind: 'table',
    title,
    columns: [...head.map((name) => ({ title: name })), { title: 'what is timed', text: true }],
    rows: lines.map(({ row, cells }): Cell[] => {
      if (row === undefined) return [...cells, null];

      const { group, title: timed } = row.metric;
      return [...cells, group === undefined ? timed : `${group}: ${timed}`];
    }),
  };
}

/** The gains of all steps; null if there is only one contender or one step. */
function stepsChart(figures: CaseFigures): BarChart | null {
  if (figures.runs.length === 1) return null;

  const chart = gainsChart(
    figures,
    figures.rows.map((row) => ({ label: row.name, row })),
  );
  return chart.groups.length > 1 ? chart : null;
}

/** The page has begun with the answer and the times of the case that `isLead`. */
function caseParts(problem: Problem, runs: readonly RunRecord[], isLead: boolean): Part[] {
  const figures = figuresOf(problem, runs);
  const chart = stepsChart(figures) ?? (isLead ? null : timesChart(figures));
  const answer: Part = { kind: 'text', tone: 'finding', text: caseAnswer(figures) };
  return [
    ...(isLead ? [] : [answer]),
    ...(chart === null || problem.name === 'growth' ? [] : [chart]),
    tablePart(sizeText(runs[0]!.size), figures),
    ...(hasPhases(problem) ? [tablePart(COLD_TITLE, figuresOf(problem, runs, 'cold'))] : []),
    ...warningsOf(runs).map((warning) => note(capitalized(warning))),
  ];
}

/** None for a problem that has not run. */
function sectionsOf(problem: Problem, record: BenchRecord, lead: CaseFigures | null): Section[] {
  const failures = record.failures
    .filter((failure) => failure.problem === problem.name)
    .map((failure): Part => {
      return { kind: 'text', text: failureText(failure), tone: isInterruption(failure) ? 'note' : 'bad' };
    });
  const cases = runsByCase(problem, record);
  const growth = problem.name === 'growth' && cases.length > 0 ? [growthChart(casesIn(record, [problem]))] : [];

  const parts = [
    ...failures,
    ...growth,
    ...cases.flatMap((runs) => caseParts(problem, runs, lead?.problem === problem)),
  ];
  return parts.length === 0 ? [] : [{ id: problem.name, title: problem.title, about: problem.shape, parts }];
}

function budgets(record: BenchRecord): Section[] {
  if (record.verdicts.length === 0) return [];
  const parts = record.verdicts.map((verdict): Part => {
    return { kind: 'text', text: verdictText(verdict), ...(verdict.kept ? {} : { tone: 'bad' }) };
  });
  return [{ id: 'budgets', title: 'Budgets', parts }];
}

function factsOf({ version, commit, node, at, scale, cluster, sorters = [], machine }: BenchRecord): Facts {
  const facts: Facts['facts'] = [
    ['mete', commit === 'unknown' ? version : `${version}, commit ${commit}`],
    ['Node', node],
    ['when', at.replace(/T(\d\d:\d\d).*Z$/, ' $1 UTC')],
    cluster === undefined ? ['sizes', scale] : ['cluster', JSON.stringify(cluster)],
    ...sorters.map((sorter): [string, string] => ['sorter', sorterText(sorter)]),
    ['machine', `${machine.cpu} × ${machine.cpus}, ${digits(machine.memoryMb)} MB`],
    ['system', machine.system],
  ];
  return { kind: 'facts', facts };
}

function method(record: BenchRecord, cases: readonly CaseFigures[]): Section {
  const { before, after } = record.calibration;
  const explained = record.runs.filter(({ contender }) => !ENGINES.includes(contender));
  const contenders = new Set(explained.map((run) => `${labelOf(run)}: ${CONTENDERS[run.contender].title}.`));
  const texts = [
    METHOD,
    ...(contenders.size === 0 ? [] : [[...contenders].join(' ')]),
    ...(cases.some(hasMesos) ? [`* ${MESOS_SOURCE}`] : []),
    `Calibration before and after: sort 500k ${digits(before.sort500kMs)} and ${digits(after.sort500kMs)} ms;
    2.5M reads ${digits(before.reads2500kMs)} and ${digits(after.reads2500kMs)} ms; 250k dependent reads
    ${digits(before.dependentReads250kMs)} and ${digits(after.dependentReads250kMs)} ms.`,
    ...record.absent.map(({ contender, reason }) => `Not run: ${contender}: ${reason}`),
  ];
  return { id: 'method', title: 'Method and machine', parts: [...texts.map(note), factsOf(record)] };
}

/** Of several cases: the times of a sweep, or the gain of C++ in the main step of each, or else the times of the last. */
function summaryChart(cases: readonly CaseFigures[], record: BenchRecord): BarChart | undefined {
  const sweep = sweepOf(cases, record);
  if (sweep !== null) return sweepChart(sweep);

  const compared = cases.filter(comparesEngines);
  if (compared.length === 0) return cases.length === 0 ? undefined : timesChart(cases.at(-1)!);

  const isOneProblem = cases.every(({ problem }) => problem === cases[0]!.problem);
  const steps = compared.map(({ problem, runs: [run], mainRows }) => {
    const size = Object.entries(run!.size).filter(([name, value]) =>
      cases.some(({ runs }) => runs[0]!.size[name] !== value),
    );
    const parts = size.map(([name, value]) =>
      typeof value === 'number' ? sizeText({ [name]: value }) : `${name}: ${value}`,
    );
    const label = isOneProblem && size.length > 0 ? parts.join(', ') : `${problem.name} ${run!.case}`;
    return { label, row: mainRows[0]! };
  });
  return gainsChart(compared[0]!, steps);
}

export function reportHtml(record: BenchRecord, problems: readonly Problem[], isOverview = false): string {
  const cases = casesIn(record, problems);
  const lead = leadOf(cases, isOverview);
  return reportPage({
    title: `mete bench · ${problems.length === 1 || isOverview ? problems[0]!.title : `${problems.length} problems`}`,
    answer: overallAnswer(cases, record, isOverview),
    chart: lead === null ? summaryChart(cases, record) : timesChart(lead),
    sections: [...problems.flatMap((one) => sectionsOf(one, record, lead)), ...budgets(record), method(record, cases)],
  });
}
