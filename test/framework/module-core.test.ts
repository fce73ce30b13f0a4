/** The launch policy of jobs on a cluster in virtual time: each unit is merged once despite faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import type { ModuleEffect, ModuleInput } from '../../src/framework/modules/core/module-events.js';
import { reduceModule } from '../../src/framework/modules/core/reduce-module.js';
import type { SchedulerEvent } from '../../src/protocol/messages/messages.js';
import { FakeCluster } from './fake-cluster.js';
import { type FakeAgent, fakeJob, type Faults } from './fake-setup.js';

const TASK = { resources: { cpus: 1, mem: 100 } };

function agents(count: number, cpus = 2, speed = 1000): FakeAgent[] {
  return Array.from({ length: count }, (_, i) => ({ id: `a${i}`, cpus, mem: 4096, speed }));
}

/** Asserts that the sorted pieces cover each unit once. */
function assertCovered(cluster: FakeCluster, units: number): void {
  assert.equal(cluster.tally.merged, units);
  let at = 0;
  for (const { from, to } of cluster.tally.pieces.toSorted((a, b) => a.from - b.from)) {
    assert.equal(from, at);
    at = to;
  }
  assert.equal(at, units);
}

test('offers are filled with as many tasks as fit, on all agents, and no offer is held', () => {
  const units = 10_000_000;
  const cluster = new FakeCluster({ task: TASK, work: { units, unit: 'bytes' } }, agents(3, 4));
  assert.deepEqual(cluster.run(), { type: 'finished' });
  assertCovered(cluster, units);
  assert.equal(cluster.tally.most, 12);
  assert.equal(new Set(cluster.tally.pieces.map((piece) => piece.agent)).size, 3);
  assert.equal(cluster.state.driver.offers.size, 0);
  assert.equal(cluster.tally.offers, cluster.tally.accepted + cluster.tally.declined);
  assert.equal(cluster.tally.calls.get('TEARDOWN'), 1);
});

test('pieces are large at first and small at the end, within a minimum and maximum duration', () => {
  const units = 60_000_000;
  const work = { units, unit: 'bytes', unitsPerSecond: 1e6 };
  const cluster = new FakeCluster({ task: TASK, work }, agents(2));
  cluster.run();
  assertCovered(cluster, units);
  const sizes = cluster.tally.pieces.toSorted((a, b) => a.from - b.from).map(({ from, to }) => to - from);
  const expected = 1e6; // a second's work
  assert.ok(sizes.every((size) => size <= expected * 1.01));
  assert.ok(sizes[0]! >= expected * 0.99);
  assert.ok(sizes.at(-1)! <= expected / 8, `the last piece has ${sizes.at(-1)}`);
  // All slots end within a twentieth of a second of each other.
  const last = Math.max(...cluster.tally.pieces.map((piece) => piece.atMs));
  const idealMs = units / 4000;
  const tookMs = last - 1_000_000;
  assert.ok(tookMs < idealMs * 1.03, `${tookMs} ms, ideally ${idealMs}`);
});

test('results that wait to be merged do not make the next pieces smaller', () => {
  const tasksWith = (mergeMs: number): number => {
    const work = { units: 60_000_000, unit: 'bytes', unitsPerSecond: 1e6 };
    const cluster = new FakeCluster({ task: TASK, work }, agents(2), { mergeMs });
    assert.deepEqual(cluster.run(), { type: 'finished' });
    return cluster.state.launchedTasks;
  };
  const [prompt, late] = [tasksWith(1), tasksWith(5000)];
  assert.ok(late < 1.5 * prompt, `${late} tasks instead of ${prompt}`);
});

test('the measured speed corrects a wrong estimate of the module', () => {
  for (const unitsPerSecond of [1e3, 1e9]) {
    const units = 60_000_000;
    const cluster = new FakeCluster({ task: TASK, work: { units, unit: 'bytes', unitsPerSecond } }, agents(2));
    cluster.run();
    assertCovered(cluster, units);
    const tookMs = cluster.nowMs - 1_000_000;
    const worst = unitsPerSecond === 1e9 ? 1.6 : 1.1;
    assert.ok(tookMs < (units / 4000) * worst, `guess ${unitsPerSecond}: ${tookMs} ms`);
  }
});

