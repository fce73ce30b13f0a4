/** Reregistration of agents: reconciliation of tasks and executors. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reregisterAgent, launched, running, TOTAL } from './agent-fixtures.js';
import {
  ABLE,
  asAgent,
  asExecutor,
  asFramework,
  asTask,
  resources,
  START_MS,
  stateOf,
  task,
  World,
} from './harness.js';

test('[B29][B35] when an agent reregisters, missing tasks are reconciled and kills are resent', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true, failoverTimeoutSeconds: 1000 });
  const agent = world.agent();
  launched(world, framework, agent, 'there', 'gone', 'doomed');
  agent.close();
  framework.send({ type: 'KILL', taskId: 'doomed' as never, killPolicy: { gracePeriodMs: 7 } });
  const tasks = [running(framework, agent, 'there'), running(framework, agent, 'doomed')];
  const back = reregisterAgent(world, agent, { tasks, frameworks: [world.state.frameworks.get(framework.id)!.info] });
  const again = back.takeOne('AGENT_REREGISTERED');
  assert.deepEqual(again.reconciliations, [{ frameworkId: framework.id, tasks: [{ taskId: 'gone' }] }]);
  const { gracePeriodMs } = back.takeOne('KILL_TASK').killPolicy!;
  assert.equal(gracePeriodMs, 7);
  assert.equal(back.takeOne('UPDATE_FRAMEWORK_INFO').frameworkInfo.id, framework.id);
  assert.equal(back.take('CHECKPOINT_RESOURCES').length, 1);
  assert.equal(world.state.agents.get(agent.id)!.active, true);
  assert.ok(!world.timers.has(`reregister/${agent.id}`));
  assert.deepEqual(framework.statuses(), []);
  framework.offers();
  world.advance(6_000);
  assert.equal(framework.offers().length, 1);
});

test('an agent that is upgraded reregisters with its new release', () => {
  const world = new World();
  const agent = world.agent(TOTAL, { release: '0.1.0' });
  const releases = () => (stateOf(world)['slaves'] as { release?: string }[]).map(({ release }) => release);
  assert.deepEqual(releases(), ['0.1.0']);
  agent.close();
  const upgraded = reregisterAgent(world, agent, { release: '0.2.0' });
  assert.deepEqual(releases(), ['0.2.0']);
  upgraded.close();
  reregisterAgent(world, agent);
  assert.deepEqual(releases(), [undefined], 'an older release does not state it');
});

test('[B29] a terminated task keeps its state when its agent has lost the status update', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true, failoverTimeoutSeconds: 1000 });
  const agent = world.agent();
  launched(world, framework, agent, 'failed', 'running');
  agent.update(framework.id, agent.status('failed', 'TASK_FAILED'));
  assert.deepEqual(
    framework.statuses().map(({ state }) => state),
    ['TASK_FAILED'],
  );
  agent.close();
  const record = world.state.frameworks.get(framework.id)!;
  const back = reregisterAgent(world, agent, { frameworks: [record.info] });
  const { reconciliations } = back.takeOne('AGENT_REREGISTERED');
  assert.deepEqual(reconciliations, [{ frameworkId: framework.id, tasks: [{ taskId: 'running' }] }]);
  assert.deepEqual(
    framework.statuses().map(({ taskId, state }) => [taskId, state]),
    [['failed', 'TASK_FAILED']],
  );
  assert.deepEqual(
    record.completedTasks.toArray().map(({ id, state }) => [id, state]),
    [['failed', 'TASK_FAILED']],
  );
});

test('[B29] unreported executors are removed, those of a removed framework are shut down', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  world.settle();
  const [offer] = framework.offers();
  const command = { value: 'run' };
  const executor = { executorId: asExecutor('e'), command, resources: resources('cpus:1;mem:64') };
  framework.launch(offer!, task('t', offer!, 'cpus:1;mem:64', { executor }));
  assert.equal(world.state.agents.get(agent.id)!.executors.size, 1);
  const removed = world.framework({ checkpoint: true });
  removed.send({ type: 'TEARDOWN' });
  agent.close();
  const ended = { ...world.state.completedFrameworks.get(removed.id)!.info };
  const frameworks = [world.state.frameworks.get(framework.id)!.info, ended];
  const back = reregisterAgent(world, agent, { tasks: [running(framework, agent, 't')], frameworks });
  assert.equal(world.state.agents.get(agent.id)!.executors.size, 0);
  assert.deepEqual(back.take('SHUTDOWN_FRAMEWORK'), [{ type: 'SHUTDOWN_FRAMEWORK', frameworkId: removed.id }]);
});

test('[B29] running tasks that the master had removed are added again', () => {
  const world = new World();
  const framework = world.framework();
  const agent = world.agent();
  launched(world, framework, agent, 't');
  agent.close();
  world.advance(5_000);
  assert.equal(framework.statuses()[0]?.state, 'TASK_LOST');
  const frameworks = [world.state.frameworks.get(framework.id)!.info];
  reregisterAgent(world, agent, { tasks: [running(framework, agent, 't')], frameworks });
  assert.deepEqual(framework.statuses(), []);
  framework.send({ type: 'RECONCILE' });
  assert.equal(framework.statuses()[0]?.state, 'TASK_RUNNING');
  assert.equal(world.state.frameworks.get(framework.id)!.completedTasks.size, 0);
  assert.equal(world.state.frameworks.get(framework.id)!.tasks.size, 1);
});

test('a task whose end was acknowledged is not added again by an earlier report of its agent', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  const reported = { ...running(framework, agent, 't'), state: 'TASK_FINISHED' as const };
  const { info, tasks, completedTasks } = world.state.frameworks.get(framework.id)!;
  agent.update(framework.id, agent.status('t', 'TASK_FINISHED'));
  for (const status of framework.statuses()) framework.acknowledge(status);
  assert.deepEqual([tasks.size, completedTasks.size], [0, 1]);
  reregisterAgent(world, agent, { tasks: [reported], frameworks: [info] });
  assert.deepEqual([tasks.size, completedTasks.size], [0, 1]);
});

test('reconciliation reports the pending status of a task that ended while its agent was disconnected', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: false });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  const pending = { statusUpdateState: 'TASK_RUNNING', statusUpdateUuid: new Uint8Array(16).fill(7) } as const;
  const ended = running(framework, agent, 't', { state: 'TASK_FAILED', ...pending });
  const { info } = world.state.frameworks.get(framework.id)!;
  agent.close();
  framework.statuses();
  reregisterAgent(world, agent, { tasks: [ended], frameworks: [info] });
  framework.send({ type: 'RECONCILE', tasks: [{ taskId: asTask('t'), agentId: agent.id }] });
  assert.deepEqual(
    framework.statuses().map(({ state }) => state),
    ['TASK_RUNNING'],
  );
});

test('[B29][B36] an unreachable agent is marked reachable in the registry, then its tasks are restored', () => {
  const world = new World();
  const aware = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }], checkpoint: true });
  const agent = world.agent();
  launched(world, aware, agent, 'here', 'over', 'forgotten');
  agent.answersPings = false;
  world.advance(100_000);
  const unreachable = aware.statuses();
  assert.deepEqual(
    unreachable.map((status) => status.state),
    Array(3).fill('TASK_UNREACHABLE'),
  );
  const [{ unreachableTimeMs, reason, source, uuid }] = unreachable as [(typeof unreachable)[0]];
  assert.ok(unreachableTimeMs! > START_MS);
  assert.deepEqual([reason, source, uuid], ['REASON_AGENT_REMOVED', 'SOURCE_MASTER', undefined]);
  assert.equal(aware.takeOne('FAILURE').agentId, agent.id);
  const record = world.state.frameworks.get(aware.id)!;
  assert.equal(record.unreachableTasks.size, 3);
  assert.equal(world.registry.unreachable.has(agent.id), true);
  world.holdRegistry = true;
  const tasks = [running(aware, agent, 'here'), running(aware, agent, 'over', { state: 'TASK_FINISHED' })];
  const back = reregisterAgent(world, agent, { tasks, frameworks: [record.info] });
  assert.deepEqual(back.take(), []);
  world.holdRegistry = false;
  world.releaseRegistry();
  const answer = back.takeOne('AGENT_REREGISTERED');
  assert.equal(answer.agentId, agent.id);
  const asked = [{ frameworkId: aware.id, tasks: [{ taskId: 'forgotten' }] }];
  assert.deepEqual(answer.reconciliations, asked, 'only the agent knows the state of an unreported task');
  assert.equal(world.registry.unreachable.has(agent.id), false);
  const received = aware.statuses();
  const states = received.map(({ taskId, state }) => [taskId, state]);
  assert.deepEqual(states, [
    ['here', 'TASK_RUNNING'],
    ['over', 'TASK_FINISHED'],
  ]);
  assert.deepEqual(new Set(received.map((status) => status.reason)), new Set(['REASON_AGENT_REREGISTERED']));
  assert.equal(record.unreachableTasks.size, 0);
  assert.equal(record.tasks.size, 3);
  assert.equal(world.state.unreachableAgents.size, 0);
  assert.equal(world.state.counters.plain.slave_reregistrations, 1);
});

test('an unreachable task that its agent does not report gets one terminal status, from the agent', () => {
  const world = new World();
  const framework = world.framework({ capabilities: [{ type: 'PARTITION_AWARE' }] });
  const agent = world.agent();
  launched(world, framework, agent, 'dropped');
  const record = world.state.frameworks.get(framework.id)!;
  for (let times = 0; times < 2; times++) {
    agent.answersPings = false;
    world.advance(100_000);
    assert.deepEqual(
      framework.statuses().map((status) => status.state),
      ['TASK_UNREACHABLE'],
    );
    // The first response of the master is lost with the connection: the reconciliation is repeated.
    const back = reregisterAgent(world, agent, { frameworks: [record.info] });
    assert.equal(back.takeOne('AGENT_REREGISTERED').reconciliations?.[0]?.tasks[0]?.taskId, 'dropped');
    back.answersPings = false;
    framework.send({ type: 'RECONCILE', tasks: [{ taskId: asTask('dropped') }] });
    assert.deepEqual(
      framework.statuses().map((status) => status.state),
      ['TASK_UNREACHABLE'],
    );
    if (times === 0) continue;
    const end = back.status('dropped', 'TASK_DROPPED');
    back.update(framework.id, end);
    assert.deepEqual(
      framework.statuses().map((status) => status.state),
      ['TASK_DROPPED'],
    );
    framework.acknowledge(end);
  }
  assert.deepEqual([record.tasks.size, record.unreachableTasks.size], [0, 0]);
  assert.deepEqual(
    record.completedTasks.toArray().map(({ id, state }) => [id, state]),
    [['dropped', 'TASK_DROPPED']],
  );
});

test("[B29] a reregistered agent's task is reported with the state that its framework has yet to receive", () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  const record = world.state.frameworks.get(framework.id)!;
  const uuid = new Uint8Array(16).fill(7);
  const ahead = { state: 'TASK_FINISHED', statusUpdateState: 'TASK_RUNNING', statusUpdateUuid: uuid } as const;
  agent.send({ type: 'UNREGISTER_AGENT', agentId: agent.id });
  const tasks = [running(framework, agent, 't', ahead)];
  const back = reregisterAgent(world, agent, { tasks, frameworks: [record.info] });
  assert.equal(framework.statuses()[0]?.state, 'TASK_RUNNING');
  assert.equal(record.tasks.get('t' as never)?.state, 'TASK_FINISHED');
  framework.send({ type: 'ACKNOWLEDGE', agentId: agent.id, taskId: 't' as never, uuid });
  assert.equal(back.take('STATUS_UPDATE_ACKNOWLEDGEMENT').length, 1);
});

test('a task keeps its 64 newest statuses, also if its agent reports more', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  const record = world.state.frameworks.get(framework.id)!;
  const stateAt = (i: number): 'TASK_STARTING' | 'TASK_RUNNING' => (i % 2 === 0 ? 'TASK_STARTING' : 'TASK_RUNNING');
  const statuses = Array.from({ length: 70 }, (_, i) => agent.status('t', stateAt(i), { message: `${i}` }));
  agent.send({ type: 'UNREGISTER_AGENT', agentId: agent.id });
  const back = reregisterAgent(world, agent, {
    tasks: [running(framework, agent, 't', { statuses })],
    frameworks: [record.info],
  });
  for (const i of [70, 71]) back.update(framework.id, back.status('t', stateAt(i), { message: `${i}` }));
  const kept = record.tasks.get('t' as never)!.statuses.map(({ message }) => Number(message));
  assert.deepEqual(
    kept,
    Array.from({ length: 64 }, (_, i) => i + 8),
  );
});

test('[B29] frameworks known only from an agent are recovered, keep their resources, and can subscribe', () => {
  const world = new World();
  const agent = world.agentLink();
  agent.id = asAgent('old-S3');
  const id = asFramework('old-0001');
  const frameworkInfo = { user: 'nobody', name: 'from before', id, failoverTimeoutSeconds: 100 };
  const executorInfo = { executorId: asExecutor('e'), command: { value: 'run' }, resources: resources('cpus:1') };
  const reported = running({ id }, agent, 't', { executorId: executorInfo.executorId });
  reregisterAgent(world, Object.assign(agent, { id: agent.id }), {
    tasks: [reported],
    frameworks: [frameworkInfo],
    executors: [{ executorInfo, frameworkId: id }],
  });
  const record = world.state.frameworks.get(id)!;
  assert.equal(record.recovered, true);
  assert.equal(record.active, false);
  assert.equal(record.executors.size, 1);
  const other = world.framework();
  world.settle();
  assert.deepEqual(
    other.offers()[0]?.resources.map((one) => one.scalar),
    [2, 4032],
    'its resources are not offered',
  );
  const peer = world.frameworkLink();
  peer.send({ type: 'SUBSCRIBE', frameworkId: id, frameworkInfo });
  assert.equal(peer.takeOne('SUBSCRIBED').frameworkId, id);
  assert.equal(record.recovered, false);
  assert.equal(record.active, true);
  peer.send({ type: 'RECONCILE' });
  assert.equal(peer.statuses()[0]?.state, 'TASK_RUNNING');
});

test('[B29] an agent with another hostname or incompatible resources is shut down', () => {
  const world = new World();
  const agent = world.agent('cpus:4;mem:4096;disk:100');
  const peer = world.agentLink();
  const agentInfo = { id: agent.id, hostname: 'elsewhere', resources: resources(TOTAL) };
  peer.send({ type: 'REREGISTER_AGENT', agentInfo, version: '1.11.0' });
  assert.equal(peer.takeOne('SHUTDOWN_AGENT').message, 'Agent attempted to reregister with different IP / hostname');
  const reservations = [{ type: 'DYNAMIC' as const, role: 'a' }];
  const reserved = resources('disk:10').map((resource) => ({ ...resource, reservations }));
  world.operator({ type: 'RESERVE_RESOURCES', agentId: agent.id, resources: reserved });
  agent.close();
  const back = reregisterAgent(world, agent);
  assert.match(back.takeOne('SHUTDOWN_AGENT').message, /^Incompatible agent resources: /);
  const without = world.agentLink();
  without.send({ type: 'REREGISTER_AGENT', agentInfo: { hostname: 'x' }, version: '1.11.0' });
  assert.equal(without.closed, 'REREGISTER_AGENT requires an agent id');
});

test('[B29] an agent for which others leave no room keeps its tasks and may retry', () => {
  const kinds = (name: string): ReturnType<typeof resources> =>
    resources(Array.from({ length: 200 }, (_, i) => `${name}${i}:1`).join(';'));
  for (const isKnown of [true, false]) {
    const world = new World();
    const agent = isKnown ? world.agent() : Object.assign(world.agentLink(), { id: asAgent('old-S3') });
    const agentInfo = { id: agent.id, hostname: `host${agent.link}`, port: 5051, resources: kinds('a') };
    world.holdRegistry = true;
    const other = world.agentLink();
    const otherInfo = { hostname: 'other', resources: kinds('b') };
    other.send({ type: 'REGISTER_AGENT', agentInfo: otherInfo, version: '1.11.0', capabilities: ABLE });
    const refused = reregisterAgent(world, agent, { agentInfo });
    world.releaseRegistry();
    world.holdRegistry = false;
    const { agentId } = other.takeOne('AGENT_REGISTERED');
    assert.match(refused.closed ?? '', /at most 256 kinds of resources/);
    assert.deepEqual(refused.take('SHUTDOWN_AGENT'), []);
    other.send({ type: 'UNREGISTER_AGENT', agentId });
    assert.equal(reregisterAgent(world, agent, { agentInfo }).takeOne('AGENT_REREGISTERED').agentId, agent.id);
  }
});

test('[B29] an agent that reregisters on another connection has the old one closed', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  launched(world, framework, agent, 't');
  world.advance(10_000);
  const [offer] = framework.offers();
  const frameworks = [world.state.frameworks.get(framework.id)!.info];
  const back = reregisterAgent(world, agent, { tasks: [running(framework, agent, 't')], frameworks });
  assert.equal(agent.closed, 'agent reregistered on another connection');
  assert.equal(framework.takeOne('RESCIND').offerId, offer?.id);
  assert.equal(back.take('AGENT_REREGISTERED').length, 1);
  assert.deepEqual(framework.statuses(), []);
});

test('[B29] a changed AgentInfo is written to the registry first', () => {
  const world = new World();
  const agent = world.agent();
  agent.close();
  world.holdRegistry = true;
  const agentInfo = { id: agent.id, hostname: `host${agent.link}`, port: 5051, resources: resources('cpus:9') };
  const back = reregisterAgent(world, agent, { agentInfo });
  assert.deepEqual(back.take(), []);
  world.releaseRegistry();
  assert.deepEqual(back.types().slice(0, 1), ['AGENT_REREGISTERED']);
  assert.deepEqual(world.registry.agents.get(agent.id), agentInfo);
  assert.equal(String(world.state.agents.get(agent.id)!.total), 'cpus:9');
});

test('[B29][B70] a recovered executor matches the description of its framework', () => {
  const world = new World();
  const framework = world.framework({ checkpoint: true });
  const agent = world.agent();
  world.settle();
  const [offer] = framework.offers();
  // In a different order, and without the allocation role, which the master adds.
  const wanted = resources('cpus:0.5;mem:64').reverse();
  const executor = { executorId: asExecutor('e'), command: { value: 'run' }, resources: wanted };
  framework.launch(offer!, task('t1', offer!, 'cpus:1', { executor }));
  const executorInfo = agent.takeOne('RUN_TASK').task.executor!;
  const record = world.state.frameworks.get(framework.id)!;
  agent.answersPings = false;
  world.advance(100_000);
  assert.equal(record.executors.size, 0);
  const executors = [{ executorInfo, frameworkId: framework.id }];
  const tasks = [running(framework, agent, 't1', { executorId: executor.executorId })];
  const back = reregisterAgent(world, agent, { tasks, executors, frameworks: [record.info] });
  assert.equal(record.executors.size, 1);
  world.settle();
  const next = framework.offers().at(-1)!;
  framework.statuses();
  framework.launch(next, task('t2', next, 'cpus:1', { executor }));
  assert.deepEqual(framework.statuses(), []);
  assert.equal(back.takeOne('RUN_TASK').launchExecutor, false);
});
