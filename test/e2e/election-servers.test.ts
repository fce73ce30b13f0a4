/** A master and an agent with three servers of etcd or ZooKeeper: while these have a quorum, the leader stays. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { parseEnsembleUrl } from '../../src/base/ensemble-url.js';
import { EtcdClient } from '../../src/platform/ha/etcd-client.js';
import { NO_ETCD, resumeMember, startEtcdCluster } from '../platform/ha/etcd-server.js';
import { startLossyProxy } from '../platform/ha/lossy-proxy.js';
import type { ServerProcess } from '../platform/ha/server-process.js';
import { NO_ZOOKEEPER, OUTLIVES_LEADER_MS, startZooKeeper } from '../platform/ha/zookeeper-servers.js';
import { until } from '../wait.js';
import { openGround } from './ground.js';
import { askDirectly, startMasters } from './masters.js';

interface Ensemble {
  readonly servers: readonly ServerProcess[];
  url(path: string): string;
  replace(index: number): Promise<void>;
  close(): Promise<void>;
}

/** `outlast` resolves when a fault has lasted long enough to show. */
async function survivesFaults(t: TestContext, ensemble: Ensemble, sessionMs: number, outlast: () => Promise<void>) {
  const { scheme, servers } = parseEnsembleUrl(ensemble.url('/mete'), 'url');
  const proxies = await Promise.all(servers.map(({ port }) => startLossyProxy(port)));
  const ground = await openGround();
  t.after(async () => {
    await ground.close().finally(() => ensemble.close());
    for (const proxy of proxies) proxy.close();
  });
  const url = `${scheme}://${proxies.map(({ port }) => `127.0.0.1:${port}`).join()}/mete`;
  const masterFlags = ['--registry-store-timeout', '2mins'];
  const masters = await startMasters(ground, {
    url,
    masters: 1,
    agents: 1,
    sessionTimeout: `${sessionMs}ms`,
    masterFlags,
  });
  const leader = await masters.leader();

  /** A job needs writes to the registry, and the agent. */
  const runJob = async (name: string): Promise<void> => {
    const body = JSON.stringify({ name, command: 'true' });
    const headers = { 'content-type': 'application/json' };
    assert.equal((await fetch(`http://${leader.address}/jobs`, { method: 'POST', headers, body })).status, 200);
    await until(async () => (await askDirectly<{ state: string }>(leader, `/jobs/${name}`))?.state === 'SUCCEEDED');
  };

  for (const [index, proxy] of proxies.entries()) {
    ensemble.servers[index]!.freeze();
    await runJob(`frozen-${index}`);
    await outlast();
    if (scheme === 'etcd') await resumeMember(ensemble.servers[index]!);
    else ensemble.servers[index]!.thaw();

    proxy.loseAnswers();
    await runJob(`cut-off-${index}`);
    proxy.cut(false);

    await ensemble.servers[index]!.kill();
    await runJob(`killed-${index}`);
    await ensemble.servers[index]!.start();

    await ensemble.replace(index);
    await runJob(`replaced-${index}`);
  }

  assert.equal(leader.running.child.exitCode, null);
  const metrics = await askDirectly<Record<string, number>>(leader, '/metrics/snapshot');
  assert.equal(metrics?.['master/slave_reregistrations'], 0);
}

const TITLE = 'the leader and its agent stay while each member is frozen, cut off, restarted and replaced';

test(`etcd: ${TITLE}`, { skip: NO_ETCD, timeout: 900_000 }, async (t) => {
  const sessionSeconds = 15;
  const cluster = await startEtcdCluster(3);
  const client = new EtcdClient(parseEnsembleUrl(cluster.url('/mete'), 'url'), 2000);
  t.after(() => client.close());

  // A lease that nothing renews expires after as long as that of the leader would.
  await survivesFaults(t, cluster, sessionSeconds * 1000, async () => {
    const { ID } = await client.retry(60_000, (api) => api.leaseClient.leaseGrant({ TTL: sessionSeconds }));
    await client.retry(60_000, (api) => api.put('/canary').value('').lease(ID).exec());
    await until(async () => (await client.retry(60_000, (api) => api.get('/canary').string())) === null);
  });
});

test(`ZooKeeper: ${TITLE}`, { skip: NO_ZOOKEEPER, timeout: 900_000 }, async (t) => {
  // The client has one connection, so the job has shown that it works.
  await survivesFaults(t, await startZooKeeper(3), 2 * OUTLIVES_LEADER_MS, () => Promise.resolve());
});