test('pieces respect stepUnits, exact and maxUnits', () => {
  const exact = new FakeCluster(
    { task: TASK, work: { units: 95, unit: 'items', stepUnits: 10, exact: true } },
    agents(1),
  );
  exact.run();
  assertCovered(exact, 95);
  const sizes = exact.tally.pieces.map(({ from, to }) => to - from).sort((a, b) => b - a);
  assert.deepEqual(sizes, [10, 10, 10, 10, 10, 10, 10, 10, 10, 5]);
  const bounded = new FakeCluster(
    { task: TASK, work: { units: 10_007, unit: 'bytes', stepUnits: 8, maxUnits: 100 } },
    agents(2),
  );
  bounded.run();
  assertCovered(bounded, 10_007);
  for (const { from, to } of bounded.tally.pieces) {
    assert.ok(to - from <= 100 && from % 8 === 0);
  }
});

test('a module without work ends at once, without a master', () => {
  const cluster = new FakeCluster({ task: TASK, work: { units: 0, unit: 'bytes' } }, agents(1));
  assert.deepEqual(cluster.run(), { type: 'finished' });
  assert.equal(cluster.tally.calls.size, 0);
});

test('offers are suppressed when nothing is left to launch, and revived after a failure', () => {
  let failed = false;
  for (let seed = 1; seed < 30 && !failed; seed++) {
    const work = { units: 400_000, unit: 'bytes', stepUnits: 100_000, exact: true };
    const cluster = new FakeCluster({ task: TASK, work }, agents(2, 4), { taskFails: 0.2 }, seed);
    assert.deepEqual(cluster.run(), { type: 'finished' });
    assert.ok((cluster.tally.calls.get('SUPPRESS') ?? 0) >= 1);
    if (cluster.state.failedTasks === 0) assert.equal(cluster.tally.calls.get('REVIVE'), undefined);
    else {
      failed = true;
      assert.ok(cluster.tally.calls.get('REVIVE')! >= 1);
    }
  }
  assert.ok(failed);
});

test('a piece that fails three times on different agents fails the module with the reasons', () => {
  const work = { units: 10, unit: 'items', stepUnits: 10, exact: true };
  const cluster = new FakeCluster({ task: TASK, work }, agents(3), { taskFails: 1 });
  const end = cluster.run();
  assert.equal(end?.type, 'failed');
  assert.equal(cluster.tally.launched, 3);
  const reasons = end.type === 'failed' ? end.reasons : [];
  assert.equal(reasons.length, 1);
  assert.match(reasons[0]!, /^3 times, last task 1\.3 on a\d: TASK_FAILED/);
  assert.equal(new Set([...cluster.state.pieces.values()][0]!.failureLog.map(({ where }) => where.slice(-2))).size, 3);
});

test('with a single agent a failed piece is retried there', () => {
  const cluster = new FakeCluster(
    { task: TASK, work: { units: 10, unit: 'items', stepUnits: 10, exact: true } },
    agents(1),
    { taskFails: 1 },
  );
  assert.equal(cluster.run()?.type, 'failed');
  assert.equal(cluster.tally.launched, 3);
});

test('a slowly terminating executor does not use up the retries of a module', () => {
  const work = { units: 1000, unit: 'items', stepUnits: 100, exact: true };
  const cluster = new FakeCluster({ task: TASK, work }, agents(1), { executorsEndMs: 1_006_000 });
  assert.deepEqual(cluster.run(), { type: 'finished' });
  assertCovered(cluster, 1000);
  assert.notEqual(cluster.state.lostTasks, 0);
});

test('unusable results are recomputed, up to three times', () => {
  const work = { units: 1000, unit: 'items', stepUnits: 100, exact: true };
  const good = new FakeCluster({ task: TASK, work }, agents(2), { resultIsBroken: 0.1 }, 3);
  assert.deepEqual(good.run(), { type: 'finished' });
  assertCovered(good, 1000);
  assert.ok(good.state.failedTasks > 0);
  const bad = new FakeCluster({ task: TASK, work }, agents(2), { resultIsBroken: 1 });
  const end = bad.run();
  assert.deepEqual(end, { type: 'failed', unavailable: false, reasons: ['3 times, last result of piece 1: broken'] });
});

test('a straggler gets a speculative attempt on another agent; the first result wins', () => {
  let doubled = 0;
  for (let seed = 1; seed <= 20; seed++) {
    const work = { units: 4_000_000, unit: 'bytes', unitsPerSecond: 1e6 };
    const cluster = new FakeCluster({ task: TASK, work }, agents(2), { taskHangs: 0.1 }, seed);
    assert.deepEqual(cluster.run(), { type: 'finished' });
    assertCovered(cluster, 4_000_000);
    if (cluster.state.launchedTasks > cluster.state.finishedTasks) doubled++;
    else assert.equal(cluster.tally.calls.get('KILL'), undefined);
  }
  assert.ok(doubled > 3, `${doubled} runs had speculative attempts`);
});

