/** `mete bench compare A B`: records of `--json` side by side, and a gate for CI. */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { counted } from '../../src/base/counted.js';
import { errorMessage, invalid } from '../../src/base/errors.js';
import { printableCell } from '../../src/base/printable.js';
import { readSide } from '../../src/clients/cli/compared-runs.js';
import { plainBlocks } from '../../src/clients/cli/help/format.js';
import type { CommandContext } from '../../src/clients/cli/context.js';
import { gateAnswer, readThreshold, reportGate, THRESHOLD_HELP } from '../../src/clients/cli/regression-gate.js';
import { ExitCode, printError } from '../../src/clients/cli/report-error.js';
import { paragraph, printAnswer, resultTable, terminalOf } from '../../src/clients/cli/result-text.js';
import { formatTable, type TerminalSize, wrapWords } from '../../src/clients/cli/table.js';
import { timesText } from '../../src/charts/units.js';
import { readStoredJsonFile } from '../../src/platform/settings/text-file.js';
import { outlierSentences, type SampledFigure } from '../../src/sim/report/outliers.js';
import type { Change, Side } from '../../src/sim/report/regression.js';
import { shiftAnswer, type ShiftedFigure } from '../../src/sim/report/shift-answer.js';
import { medianOf, shiftOf, shiftText, type WhichSide, whichSide } from '../../src/sim/report/shift.js';
import OWN_CLUSTER from '../allocator/own-cluster/scenario.js';
import { marksColdTimes, WARM_UP_FLAG } from './cold-times.js';
import { amountText } from './numbers.js';
import { hasPhases, type Problem, sizeText } from './problem.js';
import { type BenchRecord, isInterruption, recordFaults, type RunRecord } from './record.js';
import { inPhase } from './phases.js';
import { markedRatio, markedSpread, MARKS_LEGEND } from './report-pipe.js';
import { isColdIn, labelOf, sizeOfStep } from './rows.js';
import { type Estimate, estimate, samplesByProcess, spreadText } from './spread.js';
import { BUSY_WARNING } from './watched-runner.js';

const USAGE = 'mete bench compare A B [--threshold PERCENT]';
const HELP = [
  `Usage: ${USAGE}`,
  'compare results of mete bench --json; A is the baseline. Each is a file, or a\ndirectory with several runs of one version',
  ...plainBlocks({ Options: [['--threshold PERCENT', THRESHOLD_HELP]] }),
].join('\n\n');

function readRecord(path: string): BenchRecord {
  const hint = 'give a file written by mete bench --json';
  const record = readStoredJsonFile(path, 'record', hint);
  const [fault] = recordFaults(record);
  if (fault !== undefined) throw invalid('record', path, fault, hint);
  return record as BenchRecord;
}

function titleOf({ problem, contender, size }: RunRecord): string {
  return printableCell(`${problem}, ${contender}: ${sizeText(size)}`);
}

/** The same case and contender in a record. Sizes are matched, because the names of cases depend on the flags. */
function counterpart(run: RunRecord, { runs }: BenchRecord): RunRecord | undefined {
  const matches = runs.filter(
    ({ problem, contender, size }) =>
      problem === run.problem && contender === run.contender && isDeepStrictEqual(size, run.size),
  );
  return matches.find((one) => one.case === run.case) ?? matches[0];
}

/** Of a step, in each run that has it. A problem with separate cold and warm times is compared by the warm ones. */
function estimatesOf(runs: readonly RunRecord[], step: string, problem: Problem | undefined): Estimate[] {
  return runs
    .flatMap((run) => (hasPhases(problem) ? inPhase(run, 'warm') : run).measurements)
    .filter(({ metric }) => metric === step)
    .map((one) => estimate(samplesByProcess(one)));
}

/** Undefined unless all samples of the step time the same work. Successive rounds or requests may differ in cost. */
function shortestTimes(runs: readonly RunRecord[], step: string, problem: Problem | undefined): number[] | undefined {
  const own = runs.flatMap(({ measurements }) => measurements).filter(({ metric }) => metric === step);
  const isEqualWork = hasPhases(problem) || own.every(({ by }) => by === 'tinybench');
  return isEqualWork ? own.map(({ samples }) => Math.min(...samples)) : undefined;
}

