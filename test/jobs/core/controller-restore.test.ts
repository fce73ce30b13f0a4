/** A restored master adopts the tasks and volumes that its agents have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { jobChanges, jobsIn } from '../../../src/clients/cli/registry/restored-jobs.js';
import { instanceTasks } from '../../../src/clients/columns/jobs.js';
import { withTaskOrigins } from '../../../src/jobs/shell/task-origins.js';
import type { TaskJson } from '../../../src/protocol/master-responses.js';
import { RegistryForm } from '../../../src/protocol/stored/registry-form.js';
import { noticeOf } from '../../../src/jobs/core/view.js';
import { restoreRegistry } from '../../../src/protocol/stored/registry-snapshot.js';
import fc from '../../property.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const WEB: JobSpec = { name: 'web', command: 'one', restart: 'always', count: 2, ports: ['http'] };
const DB: JobSpec = { ...WEB, name: 'db', role: 'db', volume: { path: 'data', size: '10MB' } };
const SETTLE_MS = 60_000;

function running(spec: JobSpec, maxReportedTasks = 10_000): ControlledCluster {
  const on = new ControlledCluster(2, [], { maxReportedTasks });
  on.apply(spec);
  on.advance(SETTLE_MS);
  return on;
}

/** A restore has lost the description of this service, and then all agents have become unreachable. */
function cutOffAndLost(spec: JobSpec): ControlledCluster {
  const on = new ControlledCluster();
  const restore = on.backUp();
  on.apply(spec);
  on.advance(SETTLE_MS);
  restore();
  on.advance(SETTLE_MS);

  for (const agent of ['a1', 'a2']) on.network.cut('master', agent);
  on.advance(10_000);
  assert.equal(on.cluster.master.state.unreachableAgents.size, 2);
  return on;
}

/** No task starts or ends during these steps. */
function assertUndisturbed(on: ControlledCluster, ...steps: (() => void)[]): void {
  const before = [on.tasks(), on.launched.length];
  for (const step of steps) {
    step();
    on.advance(SETTLE_MS);
    assert.deepEqual([on.tasks(), on.launched.length], before);
  }
}

test('a lost service keeps its count of restarts when its file is applied again', () => {
  const on = new ControlledCluster(2);
  const restore = on.backUp();
  on.apply(WEB);
  on.advance(SETTLE_MS);
  restore();
  on.advance(SETTLE_MS);
  on.cluster.killExecutor([...on.cluster.executors.values()][0], 9);
  on.advance(SETTLE_MS);

  const restarts = () => on.cluster.jobs!.state.jobs.get('web')!.restarts;
  assert.equal(restarts(), 1);
  on.apply(WEB);
  on.advance(SETTLE_MS);
  assert.deepEqual([restarts(), on.job().running], [1, 2]);
});

const SERVICES: Record<string, JobSpec> = {
  'a service': WEB,
  'a service with volumes': DB,
  'a gang': { ...WEB, gang: true },
  'a service on every agent': { name: 'web', command: 'one', restart: 'always', everyAgent: true },
};

