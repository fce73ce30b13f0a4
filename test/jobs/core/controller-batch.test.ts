/** Batch jobs on a simulated cluster, whose agents have 8 cpus: numbers, indices, holds, requeues, whole agents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseIndices, printIndices } from '../../../src/base/index-set.js';
import { parseIsoTime } from '../../../src/base/iso-time.js';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import { UNNAMED } from '../../../src/jobs/core/events.js';
import { recordOf } from '../../../src/jobs/shell/job-record.js';
import type { JobRecord } from '../../../src/protocol/job-records.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import fc from '../../property.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

/** Submits a job without a name, and returns the name that it gets. */
function submit(on: ControlledCluster, fields: Partial<JobSpec> = {}, key?: string): string {
  const spec = { ...checkJob({ name: '0', command: 'x', ...fields }), name: UNNAMED };
  const { status, message, name } = on.call({ type: 'CREATE', spec, ...(key === undefined ? {} : { key }) });
  assert.equal(status, 200, message);
  return name;
}

function record(on: ControlledCluster, name: string): JobRecord {
  const { state } = on.cluster.jobs!;
  return recordOf({ state, job: state.jobs.get(name)! }, on.job(name));
}

const running = (on: ControlledCluster): string => [...on.tasks().keys()].join(' ');
const states = (on: ControlledCluster, name: string): string[] => record(on, name).instances.map(({ state }) => state);

function cpusOf(on: ControlledCluster): Record<string, number | undefined> {
  return Object.fromEntries(
    on
      .infos()
      .map(({ name, resources = [] }) => [name, resources.find((resource) => resource.name === 'cpus')?.scalar]),
  );
}

test('a set of indices is printed as it is read, and other texts are refused', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(fc.nat(60), { minLength: 1 }), (given) => {
      const indices = given.sort((a, b) => a - b);
      assert.deepEqual(parseIndices(printIndices(indices)), indices);
    }),
  );
  assert.deepEqual(parseIndices('10-20:5,3,10'), [3, 10, 15, 20]);
  const wrong = ['', '1,', '-1', '3-1', '1-5:0', '1:2', '1 ,2', '0-100000', '0-999999999', '1.5'];
  assert.deepEqual(
    wrong.filter((text) => parseIndices(text) !== null),
    [],
  );
});

test('a time with a zone is read as by Date', async () => {
  const zones = fc.constantFrom('Z', '+05:30', '-00:45', '-11:00');
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 1e14 }), zones, (ms, zone) => {
      const text = new Date(ms).toISOString().replace('Z', zone);
      assert.equal(parseIsoTime(text), Date.parse(text));
    }),
  );
});

test('numbers are not repeated by a new leader, even if their jobs are gone, and a repeated call adds no job', () => {
  const on = new ControlledCluster();
  on.create({ name: '2', restart: 'never' });
  assert.equal(submit(on, { indices: '5,7,9', hold: true }, 'key'), '3', 'the name 2 is taken');
  assert.equal(submit(on, { hold: true }), '6', 'each index has a number');
  assert.equal(on.call({ type: 'REMOVE', name: '6' }).status, 200);
  on.failOver();
  on.advance(3000);
  assert.equal(submit(on, { indices: '5,7,9' }, 'key'), '3');
  assert.equal(submit(on), '7');
  on.call({ type: 'STOP', name: '3' });
  on.call({ type: 'RESTART', name: '3' });
  assert.deepEqual([on.job('2').number, on.job('3').number], [1, 3]);
});

test('exactly the given indices run, each once, across a failover', () => {
  const on = new ControlledCluster();
  const name = submit(on, { indices: '3,10-14:2,900', parallelism: 2, labels: ends('finish', 5000) });
  on.advance(1000);
  assert.equal(running(on), '1.10 1.3');
  assert.deepEqual([record(on, name).unstarted, record(on, name).waits_for], ['12,14,900', 'parallelism']);
  assert.equal(on.call({ type: 'CANCEL', name, indices: [13, 14, 15] }).status, 200);
  assert.equal(on.call({ type: 'CANCEL', name, indices: [4] }).status, 400);
  assert.equal(on.call({ type: 'SCALE', name, count: 9 }).status, 400);
  on.failOver();
  on.advance(30_000);
  assert.deepEqual(on.launched.sort(), ['1.10', '1.12', '1.3', '1.900']);
  const listed = record(on, name).instances.map(({ index, number, state }) => `${index} ${number} ${state}`);
  assert.deepEqual(listed, ['3 1 SUCCEEDED', '10 2 SUCCEEDED', '12 3 SUCCEEDED', '14 4 CANCELLED', '900 5 SUCCEEDED']);
});

