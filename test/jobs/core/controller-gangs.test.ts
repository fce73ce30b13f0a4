/** Gangs on a simulated cluster, whose agents have 8 cpus each. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import { QueueView } from '../../../src/jobs/shell/queue-view.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import fc from '../../property.js';
import { seedCount } from '../../seeds.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const GANG = { gang: true, count: 2, restart: 'never', resources: { cpus: 8 } } as const satisfies Partial<JobSpec>;

const names = (on: ControlledCluster): string => [...on.tasks().keys()].join(' ');
const ids = (on: ControlledCluster): string[] => [...on.tasks().values()].flat();

function variablesOf({ command }: TaskInfo): Record<string, string | undefined> {
  return Object.fromEntries((command?.environment?.variables ?? []).map(({ name, value }) => [name, value]));
}

test('two gangs that each need the cluster run one after the other, and none starts in part', () => {
  const on = new ControlledCluster(2);
  on.create({ ...GANG, name: 'other', gang: false, count: 1, labels: ends('finish', 5000) });
  on.create({ ...GANG, name: 'a', labels: ends('finish', 10_000) });
  on.create({ ...GANG, name: 'b', labels: ends('finish', 10_000) });
  const seen = new Set<string>();
  for (let second = 0; second < 40; second++) {
    on.advance(1000);
    seen.add(names(on));
  }
  seen.delete('');
  assert.deepEqual([...seen], ['other.0', 'a.0 a.1', 'b.0 b.1']);
  assert.deepEqual([on.job('a').state, on.job('b').state], ['SUCCEEDED', 'SUCCEEDED']);
});

test('each rank knows its number and the addresses of all; near keeps them in one rack', () => {
  const on = new ControlledCluster(3, ['rack:x', 'rack:y', 'rack:y']);
  on.create({ ...GANG, count: 4, near: 'rack', resources: { cpus: 4 }, ports: ['http'] });
  on.advance(3000);
  const ranks = on
    .infos()
    .map(variablesOf)
    .sort((a, b) => Number(a['RANK']) - Number(b['RANK']));
  const peers = ranks[0]!['METE_PEERS']!.split(',');
  assert.deepEqual(peers.map((peer) => peer.split(':')[0]).sort(), ['a2', 'a2', 'a3', 'a3']);
  assert.equal(new Set(peers).size, 4);
  for (const [rank, own] of ranks.entries()) {
    assert.deepEqual([own['RANK'], own['WORLD_SIZE'], own['METE_PEERS']], [String(rank), '4', peers.join()]);
    assert.equal(`${own['MASTER_ADDR']}:${own['MASTER_PORT']}`, peers[0]);
    assert.deepEqual([own['NODE_RANK'], own['LOCAL_RANK']], [String(rank), '0']);
    assert.equal(own['PORT_GANG'], peers[rank]!.split(':')[1]);
    assert.notEqual(own['PORT_GANG'], own['PORT_HTTP']);
  }
});

test('near hostname keeps the ranks on one machine', () => {
  const on = new ControlledCluster(3);
  on.create({ ...GANG, near: 'hostname', resources: { cpus: 2 } });
  on.advance(3000);
  const hosts = on.infos().map((info) => variablesOf(info)['METE_HOST']);
  assert.deepEqual(hosts, [hosts[0], hosts[0]]);
});

const FIXED = { ...GANG, resources: { cpus: 1 }, ports: ['http'], hostPorts: { http: 31_005 } };

test('ranks with a fixed port get an agent each, where that port is free', () => {
  for (const more of [{}, { maxPerAgent: 2 }, { restart: 'always' }] as const) {
    const on = new ControlledCluster(3);
    on.create({ ...FIXED, name: 'other', gang: false, count: 1, constraints: { hostname: 'a1' } });
    on.advance(3000);
    on.create({ ...FIXED, ...more });
    on.advance(5000);
    const places = on
      .infos()
      .map(variablesOf)
      .map((own) => `${own['METE_HOST']}:${own['PORT_HTTP']}`);
    assert.deepEqual(places.sort(), ['a1:31005', 'a2:31005', 'a3:31005']);
  }
});

test('a gang is warned if too few agents have its fixed port', () => {
  const on = new ControlledCluster(1, ['rack:x']);
  const warning = (more: Partial<JobSpec> = {}): string | null =>
    new QueueView(on.cluster.master.state).warningFor({ name: 'web', command: 'x', ...FIXED, ...more });
  on.cluster.addAgent('without', 'cpus:8;mem:4096;ports:[32000-32009]');
  on.advance(3000);
  assert.equal(warning(), 'it needs 2 agents with port 31005; the cluster has 1');
  on.cluster.addAgent('with', 'cpus:8;mem:4096;ports:[31000-31009]', 'rack:y');
  on.advance(3000);
  assert.equal(warning(), null);
  assert.equal(warning({ near: 'rack' }), 'it needs 2 tasks at the same time; its fixed port allows 1');
  on.cluster.addAgent('beside', 'cpus:8;mem:4096;ports:[32000-32009]', 'rack:y');
  on.advance(3000);
  assert.equal(warning({ constraints: { rack: 'y' } }), 'it needs 2 tasks at the same time; its fixed port allows 1');
  assert.equal(
    warning({ gang: false, constraints: { hostname: 'beside' } }),
    'no agent can run it: no agent that suits it has port 31005 in its resource ports',
  );
});

test('a gang is requeued only as a whole', () => {
  const on = new ControlledCluster(2);
  on.create(GANG);
  on.advance(3000);
  const before = ids(on);
  assert.equal(on.call({ type: 'REQUEUE', name: 'web', indices: [1] }).status, 400);
  on.call({ type: 'REQUEUE', name: 'web' });
  on.advance(10_000);
  assert.equal(new Set([...before, ...ids(on)]).size, 4);
});

test('a job says that a starting instance may be waiting for its GPU model', () => {
  const on = new ControlledCluster(0);
  on.create({ restart: 'never', resources: { gpus: 1 }, gpuModel: 't4' });
  on.cluster.addAgent('mixed', 'cpus:8;mem:4096;gpus:2', 'gpus.model:tesla-t4');
  const messages = new Set<string>();
  for (let ms = 0; ms < 10_000; ms += 5) {
    on.advance(5);
    messages.add(on.job().message);
  }
  assert.ok(messages.has('instance 0 is starting, or its agent has no free GPU t4'));
  assert.deepEqual([on.job().state, on.job().message], ['RUNNING', '']);
});

test('a cancelled rank ends its gang, also across a failover', () => {
  const on = new ControlledCluster(2);
  on.create(GANG);
  on.advance(2000);
  on.call({ type: 'CANCEL', name: 'web', indices: [1] });
  on.failOver(100);
  on.advance(30_000);
  assert.deepEqual([names(on), on.job().state], ['', 'FAILED']);
  assert.match(on.view().instances[0]!.message, /stopped with its gang, since instance 1 failed/);
  assert.match(on.job().message, /^instance 1: /);
});

test('retries count the attempts of the whole gang', () => {
  const on = new ControlledCluster(2);
  on.create({ ...GANG, restart: 'on-failure', retries: 2, labels: ends('fail', 1000) });
  const started = new Set<string>();
  for (let step = 0; step < 200; step++) {
    on.advance(200);
    for (const id of ids(on)) started.add(id);
  }
  assert.deepEqual([started.size, on.job().state], [6, 'FAILED']);
});

test('a rank that fails while the machine of another is lost uses up no attempt', () => {
  for (const [more, attempts] of [
    [{}, 2],
    [{ restart: 'on-failure', retries: 1 }, 3],
  ] as const) {
    const on = new ControlledCluster(3);
    on.create({ ...GANG, ...more, labels: ends('fail', 3000) });
    while (on.job().running < 2) on.advance(100);

    on.advance(2500);
    on.cluster.crashAgent(variablesOf(on.infos()[1]!)['METE_HOST']!);
    on.advance(300_000);
    assert.deepEqual([on.launched.length, on.job().state], [2 * attempts, 'FAILED']);
  }
});

test('a signal names the instances that it cannot reach', () => {
  const on = new ControlledCluster(2);
  on.create({ ...GANG, gang: false });
  on.advance(3000);
  const signal = (more = {}) => on.call({ type: 'SIGNAL', name: 'web', signal: 'CONT', target: 'command', ...more });
  assert.equal(signal().status, 200);

  on.cluster.crashAgent(variablesOf(on.infos().find(({ name }) => name === 'web.1')!)['METE_HOST']!);
  for (const ms of [1500, 300_000]) {
    on.advance(ms);
    assert.match(signal().message, /^web\.1 did not get the signal/);
    assert.equal(signal({ indices: [0] }).status, 200);
  }
});

test('a gang may have both the most instances and the largest environment', () => {
  const on = new ControlledCluster(26);
  const env = { A: 'a'.repeat(130_000), B: 'b'.repeat(130_000) };
  on.create({ ...GANG, count: 256, resources: { cpus: 0.5, mem: 32 }, env });
  on.advance(3000);

  assert.equal(on.job().running, 256);
  assert.ok(on.infos().every((info) => variablesOf(info)['B'] === env.B));
});

test('a gang with a mistake is rejected', () => {
  const mistakes = [
    [{ gang: false, near: 'rack' }, /near.*not a gang/],
    [{ count: 257 }, /count.*256/],
    [{ parallelism: 1 }, /parall/],
    [{ ports: ['gang'] }, /PORT_GANG/],
  ] as const;
  for (const [more, message] of mistakes) {
    assert.throws(() => checkJob({ name: 'a', command: 'x', ...GANG, ...more }), { message });
  }
});

test('after any losses, failovers and changes, exactly one whole attempt runs; after a stop, nothing', async () => {
  const step = fc.tuple(fc.constantFrom('partition', 'failover', 'scale', 'restart'), fc.nat(2), fc.nat(3000));
  await fc.assert(
    fc.property(fc.boolean(), fc.array(step, { maxLength: 5 }), (isService, steps) => {
      const on = new ControlledCluster(4);
      on.create({ ...GANG, restart: isService ? 'always' : 'on-failure' });
      let count = 2;
      for (const [what, n, ms] of steps) {
        on.advance(ms);
        if (what === 'partition') {
          on.network.cut('master', `a${n + 1}`);
          on.advance(3 * ms);
          on.network.heal('master', `a${n + 1}`);
        } else if (what === 'failover') {
          on.failOver(ms);
          on.advance(3000);
        } else if (what === 'restart') on.call({ type: 'RESTART', name: 'web' });
        else if (on.call({ type: 'SCALE', name: 'web', count: n + 1 }).status === 200) count = n + 1;
      }
      on.advance(120_000);
      const ranks = on.infos().map(variablesOf);
      assert.deepEqual(ranks.map((own) => Number(own['RANK'])).sort(), [...Array(count).keys()]);
      assert.deepEqual([...new Set(ranks.map((own) => own['METE_PEERS']!.split(',').length))], [count]);
      assert.equal(new Set(ranks.map((own) => own['METE_PEERS'])).size, 1);
      on.call({ type: 'STOP', name: 'web' });
      on.advance(30_000);
      assert.deepEqual(ids(on), []);
    }),
    { numRuns: seedCount(25) },
  );
});