interface Step {
  readonly name: string;
  readonly before: readonly Estimate[];
  readonly after: readonly Estimate[];
  readonly change: Change;
  /** Of the baseline, and of the other side. */
  readonly runs: readonly SampledFigure['runs'][];
  readonly cold: WhichSide;
  readonly lowerBound: WhichSide;
  readonly format: (value: number) => string;
}

/** A case and contender that both sides have. */
interface Pair {
  readonly title: string;
  readonly steps: readonly Step[];
  readonly busy: WhichSide;
}

const mediansOf = (runs: readonly Estimate[]): number[] => runs.map(({ median }) => median);

/** Several runs are shown with the spread between them. */
const summaryOf = (runs: readonly Estimate[]): Estimate => (runs.length === 1 ? runs[0]! : estimate([mediansOf(runs)]));

function shifted({ change, cold, lowerBound, format }: Step, { busy }: Pair, figures: number): ShiftedFigure {
  const { title, before, after } = change;
  const shift = shiftOf({ ...change, busy, cold, lowerBound }, figures);
  const runs = Math.min(before.length, after.length);
  return { title, shift, before: medianOf(before), after: medianOf(after), runs, busy, cold, lowerBound, format };
}

function tableOf(pair: Pair, figures: number, terminal: TerminalSize): string {
  const rows = pair.steps.map((step) => {
    const { shift, before, after, format } = shifted(step, pair, figures);
    const [ofA, ofB] = [step.before, step.after].map((runs) => spreadText(summaryOf(runs)));
    return [step.name, format(before), ofA!, format(after), ofB!, timesText(after / before), shiftText(shift)];
  });
  return resultTable(['step', 'A', '', 'B', '', 'B / A', 'B is'], rows, terminal);
}

/** Scripts rely on this layout. */
function pipedTableOf({ title, steps }: Pair): string {
  const rows = steps.map(({ name, format, ...runs }) => {
    const before = summaryOf(runs.before);
    const after = summaryOf(runs.after);
    const cells = [before, after].flatMap((side) => [format(side.median), markedSpread(side)]);
    return [printableCell(name), ...cells, markedRatio(after, before)];
  });
  return `\n${wrapWords(title, 80, '  ')}\n${formatTable(['step', 'A', '', 'B', '', 'B / A'], rows)}`;
}

function failuresOf(name: string, { failures, verdicts }: BenchRecord): string[] {
  return [
    ...failures.map((failure) => {
      const { problem, reason } = failure;
      if (isInterruption(failure)) return `${name} was ${reason} in ${problem}; its finished cases are compared`;
      return `${name}: ${problem} has failed: ${reason.split('\n', 1)[0]}`;
    }),
    ...verdicts
      .filter(({ kept }) => !kept)
      .map(({ problem, budget }) => `${name}: ${problem} exceeds its budget ${budget}`),
  ];
}

/** The versions, machines and warnings of a side. */
function conditionsOf(label: string, { name, runs }: Side<BenchRecord>, isNamed: boolean): Set<string> {
  const records = runs.map(({ result }) => result);
  const warnings = records.flatMap((record) => record.runs).flatMap((run) => run.warnings);
  const heading = ({ version, node, machine }: BenchRecord): string =>
    `${label}: ${counted(runs.length, 'run')}, mete ${version}, Node ${node}, ${machine.cpu} x ${machine.cpus}` +
    (isNamed ? ` (${name})` : '');

  return new Set([...records.map(heading), ...warnings.map((warning) => `   warning: ${warning}`)]);
}

function wasMostlyBusy(runs: readonly RunRecord[]): boolean {
  return runs.filter(({ warnings }) => warnings.includes(BUSY_WARNING)).length > runs.length / 2;
}

function hasLowerBound(runs: readonly RunRecord[], step: string): boolean {
  return runs
    .flatMap(({ measurements }) => measurements)
    .some(({ metric, isLowerBound }) => metric === step && isLowerBound);
}