test('a file releases a held job only with hold: false', () => {
  const on = new ControlledCluster(1);
  const apply = (fields: Partial<JobSpec>): string => {
    const specs = [checkJob({ name: 'a', command: 'x', ...fields })];
    const { action } = on.call({ type: 'APPLY_ALL', specs }).applied[0]!;
    on.advance(5000);
    return action;
  };
  apply({ resources: { cpus: 99 } });
  on.call({ type: 'HOLD', name: 'a' });
  assert.deepEqual([apply({ resources: { cpus: 99 } }), apply({}), on.launched], ['unchanged', 'change', []]);
  assert.deepEqual([apply({ hold: false }), on.launched], ['change', ['a.0']]);
});

test('maxPerAgent is not named as the cause while no agent can have reached it', () => {
  const on = new ControlledCluster(1);
  submit(on, { resources: { cpus: 8 } });
  on.advance(1000);
  const name = submit(on, { count: 2, maxPerAgent: 1 });
  on.advance(1000);
  assert.deepEqual([on.job(name).state, on.job(name).message], ['WAITING', '']);
});

test('a held or early job starts nothing and blocks nothing, also under a new leader', () => {
  const on = new ControlledCluster(1);
  const large = { resources: { cpus: 8 }, labels: ends('finish', 2000) };
  const held = submit(on, { ...large, hold: true, count: 2 });
  const early = submit(on, { ...large, notBefore: new Date(on.world.nowMs + 60_000).toISOString() });
  submit(on, large);
  on.failOver();
  on.advance(20_000);
  assert.deepEqual(on.launched, ['3.0']);
  assert.deepEqual([record(on, held).waits_for, record(on, early).waits_for], ['release', 'time']);
  on.call({ type: 'RELEASE', name: held });
  on.advance(1000);
  on.call({ type: 'HOLD', name: held });
  on.advance(20_000);
  assert.deepEqual(states(on, held), ['SUCCEEDED'], 'the instance that ran has gone on');
  on.advance(30_000);
  assert.deepEqual(on.launched, ['3.0', '1.0', '2.0']);
  assert.equal(on.call({ type: 'HOLD', name: early }).status, 400, 'no retry would help');
  assert.equal(on.call({ type: 'RELEASE', name: early }).status, 400);
  assert.equal(on.call({ type: 'SIGNAL', name: early, signal: 'USR1', target: 'all' }).status, 400);
});

test('a requeued instance runs again under its number, whether it ran or had ended', () => {
  const on = new ControlledCluster();
  const name = submit(on, { count: 2, labels: ends('finish', 5000) });
  const follower = submit(on, { after: { [name]: 'ended' } });
  on.advance(1000);
  on.call({ type: 'REQUEUE', name, indices: [1] });
  on.failOver();
  on.advance(30_000);
  assert.deepEqual(on.launched, ['1.0', '1.1', '1.1', `${follower}.0`]);
  on.call({ type: 'REQUEUE', name });
  on.advance(30_000);
  assert.deepEqual(
    record(on, name).instances.map(({ restarts }) => restarts),
    [1, 2],
  );
  assert.deepEqual([on.job(name).state, on.job(name).number], ['SUCCEEDED', 1]);
});

test('with afterOnce, a requeued predecessor repeats no follower that has started, and delays one that waits', () => {
  const on = new ControlledCluster();
  const name = submit(on, { labels: ends('finish', 5000) });
  const other = submit(on, { hold: true, labels: ends('finish', 100) });
  const follow = (after: NonNullable<JobSpec['after']>, ms: number): string =>
    submit(on, { after, afterOnce: true, labels: ends('finish', ms) });
  const [ended, busy] = [follow({ [name]: 'succeeded' }, 100), follow({ [name]: 'succeeded' }, 20_000)];
  const waiting = follow({ [name]: 'succeeded', [other]: 'ended' }, 100);
  on.advance(10_000);
  on.call({ type: 'REQUEUE', name });
  on.call({ type: 'RELEASE', name: other });
  on.advance(2000);
  assert.ok(!on.launched.includes(`${waiting}.0`));
  on.failOver();
  on.advance(60_000);
  const runs = (job: string): number => on.launched.filter((task) => task === `${job}.0`).length;
  assert.deepEqual([name, ended, busy, waiting].map(runs), [2, 1, 1, 1]);
  on.call({ type: 'REQUEUE', name: ended });
  on.advance(10_000);
  assert.deepEqual([runs(ended), on.job(ended).state], [2, 'SUCCEEDED']);
});

