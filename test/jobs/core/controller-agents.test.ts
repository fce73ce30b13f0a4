/** The job controller on a simulated cluster: instances that are bound to an agent or a port. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { refuses } from '../../resources/refuses.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const WEB: JobSpec = { name: 'web', command: 'x', restart: 'always' };
const DB: JobSpec = { ...WEB, role: 'db', count: 2, volume: { path: 'data', size: '600MB' } };

/** `INDEX AGENT VOLUME` of each task. */
function places(on: ControlledCluster): string[] {
  return on
    .infos()
    .map(
      ({ name, agentId, resources = [] }) =>
        `${name} ${agentId} ${resources.flatMap(({ disk }) => disk?.persistence?.id ?? []).join()}`,
    )
    .sort();
}

function idOf(on: ControlledCluster, name: string): AgentId {
  return on.cluster.agents.get(name)!.process.state.info.id!;
}

test('an index keeps its volume through an update, a stop, scaling and a failover', () => {
  const on = new ControlledCluster(3);
  on.applyAll([DB]);
  on.advance(10_000);
  const before = places(on);
  assert.deepEqual(
    before.map((place) => /^web\.(\d) \S+ web\.\1\./.test(place)),
    [true, true],
  );
  on.applyAll([{ ...DB, command: 'y' }]);
  on.advance(30_000);
  assert.deepEqual([places(on), on.launched.length], [before, 4]);
  on.call({ type: 'SCALE', name: 'web', count: 1 });
  on.call({ type: 'STOP', name: 'web' });
  on.failOver();
  on.advance(10_000);
  on.applyAll([{ ...DB, suspend: false }]);
  on.advance(10_000);
  assert.deepEqual(places(on), before);
  assert.match(on.call({ type: 'APPLY', spec: { ...DB, role: 'other' } }).message, /has volumes/);
  assert.match(on.call({ type: 'REMOVE', name: 'web' }).message, /mete delete --volumes/);
});

test('the time that a version has waited for resources does not count against the next one', () => {
  const on = new ControlledCluster(1);
  const spec = { ...WEB, resources: { cpus: 1000 }, notify: { url: 'http://hook/' } };
  on.applyAll([spec]);
  on.advance(25_000);
  on.applyAll([{ ...spec, resources: { cpus: 1 } }]);
  on.advance(60_000);
  on.applyAll([{ ...spec, update: { maxSurge: 0, progressDeadline: '10s' }, shutdownDelay: '3s' }]);
  on.advance(5000);
  on.applyAll([{ name: 'other', command: 'x', resources: { cpus: 8 } }]);
  on.advance(20_000);
  const events = (): string[] => on.notified.map(({ event }) => event);
  assert.deepEqual(events(), ['rolled-back']);
  on.advance(30_000);
  assert.deepEqual(events(), ['rolled-back', 'failing']);
});

test('a call that no repetition cures is refused with 400', () => {
  const on = new ControlledCluster(1);
  on.applyAll([
    { ...DB, count: 1 },
    { ...WEB, name: 'each', everyAgent: true },
  ]);
  on.advance(10_000);
  const answers = [
    on.call({ type: 'SCALE', name: 'each', count: 2 }),
    on.call({ type: 'CANCEL', name: 'web', indices: [0] }),
    on.call({ type: 'HOLD', name: 'web' }),
    on.call({ type: 'ROLLBACK', name: 'web' }),
    on.call({ type: 'APPLY', spec: { ...DB, role: 'other' } }),
    on.call({ type: 'APPLY', spec: { ...WEB, name: 'loop', after: { loop: 'ended' } } }),
  ];
  assert.deepEqual(
    answers.map(({ status }) => status),
    answers.map(() => 400),
  );
});

for (const limit of [{ maxPerAgent: 1 }, { ports: ['http'], hostPorts: { http: 31000 } }]) {
  test(`a new index leaves an agent to the index that has its volume there: ${JSON.stringify(limit)}`, () => {
    const on = new ControlledCluster(2);
    for (const count of [2, 1, 3]) {
      on.applyAll([{ ...DB, ...limit, count }]);
      on.advance(10_000);
    }
    assert.deepEqual(
      on
        .infos()
        .map(({ name }) => name)
        .sort(),
      ['web.0', 'web.1'],
    );

    on.cluster.addAgent('a3', 'cpus:8;mem:4096;disk:1000;ports:[31000-31009]');
    on.advance(10_000);
    assert.equal(on.job().running, 3);
  });
}

