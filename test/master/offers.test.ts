/** Offers: their fields, combined use, rescinding and timeouts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineOptions } from '../../src/allocator/engine/engine.js';
import { TypeScriptEngine } from '../../src/allocator/engine/typescript-engine.js';
import type { OperationMessage } from '../../src/protocol/messages/offer.js';
import type { OfferId } from '../../src/protocol/schema/schema.js';
import { ABLE, asExecutor, asFramework, asOffer, resources, START_MS, task, World } from './harness.js';

const MULTI = [{ type: 'MULTI_ROLE' }];

function launch(...taskInfos: ReturnType<typeof task>[]): OperationMessage {
  return { type: 'LAUNCH', launch: { taskInfos } };
}

test('[B64] an offer contains address, attributes and running executors of its agent', () => {
  const masterDomain = { faultDomain: { region: { name: 'r' }, zone: { name: 'z' } } };
  const world = new World({ masterInfo: { id: 'master', ip: 1, port: 5050, domain: masterDomain } });
  const domain = { faultDomain: { region: { name: 'r' }, zone: { name: 'y' } } };
  const attributes = [{ name: 'rack', type: 'TEXT', text: 'a1' } as const];
  const peer = world.agentLink();
  const total = resources('cpus:4;mem:512;ports:[1-5]');
  const agentInfo = { hostname: 'h1', port: 5051, resources: total, attributes, domain };
  peer.send({ type: 'REGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ABLE });
  const framework = world.framework();
  world.settle();
  const [offer] = framework.offers();
  assert.deepEqual(offer, {
    id: 'master-O0',
    frameworkId: framework.id,
    agentId: 'master-S0',
    hostname: 'h1',
    url: { scheme: 'http', address: { hostname: 'h1', ip: '10.0.0.5', port: 5051 }, path: '/slave(1)' },
    domain,
    attributes,
    resources: [
      { name: 'cpus', type: 'SCALAR', scalar: 4 },
      { name: 'mem', type: 'SCALAR', scalar: 512 },
      { name: 'ports', type: 'RANGES', ranges: [{ begin: 1, end: 5 }] },
    ],
  });
  const executor = { executorId: asExecutor('e1'), command: { value: 'run' } };
  framework.accept([offer], [launch(task('t', offer, 'cpus:1', { executor }))], 0);
  world.operator({ type: 'UPDATE_UNAVAILABILITY', agentId: offer.agentId, unavailability: { startMs: START_MS + 1 } });
  world.advance(1_000);
  const [next] = framework.offers();
  assert.deepEqual(next?.executorIds, ['e1']);
  assert.deepEqual(next.unavailability, { startMs: START_MS + 1 });
});

test('[B64] only MULTI_ROLE frameworks get the role of an offer', () => {
  const world = new World();
  world.agent();
  const framework = world.framework({ capabilities: MULTI, roles: ['a'] });
  world.settle();
  const [offer] = framework.offers();
  assert.deepEqual(offer?.allocationInfo, { role: 'a' });
  assert.ok(offer.resources.every((resource) => resource.allocationInfo?.role === 'a'));
});

test('[B60] an offer is valid until it is used, declined or rescinded', () => {
  const world = new World();
  const framework = world.framework();
  const filters = { refuseSeconds: 0 };
  const ends: ((id: string) => void)[] = [
    (id) => framework.send({ type: 'ACCEPT', offerIds: [asOffer(id)], filters }),
    (id) => framework.send({ type: 'DECLINE', offerIds: [asOffer(id), asOffer('unknown')], filters }),
    () => world.operator({ type: 'UPDATE_WEIGHTS', weights: [{ role: '*', weight: 2 }] }),
  ];
  world.agent();
  for (const end of ends) {
    world.advance(1_000);
    const [offer] = framework.offers();
    assert.equal(world.state.offers.size, 1);
    end(offer!.id);
    assert.equal(world.state.offers.size, 0);
    assert.equal(world.state.frameworks.get(framework.id)!.offers.size, 0);
  }
  const { counters } = world.state.frameworks.get(framework.id)!;
  const { offersSent, offersAccepted, offersDeclined, offersRescinded } = counters;
  assert.deepEqual([offersSent, offersAccepted, offersDeclined, offersRescinded], [3, 1, 1, 1]);
});

test('[B60] only the offered framework can decline or use an offer', () => {
  const world = new World();
  world.agent();
  const framework = world.framework();
  world.settle();
  const [offer] = framework.offers();
  const thief = world.framework();
  thief.send({ type: 'DECLINE', offerIds: [offer!.id] });
  thief.launch(offer!, task('t', offer!));
  assert.equal(world.state.offers.size, 1);
  const [status] = thief.statuses();
  const owners = `Offer ${offer!.id} has invalid framework ${framework.id} while framework ${thief.id} is expected`;
  assert.equal(status?.message, `Task launched with invalid offers: ${owners}`);
});

test('[B62][B63] an offer is rescinded after the offer timeout, and its resources are offered again', () => {
  const world = new World({ offerTimeoutMs: 30_000 });
  world.agent();
  const framework = world.framework();
  world.settle();
  const [first] = framework.offers();
  world.advance(10_000);
  world.agent();
  world.advance(1_000);
  const [second] = framework.offers();
  world.advance(18_000);
  assert.deepEqual(framework.take('RESCIND'), []);
  world.advance(1_000);
  assert.deepEqual(framework.take('RESCIND'), [{ type: 'RESCIND', offerId: first!.id }]);
  world.advance(1_000);
  assert.equal(framework.offers().length, 1);
  world.advance(9_000);
  assert.deepEqual(framework.take('RESCIND'), [{ type: 'RESCIND', offerId: second!.id }]);
  const unlimited = new World();
  unlimited.agent();
  const subscriber = unlimited.framework();
  unlimited.advance(10 ** 7);
  assert.deepEqual(subscriber.take('RESCIND'), [], 'without a timeout offers do not expire');
});

test('[B63] a rescinded offer cannot be used', () => {
  const world = new World();
  const agent = world.agent();
  const framework = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }] });
  world.settle();
  const [offer] = framework.offers();
  world.operator({ type: 'UPDATE_WEIGHTS', weights: [{ role: '*', weight: 3 }] });
  assert.equal(framework.takeOne('RESCIND').offerId, offer?.id);
  framework.launch(offer!, task('t', offer!));
  assert.deepEqual(agent.take('RUN_TASK'), []);
  const [status] = framework.statuses();
  assert.deepEqual(
    { ...status, timestamp: 0 },
    {
      taskId: 't',
      state: 'TASK_DROPPED',
      message: `Task launched with invalid offers: Offer ${offer!.id} is no longer valid`,
      source: 'SOURCE_MASTER',
      reason: 'REASON_INVALID_OFFERS',
      agentId: agent.id,
      timestamp: 0,
    },
  );
});

test('[B160][B159] tasks on invalid offers are TASK_DROPPED, or TASK_LOST without PARTITION_AWARE', () => {
  const world = new World();
  const agent = world.agent();
  const framework = world.framework();
  framework.launch({ id: asOffer('none'), agentId: agent.id } as never, task('t', { agentId: agent.id }));
  const [status] = framework.statuses();
  assert.deepEqual([status?.state, status?.reason], ['TASK_LOST', 'REASON_INVALID_OFFERS']);
  framework.send({ type: 'ACCEPT', offerIds: [], operations: [launch(task('u', { agentId: agent.id }))] });
  assert.equal(framework.statuses()[0]?.message, 'Task launched with invalid offers: No offers specified');
  assert.equal(world.state.counters.ended.TASK_LOST, 2);
});

test('[B66] offers of one agent and role are combined', () => {
  const world = new World();
  const agent = world.agent('cpus:4;mem:1000');
  const framework = world.framework();
  world.settle();
  const [first] = framework.offers();
  framework.launch(first!, task('t1', first!, 'cpus:2;mem:500'));
  agent.update(framework.id, agent.status('t1', 'TASK_RUNNING'));
  framework.statuses();
  world.advance(6_000);
  const [rest] = framework.offers();
  agent.update(framework.id, agent.status('t1', 'TASK_FINISHED'));
  world.advance(1_000);
  const [freed] = framework.offers();
  agent.take();
  framework.accept([rest!, freed!], [launch(task('t2', rest!, 'cpus:4;mem:1000'))]);
  assert.equal(agent.take('RUN_TASK').length, 1);
  assert.equal(world.state.offers.size, 0);
});

test('[B66] offers of different agents or roles cannot be combined', () => {
  const world = new World();
  world.agent();
  world.agent();
  const framework = world.framework({ capabilities: MULTI, roles: ['a', 'b'] });
  world.settle();
  const offers = framework.offers();
  assert.equal(offers.length, 2);
  framework.accept(offers, [launch(task('t', offers[0]!))]);
  assert.match(framework.statuses()[0]?.message ?? '', /Aggregated offers must (be allocated to the same role|belong)/);
  assert.equal(world.state.offers.size, 0, 'both are recovered');
  world.advance(1_000);
  assert.equal(framework.offers().length, 2, 'without a filter');
});

test('[B65] unused resources are declined with the filters of the call', () => {
  const world = new World();
  world.agent('cpus:4;mem:1000');
  const framework = world.framework();
  world.settle();
  const [offer] = framework.offers();
  framework.accept([offer!], [launch(task('t', offer!, 'cpus:1;mem:100'))], 20);
  world.advance(19_000);
  assert.deepEqual(framework.offers(), []);
  world.advance(2_000);
  assert.deepEqual(
    framework.offers()[0]?.resources.map((one) => one.scalar),
    [3, 900],
  );
});

test('[B61] inverse offers are sent for maintenance windows, answered, rescinded and timed out', () => {
  const world = new World({ offerTimeoutMs: 60_000 });
  const agent = world.agent();
  const framework = world.framework();
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, task('t', offer!));
  const unavailability = { startMs: START_MS + 1_000_000, durationMs: 1_000 };
  assert.equal(world.operator({ type: 'UPDATE_UNAVAILABILITY', agentId: agent.id, unavailability }).status, 200);
  world.settle();
  const [inverse] = framework.takeOne('INVERSE_OFFERS').inverseOffers;
  const address = { hostname: `host${agent.link}`, ip: '10.0.0.5', port: 5051 };
  const url = { scheme: 'http', address, path: '/slave(1)' };
  assert.deepEqual(inverse, { id: inverse!.id, frameworkId: framework.id, agentId: agent.id, url, unavailability });
  assert.equal(world.state.inverseOffers.size, 1);
  const inverseOfferIds = [inverse.id, asOffer('x')];
  framework.send({ type: 'ACCEPT_INVERSE_OFFERS', inverseOfferIds, filters: { refuseSeconds: 5 } });
  assert.equal(world.state.inverseOffers.size, 0);
  assert.deepEqual(world.state.allocator.inverseOfferStatuses(), { [agent.id]: { [framework.id]: 'ACCEPT' } });
  world.advance(6_000);
  const [second] = framework.takeOne('INVERSE_OFFERS').inverseOffers;
  framework.send({ type: 'DECLINE_INVERSE_OFFERS', inverseOfferIds: [second!.id], filters: { refuseSeconds: 0 } });
  assert.deepEqual(world.state.allocator.inverseOfferStatuses(), { [agent.id]: { [framework.id]: 'DECLINE' } });
  world.advance(1_000);
  const [third] = framework.takeOne('INVERSE_OFFERS').inverseOffers;
  world.advance(60_000);
  assert.equal(framework.take('RESCIND_INVERSE_OFFER')[0]?.inverseOfferId, third!.id);
  world.advance(1_000);
  const [fourth] = framework.take('INVERSE_OFFERS').at(-1)!.inverseOffers;
  const planned = framework.offers().at(-1)!;
  assert.deepEqual(planned.unavailability, unavailability);
  world.operator({ type: 'UPDATE_UNAVAILABILITY', agentId: agent.id, unavailability: null });
  assert.equal(framework.take('RESCIND_INVERSE_OFFER').at(-1)?.inverseOfferId, fourth!.id);
  assert.equal(framework.take('RESCIND').at(-1)?.offerId, planned.id, 'it names the cancelled window');
  assert.equal(world.state.inverseOffers.size, 0);
  const unknown = { type: 'UPDATE_UNAVAILABILITY', agentId: 'x', unavailability: null } as const;
  assert.equal(world.operator(unknown as never).body, 'No agent found with specified ID');
});

test('[A1][A4] the allocator gets its options, runs once for several events, and allocates fair shares', () => {
  const world = new World({ weights: [{ role: 'heavy', weight: 3 }] });
  const heavy = world.framework({ capabilities: MULTI, roles: ['heavy'] });
  const light = world.framework({ capabilities: MULTI, roles: ['light'] });
  for (let i = 0; i < 8; i++) world.agent('cpus:1;mem:100');
  const settings = world.log.filter((effect) => effect.type === 'SetTimer' && effect.timer === 'allocate');
  assert.ok(settings.length <= 3, `${settings.length} settings of the timer for ten events`);
  world.settle();
  assert.equal(world.state.counters.plain.slave_registrations, 8);
  assert.deepEqual([heavy.offers().length, light.offers().length], [6, 2]);
  assert.equal(world.state.allocator.metrics()['allocator/mesos/allocation_runs'], 2);
});

test('an offer to a framework removed meanwhile returns to the allocator', () => {
  const world = new World();
  world.agent();
  const framework = world.framework({ failoverTimeoutSeconds: 10 });
  framework.close();
  world.settle();
  assert.equal(world.state.offers.size, 0);
  assert.equal(world.state.frameworks.get(asFramework('master-0000'))!.offers.size, 0);
});

test('released resources are offered immediately, but not too soon after the previous allocation', () => {
  const world = new World({ reofferIntervalMs: 5 });
  const agent = world.agent('cpus:2;mem:512');
  const framework = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }] });
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, task('t1', offer!, 'cpus:1;mem:256'), task('t2', offer!, 'cpus:1;mem:256'));
  world.advance(10);
  agent.update(framework.id, agent.status('t1', 'TASK_FINISHED'));
  world.settle();
  assert.equal(framework.offers().length, 1, 'in the same turn');
  agent.update(framework.id, agent.status('t2', 'TASK_FINISHED'));
  world.advance(4);
  assert.equal(framework.offers().length, 0);
  world.advance(1);
  assert.equal(framework.offers().length, 1);
  assert.ok(world.nowMs < START_MS + 1000, 'before the next batch');
});

const engine = (options: EngineOptions): TypeScriptEngine => new TypeScriptEngine(options);

test('a framework is offered more agents after it has responded, or held its offers for a second', () => {
  const world = new World({ allocator: { engine, firstOffers: 1 } });
  const [quick, holder] = [world.framework(), world.framework()];
  for (const framework of [quick, holder]) framework.send({ type: 'SUPPRESS' });
  for (let i = 0; i < 40; i++) world.agent();
  world.advance(1000);
  for (const framework of [quick, holder]) framework.send({ type: 'REVIVE' });
  world.settle();
  const counts = (): number[] => [quick, holder].map((framework) => framework.offers().length);
  const [first] = quick.offers();
  assert.deepEqual([first === undefined, holder.offers().length], [false, 1]);
  world.advance(200);
  assert.deepEqual(counts(), [0, 0]);
  quick.send({ type: 'DECLINE', offerIds: [first!.id] });
  world.advance(40);
  assert.deepEqual(counts(), [4, 0]);
  world.advance(700);
  assert.deepEqual(counts(), [0, 0]);
  world.advance(160);
  assert.deepEqual(counts(), [16, 19], 'all that are left; the awaited framework keeps its half');
});

test('a framework has responded when it declines its latest offers before older ones', () => {
  const world = new World({ allocator: { engine, firstOffers: 1 } });
  const framework = world.framework();
  framework.send({ type: 'SUPPRESS' });
  for (let i = 0; i < 8; i++) world.agent();
  world.advance(1000);
  for (let i = 0; i < 3; i++) {
    framework.send({ type: 'REVIVE' });
    world.advance(6);
  }
  const [first, second, third] = framework.offers();
  framework.send({ type: 'DECLINE', offerIds: [third!.id, second!.id] });
  world.advance(50);
  assert.notEqual(first, undefined);
  assert.notEqual(framework.offers().length, 0);
});

test('constant offers in one role do not delay those in another one by more than a second', () => {
  const world = new World({ allocator: { engine, firstOffers: 1 } });
  const capabilities = [{ type: 'MULTI_ROLE' }];
  const framework = world.framework({ roles: ['busy', 'idle'], capabilities }, { suppressedRoles: ['idle'] });
  const waiting: OfferId[] = [];
  let idle = 0;
  const step = (unanswered: number): void => {
    world.agent();
    world.advance(100);
    for (const { id, allocationInfo } of framework.offers()) {
      if (allocationInfo!.role === 'idle') idle++;
      else waiting.push(id);
    }
    const offerIds = waiting.splice(0, waiting.length - unanswered);
    framework.send({ type: 'DECLINE', offerIds, filters: { refuseSeconds: 10 } });
  };
  for (let i = 0; i < 4; i++) step(0);
  framework.send({ type: 'REVIVE', roles: ['idle'] });
  for (let i = 0; i < 9; i++) step(1);
  assert.equal(idle, 1);
  for (let i = 0; i < 4; i++) step(1);
  assert.ok(idle > 4, `${idle} offers`);
});