for (const afterOnce of [false, true]) {
  for (const cause of ['hold', 'resources']) {
    test(`a follower that waits (${cause}) runs once, after its requeued predecessor; afterOnce: ${afterOnce}`, () => {
      const on = new ControlledCluster(1);
      const name = submit(on, { labels: ends('finish', 20_000) });
      const other = submit(on);
      const waits = cause === 'hold' ? { hold: true } : { resources: { cpus: 7.5 }, priority: -1 };
      const after = { after: { [name]: 'succeeded' as const }, ...(afterOnce ? { afterOnce } : {}) };
      const follower = submit(on, { ...waits, ...after, labels: ends('finish', 100) });
      const runs = (): number => on.launched.filter((task) => task === `${follower}.0`).length;
      on.advance(25_000);
      on.call({ type: 'REQUEUE', name });
      on.call({ type: 'RELEASE', name: follower });
      on.call({ type: 'STOP', name: other });
      on.advance(5000);
      assert.equal(runs(), 0);
      on.failOver();
      on.advance(60_000);
      assert.deepEqual([runs(), on.job(follower).state], [1, 'SUCCEEDED']);
    });
  }
}

test('a stopped job still shows where and when it ran, and one that has ended may keep its result', () => {
  const on = new ControlledCluster(1);
  const name = submit(on, { count: 3, resources: { cpus: 4 } });
  on.advance(1000);
  on.call({ type: 'STOP', name });
  on.advance(5000);
  const before = record(on, name);
  on.failOver();
  on.advance(3000);
  assert.deepEqual(record(on, name), before);
  assert.deepEqual([before.state, before.unstarted, states(on, name)], ['STOPPED', '2', ['CANCELLED', 'CANCELLED']]);
  assert.ok(before.instances.every(({ host, started, ended }) => host === 'a1' && started! < ended!));
  const done = submit(on, { labels: ends('finish', 100) });
  on.advance(3000);
  on.call({ type: 'STOP', name: done, ifActive: true });
  assert.equal(on.job(done).state, 'SUCCEEDED');
});

test('a follower of the start runs beside its predecessor; one of a wrong end says that it cannot start', () => {
  const on = new ControlledCluster();
  const first = submit(on, { hold: true, labels: ends('fail', 10_000) });
  submit(on, { after: { [first]: 'started' } });
  const blocked = submit(on, { after: { [first]: 'succeeded' }, indices: '1-2' });
  on.advance(3000);
  assert.deepEqual([running(on), record(on, blocked).waits_for], ['', 'jobs']);
  on.call({ type: 'RELEASE', name: first });
  on.advance(3000);
  assert.equal(running(on), '1.0 2.0');
  on.advance(20_000);
  on.call({ type: 'CANCEL', name: blocked, indices: [1] });
  assert.deepEqual([record(on, blocked).waits_for, record(on, blocked).unstarted], ['failed-jobs', '2']);
  on.call({ type: 'CANCEL', name: blocked, indices: [2] });
  assert.deepEqual([on.job(blocked).state, on.launched], ['STOPPED', ['1.0', '2.0']]);
});

test('without requeue, an instance fails when its agent is gone', () => {
  const on = new ControlledCluster(1);
  const [once, again] = [submit(on, { requeue: false }), submit(on)];
  on.advance(1000);
  on.cluster.addAgent('a2', 'cpus:8;mem:4096', '');
  on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId: on.infos()[0]!.agentId });
  on.advance(10_000);
  const [lost, restarted] = [once, again].map((name) => record(on, name).instances[0]!);
  assert.deepEqual([lost!.state, lost!.cause, lost!.host], ['FAILED', 'lost', 'a1']);
  assert.deepEqual([restarted!.state, restarted!.restarts, restarted!.host], ['RUNNING', 1, 'a2']);
});

