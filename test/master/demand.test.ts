/** Stated demand: offers that fit, unused offers, failover, invalid and impossible requests, views. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DemandMessage, DemandRequestMessage } from '../../src/protocol/messages/demand.js';
import { printWhy } from '../../src/master/core/views/index.js';
import { resourcesFromMessages } from '../../src/resources/message-form.js';
import type { OfferMessage } from '../../src/protocol/messages/offer.js';
import { type FrameworkPeer, stateOf, task, World } from './harness.js';

const TASK = { cpus: 1, mem: 64 };

function stated(count: number, more: Partial<DemandRequestMessage> = {}): DemandMessage {
  return { '*': [{ resources: TASK, count, ...more }] };
}

function textsOf(offers: readonly OfferMessage[]): string[] {
  return offers.map(({ resources }) => resourcesFromMessages(resources).toString()).sort();
}

/** Total cpus offered since the last call. */
function cpusOffered(framework: FrameworkPeer): number {
  const amounts = framework.offers().map(({ resources }) => resourcesFromMessages(resources).get('cpus') / 1000);
  return amounts.reduce((sum, cpus) => sum + cpus, 0);
}

function whyOf(world: World, framework: FrameworkPeer): { summary: string; demand?: unknown } {
  const context = { state: world.state, nowMs: world.nowMs, visibility: null };
  const query = { framework: framework.id, task: null, role: null };
  return JSON.parse([...printWhy(query, context)].join('')) as { summary: string };
}

test('a framework is offered as much as it states, and nothing when it has got that', () => {
  const world = new World();
  for (let i = 0; i < 5; i++) world.agent('cpus:4;mem:4096');
  const framework = world.framework({}, { demand: stated(6) });
  world.settle();
  assert.deepEqual(textsOf(framework.offers()), ['cpus:2; mem:128', 'cpus:4; mem:256']);
  world.advance(10_000);
  assert.deepEqual(framework.offers(), []);
  const other = world.framework();
  world.settle();
  assert.equal(cpusOffered(other), 14, 'the rest is free for others');
});

test('unused offers are wanted again: declined, the rest of an ACCEPT, rescinded, agent lost', () => {
  const world = new World({ offerTimeoutMs: 30_000 });
  const agents = [world.agent('cpus:2;mem:512'), world.agent('cpus:2;mem:512')];
  const framework = world.framework({}, { demand: stated(2) });
  world.settle();
  const [first] = framework.offers();
  framework.send({ type: 'DECLINE', offerIds: [first!.id], filters: { refuseSeconds: 600 } });
  world.advance(1_000);
  const [second] = framework.offers();
  assert.notEqual(second?.agentId, first?.agentId, 'the filter of the first one lasts');
  framework.launch(second!, task('t', second!, 'cpus:1;mem:64'));
  framework.send({ type: 'REVIVE', demand: stated(1) });
  world.settle();
  const [third] = framework.offers();
  assert.deepEqual(textsOf([third!]), ['cpus:1; mem:64']);
  world.advance(30_000);
  assert.equal(framework.take('RESCIND').length, 1);
  world.advance(1_000);
  const [fourth] = framework.offers();
  agents.find(({ id }) => id === fourth?.agentId)!.send({ type: 'UNREGISTER_AGENT', agentId: fourth!.agentId });
  world.advance(1_000);
  assert.equal(cpusOffered(framework), 1);
});

test('offers that the framework has not seen count when it states its demand', () => {
  const world = new World();
  world.agent('cpus:8;mem:4096');
  const framework = world.framework({}, { demand: stated(2) });
  world.settle();
  framework.send({ type: 'REVIVE', demand: stated(3) });
  world.settle();
  assert.equal(cpusOffered(framework), 3, 'two at first, then one more');
  world.advance(5_000);
  assert.equal(cpusOffered(framework), 0);
});

