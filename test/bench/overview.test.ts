/** `mete bench` without arguments: what it selects, its table and its charts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import growth from '../../bench/allocator/growth/scenario.js';
import { describeMachine } from '../../bench/harness/machine.js';
import { type BenchOptions, readOptions } from '../../bench/harness/options.js';
import type { ContenderName, Problem } from '../../bench/harness/problem.js';
import type { BenchRecord, RunRecord } from '../../bench/harness/record.js';
import { reportHtml } from '../../bench/harness/report-html.js';
import { pipedCase } from '../../bench/harness/report-pipe.js';
import { summarize } from '../../bench/harness/statistics.js';
import overview from '../../bench/allocator/overview/scenario.js';
import { textOf } from './fixtures.js';
import resources from '../../bench/allocator/resources/scenario.js';

function optionsOf(...args: string[]): BenchOptions {
  const request = readOptions(args, [overview, growth, resources]);
  return 'options' in request ? request.options : assert.fail(args.join(' '));
}

/** Runs at the default sizes in which every step has these samples. */
function runsOf(problem: Problem, contender: ContenderName, samples: number[]): RunRecord[] {
  const measurements = Object.keys(problem.metrics).map((metric) => {
    return { metric, by: 'hand' as const, ...summarize(samples), samples };
  });
  const rest = { engine: 'none' as const, measurements, counters: null, startRssMb: 40, peakRssMb: 90, warnings: [] };
  return problem.scales.default.map(({ name, size }) => {
    return { problem: problem.name, case: name, size, contender, ...rest };
  });
}

function recordOf(runs: RunRecord[], more: Partial<BenchRecord> = {}): BenchRecord {
  const calibration = { sort500kMs: 1, reads2500kMs: 1, dependentReads250kMs: 1 };
  const facts = { version: '0.1.0', commit: 'c', node: 'v20', at: '2026-01-01', machine: describeMachine() };
  const found = { runs, absent: [], failures: [], verdicts: [], ...more };
  return { schema: 1, scale: 'default', ...facts, calibration: { before: calibration, after: calibration }, ...found };
}

test('without a selection only the overview runs, and with --html the growth', () => {
  const names = (...args: string[]): string[] => optionsOf(...args).problems.map(({ name }) => name);
  assert.deepEqual(names(), ['overview']);
  assert.deepEqual(names('--json', 'a.json'), ['overview']);
  assert.deepEqual(names('--html', 'a.html'), ['overview', 'growth']);
  assert.deepEqual(optionsOf().contenders, ['native', 'typescript']);
  for (const flag of ['--all', '--quick']) assert.deepEqual(names(flag), ['overview', 'growth', 'resources']);
});

const BOTH = [
  ...runsOf(overview, 'native', [999.4, 50, 50, 0.002, 0.002, 0.002]),
  ...runsOf(overview, 'typescript', [12_345, 9, 9, 0.009, 0.01, 0.011]),
];

test('the overview begins with the answer for a cluster in use, and has one table of 80 columns', () => {
  const text = textOf(overview, recordOf(BOTH));
  assert.match(
    text.replaceAll('\n', ' '),
    /^C\+\+ is 5 times as fast as TypeScript on a cluster in use \(1,000 agents, 100 frameworks\): .* 2 µs instead of 10 µs/,
  );
  for (const line of text.split('\n')) assert.ok(line.length <= 80, line);
  assert.match(text, /\n {2}add agents +2 µs +10 µs +5× as fast +±10% +905 ms\n/);
  assert.match(text, /Mesos \*\n[^]*\*\sMesos'\sown\sbenchmarks,\sfrom\sanother\srun/);
  assert.doesNotMatch(text, /999 ms/);
});

test('a pipe gets the table of 0.5.0, with cold and warm times in one row', () => {
  const lines = pipedCase(overview, overview.scales.default[0]!, BOTH, true).split('\n');
  assert.ok(lines.includes('  add agents           999 ms  12.3 s ?12.4x    2 µs   10 µs     5x ±10%  905 ms'));
});

test('as a named problem, the overview also shows the cold times', () => {
  assert.match(
    textOf(overview, recordOf(BOTH), false),
    /\nCold: [^]*\n {2}add agents +999 ms +12\.3 s +too few samples/,
  );
});

test('without the native engine the table has the other one, and the reason', () => {
  const absent = [{ contender: 'native' as const, reason: 'no compiler' }];
  const text = textOf(overview, recordOf(runsOf(overview, 'typescript', [8, 4]), { absent }));
  assert.match(text, /^With TypeScript on a cluster in use \(.*\), a round\sof\soffers\stakes\s4 ms/);
  assert.match(text, /add agents +4 ms +905 ms[^]*not run: native: no compiler/);
});

test('the page opens with the answer and one chart, and ends with the machine', () => {
  const html = reportHtml(recordOf([...BOTH, ...runsOf(growth, 'native', [5])]), [overview, growth], true);
  const [header, rest] = html.split('</header>');
  assert.match(header, /class="answer">C\+\+ is 5 times as fast as TypeScript on a cluster in use/);
  assert.match(header, /<figcaption>[^<]*: 1,000 agents, 100 frameworks</);
  assert.equal(header.split('<svg').length, 2);
  assert.match(rest, /<caption>Cold: [^]*>999 ms<[^]*>1,000,000 agents<[^]*<h2>Method and machine/);
});
