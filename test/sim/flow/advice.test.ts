/** The flags that docs/mesos/frameworks.md recommends help the habits that suffer from the default flow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CLUSTER, member } from './known-plays.js';
import { Ledger } from './ledger.js';
import { type Flow, MESOS_FLOW, perform } from './perform.js';
import type { Member } from './play.js';

const WITH_TIMEOUT = { ...MESOS_FLOW, master: { ...MESOS_FLOW.master, offerTimeoutMs: 30_000 } };

const BUSY = member(
  'ideal',
  Array.from({ length: 60 }, (_, i) => [1000 + 2000 * i, 4, 7000]),
);

/** The wait of the first member's only job, and its lost tasks. The jobs of all members must start. */
function outcomeOf(members: Member[], flow?: Flow) {
  const ledger = new Ledger({ ...CLUSTER, agents: 3, members });
  const isWaiting = () => ledger.clients.some(({ nextJob }) => nextJob !== undefined);
  perform(ledger, flow)(() => isWaiting() && ledger.nowMs < 600_000);
  assert.ok(!isWaiting());

  const [{ launches, lostTasks }] = ledger.clients;
  return { waitMs: launches.at(-1) - members[0].work[0].atMs, lostTasks };
}

test("a framework that pauses for 20 s loses tasks only beside long ones, and none with Mesos' flow and a timeout", () => {
  const paused = member('keeping', [[100, 12, 5000]], { pause: { fromMs: 0, untilMs: 20_000 } });
  assert.equal(outcomeOf([paused, BUSY]).lostTasks, 0);

  const members = [paused, member('ideal', [[1000, 12, 60_000]])];
  assert.ok(outcomeOf(members).lostTasks > 0);
  assert.equal(outcomeOf(members, WITH_TIMEOUT).lostTasks, 0);
});

test("a framework that answers after 12 s waits over a minute by default, but not with Mesos' flow and a timeout", () => {
  const members = [member('plain', [[2000, 2, 5000]], { subscribeAtMs: 2000, changes: { holdMs: 12_000 } }), BUSY];
  const { waitMs } = outcomeOf(members);
  assert.ok(waitMs > 60_000 && waitMs < 120_000, `${waitMs} ms`);
  assert.ok(outcomeOf(members, WITH_TIMEOUT).waitMs < 15_000);
});

test("three holders finish by default, but may block each other with Mesos' flow and a timeout", () => {
  const kinds = [
    ['plain', 30, 2474],
    ['pooling', 40, 948],
    ['keeping', 10, 3422],
    ['keeping', 10, 1896],
  ] as const;
  const members = kinds.map(([kind, tasks, atMs], i) =>
    member(kind, [[atMs + 100, tasks, 2000]], { name: `${kind}${i}`, role: '*', subscribeAtMs: atMs }),
  );
  const endsWithin = (endMs: number, flow?: Flow) => {
    const ledger = new Ledger({ ...CLUSTER, seed: 2, agents: 3, members });
    perform(ledger, flow)(() => ledger.nowMs < endMs);
    return ledger.clients.every(({ nextJob }) => nextJob === undefined);
  };

  assert.ok(endsWithin(30_000));
  assert.ok(!endsWithin(900_000, WITH_TIMEOUT));
});

test('a framework that needs ten agents at once gets them sooner without pacing', () => {
  const waits = [8, undefined].map((firstOffers) => {
    const ledger = new Ledger({ ...CLUSTER, agents: 30, members: [member('gathering', [[5000, 10, 500]])] });
    perform(ledger, { allocator: { firstOffers } })(() => ledger.nowMs < 10_000);
    return ledger.clients[0].launches.at(-1) - 5000;
  });
  assert.ok(waits[1] < 10 && waits[0] > waits[1], `${waits.join(' and ')} ms`);
});
