/** An agent restarts the crashed instance of a service, but only if no master can have heard of its end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentEffect } from '../../../src/agent/core/events.js';
import { recoverAgent } from '../../../src/agent/core/recovered.js';
import { restartCountsIn, STOP_NOTICE, withRestartCounts } from '../../../src/protocol/messages/restart-label.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { Checkpointed, entries } from './checkpointed.js';
import { FRAMEWORK, frameworkInfo, launched, MASTER_LINK, only, sent, task, taskId, updates } from './harness.js';

const JOBS = { ...frameworkInfo(), checkpoint: true, runsJobs: true };
const COMMAND = { value: 'serve', environment: { variables: [{ name: 'METE_RESTARTS', value: '4' }] } };
const CRASH = { message: 'Command exited with status 3', exitCode: 3 };

let lastUpdate = 0;

/** Lets the executor of `db` subscribe and report TASK_RUNNING. */
function start(agent: Checkpointed): number {
  const link = agent.subscribe('db');
  agent.update(link, 'db', 'TASK_RUNNING', ++lastUpdate);
  return link;
}

function serving(more: Partial<TaskInfo> = {}) {
  const agent = Checkpointed.start();
  const labels = withRestartCounts([], { restarts: 4, backoffs: 0 });
  agent.run(task('db', { command: COMMAND, labels, ...more }), { frameworkInfo: JOBS });
  const link = start(agent);
  agent.acknowledge('db', lastUpdate);
  agent.take();
  return { agent, link };
}

function crash(agent: Checkpointed, link: number): void {
  agent.update(link, 'db', 'TASK_FAILED', ++lastUpdate, CRASH);
  agent.exit('db');
}

function launchesWithin(agent: Checkpointed, ms: number): number {
  agent.advance(ms);
  return only(agent.take(), 'LaunchExecutor').length;
}

/** Acknowledges each status that the agent sends; returns them. */
function deliver(agent: Checkpointed, first: readonly AgentEffect[] = agent.take()) {
  const statuses = sent(first, 'STATUS_UPDATE').map(({ update }) => update.status);
  for (const { uuid } of statuses) {
    agent.acknowledge('db', uuid!);
    statuses.push(...sent(agent.take(), 'STATUS_UPDATE').map(({ update }) => update.status));
  }
  return statuses;
}

test('with a master, the end of a service follows the first acknowledgement, and nothing restarts', () => {
  const { agent, link } = serving();
  crash(agent, link);
  const statuses = deliver(agent).map(({ state, healthy, exitCode }) => [state, healthy, exitCode]);

  assert.deepEqual(statuses, [
    ['TASK_RUNNING', false, undefined],
    ['TASK_FAILED', undefined, 3],
  ]);
  assert.equal(launchesWithin(agent, 60_000), 0);
  assert.equal(agent.state.frameworks.size, 0);
});

test('a silent master never hears of the end of a task that is restarted', () => {
  const { agent, link } = serving();
  crash(agent, link);
  agent.advance(5000);
  const effects = agent.take();

  assert.deepEqual(launched(effects).task?.command?.environment?.variables, [{ name: 'METE_RESTARTS', value: '5' }]);
  assert.deepEqual(
    sent(effects, 'STATUS_UPDATE').map(({ update }) => [update.status.state, update.latestState]),
    [['TASK_RUNNING', 'TASK_RUNNING']],
  );
});

test('the backoff doubles with each early crash, and a stable run resets it', () => {
  const { agent, link } = serving();
  agent.close(MASTER_LINK);

  let present = link;
  for (const [runMs, backoffMs] of [
    [0, 1000],
    [0, 2000],
    [9000, 4000],
    [10_000, 1000],
  ] as const) {
    agent.advance(runMs);
    crash(agent, present);
    assert.deepEqual([launchesWithin(agent, backoffMs - 1), launchesWithin(agent, 1)], [0, 1]);
    present = start(agent);
  }
});

