/** `mete bench compare A.json B.json`: two records of `--json` side by side, and a gate for CI. */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { errorMessage, invalid } from '../../src/base/errors.js';
import { printableCell } from '../../src/base/printable.js';
import { plainBlocks } from '../../src/clients/cli/help/format.js';
import { readThreshold, reportGate, THRESHOLD_HELP } from '../../src/clients/cli/regression-gate.js';
import { ExitCode, printError } from '../../src/clients/cli/report-error.js';
import { formatTable, wrapWords } from '../../src/clients/cli/table.js';
import { readStoredJsonFile } from '../../src/platform/settings/text-file.js';
import type { Change } from '../../src/sim/report/regression.js';
import OWN_CLUSTER from '../allocator/own-cluster/scenario.js';
import { digits, shortDuration } from './numbers.js';
import { type Problem, sizeText } from './problem.js';
import { type BenchRecord, recordFaults, type RunRecord } from './record.js';
import { inPhase } from './report-overview.js';
import { type Estimate, estimate, ratioText, samplesByProcess, SPREAD_LEGEND, spreadText } from './spread.js';

const USAGE = 'mete bench compare A.json B.json [--threshold PERCENT]';
const HELP = [
  `Usage: ${USAGE}`,
  'compare two files of mete bench --json; A is the baseline',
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

/** By step. A problem with separate cold and warm times is compared by the warm ones. */
function estimatesOf(run: RunRecord, problem: Problem | undefined): Map<string, Estimate> {
  const { measurements } = problem?.phaseNotes === undefined ? run : inPhase(run, 'warm');
  return new Map(measurements.map((one) => [one.metric, estimate(samplesByProcess(one))]));
}

function tableOf(changes: readonly Change[], problem: Problem | undefined): string {
  const rows = changes.map(({ name, before, after }) => {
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

/** Prints the comparison, and returns the exit code. */
export function compareRecords(
  a: BenchRecord,
  b: BenchRecord,
  threshold: number | null,
  problems: readonly Problem[],
  out: Print,
): number {
  const changes: Change[] = [];
  const faults = [...failuresOf('A', a), ...failuresOf('B', b)];
  if (!isDeepStrictEqual(describedCluster(a), describedCluster(b))) faults.push('A and B describe different clusters');

  for (const [name, { version, node, machine, runs }] of Object.entries({ A: a, B: b })) {
    out(printableCell(`${name}: mete ${version}, Node ${node}, ${machine.cpu} x ${machine.cpus}`));
    for (const warning of new Set(runs.flatMap(({ warnings }) => warnings)))
      out(printableCell(`   warning: ${warning}`));
  }

  for (const run of a.runs) {
    const title = titleOf(run);
    const matches = b.runs.filter((one) => titleOf(one) === title);
    const other = matches.find((one) => one.case === run.case) ?? matches[0];
    if (other === undefined) {
      faults.push(`B lacks ${title}`);
      continue;
    }

    const problem = [...problems, OWN_CLUSTER].find(({ name }) => name === run.problem);
    const later = estimatesOf(other, problem);
    const steps: Change[] = [];
    for (const [name, before] of estimatesOf(run, problem)) {
      const after = later.get(name);
      if (after === undefined) faults.push(`B lacks ${title}: ${name}`);
      else steps.push({ name, better: 'less', before, after });
    }
    out(`\n${wrapWords(title, 80, '  ')}\n${tableOf(steps, problem)}`);
    changes.push(...steps.map((step) => ({ ...step, name: `${title}: ${step.name}` })));
  }
  out(['', ...SPREAD_LEGEND].join('\n'));

  if (threshold !== null) return reportGate({ changes, faults }, threshold, out);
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
    return compareRecords(readRecord(positionals[0]!), readRecord(positionals[1]!), threshold, problems, console.log);
  } catch (error) {
    return printError(error, console.error);
  }
}
