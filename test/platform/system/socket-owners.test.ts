/** The owners of real sockets, as servers and clients look them up. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmdirSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { localPeerOf } from '../../../src/platform/system/socket-owners.js';
import { findInTables, findTcpSocket } from '../../../src/platform/system/tcp-sockets.js';
import { sendRequest } from '../../../src/platform/tls/fetch.js';
import { FAST } from '../../e2e/cluster.js';

const skip = !existsSync('/proc/self/net/tcp') && 'this system does not tell the owners of sockets';
const needsRoot = skip || (process.getuid?.() !== 0 && 'only root can act as another account');
const OTHER = 54_002;

async function listen<S extends Server>(t: TestContext, server: S, host = '127.0.0.1'): Promise<[S, number]> {
  await once(server.listen(0, host), 'listening');
  t.after(() => server.close());
  return [server, (server.address() as AddressInfo).port];
}

/** The server's end of a connection that a process opens. `through`: a program that starts it. */
async function acceptFrom(t: TestContext, options: { uid?: number; through?: string[] }): Promise<Socket> {
  const [server, port] = await listen(t, createServer());
  const script = `exec 3<> /dev/tcp/127.0.0.1/${port}; read <&3`;
  const [program, ...args] = [...(options.through ?? []), 'bash', '-c', script];
  const child = spawn(program, args, { uid: options.uid, cwd: '/', stdio: 'inherit' });
  const [socket] = (await once(server, 'connection')) as [Socket];
  t.after(() => {
    socket.destroy();
    return once(child, 'close');
  });
  return socket;
}

test('the own account is an operator, also on a listener for IPv6', { skip }, async (t) => {
  for (const host of ['127.0.0.1', undefined]) {
    const server = createServer();
    await once(server.listen(0, host), 'listening');
    const { port } = server.address() as AddressInfo;
    const client = connect(port, '127.0.0.1');
    const [socket] = (await once(server, 'connection')) as [Socket];
    t.after(() => [client.destroy(), server.close()]);

    assert.deepEqual(localPeerOf(socket), { uid: process.getuid!(), isOperator: true });
    const ends = [socket.remotePort!, port].map((one) => ({ address: '127.0.0.1', port: one }));
    assert.deepEqual(findInTables(ends[0]!, ends[1]!), { ...findTcpSocket(ends[0]!, ends[1]!), cgroupId: 0 });
  }
});

test('another account is known, and is no operator', { skip: needsRoot }, async (t) => {
  assert.deepEqual(localPeerOf(await acceptFrom(t, { uid: OTHER })), { uid: OTHER, isOperator: false });
});

test('a socket that its client has closed has no owner, although the kernel shows root', { skip }, async (t) => {
  const [server, port] = await listen(t, createServer({ pauseOnConnect: true }));
  const client = connect(port, '127.0.0.1');
  const [socket] = (await once(server, 'connection')) as [Socket];
  t.after(() => socket.destroy());
  await new Promise((resolve) => client.write('GET / HTTP/1.0\r\n\r\n', resolve));
  await once(client.destroy(), 'close');

  assert.deepEqual(localPeerOf(socket), { uid: null, isOperator: false });
});

const unified = ['/sys/fs/cgroup/unified', '/sys/fs/cgroup'].find((path) => existsSync(`${path}/cgroup.controllers`));
const noContainers = needsRoot || (unified === undefined && 'there is no cgroup v2') || FAST.missing;

test("root in a container with the machine's network is no operator", { skip: noContainers }, async (t) => {
  const group = `${unified}/mete-test-${process.pid}`;
  mkdirSync(group);
  const enter = ['sh', '-c', `echo 0 > ${group}/cgroup.procs && exec "$@"`, 'sh'];
  const socket = await acceptFrom(t, { through: ['unshare', '--pid', '--fork', ...enter] });
  t.after(() => rmdirSync(group));

  assert.deepEqual(localPeerOf(socket), { uid: 0, isOperator: false });
});

test('a client sends nothing to the listener of another account', { skip: needsRoot }, async (t) => {
  let requests = 0;
  const server = createHttpServer((_request, response) => response.end(String(++requests)));
  process.seteuid!(OTHER);
  const [, port] = await listen(t, server).finally(() => process.seteuid!(0));
  // The socket of an accepted connection belongs to the account that accepts it.
  process.seteuid!(OTHER);
  const sent = sendRequest(null, `http://127.0.0.1:${port}/state`, { server: 'master', checksListener: true });

  await assert.rejects(
    sent.finally(() => process.seteuid!(0)),
    /belongs to another account of this machine \(uid 54002\)/,
  );
  assert.equal(requests, 0);
});
