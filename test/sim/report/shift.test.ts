/** How often the answers of comparisons are false, on made results with a known factor and noise. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { estimate, gainOf } from '../../../bench/harness/spread.js';
import { createRandom } from '../../../src/base/random.js';
import { shiftAnswer } from '../../../src/sim/report/shift-answer.js';
import { medianOf, shiftOf } from '../../../src/sim/report/shift.js';

const NOISES = [0.05, 0.1, 0.2, 0.3];
const RUNS = [2, 3, 4, 5];
const PLAYS = 400;

const random = createRandom(1);

/** `noise` is the standard deviation of the logarithm. */
function draw(runs: number, noise: number, factor = 1): number[] {
  return Array.from({ length: runs }, () => factor * Math.exp(noise * random.normal()));
}

/** Each figure has shortest times, which are a second chance to differ. */
function answerOf(factors: number[], noise: number, runs: number, laterRuns = runs): string {
  const figures = factors.map((factor) => {
    const before = draw(runs, noise);
    const after = draw(laterRuns, noise, factor);
    const shortest = { before: draw(runs, noise), after: draw(laterRuns, noise, factor) };
    const shift = shiftOf({ better: 'less', before, after, shortest, busy: null }, factors.length);
    return { title: 'p99', shift, before: medianOf(before), after: medianOf(after), runs, busy: null, format: String };
  });
  return shiftAnswer(figures, 'old', 'new', 'p99');
}

function shareOf(happens: () => boolean): number {
  return Array.from({ length: PLAYS }, happens).filter(Boolean).length / PLAYS;
}

/** At each noise and number of runs, it happens in at most this share of the comparisons. */
function assertRare(most: number, happens: (noise: number, runs: number) => boolean): void {
  for (const noise of NOISES) {
    for (const runs of RUNS) {
      const share = shareOf(() => happens(noise, runs));
      assert.ok(share <= most, `${share} at a noise of ${noise}, with ${runs} runs`);
    }
  }
}

const EQUAL = /is equal|same figures/;
const DIFFERENT = /is (worse|better)/;

test('a doubling is called equal in at most 2 % of the comparisons', () => {
  assertRare(0.02, (noise, runs) => EQUAL.test(answerOf([2], noise, runs)));
  assertRare(0.02, (noise, runs) => EQUAL.test(answerOf([1, 2, 1, 1], noise, runs, 7 - runs)));
  assertRare(
    0.02,
    (noise, runs) => gainOf(estimate([draw(runs, noise)]), estimate([draw(runs, noise, 2)])).kind === 'equal',
  );
});

test('equal code is called different in at most 5 % of the comparisons', () => {
  assertRare(0.05, (noise, runs) => DIFFERENT.test(answerOf([1], noise, runs, 7 - runs)));
  assertRare(0.05, (noise, runs) => DIFFERENT.test(answerOf(Array(12).fill(1), noise, runs)));
});

test('equal contenders get a factor in at most 5 % of the benchmarks, although each process has its own speed', () => {
  const processes = (runs: number, noise: number) => estimate(draw(runs, noise).map((ms) => [ms, ms, ms]));
  assertRare(0.05, (noise, runs) =>
    ['less', 'more'].includes(gainOf(processes(runs, noise), processes(runs, noise)).kind),
  );
});

test('the bound of equal figures seldom excludes the true factor', () => {
  assertRare(0.02, (noise, runs) => {
    const shift = shiftOf({ better: 'less', before: draw(runs, noise), after: draw(runs, noise, 1.2), busy: null }, 1);
    return shift.kind === 'equal' && shift.bound < 0.2;
  });
});

test('with little noise, a few runs decide', () => {
  assert.ok(shareOf(() => /^new is worse/.test(answerOf([2], 0.05, 3))) >= 0.9);
  assert.ok(shareOf(() => /^new is better/.test(answerOf([0.5], 0.1, 5))) >= 0.9);
  assert.ok(shareOf(() => EQUAL.test(answerOf([1], 0.05, 4))) >= 0.9);
});

test('a load on one side explains that it is slower, but not that it is faster, and allows no claim of equality', () => {
  const kindOf = (factor: number, busy) =>
    shiftOf({ better: 'less', before: [10, 10, 10], after: Array(3).fill(10 * factor), busy }, 1).kind;

  assert.deepEqual(
    [0.5, 1, 2].map((factor) => kindOf(factor, 'after')),
    ['better', 'undecided', 'undecided'],
  );
  assert.deepEqual(
    [0.5, 1, 2].map((factor) => kindOf(factor, 'before')),
    ['undecided', 'undecided', 'worse'],
  );
  assert.deepEqual(
    [0.5, 1, 2].map((factor) => kindOf(factor, 'both')),
    ['better', 'equal', 'worse'],
  );
});

test('a better figure does not hide one that needs more runs', () => {
  const figure = (title: string, kind, after: number) => {
    return { title, shift: { kind }, before: 10, after, runs: 3, busy: null, format: String };
  };
  assert.equal(
    shiftAnswer([figure('p50', 'better', 8), figure('p99', 'undecided', 20)], 'old', 'new', 'latency'),
    'new is better than old in p50 (0.80×: 8 instead of 10). More runs are needed to tell new from old in 1 of 2 figures. ' +
      'The largest such gap so far is in p99 (2.00×: 20 instead of 10).',
  );
});

test('a lower bound shows only that its side is the higher one', () => {
  const kindsOf = (lowerBound, better: 'less' | 'more' = 'less') =>
    [5, 10, 20].map(
      (value) =>
        shiftOf({ better, before: [10, 10, 10], after: [value, value, value], busy: null, lowerBound }, 1).kind,
    );

  assert.deepEqual(kindsOf('after'), ['undecided', 'undecided', 'worse']);
  assert.deepEqual(kindsOf('before'), ['better', 'undecided', 'undecided']);
  assert.deepEqual(kindsOf('both'), ['undecided', 'undecided', 'undecided']);
  assert.deepEqual(kindsOf('after', 'more'), ['undecided', 'undecided', 'better']);
});
