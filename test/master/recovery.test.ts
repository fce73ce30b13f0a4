/** Recovery of a new leader: registry, reregistration of agents, and marking missing agents unreachable. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { snapshotRegistry } from '../../src/protocol/stored/registry-snapshot.js';
import type { AgentId } from '../../src/protocol/schema/schema.js';
import { printTaskList, printTasks, printUnreachable, printWhy } from '../../src/master/core/views/index.js';
import { viewMetrics } from '../../src/master/core/views/metrics.js';
import { reregisterAgent, running } from './agent-fixtures.js';
import { nextMaster, withAgents } from './failover-fixtures.js';
import { type AgentPeer, asAgent, START_MS, stateOf, task, World } from './harness.js';

const MINUTE = 60_000;
const RATE = { count: 1, perMs: 10 * MINUTE };

/** The agent with this number reregisters with another master. */
function back(world: World, id: AgentId, number: number): AgentPeer {
  return reregisterAgent(world, { id, link: number } as AgentPeer);
}

test('[B21] requests are rejected until the registry is recovered; then known agents reregister', () => {
  const { before, ids } = withAgents(2);
  const world = nextMaster(before, {}, true);
  const [metrics] = viewMetrics(world.state, START_MS);
  assert.equal(metrics!['master/elected'], 0);
  assert.equal(stateOf(world)['elected_time'], undefined);
  const early = back(world, ids[0]!, 1);
  assert.equal(early.closed, 'Master has not finished recovery');
  const framework = world.frameworkLink();
  framework.send({ type: 'SUBSCRIBE', frameworkInfo: { user: 'nobody', name: 'early' } });
  assert.deepEqual([framework.closed, framework.take()], ['Master has not finished recovery', []]);
  const answer = world.operator({ type: 'UPDATE_WEIGHTS', weights: [{ role: 'a', weight: 2 }] });
  assert.deepEqual([answer.status, answer.body], [503, 'Master has not finished recovery']);
  world.advance(5_000);
  world.recover();
  assert.equal(stateOf(world)['elected_time'], (START_MS + 5_000) / 1000);
  const agent = back(world, ids[0]!, 1);
  assert.equal(agent.takeOne('AGENT_REREGISTERED').agentId, ids[0]);
  assert.deepEqual([...world.state.recoveredAgents.keys()], [ids[1]]);
  world.recover();
  assert.equal(world.state.agents.size, 1, 'a second registry changes nothing');
});

test('[B21] configured weights are stored in a registry without weights, and overridden by stored ones', () => {
  const { before } = withAgents(0);
  const weights = [{ role: 'a', weight: 3 }];
  const first = nextMaster(before, { weights });
  assert.deepEqual([...first.registry.weights], [['a', 3]]);
  first.operator({ type: 'UPDATE_WEIGHTS', weights: [{ role: 'a', weight: 7 }] });
  const second = nextMaster(first, { weights });
  assert.equal(second.state.allocator.role('a').weight, 7);
  assert.deepEqual([...second.registry.weights], [['a', 7]]);
});

test('weights and quotas that the allocator rejects are left out, with a warning', () => {
  const { before } = withAgents(1);
  before.operator({ type: 'UPDATE_WEIGHTS', weights: [{ role: 'a', weight: 7 }] });
  before.registry.weights.set('b', 1e13);
  before.registry.quotas.set('c', { role: 'c', limits: { '': 1 } });
  const world = nextMaster(before);
  assert.deepEqual([...world.state.weights, ...world.state.quotas], [['a', 7]]);
  assert.equal(world.state.allocator.role('a').weight, 7);
  const warnings = world.logs.filter(({ text }) => text === 'ignoring an invalid entry of the registry');
  assert.equal(warnings.length, 2);
});

test('until agents reregister, lists of tasks and explanations say that tasks are missing', () => {
  const { before, ids } = withAgents(2);
  const world = nextMaster(before);
  const spark = world.framework({ name: 'spark' });
  spark.send({ type: 'SUPPRESS', roles: [] });
  const read = (chunks: Iterable<string>): Record<string, unknown> =>
    JSON.parse([...chunks].join('')) as Record<string, unknown>;
  const seen = (): unknown[] => {
    const query = { framework: spark.id, task: null, role: null };
    const why = read(printWhy(query, { state: world.state, nowMs: world.nowMs, visibility: null }));
    const lists = [printTasks(world.state), printTaskList(world.state, 'active', { limit: 9 })];
    const reasons = (why['reasons'] as readonly { readonly reason: string }[]).map(({ reason }) => reason);
    return [...lists.map((list) => read(list)['awaited_agents']), reasons.join()];
  };
  assert.deepEqual(seen(), [2, 2, 'suppressed,awaited']);
  back(world, ids[0]!, 1);
  assert.deepEqual(seen(), [1, 1, 'suppressed,awaited']);
  back(world, ids[1]!, 2);
  assert.deepEqual(seen(), [undefined, undefined, 'suppressed']);
});