test('a straggler that ends before its speculative attempt starts gets none, so it is merged once', () => {
  const state = fakeJob({ task: TASK, work: { units: 2, unit: 'items', stepUnits: 1, exact: true } }, 1);
  const give = (event: ModuleInput): string[] => {
    const effects: ModuleEffect[] = [];
    reduceModule(state, event, effects);
    return effects.map((effect) => (effect.type === 'Send' ? effect.message.type : effect.type));
  };
  const receive = (message: unknown): string[] =>
    give({ type: 'MessageReceived', at: 1000, link: 1, message: message as SchedulerEvent });
  const offer = (agentId: string, cpus: number): object => {
    const amounts = Object.entries({ cpus, mem: 4096 });
    const resources = amounts.map(([name, scalar]) => ({ name, type: 'SCALAR', scalar }));
    return { id: `${agentId} ${cpus}`, agentId, resources };
  };
  const finish = (taskId: string): string[] =>
    receive({ type: 'UPDATE', status: { taskId, agentId: 'a', state: 'TASK_FINISHED', data: new Uint8Array(1) } });
  give({ type: 'Started', at: 1000 });
  give({ type: 'MasterLinkOpened', at: 1000, link: 1 });
  receive({ type: 'SUBSCRIBED', frameworkId: 'F' });
  assert.ok(receive({ type: 'OFFERS', offers: [offer('a', 2), offer('b', 0.1)] }).includes('ACCEPT'));
  finish('1');
  give({ type: 'ResultMerged', at: 1000, piece: 1, runMs: 1 });
  assert.ok(give({ type: 'TimerFired', at: 60_000, timer: 'job-stragglers' }).includes('REVIVE'));
  assert.ok(finish('2').includes('MergeResult'));
  const answers = receive({ type: 'OFFERS', offers: [offer('b', 2)] });
  assert.deepEqual([answers.includes('ACCEPT'), answers.includes('DECLINE')], [false, true]);
});

test('offers too small for one task are declined and the reason is logged once', () => {
  const task = { resources: { cpus: 4, mem: 100 } };
  const cluster = new FakeCluster({ task, work: { units: 10, unit: 'items' } }, agents(2));
  assert.equal(cluster.run(60_000), null);
  assert.equal(cluster.tally.accepted, 0);
  assert.ok(cluster.tally.declined > 2);
  const notes = cluster.logs.filter((text) => text.includes('a task needs cpus:4; mem:100'));
  assert.equal(notes.length, 1);
  assert.match(cluster.state.blockedReason, /but only cpus:2; mem:4096 is offered/);
});

test('the memory of the executor counts only on agents where it does not run yet', () => {
  const small = { id: 'a', cpus: 8, mem: 332, speed: 1000 };
  const cluster = new FakeCluster({ task: TASK, work: { units: 100_000, unit: 'bytes' } }, [small]);
  assert.deepEqual(cluster.run(), { type: 'finished' });
  assert.equal(cluster.tally.most, 3);
});

test('a cancelled module tears the framework down and merges nothing more', () => {
  const cluster = new FakeCluster({ task: TASK, work: { units: 1e9, unit: 'bytes' } }, agents(2));
  cluster.run(2000);
  cluster.give({ type: 'ModuleStopped', at: cluster.nowMs, reason: 'cancelled', byUser: true });
  assert.deepEqual(cluster.end, { type: 'cancelled', reason: 'cancelled' });
  assert.equal(cluster.tally.calls.get('TEARDOWN'), 1);
  const { merged } = cluster.tally;
  cluster.give({ type: 'ResultMerged', at: cluster.nowMs, piece: 1, runMs: 1 });
  assert.equal(cluster.tally.merged, merged);
});

