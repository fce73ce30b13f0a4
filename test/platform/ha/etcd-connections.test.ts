/** How the client reaches real etcd: past silent sockets, learners and HTTP proxies. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { after, before, describe, test } from 'node:test';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import { EtcdClient } from '../../../src/platform/ha/etcd-client.js';
import { NO_ETCD, startEtcd } from './etcd-server.js';
import { startLossyProxy } from './lossy-proxy.js';

function writerTo(t, ...ports) {
  const servers = ports.map((port) => `127.0.0.1:${port}`).join();
  const client = new EtcdClient(parseEnsembleUrl(`etcd://root:secret@${servers}/mete`, 'url'), 2000);
  t.after(() => client.close());
  return () => assert.doesNotReject(client.retry(15_000, (api) => api.put('key').value('value').exec()));
}

describe('etcd with a password', { skip: NO_ETCD }, () => {
  let server;
  before(async () => {
    server = await startEtcd();
    await server.control('user', 'add', 'root:secret');
    await server.control('user', 'grant-role', 'root', 'root');
    await server.control('auth', 'enable');
  });
  after(() => server.close());

  test('a login does not use the silent socket of the former one', async (t) => {
    const proxy = await startLossyProxy(server.port);
    t.after(() => proxy.close());
    const write = writerTo(t, proxy.port);

    await write();
    proxy.forget();
    await write();
  });

  test('the client leaves a server that responds like a learner of 3.6', async (t) => {
    const refusal = { 'grpc-status': 9, 'grpc-message': 'etcdserver: rpc not supported for learner' };
    const learner = createServer().on('stream', (stream) => {
      stream.on('error', () => undefined).resume();
      stream.respond({ 'content-type': 'application/grpc', ...refusal }, { endStream: true });
    });
    await once(learner.listen(0, '127.0.0.1'), 'listening');
    t.after(() => learner.close());

    t.mock.method(Math, 'random', () => 0);
    await writerTo(t, learner.address().port, server.port)();
  });

  test('neither the login nor a call goes to https_proxy', async (t) => {
    const proxy = await startLossyProxy(server.port);
    proxy.cut(true);
    const { env } = process;
    process.env = { ...env, https_proxy: `http://127.0.0.1:${proxy.port}`, no_proxy: '' };
    t.after(() => {
      process.env = env;
      proxy.close();
    });

    await writerTo(t, server.port)();
  });
});
