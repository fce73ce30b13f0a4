/**
 * Agents whose change is being written to the registry while the next change arrives. The harness compares the agents
 * of the master and the registry after every event.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launched, reregisterAgent } from './agent-fixtures.js';
import { ABLE, World } from './harness.js';

const DRAINS = { capabilities: [...ABLE, 'AGENT_DRAINING'] };

test('[B39] an agent that unregisters while it is drained to be marked gone is removed, once', () => {
  const world = new World();
  const agent = world.agent('cpus:4;mem:4096', DRAINS);
  const framework = world.framework();
  launched(world, framework, agent, 't');
  world.operator({ type: 'DRAIN_AGENT', agentId: agent.id, markGone: true });
  agent.update(framework.id, agent.status('t', 'TASK_KILLED'));
  const [killed] = framework.statuses();
  framework.take();
  world.holdRegistry = true;
  agent.send({ type: 'UNREGISTER_AGENT', agentId: agent.id });
  framework.acknowledge(killed!);
  world.releaseRegistry();
  world.releaseRegistry();
  assert.deepEqual([world.state.agents.size, world.state.goneAgents.size, world.registry.gone.size], [0, 0, 0]);
  assert.equal(framework.take('FAILURE').length, 1);
});

test('[B39] an unreachable agent whose entry expires while it is marked gone is not found', () => {
  const world = new World({ registryMaxAgentCount: 0, registryGcIntervalMs: 1000, agentReregisterTimeoutMs: 10_000 });
  const agent = world.agent();
  const framework = world.framework();
  agent.close();
  world.advance(10_000);
  assert.deepEqual([...world.registry.unreachable.keys()], [agent.id]);
  framework.take();
  world.holdRegistry = true;
  world.advance(1000);
  assert.equal(world.answers.length, 0);
  world.feed({ type: 'OperatorCalled', request: 1, call: { type: 'MARK_AGENT_GONE', agentId: agent.id } });
  world.releaseRegistry();
  const body = `Agent '${agent.id}' is no longer in the registry`;
  assert.deepEqual(world.answers, [{ type: 'AnswerOperator', request: 1, status: 404, body }]);
  assert.deepEqual([world.state.unreachableAgents.size, world.state.goneAgents.size], [0, 0]);
  assert.deepEqual(framework.take('FAILURE'), [], 'the framework was notified when the agent became unreachable');
});

test('[B39] an agent that is marked gone while it reregisters is gone', () => {
  const world = new World();
  const before = world.agent();
  const framework = world.framework({ checkpoint: true });
  launched(world, framework, before, 't');
  before.close();
  world.advance(600_000);
  framework.take();
  world.holdRegistry = true;
  const agent = reregisterAgent(world, before);
  world.feed({ type: 'OperatorCalled', request: 1, call: { type: 'MARK_AGENT_GONE', agentId: agent.id } });
  world.feed({ type: 'OperatorCalled', request: 2, call: { type: 'MARK_AGENT_GONE', agentId: agent.id } });
  world.releaseRegistry();
  assert.deepEqual(
    world.answers.map(({ request, status }) => [request, status]),
    [
      [2, 503],
      [1, 200],
    ],
  );
  assert.deepEqual([...world.registry.gone.keys()], [agent.id]);
  assert.equal(agent.take('AGENT_REREGISTERED').length, 0);
  assert.equal(agent.closed, 'the agent is being removed');
  assert.equal(framework.take('FAILURE').length, 1);
  assert.equal(reregisterAgent(world, before).takeOne('SHUTDOWN_AGENT').message, 'Agent has been marked gone');
});
