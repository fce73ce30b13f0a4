/** Beside which processes the commands of operators run, and as which user. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Executor } from '../../../../src/agent/core/state.js';
import { nestedRefusal } from '../../../../src/agent/shell/v1/container-permissions.js';
import { openProcess } from '../../../../src/agent/shell/v1/open-process.js';
import type { DockerSetup } from '../../../../src/containers/docker/setup.js';
import { type Access, createAccess } from '../../../../src/platform/http/access.js';
import type { TaskInfo } from '../../../../src/protocol/messages/task.js';
import type { ContainerId } from '../../../../src/protocol/schema/schema.js';
import { taskStatus } from '../../../builders.js';
import { executorInfo, Harness } from '../../core/harness.js';

const NOBODY = 65534;
const skip = process.getuid?.() !== 0 && 'only root can start processes of other users';

/** An executor with a running task, which has a container of its own. */
function executorWith(containerId: string, info: Partial<TaskInfo> = {}): Executor {
  const agent = Harness.registered();
  agent.running('t', { executor: executorInfo(), ...info });
  const [task] = agent.executor().launched.values();
  const containerStatus = { containerId: containerId as ContainerId };
  task!.statuses.push(taskStatus('t', 'TASK_RUNNING', { containerStatus }));
  return agent.executor();
}

test('a command in the container of a task gets nothing from processes of other users', { skip }, async () => {
  const value = `c${process.pid}.1`;
  const executor = { ...executorWith(value), user: null, directory: '/' };
  const variables = { METE_TASK_ID: `${value}/t`, MESOS_TASK_ID: 't', MESOS_SANDBOX: '/' };
  const open = (): ReturnType<typeof openProcess> => {
    const launch = { containerId: { value: 'session', parent: { value } }, command: { value: 'echo $OWNER' } };
    return openProcess(executor, launch, { setup: null, entrances: [], ended: undefined });
  };
  const start = async (uid: number, OWNER: string): Promise<() => void> => {
    const child = spawn('/bin/sleep', ['100'], { uid, cwd: '/', env: { ...variables, OWNER }, stdio: 'ignore' });
    await once(child, 'spawn');
    return () => void child.kill();
  };
  const ends = [await start(NOBODY, 'other')];
  try {
    await assert.rejects(open(), /cannot be found/);
    ends.push(await start(0, 'task'));
    assert.equal(await text((await open()).stdout), 'task\n');
  } finally {
    for (const end of ends) end();
  }
});

test('a command beside a task needs permission for the user of the task', () => {
  const framework = { info: { user: 'web', name: 'f', roles: ['ads'] } };
  const executor = { ...executorWith('c.1', { command: { value: 'sleep 9', user: 'root' } }), framework, user: 'web' };
  const asked: string[] = [];
  const approves: Access['approves'] = (_subject, action, user) => {
    // The subject is in no team.
    if (action === 'SHARE_ROLE') return false;

    asked.push(`${action} ${user}`);
    return !action.endsWith('_AS_USER');
  };
  const launch = { containerId: { value: 'x', parent: { value: 'c.1' } }, command: { value: 'id' } };
  const action = 'LAUNCH_NESTED_CONTAINER';
  const refusal = nestedRefusal({ ...createAccess({}), approves }, null, executor, launch, action);
  assert.match(refusal?.message ?? '', /needs a permission of launch_nested_containers_as_user.* for the user root/);
  assert.deepEqual(asked, ['LAUNCH_NESTED_CONTAINER web', 'LAUNCH_NESTED_CONTAINER_AS_USER root']);
});

test('the user of a command in a Docker container is a name, as in ACLs', async () => {
  const setup: DockerSetup = { containerizer: 'docker', socket: 'no-such-socket', name: 'c', body: null };
  const open = (user: string): ReturnType<typeof openProcess> => {
    const launch = { containerId: { value: 'session', parent: { value: 'c' } }, command: { value: 'id', user } };
    return openProcess({} as Executor, launch, { setup, entrances: [], ended: undefined });
  };
  for (const user of ['0', '0:0', 'root:root', '']) {
    await assert.rejects(open(user), { code: 'INVALID_ARGUMENT', field: 'user', value: user });
  }
  await assert.rejects(open('web'), { code: 'UNREACHABLE', field: 'docker-socket' });
});
