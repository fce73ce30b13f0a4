/** A simulated agent alone: retries without acknowledgements. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentCall, AgentEvent } from '../../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, TaskId } from '../../../src/protocol/schema/schema.js';
import {
  agentReceives,
  createSimulatedAgent,
  onTaskTimer,
  registration,
  retryUpdates,
  UPDATE_RETRY_MS,
} from '../../../src/sim/workloads/model/simulated-agent.js';
import { resources, task as taskOn, World } from '../../master/harness.js';

const MASTER = { masterId: 'M', totalPingTimeoutSeconds: 75 };

test('an unacknowledged update is retried with exponential backoff', () => {
  const agent = createSimulatedAgent({ ordinal: 1, resources: [] });
  const sent: AgentCall[] = [];
  const outlet = { send: (message: AgentCall) => void sent.push(message), setTimer: () => undefined };
  const agentId = 'A' as AgentId;
  agentReceives(agent, 0, { type: 'AGENT_REGISTERED', agentId, ...MASTER }, outlet);
  const frameworkInfo = { id: 'F' as FrameworkId, user: 'nobody', name: 'f' };
  const task = { name: 't', taskId: 't' as TaskId, agentId, resources: [], command: { value: 'sleep 0' } };
  agentReceives(agent, 0, { type: 'RUN_TASK', frameworkInfo, task }, outlet);
  const again = (atMs: number): number => retryUpdates(agent, atMs, outlet);
  assert.deepEqual([again(UPDATE_RETRY_MS - 1), again(UPDATE_RETRY_MS), again(2 * UPDATE_RETRY_MS)], [0, 1, 0]);
  assert.equal(again(3 * UPDATE_RETRY_MS), 1);
  const states = sent.map((message) => (message.type === 'STATUS_UPDATE' ? message.update.status : null));
  assert.deepEqual(
    states.map((status) => status?.state),
    ['TASK_RUNNING', 'TASK_RUNNING', 'TASK_RUNNING'],
  );
  const { uuid } = states[0]!;
  const acknowledged = { type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId: frameworkInfo.id, agentId } as const;
  agentReceives(agent, 90_000, { ...acknowledged, taskId: task.taskId, uuid: uuid! }, outlet);
  assert.equal(again(90_000 + UPDATE_RETRY_MS - 1), 0, 'the end was sent just now, although it is older');
  assert.equal(again(90_000 + UPDATE_RETRY_MS), 1);
});

test('a task that was lost on its way to the agent is reported as dropped until acknowledged', () => {
  const world = new World();
  const agent = createSimulatedAgent({ ordinal: 0, resources: resources('cpus:4;mem:4096') });
  let peer = world.agentLink();
  const outlet = { send: (message: AgentCall) => void peer.send(message), setTimer: () => undefined };
  const deliver = (): void => {
    for (const message of peer.take()) agentReceives(agent, world.nowMs, message as AgentEvent, outlet);
  };
  const reconnect = (): void => {
    peer.close();
    peer = world.agentLink();
    peer.send(registration(agent));
    deliver();
  };
  peer.send(registration(agent));
  deliver();
  const framework = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }], checkpoint: true });
  world.advance(1000);
  const [offer] = framework.offers();
  framework.launch(offer!, taskOn('t', offer!));
  peer.take();
  reconnect();
  reconnect();
  const received = framework.statuses();
  // The agent does not report the task when it reregisters, so the master sends its terminal state, too.
  assert.deepEqual(
    received.map(({ source }) => source),
    ['SOURCE_AGENT', 'SOURCE_MASTER', 'SOURCE_AGENT'],
  );
  assert.deepEqual([...new Set(received.map(({ state }) => state))], ['TASK_DROPPED']);
  framework.acknowledge(received[0]!);
  deliver();
  assert.deepEqual([world.state.agents.get(agent.id!)!.tasks.size, agent.tasks.size], [0, 0]);
});

test('tasks of two frameworks may have the same id', () => {
  const agent = createSimulatedAgent({ ordinal: 1, resources: [] });
  const agentId = 'A' as AgentId;
  const updates = [];
  const timers = [];
  const outlet = { send: ({ update }) => void updates.push(update), setTimer: (_, key) => void timers.push(key) };
  const receive = (message) => agentReceives(agent, 0, message, outlet);
  const acknowledge = () =>
    updates.splice(0).map(({ frameworkId, status: { taskId, uuid, state } }) => {
      receive({ type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId, agentId, taskId, uuid });
      return `${frameworkId} ${taskId} ${state}`;
    });

  receive({ type: 'AGENT_REGISTERED', agentId, ...MASTER });
  const task = { name: 't', taskId: 't', agentId, resources: [], command: { value: 'sleep 1' } };
  for (const id of ['F', 'G']) receive({ type: 'RUN_TASK', frameworkInfo: { id, user: '', name: id }, task });
  assert.deepEqual(acknowledge(), ['F t TASK_RUNNING', 'G t TASK_RUNNING']);

  receive({ type: 'KILL_TASK', frameworkId: 'F', taskId: 't' });
  assert.deepEqual(acknowledge(), ['F t TASK_KILLED']);

  for (const key of timers) onTaskTimer(agent, 1000, key, outlet);
  assert.deepEqual([acknowledge(), agent.tasks.size], [['G t TASK_FINISHED'], 0]);
});
