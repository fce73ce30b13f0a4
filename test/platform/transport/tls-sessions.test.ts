/** Resumption of TLS sessions by clients. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { createServer, type Server } from 'node:tls';
import { connectWithSession } from '../../../src/platform/transport/tls-sessions.js';
import { testAuthority } from '../tls/certs.js';
import { HOST } from './fixtures.js';

test('[B95] clients resume their TLS session, and start another if the server has restarted', async (t) => {
  const client = testAuthority(t).tls('m1');
  const { cert, key } = client.material.identity!;
  const listen = async (port: number): Promise<Server> => {
    const server = createServer({ cert, key }, (socket) => socket.end('x')).listen(port, HOST);
    await once(server, 'listening');
    return server;
  };
  const first = await listen(0);
  const { port } = first.address() as AddressInfo;
  const isResumed = async (): Promise<boolean> => {
    const socket = connectWithSession(client, { host: HOST, port });
    let answer = false;
    socket.once('secureConnect', () => (answer = socket.isSessionReused()));
    socket.resume();
    await once(socket, 'close');
    return answer;
  };
  assert.deepEqual([await isResumed(), await isResumed(), await isResumed()], [false, true, true]);
  first.close();
  await once(first, 'close');
  const second = await listen(port);
  t.after(() => second.close());
  assert.deepEqual([await isResumed(), await isResumed(), await isResumed()], [false, false, true]);
});