/** For people: the step, with the size that it ran at. A factor between cold times says little about warm ones. */
function stepTitle(step: string, run: RunRecord, cold: WhichSide, problem: Problem | undefined): string {
  const size = sizeText(problem === undefined ? run.size : sizeOfStep(problem, run.size, step));
  const title = `"${step}" of ${run.problem} with ${labelOf(run)} at ${size}`;
  if (cold === null) return title;
  return cold === 'both' ? `the cold times of ${title}` : `${title} (cold in ${cold === 'before' ? 'A' : 'B'})`;
}

/** Each case and contender of a side, from the first record that has it. */
function distinctRuns(side: Side<BenchRecord>): RunRecord[] {
  const records = side.runs.map(({ result }) => result);
  return records.flatMap(({ runs }, at) =>
    runs.filter((run) => records.slice(0, at).every((earlier) => counterpart(run, earlier) === undefined)),
  );
}

function counterpartsIn({ runs }: Side<BenchRecord>, run: RunRecord): RunRecord[] {
  return runs.flatMap(({ result }) => counterpart(run, result) ?? []);
}

/** The median of a step in each file that has it. */
function samplesIn(
  { runs }: Side<BenchRecord>,
  run: RunRecord,
  step: string,
  problem: Problem | undefined,
): SampledFigure['runs'] {
  return runs.flatMap(({ file, result }) => {
    const own = counterpart(run, result);
    return estimatesOf(own === undefined ? [] : [own], step, problem).map(({ median }) => ({ file, value: median }));
  });
}

/** The cases, contenders and steps of one side that the other has not measured. */
function onlyIn(side: Side<BenchRecord>, other: Side<BenchRecord>): string[] {
  return distinctRuns(side).flatMap((run) => {
    const theirs = counterpartsIn(other, run);
    if (theirs.length === 0) return titleOf(run);

    const known = new Set(theirs.flatMap(({ measurements }) => measurements.map(({ metric }) => metric)));
    return run.measurements
      .filter(({ metric }) => !known.has(metric))
      .map(({ metric }) => `${titleOf(run)}: ${metric}`);
  });
}

function pairOf(run: RunRecord, a: Side<BenchRecord>, b: Side<BenchRecord>, problem: Problem | undefined): Pair {
  const earlier = counterpartsIn(a, run);
  const later = counterpartsIn(b, run);
  const busy = whichSide(wasMostlyBusy(earlier), wasMostlyBusy(later));

  // An older record does not say whether it is cold. It is taken to be from the same command as the other side.
  const isColdUnknown = [...a.runs, ...b.runs].some(({ result }) => !marksColdTimes(result.version));

  const steps = run.measurements.flatMap(({ metric: name }): Step[] => {
    const before = estimatesOf(earlier, name, problem);
    const after = estimatesOf(later, name, problem);
    if (after.length === 0) return [];

    const isCold = (one: RunRecord): boolean => isColdIn(one, name);
    const marked = whichSide(earlier.some(isCold), later.some(isCold));
    const cold = marked !== null && isColdUnknown ? 'both' : marked;
    const lowerBound = whichSide(hasLowerBound(earlier, name), hasLowerBound(later, name));

    const shortestBefore = shortestTimes(earlier, name, problem);
    const shortestAfter = shortestTimes(later, name, problem);
    const change: Change = {
      name: `${titleOf(run)}: ${name}`,
      title: stepTitle(name, run, cold, problem),
      better: 'less',
      before: mediansOf(before),
      after: mediansOf(after),
      wasBusier: busy === 'after',
      shortest: shortestBefore && shortestAfter && { before: shortestBefore, after: shortestAfter },
    };
    return [
      {
        name,
        before,
        after,
        change,
        runs: [a, b].map((side) => samplesIn(side, run, name, problem)),
        cold,
        lowerBound,
        format: (value) => amountText(value, problem?.metrics[name]?.unit ?? 'ms'),
      },
    ];
  });
  return { title: titleOf(run), steps, busy };
}

function faultsOf(a: Side<BenchRecord>, b: Side<BenchRecord>): string[] {
  const first = a.runs[0]!;
  const ofFiles = [...a.runs, ...b.runs].flatMap(({ file, result }) => {
    const isSame = isDeepStrictEqual(describedCluster(first.result), describedCluster(result));
    return [...failuresOf(file, result), ...(isSame ? [] : [`${first.file} and ${file} describe different clusters`])];
  });
  return [...ofFiles, ...onlyIn(a, b).map((name) => `B lacks ${name}`)];
}

