/** Which tasks are preempted, and for whom. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandFramework } from '../../../src/protocol/messages/command-framework.js';
import { resources, task } from '../harness.js';
import { Cluster, labels, NOTICE_MS, UNTIL_NOTICE_MS } from './fixtures.js';

const MINUTE = 60_000;
const URGENT = { resources: { cpus: 2 }, priority: 10 };

test('preempts the set with the least lost work, not the youngest task', () => {
  const cluster = new Cluster();
  const [a, b] = [cluster.agent('cpus:8'), cluster.agent('cpus:2')];
  const batch = cluster.tenant('batch').run('small-1', b, { cpus: 1 }).run('small-2', b, { cpus: 1 });
  cluster.world.advance(MINUTE);
  batch.run('large', a, { cpus: 8 });
  cluster.world.advance(MINUTE);
  const report = cluster.tenant('report').want(URGENT);
  assert.deepEqual(cluster.preempted(), ['small-1', 'small-2']);
  assert.deepEqual(report.offeredCpus(), [2]);
});

test('preempts nothing if no agent would have enough room', () => {
  const cluster = new Cluster();
  const batch = cluster.tenant('batch');
  for (const name of ['a', 'b']) {
    const agent = cluster.agent('cpus:2');
    batch.run(name, agent, { cpus: 1 }).run(`${name}-fixed`, agent, { cpus: 1 }, labels({ preemptible: 'false' }));
  }
  cluster.tenant('report').want(URGENT);
  assert.deepEqual(cluster.preempted(), []);
  assert.deepEqual(batch.peer.take('INVERSE_OFFERS'), []);
});

test('a priority preempts neither the same priority nor other roles', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:5');
  cluster.tenant('other', 'eng').run('other', agent, { cpus: 2 });
  cluster.tenant('low').run('low', agent, { cpus: 1 });
  const first = cluster.tenant('first').want(URGENT);
  first.useOffers(2);
  cluster.tenant('second').want(URGENT);
  assert.deepEqual(cluster.preempted(), []);
});

test('the lowest priority of a role gives way first', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:4');
  const batch = cluster.tenant('batch').run('old', agent, { cpus: 2 }, labels({ priority: '-1' }));
  cluster.world.advance(MINUTE);
  batch.run('young', agent, { cpus: 2 });
  cluster.tenant('report').want(URGENT);
  assert.deepEqual(cluster.preempted(), ['old']);
});

test('a task in a lent gap gives way first', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:6');
  const fixed = { maxCompletionTimeMs: 60 * MINUTE, ...labels({ preemptible: 'false' }) };
  const batch = cluster.tenant('batch').run('long', agent, { cpus: 2 }, fixed);
  cluster.tenant('large', 'eng').want({ resources: { cpus: 6 }, durationMs: MINUTE });
  const lent = batch.want({ resources: { cpus: 4 }, durationMs: 30 * MINUTE }).useOffers(4);
  batch.run('small', cluster.agent('cpus:2'), { cpus: 2 });
  cluster.tenant('report').want(URGENT);
  assert.deepEqual([lent.length, cluster.preempted()], [1, lent]);
});

test('a task with revocable resources gives way first, if its other resources help', () => {
  for (const [wanted, victim] of [
    [{ mem: 64 }, 'revocable'],
    [{ cpus: 1, mem: 64 }, 'plain'],
  ] as const) {
    const cluster = new Cluster();
    const agent = cluster.agent('cpus:1;mem:128');
    const revocable = resources('cpus:1').map((resource) => ({ ...resource, revocable: true }));
    agent.send({ type: 'UPDATE_AGENT', agentId: agent.id, oversubscribedResources: revocable });
    const spot = cluster.tenant('spot', 'ads', false);
    cluster.world.advance(MINUTE);
    const [offer] = spot.peer.offers();
    spot.peer.launch(offer!, task('revocable', offer!, '', { resources: [...revocable, ...resources('mem:64')] }));
    spot.want().report(agent, 'revocable', 'TASK_RUNNING');
    cluster.world.advance(60 * MINUTE);
    cluster.tenant('batch').run('plain', agent, { cpus: 1, mem: 64 });
    cluster.tenant('report').want({ resources: wanted, priority: 10 });
    assert.deepEqual(cluster.preempted(), [victim]);
  }
});

test('work before a checkpoint does not count as lost', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:4');
  const batch = cluster.tenant('batch').run('old', agent, { cpus: 2 });
  cluster.world.advance(5 * MINUTE);
  batch.run('young', agent, { cpus: 2 });
  cluster.world.advance(MINUTE);
  batch.report(agent, 'old', 'TASK_RUNNING', labels({ checkpoint: 'step 7' }));
  batch.report(agent, 'young', 'TASK_RUNNING', { healthy: true });
  cluster.tenant('report').want(URGENT);
  cluster.world.advance(MINUTE);
  assert.deepEqual(
    cluster.obey().map(({ taskId, message }) => [taskId, message]),
    [['old', 'preempted for ads/report by priority 10; 86 cpu-seconds lost']],
  );
});

test('a task is not preempted before its minimum running time', () => {
  for (const [settings, values] of [
    [{}, { 'min-runtime': '2m' }],
    [{}, { 'min-runtime': '120' }],
    [{ minRuntimeMs: 2 * MINUTE }, {}],
  ] as const) {
    const cluster = new Cluster(settings);
    cluster.tenant('batch').run('task', cluster.agent('cpus:2'), { cpus: 2 }, labels(values));
    cluster.tenant('report').want(URGENT);
    cluster.world.advance(2 * MINUTE);
    assert.deepEqual(cluster.obey(), []);
    cluster.world.advance(MINUTE);
    assert.equal(cluster.obey().length, 1);
  }
});

test('only protected roles can opt out', () => {
  for (const [role, expected] of [
    ['ads/web', []],
    ['eng', ['task']],
  ] as const) {
    const cluster = new Cluster({ protectedRoles: ['ads'] });
    const protection = labels({ preemptible: 'false', 'preempted-for': 'a b c d e f g h' });
    cluster.tenant('batch', role).run('task', cluster.agent('cpus:2'), { cpus: 2 }, protection);
    cluster.tenant('report', role).want(URGENT);
    assert.deepEqual(cluster.preempted(), expected);
  }
});

test('a guarantee takes back what it lacks, but nothing that another guarantee covers', () => {
  const cluster = new Cluster();
  cluster.agent('cpus:8');
  const eng = cluster.tenant('eng', 'eng').want({ resources: { cpus: 1 }, count: 6 });
  const ops = cluster.tenant('ops', 'ops').want({ resources: { cpus: 1 }, count: 2 });
  const ofEng = eng.useOffers(1);
  cluster.world.advance(MINUTE);
  ops.useOffers(1);
  cluster.quota('ops', { guarantees: { cpus: 2 } });
  cluster.quota('eng', { guarantees: { cpus: 1 } });
  cluster.quota('ads', { guarantees: { cpus: 3 } });
  const ads = cluster.tenant('report').want({ resources: { cpus: 1 }, count: 8 });
  const victims = cluster.preempted();
  assert.deepEqual([victims.length, victims.every((id) => ofEng.includes(id))], [3, true]);
  assert.equal(ads.useOffers(1).length, 3);
  assert.deepEqual(cluster.preempted(), []);
});

test('in a role at its limit, a priority preempts although the cluster has room', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:8');
  cluster.agent('cpus:8');
  cluster.quota('ads', { limits: { cpus: 3 } });
  const batch = cluster.tenant('batch').run('old', agent, { cpus: 1 });
  cluster.world.advance(MINUTE);
  batch.run('young', agent, { cpus: 2 });
  const report = cluster.tenant('report').want(URGENT);
  cluster.world.advance(MINUTE);
  assert.deepEqual(report.offeredCpus(), []);
  assert.deepEqual(
    cluster.obey().map(({ taskId }) => taskId),
    ['young'],
  );
  assert.deepEqual(report.offeredCpus(), [2]);
});

test('preempts nothing if the trial gives the room to no one: a guarantee needs it', () => {
  const cluster = new Cluster();
  cluster.tenant('batch').run('task', cluster.agent('cpus:2'), { cpus: 2 });
  cluster.quota('eng', { guarantees: { cpus: 2 } });
  cluster.tenant('report').want(URGENT);
  assert.deepEqual(cluster.preempted(), []);
});

test('fair shares preempt only with the setting, and only up to its part of the share', () => {
  for (const [fairShare, victims] of [
    [0, 0],
    [0.5, 3],
    [1, 6],
  ] as const) {
    const cluster = new Cluster({ fairShare, maxLoss: 10 }, { weights: [{ role: 'ads', weight: 3 }] });
    cluster.agent('cpus:8');
    cluster
      .tenant('eng', 'eng')
      .want({ resources: { cpus: 1 }, count: 100 })
      .useOffers(1);
    const ads = cluster.tenant('report').want({ resources: { cpus: 1 }, count: 100 });
    assert.equal(cluster.preempted().length, victims);
    assert.equal(ads.useOffers(1).length, victims);
    assert.deepEqual(cluster.preempted(), []);
  }
});

test('a role below its fair share takes from its siblings if their parent has its share', () => {
  const cluster = new Cluster({ fairShare: 1, maxLoss: 10 });
  cluster.agent('cpus:8');
  const web = cluster
    .tenant('web', 'eng/web')
    .want({ resources: { cpus: 1 }, count: 4 })
    .useOffers(1);
  cluster.world.advance(MINUTE);
  cluster
    .tenant('ads')
    .want({ resources: { cpus: 1 }, count: 4 })
    .useOffers(1);
  cluster.tenant('ml', 'eng/ml').want({ resources: { cpus: 1 }, count: 4 });
  const victims = cluster.preempted();
  assert.deepEqual([victims.length, victims.every((id) => web.includes(id))], [2, true]);
});

test('for a fair share, a task that started just before the claimant came gives way after the waiting time', () => {
  const cluster = new Cluster({ fairShare: 1 });
  cluster.agent('cpus:2');
  cluster
    .tenant('eng', 'eng')
    .want({ resources: { cpus: 1 }, count: 2 })
    .useOffers(1);
  cluster.world.advance(5000);
  cluster.tenant('report').want({ resources: { cpus: 1 } });
  cluster.world.advance(MINUTE);
  assert.equal(cluster.obey().length, 1);
});

test('for a fair share, an old task gives way only when the claimant has missed as much work', () => {
  const cluster = new Cluster({ fairShare: 1, maxLoss: 2 });
  cluster.agent('cpus:2');
  cluster
    .tenant('eng', 'eng')
    .want({ resources: { cpus: 1 }, count: 2 })
    .useOffers(1);
  cluster.world.advance(3 * MINUTE);
  cluster.tenant('report').want({ resources: { cpus: 1 } });
  cluster.world.advance(1.25 * MINUTE);
  assert.deepEqual(cluster.obey(), []);
  cluster.world.advance(1.25 * MINUTE);
  assert.equal(cluster.obey().length, 1);
});

test('a gang is preempted as a whole, and costs as much as all its tasks', () => {
  for (const [ageMs, isGang] of [
    [0, false],
    [10 * MINUTE, true],
  ] as const) {
    const cluster = new Cluster();
    const batch = cluster.tenant('batch').run('single', cluster.agent('cpus:2'), { cpus: 2 });
    cluster.world.advance(1000 + ageMs);
    for (let i = 0; i < 3; i++) cluster.agent('cpus:2');
    const gang = batch.want({ resources: { cpus: 2 }, count: 3, gang: true }).useOffers(2);
    cluster.tenant('report').want(URGENT);
    assert.deepEqual(cluster.preempted(), isGang ? gang : ['single']);
  }
});

test('a gang that gains a task during the notice is chosen again, as a whole', () => {
  const cluster = new Cluster();
  const member = labels({ gang: 'train' });
  const batch = cluster.tenant('batch').run('first', cluster.agent('cpus:2'), { cpus: 2 }, member);
  cluster.tenant('report').want(URGENT);
  cluster.world.advance(UNTIL_NOTICE_MS);
  assert.equal(batch.peer.take('INVERSE_OFFERS').length, 1);
  batch.run('late', cluster.agent('cpus:1'), { cpus: 1 }, member);
  cluster.world.advance(NOTICE_MS);
  assert.deepEqual(cluster.obey(), []);
  assert.deepEqual(cluster.preempted(), ['first', 'late']);
});

test('a gang gets room for all its tasks in one rack, or for none', () => {
  const cluster = new Cluster();
  const batch = cluster.tenant('batch');
  batch.run('b1', cluster.agent('cpus:2', 'b'), { cpus: 2 }).run('b2', cluster.agent('cpus:2', 'b'), { cpus: 2 });
  cluster.agent('cpus:2', 'b');
  cluster.world.advance(MINUTE);
  batch.run('a1', cluster.agent('cpus:2', 'a'), { cpus: 2 }).run('a2', cluster.agent('cpus:2', 'a'), { cpus: 2 });
  const report = cluster.tenant('report').want({ ...URGENT, count: 4, gang: true, near: 'rack' });
  assert.deepEqual(cluster.preempted(), []);
  report.want({ ...URGENT, count: 3, gang: true, near: 'rack' });
  cluster.world.advance(MINUTE);
  assert.deepEqual(
    cluster.obey().map(({ taskId }) => taskId),
    ['b1', 'b2'],
  );
  assert.equal(report.useOffers(2).length, 3);
});

test('a gang that was launched in part preempts only for the rest', () => {
  const cluster = new Cluster();
  const batch = cluster.tenant('batch');
  for (const id of ['b1', 'b2']) batch.run(id, cluster.agent('cpus:2'), { cpus: 2 });
  for (let i = 0; i < 2; i++) cluster.agent('cpus:2');
  const report = cluster.tenant('report').want({ ...URGENT, count: 2, gang: true });
  const offers = report.peer.offers();
  report.peer.accept(offers, [{ type: 'LAUNCH', launch: { taskInfos: [task('one', offers[0]!, 'cpus:2')] } }], 3600);
  const [waiting] = cluster.world.state.allocator.preemption
    .shortagesOf({ frameworkId: report.peer.id, role: 'ads' })
    .map((one) => one.request);
  assert.equal(waiting?.wanted, 1);
});

test('the status names the request, and a name may preempt the same work again', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:2');
  const [batch, jobs] = [cluster.tenant('batch'), cluster.tenant('jobs', 'ads', true, commandFramework('own'))];
  const claimants = ['daily report', 'daily report', 'backup', undefined].map((name, run) => {
    batch.run(`run-${run}`, agent, { cpus: 2 }, { name: 'work' });
    cluster.world.advance(2 * MINUTE);
    jobs.want({ ...URGENT, ...(name === undefined ? {} : { name }) });
    cluster.world.advance(UNTIL_NOTICE_MS + NOTICE_MS);
    const [status] = cluster.obey();
    for (const id of jobs.useOffers(2)) jobs.report(agent, id, 'TASK_FINISHED');
    return status?.message?.split(' by ')[0];
  });
  const named = (name: string): string => `preempted for ads/${name}`;
  assert.deepEqual(claimants, [named('daily report'), named('daily report'), named('backup'), named('own')]);
});

test('preempted work has gained age against other victims', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:2');
  const batch = cluster.tenant('batch').run('first', agent, { cpus: 2 }, { name: 'job' });
  cluster.world.advance(10 * MINUTE);
  const report = cluster.tenant('report').want(URGENT);
  assert.deepEqual(cluster.preempted(), ['first']);
  report.report(agent, report.useOffers(2)[0]!, 'TASK_FAILED');
  batch.run('second', agent, { cpus: 2 }, { name: 'job' });
  report.want();
  const other = cluster.agent('cpus:2');
  batch.run('older', other, { cpus: 2 });
  cluster.world.advance(MINUTE);
  batch.report(agent, 'second', 'TASK_RUNNING', labels({ checkpoint: '' }));
  cluster.tenant('another').want(URGENT);
  assert.deepEqual(cluster.preempted(), ['older']);
});
