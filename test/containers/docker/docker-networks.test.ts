/** Docker containers in a network of the Docker Engine, which runs in a network namespace of this test. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { openDockerContainerizer } from '../../../src/containers/docker/containerizer.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { startCluster } from '../../agent/shell/cluster.js';
import { isInside, missing, run, runInside } from '../cni/own-namespace.js';
import { IMAGE, missing as noDocker, startDocker } from './docker-daemon.js';

const PORTS = [31005, 31006] as const;

if (!isInside) {
  test('[C72] containers join networks of Docker and publish ports', { skip: noDocker || missing }, () => {
    runInside(import.meta.filename);
  });
} else {
  delete process.env['METE_TEST_DOCKER'];
  const daemon = await startDocker(['--bip=10.79.0.1/24']);
  after(() => daemon.close());
  const cluster = await startCluster();
  after(() => cluster.close());
  const workDir = join(cluster.root, 'agent');
  mkdirSync(workDir);
  const containerizer = await openDockerContainerizer({
    socket: daemon.socket,
    workDir,
    removeDelayMs: 0,
    killOrphans: true,
    sandboxDirectory: '/mnt/mesos/sandbox',
    allowPrivileged: false,
    enforcesCpus: false,
    limitsSwap: false,
    login: () => Promise.resolve(null),
    log: () => undefined,
  });
  await cluster.addAgent({ workDir, containerizers: [containerizer] });
  const scheduler = await cluster.addFramework({ user: 'root' });

  /** Runs a web server that publishes a port. Returns the network that its status names. */
  const serve = async (
    taskId: string,
    hostPort: number,
    docker: Partial<NonNullable<ContainerInfo['docker']>>,
    networkInfos: NonNullable<ContainerInfo['networkInfos']> = [],
  ): Promise<NonNullable<ContainerInfo['networkInfos']>[number]> => {
    const portMappings = [{ hostPort, containerPort: 80, protocol: 'tcp' }];
    const container: ContainerInfo = {
      type: 'DOCKER',
      docker: { image: IMAGE, portMappings, ...docker },
      networkInfos,
      hostname: taskId,
    };
    const healthCheck: NonNullable<TaskInfo['healthCheck']> = {
      type: 'HTTP',
      http: { port: 80, path: '/etc/hostname' },
      delaySeconds: 0,
      intervalSeconds: 0.2,
    };
    const resources: NonNullable<TaskInfo['resources']> = [
      { name: 'cpus', type: 'SCALAR', scalar: 0.1 },
      { name: 'mem', type: 'SCALAR', scalar: 32 },
      { name: 'ports', type: 'RANGES', ranges: [{ begin: hostPort, end: hostPort }] },
    ];
    const command = { value: 'exec httpd -f -p 80 -h /' };
    await scheduler.launch([{ taskId: taskId as TaskId, command, container, healthCheck, resources }]);
    const { containerStatus, message } = await scheduler.status(taskId, ({ healthy, state }) => {
      return healthy === true || state === 'TASK_FAILED';
    });
    const [network] = containerStatus?.networkInfos ?? [];
    assert.ok(network?.name !== undefined, message);
    assert.deepEqual(network.portMappings, portMappings);
    assert.equal(run(`busybox wget -q -O - http://127.0.0.1:${hostPort}/etc/hostname`), `${taskId}\n`);
    return network;
  };
  const end = async (taskId: string): Promise<void> => {
    scheduler.send({ type: 'KILL', taskId: taskId as TaskId });
    await scheduler.ended(taskId);
  };

  test('the bridge of Docker, with its firewall rules', async () => {
    const { name, ipAddresses } = await serve('bridged', PORTS[0], { network: 'BRIDGE' });
    assert.equal(name, 'bridge');
    const address = ipAddresses![0]!.ipAddress!;
    assert.match(address, /^10\.79\.0\./);
    assert.match(run('iptables-save'), new RegExp(`--dport ${PORTS[0]} .*--to-destination ${address}:80`));
    await end('bridged');
  });

  test('a network of the operator', async () => {
    const IPAM = { Config: [{ Subnet: '10.78.0.0/24' }] };
    await daemon.engine.json({ method: 'POST', path: '/networks/create', body: { Name: 'backend', IPAM } });
    const { name, ipAddresses } = await serve('web', PORTS[1], { network: 'USER' }, [{ name: 'backend' }]);
    assert.equal(name, 'backend');
    assert.match(ipAddresses![0]!.ipAddress!, /^10\.78\.0\./);
    await end('web');
  });
}
