/** The capability UNACKNOWLEDGED_STARTS in the cores of agent and master, and in random plays with faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { UNACKNOWLEDGED_STARTS } from '../../src/protocol/messages/unacknowledged-starts.js';
import { createPlay, type Play } from '../../src/sim/faults/play.js';
import { runPlay } from '../../src/sim/faults/run-play.js';
import { FRAMEWORK, frameworkInfo, Harness, sent, task as agentTask } from '../agent/core/harness.js';
import { reregisterAgent, running } from '../master/agent-fixtures.js';
import { task, World } from '../master/harness.js';
import { seedCount } from '../seeds.js';

const RUNS = Number(process.env['METE_RUNS'] ?? seedCount(30));

/** An agent with the task t1, and the connection of its executor. */
function agentWithTask(): { agent: Harness; link: number } {
  const agent = Harness.registered();
  agent.run(agentTask('t1'), { frameworkInfo: frameworkInfo(FRAMEWORK, UNACKNOWLEDGED_STARTS) });
  const link = agent.subscribe();
  agent.take();
  return { agent, link };
}

function forwarded(agent: Harness): string[] {
  return sent(agent.take(), 'STATUS_UPDATE').map(({ update: { status, uuid } }) => {
    assert.deepEqual(status.uuid, uuid);
    return uuid === undefined ? `${status.state} once` : status.state;
  });
}

test('an agent sends a start once and without a uuid, and the end until it is acknowledged', () => {
  const { agent, link } = agentWithTask();
  agent.update(link, 't1', 'TASK_STARTING', 1);
  agent.update(link, 't1', 'TASK_RUNNING', 2);
  agent.update(link, 't1', 'TASK_RUNNING', 2);
  agent.advance(11_000);
  assert.deepEqual(forwarded(agent), ['TASK_STARTING once', 'TASK_RUNNING once']);
  agent.update(link, 't1', 'TASK_FINISHED', 3);
  agent.advance(11_000);
  assert.deepEqual(forwarded(agent), ['TASK_FINISHED', 'TASK_FINISHED']);
});

test('a start with data needs an acknowledgement, and later statuses wait for that', () => {
  const { agent, link } = agentWithTask();
  agent.update(link, 't1', 'TASK_STARTING', 1, { data: new Uint8Array(1) });
  agent.update(link, 't1', 'TASK_RUNNING', 2);
  agent.update(link, 't1', 'TASK_FINISHED', 3);
  assert.deepEqual(forwarded(agent), ['TASK_STARTING']);
  agent.acknowledge('t1', 1);
  assert.deepEqual(forwarded(agent), ['TASK_RUNNING once', 'TASK_FINISHED']);
});

test('the master forwards a start that was lost with the connection of its agent, and no other', () => {
  const world = new World();
  const capabilities = [{ type: UNACKNOWLEDGED_STARTS }];
  const framework = world.framework({ checkpoint: true, failoverTimeoutSeconds: 1000, capabilities });
  const agent = world.agent();
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, ...['arrived', 'lost', 'staging', 'ended'].map((id) => task(id, offer!)));
  const { uuid: _uuid, ...status } = agent.status('arrived', 'TASK_RUNNING');
  agent.send({ type: 'STATUS_UPDATE', update: { frameworkId: framework.id, status, timestamp: 1 } });
  assert.equal(framework.statuses().length, 1);
  agent.close();
  const containerStatus = { executorPid: 7 };
  const tasks = [
    running(framework, agent, 'arrived'),
    running(framework, agent, 'lost', { statuses: [agent.status('lost', 'TASK_RUNNING', { containerStatus })] }),
    running(framework, agent, 'staging', { state: 'TASK_STAGING' }),
    running(framework, agent, 'ended', { state: 'TASK_FINISHED' }),
  ];
  reregisterAgent(world, agent, { tasks, frameworks: [world.state.frameworks.get(framework.id)!.info] });
  const statuses = framework.statuses().map((one) => [one.taskId, one.state, one.uuid, one.containerStatus]);
  assert.deepEqual(statuses, [['lost', 'TASK_RUNNING', undefined, containerStatus]]);
  framework.send({ type: 'RECONCILE', tasks: [{ taskId: tasks[1]!.taskId }] });
  assert.deepEqual(
    framework.statuses().map(({ state }) => state),
    ['TASK_RUNNING'],
  );
});

