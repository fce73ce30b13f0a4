/** A time limit that changes while its task runs. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { RunningTask } from '../../../src/agent/executor/running-task.js';
import { awaitLimit, changeLimit } from '../../../src/agent/executor/time-limit.js';
import { limitIn, limitText } from '../../../src/protocol/messages/time-limit.js';

function taskWithLimit(context: TestContext, limitMs: number): { task: RunningTask; pass: (ms: number) => void } {
  context.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  context.mock.method(performance, 'now', () => Date.now());

  const fields = { info: {}, handle: { kill: () => undefined }, timer: null, killed: false, timedOut: false };
  const task = { ...fields, startMs: 0, limitMs } as unknown as RunningTask;
  awaitLimit(task);

  return { task, pass: (ms) => context.mock.timers.tick(ms) };
}

test('a longer limit counts from the start of the task', (context) => {
  const { task, pass } = taskWithLimit(context, 1000);
  pass(900);
  changeLimit(task, 5000);

  pass(4099);
  assert.equal(task.timedOut, false);

  pass(1);
  assert.equal(task.cause, 'It exceeded its time limit of 5secs.');
});

test('a task whose limit is lifted runs on, and one that is past its new limit ends', (context) => {
  const { task, pass } = taskWithLimit(context, 1000);
  changeLimit(task, Infinity);

  pass(60_000);
  assert.equal(task.timedOut, false);

  changeLimit(task, 2000);
  pass(1);
  assert.equal(task.timedOut, true);
});

test('a limit is read as it was written, and other messages are no limits', () => {
  const texts = [limitText(1500.2), limitText(null), 'limit -1', 'limit 1 ', 'signal USR1'];

  assert.deepEqual(texts.map(limitIn), [1501, Infinity, null, null, null]);
});
