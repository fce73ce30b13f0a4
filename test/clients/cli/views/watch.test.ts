/** `mete agents --watch`: the table is printed when it changes, also after a failure of the master. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { meteIn } from '../run-mete.js';

test('a watched table survives a restart of the master', async (t) => {
  const names = ['old', null, 'new'];
  let requests = 0;
  const server = createServer((_request, response) => {
    const name = names[requests++];
    if (typeof name !== 'string') response.statusCode = 503;
    response.end(JSON.stringify({ roles: [{ name, weight: 1 }] }));
    // Ctrl-C
    if (requests === names.length + 1) process.emit('SIGINT');
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  const master = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { code, out, err } = await meteIn({}, 'roles', '--watch', '--master', master);
  assert.deepEqual([code, err], [0, '']);
  assert.deepEqual(out.match(/^(old|new)(?=\t)/gm), ['old', 'new']);
  assert.equal((await meteIn({}, 'roles', '--watch', '--master', master)).code, 75, 'it has never shown a table');
});

test('Ctrl-C ends a watch at once, even if no master or election server responds', async (t) => {
  const sockets: Socket[] = [];
  // No timeout passes, so only Ctrl-C can end the requests.
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const server = createTcpServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    // Ctrl-C
    process.emit('SIGINT');
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  for (const master of [address, `zk://${address}/mete`, `etcd://${address}/mete`]) {
    const { code, out, err } = await meteIn({}, 'agents', '--watch', '--master', master);
    assert.deepEqual([code, out, err], [0, '', '']);
  }
});
