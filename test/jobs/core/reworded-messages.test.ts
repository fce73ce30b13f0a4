/** What jobs and clients do with the end of a task depends on its fields, and never on the words of its message. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { instanceTasks } from '../../../src/clients/columns/jobs.js';
import { exitCodeOf, hasOwnExit } from '../../../src/framework/task/shell/exit-code.js';
import { amend } from '../../../src/jobs/core/state.js';
import { handleStatus } from '../../../src/jobs/core/statuses.js';
import { messageOf } from '../../../src/jobs/core/view.js';
import { recordOf } from '../../../src/jobs/shell/job-record.js';
import type { JobSummary } from '../../../src/protocol/job-responses.js';
import type { TaskJson } from '../../../src/protocol/master-responses.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import type { TaskStatus } from '../../../src/protocol/messages/task.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

/** The words of the releases for other ends, and words that no release has used. */
const MESSAGES = ['Command exited with status 7', 'Port 1 is in use by another program', 'It gave up'];

function found(on: ControlledCluster) {
  const { state } = on.cluster.jobs!;
  return { state, job: state.jobs.get('web')! };
}

/** Runs a job, and ends the task of its last instance with these fields. */
function endedWith(spec: Partial<JobSpec>, fields: Partial<TaskStatus>): ControlledCluster {
  const on = new ControlledCluster(1);
  on.create({ restart: 'never', ...spec });
  on.advance(3000);

  const { state, job } = found(on);
  const taskId = job.instances.get(job.instances.size - 1)!.task!.id;
  handleStatus(state, { taskId, state: 'TASK_FAILED', ...fields }, state.nowMs, []);
  return on;
}

test('the exit of an instance is that of the fields of its status', () => {
  for (const message of MESSAGES) {
    for (const [fields, expected] of [
      [{ exitCode: 3 }, [3, null]],
      [{ signal: 9 }, [null, 9]],
      [{}, [null, null]],
    ] as const) {
      const on = endedWith({}, { message, ...fields });
      const [record] = recordOf(found(on), on.job()).instances;
      const [view] = on.view().instances;
      assert.deepEqual([record?.exit_code, record?.signal], expected, message);
      assert.deepEqual([view?.exit_code, view?.signal], expected, message);
    }
  }
});

test('a task with a taken port starts again, and one that only says so has failed', () => {
  for (const message of MESSAGES) {
    const status = { reason: 'REASON_CONTAINER_LAUNCH_FAILED', message } as const;
    assert.equal(endedWith({}, { ...status, takenPort: 31_000 }).view().instances[0]?.state, 'BACKOFF');
    assert.equal(endedWith({}, status).view().instances[0]?.state, 'FAILED');
  }
});

test('a gang names the instance that has failed, also under a new leader', () => {
  const on = new ControlledCluster(1);
  on.create({ gang: true, count: 2, restart: 'never' });
  on.advance(3000);
  const { state, job } = found(on);
  const message = 'it was stopped with its gang, or so it claims';
  handleStatus(
    state,
    { taskId: job.instances.get(1)!.task!.id, state: 'TASK_FAILED', message, exitCode: 3 },
    state.nowMs,
    [],
  );

  for (const step of [() => undefined, () => on.failOver()]) {
    step();
    on.advance(30_000);
    const shown = on.view().instances.map((instance) => [instance.state, instance.exit_code, instance.failed_with]);
    assert.deepEqual(shown, [
      ['FAILED', 3, 1],
      ['FAILED', 3, null],
    ]);
    assert.deepEqual(messageOf(found(on).state, found(on).job), { text: `instance 1: ${message}`, isOfInstance: true });
  }
});

test('a lost notification is noted once, until the message of the job is replaced', () => {
  const on = new ControlledCluster(1);
  on.response = { outcome: 'rejected', reason: 'down' };
  on.create({ labels: ends('fail', 100), notify: { url: 'http://hooks.example/mete' } });
  on.advance(60_000);
  const noteAgain = (changes: Parameters<typeof amend>[2]): string | undefined => {
    const before = on.notified.length;
    amend(found(on).state, found(on).job, changes);
    on.advance(1_000_000);
    assert.ok(on.notified.length > before);
    return found(on).job.stored.message;
  };
  assert.equal(noteAgain({ message: 'the webhook is down', notificationLost: true }), 'the webhook is down');
  assert.equal(noteAgain({ message: 'other news' }), 'other news; a notification was not delivered: down');
});

test('the exit code of a client is that of the fields', () => {
  for (const message of MESSAGES) {
    const failed = { state: 'TASK_FAILED', message } as const;
    const statuses = [{ ...failed, exitCode: 3 }, { ...failed, signal: 9 }, failed];
    assert.deepEqual(statuses.map(exitCodeOf), [3, 137, 1]);
    assert.deepEqual(statuses.map(hasOwnExit), [true, true, false]);
  }
});

test('the tasks of a job are selected and sorted by their sequence numbers, whatever the clocks say', () => {
  const task = (id: string, launched: number): TaskJson => ({ id, name: 'web.0', launched }) as TaskJson;
  const tasks = [task('web.0.b', 5), task('web.0.a', 20), task('web.0.9', 30)];
  const job = { name: 'web', created: 10, created_sequence: 10 } as JobSummary;
  assert.deepEqual(instanceTasks(job, tasks), [tasks[1], tasks[0]]);
});
