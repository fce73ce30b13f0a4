/** `mete bench compare` and its threshold. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareRecords } from '../../bench/harness/compare-records.js';
import { BUSY_WARNING } from '../../bench/harness/watched-runner.js';
import { readThreshold } from '../../src/clients/cli/regression-gate.js';
import { PIPE } from '../../src/clients/cli/result-text.js';
import { sideOf } from '../sim/report/sides.js';
import { recordOf, runOf, TERMINAL, toy } from './fixtures.js';

const timed = (...samples: number[]) => recordOf([runOf('native', 'small', samples)]);

function compare(a, b, threshold: number | null, terminal = PIPE) {
  const [out, err]: string[][] = [[], []];
  const context = { out: (line) => void out.push(line), err: (line) => void err.push(line), terminal };
  return { code: compareRecords(a, b, threshold, [toy], context), out, err };
}

/** The exit code and the last line. */
function gate(later, threshold: number | null = 0.2, baseline = timed(9, 10, 11)): string {
  const { code, out } = compare(sideOf('A', baseline), sideOf('B', later), threshold);
  return `${code} ${out.at(-1)}`;
}

test('the noise is that between records, not that within one', () => {
  const baseline = [timed(9.5), timed(10), timed(10.5)];
  const slower = [timed(14.25), timed(15), timed(15.75)];
  assert.equal(gate(slower, 0.2, baseline), '1 FAILED: toy, native: 2 things: count is 50% worse on average');
  assert.match(gate(slower, 0.6, baseline), /^0 passed/);
  assert.match(gate(slower, null, baseline), /^0/);

  assert.match(gate(timed(14, 15, 16)), /^75 inconclusive: repeat/);
  assert.match(gate(timed(1, 2, 3)), /^0 passed/);
  assert.match(gate(timed(30)), /^1 FAILED/);
});

test('a slower run on a busier machine decides nothing', () => {
  assert.match(gate(recordOf([{ ...runOf('native', 'small', [30]), warnings: [BUSY_WARNING] }])), /^75/);
});

test('a failed or missing run does not pass', () => {
  const failures = [{ problem: 'toy', case: 'large', reason: 'interrupted by SIGINT' }];

  assert.equal(
    gate({ ...timed(10), failures }),
    '1 FAILED: B was interrupted by SIGINT in toy; its finished cases are compared',
  );
  assert.equal(gate(recordOf([])), '1 FAILED: B lacks toy, native: 2 things');
  assert.match(gate(timed(10), 0.2, recordOf([])), /^1 .*no figure in common/);
});

function printed(baseline, later, threshold: number | null = null): string {
  const { out } = compare(sideOf('old', baseline), sideOf('new', later), threshold, TERMINAL);
  return out.join('\n').replace(/^[^]*?\n\n/, (answer) => `${answer.trim().replaceAll('\n', ' ')}\n`);
}

test('the answer comes first, and claims no difference that single runs or the noise could explain', () => {
  const runs = (factor: number) => [9.5, 10, 10.5].map((ms) => timed(factor * ms));
  assert.match(
    printed(runs(1), runs(1.5)),
    /^new is worse than old in "count" of toy with C\+\+ at 2 things \(1\.50×: 15 ms instead of 10 ms\)\.\n/,
  );
  assert.match(printed(runs(1), runs(0.5)), /^new is better than old/);
  assert.match(printed(runs(1), runs(1.03)), /^new is equal to old within \d\d% in 1 measured step\.\n/);
  assert.match(printed(timed(9, 10, 11), timed(19, 20, 21)), /^One run cannot tell new from old[^]*undecided$/);
  assert.match(
    printed(runs(1), runs(1.5), 0.2),
    /^The gate of 20% fails: "count" of toy with C\+\+ at 2 things is 50% worse/,
  );
});

test('a doubling that the noise hides needs more runs, and a busy machine is named', () => {
  const runs = (factor: number) => [8, 10, 12].map((ms) => timed(factor * ms));
  assert.match(
    printed(runs(1), runs(2)),
    /^More runs are needed to tell new from old\. The largest gap so far .*\(2\.00×: 20 ms instead of 10 ms\)\.\n[^]*undecided$/,
  );

  const busy = runs(2).map((record) => recordOf([{ ...record.runs[0], warnings: [BUSY_WARNING] }]));
  assert.match(printed(runs(1), busy), /^More runs .* Other programs loaded the machine more during new;/);
});