test('a volume is at the path of the version that runs', () => {
  const on = new ControlledCluster(1);
  for (const path of ['data', 'other', 'data']) {
    on.applyAll([{ ...DB, count: 1, volume: { path, size: '600MB' } }]);
    on.advance(30_000);
    const resources = on.infos().flatMap((task) => task.resources ?? []);
    assert.deepEqual(
      resources.flatMap(({ disk }) => disk?.volume?.containerPath ?? []),
      [path],
    );
  }
});

test('an instance waits for the agent of its volume until that is marked gone', () => {
  const on = new ControlledCluster(1);
  on.applyAll([{ ...DB, count: 1 }]);
  on.advance(10_000);
  const agentId = idOf(on, 'a1');
  on.cluster.addAgent('a2', 'cpus:8;mem:4096;disk:1000');
  on.cluster.operate({ type: 'DRAIN_AGENT', agentId });
  on.advance(60_000);
  const waits = `instance 0 waits on agent ${on.cluster.master.state.agents.get(agentId)!.info.hostname}, which has its volume: that agent is drained`;
  assert.deepEqual([places(on), on.job().message], [[], waits]);
  on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId });
  on.advance(10_000);
  assert.deepEqual(
    on.view().volumes!.map(({ agent_id: id }) => id),
    [idOf(on, 'a2')],
  );
  assert.match(on.job().message, /is lost; the instance gets an empty one/);
});

for (const spec of [
  { ...DB, count: 1 },
  { ...WEB, everyAgent: true },
]) {
  const kind = spec.volume === undefined ? 'on every agent' : 'with a volume';
  test(`an update of a service ${kind} keeps the instance of a deactivated agent`, () => {
    const on = new ControlledCluster(1);
    const commands = (): unknown[] => on.infos().map(({ command }) => command?.value);
    on.applyAll([spec]);
    on.advance(10_000);
    const agentId = idOf(on, 'a1');
    on.cluster.operate({ type: 'DEACTIVATE_AGENT', agentId });
    on.advance(2000);
    on.applyAll([{ ...spec, command: 'y', update: { progressDeadline: '1mins' } }]);
    on.advance(30_000);
    assert.equal(
      on.job().message,
      `instance 0 is not replaced while agent ${on.cluster.master.state.agents.get(agentId)!.info.hostname} is deactivated`,
    );
    on.advance(60_000);
    assert.match(on.job().message, /^revision 2 was rolled back: no progress for 1mins: instance 0 is not replaced/);
    assert.deepEqual([commands(), on.launched.length, on.job().state], [['x'], 1, 'RUNNING']);
    on.applyAll([{ ...spec, command: 'z' }]);
    on.advance(10_000);
    on.cluster.operate({ type: 'REACTIVATE_AGENT', agentId });
    on.advance(20_000);
    assert.deepEqual([commands(), on.job().state], [['z'], 'RUNNING']);
  });
}

test('a service on every agent follows the agents that join and drain', () => {
  const on = new ControlledCluster(3, ['rack:r1', 'rack:r2', 'rack:r1']);
  const spec = { ...WEB, everyAgent: true, constraints: { rack: 'r1' } };
  const agents = (): unknown[] =>
    on
      .infos()
      .map(({ agentId }) => agentId)
      .sort();
  const ids = (...names: string[]): unknown[] => names.map((name) => idOf(on, name)).sort();
  on.applyAll([spec]);
  on.advance(10_000);
  assert.deepEqual(agents(), ids('a1', 'a3'));
  on.cluster.addAgent('a4', 'cpus:8;mem:4096', 'rack:r1');
  on.cluster.operate({ type: 'DRAIN_AGENT', agentId: idOf(on, 'a1') });
  on.advance(10_000);
  on.applyAll([{ ...spec, command: 'y' }]);
  on.failOver();
  on.advance(40_000);
  assert.deepEqual([agents(), on.job().state, on.job().count], [ids('a3', 'a4'), 'RUNNING', 2]);
  assert.deepEqual(
    on.infos().map(({ command }) => command?.value),
    ['y', 'y'],
  );
});

test('a failover keeps the failures and the backoff of a service on every agent', () => {
  const on = new ControlledCluster(3);
  on.applyAll([{ ...WEB, everyAgent: true, labels: ends('fail', 100) }]);
  on.advance(75_000);
  const instances = (): unknown[] => on.view().instances.map((one) => [one.state, one.agent_id, one.failures]);
  const before = [instances(), on.launched.length];
  assert.deepEqual(
    on.view().instances.map(({ state }) => state),
    ['BACKOFF', 'BACKOFF', 'BACKOFF'],
  );
  on.failOver();
  on.advance(10_000);
  assert.deepEqual([instances(), on.launched.length], before);
});

