/** Leader election over TLS: real servers behind a proxy that requires client certificates. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createServer } from 'node:tls';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import { openElection } from '../../../src/platform/ha/open-election.js';
import { Tls } from '../../../src/platform/tls/tls.js';
import { type TestAuthority, testAuthority } from '../tls/certs.js';
import { EtcdClient } from '../../../src/platform/ha/etcd-client.js';
import { etcdError } from '../../../src/platform/ha/etcd-errors.js';
import { NO_ETCD, startEtcd } from './etcd-server.js';
import { listen, masterInfo } from './masters.js';
import { NO_ZOOKEEPER, startZooKeeper } from './zookeeper-servers.js';

/** Returns the port that accepts TLS for the server on another port. */
async function secured(t: TestContext, authority: TestAuthority, port: number): Promise<number> {
  const { cert, key, ca } = authority.issue('servers');
  const files = { cert: readFileSync(cert), key: readFileSync(key), ca: readFileSync(ca) };
  const proxy = createServer({ ...files, requestCert: true, ALPNProtocols: ['h2'] }, (socket) => {
    const inner = connect(port, '127.0.0.1');
    socket.pipe(inner).pipe(socket);
    for (const [one, other] of [
      [socket, inner],
      [inner, socket],
    ] as const) {
      one.on('error', () => undefined).on('close', () => other.destroy());
    }
  });
  proxy.listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  t.after(() => void proxy.close());
  return (proxy.address() as AddressInfo).port;
}

async function elects(url: string, tls: Tls): Promise<void> {
  const log = (): void => undefined;
  const { election } = await openElection({ url: parseEnsembleUrl(url, 'zk'), sessionTimeoutMs: 10_000, log, tls });
  try {
    const leaders = listen(election);
    const candidacy = await election.contend(masterInfo(1));
    await leaders.until('id-1');
    assert.ok(candidacy.isCertain());
  } finally {
    await election.close();
  }
}

test('[B95] zks:// elects masters over TLS', { skip: NO_ZOOKEEPER, timeout: 60_000 }, async (t) => {
  const authority = testAuthority(t);
  const ensemble = await startZooKeeper();
  t.after(() => ensemble.close());
  const port = await secured(t, authority, ensemble.servers[0]!.port);
  await elects(`zks://127.0.0.1:${port}/mete`, new Tls(authority.issue('m1')));
});

test('[B95] etcds:// elects masters over TLS', { skip: NO_ETCD, timeout: 60_000 }, async (t) => {
  const authority = testAuthority(t);
  const server = await startEtcd();
  t.after(() => server.close());
  const port = await secured(t, authority, server.port);
  await elects(`etcds://127.0.0.1:${port}/mete`, new Tls(authority.issue('m1')));
});

test('a failed TLS handshake with etcd names the flags for certificates', async (t) => {
  const port = await secured(t, testAuthority(t), 1);
  const client = new EtcdClient(parseEnsembleUrl(`etcds://127.0.0.1:${port}/mete`, 'url'), 30_000);
  t.after(() => client.close());

  const error = await client.call((api) => api.get('key').exec()).catch((cause: unknown) => cause);
  assert.match(etcdError('registry', '/mete', error).hint, /TLS handshake failed.*--tls-ca.*--config/);
});
