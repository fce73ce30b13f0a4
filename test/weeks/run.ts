/** `npm run test:weeks`: plans the plays, runs them side by side, shrinks failures, and reports. See README.md. */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { builtCommit } from '../../scripts/lib/other-commit.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';
import { LAST_RELEASE, releasedProgram } from '../compat/released-program.js';
import { obstacle, playIsolated } from './isolate.js';
import {
  allPairsPlan,
  FINAL_KINDS,
  forGoodPlan,
  formatSteps,
  ignorancePlan,
  KINDS,
  pairsIn,
  parseSteps,
  shortPlan,
  type Step,
  volumePlan,
} from './plan.js';
import type { Outcome } from './play.js';
import { postgresPrograms } from './postgres.js';
import { PROMISES } from './promises.js';
import { shrink } from './shrink.js';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    'all-pairs': { type: 'boolean', default: false },
    'for-good': { type: 'boolean', default: false },
    seed: { type: 'string', default: '1' },
    plays: { type: 'string' },
    parallel: { type: 'string', default: String(Math.min(8, 2 * availableParallelism())) },
    shrink: { type: 'string', default: '20' },
    timeout: { type: 'string', default: '120' },
    build: { type: 'string' },
    from: { type: 'string' },
    ignore: { type: 'string' },
  },
});

interface Result extends Outcome {
  readonly steps: readonly Step[];
  readonly directory: string;
}

function integer(flag: string, text: string, min: number, max = Number.MAX_SAFE_INTEGER): number {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw new Error(`--${flag} ${text}: expected an integer from ${min} to ${max}`);
}

function skip(reason: string): never {
  console.log(`the test of a team's weeks SKIPPED: ${reason}\n0 passed, 0 failed, 1 skipped`);
  process.exit();
}

async function programOf(build: string | undefined): Promise<string> {
  return join(build === undefined ? ROOT : await builtCommit(build), 'dist', 'bin', 'mete.js');
}

async function formerProgram(): Promise<string> {
  if (flags.from !== undefined) return programOf(flags.from);

  const released = await releasedProgram(LAST_RELEASE);
  return 'program' in released ? released.program : skip(released.missing);
}

function ignoredPromises(): string[] {
  const names = flags.ignore?.split(',') ?? [];
  const unknown = names.find((name) => !PROMISES.some((promise) => promise === name));
  if (unknown !== undefined) throw new Error(`--ignore ${unknown}: the promises are ${PROMISES.join(', ')}`);

  return names;
}

function choosePlan(): Step[][] {
  if (positionals.length > 0) return [parseSteps(positionals)];
  if (flags['for-good']) return forGoodPlan(seed);

  return [...(flags['all-pairs'] ? allPairsPlan(seed) : shortPlan(seed)), ...ignorancePlan(seed), ...volumePlan(seed)];
}

async function sideBySide<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const waiting = items.values();
  const workers = Array.from({ length: parallel }, async () => {
    for (const item of waiting) await work(item);
  });
  await Promise.all(workers);
}

/** Only a failed play keeps its logs. */
async function play(steps: readonly Step[]): Promise<Result> {
  const directory = join(logs, String(++playCount));
  const outcome = await playIsolated({ ...settings, steps, directory });
  if (outcome.failure === null) rmSync(directory, { recursive: true });

  return { ...outcome, steps, directory };
}

function stepsTaken({ steps, passed }: Result): Step[] {
  return steps.slice(0, passed + 1);
}

function printFailure(result: Result): void {
  console.log(`  ${result.failure!.promise}: ${result.failure!.message.replaceAll('\n', '\n    ')}`);
  console.log(`  steps: ${formatSteps(stepsTaken(result))}\n  logs: ${result.directory}`);
}

async function printShortest(failed: Result): Promise<void> {
  const { promise } = failed.failure!;
  let shortest = failed;

  async function failsAlike(steps: readonly Step[]): Promise<Step[] | null> {
    const result = await play(steps);
    if (result.failure?.promise !== promise) return null;

    shortest = result;
    return stepsTaken(result);
  }
  await shrink(stepsTaken(failed), failsAlike, shrinkAttempts);

  console.log(`seed ${seed}: the shortest sequence found that breaks "${promise}"`);
  printFailure(shortest);
}

const seed = integer('seed', flags.seed, 0);
const parallel = integer('parallel', flags.parallel, 1);
const shrinkAttempts = integer('shrink', flags.shrink, 0);
const plan = choosePlan();
const numbers =
  flags.plays?.split(',').map((one) => integer('plays', one, 1, plan.length)) ?? plan.map((_, i) => i + 1);

const reason = obstacle();
if (reason !== null) skip(reason);
const needsPostgres = plan.flat().some(({ kind }) => FINAL_KINDS.some((one) => one === kind));
if (needsPostgres && postgresPrograms() === undefined) skip('it needs PostgreSQL');

const settings = {
  ignored: ignoredPromises(),
  timeoutMs: 1000 * integer('timeout', flags.timeout, 1),
  program: await programOf(flags.build),
  formerProgram: await formerProgram(),
};

const logs = mkdtempSync(join(tmpdir(), 'weeks-'));
chmodSync(logs, 0o755); // tasks run as other users
let playCount = 0;

console.log(`seed ${seed}`);
const results: Result[] = [];
await sideBySide(numbers, async (number) => {
  const beginMs = performance.now();
  const result = await play(plan[number - 1]!);
  results.push(result);

  const seconds = Math.round((performance.now() - beginMs) / 1000);
  const verdict = result.failure === null ? 'ok' : 'FAILED';
  console.log(`${verdict} play ${number} of ${plan.length}: ${stepsTaken(result).length} steps in ${seconds} s`);
  for (const allowance of result.allowances) console.log(`  allowed: ${allowance}`);
  if (result.failure !== null) printFailure(result);
});

// For each broken promise, the failure with the fewest steps is shrunk.
const failures = results.filter(({ failure }) => failure !== null).sort((a, b) => b.passed - a.passed);
const byPromise = new Map(failures.map((result) => [result.failure!.promise, result]));
if (shrinkAttempts > 0) await sideBySide([...byPromise.values()], printShortest);

const pairs = new Set(results.flatMap(({ steps, passed }) => pairsIn(steps, passed)));
if (pairs.size > 0)
  console.log(`${pairs.size} of ${KINDS.length ** 2} ordered pairs of ${KINDS.length} kinds of steps have passed`);
console.log(`${results.length - failures.length} passed, ${failures.length} failed`);

if (failures.length === 0) {
  rmSync(logs, { recursive: true });
} else {
  console.log('to play a sequence again: npm run test:weeks -- STEP…');
  process.exitCode = 1;
}
