/** Gangs: tasks that are launched together or not at all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DemandMessage } from '../../src/protocol/messages/demand.js';
import type { OfferMessage } from '../../src/protocol/messages/offer.js';
import { type FrameworkPeer, task, World } from './harness.js';

function gangOf(count: number): DemandMessage {
  return { '*': [{ resources: { cpus: 1, mem: 64 }, count, gang: true }] };
}

/** A framework with the offers of a gang of five tasks on three agents. */
function withGang(): { world: World; framework: FrameworkPeer; offers: OfferMessage[] } {
  const world = new World();
  for (let i = 0; i < 3; i++) world.agent('cpus:2;mem:512');
  const framework = world.framework({}, { demand: gangOf(5) });
  world.advance(1_000);
  const offers = framework.offers();
  assert.equal(offers.length, 3);
  assert.equal(new Set(offers.map(({ gang }) => gang)).size, 1);
  assert.notEqual(offers[0]?.gang, undefined);
  return { world, framework, offers };
}

function tasksOn(offers: readonly OfferMessage[], cpus = 1): ReturnType<typeof task>[] {
  return offers.flatMap((offer) => {
    const count = offer.resources.find(({ name }) => name === 'cpus')!.scalar!;
    return Array.from({ length: count }, (_, i) => task(`${offer.id}-${i}`, offer, `cpus:${cpus};mem:64`));
  });
}

function accept(framework: FrameworkPeer, offers: readonly OfferMessage[], tasks = tasksOn(offers)): void {
  framework.accept(offers, [{ type: 'LAUNCH', launch: { taskInfos: tasks } }]);
}

test('a gang that does not fit yet gets nothing, and others are served', () => {
  const world = new World();
  world.agent('cpus:2;mem:512');
  const framework = world.framework({}, { demand: gangOf(5) });
  const other = world.framework();
  world.advance(60_000);
  assert.deepEqual(framework.offers(), []);
  assert.equal(other.offers().length, 1);
});

test('offers of a gang are accepted in one call', () => {
  const { world, framework, offers } = withGang();
  accept(framework, offers);
  assert.deepEqual(framework.statuses(), []);
  assert.equal(world.state.frameworks.get(framework.id)!.tasks.size, 5);
  assert.equal(world.state.offers.size, 0);
});

test('a part of a gang, or one with an invalid task, launches nothing', () => {
  const part = withGang();
  accept(part.framework, part.offers.slice(1));
  const statuses = part.framework.statuses();
  assert.ok(statuses.length >= 3);
  assert.match(statuses[0]?.message ?? '', /Offers of a gang must be accepted together: .* is missing/);
  assert.equal(part.framework.take('RESCIND').length, 1, 'the missing one');
  const invalid = withGang();
  accept(invalid.framework, invalid.offers, tasksOn(invalid.offers, 3));
  assert.deepEqual(
    invalid.framework.statuses().map(({ state }) => state),
    new Array(5).fill('TASK_ERROR'),
  );
  for (const { world } of [part, invalid]) {
    assert.equal(world.state.offers.size, 0);
    assert.ok([...world.state.frameworks.values()].every(({ tasks }) => tasks.size === 0));
  }
});

test('if one offer of a gang is declined or its agent is lost, the others are rescinded, and the gang waits', () => {
  const declined = withGang();
  const [first, ...others] = declined.offers;
  declined.framework.send({ type: 'DECLINE', offerIds: [first!.id], filters: { refuseSeconds: 0 } });
  const rescinded = declined.framework.take('RESCIND').map(({ offerId }) => offerId);
  assert.deepEqual(rescinded.sort(), others.map(({ id }) => id).sort());
  declined.world.advance(2_000);
  assert.equal(declined.framework.offers().length, 3);

  const { world, framework, offers } = withGang();
  world.operator({ type: 'DEACTIVATE_AGENT', agentId: offers[0]!.agentId });
  assert.equal(framework.take('RESCIND').length, 3);
  world.agent('cpus:8;mem:512');
  world.advance(2_000);
  const cpus = framework.offers().flatMap(({ resources }) => resources.map(({ name, scalar }) => [name, scalar]));
  assert.equal(
    cpus.reduce((sum, [name, scalar]) => (name === 'cpus' ? sum + Number(scalar) : sum), 0),
    5,
  );
});
