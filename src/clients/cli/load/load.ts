/** `mete load`: runs one load test or a search for the highest rate, and prints and writes the result. */
import { errorMessage, invalid } from '../../../base/errors.js';
import type { LoadConfiguration, TestConfiguration } from '../../../daemon/settings/load-settings.js';
import { checkOutputs, writeOutput } from '../../../platform/storage/output-file.js';
import { loadAnswer } from '../../../sim/load/answer.js';
import { comparisonAnswer, gateReservations } from '../../../sim/load/comparison-answer.js';
import { comparisonReport } from '../../../sim/load/comparison-report.js';
import { loadReport } from '../../../sim/load/load-report.js';
import { parseObjective } from '../../../sim/load/objective.js';
import { heldRate, lacksSamples } from '../../../sim/load/ramp.js';
import { compareWithFirst } from '../../../sim/load/regressions.js';
import { type LoadResult, readResult, type Search, type Trial } from '../../../sim/load/result.js';
import { hasSteadyRate, longestTaskMs } from '../../../sim/load/scenarios.js';
import { DEFAULT_LIMIT, searchRate } from '../../../sim/load/search.js';
import { isLimited, OUTCOME_TEXTS } from '../../../sim/load/verdict.js';
import { reportPage } from '../../../sim/report/page.js';
import { readSide } from '../compared-runs.js';
import { type CommandContext, ExitCode } from '../context.js';
import { gateAnswer, reportGate } from '../regression-gate.js';
import { checkResultFiles, contextBeside, ONLY_FILES, writeResult } from '../result-files.js';
import { paragraph, printAnswer, terminalOf } from '../result-text.js';
import { watchSignals } from './interrupts.js';
import { runOneTest, type TestEnd, type TestPlan } from './one-test.js';
import { comparisonText, resultText, trialLine } from './output.js';
import { openWorkload, setupOf } from './setup.js';

/** Default growth and maximum duration of a test with an objective. */
const RAMP = { growth: 1.25, durationMs: 600_000 };

/** Default duration of the run that confirms the highest rate, after its warm-up. */
const LONG_RUN_MS = 60_000;

/** Runs a scenario and returns the exit code. `masterSource` is the flag or variable that named the master. */
export function load(
  name: string,
  config: LoadConfiguration,
  context: CommandContext,
  masterSource: string,
): Promise<number> {
  const objective = config.until === undefined ? null : parseObjective(config.until);
  const setup = setupOf(name, config, objective === null ? {} : RAMP);
  return runTest({ setup, objective, config, masterSource }, context);
}

/** Runs a scenario or plays trace files, and returns the exit code. */
export async function runTest(given: Omit<TestPlan, 'opened'>, context: CommandContext): Promise<number> {
  const { setup, config } = given;
  checkResultFiles(config, setup.trace?.files);
  const opened = await openWorkload(setup);
  if (opened.note !== undefined) contextBeside(config, context).out(paragraph(opened.note, context.terminal));
  for (const text of opened.warnings ?? []) context.err(`mete: warning: ${text}`);

  const interrupts = watchSignals();
  try {
    return await runOneTest({ ...given, opened }, context, interrupts, (end) => report(end, config, context));
  } finally {
    interrupts.close();
    opened.close();
  }
}

/** Finds the highest rate of a scenario, and returns the exit code. Each run starts its own master. */
export async function findHighestRate(
  name: string,
  config: LoadConfiguration,
  context: CommandContext,
  masterSource: string,
): Promise<number> {
  const limit = parseObjective(config.until ?? DEFAULT_LIMIT);
  const base = setupOf(name, config);
  const { rate: firstRate, warmUpMs, stepMs, growth } = base.parameters;
  if (!hasSteadyRate(base) || growth !== 1) {
    const hint =
      'use a scenario such as steady or jobs, with a --rate above 0 and without --tasks, --growth and --restart-at';
    throw invalid('scenario', name, 'its tasks do not arrive at one rate', hint);
  }
  checkResultFiles(config);

  const interrupts = watchSignals();
  const ends: TestEnd[] = [];
  // A run that is not longer than its tasks has no verdict.
  const shortMs = Math.max(warmUpMs + stepMs, 2 * longestTaskMs(base));
  const longMs = config.durationMs ?? Math.max(warmUpMs + LONG_RUN_MS, 2 * longestTaskMs(base));

  const runAt = async (rate: number, isLong: boolean, stretch: number, shortRunsLeft: number): Promise<LoadResult> => {
    const durationMs = stretch * (isLong ? longMs : shortMs);
    const later = isLong
      ? { runsLeft: 0, laterMs: 0 }
      : { runsLeft: shortRunsLeft + 1, laterMs: shortRunsLeft * shortMs + longMs };
    const setup = { ...base, parameters: { ...base.parameters, rate, durationMs } };
    const plan = {
      setup,
      opened: await openWorkload(setup),
      config,
      objective: null,
      masterSource,
      trial: ends.length,
      limit,
      outlook: { run: ends.length + 1, ...later },
    };
    await runOneTest(plan, context, interrupts, (end) => ends.push(end));
    return ends.at(-1)!.result;
  };
  let latest: LoadResult | null = null;
  const onTrial = (trial: Trial, last: LoadResult, search: Search): void => {
    latest = { ...last, search };
    // A search takes minutes, so its files are up to date after each run.
    save(latest, config, ONLY_FILES);
    context.err(paragraph(trialLine(trial), terminalOf(process.stderr), '  '));
  };

  const endAfter = (error: unknown): TestEnd => {
    if (latest === null) throw error;

    const cause = interrupts.isStopped() ? { isCut: true } : { failure: errorMessage(error) };
    return { result: { ...latest, ...cause }, failure: { error } };
  };

  try {
    const end = await searchRate(firstRate, limit, runAt, onTrial).then(
      ({ last, search }): TestEnd => ({ result: { ...last, search }, failure: ends.at(-1)!.failure }),
      endAfter,
    );
    return report(end, config, context);
  } finally {
    interrupts.close();
  }
}

