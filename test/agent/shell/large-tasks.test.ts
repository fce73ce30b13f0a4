/** Long, invalid and very large tasks reach their executor or fail individually. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { startCluster, type TestCluster, type TestScheduler } from './cluster.js';
import { known, sleeper, taskOf, TestExecutor } from './v1/fixtures.js';

let cluster: TestCluster;
let agent: RunningAgent;
let scheduler: TestScheduler;

before(async () => {
  cluster = await startCluster();
  agent = await cluster.addAgent();
  scheduler = await cluster.addFramework();
});

after(() => cluster.close());

function command(taskId: string, value: string, more: object = {}): Partial<TaskInfo> {
  return { taskId, name: taskId, command: { value }, ...more } as Partial<TaskInfo>;
}

test("a command and a variable of Linux' maximum length work", async () => {
  const longest = 131_071;
  const script = 'test ${#LONG} = 131066'.padEnd(longest, ' ');
  const environment = { variables: [{ name: 'LONG', value: 'x'.repeat(longest - 'LONG='.length) }] };
  await scheduler.launch([{ ...command('longest', script), command: { value: script, environment } }]);
  const { state, message } = await scheduler.ended('longest');
  assert.equal(state, 'TASK_FINISHED', message);
});

test('an invalid enum value fails its task with its name; the framework and other tasks are not affected', async () => {
  const misspelt = { container: { type: 'MESOSS' } };
  await scheduler.launch([command('right', 'sleep 1000'), command('misspelt', 'true', misspelt)]);
  const { state, reason, message } = await scheduler.ended('misspelt');
  assert.deepEqual([state, reason], ['TASK_ERROR', 'REASON_TASK_INVALID']);
  assert.match(message!, /TaskInfo\.container\.type: it is not a value of this enum/);
  await scheduler.running('right');
  scheduler.send({ type: 'KILL', taskId: 'right' as never });
  assert.equal((await scheduler.ended('right')).state, 'TASK_KILLED');
});

test('[D63] a terminal status with a message of a megabyte arrives truncated', async (t) => {
  await scheduler.launch([taskOf('talker', sleeper('talks'))]);
  await known(agent, 'talks');
  const executor = await TestExecutor.subscribe(t, agent, scheduler, 'talks');
  await executor.next('SUBSCRIBED');
  await executor.next('LAUNCH');
  assert.equal((await executor.update('talker', 'TASK_FAILED', 1, { message: 'm'.repeat(1e6) })).status, 202);
  const { state, message } = await scheduler.ended('talker');
  assert.equal(state, 'TASK_FAILED');
  assert.match(message!, /^mmm.* … \(truncated; it had 1000000 characters\)$/);
});

test('an executor that stops reading for a while gets every task eventually', async (t) => {
  await scheduler.launch([taskOf('s0', sleeper('slow'))]);
  await known(agent, 'slow');
  const executor = await TestExecutor.subscribe(t, agent, scheduler, 'slow');
  await executor.next('SUBSCRIBED');
  await executor.next('LAUNCH');
  executor.pause();
  const data = new Uint8Array(8e6).fill(7);
  const ids = Array.from({ length: 10 }, (_, i) => `s${i + 1}`);
  for (const id of ids) await scheduler.launch([taskOf(id, sleeper('slow'), { data })]);
  // Later messages on every connection have arrived, so these are with the agent.
  await scheduler.launch([command('next', 'true')]);
  await scheduler.ended('next');
  executor.resume();
  for (const id of ids) {
    const { task } = (await executor.next('LAUNCH')) as { task: { task_id: unknown; data: string } };
    assert.deepEqual([task.task_id, Buffer.from(task.data, 'base64').equals(data)], [{ value: id }, true]);
  }
  assert.deepEqual(
    scheduler.statuses.filter(({ taskId }) => ids.includes(taskId)),
    [],
  );
});