test('an update says that it waits for an agent that has not returned after a failover', () => {
  const on = new ControlledCluster(1);
  on.applyAll([WEB]);
  on.advance(10_000);
  on.applyAll([{ ...WEB, command: 'y' }]);
  on.cluster.crashAgent('a1');
  on.failOver();
  on.advance(5000);
  assert.equal(on.job().message, 'instance 0 waits for its agent to reregister');
});

test('instances on an agent that is lost with the leader leave the service after the usual pings', () => {
  const on = new ControlledCluster(1);
  on.applyAll([{ ...WEB, ports: ['http'] }]);
  on.advance(10_000);
  const listed = on.listed();
  on.cluster.crashAgent('a1');
  on.failOver();
  on.advance(2000);
  assert.deepEqual([listed.length, on.listed()], [1, listed]);

  on.advance(4000);
  assert.deepEqual(on.listed(), []);

  on.cluster.restartAgent('a1', 'disk');
  on.advance(13_000);
  assert.deepEqual(on.listed(), listed);
});

const WATCHED = { update: { progressDeadline: '20secs' }, notify: { url: 'http://hooks.example.org/' } };

test('new constraints of a service on every agent stop no instance before the new version is healthy', () => {
  const on = new ControlledCluster(2, ['rack:r1', 'rack:r2']);
  const inRack = (rack: string): JobSpec => ({ ...WEB, ...WATCHED, everyAgent: true, constraints: { rack } });
  on.applyAll([inRack('r1')]);
  on.advance(10_000);
  const before = on.listed();
  for (const bad of [inRack('typo'), { ...inRack('r2'), labels: ends('fail', 100) }]) {
    on.applyAll([bad]);
    on.advance(1000);
    on.failOver();
    on.advance(40_000);
    assert.deepEqual([on.listed(), on.job().state], [before, 'RUNNING']);
    assert.match(on.job().change_failure!, /was rolled back/);
  }
  assert.deepEqual(
    on.notified.map(({ event }) => event),
    ['rolled-back', 'rolled-back'],
  );
  on.applyAll([inRack('r2')]);
  on.advance(15_000);
  assert.deepEqual([on.infos().map(({ agentId }) => agentId), on.job().state], [[idOf(on, 'a2')], 'RUNNING']);
});

test('a service without a suitable agent, or scaled beyond the cluster, has failed at its deadline', () => {
  const on = new ControlledCluster(1);
  const nowhere = { ...WEB, ...WATCHED, name: 'nowhere', everyAgent: true, constraints: { rack: 'typo' } };
  on.applyAll([{ ...WEB, ...WATCHED }, nowhere]);
  on.advance(60_000);
  assert.match(on.job('nowhere').change_failure!, /no agent is suitable/);
  on.call({ type: 'SCALE', name: 'web', count: 9 });
  assert.equal(on.job().change_failure, null);
  on.advance(30_000);
  assert.match(on.job().change_failure!, /instance 8 waits for resources/);
});

test('a service reports an instance that waits for an unreachable agent, and its update ends at the deadline', () => {
  const on = new ControlledCluster(1);
  on.applyAll([{ ...DB, ...WATCHED, count: 1 }]);
  on.advance(10_000);
  on.cluster.crashAgent('a1');
  on.advance(40_000);
  on.applyAll([{ ...DB, ...WATCHED, count: 1, command: 'y' }]);
  on.advance(25_000);
  assert.match(on.job().change_failure!, /rolled back: no progress for 20secs: instance 0 is unreachable/);
  assert.deepEqual(
    on.notified.map(({ event }) => event),
    ['failing', 'rolled-back'],
  );
});

test('an additional instance does not take the last agent from a regular one that waits', () => {
  const on = new ControlledCluster(3);
  const spec = { ...WEB, count: 3, maxPerAgent: 1 };
  on.applyAll([spec]);
  on.advance(10_000);
  on.applyAll([{ ...spec, command: 'y' }]);
  on.advance(1000);
  on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId: idOf(on, 'a1') });
  on.advance(10_000);
  on.cluster.addAgent('a4', 'cpus:8;mem:4096');
  on.advance(10_000);
  assert.deepEqual(
    on
      .infos()
      .map(({ name }) => name)
      .sort(),
    ['web.0', 'web.1', 'web.2'],
  );
});

test('a service that is scaled to 0 no longer says that an instance keeps failing', () => {
  const on = new ControlledCluster(1);
  on.applyAll([{ ...WEB, labels: ends('fail', 100) }]);
  on.advance(10_000);
  on.call({ type: 'SCALE', name: 'web', count: 0 });
  on.advance(1000);
  assert.equal(on.job().message, '');
});