/** Compares results of `--json` and returns the exit code. */
export function compareLoads(
  paths: readonly string[],
  { html, threshold }: { readonly html?: string; readonly threshold?: number },
  context: Pick<CommandContext, 'out' | 'err' | 'terminal'>,
): number {
  if (threshold !== undefined && paths.length < 2)
    throw invalid('results', paths[0], '--threshold needs two', 'give the baseline first, then the new result');

  const sides = paths.map((path) => readSide(path, readResult));
  const files = sides.flatMap(({ runs }) => runs.map(({ file }) => file));
  checkOutputs({ '--html': html }, files);

  const { out, terminal } = context;
  const comparison = compareWithFirst(sides);
  const answer =
    threshold === undefined
      ? comparisonAnswer(sides)
      : [gateAnswer(comparison, threshold), ...gateReservations(sides)].join(' ');
  printAnswer(answer, context);
  out(comparisonText(sides, terminal));

  if (html !== undefined) writeOutput('--html', html, [reportPage(comparisonReport(sides, answer))]);
  return threshold === undefined ? ExitCode.OK : reportGate(comparison, threshold, out, terminal);
}

function save(result: LoadResult, { json, html }: TestConfiguration, output: Pick<CommandContext, 'write'>): void {
  if (json !== undefined) writeResult('--json', json, [`${JSON.stringify(result)}\n`], output);
  if (html !== undefined) writeResult('--html', html, [reportPage(loadReport(result))], output);
}

/** Writes and prints a result, and returns the exit code. Throws the error that has ended the test early. */
function report({ result, failure }: TestEnd, config: TestConfiguration, context: CommandContext): number {
  const beside = contextBeside(config, context);
  const { terminal } = beside;
  const out = (text: string): void => beside.out(paragraph(text, terminal, '  '));
  const err = (text: string): void => beside.err(paragraph(text, terminalOf(process.stderr), '  '));

  // The files come first, because the terminal may be gone.
  try {
    save(result, config, context);
  } finally {
    printAnswer(loadAnswer(result), beside);
    beside.out(resultText(result, terminal));
  }
  if (failure !== null) throw failure.error;

  const { isCut, problems, counts } = result;
  if (isCut) {
    err('mete: the test was interrupted; lost tasks cannot be detected');
    return ExitCode.CANCELLED;
  }
  for (const problem of problems) err(`mete: ${problem}`);
  if (problems.length > 0) return ExitCode.FAILED;

  out(`no tasks lost: ${counts.ended} tasks completed exactly once; no resources are left allocated`);
  if (lacksSamples(result)) {
    err('mete: the objective has no samples; give --until a measurement that this scenario has');
    return ExitCode.FAILED;
  }

  const overload = config.allowOverload ? null : overloadOf(result);
  if (overload === null) return ExitCode.OK;

  err(`mete: ${overload}; --allow-overload accepts that`);
  return ExitCode.FAILED;
}

/** Why the requested rate was not held; null if it was, or if none was requested. */
function overloadOf(result: LoadResult): string | null {
  const { setup, verdict, search, objective } = result;
  if (search !== undefined) return heldRate(result) === null ? 'no rate was confirmed' : null;
  if (objective !== undefined && verdict?.isReached === true && !isLimited(verdict)) {
    return `no rate was held before ${objective.text}`;
  }

  // With an objective the verdict is that of the last step that was held, if there is one.
  if (verdict === undefined || !isLimited(verdict) || !hasSteadyRate(setup)) return null;
  return `${objective === undefined ? 'the rate was not' : 'no rate was'} held: the test was ${OUTCOME_TEXTS[verdict.outcome]}`;
}