test('a new master repeats the starts on an agent that returns after the framework has reconciled', () => {
  for (const capabilities of [[{ type: UNACKNOWLEDGED_STARTS }], []]) {
    const before = new World();
    const info = { checkpoint: true, failoverTimeoutSeconds: 1000, capabilities };
    const framework = before.framework(info);
    const agent = before.agent();
    before.settle();
    const world = new World({ awaitsRegistry: true });
    for (const [id, agentInfo] of before.registry.agents) world.registry.agents.set(id, agentInfo);
    world.recover();
    const successor = world.framework({ ...info, id: framework.id });
    successor.send({ type: 'RECONCILE' });
    const sentOnce = { statusUpdateState: 'TASK_RUNNING', statusUpdateUuid: new Uint8Array(16) } as const;
    const tasks = [
      running(framework, agent, 'started'),
      running(framework, agent, 'sent', sentOnce),
      running(framework, agent, 'staging', { state: 'TASK_STAGING' }),
    ];
    reregisterAgent(world, agent, { tasks, frameworks: [before.state.frameworks.get(framework.id)!.info] });
    const statuses = successor.statuses().map((one) => [one.taskId, one.state, one.uuid]);
    const repeated = ['started', 'sent'].map((id) => [id, 'TASK_RUNNING', undefined]);
    assert.deepEqual(statuses, capabilities.length === 0 ? [] : repeated);
  }
});

test('the master repeats starts to a framework that resubscribes, also if it has removed the capability', () => {
  const world = new World();
  const info = { checkpoint: true, failoverTimeoutSeconds: 1000 };
  const capabilities = [{ type: UNACKNOWLEDGED_STARTS }];
  const framework = world.framework({ ...info, capabilities });
  const agent = world.agent();
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, task('started', offer!), task('staging', offer!));
  const { uuid: _uuid, ...status } = agent.status('started', 'TASK_RUNNING');
  agent.send({ type: 'STATUS_UPDATE', update: { frameworkId: framework.id, status, timestamp: 1 } });
  const repeated = [capabilities, [], []].map((list) => {
    const successor = world.framework({ ...info, id: framework.id, capabilities: list });
    return successor.statuses().map((one) => `${one.taskId} ${one.state}`);
  });
  assert.deepEqual(repeated, [['started TASK_RUNNING'], ['started TASK_RUNNING'], []]);
});

for (const hasNewMaster of [false, true]) {
  const master = hasNewMaster ? 'a new master' : 'the master';
  test(`${master} sends a lost start if the capability was removed while the agent was disconnected`, () => {
    const before = new World();
    const info = { checkpoint: true, failoverTimeoutSeconds: 1000 };
    const framework = before.framework({ ...info, capabilities: [{ type: UNACKNOWLEDGED_STARTS }] });
    const agent = before.agent();
    before.settle();
    const [offer] = framework.offers();
    framework.launch(offer!, task('lost', offer!));
    const frameworks = [before.state.frameworks.get(framework.id)!.info];
    agent.close();
    const world = hasNewMaster ? new World({ awaitsRegistry: true }) : before;
    if (hasNewMaster) {
      for (const [id, agentInfo] of before.registry.agents) world.registry.agents.set(id, agentInfo);
      world.recover();
    }
    const successor = world.framework({ ...info, id: framework.id, capabilities: [] });
    reregisterAgent(world, agent, { tasks: [running(framework, agent, 'lost')], frameworks });
    assert.deepEqual(
      successor.statuses().map((one) => `${one.taskId} ${one.state}`),
      ['lost TASK_RUNNING'],
    );
  });
}

function withCapability(play: Play): Play {
  const frameworks = play.frameworks.map(({ info, ...rest }) => {
    const capabilities = [...(info.capabilities ?? []), { type: UNACKNOWLEDGED_STARTS }];
    return { ...rest, info: { ...info, capabilities } };
  });
  return { ...play, frameworks };
}

test(`${RUNS} random plays with crashing masters and agents violate no invariant`, () => {
  const { factory: engine } = chooseEngine('typescript');
  let finished = 0;
  for (let seed = 1; seed <= RUNS; seed++) {
    const { failure, ends } = runPlay(withCapability(createPlay(seed)), { engine });
    assert.equal(failure, null, `seed ${seed}`);
    finished += ends.TASK_FINISHED ?? 0;
  }
  assert.ok(finished > RUNS);
});