/** Prints the comparison, and returns the exit code. */
export function compareRecords(
  a: Side<BenchRecord>,
  b: Side<BenchRecord>,
  threshold: number | null,
  problems: readonly Problem[],
  context: Pick<CommandContext, 'out' | 'err' | 'terminal'>,
): number {
  const { out, err, terminal } = context;
  const say = (line: string): void => out(paragraph(printableCell(line), terminal, '  '));
  const pairs = distinctRuns(a)
    .map((run) =>
      pairOf(
        run,
        a,
        b,
        [...problems, OWN_CLUSTER].find(({ name }) => name === run.problem),
      ),
    )
    .filter(({ steps }) => steps.length > 0);
  const changes = pairs.flatMap(({ steps }) => steps.map(({ change }) => change));
  const comparison = { changes, faults: faultsOf(a, b), doubts: [] };

  const figures = pairs.flatMap((pair) => pair.steps.map((step) => shifted(step, pair, changes.length)));
  const subject = counted(figures.length, 'measured step');
  const answer = threshold === null ? shiftAnswer(figures, a.name, b.name, subject) : gateAnswer(comparison, threshold);
  const advice = figures.some(({ cold }) => cold !== null) ? ` For warm times, run both with ${WARM_UP_FLAG}.` : '';
  const steps = pairs.flatMap((pair) => pair.steps);
  const outliers = [a, b].flatMap(({ name }, side) =>
    outlierSentences(
      name,
      steps.map(({ change, runs, format }) => ({ title: change.title, runs: runs[side]!, format })),
    ),
  );
  printAnswer([answer, ...outliers].join(' ') + advice, context);

  const conditions = [...conditionsOf('A', a, terminal.isTerminal), ...conditionsOf('B', b, terminal.isTerminal)];
  const additions = onlyIn(b, a).map((name) => `only B has ${name}`);
  const warnings = threshold === null ? comparison.faults.map((fault) => `warning: ${fault}`) : [];
  if (terminal.isTerminal) {
    for (const line of [...conditions, ...warnings]) say(line);
    for (const pair of pairs)
      out(`\n${paragraph(pair.title, terminal, '  ')}\n${tableOf(pair, changes.length, terminal)}`);
    if (additions.length > 0) out('');
    for (const line of additions) say(line);
  } else {
    for (const line of additions) err(printableCell(line));
    for (const line of conditions) say(line);
    for (const pair of pairs) out(pipedTableOf(pair));
    for (const line of ['', ...MARKS_LEGEND, ...warnings]) say(line);
  }

  return threshold === null ? ExitCode.OK : reportGate(comparison, threshold, out, terminal);
}

/** Of a snapshot the record has only the path, which differs between checkouts. */
function describedCluster({ cluster }: BenchRecord): unknown {
  return cluster instanceof Object && 'snapshot' in cluster ? 'snapshot' : cluster;
}

function readArguments(args: string[]): { values: { threshold?: string | undefined }; positionals: string[] } {
  try {
    return parseArgs({ args, allowPositionals: true, options: { threshold: { type: 'string' } } });
  } catch (error) {
    throw invalid('arguments', args.join(' '), errorMessage(error).split(/\.\s/, 1)[0]!, `write ${USAGE}`);
  }
}

/** Returns the exit code. */
export function runCompare(args: string[], problems: readonly Problem[]): number {
  if (args.includes('--help') || args.includes('-h')) {
    console.log(HELP);
    return ExitCode.OK;
  }

  try {
    const { values, positionals } = readArguments(args);
    if (positionals.length !== 2) throw invalid('files', positionals, 'two are needed', `write ${USAGE}`);

    const threshold = values.threshold === undefined ? null : readThreshold(values.threshold);
    const [a, b] = positionals.map((path) => readSide(path, readRecord));
    const context = { out: console.log, err: console.error, terminal: terminalOf(process.stdout) };
    return compareRecords(a!, b!, threshold, problems, context);
  } catch (error) {
    return printError(error, console.error);
  }
}
