/** Each task has a writable folder of its own: as another user, in an image, with a disk limit, and through crashes. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { orElse } from '../../src/base/or-else.js';
import { canSwitchUser } from '../../src/containers/launch/users.js';
import type { JobView } from '../../src/protocol/job-responses.js';
import { buildBusybox, lacks } from '../containers/images/fixtures.js';
import { SKIP } from '../containers/oci/busybox.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

let ground: Ground;
let cluster: Cluster;
before(async () => {
  ground = await openGround();
  const masterFlags = ['--work-dir', join(ground.directory, 'master')];
  const agentFlags = ['--enforce-container-disk-quota', '--container-disk-watch-interval', '200ms'];
  cluster = await startCluster(ground, PORTABLE, {
    agents: 1,
    resources: 'cpus:2;mem:1024;disk:100',
    masterFlags,
    agentFlags,
  });
  ground.clientEnvironment['METE_MASTER'] = cluster.master;

  mkdirSync(join(ground.directory, 'src'));
  for (const name of ['a', 'b']) writeFileSync(join(ground.directory, 'src', name), 'sent\n');
  writeFileSync(join(ground.directory, 'src/large'), Buffer.alloc(300_000));
});
after(() => ground.close());

const mete = (...args: string[]): Promise<string> => ground.succeed(args);
const array = (name: string, count: number): string[] =>
  `run --name ${name} --count ${count} --parallelism 1 --file src`.split(' ');
const CHANGE = 'read text < src/a && [ $text = sent ] && echo $METE_INDEX > src/a';

async function checkFolder(name: string, index: number): Promise<void> {
  assert.equal(await mete('files', `${name}.${index}`, 'src/a'), `${index}\n`);
  assert.equal(await mete('files', `${name}.${index}`, 'src/b'), 'sent\n');
}

test('the user of an image can write to the sent folder', { skip: SKIP || lacks('umoci') }, async () => {
  const image = `oci:${buildBusybox(ground.directory, '1.36')}`;
  await mete(
    ...array('image', 4),
    '--image',
    image,
    '--',
    'sh',
    '-c',
    `[ $(busybox id -u) = 1000 ] && cd $MESOS_SANDBOX && [ ! -L stdout -a ! -e stdout ] && ${CHANGE}`,
  );
  await checkFolder('image', 0);
});

test('a disk limit counts what a task writes into the sent folder, but not for the next task', async () => {
  const limited = ['execute', '--resources', 'cpus:1;mem:64;disk:2', '--file', 'src', '--command'];
  const { stdout, stderr } = await ground.run([...limited, 'head -c 3000000 /dev/urandom >> src/a; sleep 600']);
  assert.match(stdout + stderr, /exceeds quota/);
  await mete(...limited, '[ $(du -sk . | cut -f 1) -lt 1024 ]');
});

test('the indices of a task user keep their folders through a crash of the agent, and of all its processes', async () => {
  const crash = async (others: readonly number[] = []): Promise<void> => {
    const agent = cluster.agents[0]!;
    agent.running.child.kill('SIGKILL');
    for (const pid of others) orElse(() => process.kill(pid, 'SIGKILL'), false);
    await agent.running.ended;
    await cluster.restart(agent);
  };

  await mete(...array('crash', 300), '-d', ...(canSwitchUser() ? ['--user', 'nobody'] : []), '--', 'sh', '-c', CHANGE);
  await waitFor('some indices', async () => (await cluster.ask<JobView>('/jobs/crash')).succeeded > 40);
  await crash();
  await mete('wait', 'crash');

  await crash(ground.processes().flatMap(({ pid, command }) => (/ executor$|mete_launcher/.test(command) ? pid : [])));
  for (const index of [30, 298]) await checkFolder('crash', index);
});
