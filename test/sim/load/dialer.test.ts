/** Opening thousands of connections: several source addresses, and retries. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import type { Link } from '../../../src/base/link.js';
import { createDialer } from '../../../src/sim/load/dialer.js';
import { wsTransport } from '../../../src/platform/transport/ws-transport.js';
import { testAuthority } from '../../platform/tls/certs.js';
import { until } from '../../wait.js';

const HANDLERS = { frame: () => undefined, closed: () => undefined };
const listen = (port: number, onLink: (link: Link) => typeof HANDLERS) =>
  wsTransport.listen({ host: '127.0.0.1', port, onLink });

const ONLY_LINUX = process.platform === 'linux' ? false : 'other systems have one loopback address';

test('connections use several source addresses, and wait for an unavailable master', { skip: ONLY_LINUX }, async () => {
  const first = await listen(0, () => HANDLERS);
  const { port } = first;
  await first.close();
  const onFault = (error: unknown): void => assert.fail(String(error));
  const sources = ['127.0.0.2', '127.0.0.3'];
  let attempts = 0;
  const master = (): string => {
    attempts++;
    return `127.0.0.1:${port}`;
  };
  const dialer = createDialer({ master, sources, credential: null, onFault, setRefusal: onFault });
  const opened = Promise.all(
    Array.from({ length: 6 }, () => new Promise<Link>((resolve) => dialer.dial(HANDLERS, resolve))),
  );
  // Nothing listens yet. A second attempt shows that the first has failed.
  await until(() => attempts >= 2);
  const from = new Set<string>();
  const listener = await listen(port, (link) => {
    from.add(link.remote.split(':')[0]!);
    return HANDLERS;
  });
  assert.equal((await opened).length, 6);
  assert.deepEqual([...from].sort(), sources);
  dialer.close();
  await listener.close();
});

test('with TLS, too, one connection is tried until the master accepts it', async (t) => {
  const sockets: Socket[] = [];
  const silent = createServer((socket) => void sockets.push(socket)).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  let attempts = 0;
  const master = (): string => {
    attempts++;
    return `127.0.0.1:${port}`;
  };
  const onFault = (error: unknown): void => assert.fail(String(error));
  const tls = testAuthority(t).tls('load');
  const dialer = createDialer({ master, sources: [], credential: null, tls, onFault, setRefusal: onFault });
  for (let i = 0; i < 6; i++) dialer.dial(HANDLERS, () => assert.fail('it is silent'));
  await once(silent, 'connection');
  assert.equal(attempts, 1);
  dialer.close();
  silent.close();
  for (const socket of sockets) socket.destroy();
});

test('a framework does not wait for the agents that are queued before or after it', async (t) => {
  const listener = await listen(0, () => HANDLERS);
  t.after(() => listener.close());
  const onFault = (error: unknown): void => assert.fail(String(error));
  const master = (): string => `127.0.0.1:${listener.port}`;
  const dialer = createDialer({ master, sources: [], credential: null, onFault, setRefusal: onFault });

  let agents = 0;
  const dialAgents = (): void => {
    for (let i = 0; i < 500; i++) dialer.dial(HANDLERS, () => agents++);
  };
  dialAgents();
  const framework = new Promise((resolve) => dialer.dial(HANDLERS, resolve, 'framework'));
  dialAgents();

  await framework;
  dialer.close();
  assert.ok(agents < 250, `${agents} agents came first`);
});
