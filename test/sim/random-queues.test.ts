/** Random plays of the queue. A violation prints its seed; METE_SEED and METE_RUNS select others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedCount } from '../seeds.js';
import { playQueue } from './queue-plays.js';

const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const RUNS = Number(process.env['METE_RUNS'] ?? seedCount(60));

for (const [seed, what] of [
  [2515, 'a start that is put off for a hold loses no place to a lower priority'],
  [2550, 'the room of a preemption goes to a higher priority that has come since'],
  [5619, 'a hold also gets the room that was planned for further instances of a job with a promise'],
  [16979, 'a promise yields to a higher priority behind a job that cannot use the agent'],
  [7987, 'a task that ends by itself while it is being preempted has ended'],
  [14733, 'a job that is preempted in its last second waits again, and may preempt'],
  [8224, 'a planned start does not move ahead of a higher priority that only its own slots keep waiting'],
  [14937, 'a role whose only job is stopped at once gets no offers'],
  [15455, 'a claim against a lower tier binds other roles, too'],
  [13056, 'a claim outlasts the start of a job of its user on a GPU'],
  [20067, 'a job does not wait between the start of its last instance and the preemption of another'],
] as const) {
  test(what, () => assert.equal(playQueue(seed).failure, null));
}

test(`in ${RUNS} random plays the laws of the queue hold`, (t) => {
  const sums = new Map<string, number>();
  const failures: string[] = [];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
    // A single play prints its steps.
    const { failure, seen } = playQueue(seed, RUNS === 1 ? (line) => t.diagnostic(line) : undefined);
    if (failure !== null) failures.push(`seed ${seed}: ${failure}`);
    for (const [name, count] of Object.entries(seen)) sums.set(name, (sums.get(name) ?? 0) + count);
  }
  t.diagnostic(JSON.stringify(Object.fromEntries(sums)));
  assert.deepEqual(failures, []);
  if (RUNS >= 60) for (const [name, sum] of sums) assert.ok(sum > 0, `the plays had no ${name}`);
});
