/** The laws of docs/internals/offer-flow.md in a few plays. `npm run test:flow` has 5,000, and explains a failure. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedCount } from '../../seeds.js';
import { judge } from './judge.js';
import { KNOWN_PLAYS } from './known-plays.js';
import { MESOS_FLOW } from './perform.js';
import { randomPlay } from './random-play.js';

const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const RUNS = Number(process.env['METE_RUNS'] ?? seedCount(20));

for (const [name, play] of Object.entries(KNOWN_PLAYS)) {
  test(`the laws of the flow of offers hold, and all work starts: ${name}`, () => {
    const { breaches, ledger } = judge(play);
    assert.deepEqual(breaches, []);
    assert.ok(play.isSaturated || ledger.clients.every(({ nextJob }) => nextJob === undefined));
  });
}

test(`the laws of the flow of offers hold in ${RUNS} random plays`, () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
    assert.deepEqual(judge(randomPlay(seed)).breaches, [], `see npm run test:flow -- ${seed} --trace`);
  }
});

test('rations do not help a new holder or a slow framework to lock the agents', () => {
  for (const seed of [533, 4601]) assert.deepEqual(judge(randomPlay(seed)).breaches, [], `play ${seed}`);
});

test("a framework that revives after each task launches half of the tasks, but not under Mesos' flow", () => {
  const [own, mesos] = [undefined, MESOS_FLOW].map((flow) => {
    const { clients } = judge(KNOWN_PLAYS['reviving-after-each-task'], flow).ledger;
    const [reviving, other] = clients.map(({ launches }) => launches.length);
    return reviving / (reviving + other);
  });
  assert.ok(own > 0.45 && own < 0.55 && mesos < 0.45, `it has ${own}; under Mesos ${mesos}`);
});