test('a restart waits for the exit of the former run, and a launch that fails is tried again', () => {
  const { agent, link } = serving();
  agent.close(MASTER_LINK);
  agent.update(link, 'db', 'TASK_FINISHED', ++lastUpdate);
  assert.equal(launchesWithin(agent, 30_000), 0);
  agent.exit('db');
  assert.equal(launchesWithin(agent, 0), 1);

  const { containerId } = agent.executor('db');
  agent.event({ type: 'ExecutorFailedToStart', at: agent.nowMs, containerId, message: 'no image' });
  assert.equal(launchesWithin(agent, 2000), 1);
});

test('the restarts survive a restart of the agent, and reach the next master in order', () => {
  const { agent, link } = serving();
  agent.close(MASTER_LINK);
  crash(agent, link);
  agent.advance(1000);
  start(agent);

  const next = agent.restart();
  assert.deepEqual(recoverAgent(entries(next.disk)).errors, []);
  crash(next, next.subscribe('db'));
  assert.equal(launchesWithin(next, 2000), 1);
  start(next);
  next.reregister();

  const statuses = deliver(next);
  const restarts = statuses.filter(({ state }) => state === 'TASK_STAGING');
  assert.deepEqual(
    restarts.map(({ labels, exitCode, message }) => ({ ...restartCountsIn(labels), exitCode, message })),
    [
      { restarts: 5, backoffs: 1, ...CRASH },
      { restarts: 6, backoffs: 2, ...CRASH },
    ],
  );
  assert.equal(statuses.at(-1)?.state, 'TASK_RUNNING');
  assert.deepEqual(recoverAgent(entries(next.disk)).errors, []);
});

test('a kill ends the restarts, before the crash or during the backoff', () => {
  for (const isEarly of [true, false]) {
    const { agent, link } = serving();
    const kill = () => agent.fromMaster({ type: 'KILL_TASK', frameworkId: FRAMEWORK, taskId: taskId('db') });
    if (isEarly) kill();
    crash(agent, link);
    if (!isEarly) kill();

    agent.advance(60_000);
    const effects = agent.take();
    assert.deepEqual(only(effects, 'LaunchExecutor'), []);
    assert.equal(agent.state.frameworks.get(FRAMEWORK)?.tasks.get(taskId('db'))?.state, 'TASK_FAILED');
  }
});

test('a kill that a former run of the agent has ordered is no crash, but one by the health check is', () => {
  for (const [more, launches] of [
    [{}, 0],
    [{ healthy: false }, 1],
  ] as const) {
    const next = serving().agent.restart();
    next.update(next.subscribe('db'), 'db', 'TASK_KILLED', ++lastUpdate, more);
    next.exit('db');
    assert.equal(launchesWithin(next, 30_000), launches);
  }
});

test('a stop or a kill ends the restarts for the next run of the agent, too', () => {
  for (const order of [
    { type: 'FRAMEWORK_TO_EXECUTOR', executorId: 'db', data: new TextEncoder().encode(STOP_NOTICE) },
    { type: 'KILL_TASK', taskId: taskId('db') },
  ]) {
    const { agent } = serving();
    agent.fromMaster({ ...order, frameworkId: FRAMEWORK });
    const next = agent.restart();
    crash(next, next.subscribe('db'));
    assert.equal(launchesWithin(next, 60_000), 0, order.type);
  }
});

test('a copy of the disk restarts nothing, on another machine or on the same one', () => {
  const rebooted = serving().agent.restart({ newBootId: 'other' });
  crash(rebooted, rebooted.subscribe('db'));
  assert.equal(launchesWithin(rebooted, 60_000), 0);

  const copy = serving().agent.restart();
  copy.exit('db', -1);
  assert.equal(launchesWithin(copy, 60_000), 0);
});

test('a task without the label, or one that never ran, ends at once', () => {
  const { agent, link } = serving({ labels: [] });
  crash(agent, link);
  assert.equal(updates(agent.take())[0]?.[1], 'TASK_FAILED');

  const fresh = Checkpointed.start();
  const labels = withRestartCounts([], { restarts: 0, backoffs: 0 });
  fresh.run(task('db', { command: COMMAND, labels }), { frameworkInfo: JOBS });
  fresh.exit('db', 1);
  assert.equal(updates(fresh.take())[0]?.[1], 'TASK_FAILED');
});
