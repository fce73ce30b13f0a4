/** `mete bench compare A B`: records of `--json` side by side, and a gate for CI. */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { counted } from '../../src/base/counted.js';
import { errorMessage, invalid } from '../../src/base/errors.js';
import { printableCell } from '../../src/base/printable.js';
import { readSide } from '../../src/clients/cli/compared-runs.js';
import { plainBlocks } from '../../src/clients/cli/help/format.js';
import { readThreshold, reportGate, THRESHOLD_HELP } from '../../src/clients/cli/regression-gate.js';
import { ExitCode, printError } from '../../src/clients/cli/report-error.js';
import { formatTable, wrapWords } from '../../src/clients/cli/table.js';
import { readStoredJsonFile } from '../../src/platform/settings/text-file.js';
import type { Change, Side } from '../../src/sim/report/regression.js';
import OWN_CLUSTER from '../allocator/own-cluster/scenario.js';
import { digits, shortDuration } from './numbers.js';
import { type Problem, sizeText } from './problem.js';
import { type BenchRecord, recordFaults, type RunRecord } from './record.js';
import { inPhase } from './report-overview.js';
import { type Estimate, estimate, ratioText, samplesByProcess, SPREAD_LEGEND, spreadText } from './spread.js';
import { BUSY_WARNING } from './watched-runner.js';

const USAGE = 'mete bench compare A B [--threshold PERCENT]';
const HELP = [
  `Usage: ${USAGE}`,
  'compare results of mete bench --json; A is the baseline. Each is a file, or a\ndirectory with several runs of one version',
  ...plainBlocks({ Options: [['--threshold PERCENT', THRESHOLD_HELP]] }),
].join('\n\n');

type Print = (line: string) => void;

function readRecord(path: string): BenchRecord {
  const hint = 'give a file written by mete bench --json';
  const record = readStoredJsonFile(path, 'record', hint);
  const [fault] = recordFaults(record);
  if (fault !== undefined) throw invalid('record', path, fault, hint);
  return record as BenchRecord;
}

/** Runs are matched by this text: the names of cases depend on the flags. */
function titleOf({ problem, contender, size }: RunRecord): string {
  return printableCell(`${problem}, ${contender}: ${sizeText(size)}`);
}

/** The same case and contender in a record. */
function counterpart(run: RunRecord, { runs }: BenchRecord): RunRecord | undefined {
  const matches = runs.filter((one) => titleOf(one) === titleOf(run));
  return matches.find((one) => one.case === run.case) ?? matches[0];
}

/** Of a step, in each run that has it. A problem with separate cold and warm times is compared by the warm ones. */
function estimatesOf(runs: readonly RunRecord[], step: string, problem: Problem | undefined): Estimate[] {
  return runs
    .flatMap((run) => (problem?.phaseNotes === undefined ? run : inPhase(run, 'warm')).measurements)
    .filter(({ metric }) => metric === step)
    .map((one) => estimate(samplesByProcess(one)));
}

/** Undefined unless all samples of the step time the same work. Successive rounds or requests may differ in cost. */
function shortestTimes(runs: readonly RunRecord[], step: string, problem: Problem | undefined): number[] | undefined {
  const own = runs.flatMap(({ measurements }) => measurements).filter(({ metric }) => metric === step);
  const isEqualWork = problem?.phaseNotes !== undefined || own.every(({ by }) => by === 'tinybench');
  return isEqualWork ? own.map(({ samples }) => Math.min(...samples)) : undefined;
}

interface Step {
  readonly name: string;
  readonly before: readonly Estimate[];
  readonly after: readonly Estimate[];
}

const mediansOf = (runs: readonly Estimate[]): number[] => runs.map(({ median }) => median);

/** Several runs are shown with the spread between them. */
const summaryOf = (runs: readonly Estimate[]): Estimate => (runs.length === 1 ? runs[0]! : estimate([mediansOf(runs)]));

function tableOf(steps: readonly Step[], problem: Problem | undefined): string {
  const rows = steps.map(({ name, ...runs }) => {
    const before = summaryOf(runs.before);
    const after = summaryOf(runs.after);
    const shown = ({ median }: Estimate): string =>
      problem?.metrics[name]?.unit === 'MB' ? `${digits(median)} MB` : shortDuration(median);
    return [
      printableCell(name),
      shown(before),
      spreadText(before),
      shown(after),
      spreadText(after),
      ratioText(after, before),
    ];
  });
  return formatTable(['step', 'A', '', 'B', '', 'B / A'], rows);
}

