/** A database on a simulated cluster whose agent is cloned, renamed or shut down. All cores are the real ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_TOKENS } from '../../../src/agent/core/identity.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import fc from '../../property.js';
import { seedCount } from '../../seeds.js';
import { Machines, SETTLE_MS } from './machines.js';
import { shown } from './queue-views.js';

for (const awayMs of [0, 60_000]) {
  test(`[C15] id and volume follow the work directory to another name and size after ${awayMs} ms`, () => {
    const on = new Machines().withDatabase();
    on.powerOff('a1');
    on.advance(awayMs);
    on.copy('a1', 'moved');
    on.boot('moved');
    on.expect(['moved']);
    assert.deepEqual([...on.cluster.master.state.agents.keys()], [on.id]);
  });
}

test('an agent that lost power while its volume was being created keeps its id at another name', () => {
  const on = new Machines().withDatabase();
  on.network.cut('a1', 'master');
  on.create({ name: 'newer', role: 'db', volume: { path: 'data', size: '10MB' } });
  on.advance(100);
  on.powerOff('a1');
  assert.equal(on.cluster.master.state.identities.get(on.id)!.volumes.length, 2);

  on.copy('a1', 'moved');
  on.boot('moved');
  assert.deepEqual([[...on.cluster.master.state.agents.keys()], on.cluster.master.state.claimants.size], [[on.id], 0]);
  assert.equal(on.job('newer').running, 1);
});

test('the copy of a connected agent stays refused, also after its reboot, a failover and the end of the original', () => {
  const on = new Machines().withDatabase();
  on.copy('a1', 'clone');
  on.boot('clone');
  on.expect(['a1'], ['clone']);

  on.powerOff('a1');
  on.failOver();
  on.boot('clone', 60_000);
  on.expect([], ['clone']);

  on.boot('a1');
  on.resolve('a1');
  on.expect(['a1']);
  assert.equal(on.cluster.master.state.agents.size, 2);
  assert.ok(on.agent('clone').checkpointedResources.isEmpty);
});

test('a copy from before the last registration is refused however often it tries, until an operator chooses it', () => {
  const on = new Machines().withDatabase();
  on.copy('a1', 'snapshot');
  on.failOver();
  on.advance(SETTLE_MS);
  on.powerOff('a1');
  on.failOver();
  for (let boots = 0; boots < MAX_TOKENS + 2; boots++) on.boot('snapshot', 2000);
  on.expect([], ['snapshot']);

  on.resolve('snapshot');
  on.expect(['snapshot']);
});

test('a snapshot from two pings before the end of a registered agent waits for an operator', () => {
  const on = new Machines().withDatabase();
  on.copy('a1', 'snapshot');
  on.advance(2100);
  on.powerOff('a1');
  on.failOver();
  on.boot('snapshot');
  on.expect([], ['snapshot']);

  // That would give up the only copy that is present.
  on.resolve('current');
  on.expect([], ['snapshot']);

  on.resolve('current', true);
  on.boot('a1');
  on.expect(['a1']);
});

test('a copy that lacks a volume of an unreachable original gets its id only by force', () => {
  const on = new Machines().withDatabase();
  on.copy('a1', 'stale');
  on.create({ name: 'newer', role: 'db', volume: { path: 'data', size: '10MB' } });
  on.advance(120_000);
  on.powerOff('a1');
  on.boot('stale');

  on.resolve('stale');
  assert.deepEqual(on.launched.slice(1), ['newer.0']);

  on.resolve('stale', true);
  assert.equal(on.job('newer').running, 1);
});

test('an original that appears after its clone keeps its volume, and gets its id back by one command', () => {
  const on = new Machines().withDatabase();
  on.powerOff('a1');
  on.copy('a1', 'clone');
  on.boot('clone');
  on.boot('a1');
  on.resolve('nowhere');
  on.expect(['clone'], ['a1']);

  on.resolve('a1');
  on.expect(['a1']);
  assert.deepEqual([on.agent('a1').info.id, on.cluster.master.state.agents.size], [on.id, 2]);
});

test('a copy from before the first volume joins as a new agent, also while the original is off', () => {
  const on = new Machines();
  on.copy('a1', 'image');
  on.withDatabase().powerOff('a1');
  on.boot('image');
  on.boot('a1');
  on.expect(['a1']);
  assert.equal(on.cluster.master.state.agents.size, 2);
});

test('an agent that has moved and deleted a volume since a backup keeps its id after the restore', () => {
  const on = new Machines().withDatabase();
  const restore = on.backUp();
  on.powerOff('a1');
  on.copy('a1', 'moved');
  on.boot('moved');
  on.call({ type: 'STOP', name: 'web' });
  on.advance(SETTLE_MS);

  const volumes = () => resourcesToMessages(on.agent('moved').checkpointedResources).filter(({ disk }) => disk);
  on.cluster.operate({ type: 'DESTROY_VOLUMES', agentId: on.id, volumes: volumes() });
  on.advance(SETTLE_MS);
  assert.deepEqual(volumes(), []);

  restore();
  on.advance(120_000);
  assert.deepEqual([on.agent('moved').info.id, on.job().running], [on.id, 1]);
});

test('machines from the image of a gone agent join as new agents', () => {
  const on = new Machines();
  on.copy('a1', 'image');
  on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId: on.id });
  on.boot('image');
  assert.equal(on.agent('image').phase, 'RUNNING');
  assert.notEqual(on.agent('image').info.id, on.id);
});

test('an agent with a volume gets its id back after it has forgotten it', () => {
  const on = new Machines().withDatabase();
  on.powerOff('a1');
  on.copy('a1', 'moved');
  on.records('moved').delete('agent.info');
  on.boot('moved');
  on.expect(['moved']);
  assert.equal(on.agent('moved').info.id, on.id);
});

for (const registrations of [1, MAX_TOKENS - 1, MAX_TOKENS]) {
  test(`a master whose token is ${registrations} registrations old, as after a restore, accepts the agent`, () => {
    const on = new Machines().withDatabase();
    const { identities } = on.cluster.master.state;
    const saved = identities.get(on.id)!;
    for (let count = 1; count < registrations; count++) on.boot('a1');

    identities.set(on.id, saved);
    on.boot('a1');
    on.expect(['a1']);
  });
}

test('through crashes at any moment, the original keeps its id, and a refused copy never gets it', async () => {
  const faults: Record<string, (on: Machines) => void> = {
    restart: (on) => on.cluster.restartAgent('a1', 'disk'),
    reboot: (on) => on.boot('a1', 0),
    off: (on) => on.powerOff('a1'),
    clone: (on) => on.boot('clone', 0),
    failover: (on) => on.failOver(),
    cut: (on) => on.network.cut('master', 'a1'),
    heal: (on) => on.network.healAll(),
    // The next fault hits the registration.
    register(on) {
      on.cluster.restartAgent('a1', 'disk');
      for (let ms = 0; ms < 3000 && on.agent('a1').masterLink === null; ms++) on.advance(1);
    },
  };
  const step = fc.tuple(fc.constantFrom(...Object.keys(faults)), fc.oneof(fc.nat(8), fc.nat(8000)));

  const property = fc.property(fc.array(step, { minLength: 4, maxLength: 12 }), (steps) => {
    const on = new Machines().withDatabase();
    on.copy('a1', 'clone');
    on.boot('clone');
    for (const [name, ms] of steps) {
      faults[name]!(on);
      on.advance(ms);
      assert.notEqual(on.agent('clone').phase, 'RUNNING');
    }

    on.network.healAll();
    on.boot('a1', 90_000);
    on.expect(['a1'], ['clone']);
  });
  await fc.assert(property, { numRuns: seedCount(40) });
});

test('a job names the copy that claims its agent as soon as that agent has no connection', () => {
  const on = new Machines().withDatabase();
  on.copy('a1', 'copy');
  on.advance(SETTLE_MS);
  on.boot('copy');
  assert.equal(shown(on, 'web').message, '');

  on.powerOff('a1');
  on.advance(100);
  const { running, message } = shown(on, 'web');
  assert.equal(running, 1, 'the master has not given up its task yet');
  assert.match(message, /waits for its agent a1, which a copy of its disk on copy claims .* mete agent resolve/);
});
