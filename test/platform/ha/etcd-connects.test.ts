/** A closed client of etcd leaves no socket to a server that does not respond. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import { EtcdClient } from '../../../src/platform/ha/etcd-client.js';
import { until } from '../../wait.js';

/** Accepts nothing. The kernel completes two connections for it, and then responds as little as a dead machine. */
const FROZEN = `const server = require('net').createServer().listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
  require('fs').writeSync(1, String(server.address().port));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
})`;

for (const [stage, scheme, backlog] of [
  ['TCP', 'etcd', 2],
  ['TLS', 'etcds', 0],
  ['HTTP/2', 'etcd', 0],
] as const) {
  test(`closing the client ends a connection that waits in the handshake of ${stage}`, async (t) => {
    const server = spawn(process.execPath, ['-e', FROZEN]);
    t.after(() => server.kill('SIGKILL'));
    const port = Number(await once(server.stdout, 'data'));
    const waiting = Array.from({ length: backlog }, () => connect(port, '127.0.0.1').on('error', () => undefined));
    await Promise.all(waiting.map((socket) => once(socket, 'connect')));

    const sockets: Socket[] = [];
    const note = (message): number => sockets.push(message.socket);
    subscribe('net.client.socket', note);
    t.after(() => unsubscribe('net.client.socket', note));

    const client = new EtcdClient(parseEnsembleUrl(`${scheme}://127.0.0.1:${port}/mete`, 'url'), 60_000);
    const call = assert.rejects(client.call((api) => api.get('key').exec()));
    await until(() => sockets.length > 0 && (backlog > 0 || sockets[0]!.remotePort === port));
    client.close();

    await until(() => sockets.every(({ destroyed }) => destroyed));
    await call;
  });
}
