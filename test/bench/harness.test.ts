/** The benchmark harness: sessions, budgets, record validation, reports, and the command line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Budget, checkBudgets, hasBudget } from '../../bench/harness/budgets.js';
import { duration, factorText } from '../../bench/harness/numbers.js';
import { type BenchOptions, gridOf, readOptions } from '../../bench/harness/options.js';
import { measureCase } from '../../bench/harness/measure-case.js';
import type { Problem } from '../../bench/harness/problem.js';
import { recordFaults } from '../../bench/harness/record.js';
import { reportHtml } from '../../bench/harness/report-html.js';
import { pipedCase, pipedClosing } from '../../bench/harness/report-pipe.js';
import { casesOf, type Job, type JobResult, runSession } from '../../bench/harness/session.js';
import { estimate, gainOf, gainText, spreadText } from '../../bench/harness/spread.js';
import { quantile, thinned } from '../../bench/harness/statistics.js';
import { PROBLEMS } from '../../bench/problems.js';
import { outcomeOf, recordOf, runOf, textOf, toy } from './fixtures.js';

function optionsOf(line: string, all: readonly Problem[] = [toy]): BenchOptions {
  const request = readOptions(line.split(' ').filter(Boolean), all);
  if (!('options' in request)) assert.fail(JSON.stringify(request));
  return request.options;
}

async function session(line: string, answer: (job: Job) => JobResult) {
  const shown: string[] = [];
  const found = await runSession(
    optionsOf(line),
    (job) => Promise.resolve(answer(job)),
    (one, { name }, runs) => shown.push(`${one.name} ${name} ${runs.length}`),
  );
  return { ...found, shown };
}

test('a session runs all contenders and keeps the figures of those that agree', async () => {
  const jobs: string[] = [];
  const { runs, failures, shown } = await session('--contender typescript --contender objects', (job) => {
    jobs.push(`${job.contender} ${String(job.size['things'])} ${job.scale} ${job.repeats}`);
    return { outcome: outcomeOf(1, '1000') };
  });
  assert.deepEqual(jobs, ['typescript 1000 default 1', 'objects 1000 default 1']);
  assert.deepEqual(
    runs.map((run) => run.engine),
    ['typescript', 'none'],
  );
  assert.deepEqual(failures, []);
  assert.deepEqual(shown, ['toy large 2']);
});

test('with several processes the contenders take turns, and their samples are kept apart', async () => {
  const turns: string[] = [];
  const { runs } = await session('--contender typescript --contender objects --processes 2', (job) => {
    return { outcome: outcomeOf(turns.push(job.contender), '1000') };
  });
  assert.deepEqual(turns, ['typescript', 'objects', 'typescript', 'objects']);
  assert.deepEqual(
    runs.map(({ measurements: [one] }) => [one!.median, one!.processes]),
    [
      [2, [[1], [3]]],
      [3, [[2], [4]]],
    ],
  );
  assert.deepEqual(recordFaults(recordOf(runs)), []);
});

test('a ratio is claimed only beyond the noise, and with enough samples', () => {
  const steady = estimate([[10, 10, 11, 11, 10, 90]]);
  const against = (...processes: number[][]): string => gainText(gainOf(steady, estimate(processes)));
  assert.equal(against([30, 31, 33]), '3× as fast');
  assert.equal(against([5, 5, 5]), '2.1× as slow');
  assert.equal(against([9, 40, 70]), 'undecided');
  assert.match(against([11.3, 11.3, 11.3]), /^equal within \d\d%$/);
  assert.equal(against([77]), 'too few samples');
  const slow = [77, 77, 77];
  assert.equal(against(slow, slow, slow, slow, [10, 10, 10]), 'undecided', 'one process was as fast');
  assert.deepEqual([spreadText(steady), spreadText(estimate([[77]]))], ['±5%', '']);
});

test('a case fails without figures if contenders have different results', async () => {
  const { runs, failures, shown } = await session('--contender typescript --contender objects', (job) => {
    return { outcome: outcomeOf(1, job.contender === 'objects' ? '999' : '1000') };
  });
  assert.deepEqual(runs, []);
  assert.equal(failures.length, 1);
  assert.match(failures[0]!.reason, /typescript and objects .*"things: 1000" in one and "things: 999" in the other/);
  assert.deepEqual(shown, ['toy large 0']);
});

test('a failed child process is reported with its reason', async () => {
  const { failures } = await session('--contender typescript', () => ({ error: 'out of memory' }));
  assert.deepEqual(failures, [{ problem: 'toy', case: 'large', reason: 'typescript: out of memory' }]);
});

test('a run with different results when repeated is an error', async () => {
  let plays = 0;
  const moody: Problem = { ...toy, contenders: { typescript: (run) => run.report('plays', ++plays) } };
  await assert.rejects(measureCase(moody, { things: 1 }, 'typescript', 'tiny', 2), /"plays: 1" in one and "plays: 2"/);
  await assert.rejects(measureCase(toy, { things: 1 }, 'native', 'tiny', 1), /toy has no contender native/);
});

test('warm-ups run first, and are neither timed nor compared', async () => {
  let plays = 0;
  const slowAtFirst: Problem = {
    ...toy,
    contenders: {
      typescript: (run) => {
        run.addSample('count', ++plays <= 2 ? 100 : plays);
        run.report('is warm', String(plays > 2));
      },
    },
  };
  const { measurements, results } = await measureCase(slowAtFirst, { things: 1 }, 'typescript', 'tiny', 2, 2);
  assert.deepEqual(
    measurements.map(({ samples }) => samples),
    [[3, 4]],
  );
  assert.deepEqual(results, [{ label: 'is warm', value: 'true' }]);
});

test('the record marks the times of the first runs in a process as cold', async () => {
  const isCold = async (repeats: number, warmUps: number) => {
    const { measurements } = await measureCase(toy, { things: 1 }, 'typescript', 'tiny', repeats, warmUps);
    assert.deepEqual(recordFaults(recordOf([{ ...runOf('typescript', 'small', [1]), measurements }])), []);
    return measurements[0]!.isCold;
  };
  assert.deepEqual([await isCold(1, 0), await isCold(3, 0)], [true, true]);
  assert.deepEqual([await isCold(1, 6), await isCold(7, 0)], [undefined, undefined]);
});

const TWINS: Budget = {
  name: 'twins',
  of: { contender: 'objects', case: 'small', figure: 'count' },
  by: { contender: 'typescript' },
  range: { quick: [0.1, 1.5] },
  runs: 3,
  reason: 'planted for this test',
};

test('a budget passes within its range, fails outside, and is not checked without figures', () => {
  const runs = (best: number) => [runOf('typescript', 'small', [10, 30]), runOf('objects', 'small', [best, 99])];
  const check = (best: number, scale: 'quick' | 'default' = 'quick') => checkBudgets('toy', [TWINS], runs(best), scale);
  assert.deepEqual(check(5), [{ problem: 'toy', budget: 'twins', ratio: 0.5, range: [0.1, 1.5], kept: true }]);
  assert.equal(check(16)[0]!.kept, false);
  assert.equal(check(0.5)[0]!.kept, false);
  assert.deepEqual(check(16, 'default'), []);
  const [unchecked] = checkBudgets('toy', [TWINS], [runOf('typescript', 'small', [10])], 'quick');
  assert.deepEqual([unchecked!.ratio, unchecked!.kept], [null, true]);
  const work: Budget = { ...TWINS, of: { ...TWINS.of, figure: 'counters.visits' }, range: { quick: [1, 1] } };
  assert.equal(checkBudgets('toy', [work], runs(1), 'quick')[0]!.ratio, 1);
});

test('a budget compares the best times of all runs', () => {
  const busy = [runOf('typescript', 'small', [10]), runOf('objects', 'small', [40])];
  const later = [runOf('typescript', 'small', [20]), runOf('objects', 'small', [5])];
  assert.equal(checkBudgets('toy', [TWINS], busy, 'quick')[0]!.kept, false);
  assert.equal(checkBudgets('toy', [TWINS], [...busy, ...later], 'quick')[0]!.ratio, 0.5);
});

test('--quick alone runs one case of each problem, and with a name or --all every case', () => {
  const problem = PROBLEMS.find(({ name }) => name === 'small-cycles')!;
  const count = (line: string): number => casesOf(problem, optionsOf(line, PROBLEMS)).length;
  assert.deepEqual(['--quick', '--quick --all', '--quick small-cycles', '--quick --budgets'].map(count), [1, 4, 4, 4]);
});

test('with --budgets alone, only cases with budgets run', async () => {
  const judged = (name: string, contender: 'typescript' | 'objects' | 'native', scale: 'quick' | 'default' = 'quick') =>
    hasBudget([TWINS], scale, name, contender);
  assert.deepEqual([judged('small', 'objects'), judged('small', 'typescript')], [true, true]);
  assert.deepEqual([judged('small', 'native'), judged('large', 'objects')], [false, false]);
  assert.equal(judged('small', 'objects', 'default'), false);
  assert.equal(optionsOf('--quick --budgets', PROBLEMS).budgetsOnly, true);
  for (const choice of ['cluster', '--engine native', '--contender objects', 'pi --size points=3']) {
    assert.equal(optionsOf(`--budgets ${choice}`, PROBLEMS).budgetsOnly, false, choice);
  }
  const jobs: string[] = [];
  await runSession(
    optionsOf(
      '--quick --budgets',
      PROBLEMS.filter(({ name }) => name === 'task-life'),
    ),
    ({ contender }) => {
      jobs.push(contender);
      return Promise.resolve({ outcome: outcomeOf(1, '1') });
    },
    () => undefined,
  );
  assert.deepEqual(jobs, ['typescript']);
});

test('validation accepts a stored record, and finds wrong, missing and unknown fields', () => {
  const written = JSON.stringify(recordOf([runOf('typescript', 'small', [1, 2])]));
  const record = JSON.parse(written) as Record<string, unknown>;
  assert.deepEqual(recordFaults(record), []);
  assert.deepEqual(recordFaults({ ...record, commit: '' }), ['commit is wrong or missing']);
  assert.deepEqual(recordFaults({ ...record, colour: 'red' }), ['colour is unknown']);
  assert.deepEqual(recordFaults({ ...record, at: 'yesterday' }), ['at is wrong or missing']);
  const [run] = record['runs'] as Record<string, unknown>[];
  const bad = recordFaults({ ...record, runs: [{ ...run, peakRssMb: -1 }] });
  assert.deepEqual(bad, ['runs is wrong or missing', 'runs[0]: peakRssMb is wrong or missing']);
  assert.deepEqual(recordFaults(null), ['it is not an object']);
});

test('the report has every problem with chart and table, and is self-contained', () => {
  const runs = PROBLEMS.map((one) => {
    const [metric] = Object.keys(one.metrics);
    const { size, name } = one.scales.default[0]!;
    const run = runOf('typescript', name, [1, 2, 3]);
    return { ...run, problem: one.name, size, measurements: [{ ...run.measurements[0]!, metric: metric! }] };
  });
  const html = reportHtml(recordOf(runs), PROBLEMS);
  for (const one of PROBLEMS) {
    const section = html.split(`<section id="${one.name}">`)[1]?.split('</section>')[0] ?? '';
    assert.match(section, /<svg /, one.name);
    assert.match(section, /<table>/, one.name);
  }
  assert.doesNotMatch(html, /(src|href)="(?!#)|url\(|@import/);
  assert.match(html, /Apache Mesos c1b42f79/);
  assert.match(html, /Not run: native: no compiler/);
  const withoutMesos = reportHtml(recordOf([runOf('typescript', 'small', [1])]), [toy]);
  assert.match(withoutMesos, /Toy: counts &lt;things&gt;/);
  assert.doesNotMatch(withoutMesos, /Mesos/, 'it has no empty columns either');
});

test('the report shows the failure of a case instead of its figures', () => {
  const failures = [{ problem: 'toy', case: 'small', reason: 'they differ' }];
  const html = reportHtml({ ...recordOf([]), failures }, [toy]);
  assert.match(html, /1 case failed\.[^]*FAILED toy small: they differ/);
  assert.match(textOf(toy, { ...recordOf([]), failures }, false), /^FAILED toy small: they differ$/m);
  assert.match(pipedClosing({ ...recordOf([]), failures }, [toy], false), /^FAILED toy small: they differ$/m);
});

test('the table shows medians, their ratio, work counters and warnings', () => {
  const runs = [runOf('typescript', 'small', [2, 4, 9]), { ...runOf('objects', 'small', [8]), warnings: ['coarse'] }];
  const text = textOf(toy, recordOf(runs), false);
  assert.match(text, /TypeScript +object model/);
  assert.match(text, /count +4 ms +8 ms +too few samples$/m);
  assert.match(text, /work of typescript: 1 cycles, 10 visits/);
  assert.match(text, /warning, objects: coarse/);
});

test('a pipe gets the table of 0.5.0: contenders by name and in their order, with one unit for a step', () => {
  const runs = [runOf('typescript', 'small', [2000, 4000, 90_000]), runOf('objects', 'small', [0.5])];
  assert.deepEqual(pipedCase(toy, toy.scales.quick[0]!, runs, false).split('\n').slice(0, 5), [
    'Toy: counts <things>',
    '  toy small: 2 things',
    '                           typescript               objects',
    '  count        4,000 ms >99%  ?8,000x  0.5 ms            1x',
    '  peak memory     50 MB                 50 MB',
  ]);
});

test('the command line accepts problems, engines and a grid of sizes, and reports errors', () => {
  const wrong = (...args: string[]): string => {
    const request = readOptions(args, [toy]);
    return 'wrong' in request ? request.wrong : assert.fail(args.join(' '));
  };
  assert.deepEqual(optionsOf('--quick --engine typescript').contenders, ['typescript', 'typescript-naive']);
  assert.equal(optionsOf('--all').contenders.length, 29);
  assert.equal(optionsOf('--engine typescript').requiresAll, true);
  assert.equal(optionsOf('--quick').requiresAll, false);
  assert.deepEqual(
    casesOf(toy, optionsOf('toy --size things=3,4')).map(({ name, size }) => [name, size['things']]),
    [
      ['custom-1', 3],
      ['custom-2', 4],
    ],
  );
  assert.deepEqual(
    gridOf(
      { a: 1, b: 'x' },
      new Map([
        ['a', ['2', '3']],
        ['b', ['y']],
      ]),
    ),
    [
      { a: 2, b: 'y' },
      { a: 3, b: 'y' },
    ],
  );
  assert.deepEqual(optionsOf('toy --size things=3 --size things=4').values.get('things'), ['3', '4']);
  assert.match(wrong('--contender', 'lmdb'), /nothing to run/);
  assert.match(wrong('--engine', 'native', '--contender', 'typescript'), /nothing to run/);
  assert.match(wrong('--against', 'HEAD'), /needs a clone/);
  assert.match(wrong('tou'), /unknown problem tou/);
  assert.match(wrong('--engine', 'wasm'), /--engine wasm/);
  assert.match(wrong('--contender', 'rust'), /--contender rust/);
  assert.match(wrong('--size', 'agents=3'), /toy has the parameters things/);
  assert.match(wrong('--size', 'things=few'), /whole number/);
  assert.match(wrong('--repeats', '0'), /--repeats/);
  assert.match(wrong('--warm-ups', '-1'), /--warm-ups/);
  assert.equal(optionsOf('--warm-ups 3').warmUps, 3);
  assert.match(wrong('--fast'), /--fast/);
  const list = readOptions(['--list'], PROBLEMS);
  assert.ok('text' in list);
  const listed = list.text.split('\n').map((line) => line.split(' ')[0]);
  assert.deepEqual(
    listed.slice(0, -2),
    PROBLEMS.map(({ name }) => name),
  );
  assert.match(JSON.stringify(readOptions(['pi', '--list'], PROBLEMS)), /^{"text":"pi: .*parameter /);
  assert.deepEqual(
    optionsOf('--quick pi codec', PROBLEMS).problems.map(({ name }) => name),
    ['codec', 'pi'],
  );
});

test('figures have three digits, and switch to a larger unit if they are too long', () => {
  assert.equal(duration(0.0004213, 'us'), '0.421 µs');
  assert.equal(duration(12.345, 'ms'), '12.3 ms');
  assert.equal(duration(12_345, 'ms'), '12,345 ms');
  assert.equal(duration(70_000, 'us'), '70,000 ms');
  assert.equal(duration(700_000, 'ns'), '700 s');
  assert.equal(factorText(3.14), '3.1');
  assert.equal(factorText(1234.5), '1,235');
});

test('quantiles interpolate between samples, and thinning keeps the ends', () => {
  assert.equal(quantile([1, 2, 3, 4], 0.5), 2.5);
  assert.equal(quantile([7], 0.99), 7);
  assert.deepEqual(thinned([3, 1, 2], 3), [3, 1, 2]);
  assert.deepEqual(thinned([5, 4, 3, 2, 1], 3), [1, 3, 5]);
});

test('a text parameter takes only the words that its problem knows', () => {
  const answer = (line: string): string => JSON.stringify(readOptions(line.split(' '), PROBLEMS));
  assert.match(answer('non-quota-vs-quota --size sorter=drff'), /sorter=drff: write one of drf, random/);
  assert.match(answer('persistent-volumes --size volumes=shared,foo'), /volumes=foo: write one of regular, /);
  for (const tree of ['x', '1x3', '2x0']) assert.match(answer(`full-sort --size tree=${tree}`), /write flat, or /);
  assert.deepEqual(optionsOf('full-sort --size tree=flat,12x1', PROBLEMS).values.get('tree'), ['flat', '12x1']);
});
