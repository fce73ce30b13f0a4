/** How often the gate of `mete bench compare` and `mete load compare` errs, on runs with known noise. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../../../src/base/random.js';
import { reportGate } from '../../../src/clients/cli/regression-gate.js';
import { judgeChange } from '../../../src/sim/report/regression.js';
import { studentCdf } from '../../../src/sim/report/t-test.js';

const changeOf = (before, after, more = {}) => ({
  name: 'p99',
  better: 'less',
  before,
  after,
  wasBusier: false,
  ...more,
});
const outcomeOf = (before, after, more = {}) => judgeChange(changeOf(before, after, more), 0.2, 4).outcome;

test("Student's distribution has the known quantiles", () => {
  for (const [degrees, t] of Object.entries({ 1: 12.706, 2: 4.303, 3: 3.182, 4: 2.776, 9: 2.262, 30: 2.042 })) {
    assert.equal(studentCdf(t, Number(degrees)).toFixed(4), '0.9750');
    assert.equal(studentCdf(-t, Number(degrees)).toFixed(4), '0.0250');
  }
});

test('single runs pass within the threshold, and fail only for a gross difference', () => {
  for (const value of [0, 10, 12]) assert.equal(outcomeOf([10], [value]), 'passed');
  for (const value of [12.1, 29]) assert.equal(outcomeOf([10], [value]), 'inconclusive');
  assert.equal(outcomeOf([10], [30]), 'failed');

  assert.equal(outcomeOf([10], [8], { better: 'more' }), 'passed');
  assert.equal(outcomeOf([10], [7.9], { better: 'more' }), 'inconclusive');
  assert.equal(outcomeOf([10], [0], { better: 'more' }), 'failed');
  assert.equal(outcomeOf([0], [0]), 'passed');
});

test('several runs decide if their noise allows it, whatever one of five says', () => {
  assert.equal(outcomeOf([10, 10, 10], [15, 15, 15]), 'failed');
  assert.equal(outcomeOf([5, 10, 20], [5, 10, 20]), 'inconclusive');
  assert.equal(outcomeOf([9, 10, 10, 10, 11], [9, 10, 10, 11, 500]), 'passed');
  assert.equal(outcomeOf([9, 10, 10, 11, 500], [14, 15, 15, 16, 16]), 'failed');
});

test('the shortest times decide where medians are noisy, but hide no clear loss', () => {
  const equal = { shortest: { before: [5, 5, 5], after: [5, 5, 5] } };
  const slower = { shortest: { before: [5, 5, 5], after: [7.5, 7.5, 7.5] } };
  assert.equal(outcomeOf([5, 10, 20], [8, 10, 20], equal), 'passed');
  assert.equal(outcomeOf([5, 10, 20], [8, 10, 20], slower), 'failed');

  assert.equal(outcomeOf([10, 10, 10], [15, 15, 15], equal), 'failed');
  assert.equal(outcomeOf([5, 10, 20], [10, 20, 40], equal), 'inconclusive');
  assert.equal(outcomeOf([9, 10, 11], [14, 16, 19], equal), 'inconclusive');
  assert.equal(outcomeOf([10], [20], { shortest: { before: [5], after: [5] } }), 'inconclusive');
});

test('a machine that has become busy explains a worse figure, but not any', () => {
  assert.equal(outcomeOf([10, 10, 10], [40, 40, 40], { wasBusier: true }), 'inconclusive');
  assert.equal(outcomeOf([10], [200], { wasBusier: true }), 'failed');
});

/**
 * Plays the documented recipe 100 times, and counts how often it ends with an exit code. `noises` has the standard
 * deviation of each figure's logarithm; the first figure has become `factor` times as high.
 */
function timesWithCode(wanted: number, noises: number[], factor: number): number {
  const random = createRandom(1);
  const draw = (noise: number): number => Math.exp(noise * random.normal());

  const play = (): number => {
    const changes = noises.map(() => changeOf([], []));
    let code = 75;
    for (let run = 1; run <= 20 && code === 75; run++) {
      for (const [at, { before, after }] of changes.entries()) {
        before.push(draw(noises[at]));
        after.push(draw(noises[at]) * (at === 0 ? factor : 1));
      }
      if (run >= 3) code = reportGate({ changes, faults: [], doubts: [] }, 0.2, () => undefined);
    }
    return code;
  };
  return Array.from({ length: 100 }, play).filter((code) => code === wanted).length;
}

/** Like those of the results in docs/figures. */
const NOISES = {
  load: [0.1, 0.03, 0.15, 0.25],
  bench: Array.from({ length: 22 }, (_, at) => [0.1, 0.05, 0.15][at % 3]),
};

for (const [name, noises] of Object.entries(NOISES)) {
  test(`${name}: equal code passes, and 1.5 times the cost in one figure fails`, () => {
    assert.ok(timesWithCode(0, noises, 1) >= 95);
    assert.ok(timesWithCode(1, noises, 1.5) >= 95);
  });

  test(`${name}: equal code seldom fails, however noisy the machine is`, () => {
    assert.ok(timesWithCode(1, Array(noises.length).fill(0.5), 1) <= 5);
  });
}

test('one noisy run of equal code does not fail against 20 quiet ones', () => {
  const random = createRandom(1);
  const runs = (count: number, noise: number) => Array.from({ length: count }, () => Math.exp(noise * random.normal()));
  const outcomes = (count: number) => Array.from({ length: 300 }, () => outcomeOf(runs(20, 0.03), runs(count, 0.3)));

  assert.deepEqual(new Set(outcomes(1)), new Set(['passed', 'inconclusive']));
  for (const count of [2, 3]) assert.ok(outcomes(count).filter((outcome) => outcome === 'failed').length <= 3);
});

test('at a noise of 30 %, 1.5 times the cost seldom passes, however often the recipe compares', () => {
  assert.ok(timesWithCode(0, [0.3], 1.5) <= 5);
});
