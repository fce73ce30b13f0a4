/**
 * Rolling upgrades from the first release, and downgrades, with running tasks: masters, agents, executors, drivers and
 * commands of both versions work together at every step.
 */
import { after, before, describe, test } from 'node:test';
import { NO_ZOOKEEPER, startZooKeeper, type ZooKeeperServers } from '../platform/ha/zookeeper-servers.js';
import { type Ground, openGround, PROGRAM } from '../e2e/ground.js';
import { MixedCluster } from './mixed-cluster.js';
import { FIRST_RELEASE, releasedProgram } from './released-program.js';

const released = NO_ZOOKEEPER === false ? await releasedProgram(FIRST_RELEASE) : { missing: NO_ZOOKEEPER };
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

  const ways = [
    { name: 'upgraded from the first release', from: RELEASED, to: PROGRAM, path: '/up', options: [] },
    {
      name: 'taken back to the first release',
      from: PROGRAM,
      to: RELEASED,
      path: '/back',
      options: ['--no-shared-command-executor'],
    },
  ];
  for (const { name, from, to, path, options } of ways) {
    test(`a cluster ${name} keeps its tasks and runs jobs of both versions`, async () => {
      const cluster = new MixedCluster(ground!, zooKeeper!.url(path), options);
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
      if (from === RELEASED) await cluster.rejectsLongCommand(to);

      await cluster.startAgent(to); // executors of both tasks outlive their agent
      await cluster.launch('third');
      await cluster.countWords(from);
      await cluster.finish(['first', 'second', 'third']);
    });
  }
});
