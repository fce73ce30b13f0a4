/** Programs find an account for a task user, on a real agent: with an image and without. */
import assert from 'node:assert/strict';
import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { findUser } from '../../../src/containers/launch/users.js';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { startCluster, type TestCluster, type TestScheduler } from '../../agent/shell/cluster.js';
import { busyboxLayer, SKIP as skip, storeOf } from './busybox.js';
import { openContainers } from './containers.js';

const UID = 60577;
const LOGIN = `mete-task-${UID}`;

let cluster: TestCluster;
let scheduler: TestScheduler;

before(async () => {
  if (skip !== false) return;
  cluster = await startCluster();
  chmodSync(cluster.root, 0o755);

  const workDir = join(cluster.root, 'agent');
  const images = storeOf([busyboxLayer(join(cluster.root, 'layer'))]);
  await cluster.addAgent({
    workDir,
    core: { version: '1.11.0', registrationBackoffMs: 10, taskUsersBy: 'principal' },
    taskUids: { first: UID, last: UID },
    containerizers: [createMesosContainerizer(openContainers(workDir, images))],
  });
  scheduler = await cluster.addFramework({ user: 'mete-task/principal/' });
});

after(async () => {
  if (skip === false) await cluster.close();
});

async function outputOf(id: string, value: string, more: Partial<TaskInfo> = {}): Promise<string> {
  await scheduler.launch([{ taskId: id as TaskId, command: { value }, ...more }]);
  const { state, message, agentId } = await scheduler.ended(id);
  assert.equal(state, 'TASK_FINISHED', message);

  const framework = join(cluster.root, 'agent/slaves', agentId!, 'frameworks', scheduler.frameworkId);
  return readFileSync(join(framework, 'executors', id, 'runs/latest/stdout'), 'utf8');
}

test('a task user has a name and a writable home, which no other task can select', { skip }, async () => {
  const output = await outputOf('plain', `touch ~${LOGIN}/file && echo $(whoami) $(id -gn) $USER`);

  assert.equal(output, `${LOGIN} ${LOGIN} ${LOGIN}\n`);
  assert.doesNotMatch(readFileSync('/etc/passwd', 'utf8'), /mete-task/);
  assert.throws(() => findUser(LOGIN), /the agent chooses the task user/);
});

test('in a container, a task user has a name beside the accounts of the image', { skip }, async () => {
  const container = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'any' } } } } as const;
  const output = await outputOf('image', 'echo $(id -un) $(id -gn) $(id -u web)', { container });

  assert.equal(output, `${LOGIN} ${LOGIN} 1234\n`);
});