test('an exclusive instance gets an agent of any size, except for what services use', () => {
  const on = new ControlledCluster(1);
  on.cluster.addAgent('large', 'cpus:20;mem:4096', '');
  on.create({ name: 'node', everyAgent: true, resources: { cpus: 0.5 } });
  on.advance(3000);
  submit(on, { constraints: { hostname: 'a1' }, labels: ends('finish', 10_000) });
  submit(on, { exclusive: true, count: 3 });
  on.advance(3000);
  assert.deepEqual([cpusOf(on)['3.0'], cpusOf(on)['3.1']], [19.5, undefined]);
  on.advance(20_000);
  assert.deepEqual([cpusOf(on)['3.1'], cpusOf(on)['3.2']], [7.5, undefined]);
});

test('in a gang with firstOnly, the other instances hold their agents and run no command', () => {
  const on = new ControlledCluster(3);
  on.cluster.addAgent('a10', 'cpus:8;mem:4096;ports:[31000-31009]', '');
  on.advance(2000);
  const gang = { gang: true, firstOnly: true, count: 2, exclusive: true, noneOf: { hostname: 'a1,a2' } };
  const name = submit(on, gang);
  on.advance(3000);
  assert.deepEqual(
    record(on, name).instances.map(({ host }) => host),
    ['a3', 'a10'],
  );
  const first = on.infos().find((task) => task.name === '1.0')!;
  assert.deepEqual(
    on.infos().filter(({ command }) => command?.value === 'x'),
    [first],
  );
});

test('anyOf and noneOf choose agents by attributes', () => {
  const on = new ControlledCluster(4, ['rack:x', 'rack:y', 'rack:z']);
  const hosts = (name: string): unknown[] =>
    record(on, name)
      .instances.map(({ host }) => host)
      .sort();
  const some = submit(on, { count: 4, maxPerAgent: 1, anyOf: { rack: 'x,z' } });
  const others = submit(on, { count: 4, maxPerAgent: 1, noneOf: { rack: 'x,z' } });
  on.advance(3000);
  assert.deepEqual(
    [hosts(some), hosts(others)],
    [
      ['a1', 'a3'],
      ['a2', 'a4'],
    ],
  );
});

test('wrong fields of batch jobs are refused by name', () => {
  const cases: readonly (readonly [Partial<JobSpec>, RegExp])[] = [
    [{ stdout: 'out-%q' }, /stdout .*%q has no meaning/],
    [{ stderr: '100%' }, /stderr .*% has no meaning/],
    [{ stdout: '%3N' }, /%3N has no meaning/],
    [{ envPatterns: { 'a;b': 'x' } }, /envPatterns .*not a name/],
    [{ chdir: 'work' }, /chdir .*absolute/],
    [{ indices: '1-3', count: 3 }, /indices .*has `count`/],
    [{ indices: '1-3%2' }, /indices .*not a set/],
    [{ script: '#!/bin/sh\ntrue' }, /script .*has `command`/],
    [{ displayName: 'a\u001b[2J' }, /displayName .*control/],
    [{ umask: '8; id' }, /umask .*not a mask/],
    [{ notBefore: '2030-01-01T10:00' }, /notBefore .*zone/],
    [{ notBefore: '2030-02-30T10:00Z' }, /notBefore/],
    [{ hold: true, restart: 'always' }, /hold .*service/],
    [{ firstOnly: true }, /firstOnly .*not a gang/],
    [{ anyOf: { rack: 'a,' } }, /anyOf\.rack .*empty/],
  ];
  for (const [fields, error] of cases) assert.throws(() => checkJob({ name: 'a', command: 'x', ...fields }), error);
});

for (const fields of [{ unreachable: 'replace' }, { count: 2, gang: true, maxPerAgent: 1 }] as const) {
  test(`a job that leaves a dead agent counts one restart on every instance: ${JSON.stringify(fields)}`, () => {
    const on = new ControlledCluster(3);
    const name = submit(on, fields);
    on.advance(1000);
    const dead = record(on, name).instances[0]!.host!;
    on.cluster.crashAgent(dead);
    on.advance(30_000);

    for (const { state, restarts, host } of record(on, name).instances) {
      assert.deepEqual([state, restarts, host === dead], ['RUNNING', 1, false]);
    }
  });
}
