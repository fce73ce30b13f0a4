/** The course of a preemption: notice, kill, held room, and what users see of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { labelOf, requestFromMessage } from '../../../src/allocator/demand/demand-message.js';
import { requiring } from '../../../src/framework/task/core/attributes.js';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { preemptionMetrics } from '../../../src/master/core/preemption/views.js';
import { printWhy } from '../../../src/master/core/views/why/index.js';
import type { ExplanationJson } from '../../../src/protocol/master-responses.js';
import type { DemandRequestMessage } from '../../../src/protocol/messages/demand.js';
import { nextMaster } from '../failover-fixtures.js';
import { type AgentPeer, asTask, resources, task, World } from '../harness.js';
import { Cluster, labels, NOTICE_MS, type Tenant, UNTIL_NOTICE_MS, WAIT_MS } from './fixtures.js';

const URGENT = { resources: { cpus: 2 }, priority: 10 };

/** Two tasks fill an agent, and a request waits for all of it. */
function contended(): { cluster: Cluster; world: World; agent: AgentPeer; batch: Tenant; report: Tenant } {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:2');
  const batch = cluster.tenant('batch').run('a', agent, { cpus: 1 });
  batch.run('b', agent, { cpus: 1 }, { killPolicy: { gracePeriodMs: 5000 } });
  return { cluster, world: cluster.world, agent, batch, report: cluster.tenant('report').want(URGENT) };
}

function why({ state, nowMs }: World, query: { framework: string } | { task: string }): string {
  const chunks = printWhy({ framework: null, task: null, role: null, ...query }, { state, nowMs, visibility: null });
  const { summary, reasons } = JSON.parse([...chunks].join('')) as ExplanationJson;
  return reasons.find(({ reason }) => reason === 'preemption')?.text ?? summary;
}

test('without the setting nothing is preempted, and tasks get no labels', () => {
  const world = new World();
  const agent = world.agent('cpus:2');
  const first = world.framework({}, { demand: { '*': [{ resources: { cpus: 2 }, priority: 1 }] } });
  world.advance(1000);
  const [offer] = first.offers();
  first.launch(offer!, task('a', offer!, 'cpus:2'));
  world.framework({}, { demand: { '*': [URGENT] } });
  world.advance(10 * WAIT_MS);
  assert.equal(agent.takeOne('RUN_TASK').task.labels, undefined);
  assert.deepEqual([agent.take('KILL_TASK'), world.timers.has('preemption')], [[], false]);
});

test('the explanation of one request leaves out what the others need and preempt', () => {
  const { cluster, world } = contended();
  const huge = { resources: { cpus: 64 } };
  const placed = { resources: { mem: 64, cpus: 1 }, ...requiring({ constraints: { hostname: 'elsewhere' } }) };
  const urgent = { ...URGENT, priority: 20 };
  cluster.tenant('jobs').want(urgent, huge, placed);
  const explain = (message: DemandRequestMessage): ExplanationJson => {
    const request = labelOf(requestFromMessage(message));
    const context = { state: world.state, nowMs: world.nowMs, visibility: null, request };
    const chunks = printWhy({ framework: 'jobs', task: null, role: null }, context);
    return JSON.parse([...chunks].join('')) as ExplanationJson;
  };
  const preemptionOf = (message: DemandRequestMessage): string | undefined =>
    explain(message).reasons.find(({ reason }) => reason === 'preemption')?.text;
  for (const [ms, expected] of [
    [WAIT_MS - 1, /^it may preempt tasks in/],
    [6000, /^2 tasks are preempted/],
  ] as const) {
    world.advance(ms);
    assert.match(preemptionOf(urgent)!, expected);
    assert.equal(preemptionOf(huge), 'it preempts nothing while another request comes first');
  }
  assert.doesNotMatch(explain(urgent).summary, /64/);
  assert.match(explain(huge).summary, /needs 64 cpus/);
  assert.match(explain(placed).summary, /constraints/);
  assert.deepEqual(
    explain(huge).demand!.map(({ resources: { cpus } }) => cpus),
    [64],
  );
});

