/** A master whose disk was rolled back adopts what is newer than its registry, and downgrades no volume. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jobFiguresOf } from '../../../src/jobs/shell/metrics.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const WEB: JobSpec = { name: 'web', command: 'one', restart: 'always' };
const DB: JobSpec = { ...WEB, name: 'db', role: 'db', volume: { path: 'data', size: '10MB' } };
const LATER: JobSpec = { ...DB, command: 'two' };
const SETTLE_MS = 60_000;

function settle(on: ControlledCluster, ...steps: (() => unknown)[]): void {
  for (const step of steps) {
    step();
    on.advance(SETTLE_MS);
  }
}

function running(...specs: JobSpec[]): ControlledCluster {
  const on = new ControlledCluster(1, [], { maxReportedTasks: 1000 });
  settle(on, ...specs.map((spec) => () => on.apply(spec)));
  return on;
}

const commandsOn = (on: ControlledCluster) => on.infos().map(({ command }) => command!.value);

const CHANGES: Record<string, (on: ControlledCluster) => unknown> = {
  'a new service': (on) => on.apply(WEB),
  'a new database': (on) => on.apply({ ...DB, name: 'other' }),
  'a new batch job': (on) => on.apply({ name: 'work', command: 'x' }),
  'a restarted database': (on) => on.call({ type: 'RESTART', name: 'db' }),
  'a database that has crashed': (on) => on.cluster.killExecutor([...on.cluster.executors.values()][0], 9),
  'an upgraded database': (on) => on.apply(LATER),
  'a database with more instances': (on) => on.call({ type: 'SCALE', name: 'db', count: 3 }),
};

for (const [kind, change] of Object.entries(CHANGES)) {
  for (const isLate of [false, true]) {
    test(`${kind} survives a rollback${isLate ? ' on an agent that returns after another failover' : ''}`, () => {
      const on = running(DB);
      const rollBack = on.backUp('snapshot');
      settle(on, () => change(on));
      const before = [on.tasks(), on.launched.length];

      if (isLate) on.network.cut('a1', 'master');
      settle(
        on,
        rollBack,
        () => on.failOver(),
        () => on.network.healAll(),
        () => on.failOver(),
      );
      assert.deepEqual([on.tasks(), on.launched.length], before);
    });
  }
}

test('an array that has gone on since the snapshot runs each index once', () => {
  const on = running({ name: 'work', command: 'x', count: 3, parallelism: 1, labels: ends('finish', 100_000) });
  const rollBack = on.backUp('snapshot');
  on.advance(SETTLE_MS);

  rollBack();
  on.advance(300_000);
  assert.deepEqual([on.job('work').state, on.launched], ['SUCCEEDED', ['work.0', 'work.1', 'work.2']]);
});

/** The master awaits this agent, which never returns. */
function addSilentAgent(on: ControlledCluster): void {
  settle(on, () => on.cluster.addAgent('a2', 'cpus:0.1;mem:64', ''));
  on.cluster.crashAgent('a2');
}

test('work that waited in the snapshot, and has finished since, does not run again', () => {
  const on = running();
  addSilentAgent(on);
  on.apply({ name: 'work', command: 'x', count: 3, resources: { cpus: 8 }, labels: ends('finish', 10_000) });
  const rollBack = on.backUp('snapshot');
  on.advance(SETTLE_MS);

  settle(on, rollBack);
  assert.deepEqual([on.job('work').state, on.launched], ['SUCCEEDED', ['work.0', 'work.1', 'work.2']]);
});

test('a database that was between two runs in the snapshot is not downgraded', () => {
  const on = running(DB);
  addSilentAgent(on);
  on.cluster.killExecutor([...on.cluster.executors.values()][0], 9);
  on.advance(500);
  const rollBack = on.backUp('snapshot');
  settle(
    on,
    () => on.apply(LATER),
    () => on.call({ type: 'STOP', name: 'db' }),
    rollBack,
  );

  assert.equal(on.launchedInfos.at(-1)!.command!.value, 'two');
});

test('an upgraded database is not downgraded if its machine reboots during the rollback', () => {
  const on = running(DB);
  const rollBack = on.backUp('snapshot');
  settle(on, () => on.apply(LATER));

  on.cluster.crashAgent('a1');
  on.cluster.killExecutor([...on.cluster.executors.values()][0], 9);
  rollBack();
  settle(on, () => on.cluster.restartAgent('a1', 'disk'));
  assert.equal(on.launched.length, 2);
  assert.match(on.job('db').message, /a later version/);
  assert.equal(on.job('db').down, true);
});

