/** Messages between frameworks and executors, and updates of frameworks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  AGENT,
  executorId,
  FRAMEWORK,
  frameworkInfo,
  Harness,
  MASTER_LINK,
  sent,
  sentTypes,
  task,
  updates,
  uuid,
} from './harness.js';

const DATA = uuid(77);

function toExecutor(agent: Harness, id: string): void {
  agent.fromMaster({ type: 'FRAMEWORK_TO_EXECUTOR', frameworkId: FRAMEWORK, executorId: executorId(id), data: DATA });
}

function fromExecutor(agent: Harness, link: number): void {
  agent.event({ type: 'MessageReceived', at: agent.nowMs, link, message: { type: 'EXECUTOR_SEND', data: DATA } });
}

test('[C47] messages are forwarded both ways while the executor runs', () => {
  const agent = Harness.registered();
  const link = agent.running('t1');
  toExecutor(agent, 'e1');
  fromExecutor(agent, link);
  assert.deepEqual(sent(agent.effects, 'FRAMEWORK_MESSAGE', link), [{ type: 'FRAMEWORK_MESSAGE', data: DATA }]);
  assert.deepEqual(sent(agent.take(), 'EXECUTOR_TO_FRAMEWORK', MASTER_LINK), [
    { type: 'EXECUTOR_TO_FRAMEWORK', agentId: AGENT, frameworkId: FRAMEWORK, executorId: 'e1', data: DATA, number: 1 },
  ]);
  assert.equal(agent.state.counters.validFrameworkMessages, 2);
});

test('[C47] messages to a missing executor are dropped and counted', () => {
  const agent = Harness.registered();
  toExecutor(agent, 'e1');
  agent.run(task('t1'));
  toExecutor(agent, 'e1');
  toExecutor(agent, 'e2');
  agent.subscribe();
  agent.fromMaster({ type: 'PING', connected: false });
  toExecutor(agent, 'e1');
  assert.equal(sent(agent.effects, 'FRAMEWORK_MESSAGE').length, 0);
  assert.equal(agent.state.counters.invalidFrameworkMessages, 4);
});

test('[C47] a message sent before an update reaches the master before it', () => {
  const agent = Harness.registered();
  const link = agent.running('t1');
  fromExecutor(agent, link);
  agent.update(link, 't1', 'TASK_FINISHED', 1);
  assert.deepEqual(sentTypes(agent.take(), MASTER_LINK), ['EXECUTOR_TO_FRAMEWORK', 'STATUS_UPDATE']);
});

test('an updated framework gets its pending updates again at once', () => {
  const agent = Harness.registered();
  const link = agent.running('t1');
  agent.update(link, 't1', 'TASK_RUNNING', 1);
  agent.take();
  agent.fromMaster({ type: 'UPDATE_FRAMEWORK_INFO', frameworkInfo: frameworkInfo(FRAMEWORK, 'PARTITION_AWARE') });
  assert.deepEqual(
    updates(agent.take()).map(([id]) => id),
    ['t1'],
  );
  assert.equal(agent.state.frameworks.get(FRAMEWORK)?.partitionAware, true);
  agent.fromMaster({ type: 'UPDATE_FRAMEWORK_INFO', frameworkInfo: frameworkInfo('F9') });
  assert.deepEqual(sentTypes(agent.take()), []);
});

test('a launch brings the current FrameworkInfo of a framework that the agent knows', () => {
  const agent = Harness.registered();
  agent.running('t1');
  agent.take();
  agent.run(task('t2'), { resourceVersion: 'old', frameworkInfo: frameworkInfo(FRAMEWORK, 'PARTITION_AWARE') });
  assert.equal(updates(agent.take())[0]?.[1], 'TASK_DROPPED', 'only partition-aware frameworks get this state');
});
