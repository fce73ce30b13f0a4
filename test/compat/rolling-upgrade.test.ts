/**
 * A rolling upgrade from the last release, with running tasks: masters, agents, executors, drivers and
 * commands of both versions work together at every step.
 */
import { after, before, describe, test } from 'node:test';
import { NO_ZOOKEEPER, startZooKeeper, type ZooKeeperServers } from '../platform/ha/zookeeper-servers.js';
import { type Ground, openGround, PROGRAM } from '../e2e/ground.js';
import { MixedCluster } from './mixed-cluster.js';
import { LAST_RELEASE, releasedProgram } from './released-program.js';

const released = NO_ZOOKEEPER === false ? await releasedProgram(LAST_RELEASE) : { missing: NO_ZOOKEEPER };
const skip = 'missing' in released && released.missing;
const RELEASED = 'program' in released ? released.program : '';

describe('a cluster of two versions', { skip, timeout: 300_000 }, () => {
  let zooKeeper: ZooKeeperServers | undefined;
  let ground: Ground | undefined;
  before(async () => {
    zooKeeper = await startZooKeeper(1);
    ground = await openGround();
  });
  after(async () => {
    try {
      await ground?.close();
    } finally {
      await zooKeeper?.close();
    }
  });

  test('a cluster upgraded from the last release keeps its tasks and runs jobs of both versions', async () => {
    const [from, to] = [RELEASED, PROGRAM];
    const cluster = new MixedCluster(ground!, zooKeeper!.url('/up'));
    await cluster.addMaster(from);
    await cluster.addMaster(from);
    await cluster.startAgent(from);
    await cluster.startDriver(from);
    await cluster.launch('first');

    await cluster.replaceMaster('standby', to);
    await cluster.replaceMaster('leader', to);
    await cluster.launch('second'); // master of one version, everything else of the other
    await cluster.countWords(from);
    await cluster.countWords(to);

    await cluster.startAgent(to); // executors of both tasks outlive their agent
    await cluster.launch('third');
    await cluster.countWords(from);
    await cluster.finish(['first', 'second', 'third']);
  });
});
