/** The laws of docs/internals/offer-flow.md in a few plays. `npm run test:flow` has 5,000, and explains a failure. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedCount } from '../../seeds.js';
import { judge } from './judge.js';
import { CLUSTER, KNOWN_PLAYS, member } from './known-plays.js';
import { Ledger } from './ledger.js';
import { MESOS_FLOW, perform } from './perform.js';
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

test('a holder that a quota keeps below its share starves no other framework', () => {
  for (const seed of [2807, 4669]) assert.deepEqual(judge(randomPlay(seed)).breaches, [], `play ${seed}`);
});

test("a framework that revives after each task launches half of the tasks, but not under Mesos' flow", () => {
  const [own, mesos] = [undefined, MESOS_FLOW].map((flow) => {
    const { clients } = judge(KNOWN_PLAYS['reviving-after-each-task'], flow).ledger;
    const [reviving, other] = clients.map(({ launches }) => launches.length);
    return reviving / (reviving + other);
  });
  assert.ok(own > 0.45 && own < 0.55 && mesos < 0.45, `it has ${own}; under Mesos ${mesos}`);
});

for (const holdMs of [2000, 15_000, 60_000]) {
  test(`beside endless work, a framework that answers after ${holdMs} ms launches over half as much as under Mesos`, () => {
    const work = Array.from({ length: 40 }, (_, i) => [100, 10, 20_000 + ((i * 1237) % 9000)]);
    const members = [member('plain', work, { subscribeAtMs: 3000, changes: { holdMs } }), member('ideal', work)];
    const [own, mesos] = [undefined, MESOS_FLOW].map((flow) => {
      const ledger = new Ledger({ ...CLUSTER, agents: 10, agentCpus: 1, taskMem: 1024, members });
      perform(ledger, flow)(() => ledger.nowMs < 600_000);
      return ledger.clients[0].launches.length;
    });
    assert.ok(2 * own > mesos, `${own} tasks; under Mesos ${mesos}`);
  });
}
