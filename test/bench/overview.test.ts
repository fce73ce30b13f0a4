/** `mete bench` without arguments: what it selects, its table and its charts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import growth from '../../bench/allocator/growth/scenario.js';
import { describeMachine } from '../../bench/harness/machine.js';
import { type BenchOptions, readOptions } from '../../bench/harness/options.js';
import type { ContenderName, Problem } from '../../bench/harness/problem.js';
import type { BenchRecord, RunRecord } from '../../bench/harness/record.js';
import { reportHtml } from '../../bench/harness/report-html.js';
import { overviewText } from '../../bench/harness/report-overview.js';
import { summarize } from '../../bench/harness/statistics.js';
import overview from '../../bench/allocator/overview/scenario.js';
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

test('the table has 80 columns, cold and warm apart, and marks the figures of Mesos', () => {
  const native = runsOf(overview, 'native', [999.4, 50, 50, 0.002, 0.002, 0.002]);
  const runs = [...native, ...runsOf(overview, 'typescript', [12_345, 9, 9, 0.009, 0.01, 0.011])];
  const text = overviewText(overview, recordOf(runs));
  for (const line of text.split('\n')) assert.ok(line.length <= 80, line);
  assert.match(text, /\n {2}add agents +999 ms +12\.3 s +\?12\.4x +2 µs +10 µs +5x +±10% +905 ms\n/);
  assert.match(text, /Mesos \*\n[^]*\n\* From another run/);
});

test('without the native engine the table has the other one, and the reason', () => {
  const absent = [{ contender: 'native' as const, reason: 'no compiler' }];
  const text = overviewText(overview, recordOf(runsOf(overview, 'typescript', [8, 4]), { absent }));
  assert.match(text, /add agents +– +8 ms +– +– +4 ms +– [^]*not run: native: no compiler/);
});

test('the report draws the cold and the warm steps, and the growth to a million agents', () => {
  const runs = [...runsOf(overview, 'native', [80_000, 4]), ...runsOf(growth, 'native', [5])];
  const html = reportHtml(recordOf(runs), [overview, growth]);
  for (const part of [', cold', ', warm', '>1,000,000 agents<']) assert.ok(html.includes(part), part);
  // The tables have the figures of the charts, not medians of both phases.
  const tables = html.split('<section id="growth">')[0]!.match(/<table>.*?<\/table>/gs) ?? [];
  assert.deepEqual(
    tables.map((table) => /(\d+) m?s \(1x\)/.exec(table)?.[1]),
    ['80', '4'],
  );
  const axes = html
    .split('<section id="growth">')[0]!
    .match(/<svg .*?<rect/gs)!
    .map((svg) => svg.match(/<text [^>]*class="tick">.*?</g));
  assert.equal(axes.length, 2);
  assert.deepEqual(axes[0], axes[1], 'cold and warm share an axis');
});
