/** What a simulated framework of each habit sends for given offers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createWorld } from '../../../src/sim/cluster/world.js';
import { findScenario, workloadOf } from '../../../src/sim/load/scenarios.js';
import { createSimulatedFramework } from '../../../src/sim/workloads/model/framework-state.js';
import { HABITS } from '../../../src/sim/workloads/model/habits.js';
import { frameworkReceives, onFrameworkTimer, submit } from '../../../src/sim/workloads/model/simulated-framework.js';

/** Each step returns the calls that it has caused. An offer has the number of its agent as its id, and 4 cpus. */
function frameworkOf(kind: keyof typeof HABITS) {
  const world = createWorld(0);
  const framework = createSimulatedFramework({ name: 'f', role: 'r', behavior: HABITS[kind].behavior }, 1);
  const calls = [];
  const outlet = {
    call({ type, offerIds = [], operations = [] }) {
      calls.push([type, ...offerIds, ...operations.map(({ launch }) => `×${launch.taskInfos.length}`)].join(' '));
    },
    setTimer: (atMs, key) => world.schedule(atMs, () => onFrameworkTimer(framework, key, atMs, outlet)),
    stepped: () => undefined,
  };
  const step = (act: () => void): string => {
    act();
    return calls.splice(0).join(', ');
  };
  const receive = (event) => step(() => frameworkReceives(framework, event, world.nowMs, outlet));
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 4 }];
  const offerOf = (id) => ({ id, agentId: parseInt(id), hostname: `agent${parseInt(id)}.load.invalid`, resources });

  receive({ type: 'SUBSCRIBED', frameworkId: 'F' });
  return {
    receive,
    offer: (...ids) => receive({ type: 'OFFERS', offers: ids.map(offerOf) }),
    work: (count, cpus = 1) =>
      step(() => submit(framework, { atMs: 0, job: 1, count, need: { cpus, mem: 0 }, lengthMs: 1 }, 0, outlet)),
    wait: (ms) => step(() => world.runUntil(world.nowMs + ms)),
  };
}

test('plain never suppresses or revives offers; filtering revives them for new work', () => {
  const [plain, filtering] = [frameworkOf('plain'), frameworkOf('filtering')];
  assert.deepEqual([plain.offer(1), plain.work(1)], ['DECLINE 1', '']);
  assert.deepEqual([filtering.offer(1), filtering.work(1)], ['DECLINE 1', 'REVIVE']);
});

test('slow answers after its delay', () => {
  const { work, offer, wait } = frameworkOf('slow');
  assert.deepEqual([work(1), offer(1), wait(199), wait(1)], ['REVIVE', '', '', 'ACCEPT 1 ×1, SUPPRESS']);
});

test('a pool serves later tasks until its offers expire; a stale one has rescinded offers, too', () => {
  for (const [kind, expected] of [
    ['pooling', ['ACCEPT 2 ×1', 'DECLINE 3']],
    ['stale', ['ACCEPT 1 ×1', 'DECLINE 2 3']],
  ] as const) {
    const { work, offer, wait, receive } = frameworkOf(kind);
    assert.equal(offer(1, 2, 3) + receive({ type: 'RESCIND', offerId: 1 }) + wait(119_999), '');
    assert.deepEqual([work(1), wait(1)], expected);
  }
});

test('keeping returns no offer, and silent gets no tasks', () => {
  const { work, offer, wait } = frameworkOf('keeping');
  assert.equal(work(2) + offer(1, 2, 3) + wait(1e9), 'ACCEPT 1 ×1, ACCEPT 2 ×1');
  assert.equal(frameworkOf('silent').offer(1), '');

  const parameters = { ...findScenario('steady').parameters, mix: 'silent:1,plain:1', tasks: 30 };
  const batches = [...workloadOf({ scenario: 'steady', parameters, seed: 1 }).batches()];
  assert.deepEqual(
    batches.map(({ framework }) => framework),
    [1, 1, 1],
  );
});

test('spreading divides its tasks among an event', () => {
  const { work, offer } = frameworkOf('spreading');
  work(4);
  assert.equal(offer(1, 2, 3), 'ACCEPT 1 ×2, ACCEPT 2 ×1, ACCEPT 3 ×1, SUPPRESS');
});

test('together declines an event with too few agents', () => {
  const { work, offer } = frameworkOf('together');
  work(2);
  assert.deepEqual([offer(1), offer(2, 3, 4)], ['DECLINE 1', 'ACCEPT 2 ×1, ACCEPT 3 ×1, DECLINE 4, SUPPRESS']);
});

test('gathering combines the offers of several events', () => {
  const { work, offer } = frameworkOf('gathering');
  work(1, 6);
  assert.deepEqual([offer(1, 2), offer('2b')], ['', 'ACCEPT 2 2b ×1, DECLINE 1, SUPPRESS']);
});

test('pinned uses only its agents', () => {
  const { work, offer } = frameworkOf('pinned');
  work(1);
  assert.equal(offer(499, 500), 'ACCEPT 500 ×1, DECLINE 499, SUPPRESS');
});

test('reviving revives offers when a task ends', () => {
  const { work, offer, receive } = frameworkOf('reviving');
  assert.equal(work(1) + offer(1), 'ACCEPT 1 ×1');
  assert.equal(receive({ type: 'UPDATE', status: { taskId: 'f.1', state: 'TASK_FINISHED' } }), 'REVIVE');
});
