/** Tasks with images in networks of their own: addresses, published ports, checks; commands of operators in them. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import { openSession } from '../../../src/clients/cli/tasks/agent-session.js';
import { findLauncher } from '../../../src/containers/launch/program.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import type { AgentJson } from '../../../src/protocol/master-responses.js';
import { startCluster } from '../../agent/shell/cluster.js';
import { until } from '../../wait.js';
import { busyboxLayer, SKIP, storeOf } from '../oci/busybox.js';
import { openContainers } from '../oci/containers.js';
import { isInside, missing, run, runInside } from './own-namespace.js';

const skip = SKIP || missing;

if (!isInside) {
  test('[C85] a web server in a container with a published port; a terminal in it [C94]', { skip }, () => {
    runInside(import.meta.filename);
  });
} else {
  const cluster = await startCluster();
  after(() => cluster.close());

  const portMappings = [{ hostPort: 31005, containerPort: 80 }];
  const container: ContainerInfo = {
    type: 'MESOS',
    mesos: { image: { type: 'DOCKER', docker: { name: 'busybox' } } },
    networkInfos: [{ name: 'bridge', portMappings }],
    hostname: 'web',
  };
  const healthCheck: NonNullable<TaskInfo['healthCheck']> = {
    type: 'HTTP',
    http: { port: 80, path: '/etc/hostname' },
    delaySeconds: 0,
    intervalSeconds: 0.1,
  };
  const held = (ports: number): NonNullable<TaskInfo['resources']> => [
    { name: 'cpus', type: 'SCALAR', scalar: 0.1 },
    { name: 'mem', type: 'SCALAR', scalar: 32 },
    { name: 'ports', type: 'RANGES', ranges: [{ begin: ports, end: ports }] },
  ];

  test('all of it', async () => {
    const workDir = join(cluster.root, 'agent');
    mkdirSync(workDir);
    const containers = openContainers(workDir, storeOf([busyboxLayer(join(cluster.root, 'layer'))]));
    await cluster.addAgent({ workDir, containerizers: [createMesosContainerizer(containers)] });
    const scheduler = await cluster.addFramework({ user: 'root' });
    const command = { value: 'exec busybox httpd -f -p 80 -h /' };
    const task = { command, container, healthCheck };
    await scheduler.launch([{ ...task, taskId: 'thief' as TaskId, resources: held(31001) }]);
    assert.match((await scheduler.ended('thief')).message!, /Port \[31005\] not included in resources/);

    await scheduler.launch([{ ...task, taskId: 'web' as TaskId, resources: held(31005) }]);
    const { containerStatus } = await scheduler.status('web', ({ healthy }) => healthy === true);
    const [network] = containerStatus!.networkInfos!;
    const address = network!.ipAddresses![0]!.ipAddress!;
    assert.match(address, /^172\.30\./);
    assert.deepEqual([network!.name, network!.portMappings], ['bridge', portMappings]);
    assert.equal(run(`busybox wget -q -O - http://172.30.0.1:31005/etc/hostname`), 'web\n');

    const answer = await fetch(`http://${cluster.master.address}/slaves`);
    const {
      slaves: [agent],
    } = (await answer.json()) as { slaves: AgentJson[] };
    const output: Uint8Array[] = [];
    const words = ['sh', '-c', 'hostname; cat /etc/hosts; test -t 0 && stty size; exit 3'];
    const session = await openSession({
      agent: agent!,
      reader: (send) => send({ tls: null }),
      parent: containerStatus!.containerId!,
      command: { shell: false, value: 'sh', arguments: words, environment: { variables: [] } },
      size: findLauncher() === null ? null : { rows: 40, columns: 90 },
      onOutput: (_type, data) => void output.push(data),
    });
    assert.equal(await session.ended, 3 << 8, Buffer.concat(output).toString());
    const text = Buffer.concat(output).toString().replaceAll('\r', '');
    assert.match(text, new RegExp(`^web\n[^]*\n${address} web\n`));
    if (findLauncher() !== null) assert.match(text, /\n40 90\n$/);

    scheduler.send({ type: 'KILL', taskId: 'web' as TaskId });
    await scheduler.ended('web');
    const networks = join(workDir, 'networks');
    await until(() => !existsSync(networks) || readdirSync(networks).length === 0);
  });
}