function failuresOf(name: string, { failures, verdicts }: BenchRecord): string[] {
  return [
    ...failures.map(({ problem, reason }) => `${name}: ${problem} has failed: ${reason.split('\n', 1)[0]}`),
    ...verdicts
      .filter(({ kept }) => !kept)
      .map(({ problem, budget }) => `${name}: ${problem} exceeds its budget ${budget}`),
  ];
}

/** The versions, machines and warnings of a side. */
function conditionsOf(label: string, { runs }: Side<BenchRecord>): Set<string> {
  const records = runs.map(({ result }) => result);
  const warnings = records.flatMap((record) => record.runs).flatMap((run) => run.warnings);
  const heading = ({ version, node, machine }: BenchRecord): string =>
    `${label}: ${counted(runs.length, 'run')}, mete ${version}, Node ${node}, ${machine.cpu} x ${machine.cpus}`;

  return new Set([...records.map(heading), ...warnings.map((warning) => `   warning: ${warning}`)]);
}

function wasMostlyBusy(runs: readonly RunRecord[]): boolean {
  return runs.filter(({ warnings }) => warnings.includes(BUSY_WARNING)).length > runs.length / 2;
}

/** Each case and contender of a side, from the first record that has it. */
function distinctRuns(side: Side<BenchRecord>): RunRecord[] {
  const records = side.runs.map(({ result }) => result);
  return records.flatMap(({ runs }, at) =>
    runs.filter((run) => records.slice(0, at).every((earlier) => counterpart(run, earlier) === undefined)),
  );
}

/** Prints the comparison, and returns the exit code. */
export function compareRecords(
  a: Side<BenchRecord>,
  b: Side<BenchRecord>,
  threshold: number | null,
  problems: readonly Problem[],
  out: Print,
): number {
  const changes: Change[] = [];
  const faults: string[] = [];

  const first = a.runs[0]!;
  for (const { file, result } of [...a.runs, ...b.runs]) {
    faults.push(...failuresOf(file, result));
    if (!isDeepStrictEqual(describedCluster(first.result), describedCluster(result)))
      faults.push(`${first.file} and ${file} describe different clusters`);
  }

  for (const line of [...conditionsOf('A', a), ...conditionsOf('B', b)]) out(printableCell(line));

  for (const run of distinctRuns(a)) {
    const title = titleOf(run);
    const earlier = a.runs.flatMap(({ result }) => counterpart(run, result) ?? []);
    const later = b.runs.flatMap(({ result }) => counterpart(run, result) ?? []);
    if (later.length === 0) {
      faults.push(`B lacks ${title}`);
      continue;
    }

    const problem = [...problems, OWN_CLUSTER].find(({ name }) => name === run.problem);
    const steps: Step[] = [];
    for (const { metric: name } of run.measurements) {
      const after = estimatesOf(later, name, problem);
      if (after.length === 0) faults.push(`B lacks ${title}: ${name}`);
      else steps.push({ name, before: estimatesOf(earlier, name, problem), after });
    }
    out(`\n${wrapWords(title, 80, '  ')}\n${tableOf(steps, problem)}`);

    const wasBusier = wasMostlyBusy(later) && !wasMostlyBusy(earlier);
    for (const { name, before, after } of steps) {
      const shortestBefore = shortestTimes(earlier, name, problem);
      const shortestAfter = shortestTimes(later, name, problem);
      changes.push({
        name: `${title}: ${name}`,
        better: 'less',
        before: mediansOf(before),
        after: mediansOf(after),
        wasBusier,
        shortest: shortestBefore && shortestAfter && { before: shortestBefore, after: shortestAfter },
      });
    }
  }
  out(['', ...SPREAD_LEGEND].join('\n'));

  if (threshold !== null) return reportGate({ changes, faults, doubts: [] }, threshold, out);
  for (const fault of faults) out(printableCell(`warning: ${fault}`));
  return ExitCode.OK;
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
    return compareRecords(a!, b!, threshold, problems, console.log);
  } catch (error) {
    return printError(error, console.error);
  }
}