test('the master exits if the registry requires an unknown capability', () => {
  const { before } = withAgents(1);
  before.registry.minimumCapabilities.add('TELEPORTATION');
  const world = nextMaster(before);
  const reason = 'Master is missing the following minimum capabilities: TELEPORTATION';
  assert.deepEqual(world.exits, [{ type: 'Exit', reason, code: 1 }]);
  assert.equal(world.state.electedMs, null);
  assert.equal(back(world, asAgent('x'), 1).types().length, 0, 'it ignores all events');
});

test('[A17] with a quota in the registry, offers wait until enough agents reregister, or a timeout', () => {
  const { before, ids } = withAgents(5);
  const guarantees = { cpus: 1 };
  before.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'a', guarantees }], force: true });
  const settle = (world: World): number => {
    world.advance(2_000);
    return world.state.offers.size;
  };
  const world = nextMaster(before);
  world.framework();
  for (let i = 0; i < 3; i++) back(world, ids[i]!, i + 1);
  assert.equal(settle(world), 0, '3 of 5 agents');
  const context = { state: world.state, nowMs: world.nowMs, visibility: null };
  const explanation = [...printWhy({ framework: 'test', task: null, role: null }, context)].join('');
  assert.match(explanation, /offers are paused after the failover: 2 agents have not reregistered yet/);
  back(world, ids[3]!, 4);
  assert.equal(settle(world), 4, '4 of 5 agents are 80 %');
  const slow = nextMaster(before);
  slow.framework();
  back(slow, ids[0]!, 1);
  slow.advance(9 * MINUTE);
  assert.equal(slow.state.offers.size, 0);
  slow.advance(2 * MINUTE);
  assert.equal(slow.state.offers.size, 1, 'after ten minutes with the registered agents');
  const free = nextMaster(withAgents(5).before);
  free.framework();
  back(free, ids[0]!, 1);
  assert.equal(settle(free), 1, 'without a quota offers are not held back');
});

test('[B23] missing agents are marked unreachable, in the registry first', () => {
  const { before, ids } = withAgents(3);
  const world = nextMaster(before);
  const framework = world.framework();
  world.advance(9 * MINUTE);
  back(world, ids[1]!, 2);
  assert.equal(world.state.unreachableAgents.size, 0);
  world.holdRegistry = true;
  world.advance(2 * MINUTE);
  assert.equal(world.state.unreachableAgents.size, 0, 'not before the registry is updated');
  world.holdRegistry = false;
  world.releaseRegistry();
  assert.deepEqual([...world.state.unreachableAgents.keys()], [ids[0], ids[2]]);
  assert.deepEqual([...world.registry.unreachable.keys()], [ids[0], ids[2]]);
  const named = JSON.parse(`[${[...printUnreachable(world.state)].join('')}]`) as Record<string, unknown>[];
  assert.deepEqual(
    named.map(({ id, hostname }) => [id, hostname]),
    [
      [ids[0], 'host1'],
      [ids[2], 'host3'],
    ],
  );
  assert.deepEqual([...world.registry.agents.keys()], [ids[1]]);
  assert.deepEqual(
    framework.take('FAILURE').map(({ agentId }) => agentId),
    [ids[0], ids[2]],
  );
  const { plain } = world.state.counters;
  assert.deepEqual([plain.recovery_slave_removals, plain.slave_unreachable_completed], [2, 2]);
});

