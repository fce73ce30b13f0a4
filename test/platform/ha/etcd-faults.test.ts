/** Faults of real etcd: lost responses, a full database, compacted history, expired tokens. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Etcd3 } from 'etcd3';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import { EtcdClient } from '../../../src/platform/ha/etcd-client.js';
import { connectEtcd } from '../../../src/platform/ha/etcd-connection.js';
import { EtcdElection } from '../../../src/platform/ha/etcd-election.js';
import { etcd } from '../../../src/platform/ha/etcd-package.js';
import { createEtcdRegistry } from '../../../src/platform/ha/etcd-registry.js';
import { reclaimSpace } from '../../../src/platform/ha/etcd-space.js';
import { watchPrefix } from '../../../src/platform/ha/etcd-watch.js';
import { openRegistrar } from '../../../src/platform/storage/registrar.js';
import { until } from '../../wait.js';
import { type EtcdServer, NO_ETCD, startEtcd, startEtcdCluster } from './etcd-server.js';
import { type LossyProxy, startLossyProxy } from './lossy-proxy.js';
import { electionAt, listen, masterInfo } from './masters.js';

const CALL_MS = 2_000;

const urlAt = (port: number, credentials: string) =>
  parseEnsembleUrl(`etcd://${credentials}127.0.0.1:${port}/mete`, 'url');
const clientAt = (port: number, credentials = ''): EtcdClient => new EtcdClient(urlAt(port, credentials), CALL_MS);
const connectionTo = (port: number, credentials = ''): Etcd3 => connectEtcd(urlAt(port, credentials), 0, CALL_MS);

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Runs a test with a server, a proxy in front of it, and clients of both; closes all. */
async function withProxy(
  options: readonly string[],
  body: (server: EtcdServer, proxy: LossyProxy, direct: Etcd3, client: EtcdClient) => Promise<void>,
): Promise<void> {
  const server = await startEtcd(...options);
  const proxy = await startLossyProxy(server.port);
  const [direct, client] = [connectionTo(server.port), clientAt(proxy.port)];
  try {
    await body(server, proxy, direct, client);
  } finally {
    direct.close();
    client.close();
    proxy.close();
    await server.close();
  }
}

async function versionOf(client: Etcd3, key: string): Promise<number> {
  return Number((await client.get(key).exec()).kvs[0]?.version ?? 0);
}