test('waits, sends an inverse offer with the deadline, then kills with a grace period', () => {
  const { world, agent, batch, report } = contended();
  world.advance(WAIT_MS - 1);
  assert.deepEqual(batch.peer.take('INVERSE_OFFERS'), []);
  assert.match(why(world, { framework: 'report' }), /^it may preempt tasks in \ds$/);
  world.advance(6000);
  const [inverse] = batch.peer.takeOne('INVERSE_OFFERS').inverseOffers;
  assert.deepEqual([inverse!.agentId, inverse!.resources], [agent.id, resources('cpus:2')]);
  batch.peer.send({ type: 'DECLINE_INVERSE_OFFERS', inverseOfferIds: [inverse!.id] });
  world.advance(inverse!.unavailability.startMs - world.nowMs - 1000);
  assert.deepEqual(agent.take('KILL_TASK'), []);
  assert.equal(why(world, { task: 'a' }), 'will be preempted for ads/report by priority 10 in 1s');
  assert.equal(why(world, { framework: 'report' }), '2 tasks are preempted for it in 1s; the room is held for it');
  world.advance(1000);
  const message = 'preempted for ads/report by priority 10; 43 cpu-seconds lost';
  const kills = agent.take('KILL_TASK').map(({ killPolicy, preemption }) => [killPolicy?.gracePeriodMs, preemption]);
  assert.deepEqual(kills, [
    [30_000, message],
    [5000, message],
  ]);
  world.advance(3000);
  const status = batch.report(agent, 'a', 'TASK_KILLED');
  assert.deepEqual([status.reason, status.message], ['REASON_CONTAINER_PREEMPTED', message]);
  assert.ok(why(world, { task: 'a' }).includes(message));
  assert.equal(batch.report(agent, 'b', 'TASK_FINISHED').reason, undefined);
  assert.deepEqual(report.offeredCpus(), [2]);
  assert.deepEqual(preemptionMetrics(world.state), {
    'master/preemption/running': 0,
    'master/preemption/tasks_preempted': 1,
    'master/preemption/roles/ads/tasks_preempted': 1,
    'master/preemption/roles/ads/tasks_offered': 1,
    'master/preemption/roles/ads/resources/cpus/lost_secs': 43,
  });
});

test('freed room is held for the claimant, although another role has a smaller share', () => {
  const { cluster, world, agent, batch, report } = contended();
  const other = cluster.tenant('other', 'eng').want({ resources: { cpus: 1 }, count: 5 });
  world.advance(UNTIL_NOTICE_MS + NOTICE_MS);
  batch.report(agent, 'a', 'TASK_KILLED');
  world.advance(20_000);
  batch.report(agent, 'b', 'TASK_KILLED');
  assert.deepEqual(other.offeredCpus(), []);
  agent.take();
  report.useOffers(2);
  assert.deepEqual(agent.takeOne('RUN_TASK').task.labels, labels({ priority: '10' }).labels);
});

test('a framework that accepts the inverse offer can kill its tasks itself', () => {
  const { cluster, world, batch, report } = contended();
  world.advance(UNTIL_NOTICE_MS);
  const inverseOfferIds = batch.peer.takeOne('INVERSE_OFFERS').inverseOffers.map(({ id }) => id);
  batch.peer.send({ type: 'ACCEPT_INVERSE_OFFERS', inverseOfferIds });
  for (const id of ['a', 'b']) batch.peer.send({ type: 'KILL', taskId: asTask(id) });
  assert.deepEqual(
    cluster.obey().map(({ reason }) => reason),
    Array(2).fill('REASON_CONTAINER_PREEMPTED'),
  );
  assert.deepEqual(report.offeredCpus(), [2]);
});