test('[B24] the master exits if too many agents are missing after a failover', () => {
  const { before, ids } = withAgents(4);
  const world = nextMaster(before, { recoveryAgentRemovalLimit: 0.5 });
  back(world, ids[0]!, 1);
  world.advance(11 * MINUTE);
  const [exit] = world.exits;
  assert.match(exit?.reason ?? '', /^Post-recovery agent removal limit exceeded! After 600secs there were 3 \(75%\)/);
  assert.match(exit?.reason ?? '', /configured removal limit is 50%/);
  assert.equal(world.registry.unreachable.size, 0, 'none is marked unreachable');
  const other = nextMaster(before, { recoveryAgentRemovalLimit: 0.5 });
  back(other, ids[0]!, 1);
  back(other, ids[1]!, 2);
  other.advance(11 * MINUTE);
  assert.deepEqual(other.exits, []);
  assert.equal(other.registry.unreachable.size, 2);
  assert.throws(() => new World({ recoveryAgentRemovalLimit: 1.5 }), /recoveryAgentRemovalLimit/);
});

test('[B34] missing agents are marked unreachable at the rate limit; reregistered ones do not count', () => {
  const { before, ids } = withAgents(4);
  const world = nextMaster(before, { agentRemovalRate: RATE });
  const { plain } = world.state.counters;
  world.advance(11 * MINUTE);
  assert.deepEqual([...world.registry.unreachable.keys()], [ids[0]]);
  back(world, ids[1]!, 2).takeOne('AGENT_REREGISTERED');
  assert.equal(plain.slave_unreachable_canceled, 1);
  world.advance(10 * MINUTE);
  assert.deepEqual([...world.registry.unreachable.keys()], [ids[0], ids[2]]);
  world.advance(10 * MINUTE);
  assert.deepEqual([...world.registry.unreachable.keys()], [ids[0], ids[2], ids[3]]);
  assert.deepEqual([plain.slave_unreachable_scheduled, plain.slave_unreachable_completed], [4, 3]);
});

test('[B34] agents that miss pings wait for the rate limit too, and a response cancels their removal', () => {
  const world = new World({ agentRemovalRate: RATE });
  const agents = [world.agent(), world.agent(), world.agent()];
  for (const agent of agents) agent.answersPings = false;
  world.advance(2 * MINUTE);
  assert.deepEqual([...world.registry.unreachable.keys()], [agents[0]!.id]);
  agents[1]!.answersPings = true;
  agents[1]!.send({ type: 'PONG' });
  world.advance(20 * MINUTE);
  assert.deepEqual([...world.registry.unreachable.keys()], [agents[0]!.id, agents[2]!.id]);
  assert.equal(world.state.counters.plain.slave_unreachable_canceled, 1);
});

test('[B25] garbage collection removes unreachable and gone agents by age and number', () => {
  const { before, ids } = withAgents(4);
  const age = { registryMaxAgentAgeMs: 60 * MINUTE, registryGcIntervalMs: 15 * MINUTE };
  const world = nextMaster(before, { ...age, registryMaxAgentCount: 2 });
  world.operator({ type: 'MARK_AGENT_GONE', agentId: ids[3]! });
  world.advance(11 * MINUTE);
  assert.equal(world.registry.unreachable.size, 3);
  world.advance(5 * MINUTE);
  assert.deepEqual([...world.registry.unreachable.keys()], [ids[1], ids[2]], 'two are kept');
  assert.deepEqual([...world.state.unreachableAgents.keys()], [ids[1], ids[2]]);
  const later = nextMaster(world, age);
  later.advance(50 * MINUTE);
  assert.equal(later.registry.unreachable.size, 2);
  later.advance(45 * MINUTE);
  assert.deepEqual([later.registry.unreachable.size, later.registry.gone.size], [0, 0]);
  assert.deepEqual([later.state.unreachableAgents.size, later.state.goneAgents.size], [0, 0]);
  assert.ok(!later.timers.has('registry-gc'), 'no entries are left to collect');
});

