/**
 * `npm run bench -- --against COMMIT [PROBLEM …] [--quick] [--repeats N]`: runs benchmarks alternately on this checkout
 * and on another, which scripts/bench.mjs has built. Its arguments begin with the name and the folder of that one.
 * Exits with 1 if a figure has regressed.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { packageFolder } from '../../src/base/package-folder.js';
import { floorsText, measureFloors, measureHeadline } from '../agent/command-tasks/headline.js';
import { timeProgram } from '../agent/command-tasks/peers/programs.js';
import { sizeText } from '../harness/problem.js';
import type { BenchRecord } from '../harness/record.js';
import { measureWordCount } from '../modules/wordcount/headline.js';
import { PROBLEMS } from '../problems.js';
import { compareRounds, comparisonTable, type Figures } from './compare.js';
import { loadMeasurements } from './load.js';

const COMMANDS = 'command-tasks';
/** The problems that run by default, with the contender that is mete as users run it. */
const HEADLINES: Readonly<Record<string, string>> = {
  [COMMANDS]: 'cluster',
  'decline-offers': 'native',
  cluster: 'cluster',
};
/** The problems that are measured through the program of each checkout, as users run it. */
const BY_PROGRAM: Readonly<Record<string, (checkout: string, isQuick: boolean) => Promise<Figures>>> = {
  [COMMANDS]: measureHeadline,
  wordcount: measureWordCount,
};
/** Not a problem: a master under load, on each path by which work arrives. It also runs by default. */
const LOAD = 'load';
const EXIT_USAGE = 64;

/** Runs a problem with the checkout's own benchmarks, at its small sizes. Only equal sizes are compared. */
async function measureProblem(checkout: string, name: string): Promise<Figures> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-against-'));
  const file = join(directory, 'record.json');
  const contender = HEADLINES[name];
  const args = [name, '--quick', '--json', file, ...(contender === undefined ? [] : ['--contender', contender])];
  try {
    await timeProgram(process.execPath, [join(checkout, 'dist/bench/run.js'), ...args], { cwd: checkout });
    const { runs } = JSON.parse(readFileSync(file, 'utf8')) as BenchRecord;
    const { metrics } = PROBLEMS.find((problem) => problem.name === name)!;
    return new Map(
      runs.flatMap((run) =>
        run.measurements
          .filter(({ metric }) => metrics[metric]?.unit !== 'MB')
          .map(
            ({ metric, median }) => [`${name}, ${sizeText(run.size)}, ${run.contender}: ${metric}`, median] as const,
          ),
      ),
    );
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Returns the exit code. */
async function compare(argv: readonly string[]): Promise<number> {
  const options = { quick: { type: 'boolean', default: false }, repeats: { type: 'string', default: '3' } } as const;
  const { values, positionals } = parseArgs({ args: [...argv], allowPositionals: true, options });
  const [otherName = '', other = '', ...named] = positionals;
  const repeats = Number(values.repeats);
  if (!Number.isInteger(repeats) || repeats < 1) throw new RangeError('--repeats: write a whole number above 0');
  const unknown = named.find((name) => name !== LOAD && !PROBLEMS.some((problem) => problem.name === name));
  if (unknown !== undefined) throw new RangeError(`unknown problem ${unknown}; --list shows all`);
  const rounds = { own: [] as Figures[], other: [] as Figures[], floors: [] as Figures[] };
  const measurements = (named.length === 0 ? [...Object.keys(HEADLINES), LOAD] : named).flatMap((name) => {
    if (name === LOAD) return loadMeasurements(values.quick).map((measure) => ({ name, measure }));

    const measure = (checkout: string): Promise<Figures> =>
      BY_PROGRAM[name]?.(checkout, values.quick) ?? measureProblem(checkout, name);
    return [{ name, measure }];
  });
  for (const { name, measure } of measurements) {
    const sides = [
      async () => rounds.own.push(await measure(packageFolder())),
      // It may not have the problem.
      () =>
        measure(other).then(
          (figures) => rounds.other.push(figures),
          (error: Error) => {
            console.error(`${otherName}: ${name} failed: ${error.message}`);
          },
        ),
    ];
    for (let round = 1; round <= repeats; round++) {
      console.error(`${name}: round ${round} of ${repeats}`);
      if (name === COMMANDS) rounds.floors.push(await measureFloors());
      // Neither version always runs after the other.
      for (const side of sides.reverse()) await side();
    }
  }
  const comparisons = compareRounds(rounds.own, rounds.other);
  console.log(comparisonTable(comparisons, otherName));
  if (rounds.floors.length > 0) console.log(`\n${floorsText(compareRounds([...rounds.own, ...rounds.floors], []))}`);
  return comparisons.some(({ isRegression }) => isRegression) || rounds.other.length === 0 ? 1 : 0;
}

// Node would read these certificates at each start.
delete process.env['NODE_EXTRA_CA_CERTS'];
process.exitCode = await compare(process.argv.slice(2)).catch((error: NodeJS.ErrnoException) => {
  if (!(error instanceof RangeError) && error.code?.startsWith('ERR_PARSE_ARGS') !== true) throw error;
  console.error(`${error.message}\nusage: npm run bench -- --against COMMIT [PROBLEM …] [--quick] [--repeats N]`);
  return EXIT_USAGE;
});
