/** The identity and the record of agents without tokens, such as simulated ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conflictsIn } from '../../src/master/core/agents/claimants.js';
import { ABLE, asAgent, resources, World } from './harness.js';

const VOLUME = {
  ...resources('disk:10')[0]!,
  reservations: [{ type: 'DYNAMIC', role: 'db' }],
  disk: { persistence: { id: 'orders' }, volume: { containerPath: 'data', mode: 'RW' } },
};

function registration(hostname: string, more = {}) {
  const agentInfo = { hostname, port: 5051, resources: resources('cpus:1;disk:100'), ...more };
  return { type: 'REGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ABLE, checkpointedResources: [VOLUME] };
}

function withDatabase() {
  const world = new World();
  return { world, agent: world.agent('cpus:1', registration('db1')) };
}

test('the clone of a connected agent does not get its id', () => {
  const { world, agent } = withDatabase();
  const clone = world
    .agentLink('10.0.0.6')
    .send({ ...registration('db1', { id: agent.id }), type: 'REREGISTER_AGENT' });
  assert.equal(clone.takeOne('AGENT_CONFLICT').action, 'WAIT');
  assert.equal(world.state.agents.get(agent.id)!.link, agent.link);
});

test('an agent with a volume gets its id back at its address', () => {
  const { world, agent } = withDatabase();
  agent.send({ type: 'UNREGISTER_AGENT', agentId: agent.id });
  assert.equal(world.agent('cpus:1', registration('db1')).id, agent.id);
});

test('under another name, it gets its id back only from an operator', () => {
  const { world, agent } = withDatabase();
  agent.close();
  const renamed = world.agentLink('10.0.0.6').send(registration('db2'));
  assert.deepEqual([renamed.types(), conflictsIn(world.state.claimants).length], [['AGENT_CONFLICT'], 1]);

  assert.equal(world.operator({ type: 'RESOLVE_AGENT', agentId: agent.id, keep: 'db2' }).status, 200);
  assert.equal(renamed.send(registration('db2')).takeOne('AGENT_REGISTERED').agentId, agent.id);
});

test('a conflict ends when its machine stops trying', () => {
  const { world, agent } = withDatabase();
  agent.close();
  world.agentLink('10.0.0.6').send(registration('db2'));
  world.advance(75_000);
  assert.equal(world.state.claimants.size, 0);
});

test('an agent that an older master has pruned can be marked gone while a job has a volume on it', () => {
  const world = new World({ awaitsRegistry: true });
  const agentId = asAgent('former-S1');
  const jobVolumes = [{ agentId, volume: { id: 'orders', role: 'db', sizeMb: 10 } }];
  world.feed({ type: 'RegistryRecovered', registry: { agents: [] }, jobVolumes });
  assert.equal(world.operator({ type: 'MARK_AGENT_GONE', agentId }).status, 200);
});
