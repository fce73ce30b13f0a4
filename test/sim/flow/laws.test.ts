/** The laws of docs/internals/offer-flow.md in a few plays. `npm run test:flow` has 5,000, and explains a failure. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedCount } from '../../seeds.js';
import { breachesOf, underMesos } from './judge.js';
import { KNOWN_PLAYS } from './known-plays.js';
import { Ledger } from './ledger.js';
import { perform } from './perform.js';
import { randomPlay } from './play.js';

const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const RUNS = Number(process.env['METE_RUNS'] ?? seedCount(20));

for (const [name, play] of Object.entries(KNOWN_PLAYS)) {
  test(`the laws of the flow of offers hold: ${name}`, () => assert.deepEqual(breachesOf(play), []));
}

test(`the laws of the flow of offers hold in ${RUNS} random plays`, () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
    assert.deepEqual(breachesOf(randomPlay(seed)), [], `see npm run test:flow -- ${seed} --trace`);
  }
});

const RARE_PLAYS = {
  'a rescind frees what is kept for a guarantee, and an idle framework must not get that': 3518,
  'a framework needs all parts of an agent that another one holds': 3553,
  'a framework that has spent its credit on leftovers still gets freed agents': 5792,
};

for (const [name, seed] of Object.entries(RARE_PLAYS)) {
  test(`the laws of the flow of offers hold: ${name}`, () => assert.deepEqual(breachesOf(randomPlay(seed)), []));
}

test("the checker finds that Mesos' flow starves a framework", () => {
  const checksOf = (name: string) => breachesOf(underMesos(KNOWN_PLAYS[name])).map(({ check }) => check);
  assert.deepEqual(checksOf('demand-behind-a-holder'), ['4-starved-by-holding']);
});

test("a framework that revives after each task launches half of the tasks, but not under Mesos' flow", () => {
  const play = KNOWN_PLAYS['reviving-after-each-task'];
  const [own, mesos] = [play, underMesos(play)].map((one) => {
    const ledger = new Ledger(one);
    perform(one, ledger);
    const [reviving, other] = ledger.clients.map(({ launches }) => launches.length);
    return reviving / (reviving + other);
  });
  assert.ok(own > 0.45 && own < 0.55 && mesos < 0.45, `it has ${own}; under Mesos ${mesos}`);
});