describe('etcd', { skip: NO_ETCD, timeout: 120_000 }, () => {
  test('the library does not repeat a write whose response was lost, and the registry detects its own write', () =>
    withProxy([], async (_server, proxy, direct, client) => {
      await client.call((api) => api.put('/plain').value('before').exec());
      proxy.loseAnswers();
      const put = client.call((api) => api.put('/plain').value('after').exec());
      put.catch(() => undefined);
      await until(async () => (await versionOf(direct, '/plain')) === 2);
      proxy.cut(false);
      await assert.rejects(put);
      await pause(300);
      assert.equal(await versionOf(direct, '/plain'), 2);

      const registry = createEtcdRegistry(client, { path: '/mete' });
      assert.equal(await registry.commit(0, [['a', Uint8Array.of(1)]]), 1);
      proxy.loseAnswers();
      const second = registry.commit(1, [['a', Uint8Array.of(2)]]);
      await until(async () => (await versionOf(direct, '/mete/registry/head')) === 2);
      proxy.cut(false);
      assert.equal(await second, 2);
      assert.equal(await registry.commit(2, [['b', Uint8Array.of(3)]]), 3);
      assert.equal(await versionOf(direct, '/mete/registry/head'), 3);
      await registry.close();
      const image = await createEtcdRegistry(client, { path: '/mete' }).load();
      assert.deepEqual(image, {
        version: 3,
        entries: [
          ['a', Uint8Array.of(2)],
          ['b', Uint8Array.of(3)],
        ],
      });
    }));

  test('[E15] a lost response leaves no second election entry', () =>
    withProxy([], async (_server, proxy, direct, client) => {
      client.close();
      const entries = async () => (await direct.getAll().prefix('/mete/').keys()).length;
      const election = await electionAt(`etcd://127.0.0.1:${proxy.port}/mete`, 3_000);
      await listen(election).until(null);
      proxy.loseAnswers();
      const standing = election.contend(masterInfo(1));
      await until(async () => (await direct.leaseClient.leaseLeases()).leases.length > 0);
      proxy.cut(false);
      const candidacy = await standing;
      assert.ok(candidacy.isCertain());
      assert.equal(await entries(), 1);
      await election.close();
      assert.equal(await entries(), 0);
    }));

  test('a full database is reported; candidacies stay valid, and writes succeed when there is space again', async () => {
    const server = await startEtcd('--quota-backend-bytes', String(2 * 1024 * 1024));
    const client = clientAt(server.port);
    const elections = [1, 2].map(() => electionAt(server.url('/mete'), 2_000));
    const [one, two] = (await Promise.all(elections)) as [
      Awaited<(typeof elections)[0]>,
      Awaited<(typeof elections)[0]>,
    ];
    const warnings: string[] = [];
    const three = new EtcdElection({
      url: parseEnsembleUrl(server.url('/mete'), 'url'),
      sessionTimeoutMs: 2_000,
      log: (_level, _text, fields) => warnings.push(JSON.stringify(fields)),
    });
    try {
      const leaders = listen(two);
      const leading = await one.contend(masterInfo(1));
      await leaders.until('id-1');
      const next = await two.contend(masterInfo(2));
      const registry = createEtcdRegistry(client, { path: '/mete' });
      assert.equal(await registry.commit(0, [['a', Uint8Array.of(1)]]), 1);
      const fill = async (): Promise<void> => {
        for (let i = 0; ; i++)
          await client.call((api) => api.put(`/other/${i}`).value(Buffer.alloc(100_000, 'x')).exec());
      };
      await assert.rejects(fill(), /database space exceeded/);
      // These keys are in use, so there is still no room, and the client does not try again before something changes.
      await reclaimSpace(client, '/other');
      const large = client.call((api) => api.put('/other/large').value(Buffer.alloc(1_400_000)).exec());
      await assert.rejects(large, /database space exceeded/);

      const write = registry.commit(1, [['a', Uint8Array.of(2)]]);
      await until(() => registry.isFull());
      assert.match(registry.retryError()!.message, /database space exceeded.*etcdctl alarm disarm/);
      const opening = openRegistrar({
        backend: createEtcdRegistry(client, { path: '/other' }),
        leader: masterInfo(2),
        fetchTimeoutMs: 30_000,
        storeTimeoutMs: 700,
        onFailure: () => undefined,
      });
      await assert.rejects(opening, { code: 'TIMED_OUT', message: /database space exceeded.*etcdctl defrag/ });

      const standing = three.contend(masterInfo(3));
      await until(() => warnings.some((text) => text.includes('database space exceeded')));
      assert.ok(leading.isCertain() && next.isCertain());
      await one.close();
      await leaders.until('id-2');

      await server.control('del', '--prefix', '/other/');
      assert.equal(await write, 2);
      assert.ok((await standing).isCertain());
      await two.close();
      assert.equal(await registry.commit(2, [['a', null]]), 3);
    } finally {
      await Promise.all([one.close(), two.close(), three.close()]);
      client.close();
      await server.close();
    }
  });

  test('a registry reclaims the space of the history when etcd is full', () =>
    withProxy(['--quota-backend-bytes', String(5 * 2 ** 20)], async (_server, _proxy, direct, client) => {
      const backend = createEtcdRegistry(client, { path: '/mete' });
      assert.equal(await backend.capacityBytes(), 2 ** 20);
      const options = { backend, leader: masterInfo(1), fetchTimeoutMs: 60_000, storeTimeoutMs: 60_000 };
      const registrar = await openRegistrar({ ...options, onFailure: (error) => assert.fail(error) });
      const fill = async (): Promise<void> => {
        for (;;) await direct.put('/other').value(Buffer.alloc(100_000, 'x'));
      };
      await assert.rejects(fill(), /database space exceeded/);

      assert.ok(await new Promise((done) => registrar.store([{ type: 'USE_JOB_NUMBERS', last: 7 }], done)));
      assert.equal(registrar.space?.().isFull, false);
      await registrar.close();
    }));

  test('a client leaves a server without a quorum, and stays with the next one', async (t) => {
    const [minority, whole] = await Promise.all([startEtcdCluster(2), startEtcd()]);
    t.after(() => Promise.all([minority.close(), whole.close()]));
    await minority.servers[1]!.kill();
    const url = parseEnsembleUrl(minority.url('/mete'), 'url');
    t.mock.method(Math, 'random', () => 0, { times: 1 });
    const client = new EtcdClient(
      { ...url, servers: [...url.servers, { host: '127.0.0.1', port: whole.port }] },
      CALL_MS,
    );
    t.after(() => client.close());

    await client.retry(60_000, (api) => api.put('/a').value('1').exec());
    for (let i = 0; i < 10; i++) assert.equal(await client.call((api) => api.get('/a').string()), '1');
  });

  test('the writer of the registry compacts the history of etcd', async () => {
    const server = await startEtcd();
    const client = clientAt(server.port);
    try {
      const { header } = await client.call((api) => api.put('/other').value('1').exec());
      const often = { compactAtBytes: 1, compactAtWrites: 1, historyMs: 0 };
      const registry = createEtcdRegistry(client, { path: '/mete', ...often });
      const isCompacted = (): Promise<boolean> =>
        client
          .call((api) => api.get('/other').revision(header.revision).exec())
          .then(
            () => false,
            (error: Error) => {
              assert.match(error.message, /compacted/);
              return true;
            },
          );
      let version = 0;
      while (!(await isCompacted())) version = await registry.commit(version, [['a', Uint8Array.of(version % 256)]]);
      await registry.close();
      assert.equal((await createEtcdRegistry(client, { path: '/mete' }).load())?.version, version);
    } finally {
      client.close();
      await server.close();
    }
  });

  test('the writer warns once if it may not compact the history', async (t) => {
    const server = await startEtcd();
    const client = clientAt(server.port);
    t.after(() => client.close());
    t.after(() => server.close());

    // Like etcd 3.6 with authentication, for every user but root.
    const kv = await client.call((api) => Promise.resolve(api.kv));
    const denied = t.mock.method(kv, 'compact', () => Promise.reject(new etcd.EtcdPermissionDeniedError('denied')));

    const warnings: unknown[] = [];
    const log = (_level, _text, fields): void => void warnings.push(fields.error);
    const registry = createEtcdRegistry(client, { path: '/mete', compactAtWrites: 1, historyMs: 0, log });
    let version = 0;
    while (denied.mock.callCount() < 3) version = await registry.commit(version, [['a', Uint8Array.of(version % 256)]]);

    assert.equal(warnings.length, 1);
    assert.match(String(warnings[0]), /--auto-compaction-retention=1m/);
    await registry.close();
  });

  test('a watch continues after a reconnect, although the history was compacted', () =>
    withProxy([], async (server, proxy, direct, client) => {
      let calls = 0;
      const end = watchPrefix(client, '/mete/', () => calls++);
      await until(() => calls === 1);
      await direct.put('/mete/a').value('1');
      await until(() => calls === 2);
      proxy.cut(true);
      for (let i = 0; i < 10; i++) await direct.put('/mete/a').value(String(i));
      const { header } = await direct.get('/mete/a').exec();
      await server.control('compact', header.revision);
      proxy.cut(false);
      // The watch reports a possible change after the reconnect.
      await until(() => calls === 3);
      await direct.put('/mete/b').value('1');
      await until(() => calls === 4);
      end();
    }));

  test('a watch and a registry authenticate again when their token has expired', () =>
    withProxy(['--auth-token-ttl', '1'], async (server, proxy) => {
      await server.control('user', 'add', 'root:secret');
      await server.control('user', 'grant-role', 'root', 'root');
      await server.control('auth', 'enable');
      const client = clientAt(proxy.port, 'root:secret@');
      const other = connectionTo(server.port, 'root:secret@');
      try {
        let calls = 0;
        const end = watchPrefix(client, '/mete/', () => calls++);
        const registry = createEtcdRegistry(client, { path: '/mete' });
        await until(() => calls === 1);
        assert.equal(await registry.commit(0, [['a', Uint8Array.of(1)]]), 1);
        await until(() => calls >= 2);
        // Longer than the time to live of an unused token; etcd checks every second.
        await pause(3_500);
        calls = 0;
        proxy.cut(false);
        await until(() => calls >= 1);
        calls = 0;
        await other.put('/mete/b').value('1');
        await until(() => calls >= 1);
        await pause(3_500);
        assert.equal(await registry.commit(1, [['a', Uint8Array.of(2)]]), 2);
        end();
      } finally {
        client.close();
        other.close();
      }
    }));
});