for (const [kind, spec] of Object.entries(SERVICES)) {
  test(`${kind} keeps the instances that were started after the backup`, () => {
    const on = running(spec);
    const restore = on.backUp();
    on.cluster.addAgent('late', 'cpus:64;mem:65536;ports:[31000-31009]', '');
    on.call({ type: 'RESTART', name: spec.name });
    on.advance(SETTLE_MS);
    const listed = on.listed(spec.name);

    assertUndisturbed(on, restore, () => on.failOver());
    assert.deepEqual([on.job(spec.name).state, on.listed(spec.name)], ['RUNNING', listed]);
  });

  test(`${kind} that the backup lacks runs on, and is taken back when it is applied`, () => {
    const on = new ControlledCluster();
    const restore = on.backUp();
    on.apply(spec);
    on.advance(SETTLE_MS);
    const { volumes } = on.view(spec.name);
    const listed = on.listed(spec.name);

    assertUndisturbed(
      on,
      restore,
      () => assert.deepEqual(on.listed(spec.name), listed),
      () => on.failOver(),
      () => on.apply(spec),
    );
    assert.equal(on.job(spec.name).state, 'RUNNING');

    on.call({ type: 'RESTART', name: spec.name });
    on.advance(SETTLE_MS);
    assert.equal(on.job(spec.name).state, 'RUNNING');
    assert.deepEqual(new Set(on.view(spec.name).volumes), new Set(volumes));
  });

  test(`${kind} that the backup lacks is taken back after its agents were unreachable`, () => {
    const on = cutOffAndLost(spec);

    assertUndisturbed(
      on,
      () => on.network.healAll(),
      () => on.apply(spec),
    );
    assert.deepEqual([on.job(spec.name).state, on.job(spec.name).running], ['RUNNING', 2]);
  });

  test(`${kind} that is applied again while its agents are unreachable takes its tasks back later`, () => {
    const on = cutOffAndLost(spec);
    const before = [...on.tasks().values()].flat();
    assertUndisturbed(on, () => on.apply(spec));

    on.network.healAll();
    on.advance(SETTLE_MS);

    // The first agent that returns may get the instance of the other, unless that is bound to its agent.
    const kept = [...on.tasks().values()].flat().filter((id) => before.includes(id));
    assert.ok(kept.length >= (spec === WEB ? 1 : 2), `of ${before.join()}, it has kept ${kept.join()}`);
    assert.deepEqual([on.job(spec.name).state, on.job(spec.name).running], ['RUNNING', 2]);
  });
}

for (const spec of [{ ...WEB, unreachable: 'wait' } as const, DB]) {
  test(`a lost ${spec.name} that waits for unreachable agents starts no instance on another agent`, () => {
    const on = cutOffAndLost(spec);
    on.cluster.addAgent('spare', 'cpus:8;mem:4096;disk:1000;ports:[31000-31009]', '');

    assertUndisturbed(
      on,
      () => on.apply(spec),
      () => on.failOver(),
      () => on.network.healAll(),
    );
    assert.deepEqual([on.job(spec.name).state, on.listed(spec.name).length], ['RUNNING', 2]);
  });
}

test('a lost service that is deleted while its agents are unreachable does not return with them', () => {
  const on = cutOffAndLost(WEB);
  on.call({ type: 'STOP', name: 'web' });
  on.advance(SETTLE_MS);
  const { status, message } = on.call({ type: 'REMOVE', name: 'web' });
  assert.equal(status, 200, message);

  on.network.healAll();
  on.advance(SETTLE_MS);
  assert.deepEqual([on.infos(), on.cluster.jobs!.state.jobs.size], [[], 0]);
});

test('a drain does not wait for a service that the backup lacks to move', () => {
  const on = new ControlledCluster();
  const restore = on.backUp();
  on.apply(WEB);
  on.advance(SETTLE_MS);
  assertUndisturbed(on, restore);

  const [drained, other] = on.infos();
  on.cluster.operate({ type: 'DRAIN_AGENT', agentId: drained.agentId });
  on.advance(10_000);
  assert.deepEqual(on.infos(), [other]);
});

test('a service that was resumed after the backup keeps running', () => {
  const on = running(WEB);
  on.call({ type: 'STOP', name: 'web' });
  on.advance(SETTLE_MS);
  const restore = on.backUp();
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(SETTLE_MS);

  assertUndisturbed(on, restore);
  assert.equal(on.job().state, 'RUNNING');
});

test('a service that a restore has started again keeps running, although the next backup has it stopped', () => {
  const on = running(WEB);
  const beforeStop = on.backUp();
  on.call({ type: 'STOP', name: 'web' });
  on.advance(SETTLE_MS);
  const afterStop = on.backUp();
  beforeStop();
  on.advance(SETTLE_MS);

  assertUndisturbed(on, afterStop);
  assert.equal(on.job().state, 'RUNNING');
});

test('an index that runs is not started again, and its result counts', () => {
  const on = running({ name: 'sweep', command: 'x', count: 4, parallelism: 2, labels: ends('finish', 200_000) }, 0);
  const restore = on.backUp();
  on.advance(200_000);

  assertUndisturbed(on, restore);
  on.advance(600_000);
  assert.equal(on.job('sweep').succeeded, 4);
  assert.deepEqual(on.launched.slice(4).sort(), ['sweep.0', 'sweep.1'], 'no agent reports the results of these');
});