test('a service that crashes 12 s after each start is failing all the time', () => {
  const on = new ControlledCluster(1);
  on.applyAll([{ ...WEB, count: 1, labels: ends('fail', 12_000) }]);
  on.advance(60_000);

  const states = new Set();
  for (let second = 0; second < 30; second++) {
    on.advance(1000);
    states.add(on.job().state);
    assert.ok(on.job().failing.restarts >= 3, `after ${second} s`);
  }
  assert.ok(states.has('RUNNING'));
});

test('a service that is resumed keeps its age', () => {
  const on = new ControlledCluster(1);
  on.applyAll([WEB]);
  const { created } = on.job();
  for (const type of ['STOP', 'RESTART'] as const) {
    on.call({ type, name: 'web' });
    on.advance(10_000);
  }
  assert.deepEqual([on.job().state, on.job().created], ['RUNNING', created]);
});

test('a fixed port is used once on each agent, and a container port is mapped to it', () => {
  const on = new ControlledCluster(2);
  const ports = { ports: ['admin', 'http'], hostPorts: { http: 31000 }, containerPorts: { http: 80 } };
  on.applyAll([{ ...WEB, ...ports, image: 'nginx', count: 3, health: { type: 'tcp', port: 'http' } }]);
  on.advance(10_000);
  assert.deepEqual([on.job().healthy, new Set(on.infos().map(({ agentId }) => agentId)).size], [2, 2]);
  assert.match(on.job().message, /waits for resources \(port 31000 must be free/);
  const { container, healthCheck } = on.infos()[0]!;
  const mappings = [
    { hostPort: 31001, containerPort: 31001 },
    { hostPort: 31000, containerPort: 80 },
  ];
  assert.deepEqual([container?.networkInfos?.[0]?.portMappings, healthCheck?.tcp?.port], [mappings, 80]);
});

test('fields of placement that cannot work are rejected with a fix', () => {
  for (const [fields, wanted] of [
    [{ ...DB, role: '*' }, 'a volume is reserved for a role'],
    [{ ...DB, volume: { path: '../x', size: '1GB' } }, 'write a name'],
    [{ ...DB, volume: { path: '/data', size: '1GB' } }, 'with an `image` also an absolute path'],
    [{ ...DB, volume: { path: 'data', size: 'large' } }, 'write 10GB'],
    [{ ...DB, update: { maxSurge: 1 } }, 'bound to its agent'],
    [{ ...DB, count: 501 }, 'from 0 to 500'],
    [{ everyAgent: true, count: 2 }, 'the job has `everyAgent`'],
    [{ hostPorts: { http: 80 } }, 'add this name to `ports`'],
    [{ ports: ['http'], containerPorts: { http: 80 } }, 'give an `image`'],
    [{ parallelism: 2 }, 'all instances of a service run'],
  ] as const)
    refuses('INVALID_ARGUMENT', () => checkJob({ ...WEB, ...fields }), wanted);
});

test('an update that waits for an agent names its full disk', () => {
  const on = new ControlledCluster(1);
  on.apply({ ...DB, count: 1 });
  on.advance(10_000);
  const agent = on.cluster.agents.get('a1')!.process;
  agent.push({ type: 'DiskPressureChanged', at: agent.now(), hasPressure: true, freeBytes: 0, freeInodes: 0 });
  on.advance(2000);
  on.apply({ ...DB, count: 1, command: 'y' });
  on.advance(2000);

  assert.equal(on.job().message, 'instance 0 is not replaced while agent a1 has a nearly full disk');
});

test('after a failover, an update stops no instance whose agent has disk pressure', () => {
  const on = new ControlledCluster(1);
  on.apply({ ...DB, count: 1 });
  on.advance(10_000);
  const agent = on.cluster.agents.get('a1')!.process;
  agent.push({ type: 'DiskPressureChanged', at: agent.now(), hasPressure: true, freeBytes: 0, freeInodes: 0 });
  on.advance(2000);
  on.apply({ ...DB, count: 1, command: 'y' });
  const before = on.tasks();

  for (let downMs = 0; downMs < 3000; downMs += 130) {
    on.failOver(downMs);
    on.advance(10_000);
    assert.deepEqual(on.tasks(), before, `after an outage of ${downMs} ms`);
  }
});

test('a service that waits for its next crash is still failing after a failover', () => {
  const on = new ControlledCluster(1);
  on.applyAll([{ ...WEB, count: 1, labels: ends('fail', 100) }]);
  on.advance(400_000);
  const { failing, message } = on.job();
  assert.ok(failing.restarts >= 3);

  on.failOver();
  on.advance(2000);
  assert.deepEqual([on.job().failing, on.job().message], [failing, message]);
});
