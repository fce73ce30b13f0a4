/** The command `mete bench`: reads its options, runs the cases, and prints and writes the results. */
import { constants } from 'node:os';
import { customSorterNames, type SorterIdentity, sorterText } from '../src/allocator/roles/custom-sorter.js';
import { printError } from '../src/clients/cli/report-error.js';
import { checkResultFiles, divertConsole, usesStandardOutput, writeResult } from '../src/clients/cli/result-files.js';
import { paragraph, terminalOf } from '../src/clients/cli/result-text.js';
import type { TerminalSize } from '../src/clients/cli/table.js';
import { ENGINE_NOTE, loadSorters } from '../src/daemon/settings/sorters.js';
import { checkBudgets, readBudgets } from './harness/budgets.js';
import { calibrate, type Calibration, commitOf, describeMachine, packageVersion } from './harness/machine.js';
import { USAGE_LINE } from './harness/help.js';
import { type BenchOptions, readOptions } from './harness/options.js';
import { type Case, hasPhases, type Problem } from './harness/problem.js';
import type { BenchRecord, RunRecord, Verdict } from './harness/record.js';
import { reportHtml } from './harness/report-html.js';
import { pipedCase, pipedClosing } from './harness/report-pipe.js';
import { answerTo, caseText, closingText, summaryOf, verdictText } from './harness/report-text.js';
import { casesOf, findAbsent, type Findings, forkingRunner, plannedJobs, runSession } from './harness/session.js';
import { watchedRunner } from './harness/watched-runner.js';

const EXIT_FAILED = 1;
const EXIT_USAGE = 64;
/** Of a problem whose budgets are exceeded. */
const MAX_MEASUREMENTS = 4;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** `script` is the program that runs a case in a child process. Resolves to the exit code. */
export async function runCommand(argv: readonly string[], script: string): Promise<number> {
  if (argv[0] === 'capacity') return (await import('./curves/capacity.js')).runCapacity(argv.slice(1));
  if (argv[0] === 'curves') return (await import('./curves/curves.js')).runCurves(argv.slice(1));

  const { PROBLEMS } = await import('./problems.js');
  if (argv[0] === 'compare') return (await import('./harness/compare-records.js')).runCompare(argv.slice(1), PROBLEMS);

  const request = readOptions(argv, PROBLEMS);
  if ('text' in request) {
    console.log(paragraph(request.text, terminalOf(process.stdout), '  '));
    return 0;
  }
  if ('wrong' in request) {
    console.error(`${request.wrong}\n${USAGE_LINE}; --help lists the options`);
    return EXIT_USAGE;
  }
  if ('peersOf' in request) return (await comparePeers(request.peersOf)) ? 0 : EXIT_FAILED;
  const { options } = request;
  let sorters: SorterIdentity[];
  try {
    checkResultFiles(options);
    divertConsole(options);
    sorters = await customSortersOf(options);
  } catch (error) {
    return printError(error, console.error);
  }
  const before = calibrate();
  const stop = new AbortController();
  const interrupt = (signal: NodeJS.Signals): void => stop.abort(signal);
  for (const signal of SIGNALS) process.once(signal, interrupt);
  try {
    const found = await runAndShow(options, script, stop.signal);
    const verdicts = options.budgets ? await checkAllBudgets(options, found, script, stop.signal) : [];
    // An interrupted run without figures leaves the files of an earlier run alone.
    const isWritten =
      (!stop.signal.aborted || found.runs.length > 0) && report(options, before, found, verdicts, sorters);
    if (stop.signal.aborted) return 128 + constants.signals[stop.signal.reason as NodeJS.Signals];
    const missing = options.requiresAll && found.absent.length > 0;
    const isUnchecked = options.budgets && verdicts.every((verdict) => verdict.ratio === null);
    if (isUnchecked) console.error('no budget was checked; use --budgets without options that select what is run');
    const hasFailed = found.failures.length > 0 || verdicts.some((verdict) => !verdict.kept);
    return hasFailed || missing || isUnchecked || !isWritten ? EXIT_FAILED : 0;
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
  }
}

/** Imports the sorters of the user, so that a wrong path fails before anything is measured. Throws MeteError. */
async function customSortersOf({ cluster, problems, scale }: BenchOptions): Promise<SorterIdentity[]> {
  if (cluster === null) return [];

  const byPath = new Map<string, SorterIdentity>();
  for (const { size } of problems[0]!.scales[scale]) {
    for (const sorter of Object.values(customSorterNames(await loadSorters(size)))) byPath.set(sorter.name, sorter);
  }
  if (byPath.size > 0) console.error(`mete: ${ENGINE_NOTE}`);
  return [...byPath.values()];
}