const SWEEP: JobSpec = { name: 'sweep', command: 'x', count: 4, parallelism: 2, labels: ends('finish', 100_000) };
const BATCHES: Record<string, JobSpec> = {
  'an array': SWEEP,
  'an array that fails': { ...SWEEP, labels: ends('fail', 100_000) },
  'an array that must not run twice': { ...SWEEP, requeue: false },
  'a gang': { name: 'sweep', command: 'x', count: 2, gang: true, labels: ends('finish', 100_000) },
};

for (const [kind, spec] of Object.entries(BATCHES)) {
  test(`${kind} and its followers keep the results that they have reached since the backup`, () => {
    const on = running(spec);
    on.apply({ ...SWEEP, name: 'second', after: { sweep: 'ended' } });
    on.apply({ ...SWEEP, name: 'third', after: { second: 'succeeded' } });
    const restore = on.backUp();
    on.advance(700_000);

    const instances = () => ['sweep', 'second', 'third'].flatMap((name) => on.view(name).instances);
    const results = () => instances().map((one) => [one.state, one.task_id, one.exit_code]);
    const before = results();
    assertUndisturbed(on, restore);
    assert.deepEqual([results(), on.job('third').state], [before, 'SUCCEEDED']);
    assertUndisturbed(on, () => on.failOver());
  });
}

test('indices that have run in ranges since the backup keep their results', () => {
  const on = running(WEB);
  on.apply({ ...SWEEP, count: 300, labels: ends('finish', 5) });
  on.advance(300);
  assert.equal(on.job('sweep').state, 'RUNNING');
  const restore = on.backUp();
  on.advance(SETTLE_MS);
  assert.ok(on.launched.length < 300);

  assertUndisturbed(on, restore);
  assert.equal(on.job('sweep').succeeded, 300);
});

for (const type of ['RESTART', 'REQUEUE'] as const) {
  test(`a restore does not take the results from before a ${type} for new ones`, () => {
    const on = running({ ...SWEEP, parallelism: 1 });
    on.apply({ ...SWEEP, name: 'second', after: { sweep: 'succeeded' } });
    on.advance(type === 'RESTART' ? 700_000 : 300_000);
    assert.equal(on.call({ type, name: 'sweep' }).status, 200);
    on.advance(10_000);

    on.backUp()();
    on.advance(SETTLE_MS);
    assert.equal(on.job('sweep').succeeded, 0);
  });
}

test('an array that was restarted after the backup runs each index once more', () => {
  const on = running({ ...SWEEP, parallelism: 1 });
  on.advance(400_000);
  const restore = on.backUp();
  on.call({ type: 'RESTART', name: 'sweep' });
  on.advance(110_000);

  assertUndisturbed(on, restore);
  assert.equal(on.job('sweep').succeeded, 1);
  on.advance(300_000);
  assert.deepEqual([on.job('sweep').state, on.launched.length], ['SUCCEEDED', 8]);
});

test('a job that was replaced after the backup is listed as the later one', () => {
  const on = running({ name: 'train', command: 'one' });
  const restore = on.backUp();
  on.call({ type: 'STOP', name: 'train' });
  on.advance(10_000);
  on.create({ name: 'train', command: 'two', restart: 'never' });
  on.advance(10_000);

  assertUndisturbed(on, restore);
  assert.deepEqual([on.job('train').state, on.job('train').number], ['RUNNING', 2]);
  assert.match(on.job('train').message, /has lost its description/);
});

test('a run of a schedule that began after the backup is not started again', () => {
  const on = running({ name: 'report', command: 'x', schedule: '@yearly' });
  const restore = on.backUp();
  on.call({ type: 'RESTART', name: 'report' });
  on.advance(SETTLE_MS);

  assertUndisturbed(on, restore);
  assert.equal(on.job('report').state, 'RUNNING');
});

