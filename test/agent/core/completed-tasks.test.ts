/** An agent reports its completed tasks to a new master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_COMPLETED_TASKS } from '../../../src/protocol/messages/agent.js';
import type { MessageOf } from '../../../src/protocol/messages/messages.js';
import { FRAMEWORK, Harness, sent, START_MS, task, uuid } from './harness.js';

function report(agent: Harness, limit: number): MessageOf<'COMPLETED_TASKS'> {
  agent.take();
  agent.fromMaster({ type: 'LIST_COMPLETED_TASKS', limit });
  return sent(agent.take(), 'COMPLETED_TASKS')[0]!;
}

/** Finishes the running task `t0`, and then further ones of its executor. */
function finishTasks(agent: Harness, link: ReturnType<Harness['running']>, count: number): void {
  for (let i = 0; i < count; i++) {
    if (i > 0) agent.run(task(`t${i}`));
    agent.advance(1);
    agent.update(link, `t${i}`, 'TASK_FINISHED', i);
    agent.acknowledge(`t${i}`, i);
  }
}

test('[C48] reports the latest completed tasks with the times of the agent, not those of the executor', () => {
  const agent = Harness.registered();
  const link = agent.running('t1');
  const launchedMs = agent.state.nowMs;
  for (const id of ['t2', 't3', 't4', 't5']) agent.run(task(id));
  ['t1', 't2', 't3', 't4'].forEach((id, i) => {
    agent.advance(1000);
    agent.update(link, id, 'TASK_FAILED', i + 1, { timestamp: 1, message: 'x'.repeat(5000) });
    if (id !== 't4') agent.acknowledge(id, i + 1);
  });
  const { frameworks, tasks } = report(agent, 2);
  assert.deepEqual(
    frameworks.map(({ id }) => id),
    [FRAMEWORK],
  );
  assert.deepEqual(
    tasks.map((one) => [one.taskId, one.state, one.launchedMs, one.endedMs, one.statuses!.at(-1)!.message!.length]),
    [3, 2].map((n) => [`t${n}`, 'TASK_FAILED', launchedMs, launchedMs + n * 1000, 1000]),
  );
  assert.deepEqual(report(agent, -1).tasks, []);
});

test('[C48] reports tasks that ended with their framework as killed', () => {
  const agent = Harness.registered();
  const link = agent.running('t1');
  agent.update(link, 't1', 'TASK_RUNNING', 1);
  agent.acknowledge('t1', uuid(1));
  agent.fromMaster({ type: 'SHUTDOWN_FRAMEWORK', frameworkId: FRAMEWORK });
  agent.advance(100);
  agent.exit();
  const [killed] = report(agent, 10).tasks;
  assert.deepEqual(
    killed!.statuses!.map(({ state, reason }) => [state, reason]),
    [
      ['TASK_RUNNING', undefined],
      ['TASK_KILLED', 'REASON_FRAMEWORK_REMOVED'],
    ],
  );
  assert.equal(killed!.state, 'TASK_KILLED');
  assert.ok(killed!.endedMs! >= START_MS + 100);
});

for (const bound of ['maxCompletedTasksPerExecutor', 'maxCompletedExecutorsPerFramework', 'maxCompletedFrameworks']) {
  test(`[C48] the report is the same if ${bound} has evicted its tasks`, () => {
    const [whole, evicted] = [{}, { [bound]: 0 }].map((config) => {
      const agent = Harness.registered(config);
      const link = agent.running('t0');
      finishTasks(agent, link, 3);
      agent.exit();
      return report(agent, 10);
    });

    assert.equal(whole!.tasks.length, 3);
    assert.deepEqual(evicted, whole);
  });
}

test('[C48] keeps the reports of as many tasks as a master may request', () => {
  const agent = Harness.registered();
  finishTasks(agent, agent.running('t0'), 2500);

  const ids = report(agent, MAX_COMPLETED_TASKS).tasks.map(({ taskId }) => taskId);
  assert.deepEqual(
    ids,
    Array.from({ length: 2000 }, (_, i) => `t${2499 - i}`),
  );
  assert.equal(agent.state.evictedTasks.length, MAX_COMPLETED_TASKS);
});
