/** Secrets of tasks on a real cluster: tasks get them, and nothing else that mete writes or shows contains them. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { SchedulerDriver } from '../../src/framework/driver/shell/scheduler-driver.js';
import type { CommandInfo } from '../../src/protocol/messages/common.js';
import type { OperationMessage } from '../../src/protocol/messages/offer.js';
import type { ExecutorId, TaskId } from '../../src/protocol/schema/schema.js';
import type { TaskInfo, TaskStatus } from '../../src/protocol/messages/task.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

const STORED = 'qZ7-stored-in-a-file-of-the-agent';
const GIVEN = 'qZ7-given-by-the-framework';
const TOKEN = 'qZ7-token-in-a-volume';

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');

const VARIABLES: NonNullable<CommandInfo['environment']>['variables'] = [
  { name: 'STORED', type: 'SECRET', secret: { type: 'REFERENCE', reference: { name: 'db', key: 'password' } } },
  { name: 'GIVEN', type: 'SECRET', secret: { type: 'VALUE', value: { data: Buffer.from(GIVEN) } } },
];
const HASHES = 'for value in "$STORED" "$GIVEN"; do printf %s "$value" | sha256sum; done';

const RESOURCES: NonNullable<TaskInfo['resources']> = [
  { name: 'cpus', type: 'SCALAR', scalar: 0.1 },
  { name: 'mem', type: 'SCALAR', scalar: 32 },
];

function everyFile(directory: string): string[] {
  return readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

describe('secrets of tasks', () => {
  let ground: Ground;
  let cluster: Cluster;
  let driver: SchedulerDriver;
  const statuses: TaskStatus[] = [];
  const wanted: ((agentId: TaskInfo['agentId']) => OperationMessage)[] = [];

  before(async () => {
    ground = await openGround();
    const secrets = join(ground.directory, 'secrets');
    mkdirSync(join(secrets, 'db'), { recursive: true, mode: 0o700 });
    writeFileSync(join(secrets, 'db/password'), `${STORED}\n`);
    writeFileSync(join(secrets, 'token'), TOKEN);
    cluster = await startCluster(ground, PORTABLE, {
      agents: 1,
      resources: 'cpus:4;mem:4096;disk:100',
      masterFlags: ['--journal', join(ground.directory, 'journal'), '--log-level', 'debug'],
      agentFlags: ['--secret-dir', secrets, '--log-level', 'debug'],
    });
    driver = new SchedulerDriver(
      {
        resourceOffers: (_driver, offers) => {
          for (const { id, agentId, resources } of offers) {
            const isEnough = resources.some(({ name, scalar = 0 }) => name === 'cpus' && scalar >= 1);
            const operation = isEnough ? wanted.shift()?.(agentId) : undefined;
            if (operation === undefined) driver.declineOffer(id, { refuseSeconds: 0.1 });
            else driver.acceptOffers([id], [operation], { refuseSeconds: 0 });
          }
        },
        statusUpdate: (_driver, status) => void statuses.push(status),
      },
      {
        masters: [cluster.master],
        frameworkInfo: { user: userInfo().username, name: 'secrets', checkpoint: true },
        transport: 'ws',
      },
    );
    await driver.start();
  });
  after(async () => {
    driver.stop();
    await ground.close();
  });

  const launch = (make: (agentId: TaskInfo['agentId']) => OperationMessage): void => {
    wanted.push(make);
    driver.reviveOffers();
  };
  const command = (id: string, info: Partial<TaskInfo>): void =>
    launch((agentId) => {
      const task = { name: id, taskId: id as TaskId, agentId, resources: RESOURCES, ...info };
      return { type: 'LAUNCH', launch: { taskInfos: [task] } };
    });
  const status = (id: string, state: string): Promise<TaskStatus> => {
    const find = (): TaskStatus | undefined => statuses.find((seen) => seen.taskId === id && seen.state === state);
    return waitFor(`${id} to be ${state}`, find, () => statuses);
  };
  const outputs = (): string =>
    everyFile(join(cluster.agents[0]!.workDir, 'slaves'))
      .filter((path) => path.endsWith('/stdout'))
      .map((path) => readFileSync(path, 'utf8'))
      .join('\n');

  test('[B96] a task gets references and values as variables, and files in memory until it ends', async () => {
    const secret = { type: 'REFERENCE', reference: { name: 'token' } } as const;
    const volume = { mode: 'RO', containerPath: 'config/token', source: { type: 'SECRET', secret } } as const;
    const wait = 'while [ ! -e go ]; do sleep 0.1; done';
    const value = [HASHES, 'sha256sum < config/token', 'stat -Lc %a config/token', wait].join('; ');
    command('task', {
      command: { value, environment: { variables: VARIABLES } },
      container: { type: 'MESOS', volumes: [volume] },
    });
    await status('task', 'TASK_RUNNING');
    const lines = await waitFor('the output', () => /400/.test(outputs()) && outputs(), outputs);
    for (const text of [STORED, GIVEN, TOKEN]) assert.ok(lines.includes(hashOf(text)), lines);
    const shown = await Promise.all(
      [cluster.master, cluster.agents[0]!.address].flatMap((address) =>
        ['/state', '/tasks', '/metrics/snapshot'].map(async (path) => {
          return (await fetch(`http://${address}${path}`)).text();
        }),
      ),
    );
    assert.ok(shown.some((text) => text.includes('"task"')));
    for (const text of shown) assert.ok(!text.includes('qZ7'));
    const output = everyFile(cluster.agents[0]!.workDir).find((path) => path.endsWith('/stdout'))!;
    const run = dirname(output);
    const file = join(run, 'config/token');
    assert.equal(statSync(file).size, TOKEN.length);
    writeFileSync(join(run, 'go'), '');
    await status('task', 'TASK_FINISHED');
    await waitFor('the file to be removed', () => !existsSync(file));
  });

  const group = (id: string, value: string, container?: TaskInfo['container']): void =>
    launch((agentId) => {
      const task = { name: id, taskId: id as TaskId, agentId, resources: RESOURCES };
      const shell = { value: `{ ${value}; } | sha256sum`, environment: { variables: VARIABLES } };
      const tasks = [{ ...task, command: shell, ...(container === undefined ? {} : { container }) }];
      const resources = [...RESOURCES, { name: 'disk', type: 'SCALAR' as const, scalar: 1 }];
      const executor = { type: 'DEFAULT', executorId: `pod-${id}` as ExecutorId, resources } as const;
      return { type: 'LAUNCH_GROUP', launchGroup: { executor, taskGroup: { tasks } } };
    });
  const hashOfAll = (texts: readonly string[]): string => hashOf(texts.map((text) => `${hashOf(text)}  -\n`).join(''));

  test('[B96] the tasks of a group get them, too', async () => {
    group('g', HASHES);
    await status('g', 'TASK_FINISHED');
    assert.ok(outputs().includes(hashOfAll([STORED, GIVEN])));
    const secret = { type: 'REFERENCE', reference: { name: 'token' } } as const;
    const volume = { mode: 'RO', containerPath: 'config/token', source: { type: 'SECRET', secret } } as const;
    group('v', `${HASHES}; sha256sum < config/token`, { type: 'MESOS', volumes: [volume] });
    await status('v', 'TASK_FINISHED');
    assert.ok(outputs().includes(hashOfAll([STORED, GIVEN, TOKEN])));
  });

  test('[B96] a task with an unknown secret fails, and the error names it', async () => {
    const secret = { type: 'REFERENCE', reference: { name: 'none' } } as const;
    const environment = { variables: [{ name: 'A', type: 'SECRET' as const, secret }] };
    command('lost', { command: { value: 'true', environment } });
    const { message = '' } = await status('lost', 'TASK_FAILED');
    assert.match(message, /secret "none": this agent does not have it/);
  });

  test('[B96] neither journal, logs, checkpoint nor sandboxes contain a secret', () => {
    const files = everyFile(ground.directory).filter((path) => !path.startsWith(join(ground.directory, 'secrets')));
    assert.ok(files.some((path) => path.endsWith('/journal')) && files.some((path) => path.includes('/meta/')));
    const forms = [STORED, GIVEN, TOKEN].flatMap((text) => [text, Buffer.from(text).toString('base64').slice(0, -4)]);
    for (const path of files) {
      const content = readFileSync(path);
      for (const form of forms) assert.ok(!content.includes(form), path);
    }
  });
});