test('equal medians of noisy runs are not given as the largest gap', () => {
  const runs = (...times: number[]) => times.map((ms) => timed(ms));
  assert.match(printed(runs(10, 10, 10), runs(5, 10, 20)), /^More runs .* So far, each gap is within 10%, but noise/);
});

test('cold times are not compared with warm ones, and a lower bound does not win', () => {
  const marked = (ms: number, mark) => {
    const run = runOf('native', 'small', [ms]);
    return recordOf([{ ...run, measurements: [{ ...run.measurements[0], ...mark }] }]);
  };
  const cold = (ms: number) => marked(ms, { isCold: true });

  assert.match(
    printed(cold(100), timed(4)),
    /^new cannot be compared with old, where old has cold times\. For warm times, run both with --warm-ups 6\.\n/,
  );
  assert.match(printed(cold(100), cold(4)), /^new is better than old in the cold times of .*--warm-ups 6/);
  assert.match(printed(timed(4), cold(100), 0.2), /^The gate of 20% fails: .*\(cold in B\)/);
  assert.match(printed(timed(100), marked(4, { isLowerBound: true })), /^new cannot be .* new has only lower bounds/);
});

test('a baseline of a version that marks no cold times is compared with cold ones', () => {
  const run = runOf('native', 'small', [100]);
  const cold = recordOf([{ ...run, measurements: [{ ...run.measurements[0], isCold: true }] }]);
  const baseline = { ...timed(4), version: '0.6.0' };

  assert.match(printed(baseline, cold), /^new is worse than old in the cold times of /);
  assert.match(printed(baseline, timed(100)), /^new is worse than old in "/);
});

test('cases are matched whatever the order of their keys', () => {
  const sized = (size) => recordOf([{ ...runOf('native', 'small', [10]), size }]);
  assert.match(gate(sized({ things: 2, kind: 'a' }), 0.2, sized({ kind: 'a', things: 2 })), /^0 passed/);
  assert.match(gate(sized({ things: 3, kind: 'a' }), 0.2, sized({ kind: 'a', things: 2 })), /^1 .*B lacks/);
});

test('what only one side has is named, and a new case fails no gate', () => {
  const more = recordOf([runOf('native', 'small', [10]), runOf('typescript', 'small', [10])]);
  assert.match(printed(timed(10), more), /^only B has toy, typescript: 2 things$/m);
  assert.match(printed(more, timed(10)), /^warning: B lacks toy, typescript: 2 things$/m);
  assert.match(gate(more), /^0 passed/);
});

test('a pipe gets the table of 0.5.0, and the answer goes to standard error', () => {
  const { out, err } = compare(sideOf('old', timed(9, 10, 11)), sideOf('new', timed(19, 20, 21)), null);
  assert.deepEqual(out.join('\n').split('\n').slice(0, 7), [
    'A: 1 run, mete 0.7.0, Node v20.0.0, a cpu x 2',
    'B: 1 run, mete 0.7.0, Node v20.0.0, a cpu x 2',
    '',
    'toy, native: 2 things',
    'step       A            B       B / A',
    '-----  -----  ----  -----  ---  -----',
    'count  10 ms  ±10%  20 ms  ±5%     2x',
  ]);
  assert.match(err.join('\n'), /^One run cannot tell new from old/);
});

test('a threshold needs its percent sign', () => {
  assert.equal(readThreshold('150%'), 1.5);
  for (const text of ['10', '0.1', '-5%', '1,5%', '']) assert.throws(() => readThreshold(text), /write it as 20%/);
});

test('runs that the test ignores are named, also by a gate that passes', () => {
  const sideWith = (name: string, times: number[]) => ({
    name,
    runs: times.map((ms, at) => ({ file: `${name}/${at}.json`, result: timed(ms) })),
  });
  const usual = Array(10).fill(10);
  const textOf = (threshold: number | null): string =>
    compare(sideWith('old', usual), sideWith('new', usual.with(3, 500).with(7, 490)), threshold, TERMINAL)
      .out.join(' ')
      .replace(/\s+/g, ' ');
  const named =
    /2 of 10 runs of new are far from the median of 10 ms in .*: 500 ms in new\/3\.json, 490 ms in new\/7\.json\./;

  assert.match(textOf(null), /^Apart from outliers, new is equal to old within 10%.*equal within 10%, except 2 runs/);
  assert.match(textOf(null), named);
  assert.match(textOf(0.2), named);
});
