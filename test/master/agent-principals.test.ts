/** The id of an agent belongs to the principal that registered it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentId } from '../../src/protocol/schema/schema.js';
import { type AgentPeer, resources, World } from './harness.js';

const INFO = { hostname: 'host', port: 5051, resources: resources('cpus:4;mem:4096') };

function peerAs(world: World, principal: string | null): AgentPeer {
  const peer = world.agentLink();
  if (principal !== null) world.feed({ type: 'LinkAuthenticated', link: peer.link, principal });
  return peer;
}

function register(world: World, principal: string | null): { peer: AgentPeer; id: AgentId } {
  const peer = peerAs(world, principal);
  peer.send({ type: 'REGISTER_AGENT', agentInfo: INFO, version: '1.11.0' });
  return { peer, id: peer.takeOne('AGENT_REGISTERED').agentId };
}

/** Why the master rejects an agent with this id; null if it accepts it. */
function reregister(world: World, id: AgentId, principal: string | null): string | null {
  const peer = peerAs(world, principal);
  peer.send({ type: 'REREGISTER_AGENT', agentInfo: { ...INFO, id }, version: '1.11.0' });
  assert.equal(peer.take('SHUTDOWN_AGENT').length, 0);
  return peer.take('AGENT_REREGISTERED').length === 1 ? null : peer.closed;
}

const STOLEN = /^--bind-agent-ids: agent .*-S0 belongs to "m2", and this client is "m3"$/;

test('[B87] another principal cannot take over an agent, by its id or by its address', () => {
  const world = new World();
  const { id, peer } = register(world, 'm2');
  assert.match(reregister(world, id, 'm3')!, STOLEN);
  assert.match(reregister(world, id, null)!, /this client is not authenticated/);
  const thief = peerAs(world, 'm3');
  thief.send({ type: 'REGISTER_AGENT', agentInfo: INFO, version: '1.11.0' });
  assert.match(thief.closed!, STOLEN);
  assert.equal(peer.closed, null);
  assert.equal(reregister(world, id, 'm2'), null);
});

test('[B87] the next master knows the principals, also those of unreachable agents', () => {
  const world = new World();
  const { id } = register(world, 'm2');
  const next = new World({ awaitsRegistry: true });
  Object.assign(next.registry, world.registry);
  next.recover();
  assert.match(reregister(next, id, 'm3')!, STOLEN);
  next.advance(700_000);
  assert.ok(next.state.unreachableAgents.has(id));
  assert.match(reregister(next, id, 'm3')!, STOLEN);
  assert.equal(reregister(next, id, 'm2'), null);
});

test('[B87] an agent is bound when it first has a principal', () => {
  const world = new World();
  const { id } = register(world, null);
  assert.equal(world.registry.principals.size, 0);
  assert.equal(reregister(world, id, 'm2'), null);
  assert.deepEqual([...world.registry.principals], [[id, 'm2']]);
  assert.match(reregister(world, id, 'm3')!, STOLEN);
});

test('[B87] without --bind-agent-ids agents can change their principal', () => {
  const world = new World({ bindAgentIds: false });
  const { id } = register(world, 'agents');
  assert.equal(reregister(world, id, 'm2'), null);
  assert.deepEqual([...world.registry.principals], [[id, 'm2']]);
});