test('the scheduler of a detached module subscribes, and keeps its framework until the result is delivered', () => {
  for (const units of [0, 1000]) {
    const job = { task: TASK, work: { units, unit: 'items' }, ownTaskId: 'own' as never };
    const cluster = new FakeCluster(job, agents(1));
    const { calls } = cluster.tally;
    assert.deepEqual(cluster.run(), { type: 'finished' });
    assert.equal(cluster.state.driver.phase, 'SUBSCRIBED');
    cluster.give({ type: 'ResultDelivered', at: cluster.nowMs });
    assert.equal(cluster.state.driver.phase, 'STOPPED');
    assert.deepEqual([calls.get('SUBSCRIBE'), calls.get('UPDATE_FRAMEWORK'), calls.get('TEARDOWN')], [1, 1, undefined]);
    const killed = new FakeCluster(job, agents(1));
    killed.run();
    killed.give({ type: 'ModuleStopped', at: killed.nowMs, reason: 'cancelled', byUser: true });
    assert.equal(killed.tally.calls.get('TEARDOWN'), 1);
  }
});

test('a module without a master fails as unavailable after the timeout', () => {
  const work = { units: 10, unit: 'items' };
  const cluster = new FakeCluster({ task: TASK, work, masterTimeoutMs: 5000 }, agents(1));
  const perform = cluster as unknown as { later: (ms: number, act: () => void) => void };
  perform.later = () => undefined;
  const end = cluster.run();
  assert.equal(end?.type, 'failed');
  assert.ok(end.type === 'failed' && end.unavailable);
});

test('with random faults each unit is merged once and the module ends', async () => {
  const share = fc.constantFrom(0, 0, 0.02, 0.1);
  const faults: fc.Arbitrary<Faults> = fc.record({
    taskFails: fc.constantFrom(0, 0.02, 0.05),
    executorDies: share,
    agentGoes: share,
    linkBreaks: share,
    offerIsVoid: share,
    resultIsBroken: fc.constantFrom(0, 0.02),
    statusComesTwice: share,
    taskHangs: share,
  });
  const agent = fc.record({ cpus: fc.constantFrom(1, 2, 3.5, 8), mem: fc.constantFrom(150, 400, 4096) });
  const setting = fc.record({
    faults,
    seed: fc.nat(),
    agents: fc.array(agent, { minLength: 1, maxLength: 5 }),
    units: fc.integer({ min: 1, max: 3_000_000 }),
    guess: fc.constantFrom(undefined, 1e4, 1e6, 1e8),
  });
  await fc.assert(
    fc.property(setting, ({ faults: given, seed, agents: some, units, guess }) => {
      const fakes = some.map((one, i) => ({ id: `a${i}`, speed: 1000, ...one }));
      const work = { units, unit: 'bytes', ...(guess === undefined ? {} : { unitsPerSecond: guess }) };
      const config = { task: TASK, work, maxFailures: 20, maxLosses: 200 };
      const cluster = new FakeCluster(config, fakes, given, seed);
      assert.deepEqual(cluster.run(24 * 3_600_000), { type: 'finished' });
      assertCovered(cluster, units);
    }),
    { numRuns: 200 },
  );
});

test('the work of a preempted task is split again, however often, and is no failure', () => {
  const state = fakeJob({ task: TASK, work: { units: 1000, unit: 'items' } }, 1);
  const receive = (message: unknown): void => {
    reduceModule(state, { type: 'MessageReceived', at: 1000, link: 1, message: message as SchedulerEvent }, []);
  };
  reduceModule(state, { type: 'Started', at: 1000 }, []);
  reduceModule(state, { type: 'MasterLinkOpened', at: 1000, link: 1 }, []);
  receive({ type: 'SUBSCRIBED', frameworkId: 'F' });
  const resources = [
    { name: 'cpus', type: 'SCALAR', scalar: 4 },
    { name: 'mem', type: 'SCALAR', scalar: 4096 },
  ];
  const preempted = { agentId: 'a', state: 'TASK_KILLED', reason: 'REASON_CONTAINER_PREEMPTED' };
  for (let round = 0; round < 30; round++) {
    receive({ type: 'OFFERS', offers: [{ id: `O${round}`, agentId: 'a', resources }] });
    assert.ok(state.attempts.size > 0 && state.splitter.unassignedUnits < 1000);
    for (const taskId of [...state.attempts.keys()]) receive({ type: 'UPDATE', status: { ...preempted, taskId } });
    assert.deepEqual([state.splitter.unassigned, state.pieces.size], [[{ from: 0, to: 1000 }], 0]);
  }
  const { splitter, ended, failedTasks, lostTasks } = state;
  assert.deepEqual([splitter.unassignedUnits, ended, failedTasks, lostTasks], [1000, false, 0, 0]);
});