test('REVIVE without demand and a new subscription state nothing; UPDATE_FRAMEWORK keeps the demand', () => {
  const world = new World();
  world.agent('cpus:8;mem:4096');
  const framework = world.framework({ failoverTimeoutSeconds: 100 }, { demand: stated(1) });
  world.settle();
  assert.equal(cpusOffered(framework), 1);
  const frameworkInfo = { user: 'nobody', name: 'renamed', id: framework.id, failoverTimeoutSeconds: 100 };
  framework.send({ type: 'UPDATE_FRAMEWORK', frameworkInfo });
  world.advance(2_000);
  assert.equal(cpusOffered(framework), 0);
  framework.send({ type: 'REVIVE' });
  world.settle();
  assert.equal(cpusOffered(framework), 7);
  const next = world.frameworkLink();
  next.send({ type: 'SUBSCRIBE', frameworkId: framework.id, frameworkInfo, demand: stated(3) });
  world.settle();
  assert.equal(cpusOffered(next), 3);
  const last = world.frameworkLink();
  last.send({ type: 'SUBSCRIBE', frameworkId: framework.id, frameworkInfo });
  world.settle();
  assert.equal(cpusOffered(last), 8);
});

test('REVIVE changes only the roles that it names', () => {
  const world = new World();
  world.agent('cpus:8;mem:4096');
  const info = { roles: ['a', 'b'], capabilities: [{ type: 'MULTI_ROLE' }] };
  const [request] = stated(1)['*']!;
  const framework = world.framework(info, { demand: { a: [request!], b: [] } });
  world.settle();
  assert.deepEqual(
    framework.offers().map(({ allocationInfo }) => allocationInfo?.role),
    ['a'],
  );
  framework.send({ type: 'REVIVE', demand: { b: [{ ...request!, count: 2 }] } });
  world.settle();
  assert.deepEqual(
    framework.offers().map(({ allocationInfo }) => allocationInfo?.role),
    ['b'],
  );
  const { demand } = (stateOf(world)['frameworks'] as { demand: { role: string; waiting: number }[] }[])[0]!;
  assert.deepEqual(
    demand.map(({ role, waiting }) => [role, waiting]),
    [
      ['a', 0],
      ['b', 0],
    ],
  );
});