test('a database of which only the volume is left finds it again', () => {
  const on = new ControlledCluster(1);
  const rollBack = on.backUp('snapshot');
  settle(on, () => on.apply(DB));
  const { volumes } = on.view('db');

  settle(
    on,
    () => on.call({ type: 'STOP', name: 'db' }),
    rollBack,
    () => on.apply(DB),
  );
  assert.deepEqual([on.job('db').state, on.view('db').volumes], ['RUNNING', volumes]);
});

for (const kind of ['backup', 'snapshot'] as const) {
  test(`after a ${kind}, the later file takes its database back without a restart or a fallback`, () => {
    const on = running(DB);
    const rollBack = on.backUp(kind);
    settle(
      on,
      () => on.apply(LATER),
      rollBack,
      () => on.failOver(),
    );
    assert.match(on.job('db').message, /a later version .* mete release db/);
    assert.equal(on.job('db').state, 'RUNNING');
    const { state } = on.cluster.jobs!;
    assert.equal(jobFiguresOf([{ state, job: state.jobs.get('db')! }], 0).roles.get('db')!.refused, 1);
    assert.equal(on.call({ type: 'RESTART', name: 'db' }).status, 409);
    assert.equal(on.listed('db').length, 1);
    assert.deepEqual(on.applyAll([DB]), ['db unchanged']);

    settle(
      on,
      () => on.apply(LATER),
      () => on.failOver(),
    );
    assert.deepEqual([on.job('db').state, commandsOn(on), on.launched.length], ['RUNNING', ['two'], 2]);
    assert.match(on.call({ type: 'ROLLBACK', name: 'db' }).message, /no previous version that was healthy/);
  });

  test(`after a ${kind}, an upgraded database that does not run is downgraded only on request`, () => {
    const on = running(DB);
    const rollBack = on.backUp(kind);
    settle(
      on,
      () => on.apply(LATER),
      () => on.call({ type: 'STOP', name: 'db' }),
      rollBack,
    );
    assert.equal(on.launched.length, 2);

    settle(on, () => on.call({ type: 'RELEASE', name: 'db' }));
    assert.deepEqual(commandsOn(on), ['one']);
  });
}

for (const isLate of [false, true]) {
  test(`the history prevents the downgrade of a stopped database whose agent reboots ${isLate ? 'after' : 'before'} a restore`, () => {
    const on = running(DB);
    const restore = on.backUp();
    settle(
      on,
      () => on.apply(LATER),
      () => on.call({ type: 'STOP', name: 'db' }),
      () => on.cluster.crashAgent('a1'),
    );

    const reboot = (): void => on.cluster.restartAgent('a1', 'reboot');
    settle(on, ...(isLate ? [restore, () => on.failOver(), reboot] : [reboot, restore]));
    assert.equal(on.launched.length, 2);

    settle(on, () => on.apply(LATER));
    assert.deepEqual(commandsOn(on), ['two']);
  });
}

for (const isRolledBack of [false, true]) {
  test(`jobs that were stopped or deleted while their agent was away end after a ${isRolledBack ? 'rollback' : 'failover'}`, () => {
    const on = running(WEB, { ...WEB, name: 'deleted' });
    settle(on, () => on.cluster.addAgent('a2', 'cpus:8;mem:4096;disk:1000', ''));
    settle(on, () => on.cluster.addAgent('a3', 'cpus:8;mem:4096;disk:1000', ''));
    settle(on, () => on.network.cut('a1', 'master'));
    for (const name of ['web', 'deleted']) settle(on, () => on.call({ type: 'STOP', name }));
    assert.equal(on.call({ type: 'REMOVE', name: 'deleted' }).status, 200);

    const rollBack = on.backUp('snapshot');
    settle(
      on,
      () => on.apply(DB),
      isRolledBack ? rollBack : () => on.failOver(),
      () => on.network.healAll(),
    );
    assert.deepEqual([...on.tasks().keys()], ['db.0']);
    assert.equal(on.cluster.jobs!.state.findings !== null, isRolledBack);
  });
}

test('a note of 0.7.0 on an earlier use of its volume does not hold a database whose agent goes away', () => {
  const on = running();
  const restore = on.backUp();
  settle(on, () => on.apply(DB));
  const [{ taskId, agentId }] = on.infos();
  const run = { number: 1, revision: 1, sequence: 1, beginMs: 0, outline: { name: 'db' } };
  const marks = [{ type: 'launched', taskId, agentId }];
  on.notes.push({ run, principal: null, fields: {}, specHash: 'former', isOfService: true, after: 1, marks });

  settle(
    on,
    () => on.apply(LATER),
    restore,
    () => on.apply(LATER),
    () => on.call({ type: 'RESTART', name: 'db' }),
    () => on.network.cut('a1', 'master'),
    () => on.network.healAll(),
  );
  assert.doesNotMatch(on.job('db').message, /a later version/);
  assert.deepEqual(commandsOn(on), ['two']);
});
