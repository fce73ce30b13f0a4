/** HEALTHCHECK of images: as a health check of the task, on a real agent whose default user replaces root. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { healthCheckOf } from '../../../src/containers/oci/image-health-check.js';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import type { ImageHealthcheck } from '../../../src/containers/images/images.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { defaultExecutorOf, startCluster, type TestCluster, type TestScheduler } from '../../agent/shell/cluster.js';
import { busyboxLayer, PLAIN, SKIP as skip, storeOf } from './busybox.js';
import { openContainers } from './containers.js';

const DEFAULTS: ImageHealthcheck = {
  test: ['CMD', 'true'],
  retries: 0,
  intervalSeconds: 0,
  timeoutSeconds: 0,
  startPeriodSeconds: 0,
  startIntervalSeconds: 0,
};
const OFTEN = { intervalSeconds: 0.05, retries: 1000 };
const NEVER = { intervalSeconds: 100_000, startPeriodSeconds: 100_000 };

const shell = (line: string, more: Partial<ImageHealthcheck> = OFTEN): { readonly healthcheck: ImageHealthcheck } => ({
  healthcheck: { ...DEFAULTS, test: ['CMD-SHELL', line], ...more },
});

const IMAGES = {
  healthy: { healthcheck: { ...DEFAULTS, test: ['CMD', '/bin/test', '-e', 'up'], ...OFTEN } },
  slow: shell('test -e up', { ...NEVER, startIntervalSeconds: 0.05 }),
  broken: shell('echo page; id -un; exit 3', { ...OFTEN, retries: 2 }),
  own: { ...shell('-e up'), shell: ['/bin/test'] },
};

let cluster: TestCluster;
let scheduler: TestScheduler;
let workDir: string;

function task(taskId: string, name: string, more: Partial<TaskInfo> = {}): Partial<TaskInfo> {
  const container = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name } } } } as const;
  return { taskId: taskId as TaskId, command: { value: 'touch up; sleep 1000' }, container, ...more };
}

function sandboxOf(executorId: string): string {
  const frameworks = join(workDir, 'slaves', scheduler.statuses[0]!.agentId!, 'frameworks');
  return join(frameworks, scheduler.frameworkId, 'executors', executorId, 'runs/latest');
}

async function kill(taskId: string): Promise<void> {
  scheduler.send({ type: 'KILL', taskId: taskId as TaskId });
  await scheduler.ended(taskId);
}

before(async () => {
  if (skip !== false) return;
  cluster = await startCluster();
  workDir = join(cluster.root, 'agent');
  const images = storeOf([busyboxLayer(join(cluster.root, 'layer'))], { user: 'web' }, IMAGES);
  await cluster.addAgent({
    workDir,
    core: { version: '1.11.0', registrationBackoffMs: 10, defaultTaskUser: 'nobody' },
    containerizers: [createMesosContainerizer(openContainers(workDir, images))],
  });
  scheduler = await cluster.addFramework({ user: 'root' });
});

after(async () => {
  if (skip === false) await cluster.close();
});

test('HEALTHCHECK of an image has the times and kinds of Docker', () => {
  const checkOf = (healthcheck: Partial<ImageHealthcheck>, own: readonly string[] = []) =>
    healthCheckOf({ ...PLAIN, healthcheck: { ...DEFAULTS, ...healthcheck }, shell: own });
  const usual = checkOf({});
  assert.deepEqual(usual, {
    type: 'COMMAND',
    command: { shell: false, value: 'true', arguments: ['true'] },
    log: 'healthcheck.log',
    delaySeconds: 30,
    intervalSeconds: 30,
    timeoutSeconds: 30,
    gracePeriodSeconds: 0,
    startIntervalSeconds: 5,
    consecutiveFailures: 3,
  });
  const times = { intervalSeconds: 60, timeoutSeconds: 2, startPeriodSeconds: 90, startIntervalSeconds: 1, retries: 7 };
  assert.deepEqual(checkOf(times), {
    ...usual,
    delaySeconds: 1,
    intervalSeconds: 60,
    timeoutSeconds: 2,
    gracePeriodSeconds: 90,
    startIntervalSeconds: 1,
    consecutiveFailures: 7,
  });
  const inShell = { test: ['CMD-SHELL', 'a | b'] };
  assert.deepEqual(checkOf(inShell)?.command?.arguments, ['/bin/sh', '-c', 'a | b']);
  assert.deepEqual(checkOf(inShell, ['/bin/bash', '-ec'])?.command?.arguments, ['/bin/bash', '-ec', 'a | b']);
  for (const none of [['NONE'], ['CMD'], ['HTTP', '/']]) assert.equal(checkOf({ test: none }), undefined);
  assert.equal(healthCheckOf(PLAIN), undefined);
});

test('a task is healthy when the HEALTHCHECK of its image succeeds', { skip }, async () => {
  for (const name of ['healthy', 'slow', 'own']) {
    await scheduler.launch([task(name, name)]);
    await scheduler.status(name, ({ healthy }) => healthy === true);
    await kill(name);
  }
});

test('a task is killed when the HEALTHCHECK of its image fails too often', { skip }, async () => {
  await scheduler.launch([task('broken', 'broken')]);
  const failure = 'Command exited with status 3';
  await scheduler.status('broken', ({ healthy: found, message }) => found === false && message === failure);
  const { state, healthy, message = '' } = await scheduler.ended('broken');
  assert.deepEqual([state, healthy], ['TASK_KILLED', false]);
  assert.match(message, /^Its health check failed too often\. Command terminated with signal /);
  assert.equal(readFileSync(join(sandboxOf('broken'), 'healthcheck.log'), 'utf8'), 'page\nweb\n');
  assert.equal(readFileSync(join(sandboxOf('broken'), 'stderr'), 'utf8'), '');
});

test('the health check of a task replaces that of its image', { skip }, async () => {
  const healthCheck = { type: 'COMMAND', command: { value: 'true' }, delaySeconds: 0, intervalSeconds: 0.05 } as const;
  await scheduler.launch([task('replaced', 'broken', { healthCheck })]);
  await scheduler.status('replaced', ({ healthy }) => healthy === true);
  await kill('replaced');
  assert.equal(existsSync(join(sandboxOf('replaced'), 'healthcheck.log')), false);
});

test('tasks of a group run as the user of their image, and have its HEALTHCHECK', { skip }, async () => {
  const value = 'id -un; touch up; while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.1; done';
  const plain = { taskId: 'plain' as TaskId, command: { value: 'id -un' } };
  await scheduler.launchGroup(defaultExecutorOf('group'), [task('grouped', 'healthy', { command: { value } }), plain]);
  await scheduler.status('grouped', ({ healthy }) => healthy === true);
  writeFileSync(join(sandboxOf('group'), 'tasks/grouped/go'), '');
  for (const [taskId, user] of [
    ['grouped', 'web'],
    ['plain', 'nobody'],
  ] as const) {
    assert.equal((await scheduler.ended(taskId)).state, 'TASK_FINISHED');
    assert.equal(readFileSync(join(sandboxOf('group'), 'tasks', taskId, 'stdout'), 'utf8'), `${user}\n`);
  }
});