test('a victim is spared if another task on its agent ends during the notice', () => {
  const cluster = new Cluster();
  const agent = cluster.agent('cpus:3');
  const batch = cluster.tenant('batch').run('old', agent, { cpus: 1 });
  cluster.world.advance(1000);
  batch.run('middle', agent, { cpus: 1 });
  cluster.world.advance(1000);
  batch.run('young', agent, { cpus: 1 });
  const report = cluster.tenant('report').want(URGENT);
  cluster.world.advance(UNTIL_NOTICE_MS);
  batch.report(agent, 'old', 'TASK_FINISHED');
  cluster.world.advance(NOTICE_MS);
  assert.deepEqual(
    cluster.obey().map(({ taskId }) => taskId),
    ['young'],
  );
  assert.deepEqual(report.offeredCpus(), [2]);
});

test('nothing is killed if the claimant finds other room, withdraws or leaves during the notice', () => {
  const changes: ((setup: ReturnType<typeof contended>) => unknown)[] = [
    ({ cluster }) => cluster.agent('cpus:2'),
    ({ report }) => report.want(),
    ({ report }) => report.peer.send({ type: 'SUPPRESS' }),
    ({ report }) => report.peer.send({ type: 'TEARDOWN' }),
    ({ world, agent }) => world.operator({ type: 'DEACTIVATE_AGENT', agentId: agent.id }),
  ];
  for (const change of changes) {
    const setup = contended();
    const { world, agent, batch } = setup;
    world.advance(UNTIL_NOTICE_MS);
    batch.report(agent, 'a', 'TASK_FINISHED');
    change(setup);
    world.advance(NOTICE_MS);
    assert.deepEqual(agent.take('KILL_TASK'), []);
    assert.equal(batch.peer.take('RESCIND_INVERSE_OFFER').length, 1);
    assert.equal(world.state.allocator.agent(agent.id).available.amount('cpus'), 1);
  }
});

test('the room is given up if a victim does not end', () => {
  const { cluster, world, agent, batch } = contended();
  const other = cluster.tenant('other', 'eng').want({ resources: { cpus: 1 } });
  world.advance(UNTIL_NOTICE_MS + NOTICE_MS);
  batch.report(agent, 'a', 'TASK_KILLED');
  world.advance(95_000);
  assert.deepEqual(other.offeredCpus(), [1]);
  assert.match(why(world, { framework: 'report' }), /^preemption would not help/);
});

test('a claimant that declines its room preempts ever more rarely', () => {
  const cluster = new Cluster();
  const batch = cluster.tenant('batch');
  for (let i = 0; i < 8; i++) batch.run(`task-${i}`, cluster.agent('cpus:2'), { cpus: 2 });
  const report = cluster.tenant('report').want(URGENT);
  let victims = 0;
  for (let second = 0; second < 600; second += 5) {
    cluster.world.advance(5000);
    victims += cluster.obey().length;
    const offerIds = report.peer.offers().map(({ id }) => id);
    if (offerIds.length > 0) report.peer.send({ type: 'DECLINE', offerIds, filters: { refuseSeconds: 3600 } });
  }
  assert.equal(victims, 4);
  assert.match(why(cluster.world, { framework: 'report' }), /^it has not used the room of a preemption/);
});

test('an exclusive offer that another framework keeps is rescinded instead of a task', () => {
  const cluster = new Cluster({}, { offerTimeoutMs: 3_600_000 });
  cluster.tenant('batch').run('task', cluster.agent('cpus:2'), { cpus: 2 });
  const keeper = cluster.world.framework();
  cluster.agent('cpus:2');
  cluster.world.advance(1000);
  const report = cluster.tenant('report').want(URGENT);
  assert.deepEqual(cluster.preempted(), []);
  assert.equal(keeper.take('RESCIND').length, 1);
  assert.deepEqual(report.offeredCpus(), [2]);
});

test('a request with a duration preempts only if the plan cannot start it soon, and its tasks get their limit', () => {
  for (const [leftMs, victims] of [
    [70_000, []],
    [600_000, ['task']],
  ] as const) {
    const cluster = new Cluster();
    const agent = cluster.agent('cpus:2');
    cluster.tenant('batch').run('task', agent, { cpus: 2 }, { maxCompletionTimeMs: leftMs });
    const report = cluster.tenant('report').want({ ...URGENT, durationMs: 5000, id: 'daily' });
    assert.deepEqual(cluster.preempted(), victims);
    agent.take();
    report.useOffers(2);
    const launched = agent.take('RUN_TASK').map(({ task: one }) => [one.maxCompletionTimeMs, one.labels]);
    assert.deepEqual(
      launched,
      victims.map(() => [5000, labels({ priority: '10' }).labels]),
    );
  }
});