test('[B40][B39][C51] agents stay deactivated and drained after a failover', () => {
  const { before: first, ids } = withAgents(3);
  const before = nextMaster(first);
  before.operator({ type: 'DEACTIVATE_AGENT', agentId: ids[0]! });
  before.operator({ type: 'DRAIN_AGENT', agentId: ids[1]!, maxGracePeriodMs: 2_000, markGone: true });
  assert.deepEqual([...before.registry.minimumCapabilities], ['AGENT_DRAINING']);
  const world = nextMaster(before);
  const framework = world.framework();
  back(world, ids[0]!, 1);
  const able = { capabilities: ['MULTI_ROLE', 'AGENT_DRAINING'] };
  const frameworks = [world.state.frameworks.get(framework.id)!.info];
  const doomed = { id: ids[1]!, link: 2 } as AgentPeer;
  const drained = reregisterAgent(world, doomed, { ...able, tasks: [running(framework, doomed, 't')], frameworks });
  assert.deepEqual(drained.takeOne('DRAIN').config, { maxGracePeriodMs: 2_000, markGone: true });
  assert.deepEqual(drained.take('KILL_TASK'), [], 'the agent kills the tasks');
  back(world, ids[2]!, 3);
  world.advance(2_000);
  assert.deepEqual(
    framework.offers().map(({ agentId }) => agentId),
    [ids[2]],
  );
  drained.update(framework.id, drained.status('t', 'TASK_KILLED'));
  const [status] = framework.statuses();
  assert.equal(status?.reason, 'REASON_AGENT_DRAINING');
  framework.acknowledge(status);
  assert.deepEqual([...world.registry.gone.keys()], [ids[1]]);
  assert.equal(drained.take('SHUTDOWN_AGENT').length, 1);
});

test('[B43] several agents share a machine, whose maintenance survives a failover', () => {
  const { before, ids } = withAgents(2);
  for (const id of ids) before.registry.agents.set(id, { ...before.registry.agents.get(id)!, hostname: 'shared' });
  const id = { hostname: 'SHARED' };
  const windows = [{ machineIds: [id], unavailability: { startMs: START_MS } }];
  before.operator({ type: 'UPDATE_MAINTENANCE_SCHEDULE', schedule: { windows } });
  const world = nextMaster(before);
  const agents = ids.map((agentId, at) => {
    const info = world.state.recoveredAgents.get(agentId)!;
    const peer = world.agentLink();
    return peer.send({ type: 'REREGISTER_AGENT', agentInfo: { ...info, port: 5051 + at }, version: '1.11.0' });
  });
  for (const agentId of ids) assert.equal(world.state.agents.get(agentId)!.unavailability?.startMs, START_MS);
  assert.equal(world.operator({ type: 'START_MAINTENANCE', machines: [id] }).status, 200);
  for (const agent of agents) assert.equal(agent.take('SHUTDOWN_AGENT').length, 1);
  assert.equal(world.registry.agents.size, 0);
  const next = nextMaster(world);
  const down = back(next, ids[0]!, 1);
  assert.deepEqual(down.take('SHUTDOWN_AGENT'), [], 'another machine');
  const late = next.agentLink();
  const agentInfo = { id: ids[1]!, hostname: 'shared', port: 5051 };
  late.send({ type: 'REREGISTER_AGENT', agentInfo, version: '1.11.0' });
  assert.equal(late.takeOne('SHUTDOWN_AGENT').message, 'Machine is `DOWN`');
});

test('[B45] an agent with the maximum number of executors is not offered', () => {
  const world = new World({ maxExecutorsPerAgent: 1 });
  const framework = world.framework();
  const agent = world.agent();
  world.settle();
  const [offer] = framework.offers();
  const executor = { executorId: 'e' as never, command: { value: 'run' } };
  const taskInfos = [task('t', offer!, 'cpus:1;mem:64', { executor })];
  framework.accept([offer!], [{ type: 'LAUNCH', launch: { taskInfos } }], 0);
  world.advance(10_000);
  assert.deepEqual(framework.offers(), []);
  agent.send({
    type: 'EXITED_EXECUTOR',
    agentId: agent.id,
    frameworkId: framework.id,
    executorId: 'e' as never,
    status: 0,
  });
  agent.update(framework.id, agent.status('t', 'TASK_LOST'));
  world.advance(10_000);
  assert.equal(framework.offers().length, 1);
});

test('a registry is restored from its snapshot', () => {
  const { before, ids } = withAgents(2);
  before.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'a', limits: { cpus: 1 } }], force: true });
  before.operator({ type: 'DEACTIVATE_AGENT', agentId: ids[0]! });
  const world = nextMaster(before);
  assert.deepEqual(snapshotRegistry(world.registry), snapshotRegistry(before.registry));
  assert.deepEqual([...world.registry.minimumCapabilities].sort(), ['AGENT_DRAINING', 'QUOTA_V2']);
  before.operator({ type: 'REACTIVATE_AGENT', agentId: ids[0]! });
  before.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'a' }] });
  assert.deepEqual([...before.registry.minimumCapabilities], []);
});
