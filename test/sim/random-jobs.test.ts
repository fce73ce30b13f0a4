/**
 * Random plays of jobs with crashes of masters, agents and tasks, partitions, and changes at any moment. A violation
 * prints its seed; METE_SEED and METE_RUNS select others.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { playJobs } from './job-plays.js';

const { factory: engine } = chooseEngine('typescript');
const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const RUNS = Number(process.env['METE_RUNS'] ?? 60);

test('a task that ends while its executor subscribes to a frozen agent is reported', () => {
  for (const seed of [212_653, 224_108]) assert.equal(playJobs(seed, { engine }).failure, null, `seed ${seed}`);
});

test('an instance leaves its volume when its agent is marked gone while it still has a task there', () => {
  for (const seed of [177, 249]) assert.equal(playJobs(seed, { engine }).failure, null, `seed ${seed}`);
});

test(`in ${RUNS} random plays the guarantees hold, and in the end what was asked for runs`, (t) => {
  const sums = new Map<string, number>();
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
    const { failure, coverage } = playJobs(seed, { engine });
    assert.equal(failure, null, `seed ${seed}`);
    for (const [name, count] of Object.entries(coverage)) sums.set(name, (sums.get(name) ?? 0) + count);
  }
  t.diagnostic(JSON.stringify(Object.fromEntries(sums)));
  if (RUNS >= 60) for (const [name, sum] of sums) assert.ok(sum > 0, `the plays had no ${name}`);
});
