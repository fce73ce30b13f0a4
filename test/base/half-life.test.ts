/** Decay in fixed steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decayOver, stepsAt, STEPS_PER_HALF_LIFE } from '../../src/base/half-life.js';

test('half is left after a half-life, and what is left follows the exponential function in between', () => {
  assert.deepEqual(
    [0, 1, 2, 3].map((lives) => decayOver(lives * STEPS_PER_HALF_LIFE)),
    [1, 0.5, 0.25, 0.125],
  );
  for (let steps = 0; steps < 3 * STEPS_PER_HALF_LIFE; steps += 7) {
    const exact = 2 ** (-steps / STEPS_PER_HALF_LIFE);
    assert.ok(Math.abs(decayOver(steps) / exact - 1) < 1e-14, `${steps} steps`);
  }
});

test('nothing is left of very old values, for any number of steps', () => {
  assert.equal(decayOver(64 * STEPS_PER_HALF_LIFE), 0);
  assert.equal(decayOver(Number.MAX_SAFE_INTEGER), 0);
});

test('steps are counted from time 0', () => {
  const day = 86_400_000;
  assert.equal(stepsAt(day, day), STEPS_PER_HALF_LIFE);
  assert.equal(stepsAt(day - 1, day), STEPS_PER_HALF_LIFE - 1);
  assert.equal(stepsAt(0, day), 0);
});
