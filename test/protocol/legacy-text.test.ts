/** Reading facts from the sentences and task ids of releases and of Mesos. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportOf } from '../../src/agent/executor/command-task.js';
import {
  exitIn,
  exitInResponse,
  factsInError,
  factsInResponse,
  launchMsIn,
  launchTimeOf,
  refusesEnvPattern,
  storableInstance,
  storableJob,
  storableStatus,
  upgradeInstance,
  upgradeJob,
  upgradeMessage,
  upgradeStatus,
} from '../../src/protocol/legacy-text.js';
import type { Message } from '../../src/protocol/messages/messages.js';
import type { TaskStatus } from '../../src/protocol/messages/task.js';
import type { StoredInstance, StoredJob } from '../../src/protocol/stored/jobs.js';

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

test('reads the time of a launch from the id of a task', () => {
  const launchMs = 1_790_000_000_000;
  assert.equal(launchMsIn(`web.3.${launchMs.toString(36)}`), launchMs);
  assert.equal(launchMsIn(`array.7@5.${launchMs.toString(36)}`), launchMs);
  assert.equal(launchMsIn('web.3.'), 0);
});

function statusOf(fields: Partial<TaskStatus>): TaskStatus {
  return { taskId: 't' as never, state: 'TASK_FAILED', ...fields };
}

const EXITED = statusOf({ message: 'Command exited with status 3' });

test('adds fields only to the statuses of ended tasks that have none', () => {
  const taken = statusOf({ reason: 'REASON_CONTAINER_LAUNCH_FAILED', message: 'Port 80 is in use by another program' });
  assert.deepEqual(upgradeStatus(taken), { ...taken, takenPort: 80 });
  assert.deepEqual(upgradeStatus(EXITED), { ...EXITED, exitCode: 3 });

  const unchanged = [
    { ...EXITED, state: 'TASK_RUNNING', healthy: false },
    { ...EXITED, signal: 9 },
    statusOf({ state: 'TASK_FINISHED', message: 'Command exited with status 0' }),
    statusOf({ message: taken.message! }),
  ] as const;
  for (const status of unchanged) assert.equal(upgradeStatus(status), status);
});

test('adds the fields in every message that has statuses', () => {
  const messagesWith = (status: TaskStatus) =>
    [
      { type: 'UPDATE', status },
      { type: 'EXECUTOR_UPDATE', status },
      { type: 'STATUS_UPDATE', update: { status }, more: { taskIds: ['u'] } },
      { type: 'EXECUTOR_SUBSCRIBE', unacknowledgedUpdates: [{ status }] },
      { type: 'REREGISTER_AGENT', tasks: [{ statuses: [status] }, {}] },
      { type: 'COMPLETED_TASKS', tasks: [{ statuses: [status] }] },
    ] as unknown as Message[];
  assert.deepEqual(messagesWith(EXITED).map(upgradeMessage), messagesWith({ ...EXITED, exitCode: 3 }));
});

test("the end of any command is checkpointed in the releases' format, and restored", () => {
  const codes = Array.from({ length: 255 }, (_, i) => (i + 1) << 8);
  const signals = process.platform === 'linux' ? Array.from({ length: 64 }, (_, i) => i + 1) : [2, 9, 15];
  for (const waitStatus of [...codes, ...signals]) {
    const status = statusOf(reportOf(waitStatus) as Partial<TaskStatus>);
    const stored = storableStatus(status);
    assert.deepEqual(Object.keys(stored), ['taskId', 'state', 'message']);
    assert.deepEqual(upgradeStatus(stored), status);
  }
});

test('a field is stored if a reworded message does not imply it', () => {
  const status = statusOf({ message: 'It gave up', exitCode: 3 });
  assert.deepEqual(upgradeStatus(storableStatus(status)), status);

  const instance: StoredInstance = { index: 0, state: 'FAILED', message: 'It gave up', signal: 9, failedWith: 1 };
  assert.deepEqual(upgradeInstance(storableInstance(instance)), instance);

  const job = { message: 'the webhook is down', notificationLost: true } as StoredJob;
  assert.deepEqual(upgradeJob(storableJob(job)), job);
});

test("instances and jobs keep the releases' format while their messages imply the fields", () => {
  const gang = 'it was stopped with its gang, since instance 2 failed: ';
  const cases = [
    ['Command exited with status 3', { exitCode: 3 }],
    [`${gang}Command terminated with signal Killed`, { signal: 9, failedWith: 2 }],
    [`${gang}its health check failed: Command exited with status 1`, { failedWith: 2 }],
  ] as const;
  for (const [message, fields] of cases) {
    const released: StoredInstance = { index: 0, state: 'FAILED', message };
    assert.deepEqual(storableInstance({ ...released, ...fields }), released);
    assert.deepEqual(upgradeInstance(released), { ...released, ...fields });
  }

  const job = { message: 'it was skipped; a notification was not delivered: down' } as StoredJob;
  assert.deepEqual(storableJob({ ...job, notificationLost: true }), job);
  assert.equal(upgradeJob(job).notificationLost, true);
});

test('reads the message and the id in a response only if an older master has sent it', () => {
  const { message = '' } = EXITED;
  assert.deepEqual(exitInResponse({ message }), { exitCode: 3 });
  assert.deepEqual(exitInResponse({ message, exit_code: null, signal: null }), {});
  assert.deepEqual(exitInResponse({ message, exit_code: null, signal: 9 }), { signal: 9 });
  assert.equal(launchTimeOf({ id: `web.0.${(5000).toString(36)}` }), 5);
  assert.equal(launchTimeOf({ id: `web.0.${(5000).toString(36)}`, launched: 7 }), 7);
});

test('reads the facts of the errors that released masters send to frameworks', () => {
  const priority = { kind: 'ACL_DENIED', acl: 'set_priorities', priority: 11 };
  const cases = [
    ['Framework has been removed', { kind: 'FRAMEWORK_REMOVED' }],
    ['Framework failed over', { kind: 'FRAMEWORK_FAILED_OVER' }],
    ['Not authorized to register framework  with roles { a }', { kind: 'ACL_DENIED', acl: 'register_frameworks' }],
    ['bob is not authorized to set the priority 11 (ACL set_priorities)', { ...priority, principal: 'bob' }],
    ['An unauthenticated client is not authorized to set the priority 11 (ACL set_priorities)', priority],
    ["Role 'Framework has been removed' is invalid", {}],
  ] as const;
  for (const [message, facts] of cases) assert.deepEqual(factsInError(message), facts, message);
});

test('reads the facts of the error responses of released masters and agents', () => {
  const denied = (acl: string, more = {}): object => ({ kind: 'ACL_DENIED', acl, ...more });
  const parts = { field: 'job', value: 'web', cause: 'there is no such job', hint: 'see mete jobs or GET /jobs' };
  const cases = [
    [
      'bob is not authorized to use the role a (ACL register_frameworks)',
      denied('register_frameworks', { principal: 'bob' }),
    ],
    ['job a: bob is not authorized to use the secret s (ACL use_secrets)', denied('use_secrets', { principal: 'bob' })],
    ['An unauthenticated client is not authorized to run tasks as user root (ACL run_tasks)', denied('run_tasks')],
    ['403 Forbidden: it needs a permission of run_commands for web', denied('run_commands')],
    ['Jobs need an authenticated client, as frameworks do', { kind: 'PRINCIPAL_REQUIRED' }],
    ['there is no job web; mete jobs lists them', { kind: 'NO_SUCH_JOB' }],
    ['NOT_FOUND: job "web": there is no such job; see mete jobs or GET /jobs', { kind: 'NO_SUCH_JOB', ...parts }],
    ['NOT_FOUND: job "a b": there is no such job; see mete jobs or GET /jobs', { kind: 'NO_SUCH_JOB' }],
    [
      'Certificate rejected: it has expired; renew it',
      { kind: 'CERTIFICATE_REJECTED', cause: 'it has expired', hint: 'renew it' },
    ],
    ['401 Unauthorized: it is for an agent.', { kind: 'CERTIFICATE_REJECTED', cause: 'it is for an agent' }],
    ['401 Unauthorized.', {}],
    ['This master was started with --no-jobs', {}],
  ] as const;
  for (const [body, facts] of cases) assert.deepEqual(factsInResponse(body), facts, body);
});

test('distinguishes an envPatterns specifier that 0.2.0 rejects from other validation errors', () => {
  assert.ok(refusesEnvPattern('INVALID_ARGUMENT: envPatterns.SLURM_JOB_START_TIME "%S": %S has no meaning; use %j'));
  assert.ok(!refusesEnvPattern('INVALID_ARGUMENT: stdout "%S": %S has no meaning; use %j'));
});