test('other work under the same name does not take the tasks and volumes, and names them', () => {
  const on = new ControlledCluster();
  const restore = on.backUp();
  on.apply({ ...DB, count: 1 });
  on.advance(SETTLE_MS);
  const [id] = on.listed('db');
  assertUndisturbed(on, restore);

  const other = { name: 'db', role: 'db', command: 'other', labels: ends('finish', 100) };
  assert.match(on.call({ type: 'APPLY', spec: other }).message, /stop it first/);
  on.call({ type: 'STOP', name: 'db' });
  on.advance(SETTLE_MS);
  assert.deepEqual(on.infos(), []);

  on.apply(other);
  on.advance(SETTLE_MS);
  const { state } = on.cluster.jobs!;
  assert.equal(on.job('db').state, 'SUCCEEDED');
  assert.match(noticeOf(state, state.jobs.get('db')!), new RegExp(`does not use the volumes ${id} `));
});

test('whatever was deployed since, a service keeps an instance while it returns to the backup', async () => {
  const deploy = fc.record({
    command: fc.constantFrom('one', 'two', 'three'),
    count: fc.integer({ min: 2, max: 4 }),
    waitMs: fc.integer({ min: 0, max: 20_000 }),
  });
  const property = fc.property(fc.constantFrom(WEB, DB), fc.array(deploy, { maxLength: 3 }), (spec, deploys) => {
    const on = running(spec);
    const restore = on.backUp();
    for (const { waitMs, ...fields } of deploys) {
      on.apply({ ...spec, ...fields });
      on.advance(waitMs);
    }

    restore();
    for (let ms = 0; ms < SETTLE_MS; ms += 20) {
      on.advance(20);
      // With volumes, it returns only on request.
      if (spec === DB && ms === 10_000) {
        on.apply(DB);
        on.call({ type: 'RELEASE', name: DB.name });
      }
      assert.notEqual(on.tasks().size, 0);
      for (const ids of on.tasks().values()) assert.equal(ids.length, 1);
    }
    assert.deepEqual(
      on.infos().map(({ command }) => command!.value),
      ['one', 'one'],
    );
    assert.equal(on.job(spec.name).state, 'RUNNING');
  });
  await fc.assert(property, { numRuns: 20 });
});

test('clients find the tasks that a job has taken back, although they are older than the job', () => {
  const on = new ControlledCluster();
  const restore = on.backUp();
  on.apply(WEB);
  on.advance(SETTLE_MS);
  assertUndisturbed(on, restore, () => on.apply(WEB));

  const { state } = on.cluster.jobs!;
  const view = withTaskOrigins(
    on.view(),
    { state, job: state.jobs.get('web')! },
    { frameworkOf: () => undefined, predecessorsOf: () => [] },
  );
  const tasks = on.infos().map(({ name, taskId }) => ({ name, id: String(taskId) }) as TaskJson);
  assert.equal(instanceTasks(view, [...tasks, { name: 'web.0', id: 'web.0.1' } as TaskJson]).length, 2);
});

test('a restore names the jobs that it loses or changes, and a service names it as the cause', () => {
  const on = running(WEB);
  const stored = () => restoreRegistry(on.cluster.masters.disk.load());
  on.apply({ ...WEB, name: 'same' });
  const { jobs } = stored().jobs;
  const restore = on.backUp();
  on.apply({ ...WEB, command: 'two' });
  on.apply({ name: 'cron', command: 'x', schedule: '0 2 * * *' });
  on.advance(SETTLE_MS);

  const entries = new RegistryForm(stored())
    .writesOfAll()
    .flatMap(([key, value]) => (value === null ? [] : [[key, value] as const]));
  assert.deepEqual(jobChanges(jobsIn({ version: 1, entries }), jobs), [
    'job cron is lost: the backup lacks it',
    'job web loses its changes since the backup',
  ]);
  assert.match(jobChanges(jobsIn({ version: 1, entries: [['head', Buffer.from('?')]] }), jobs).join(), /unreadable/);

  restore();
  on.advance(SETTLE_MS);
  assert.deepEqual(
    [on.job().message, on.job('same').message],
    ['a restore has returned it to the version of the backup', ''],
  );
});
