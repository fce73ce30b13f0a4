/** Agents: registration, pings, disconnects, removal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewAgent } from '../../src/master/core/views/agents.js';
import { pidOf } from '../../src/master/core/views/describe.js';
import type { AgentInfo } from '../../src/protocol/messages/framework.js';
import { reregisterAgent, info, launched, running, TOTAL } from './agent-fixtures.js';
import { ABLE, type AgentPeer, asAgent, resources, World } from './harness.js';

test('[B28][B5] an agent is written to the registry before it is admitted and offered', () => {
  const world = new World();
  world.holdRegistry = true;
  const framework = world.framework();
  const peer = world.agentLink();
  peer.answersPings = false;
  peer.send({ type: 'REGISTER_AGENT', agentInfo: info(peer), version: '1.11.0', capabilities: ABLE });
  peer.send({ type: 'REGISTER_AGENT', agentInfo: info(peer), version: '1.11.0', capabilities: ABLE });
  world.advance(2_000);
  assert.deepEqual(peer.take(), []);
  assert.deepEqual(framework.offers(), []);
  world.releaseRegistry();
  assert.deepEqual([...world.registry.agents.keys()], ['master-S0'], 'the second call was ignored');
  const [registered, ping] = peer.take();
  const expected = { type: 'AGENT_REGISTERED', agentId: 'master-S0', masterId: 'master', totalPingTimeoutSeconds: 75 };
  assert.deepEqual(registered, { ...expected, messages: { last: 0, kept: [] } });
  assert.deepEqual(ping, { type: 'PING', connected: true });
  world.settle();
  assert.equal(framework.offers()[0]?.agentId, 'master-S0');
  assert.equal(world.state.counters.plain.slave_registrations, 1);
});

test('[B28] an agent is rejected when the cluster would have too many resource names or too large amounts', () => {
  const world = new World();
  const own = (name: string, count: number): AgentInfo['resources'] => {
    return resources(Array.from({ length: count }, (_, i) => `${name}${i}:1`).join(';'));
  };
  const register = (list: AgentInfo['resources']): AgentPeer => {
    const peer = world.agentLink();
    const agentInfo = info(peer, list === undefined ? {} : { resources: list });
    return peer.send({ type: 'REGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ABLE });
  };
  world.holdRegistry = true;
  const [first, second] = [register(own('a', 200)), register(own('b', 200))];
  world.releaseRegistry();
  first.id = first.takeOne('AGENT_REGISTERED').agentId;
  assert.match(second.closed ?? '', /at most 256 kinds of resources/, 'both were in time');
  world.holdRegistry = false;
  const third = register(own('c', 200));
  assert.match(third.closed ?? '', /^total: a cluster can have at most 256 kinds of resources/);
  const most = resources('mem:9000000000000');
  assert.equal(register(most).take('AGENT_REGISTERED').length, 1);
  assert.match(register(most).closed ?? '', /^total: mem: the total of the cluster would exceed/);
  assert.equal(world.registry.agents.size, 2, 'only the admitted agents are in the registry');
  const total = first.send({ type: 'UPDATE_AGENT', agentId: first.id, totalResources: own('d', 300)! });
  assert.equal(total.closed, null);
  assert.equal(world.state.agents.get(first.id)!.total.get('a0'), 1000, 'the update is ignored');
});

test('[B28] an agent id that is already in the registry is not admitted', () => {
  const world = new World();
  world.comparesRegistry = false;
  const agentInfo = { id: asAgent('master-S0'), hostname: 'other' };
  world.registry.agents.set(agentInfo.id, agentInfo);
  const peer = world.agentLink();
  peer.send({ type: 'REGISTER_AGENT', agentInfo: info(peer), version: '1.11.0' });
  assert.deepEqual(peer.take(), []);
  assert.equal(world.state.agents.size, 0);
  peer.send({ type: 'REGISTER_AGENT', agentInfo: info(peer), version: '1.11.0' });
  assert.equal(peer.takeOne('AGENT_REGISTERED').agentId, 'master-S1');
});

test('[B28][B30] invalid resources, old versions and unexpected domains are rejected with a reason', () => {
  const world = new World();
  const domain = { faultDomain: { region: { name: 'r' }, zone: { name: 'z' } } };
  const refusals: [Partial<AgentInfo>, string, RegExp][] = [
    [{ resources: [{ name: 'cpus', type: 'SCALAR', scalar: -1 }] }, '1.11.0', /Invalid scalar resource/],
    [{}, '0.28.2', /agent version is 0.28.2, minimum supported agent version is 1.0.0/],
    [{}, 'newest', /failed to parse version 'newest'/],
    [{ domain }, '1.11.0', /the master has no configured domain/],
  ];
  for (const [more, version, reason] of refusals) {
    const peer = world.agentLink();
    peer.send({ type: 'REGISTER_AGENT', agentInfo: info(peer, more), version });
    assert.match(peer.closed ?? '', reason);
  }
  assert.equal(world.state.agents.size, 0);
  assert.equal(world.registry.agents.size, 0);
  const strict = new World({ requireAgentDomain: true });
  const peer = strict.agentLink();
  peer.send({ type: 'REGISTER_AGENT', agentInfo: info(peer), version: '1.11.0' });
  assert.match(peer.closed ?? '', /require agent domains/);
});

test('[B28] a registration repeated on its connection gets the same response', () => {
  const world = new World();
  const agent = world.agent();
  agent.send({ type: 'REGISTER_AGENT', agentInfo: info(agent), version: '1.11.0' });
  assert.equal(agent.takeOne('AGENT_REGISTERED').agentId, agent.id);
  assert.equal(world.state.agents.size, 1);
});

test('[B28] a new agent process at a known address replaces the agent, whose tasks are lost', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  const fresh = world.agentLink();
  const agentInfo = { hostname: `host${agent.link}`, port: 5051, resources: resources(TOTAL) };
  fresh.send({ type: 'REGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ABLE });
  assert.equal(fresh.takeOne('AGENT_REGISTERED').agentId, 'master-S1');
  assert.equal(agent.closed, 'a new agent registered at the same address');
  const [lost] = framework.statuses();
  assert.equal(lost?.state, 'TASK_LOST');
  assert.match(lost.message ?? '', /removed: a new agent registered at the same address$/);
  assert.equal(world.state.counters.plain['slave_removals/reason_registered'], 1);
  assert.deepEqual([...world.state.agents.keys()], ['master-S1']);
});

test('[B28] two machines with the same hostname are two agents', () => {
  const world = new World();
  const agent = world.agent();
  const other = world.agentLink('10.0.0.99');
  const agentInfo = { hostname: `host${agent.link}`, port: 5051, resources: resources(TOTAL) };
  other.send({ type: 'REGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ABLE });
  assert.equal(other.takeOne('AGENT_REGISTERED').agentId, 'master-S1');
  assert.equal(agent.closed, null);
  assert.equal(world.state.agents.size, 2);
});

test('[B28] an agent that loses its connection while it is admitted is disconnected', () => {
  const world = new World();
  world.holdRegistry = true;
  const peer = world.agentLink();
  peer.send({ type: 'REGISTER_AGENT', agentInfo: info(peer), version: '1.11.0' });
  peer.close();
  world.holdRegistry = false;
  world.releaseRegistry();
  const agent = world.state.agents.get(asAgent('master-S0'))!;
  assert.equal(agent.link, null);
  assert.equal(agent.active, false);
  const again = world.agentLink();
  again.send({ type: 'REGISTER_AGENT', agentInfo: { hostname: `host${peer.link}`, port: 5051 }, version: '1.11.0' });
  assert.equal(again.takeOne('AGENT_REGISTERED').agentId, 'master-S1');
  assert.deepEqual([...world.state.agents.keys()], ['master-S1']);
});

test('[B31] an agent that misses five consecutive pings is unreachable', () => {
  const world = new World();
  const framework = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }] });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  agent.answersPings = false;
  world.advance(60_000);
  agent.send({ type: 'PONG' });
  world.advance(70_000);
  assert.equal(world.state.agents.size, 1, 'a response resets the count');
  world.advance(20_000);
  assert.equal(world.state.agents.size, 0);
  const [status] = framework.statuses();
  assert.equal(status?.state, 'TASK_UNREACHABLE');
  assert.equal(status.message, 'health check timed out');
  assert.equal(agent.closed, 'agent is unreachable');
  const { plain } = world.state.counters;
  assert.equal(plain.slave_unreachable_completed, 1);
  assert.equal(plain['slave_removals/reason_unhealthy'], 1);
  assert.equal(
    [...world.timers.keys()].some((timer) => timer.startsWith('ping/')),
    false,
  );
});

test('[B32] the ping timeout and the number of pings are limited', () => {
  const world = (config: object): World => new World(config);
  for (const config of [{ agentPingTimeoutMs: 999 }, { agentPingTimeoutMs: 901_000 }, { maxAgentPingTimeouts: 0 }]) {
    assert.throws(() => world(config), { code: 'INVALID_ARGUMENT' });
  }
  const quick = world({ agentPingTimeoutMs: 1_000, maxAgentPingTimeouts: 1 });
  const agent = quick.agent();
  quick.advance(10_000);
  assert.equal(quick.state.agents.size, 1);
  agent.answersPings = false;
  quick.advance(2_000);
  assert.equal(quick.state.agents.size, 0);
});

test('[B33] a client that did not register as an agent gets a PING with connected false', () => {
  const world = new World();
  const peer = world.agentLink();
  peer.send({ type: 'PONG' });
  assert.deepEqual(peer.take(), [{ type: 'PING', connected: false }]);
  assert.equal(peer.closed, null);
});

test('[B35] a disconnect rescinds offers and keeps only tasks of frameworks with checkpointing', () => {
  const world = new World();
  const keeping = world.framework({ checkpoint: true, capabilities: [{ type: 'PARTITION_AWARE' }] });
  const agent = world.agent();
  launched(world, keeping, agent, 'kept');
  const losing = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }] });
  keeping.send({ type: 'SUPPRESS' });
  launched(world, losing, agent, 'lost');
  world.advance(10_000);
  const offers = losing.offers();
  assert.equal(offers.length, 1);
  agent.close();
  assert.equal(losing.takeOne('RESCIND').offerId, offers[0]!.id);
  world.advance(5_000);
  const [status] = losing.statuses();
  assert.equal(status?.state, 'TASK_LOST');
  assert.equal(status.reason, 'REASON_AGENT_DISCONNECTED');
  assert.equal(status.message, `Agent host${agent.link} disconnected`);
  assert.deepEqual(keeping.statuses(), []);
  assert.deepEqual(keeping.take('FAILURE'), []);
  assert.deepEqual(
    [...world.state.agents.get(agent.id)!.tasks].map((one) => one.id),
    ['kept'],
  );
  world.advance(5_000);
  assert.deepEqual(losing.offers(), []);
});

test('[B35] a terminated task keeps its state when its agent disconnects', () => {
  const world = new World();
  const framework = world.framework();
  const agent = world.agent();
  launched(world, framework, agent, 't');
  agent.update(framework.id, agent.status('t', 'TASK_FINISHED'));
  assert.equal(framework.statuses()[0]?.state, 'TASK_FINISHED');
  agent.close();
  assert.deepEqual(framework.statuses(), []);
  assert.equal(world.state.frameworks.get(framework.id)!.tasks.size, 1);
});

test('[B35][B36] a disconnected agent is unreachable after the reregistration timeout', () => {
  const world = new World({ agentReregisterTimeoutMs: 40_000 });
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  agent.close();
  world.advance(39_000);
  assert.equal(world.state.agents.size, 1);
  world.advance(2_000);
  assert.equal(world.state.agents.size, 0);
  const [status] = framework.statuses();
  assert.equal(status?.state, 'TASK_LOST', 'without PARTITION_AWARE');
  assert.equal(status.message, 'agent did not reregister within 40secs after disconnecting');
});

test('[B37] an agent that unregisters is removed immediately, and frameworks are notified', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  const bystander = world.framework();
  agent.send({ type: 'UNREGISTER_AGENT', agentId: asAgent('another') });
  assert.equal(world.state.agents.size, 1);
  agent.send({ type: 'UNREGISTER_AGENT', agentId: agent.id });
  assert.equal(world.state.agents.size, 0);
  assert.equal(world.registry.agents.size, 0);
  const [status] = framework.statuses();
  assert.equal(status?.state, 'TASK_LOST');
  assert.equal(status.message, `Agent host${agent.link} removed: the agent unregistered`);
  const failure = { type: 'FAILURE', agentId: agent.id };
  for (const peer of [framework, bystander]) assert.deepEqual(peer.takeOne('FAILURE'), failure);
  assert.equal(world.state.counters.plain['slave_removals/reason_unregistered'], 1);
});

test('[B39] an agent that disconnects while draining is not drained before its tasks have terminated', () => {
  for (const markGone of [false, true]) {
    const world = new World();
    const able = { capabilities: [...ABLE, 'AGENT_DRAINING'] };
    const before = world.agent('cpus:4;mem:4096', able);
    const framework = world.framework();
    launched(world, framework, before, 't');
    world.operator({ type: 'DRAIN_AGENT', agentId: before.id, maxGracePeriodMs: 600_000, markGone });
    const states = () => [world.state.draining.get(before.id)?.info.state, world.registry.gone.size];
    before.close();
    world.advance(5_000);
    assert.equal(world.state.agents.get(before.id)?.tasks.size, 0, 'its framework has no checkpointing');
    assert.deepEqual(states(), ['DRAINING', 0]);
    const frameworks = [world.state.frameworks.get(framework.id)!.info];
    const agent = reregisterAgent(world, before, { ...able, frameworks, tasks: [running(framework, before, 't')] });
    assert.equal(agent.take('DRAIN').length, 1);
    assert.deepEqual(states(), ['DRAINING', 0]);
    framework.take();
    agent.update(framework.id, agent.status('t', 'TASK_KILLED'));
    assert.deepEqual(framework.statuses(), [], 'it has got TASK_LOST');
    assert.deepEqual(states(), markGone ? [undefined, 1] : ['DRAINED', 0]);
  }
});

test('[B39] an agent without tasks is drained immediately, or when it reregisters', () => {
  const world = new World();
  const [one, other] = [world.agent(), world.agent()];
  other.close();
  for (const { id } of [one, other]) world.operator({ type: 'DRAIN_AGENT', agentId: id });
  const stateOfAgent = ({ id }: AgentPeer) => world.state.draining.get(id)?.info.state;
  assert.deepEqual([stateOfAgent(one), stateOfAgent(other)], ['DRAINED', 'DRAINING']);
  reregisterAgent(world, other);
  assert.equal(stateOfAgent(other), 'DRAINED');
});

test('the drain of an agent ends with its removal', () => {
  const world = new World();
  const agent = world.agent();
  world.holdRegistry = true;
  world.feed({ type: 'OperatorCalled', request: 7, call: { type: 'DRAIN_AGENT', agentId: agent.id } });
  agent.send({ type: 'UNREGISTER_AGENT', agentId: agent.id });
  world.feed({ type: 'OperatorCalled', request: 8, call: { type: 'DEACTIVATE_AGENT', agentId: agent.id } });
  world.releaseRegistry();
  assert.deepEqual(
    world.answers.map(({ request, status }) => [request, status]),
    [
      [7, 200],
      [8, 409],
    ],
  );
  const { agents, deactivatedAgents, draining } = world.state;
  assert.deepEqual([agents.size, deactivatedAgents.size, draining.size], [0, 0, 0]);
  assert.deepEqual([world.registry.deactivated.size, world.registry.draining.size], [0, 0]);
});

test('[B36] a task that terminated before its agent was lost keeps its terminal state', () => {
  const world = new World();
  const framework = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }], checkpoint: true });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  agent.update(framework.id, agent.status('t', 'TASK_FAILED'));
  agent.answersPings = false;
  world.advance(100_000);
  assert.deepEqual(
    framework.statuses().map((status) => status.state),
    ['TASK_FAILED', 'TASK_FAILED'],
  );
  const record = world.state.frameworks.get(framework.id)!;
  assert.equal(record.unreachableTasks.size, 0);
  assert.equal(record.completedTasks.size, 1);
});

test('a changed total takes effect, and earlier offers are rescinded', () => {
  const world = new World();
  const framework = world.framework({ capabilities: [{ type: 'REVOCABLE_RESOURCES' }] });
  const agent = world.agent();
  world.settle();
  const [offer] = framework.offers();
  const oversubscribedResources = resources('cpus:2').map((resource) => ({ ...resource, revocable: true }));
  const totals = { totalResources: resources('cpus:8;mem:64'), oversubscribedResources };
  agent.send({ type: 'UPDATE_AGENT', agentId: agent.id, ...totals });
  assert.equal(framework.takeOne('RESCIND').offerId, offer?.id);
  world.advance(1_000);
  const [next] = framework.offers();
  const amounts = next?.resources.map(({ name, scalar, revocable }) => [name, scalar, revocable === true]);
  assert.deepEqual(amounts, [
    ['cpus', 8, false],
    ['cpus', 2, true],
    ['mem', 64, false],
  ]);
  agent.send({ type: 'UPDATE_AGENT', agentId: agent.id, ...totals });
  assert.deepEqual(framework.take('RESCIND'), [], 'no change');
});

test('devices that are lost when an agent registers are not offered, unless they are reserved', () => {
  const world = new World();
  const gpus = ({ id }: AgentPeer): number => world.state.agents.get(id)!.total.get('gpus');
  const lost = { workingResources: resources('cpus:4;mem:4096') };
  const agent = world.agent('cpus:4;mem:4096;gpus:2', lost);
  assert.equal(gpus(agent), 0);
  const { info: agentInfo } = world.state.agents.get(agent.id)!;
  reregisterAgent(world, agent, { agentInfo });
  assert.ok(gpus(agent) > 0);
  reregisterAgent(world, agent, { agentInfo, ...lost });
  assert.equal(gpus(agent), 0);
  const reservations = [{ type: 'DYNAMIC' as const, role: 'ads' }];
  const checkpointedResources = resources('gpus:1').map((resource) => ({ ...resource, reservations }));
  assert.ok(gpus(world.agent('cpus:4;mem:4096;gpus:2', { ...lost, checkpointedResources })) > 0);
});

test('the devices of a disconnected agent are not shown as free', () => {
  const world = new World();
  const agent = world.agent();
  const devices = [{ resource: 'gpus', id: 'GPU-0', model: 'T4', isLost: false }];
  agent.send({ type: 'UPDATE_AGENT', agentId: agent.id, devices });
  const shown = (): unknown => viewAgent(world.state, world.state.agents.get(agent.id)!).devices?.[0]?.state;
  assert.equal(shown(), 'free');
  agent.close();
  assert.equal(shown(), 'unknown');
});

test('the address that an agent advertises counts, not that of its connection; IPv6 has brackets', () => {
  const world = new World();
  const far = world.agent('cpus:1;mem:64', { advertisedIp: '2001:db8::7' });
  const near = world.agent('cpus:1;mem:64');
  const pids = [far, near].map(({ id }) => pidOf(world.state.agents.get(id)!));
  assert.deepEqual(pids, ['slave(1)@[2001:db8::7]:5051', 'slave(1)@10.0.0.5:5051']);
  const framework = world.framework();
  world.advance(1_000);
  const offer = framework.offers().find(({ agentId }) => agentId === far.id);
  assert.equal(offer?.url?.address.ip, '2001:db8::7');
});
