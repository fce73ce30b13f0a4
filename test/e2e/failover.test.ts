/**
 * Failover with several masters, real ZooKeeper and etcd, agents and frameworks as processes: the leader is killed,
 * suspended or stopped, a standby takes over, all clients reconnect, and jobs have correct results.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { NO_ETCD, startEtcd } from '../platform/ha/etcd-server.js';
import { NO_ZOOKEEPER, startZooKeeper, type ZooKeeperServers } from '../platform/ha/zookeeper-servers.js';
import { endOf, type Ground, NOVEL, openGround, type Running, waitFor } from './ground.js';
import { askDirectly, type MasterProcess, type Masters, startMasters } from './masters.js';
import { countedBySystem } from './words.js';

const COPIES = 60;

/** A word count that takes a few seconds and writes its result to a file. */
function countWords(ground: Ground, url: string, out: string): Running {
  const input = ['--input', NOVEL, '--copies', String(COPIES), '--out', out];
  return ground.start(['run', 'wordcount', ...input, '--master', url, '--zk-session-timeout', '1secs']);
}

function assertCounted(out: string): void {
  assert.deepEqual(readFileSync(out), countedBySystem([NOVEL], COPIES));
}

/** Waits until the job has running tasks. */
async function untilTasksRun(masters: Masters, leader: MasterProcess): Promise<void> {
  const areThere = async (): Promise<boolean> => {
    const { frameworks } = await masters.state(leader);
    return frameworks.some(({ tasks }) => tasks.some((task) => task.state === 'TASK_RUNNING'));
  };
  await waitFor('tasks to run', areThere);
}

describe('three masters, ZooKeeper, two agents', { skip: NO_ZOOKEEPER, timeout: 180_000 }, () => {
  let zooKeeper: ZooKeeperServers | undefined;
  let ground: Ground | undefined;
  after(async () => {
    try {
      await ground?.close();
    } finally {
      await zooKeeper?.close();
    }
  });

  test('[E1] [E12] [E16] [E18] [E28] [B47] [G32] counts are correct if the leader is killed during a job', async () => {
    zooKeeper = await startZooKeeper(1);
    ground = await openGround();
    const url = zooKeeper.url('/mete');
    const masters = await startMasters(ground, { url });
    const leader = await masters.leader();
    for (const master of masters.all) {
      if (master === leader) continue;
      const answer = await fetch(`http://${master.address}/state`, { redirect: 'manual' });
      assert.equal(answer.status, 307);
      assert.equal(answer.headers.get('location'), `//${leader.address}/state`);
      assert.equal((await askDirectly<Record<string, number>>(master, '/metrics/snapshot'))!['master/elected'], 0);
    }
    const state = await askDirectly<{ leader: string; leader_info: { hostname: string } }>(leader, '/state');
    assert.equal(state?.leader, `master@${leader.address}`);
    assert.equal((await askDirectly<Record<string, number>>(leader, '/metrics/snapshot'))!['master/elected'], 1);
    assert.match(await ground.succeed(['agents', '--master', url]), /active/);

    const out = join(ground.directory, 'counts');
    const job = countWords(ground, url, out);
    await untilTasksRun(masters, leader);
    process.kill(leader.running.pid, 'SIGKILL');
    const next = await masters.leader(leader);
    assert.notEqual(next, leader);
    const { code, stderr } = await endOf(job, 'the word count');
    assert.equal(code, 0, stderr);
    assertCounted(out);
    await waitFor('both agents', async () => (await masters.state(next)).activated_slaves === 2);
  });

  test('[E11] a suspended leader that resumes after its session has expired only exits', async () => {
    const masters = await startMasters(ground!, { url: zooKeeper!.url('/frozen'), masters: 2, agents: 1 });
    const leader = await masters.leader();
    process.kill(leader.running.pid, 'SIGSTOP');
    const next = await masters.leader(leader);
    await waitFor('the agent', async () => (await masters.state(next)).activated_slaves === 1);
    process.kill(leader.running.pid, 'SIGCONT');
    const { code, stderr } = await endOf(leader.running, 'the old leader');
    assert.equal(code, 1);
    assert.match(stderr, /Lost leadership/);
    assert.equal((await masters.state(next)).activated_slaves, 1);
  });

  test('a standby takes over at once when the leader is stopped; a new master reads the registry', async () => {
    const url = zooKeeper!.url('/rolling');
    const masters = await startMasters(ground!, { url, masters: 2, agents: 1, sessionTimeout: '30secs' });
    const leader = await masters.leader();
    process.kill(leader.running.pid, 'SIGTERM');
    const next = await masters.leader(leader);
    assert.equal((await endOf(leader.running, 'the old leader')).code, 0);
    await waitFor('the agent', async () => (await masters.state(next)).activated_slaves === 1);
    const third = await masters.add();
    process.kill(next.running.pid, 'SIGTERM');
    assert.equal(await masters.leader(leader, next), third);
    await waitFor('the agent', async () => (await masters.state(third)).activated_slaves === 1);
  });

  test('if ZooKeeper is down for longer than a session, the leader exits; later another is elected', async () => {
    const servers = await startZooKeeper(1);
    try {
      // No standby is there, so a master must not lose its session to a ZooKeeper that is still starting.
      const alone = { url: servers.url('/mete'), masters: 1, agents: 1, sessionTimeout: '5secs' };
      const masters = await startMasters(ground!, alone);
      const leader = await masters.leader();
      await servers.servers[0]!.kill();
      const { code, stderr } = await endOf(leader.running, 'the leader');
      assert.equal(code, 1);
      assert.match(stderr, /Lost leadership/);
      await servers.servers[0]!.start();
      const next = await masters.add();
      await waitFor('the agent', async () => (await masters.state(next)).activated_slaves === 1);
    } finally {
      await servers.close();
    }
  });
});

describe('two masters, etcd, an agent', { skip: NO_ETCD, timeout: 180_000 }, () => {
  test('[E15] counts are correct if the leader is killed during a job', async () => {
    const etcd = await startEtcd();
    const ground = await openGround();
    try {
      const url = etcd.url('/mete');
      const masters = await startMasters(ground, { url, masters: 2, agents: 1, sessionTimeout: '2secs' });
      const leader = await masters.leader();
      const out = join(ground.directory, 'counts');
      const job = countWords(ground, url, out);
      await untilTasksRun(masters, leader);
      process.kill(leader.running.pid, 'SIGKILL');
      const { code, stderr } = await endOf(job, 'the word count');
      assert.equal(code, 0, stderr);
      assertCounted(out);
    } finally {
      await ground.close().finally(() => etcd.close());
    }
  });
});