test('a later drain does not change the end of a killed task, nor the reason of a preempted one', () => {
  for (const more of [{}, { reason: 'REASON_CONTAINER_PREEMPTED' }] as const) {
    const cluster = new Cluster();
    const agent = cluster.agent('cpus:2');
    const { peer } = cluster.tenant('batch').run('task', agent, { cpus: 2 });
    const status = agent.status('task', 'TASK_KILLED', more);
    agent.update(peer.id, status);
    cluster.world.operator({ type: 'DRAIN_AGENT', agentId: agent.id, markGone: true });
    agent.update(peer.id, status);
    const statuses = peer.statuses();
    assert.deepEqual(
      statuses.map(({ state }) => state),
      ['TASK_KILLED', 'TASK_KILLED'],
    );
    assert.equal(statuses[1]!.reason, more.reason ?? 'REASON_AGENT_DRAINING');
  }
});

test('a new leader knows priorities and running times from the agent, and waits anew', () => {
  const { world, agent, batch } = contended();
  const next = nextMaster(world, { preemption: PREEMPTION_DEFAULTS });
  const common = { frameworkId: batch.peer.id, agentId: agent.id, state: 'TASK_RUNNING' as const };
  const tasks = (
    [
      ['a', '10', 1],
      ['b', '0', 600],
      ['c', '0', 6000],
    ] as const
  ).map(([name, priority, seconds]) => {
    const statuses = [{ taskId: asTask(name), state: common.state, timestamp: next.nowMs / 1000 - seconds }];
    const reported = { name, taskId: asTask(name), resources: resources('cpus:0.5'), statuses };
    return { ...common, ...reported, ...labels({ priority }) };
  });
  const { info } = world.state.agents.get(agent.id)!;
  const frameworks = [world.state.frameworks.get(batch.peer.id)!.info];
  const link = next.agentLink();
  link.send({ type: 'REREGISTER_AGENT', agentInfo: info, version: '1.11.0', tasks, frameworks });
  next.framework({ role: 'ads' }, { demand: { ads: [{ ...URGENT, resources: { cpus: 1 } }] } });
  next.advance(WAIT_MS + NOTICE_MS - 1);
  assert.deepEqual(link.take('KILL_TASK'), []);
  next.advance(10_000);
  const { taskId, preemption } = link.takeOne('KILL_TASK');
  assert.deepEqual([taskId, preemption], ['b', 'preempted for ads/test by priority 10; 5 cpu-minutes lost']);
});

for (const when of ['before the search', 'after the kill']) {
  test(`if the cheapest victim's agent falls silent ${when}, another one is preempted, and mete why names it`, () => {
    const cluster = new Cluster({}, { maxAgentPingTimeouts: 1000 });
    const { world } = cluster;
    const [good, silent] = [cluster.agent('cpus:2'), cluster.agent('cpus:2')];
    const batch = cluster.tenant('batch').run('old', good, { cpus: 2 });
    world.advance(600_000);
    batch.run('young', silent, { cpus: 2 });
    cluster.tenant('report').want(URGENT);
    if (when === 'after the kill') {
      world.advance(UNTIL_NOTICE_MS + NOTICE_MS);
      assert.equal(silent.takeOne('KILL_TASK').taskId, 'young');
    }
    silent.answersPings = false;
    world.advance(when === 'after the kill' ? 2 * world.state.settings.agentPingTimeoutMs : 0);
    assert.deepEqual(cluster.preempted(), ['old']);
    const context = { state: world.state, nowMs: world.nowMs, visibility: null };
    const text = [...printWhy({ framework: 'report', task: null, role: null }, context)].join('');
    assert.match(text, /no answer to pings from host1;/);
  });
}
