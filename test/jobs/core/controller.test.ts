/** The job controller on a simulated cluster: restarts, backoff, lost agents, new leaders, updates, and its answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import { refuses } from '../../resources/refuses.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

test('a service has as many instances as it should, after changes of its count too', () => {
  const on = new ControlledCluster();
  on.create({ count: 3 });
  on.advance(1000);
  assert.deepEqual([...on.tasks().keys()], ['web.0', 'web.1', 'web.2']);
  assert.equal(on.job().state, 'RUNNING');
  const before = on.tasks();
  assert.equal(on.call({ type: 'SCALE', name: 'web', count: 5 }).status, 200);
  on.advance(1000);
  assert.equal(on.tasks().size, 5);
  on.call({ type: 'SCALE', name: 'web', count: 2 });
  on.advance(5000);
  assert.deepEqual([...on.tasks()], [...before].slice(0, 2), 'the others still run');
  on.call({ type: 'STOP', name: 'web' });
  on.advance(5000);
  assert.deepEqual([on.tasks().size, on.job().state], [0, 'STOPPED']);
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(1000);
  assert.equal(on.tasks().size, 2);
});

test('an instance that ends starts again with exponential backoff', () => {
  const on = new ControlledCluster();
  on.create({ labels: ends('fail', 100) });
  const starts: number[] = [];
  let last = '';
  for (let ms = 0; ms < 40_000; ms += 20) {
    on.advance(20);
    const [task = ''] = on.tasks().get('web.0') ?? [];
    if (task !== '' && task !== last) starts.push(ms);
    last = task;
  }
  const pauses = starts.slice(1).map((ms, i) => Math.round((ms - starts[i]!) / 1000));
  assert.deepEqual(pauses, [1, 2, 4, 8, 16]);
  assert.match(on.job().message, /^instance 0: /);
});

test('the instances of a lost agent start elsewhere, and the old ones are killed when it returns', () => {
  const on = new ControlledCluster(1);
  on.create({ count: 2 });
  on.advance(1000);
  const before = on.tasks();
  on.cluster.addAgent('a2', 'cpus:8;mem:4096');
  on.network.cut('master', 'a1');
  on.advance(15_000);
  assert.deepEqual(
    [...on.tasks().values()].map(({ length }) => length),
    [2, 2],
    'both run twice during the partition',
  );
  on.network.heal('master', 'a1');
  on.advance(100_000);
  const after = on.tasks();
  assert.deepEqual(
    [...after.values()].map(({ length }) => length),
    [1, 1],
  );
  for (const [name, [task]] of after) assert.notEqual(task, before.get(name)![0]);
});

test('an index of a job that is no service never runs twice, unless the user chooses that', () => {
  const on = new ControlledCluster(1);
  on.create({ restart: 'never' });
  on.advance(1000);
  const before = on.tasks();
  on.cluster.addAgent('a2', 'cpus:8;mem:4096');
  on.network.cut('master', 'a1');
  on.advance(60_000);
  assert.deepEqual(on.tasks(), before);
  assert.equal(on.view().instances[0]!.state, 'UNREACHABLE');
  on.network.heal('master', 'a1');
  on.advance(100_000);
  assert.deepEqual([on.tasks(), on.job().state], [before, 'RUNNING']);
});

test('a new leader restarts no instance, and records those that have ended meanwhile', () => {
  const on = new ControlledCluster();
  on.create({ count: 3 });
  on.create({ name: 'sweep', count: 4, restart: 'never', labels: ends('finish', 8000) });
  on.advance(2000);
  const before = on.tasks();
  on.cluster.masters.crash('master');
  on.advance(10_000);
  on.cluster.masters.start('master');
  on.advance(60_000);
  assert.deepEqual(
    [...on.tasks()],
    [...before].filter(([name]) => name.startsWith('web')),
  );
  assert.deepEqual([on.job().state, on.job('sweep').state, on.job('sweep').succeeded], ['RUNNING', 'SUCCEEDED', 4]);
});

test('a new leader ends the instances that are no longer wanted', () => {
  const on = new ControlledCluster(1);
  on.create({ name: 'sweep', restart: 'never', labels: ends('finish', 30_000) });
  on.advance(31_000);
  on.call({ type: 'SCALE', name: 'sweep', count: 3 });
  on.advance(1000);
  assert.deepEqual([...on.tasks().keys()], ['sweep.1', 'sweep.2']);
  on.network.cut('master', 'a1');
  on.call({ type: 'SCALE', name: 'sweep', count: 1 });
  on.cluster.masters.crash('master'); // the KILL calls are lost
  on.network.heal('master', 'a1');
  on.cluster.masters.start('master');
  on.advance(15_000);
  assert.deepEqual([on.tasks().size, on.job('sweep').state], [0, 'SUCCEEDED']);
});

test('failed instances of an array run again alone', () => {
  const on = new ControlledCluster();
  on.create({ name: 'sweep', count: 3, restart: 'never', labels: ends('fail', 500) });
  on.advance(5000);
  assert.deepEqual([on.job('sweep').state, on.job('sweep').failed], ['FAILED', 3]);
  assert.equal(on.call({ type: 'RETRY', name: 'sweep' }).status, 200);
  on.advance(200);
  assert.equal(on.tasks().size, 3);
  on.advance(5000);
  assert.equal(on.job('sweep').state, 'FAILED');
});

test('a job waits for others, as its condition says', () => {
  const on = new ControlledCluster();
  on.create({ name: 'sweep', count: 2, restart: 'never', labels: ends('fail', 500) });
  on.create({ name: 'report', restart: 'never', after: { sweep: 'succeeded' } });
  on.create({ name: 'alarm', restart: 'never', after: { sweep: 'failed' } });
  assert.deepEqual([on.job('report').state, on.job('report').message], ['WAITING', 'waits for job sweep to succeed']);
  on.advance(5000);
  assert.deepEqual([on.job('report').running, on.job('alarm').running], [0, 1]);
  assert.match(on.job('report').message, /which has failed: mete retry sweep$/);
  on.cluster.masters.crash('master');
  on.cluster.masters.start('master');
  on.advance(10_000);
  assert.deepEqual([on.job('report').running, on.job('alarm').running], [0, 1], 'a new leader waits, too');
  on.create({ name: 'sweep', restart: 'never', labels: ends('finish', 500) });
  on.advance(5000);
  assert.equal(on.job('report').running, 1);
  const spec = { name: 'x', command: 'x', after: { nobody: 'ended' } } as const;
  assert.match(on.call({ type: 'CREATE', spec }).message, /there is no other job nobody/);
});

test('a job that is stopped before it starts has ended for those that wait for it', () => {
  const on = new ControlledCluster();
  on.create({ name: 'sweep' });
  on.create({ name: 'report', restart: 'never', after: { sweep: 'ended' } });
  on.create({ name: 'alarm', restart: 'never', after: { report: 'failed' } });
  assert.equal(on.call({ type: 'STOP', name: 'report' }).status, 200);
  on.advance(1000);
  assert.deepEqual([on.job('report').state, on.job('alarm').state], ['STOPPED', 'RUNNING']);
});

test('an update never has fewer healthy instances than asked for', () => {
  const on = new ControlledCluster();
  on.create({ count: 4 });
  on.advance(10_000);
  const before = on.tasks();
  const spec = { name: 'web', command: 'y', restart: 'always', count: 4 } as const;
  assert.equal(on.call({ type: 'APPLY', spec }).status, 200);
  assert.equal(on.job().state, 'UPDATING');
  for (let i = 0; i < 600 && on.job().state === 'UPDATING'; i++) {
    on.advance(100);
    assert.ok(on.job().running >= 4, `${on.job().running} instances run`);
    assert.ok(on.tasks().size <= 5);
  }
  on.advance(5000);
  assert.deepEqual([on.job().state, on.tasks().size], ['RUNNING', 4]);
  for (const [name, [task]] of on.tasks()) assert.notEqual(task, before.get(name)![0]);
});

test('a version that keeps failing is rolled back, and the job says why', () => {
  const on = new ControlledCluster();
  on.create({ count: 2 });
  on.advance(10_000);
  const before = on.tasks();
  const labels = ends('fail', 100);
  on.call({ type: 'APPLY', spec: { name: 'web', command: 'x', restart: 'always', count: 2, labels } });
  on.advance(60_000);
  assert.deepEqual(on.tasks(), before, 'the old instances have never stopped');
  assert.match(on.job().message, /^revision 2 was rolled back: instance 2 kept failing/);
  assert.equal(on.view().spec.labels, undefined);
});

test('instances get ports and run only on agents with the attributes', () => {
  const on = new ControlledCluster(3, ['rack:r1', 'rack:r2', 'rack:r2']);
  on.create({ count: 3, ports: ['http', 'admin'], constraints: { rack: 'r2' } });
  on.advance(2000);
  const hosts = new Set<string>();
  const ports = new Set<string>();
  for (const { host, process } of on.cluster.executors.values()) {
    hosts.add(host);
    for (const { info } of process!.state.tasks.values()) {
      for (const { name, value } of info.command?.environment?.variables ?? []) {
        if (name.startsWith('PORT_')) ports.add(`${host} ${value ?? ''}`);
      }
    }
  }
  assert.equal(on.job().running, 3);
  assert.ok(!hosts.has('a1'));
  assert.equal(ports.size, 6, 'no port is used twice');
});

test('more instances than one call launches start on an agent without a pause', () => {
  const on = new ControlledCluster(1);
  on.create({ count: 510, resources: { cpus: 0.01, mem: 1 } });
  on.advance(2000);
  assert.equal(on.job().running, 510);
});

test('calls that conflict with the state of a job are rejected with what to do', () => {
  const on = new ControlledCluster();
  on.create({ name: 'sweep', restart: 'never' });
  const spec = { name: 'sweep', command: 'y' };
  assert.match(on.call({ type: 'CREATE', spec }).message, /job sweep exists; change it with mete apply/);
  assert.match(
    on.call({ type: 'APPLY', spec }).message,
    /is running, and its command and restart cannot change now; stop it first/,
  );
  assert.match(on.call({ type: 'APPLY', spec, version: 7 }).message, /has changed in the meantime/);
  assert.match(on.call({ type: 'RETRY', name: 'sweep' }).message, /no instance of job sweep has failed/);
  assert.match(on.call({ type: 'ROLLBACK', name: 'sweep' }).message, /has no previous version/);
  assert.deepEqual(on.call({ type: 'STOP', name: 'x' }).status, 404);
  assert.equal(on.call({ type: 'SCALE', name: 'sweep', count: -1 }).status, 400);
});

test('a teardown of their framework stops jobs for good; a restart runs them in a new one', () => {
  const on = new ControlledCluster();
  on.create({ count: 2 });
  on.advance(1000);
  const frameworkId = on.view().framework_id as never;
  on.cluster.operate({ type: 'TEARDOWN', frameworkId });
  on.advance(60_000);
  assert.deepEqual([on.job().state, on.tasks().size], ['STOPPED', 0]);
  assert.match(on.job().message, /torn down; mete restart web/);
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(1000);
  assert.notEqual(on.view().framework_id, frameworkId);
  assert.deepEqual([on.job().state, on.tasks().size], ['RUNNING', 2]);
});

test('invalid descriptions name the field and a similar one', () => {
  const valid = { name: 'web', command: 'x' };
  assert.deepEqual(checkJob(valid), valid);
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, cuont: 3 }), 'did you mean count?');
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, name: 'a b' }), 'use letters, digits');
  refuses('INVALID_ARGUMENT', () => checkJob({ name: 'web' }), 'give `command`, `args` or `image`');
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, args: ['x'] }), 'give either');
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, count: 100_001 }), 'from 0 to 100000');
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, restart: 'sometimes' }), 'never, on-failure, always');
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, timeout: 'soon' }), 'write 10mins');
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, ports: ['a-b', 'a_b'] }), 'PORT_A_B');
  refuses('INVALID_ARGUMENT', () => checkJob({ ...valid, resources: { cpus: -1 } }), 'resources.cpus');
});

test('a job whose demand the master would reject is not accepted, since it would block the others', () => {
  const names = Object.fromEntries(Array.from({ length: 63 }, (_, i) => [`r${i}`, 1]));
  for (const [resources, wanted] of [
    [{ cpus: 0, mem: 0 }, 'all amounts are 0'],
    [{ cpus: 0.0001 }, 'at least 0.001'],
    [names, 'more than 64 names'],
  ] as const)
    refuses('INVALID_ARGUMENT', () => checkJob({ name: 'web', command: 'x', resources }), wanted);
  assert.doesNotThrow(() => checkJob({ name: 'web', command: 'x', resources: { cpus: 0 } }));
});

test('fields that contradict each other or leave the sandbox are rejected with a fix', () => {
  const service = { restart: 'always', ports: ['http'] };
  const file = { name: 'a', text: '' };
  for (const [fields, wanted] of [
    [{ schedule: '0 25 * * *' }, 'there is no hour 25'],
    [{ timezone: 'UTC' }, 'the job has no schedule'],
    [{ ...service, schedule: '@daily' }, 'a service always runs'],
    [{ schedule: '@daily', after: { a: 'ended' } }, 'the first job of the chain'],
    [{ schedule: '@daily', concurrencyPolicy: 'allow' }, 'forbid, replace'],
    [{ health: { type: 'http' } }, 'give the job a port'],
    [{ ...service, health: { type: 'tcp', port: 'admin' } }, 'use http'],
    [{ ...service, health: { type: 'tcp', path: '/' } }, 'the type is tcp'],
    [{ ...service, health: { type: 'http', path: '@elsewhere/' } }, 'begin it with /'],
    [{ ...service, health: { type: 'http', intervall: '1s' } }, 'did you mean interval?'],
    [{ health: { type: 'command', command: 'x', interval: '0s' } }, 'from 100 ms'],
    [{ ...service, update: { maxSurge: 0, maxUnavailable: 0 } }, 'set one of them to at least 1'],
    [{ update: {} }, 'only services are updated'],
    [{ ...service, retries: 1 }, 'restart is always'],
    [{ priority: 2e9 }, 'to 1000000000'],
    [{ duration: '400days' }, '365 days'],
    [{ module: 'pi' }, 'give its options in `args`'],
    [{ notify: { url: 'ftp://example.org' } }, 'it is not an HTTP URL'],
    [{ files: [{ ...file, name: 'a/../../b' }] }, 'it is not a path in the sandbox'],
    [{ files: [{ ...file, name: '/b' }] }, 'it is not a path in the sandbox'],
    [{ files: [{ name: 'stdout', url: '/etc/motd' }] }, 'the output of the task'],
    [{ files: [file, { ...file, name: 'a/b' }] }, 'there is another file a'],
    [{ files: [{ name: 'a' }] }, 'it has 0 contents'],
    [{ files: [{ name: 'a', base64: 'a_b' }] }, 'the standard alphabet'],
    [{ files: [{ name: 'a', text: '\ud800' }] }, 'use `base64`'],
    [{ files: [{ ...file, exectuable: true }] }, 'did you mean executable?'],
    [{ files: [{ name: 'a', text: 'x'.repeat(3e6) }] }, 'give large files by their `path` or `url`'],
    [{ files: [file], stdin: 'b' }, 'add it to `files`'],
  ] as const)
    refuses('INVALID_ARGUMENT', () => checkJob({ name: 'web', command: 'x', ...fields }), wanted);
});

test('the framework leaves the roles of deleted jobs, and joins one again for a new job', () => {
  const on = new ControlledCluster(1);
  const roles = () => [...on.cluster.masters.leading.state.frameworks.values()].flatMap((one) => [...one.roles]);
  const names = Array.from({ length: 12 }, (_, i) => `pr-${i}`);
  const branch = (name: string) => ({ name, role: `ci/${name}`, command: 'x', labels: ends('finish', 500) });
  on.create({ role: 'prod' });
  on.applyAll(names.map(branch));
  on.advance(10_000);
  const tasks = on.tasks();
  assert.equal(roles().length, 13);

  for (const name of names) assert.equal(on.call({ type: 'REMOVE', name }).status, 200);
  on.advance(5000);
  assert.deepEqual(roles(), ['prod']);
  assert.deepEqual(on.tasks(), tasks);

  on.apply(branch('pr-0'));
  on.advance(5000);
  assert.equal(on.job('pr-0').succeeded, 1);
});
