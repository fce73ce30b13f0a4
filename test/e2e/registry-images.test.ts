/**
 * An image in a registry with a password, from its push to a container on an agent that never saw it: the framework
 * gives the credentials, the container has its limits and secrets, and outlives its agent, which is killed.
 */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { SchedulerDriver } from '../../src/framework/driver/shell/scheduler-driver.js';
import type { ContainerInfo } from '../../src/protocol/messages/container.js';
import type { Secret } from '../../src/protocol/messages/secret.js';
import type { TaskInfo, TaskStatus } from '../../src/protocol/messages/task.js';
import type { TaskId } from '../../src/protocol/schema/schema.js';
import { NO_CGROUPS } from '../containers/cgroups/no-cgroups.js';
import { SKIP } from '../containers/oci/busybox.js';
import {
  type DockerRegistry,
  loginFor,
  NO_REGISTRY,
  pushImage,
  startDockerRegistry,
} from '../containers/images/docker-registry.js';
import { buildBusybox } from '../containers/images/fixtures.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

const RESOURCES: NonNullable<TaskInfo['resources']> = [
  { name: 'cpus', type: 'SCALAR', scalar: 0.1 },
  { name: 'mem', type: 'SCALAR', scalar: 64 },
];
const LIMIT_BYTES = 96 * 2 ** 20;

const stored = (name: string): Secret => ({ type: 'REFERENCE', reference: { name } });
const given = (text: string): Secret => ({ type: 'VALUE', value: { data: Buffer.from(text) } });

describe('an image in a registry with a password', { skip: SKIP || NO_REGISTRY }, () => {
  let ground: Ground;
  let cluster: Cluster;
  let registry: DockerRegistry;
  let driver: SchedulerDriver;
  let image: string;
  const wanted: Partial<TaskInfo>[] = [];
  const statuses: TaskStatus[] = [];

  before(async () => {
    ground = await openGround();
    const [folder, secrets] = ['registry', 'secrets'].map((name) => join(ground.directory, name));
    for (const path of [folder!, secrets!]) mkdirSync(path, { mode: 0o700 });
    registry = await startDockerRegistry(folder!);
    image = pushImage(buildBusybox(ground.directory, '1'), registry.host);
    writeFileSync(join(secrets!, 'registry'), loginFor(registry.host));
    writeFileSync(join(secrets!, 'token'), 'a token\n');
    const agentFlags = ['--secret-dir', secrets!, '--docker-registry', folder!];
    cluster = await startCluster(ground, PORTABLE, { agents: 1, agentFlags });
    driver = new SchedulerDriver(
      {
        resourceOffers: (_driver, offers) => {
          for (const { id, agentId } of offers) {
            const info = wanted.shift();
            if (info === undefined) driver.declineOffer(id, { refuseSeconds: 0.1 });
            else driver.launchTasks([id], [{ ...info, agentId } as TaskInfo], { refuseSeconds: 0 });
          }
        },
        statusUpdate: (_driver, status) => void statuses.push(status),
      },
      { masters: [cluster.master], frameworkInfo: { user: 'root', name: 'images', checkpoint: true }, transport: 'ws' },
    );
    await driver.start();
  });
  after(async () => {
    driver?.stop();
    await ground?.close();
    await registry?.close();
  });

  /** Launches a command in the image, which is pulled anew; `config`: credentials of the framework. */
  const launch = (id: string, value: string, config?: Secret, more: Partial<ContainerInfo> = {}): void => {
    const docker = { name: image, ...(config === undefined ? {} : { config }) };
    const mesos = { image: { type: 'DOCKER', cached: false, docker } } as const;
    const container: ContainerInfo = { type: 'MESOS', mesos, ...more };
    wanted.push({ name: id, taskId: id as TaskId, resources: RESOURCES, command: { value }, container });
    driver.reviveOffers();
  };
  const status = (id: string, ...states: string[]): Promise<TaskStatus> => {
    const isWanted = ({ taskId, state }: TaskStatus): boolean => taskId === id && states.includes(state);
    const find = (): TaskStatus | undefined => statuses.find(isWanted);
    return waitFor(`${id} to be ${states.join(' or ')}`, find, () => statuses);
  };

  test('[C89] only the right credentials get the image, and no error shows them', async () => {
    launch('anonymous', 'exit 0');
    assert.match((await status('anonymous', 'TASK_FAILED')).message!, /it requires credentials/);
    launch('wrong', 'exit 0', given(loginFor(registry.host, 'hunter2')));
    const { message = '' } = await status('wrong', 'TASK_FAILED');
    assert.match(message, /the credentials are invalid/);
    assert.doesNotMatch(message, /hunter2|auths/);
    launch('right', 'exit 0', given(loginFor(registry.host)));
    const { state, message: text } = await status('right', 'TASK_FINISHED', 'TASK_FAILED');
    assert.equal(state, 'TASK_FINISHED', text);
  });

  test('[C71] [C87] a container has its limits and secrets, and survives the death of its agent', async () => {
    const limits = '/sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory.max';
    const look = `busybox id -u; busybox cat /run/token; busybox cat ${limits} 2>/dev/null`;
    const wait = 'while [ ! -e $MESOS_SANDBOX/go ]; do busybox sleep 0.1; done; echo end; exit 4';
    const source = { type: 'SECRET', secret: stored('token') } as const;
    const volumes = [{ mode: 'RO', containerPath: '/run/token', source } as const];
    launch('survivor', `${look}; ${wait}`, stored('registry'), { volumes });
    const { agentId, message } = await status('survivor', 'TASK_RUNNING', 'TASK_FAILED');
    const {
      frameworks: [framework],
    } = await cluster.state();
    const [agent] = cluster.agents;
    const executors = join(agent!.workDir, 'slaves', agentId!, 'frameworks', framework!.id, 'executors');
    const sandbox = join(executors, 'survivor/runs/latest');
    const output = (): string => readFileSync(join(sandbox, 'stdout'), 'utf8');
    const lines = NO_CGROUPS === false ? ['1000', 'a token', String(LIMIT_BYTES)] : ['1000', 'a token'];
    await waitFor(
      'the output',
      () => output().startsWith(`${lines.join('\n')}\n`),
      () => [message, output()],
    );
    process.kill(agent!.running.pid, 'SIGKILL');
    await cluster.restart(agent!);
    writeFileSync(join(sandbox, 'go'), '');
    assert.match((await status('survivor', 'TASK_FAILED')).message!, /Command exited with status 4/);
    assert.match(output(), /\nend\n$/);
  });
});
