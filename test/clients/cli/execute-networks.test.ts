/** `mete execute --networks --publish`: what the agent gets. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import { startCluster } from '../../agent/shell/cluster.js';
import { meteIn } from './run-mete.js';

test('[C85] a command asks for networks and published ports', async () => {
  const cluster = await startCluster();
  after(() => cluster.close());
  const asked: (ContainerInfo | undefined)[] = [];
  const refusalOf = (container: ContainerInfo | undefined): string => {
    asked.push(container);
    return 'it was only asked';
  };
  await cluster.addAgent({ containerizers: [{ ...createMesosContainerizer(), refusalOf }] });
  const where = ['--master', cluster.master.address, '--transport', 'ws', '--image', 'oci:/none:1'];
  await meteIn({}, 'execute', ...where, '--networks', 'backend', '--publish', '31005:80', '--command', 'true');
  const [network] = asked[0]!.networkInfos!;
  assert.equal(network!.name, 'backend');
  const [mapping] = network!.portMappings!;
  assert.deepEqual([mapping!.hostPort, mapping!.containerPort], [31005, 80]);
});
