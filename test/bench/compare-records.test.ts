/** `mete bench compare` and its threshold. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareRecords } from '../../bench/harness/compare-records.js';
import { readThreshold } from '../../src/clients/cli/regression-gate.js';
import { recordOf, runOf, toy } from './fixtures.js';

const timed = (...samples: number[]) => recordOf([runOf('native', 'small', samples)]);

/** The exit code and the last line. */
function gate(later, threshold: number | null = 0.2, baseline = timed(9, 10, 11)): string {
  const lines: string[] = [];
  const code = compareRecords(baseline, later, threshold, [toy], (line) => lines.push(line));
  return `${code} ${lines.at(-1)}`;
}

test('a step fails if it is slower by more than both the threshold and the noise', () => {
  assert.equal(gate(timed(14, 15, 16)), '1 FAILED: toy, native: 2 things: count is 50% worse');
  assert.match(gate(timed(14, 15, 16), 0.6), /^0 passed/);
  assert.match(gate(timed(14, 15, 16), null), /^0/);
  assert.match(gate(timed(10, 15, 20)), /^0 passed/);
  assert.match(gate(timed(1, 2, 3)), /^0 passed/);
  assert.match(gate(timed(15)), /^0 passed/);
  assert.match(gate(timed(25)), /^1 FAILED/);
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
