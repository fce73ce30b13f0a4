/** `mete bench compare` and its threshold. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareRecords } from '../../bench/harness/compare-records.js';
import { BUSY_WARNING } from '../../bench/harness/watched-runner.js';
import { readThreshold } from '../../src/clients/cli/regression-gate.js';
import { sideOf } from '../sim/report/sides.js';
import { recordOf, runOf, toy } from './fixtures.js';

const timed = (...samples: number[]) => recordOf([runOf('native', 'small', samples)]);

/** The exit code and the last line. */
function gate(later, threshold: number | null = 0.2, baseline = timed(9, 10, 11)): string {
  const lines: string[] = [];
  const code = compareRecords(sideOf('A', baseline), sideOf('B', later), threshold, [toy], (line) => lines.push(line));
  return `${code} ${lines.at(-1)}`;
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

  assert.equal(gate({ ...timed(10), failures }), '1 FAILED: B: toy has failed: interrupted by SIGINT');
  assert.equal(gate(recordOf([])), '1 FAILED: B lacks toy, native: 2 things');
  assert.match(gate(timed(10), 0.2, recordOf([])), /^1 .*no figure in common/);
});

test('a threshold needs its percent sign', () => {
  assert.equal(readThreshold('150%'), 1.5);
  for (const text of ['10', '0.1', '-5%', '1,5%', '']) assert.throws(() => readThreshold(text), /write it as 20%/);
});