test('an invalid demand is rejected with the field, and the earlier one stays', () => {
  const world = new World();
  world.agent();
  const many = Array.from({ length: 101 }, () => ({ resources: TASK }));
  const groups = [{ attributeConstraints: [] }];
  const cases: [DemandMessage, RegExp][] = [
    [{ other: [] }, /demand\.other: it is not one of the framework's roles/],
    [{ '*': many }, /demand\.\*: it has more than 100 requests; combine equal tasks/],
    [{ '*': [{ resources: {} }] }, /demand\.\*\[0\]\.resources: it is empty/],
    [stated(0), /\.count: it is not a number of tasks/],
    [stated(1, { near: 'rack' }), /\.near: the request is not a gang/],
    [stated(1, { constraints: { groups } }), /\.constraints\.groups\[0\]/],
    [{ '*': [{ resources: { cpus: -1 } }] }, /resources\.cpus/],
  ];
  for (const [demand, reason] of cases) {
    const refused = world.frameworkLink();
    refused.send({ type: 'SUBSCRIBE', frameworkInfo: { user: 'nobody', name: 'bad' }, demand });
    assert.match(refused.takeOne('ERROR').message, reason);
    assert.notEqual(refused.closed, null);
  }
  const framework = world.framework({}, { demand: stated(1) });
  world.settle();
  framework.offers();
  for (const [demand, reason] of cases) {
    framework.send({ type: 'REVIVE', demand });
    assert.match(framework.takeOne('ERROR').message, reason);
  }
  world.advance(2_000);
  assert.deepEqual([framework.offers(), framework.closed], [[], null]);
});

test('a framework learns at once, and once, that no agent can meet a request', () => {
  const world = new World();
  const framework = world.framework({ name: 'big' }, { demand: stated(1, { resources: { cpus: 64, mem: 64 } }) });
  world.advance(5_000);
  assert.deepEqual(framework.take('DEMAND_UNMET'), [], 'without agents nothing is known');
  world.agent('cpus:16;mem:4096');
  world.agent('cpus:2;mem:65536');
  const answer = (demand: DemandMessage): string | undefined => {
    framework.send({ type: 'REVIVE', demand });
    world.advance(1_000);
    return framework
      .take('DEMAND_UNMET')[0]
      ?.requests.map(({ message }) => message)
      .join();
  };
  world.advance(1_000);
  const [unmet] = framework.take('DEMAND_UNMET');
  assert.deepEqual(unmet?.requests, [{ role: '*', request: 0, message: 'needs 64 cpus; the largest agent has 16' }]);
  assert.equal(answer(stated(1, { resources: { cpus: 64, mem: 64 } })), undefined, 'it knows');
  const isHere = { selector: { attributeName: 'rack' }, predicate: { exists: {} } };
  const constraints = { groups: [{ attributeConstraints: [isHere] }] };
  assert.equal(answer(stated(1, { constraints })), 'has constraints that exclude all 2 agents');
  const ofModel = { groups: [{ attributeConstraints: [{ ...isHere, selector: { attributeName: 'gpus.model' } }] }] };
  assert.match(answer(stated(1, { constraints: ofModel }))!, /exclude all 2 agents \(mete agents lists their GPU/);
  assert.match(answer(stated(2, { gang: true, near: 'rakc' }))!, /^needs the attribute rakc, which no agent has$/);
  assert.equal(answer(stated(1, { resources: { cpu: 1 } })), 'needs 1 cpu, which no agent has; did you mean cpus?');
  const large = answer(stated(1, { resources: { mem: 1_000_000 } }));
  assert.match(large!, /^needs 1000000 MB of memory; the largest agent has \d+ MB$/);
  const both = 'needs 8 cpus and 8192 MB of memory; no agent has all of it';
  assert.equal(answer(stated(1, { resources: { cpus: 8, mem: 8192 } })), both);
  assert.match(
    whyOf(world, framework).summary,
    /^Framework big needs 8 cpus and 8192 MB of memory; no agent has all of it\.$/,
  );
  assert.deepEqual(framework.offers(), []);
  world.agent('cpus:16;mem:8192');
  world.advance(1_000);
  assert.equal(cpusOffered(framework), 8, 'the demand was kept');
  assert.match(whyOf(world, framework).summary, /has not answered its offers/);
});

test('REQUEST states the demand of frameworks with the capability DEMAND, and is ignored from others', () => {
  const world = new World();
  world.agent('cpus:8;mem:4096');
  const call = {
    type: 'REQUEST' as const,
    requests: [
      {
        resources: [{ name: 'cpus', type: 'SCALAR' as const, scalar: 2 }],
        labels: [{ key: 'count', value: '3' }],
      },
    ],
  };
  const able = world.framework({ capabilities: [{ type: 'DEMAND' }] }, { suppressedRoles: ['*'] });
  world.settle();
  able.send(call);
  world.settle();
  assert.equal(cpusOffered(able), 6, 'offers are resumed');
  able.send({ type: 'REQUEST', requests: [{ labels: [{ key: 'count', value: 'x' }] }] });
  assert.match(able.takeOne('ERROR').message, /requests\[0\]\.labels\.count/);
  const other = world.framework({}, { suppressedRoles: ['*'] });
  other.send(call);
  world.settle();
  assert.equal(cpusOffered(other), 0);
  other.send({ type: 'REVIVE' });
  world.settle();
  assert.equal(cpusOffered(other), 2);
});

test('a framework that holds leases learns when others begin and cease to wait', () => {
  const world = new World();
  world.agent('cpus:1;mem:4096');
  const holder = world.framework({ labels: [{ key: 'mete.leases', value: 'true' }] }, { demand: stated(5) });
  const told = (framework: FrameworkPeer): unknown[] => {
    world.advance(300);
    return framework.take('HEARTBEAT').flatMap(({ othersWait }) => othersWait ?? []);
  };
  assert.deepEqual(told(holder), [false], 'its own demand is no contention');
  const other = world.framework({}, { demand: stated(1) });
  assert.deepEqual([told(holder), told(holder), told(other)], [[true], [], []]);
  other.send({ type: 'TEARDOWN' });
  assert.deepEqual(told(holder), [false]);
});
