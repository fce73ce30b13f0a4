/** Frameworks whose process is paused: they lose their offers, but not their tasks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TypeScriptEngine } from '../../src/allocator/engine/typescript-engine.js';
import { CLIENT_CAPABILITIES } from '../../src/framework/driver/core/calls.js';
import { LEASES_LABEL } from '../../src/protocol/messages/scheduler.js';
import { type FrameworkPeer, task, World } from './harness.js';

const CLIENT = { roles: ['client'], capabilities: CLIENT_CAPABILITIES };

/** A client that is offered the only agent, and a framework that waits. */
function contended(): { world: World; client: FrameworkPeer; other: FrameworkPeer } {
  const world = new World();
  world.agent();
  const client = world.framework(CLIENT);
  world.settle();
  return { world, client, other: world.framework() };
}

test('a client that is silent for 3 s loses its offers, and gets none until its next call', () => {
  const { world, client, other } = contended();
  const [offer] = client.offers();
  world.advance(2900);
  assert.deepEqual([client.take('RESCIND'), other.offers()], [[], []]);

  world.advance(1200);
  assert.deepEqual(client.take('RESCIND'), [{ type: 'RESCIND', offerId: offer!.id }]);
  other.send({ type: 'DECLINE', offerIds: [other.offers()[0]!.id], filters: { refuseSeconds: 1000 } });
  world.advance(50_000);
  assert.deepEqual(client.offers(), []);

  client.launch(offer!, task('late', offer!));
  world.settle();
  assert.equal(client.statuses()[0]?.reason, 'REASON_INVALID_OFFERS');
  assert.equal(client.offers().length, 1);
});

test('a silent client keeps its tasks, and leaves no timer', () => {
  const { world, client, other } = contended();
  other.close();
  const [offer] = client.offers();
  client.accept([offer!], [{ type: 'LAUNCH', launch: { taskInfos: [task('t', offer!)] } }], 0);
  world.advance(50_000);

  const { active, tasks } = world.state.frameworks.get(client.id)!;
  assert.deepEqual([active, tasks.size], [false, 1]);
  assert.ok(!world.timers.has(`silence/${client.id}`));
});

test('a client keeps its offers while it makes other calls, or while its calls wait for the rate limit', () => {
  const { world, client } = contended();
  for (let i = 0; i < 5; i++) {
    world.advance(2000);
    client.send({ type: 'RECONCILE', tasks: [] });
  }
  world.feed({ type: 'CallDelayed', link: client.link });
  world.advance(20_000);
  assert.deepEqual(client.take('RESCIND'), []);

  client.send({ type: 'RECONCILE', tasks: [] });
  world.advance(3500);
  assert.equal(client.take('RESCIND').length, 1);
});

test('a master that was stalled reads the calls of a client before it judges it', () => {
  const { world, client } = contended();
  world.nowMs += 10_000;
  world.feed({ type: 'TimerFired', timer: `silence/${client.id}` });
  assert.deepEqual(client.take('RESCIND'), []);

  world.advance(500);
  assert.equal(client.take('RESCIND').length, 1);
});

test('a client with leases outlives a connection that times out, but not one that it closes', () => {
  // With the default interval, this day would have 90,000 allocations.
  const allocator = { engine: (options) => new TypeScriptEngine(options), allocationIntervalMs: 60_000 };
  const world = new World({ allocator });
  const withLeases = { ...CLIENT, labels: [{ key: LEASES_LABEL, value: 'true' }] };
  const [paused, ended, plain] = [world.framework(withLeases), world.framework(withLeases), world.framework(CLIENT)];
  for (const { link } of [paused, plain]) world.feed({ type: 'LinkClosed', link, reason: 'idle', isTimeout: true });
  ended.close();

  world.advance(23 * 3_600_000);
  assert.deepEqual([...world.state.frameworks.keys()], [paused.id]);
  world.advance(2 * 3_600_000);
  assert.equal(world.state.frameworks.size, 0);
});