/** Prints text for people, beside a result on standard output. */
function show(options: BenchOptions, text: string): void {
  if (usesStandardOutput(options)) console.error(text);
  else console.log(text);
}

/** If a script reads the tables, their answer goes to standard error. */
function showPiped(options: BenchOptions, answer: string | null, text: string): void {
  if (answer !== null) console.error(answer);
  show(options, text);
}

function terminalFor(options: BenchOptions): TerminalSize {
  return terminalOf(usesStandardOutput(options) ? process.stderr : process.stdout);
}

/** Prints the end of the output, and writes the files. Returns whether all were written. */
function report(
  options: BenchOptions,
  before: Calibration,
  found: Findings,
  verdicts: Verdict[],
  sorters: readonly SorterIdentity[],
): boolean {
  const record: BenchRecord = {
    schema: 1,
    version: packageVersion(),
    commit: commitOf(),
    node: process.version,
    at: new Date().toISOString(),
    scale: options.scale,
    ...(options.cluster === null ? {} : { cluster: options.cluster }),
    ...(sorters.length === 0 ? {} : { sorters }),
    machine: describeMachine(),
    calibration: { before, after: calibrate() },
    ...found,
    verdicts,
  };
  const { isOverview, problems } = options;
  const terminal = terminalFor(options);
  if (terminal.isTerminal) show(options, closingText(record, problems, { terminal, isOverview }));
  else showPiped(options, summaryOf(record, problems, isOverview), pipedClosing(record, problems, isOverview));
  for (const sorter of sorters) show(options, paragraph(`sorter: ${sorterText(sorter)}`, terminal, '  '));

  const hasJson = options.json === null || tryWrite('--json', options.json, `${JSON.stringify(record, null, 1)}\n`);
  const hasHtml = options.html === null || tryWrite('--html', options.html, reportHtml(record, problems, isOverview));
  return hasJson && hasHtml;
}

/** Writes a result file, or prints why it cannot be written. */
function tryWrite(flag: string, path: string, text: string): boolean {
  try {
    writeResult(flag, path, [text], process.stdout);
    return true;
  } catch (error) {
    printError(error, console.error);
    return false;
  }
}

/** Compares problems with their peers. Resolves to whether all runs succeeded. */
async function comparePeers(problems: readonly Problem[]): Promise<boolean> {
  let succeeded = true;
  for (const problem of problems) succeeded = ((await problem.comparePeers?.()) ?? true) && succeeded;
  return succeeded;
}

async function runAndShow(options: BenchOptions, script: string, stop: AbortSignal): Promise<Findings> {
  const { problems, isOverview } = options;
  const isTitleFirst = casesOf(problems[0]!, options).length > 1 || (problems.length > 1 && !isOverview);
  const layout = { terminal: terminalFor(options), isOverview, isTitleFirst };
  const showCase = (problem: Problem, one: Case, runs: readonly RunRecord[]): void => {
    // What --html adds to the overview is only for the page.
    if (isOverview && !hasPhases(problem)) return;

    if (layout.terminal.isTerminal) show(options, `${caseText(problem, one, runs, layout)}\n`);
    else showPiped(options, answerTo(problem, runs), `${pipedCase(problem, one, runs, isOverview)}\n`);
  };

  const absent = await findAbsent(options);
  const runner = watchedRunner(forkingRunner(script, stop), plannedJobs(options, absent));
  return runSession(options, runner, showCase, stop, absent);
}

/** Checks the budgets; those exceeded are measured again, because the machine may have been busy. */
async function checkAllBudgets(
  options: BenchOptions,
  found: Findings,
  script: string,
  stop: AbortSignal,
): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  for (const problem of options.problems) {
    const budgets = readBudgets(problem);
    const runs = [...found.runs];
    let checked = checkBudgets(problem.name, budgets, runs, options.scale);
    for (let measured = 1; measured < MAX_MEASUREMENTS; measured++) {
      const exceeded = checked.filter((verdict) => !verdict.kept);
      if (exceeded.length === 0 || stop.aborted) break;
      const lines = [...exceeded.map(verdictText), `measuring ${problem.name} again\n`];
      show(options, paragraph(lines.join('\n'), terminalFor(options), '  '));
      const again = await runAndShow({ ...options, problems: [problem] }, script, stop);
      found.failures.push(...again.failures);
      runs.push(...again.runs);
      checked = checkBudgets(problem.name, budgets, runs, options.scale);
    }
    verdicts.push(...checked);
  }
  return verdicts;
}
