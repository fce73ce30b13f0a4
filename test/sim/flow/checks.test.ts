/** Each check of the flow of offers fires: on scripted messages, or on a master with unsuitable settings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BREACHES, type BreachName } from './check.js';
import { judge, type Verdict } from './judge.js';
import { CLUSTER, KNOWN_PLAYS, member } from './known-plays.js';
import { type Flow, MESOS_FLOW } from './perform.js';
import type { Play } from './play.js';
import { ScriptedMaster } from './scripted-master.js';

const namesOf = ({ breaches }: Verdict) => breaches.map(({ check }) => check);

function scripted(script: (master: ScriptedMaster) => unknown, changes?: Partial<Play>): Verdict {
  const master = new ScriptedMaster(changes);
  script(master);
  master.wait(1);
  return master.verdict;
}

function allocatingEvery(allocationIntervalMs: number): Flow {
  return { ...MESOS_FLOW, allocator: { ...MESOS_FLOW.allocator, allocationIntervalMs } };
}

function launchThree(master: ScriptedMaster): void {
  master.launch(master.accept(master.offer('a'), 3));
}

const IDLE = { ...CLUSTER, agents: 10, minMs: 120_000, members: [member('eager', [])] };
const ONE_JOB = { ...CLUSTER, agents: 3, members: [member('plain', [[2000, 1, 500]])] };
const MANY_JOBS = {
  ...IDLE,
  members: [
    member(
      'eager',
      Array.from({ length: 60 }, (_, i) => [700 * i, 1, 100]),
    ),
  ],
};

const CASES: Record<BreachName, () => Verdict> = {
  'allocated-twice': () =>
    scripted((master) => {
      for (const offer of [master.oldOffer('a'), master.offer('b')]) master.launch(master.accept(offer, 3));
    }),
  'over-limit': () => scripted(launchThree, { roles: { a: { limit: 2 } } }),
  'guarantee-taken': () => scripted(launchThree, { roles: { b: { guarantee: 2 } } }),
  'impossible-offer': () =>
    scripted((master) => {
      master.oldOffer('b');
      launchThree(master);
    }),
  'offers-beyond-quota': () => scripted((master) => master.offer('a'), { roles: { b: { guarantee: 2 } } }),
  'exclusive-overlap': () => scripted((master) => [master.offer('a'), master.offer('b')]),
  'exclusive-lost': () => scripted((master) => master.drop(master.accept(master.offer('a'), 1))),
  'late-answer': () =>
    scripted((master) => {
      master.accept(master.oldOffer('a'), 1);
      master.wait(10_000);
    }),
  'needless-loss': () => scripted((master) => master.drop(master.accept(master.oldOffer('a'), 1))),
  'needless-rescind': () => scripted((master) => master.rescind(master.oldOffer('a'))),
  'gathering-broken': () =>
    scripted((master) => {
      master.rescind(master.oldOffer('a', 1));
      master.launch(master.accept(master.offer('b'), 4));
    }),
  'starved-by-holding': () => judge(KNOWN_PLAYS['demand-behind-a-holder'], MESOS_FLOW),
  'starved-by-declining': () => judge(ONE_JOB, allocatingEvery(60_000)),
  'long-wait': () => judge(ONE_JOB, allocatingEvery(30_000)),
  'slow-on-average': () => judge(MANY_JOBS, allocatingEvery(3000)),
  'rare-events': () => judge(IDLE, allocatingEvery(15_000)),
  'filter-ignored': () =>
    scripted((master) => {
      const offer = master.offer('a');
      master.wait(1);
      master.decline(offer);
      master.offer('a', 2);
    }),
  'small-event': () => scripted((master) => master.offer('a'), { agents: 2, firstOffers: 2 }),
  'reserved-last': () => scripted((master) => master.offer('a'), { reservedFor: 'a' }),
  'split-events': () =>
    scripted(
      (master) => {
        for (let i = 0; i < 20; i++) {
          master.decline(master.offer('a'));
          master.wait(6000);
        }
        master.end();
      },
      { agents: 8, minMs: 120_000 },
    ),
  'over-budget': () => judge({ ...IDLE, offerBudget: 5 }, MESOS_FLOW),
  'few-offers': () => judge(IDLE, allocatingEvery(2000)),
  'unfair-share': () => {
    const play = { ...KNOWN_PLAYS['reviving-after-each-task'], roles: { plain: { weight: 5 } } };
    return judge(play, { master: { weights: [] } });
  },
};

for (const [name, text] of Object.entries(BREACHES)) {
  test(`the checker reports ${name}: ${text}`, () => {
    const found: string[] = namesOf(CASES[name]());
    assert.ok(found.includes(name), `it reports only: ${found.join(', ')}`);
  });
}

test("the plays of those cases have no breach under Mesos' flow", () => {
  for (const play of [IDLE, ONE_JOB, MANY_JOBS]) assert.deepEqual(judge(play, MESOS_FLOW).breaches, []);
});

test('an optimistic offer may be rescinded, and its ACCEPT may fail, when a task takes its resources', () => {
  const rescinded = scripted((master) => {
    master.rescind(master.oldOffer('b'));
    launchThree(master);
  });
  const lost = scripted((master) => {
    const [optimistic, exclusive] = [master.oldOffer('a'), master.offer('b')];
    const task = master.accept(optimistic, 2);
    master.wait(9000);
    master.launch(master.accept(exclusive, 3));
    master.drop(task);
  });
  assert.deepEqual([...rescinded.breaches, ...lost.breaches], []);
});

test('a task that fits may be lost on a rescinded offer only after two minutes', () => {
  const verdicts = [120_000, 120_001].map((ms) =>
    scripted((master) => {
      const offer = master.oldOffer('b');
      master.rescind(offer);
      launchThree(master);
      master.wait(ms);
      master.drop(master.accept(offer, 1));
    }),
  );
  assert.deepEqual(verdicts.map(namesOf), [['needless-loss'], []]);
});

test('a framework that keeps only offers too small for its tasks still has exclusive offers', () => {
  const verdict = scripted((master) => {
    master.launch(master.accept(master.offer('a'), 1));
    master.oldOffer('a', 0.5);
    master.rescind(master.offer('a', 2));
  });
  assert.deepEqual(namesOf(verdict), ['exclusive-lost']);
});

test('a play goes on until the bound of a waiting job has passed, however late that is', () => {
  const play = { ...CLUSTER, agents: 100, offerBudget: 1, members: [member('plain', [[2000, 1, 500]])] };
  const verdict = judge(play, allocatingEvery(3_600_000));
  assert.ok(namesOf(verdict).includes('long-wait'));
  assert.ok(verdict.ledger.nowMs > 210_000);
});

test("a job that does not start under Mesos' flow either is counted as an exemption", () => {
  const { breaches, exemptions } = judge({ ...ONE_JOB, members: [member('together', [[2000, 4, 500]])] });
  assert.deepEqual(breaches, []);
  assert.deepEqual(exemptions, [{ reason: 'stuck-under-mesos', name: 'together' }]);
});

test('gathering excuses only a bounded wait', () => {
  const members = [
    member('plain', [[0, 1, 500]], { name: 'a', role: 'a' }),
    member('silent', [], { name: 'b', role: 'b' }),
  ];
  const breachesAfter = (seconds: number) => {
    const play = { members };
    const verdict = scripted((master) => {
      master.offer('b', 1);
      for (let i = 0; i < seconds; i++) master.wait(1000);
    }, play);
    return namesOf(verdict).filter((name) => name === 'starved-by-holding');
  };
  assert.deepEqual([60, 300].map(breachesAfter), [[], ['starved-by-holding']]);
});

test('a simulated framework whose ACCEPT crosses a rescind launches the lost task again', () => {
  const play = { ...CLUSTER, agents: 1, members: [member('pooling', [[3001, 1, 500]])] };
  const [client] = judge(play, { ...MESOS_FLOW, master: { ...MESOS_FLOW.master, offerTimeoutMs: 3000 } }).ledger
    .clients;
  assert.deepEqual([client.lostTasks, client.launches.length], [1, 1]);
});
