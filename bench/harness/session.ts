/**
 * The parent process: runs each case with each contender in a separate process, compares the results, and keeps figures
 * only if all agree.
 */
import { fork } from 'node:child_process';
import { hasBudget, readBudgets } from './budgets.js';
import { CONTENDERS, missingReason } from './contenders.js';
import { type BenchOptions, gridOf } from './options.js';
import { firstDifference, JOB_FLAG, mergeOutcomes, type Outcome } from './measure-case.js';
import type { Case, ContenderName, Problem, Scale, Size } from './problem.js';
import { type Absence, type Failure, INTERRUPTED, type RunRecord, runRecord } from './record.js';
import type { Result } from './run.js';

/** The job of a child process. */
export interface Job {
  readonly problem: string;
  readonly size: Size;
  readonly contender: ContenderName;
  readonly scale: Scale;
  readonly repeats: number;
  readonly warmUps: number;
  readonly input?: unknown;
}

/** The response of a child process. */
export type JobResult = { readonly outcome: Outcome } | { readonly error: string };

/** Runs one job, usually in another process. */
export type Runner = (job: Job) => Promise<JobResult>;

/**
 * Runs jobs in child processes of the program at `script`, with the flags of this process and `gc` exposed. Each has
 * its own process group, with the servers that it starts. The reason of `stop` is the signal that ends the group.
 */
export function forkingRunner(script: string, stop: AbortSignal): Runner {
  const execArgv = [...process.execArgv.filter((arg) => arg !== '--expose-gc'), '--expose-gc'];
  return (job) =>
    new Promise((done) => {
      if (stop.aborted) return done({ error: 'interrupted' });

      const child = fork(script, [JOB_FLAG, JSON.stringify(job)], { execArgv, detached: true });
      const end = (): void => {
        if (child.pid !== undefined) process.kill(-child.pid, stop.reason as NodeJS.Signals);
      };
      stop.addEventListener('abort', end);
      let answer: JobResult = { error: 'the process exited without a result' };
      child.once('message', (message) => {
        answer = message as JobResult;
      });
      child.once('error', (error) => done({ error: error.message }));
      child.once('exit', (code, signal) => {
        stop.removeEventListener('abort', end);
        if ('outcome' in answer && code !== 0) answer = { error: `the process exited: ${signal ?? `code ${code}`}` };
        done(answer);
      });
    });
}

/** The results of a session. */
export interface Findings {
  readonly runs: RunRecord[];
  readonly absent: Absence[];
  readonly failures: Failure[];
}

/** The sizes that a problem runs at. */
export function casesOf(problem: Problem, options: BenchOptions): readonly Case[] {
  const cases = problem.scales[options.scale];
  const base = cases.find((one) => one.name === 'large') ?? cases[0]!;
  if (options.values.size === 0) return options.isSurvey ? [base] : cases;

  const grid = gridOf(base.size, options.values);
  return grid.map((size, i) => ({ ...base, name: grid.length === 1 ? 'custom' : `custom-${i + 1}`, size }));
}

/** The selected contenders of a case that are available. */
function contendersOf(problem: Problem, one: Case, options: BenchOptions, absent: readonly Absence[]): ContenderName[] {
  const budgets = options.budgetsOnly ? readBudgets(problem) : null;
  return options.contenders.filter((name) => {
    if (budgets !== null && !hasBudget(budgets, options.scale, one.name, name)) return false;
    const isMeant = one.contenders === undefined || one.contenders.includes(name);
    return problem.contenders[name] !== undefined && isMeant && !absent.some(({ contender }) => contender === name);
  });
}

/** The contenders take turns, so that a busy time of the machine does not hit only one of them. */
function turnsOf(contenders: readonly ContenderName[], one: Case, options: BenchOptions): ContenderName[] {
  return Array.from({ length: options.processes ?? one.processes ?? 1 }, () => contenders).flat();
}

export type PlannedJob = Pick<Job, 'problem' | 'size' | 'contender'>;

/** The jobs of a session, in order. */
export function plannedJobs(options: BenchOptions, absent: readonly Absence[]): PlannedJob[] {
  return options.problems.flatMap((problem) =>
    casesOf(problem, options).flatMap((one) => {
      const turns = turnsOf(contendersOf(problem, one, options, absent), one, options);
      return turns.map((contender) => ({ problem: problem.name, size: one.size, contender }));
    }),
  );
}

/** The selected contenders that this machine cannot run. */
export async function findAbsent(options: BenchOptions): Promise<Absence[]> {
  const needed = options.contenders.filter((name) => options.problems.some(({ contenders }) => name in contenders));
  const absent: Absence[] = [];
  for (const contender of needed) {
    const reason = await missingReason(contender);
    if (reason !== null) absent.push({ contender, reason });
  }
  return absent;
}

/** Runs one case with all its contenders; adds their runs, or one failure. */
async function runCase(
  problem: Problem,
  one: Case,
  options: BenchOptions,
  runner: Runner,
  found: Findings,
  stop?: AbortSignal,
): Promise<void> {
  const { scale, warmUps } = options;
  const { size, input } = one;
  const repeats = options.repeats ?? one.repeats ?? 1;
  const contenders = contendersOf(problem, one, options, found.absent);
  const outcomes = new Map(contenders.map((contender) => [contender, [] as Outcome[]]));
  const fail = (reason: string): void => void found.failures.push({ problem: problem.name, case: one.name, reason });

  let first: { contender: ContenderName; results: readonly Result[] } | null = null;
  for (const contender of turnsOf(contenders, one, options)) {
    const answer = await runner({ problem: problem.name, size, contender, scale, repeats, warmUps, input });
    if (stop?.aborted) return;
    if ('error' in answer) return fail(`${contender}: ${answer.error}`);

    const { outcome } = answer;
    first ??= { contender, results: outcome.results };
    const difference = firstDifference(first.results, outcome.results);
    if (difference !== null) return fail(`${first.contender} and ${contender} have different results: ${difference}`);
    outcomes.get(contender)!.push(outcome);
  }

  for (const [contender, own] of outcomes) {
    const { engine } = CONTENDERS[contender];
    found.runs.push(runRecord({ problem: problem.name, case: one.name, size, contender, engine }, mergeOutcomes(own)));
  }
}

/**
 * Runs all problems; `show` is called after each case with its runs (none if it failed). After `stop`, the current case
 * counts as failed, and no other starts.
 */
export async function runSession(
  options: BenchOptions,
  runner: Runner,
  show: (problem: Problem, one: Case, runs: readonly RunRecord[]) => void,
  stop?: AbortSignal,
  absent?: Absence[],
): Promise<Findings> {
  const found: Findings = { runs: [], absent: absent ?? (await findAbsent(options)), failures: [] };
  for (const problem of options.problems) {
    for (const one of casesOf(problem, options)) {
      if (contendersOf(problem, one, options, []).length === 0) continue;
      const before = found.runs.length;
      if (!stop?.aborted) await runCase(problem, one, options, runner, found, stop);
      if (stop?.aborted) {
        found.failures.push({ problem: problem.name, case: one.name, reason: `${INTERRUPTED} ${String(stop.reason)}` });
        return found;
      }
      show(problem, one, found.runs.slice(before));
    }
  }
  return found;
}
