/** ZooKeeper errors that the client library does not know, and responses that it cannot match. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import { createZooKeeperRegistry } from '../../../src/platform/ha/zookeeper-registry.js';
import { zookeeperError } from '../../../src/platform/ha/zookeeper-errors.js';
import { ZooKeeperSession } from '../../../src/platform/ha/zookeeper-session.js';
import { until } from '../../wait.js';
import { NO_ZOOKEEPER, startZooKeeper } from './zookeeper-servers.js';

test(
  'an exceeded quota is reported; the connection stays open, and the registry retries until there is space',
  { skip: NO_ZOOKEEPER, timeout: 60_000 },
  async () => {
    const servers = await startZooKeeper(1, '127.0.0.1', ['enforceQuota=true']);
    const url = parseEnsembleUrl(servers.url('/mete'), 'url');
    const session = new ZooKeeperSession({ url, timeoutMs: 10_000 });
    try {
      await session.ensurePath('/mete/registry');
      await session.ensurePath('/zookeeper/quota/mete');
      const limits = '/zookeeper/quota/mete/zookeeper_limits';
      const quota = (count: number): Buffer =>
        Buffer.from(`count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=${count}`);
      await session.create(limits, quota(3));
      await session.create('/zookeeper/quota/mete/zookeeper_stats', Buffer.from('count=2,bytes=0'));
      let losses = 0;
      session.onConnection(() => losses++);
      await session.create('/mete/fits', Buffer.alloc(0));

      const refused = { code: 'LIMIT_EXCEEDED', message: /cannot create.*QUOTAEXCEEDED.*setquota/ };
      await assert.rejects(session.create('/mete/more', Buffer.alloc(0)), refused);
      const both = [
        { type: 'create', path: '/mete/x', data: Buffer.alloc(0) } as const,
        { type: 'check', path: '/mete/fits', version: -1 } as const,
      ];
      await assert.rejects(session.transact(both), { code: 'LIMIT_EXCEEDED' });
      const registry = createZooKeeperRegistry(session, { path: '/mete' });
      const write = registry.commit(0, [['key', Uint8Array.of(1)]]);
      await until(() => registry.retryError() !== null);
      assert.match(registry.retryError()!.message, /QUOTAEXCEEDED/);
      assert.deepEqual(await session.children('/mete/registry'), []);
      await session.write(limits, quota(10), -1);
      assert.equal(await write, 1);
      assert.equal(losses, 0);
    } finally {
      await session.close();
      await servers.close();
    }
  },
);

test('errors have the name of their code, if known', () => {
  assert.match(zookeeperError('create', '/a', -114).message, /INVALIDACL \(-114\)/);
  assert.match(zookeeperError('create', '/a', -999).message, /error -999/);
});

/** A server that grants sessions and sends responses that match no request. */
function answerWrongly(socket: Socket): void {
  let isGranted = false;
  socket
    .on('error', () => undefined)
    .on('data', () => {
      if (isGranted) {
        const reply = Buffer.alloc(4 + 16);
        reply.writeInt32BE(16, 0);
        reply.writeInt32BE(12_345, 4);
        socket.write(reply);
        return;
      }
      isGranted = true;
      const grant = Buffer.alloc(4 + 36);
      grant.writeInt32BE(36, 0);
      grant.writeInt32BE(10_000, 8);
      grant.writeInt32BE(7, 16);
      grant.writeInt32BE(16, 20);
      socket.write(grant);
    });
}

test('a write with a mismatched response fails like one whose response was lost', { timeout: 30_000 }, async () => {
  const server = createServer(answerWrongly).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const own = parseEnsembleUrl(`zk://127.0.0.1:${port}/mete`, 'url');
  const session = new ZooKeeperSession({ url: own, timeoutMs: 10_000 });
  try {
    await assert.rejects(session.create('/mete', Buffer.alloc(0)), { code: 'UNREACHABLE' });
  } finally {
    await session.close();
    server.close();
  }
});
