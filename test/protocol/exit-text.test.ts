/** Reading facts from the sentences of executors, and from task ids. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportOf } from '../../src/agent/executor/command-task.js';
import { exitIn, withEndFields, withEndsInCall } from '../../src/protocol/messages/exit-text.js';
import type { ExecutorCall } from '../../src/protocol/messages/messages.js';
import type { TaskStatus } from '../../src/protocol/messages/task.js';
import { sequenceIn } from '../../src/protocol/task-sequence.js';

test('reads exit codes and signals from the sentences of releases and of Mesos', () => {
  const cases = [
    ['Command exited with status 3', { exitCode: 3 }],
    ['Container exited with status 137', { exitCode: 137 }],
    ['Command exited with status 0, but 5 bytes of its output are missing', { exitCode: 0 }],
    ['It exceeded its time limit of 1s. Command terminated with signal Terminated', { signal: 15 }],
    ['Command terminated with signal Segmentation fault (core dumped)', { signal: 11 }],
    ['Command terminated with signal SIGSYS', { signal: 31 }],
    ['Command terminated with signal Unknown signal 40', { signal: 40 }],
    ['NOT_AVAILABLE: command "x": it cannot be started: no such file: /x (ENOENT); install it', { exitCode: 127 }],
    ['the container cannot be started: exec: permission denied (EACCES)', { exitCode: 126 }],
    ['Failed to launch container: the plugin failed: it exited with status 1', {}],
    ['Executor terminated', {}],
  ] as const;
  for (const [message, exit] of cases) assert.deepEqual(exitIn(message), exit, message);
});

test('reads the sequence number of a launch from the id of a task', () => {
  const sequence = 1_790_000_000_000;
  assert.equal(sequenceIn(`web.3.${sequence.toString(36)}`), sequence);
  assert.equal(sequenceIn(`array.7@5.${sequence.toString(36)}`), sequence);
  assert.equal(sequenceIn('web.3.'), 0);
});

function statusOf(fields: Partial<TaskStatus>): TaskStatus {
  return { taskId: 't' as never, state: 'TASK_FAILED', ...fields };
}

const EXITED = statusOf({ message: 'Command exited with status 3' });

test('adds fields only to the statuses of ended tasks that have none', () => {
  const taken = statusOf({ reason: 'REASON_CONTAINER_LAUNCH_FAILED', message: 'Port 80 is in use by another program' });
  assert.deepEqual(withEndFields(taken), { ...taken, takenPort: 80 });
  assert.deepEqual(withEndFields(EXITED), { ...EXITED, exitCode: 3 });

  const unchanged = [
    { ...EXITED, state: 'TASK_RUNNING', healthy: false },
    { ...EXITED, signal: 9 },
    statusOf({ state: 'TASK_FINISHED', message: 'Command exited with status 0' }),
    statusOf({ message: taken.message! }),
  ] as const;
  for (const status of unchanged) assert.equal(withEndFields(status), status);
});

test('adds the fields in each call of an executor that has statuses', () => {
  const callsWith = (status: TaskStatus) =>
    [
      { type: 'EXECUTOR_UPDATE', status },
      { type: 'EXECUTOR_SUBSCRIBE', unacknowledgedUpdates: [{ status }] },
    ] as unknown as ExecutorCall[];
  assert.deepEqual(callsWith(EXITED).map(withEndsInCall), callsWith({ ...EXITED, exitCode: 3 }));
});

test('the end of any command follows from its message, which is all that checkpoints of 0.7.0 have', () => {
  const codes = Array.from({ length: 255 }, (_, i) => (i + 1) << 8);
  const signals = process.platform === 'linux' ? Array.from({ length: 64 }, (_, i) => i + 1) : [2, 9, 15];
  for (const waitStatus of [...codes, ...signals]) {
    const status = statusOf(reportOf(waitStatus) as Partial<TaskStatus>);
    assert.deepEqual(withEndFields(statusOf({ message: status.message! })), status);
  }
});
