/** Leader detection by the addresses of the masters. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { pollMasters } from '../../../src/platform/ha/poll-masters.js';
import { until } from '../../wait.js';

/** Serves `/redirect` as a master does. A frozen one never responds. */
async function startMaster(t: TestContext, leader: string | null) {
  const master = { leader, isFrozen: false, requests: 0, connections: 0, address: '' };
  const server = createServer((_request, response) => {
    master.requests++;
    if (master.isFrozen) return;
    if (master.leader === null) response.writeHead(503).end('No leader elected');
    else response.writeHead(307, { location: `//${master.leader}` }).end();
  });
  server.on('connection', () => master.connections++);
  t.after(() => server.close().closeAllConnections());

  await once(server.listen(0, '127.0.0.1'), 'listening');
  master.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return master;
}

function follow(t: TestContext, masters: readonly { readonly address: string }[]) {
  const leaders: (string | null)[] = [];
  const warnings: string[] = [];
  const addresses = masters.map(({ address }) => address);
  const watch = pollMasters(addresses, (_level, text) => void warnings.push(text), null, 1);
  t.after(() => watch.close());

  watch.watch((leader) => leaders.push(leader));
  return { leaders, warnings };
}

test('an agent polls one master over one connection, and the next when that freezes', async (t) => {
  const masters = [await startMaster(t, 'm1:5050'), await startMaster(t, 'm1:5050')];
  const { leaders } = follow(t, masters);
  await until(() => masters.some(({ requests }) => requests > 10));

  const [other, polled] = masters.toSorted((a, b) => a.requests - b.requests);
  assert.deepEqual([polled!.connections, other!.connections], [1, 0]);

  polled!.isFrozen = true;
  other!.leader = 'm2:5050';
  await until(() => other!.requests > 10);
  assert.deepEqual(leaders, ['m1:5050', 'm2:5050']);
});

test('while no master names a leader, an agent keeps the last one and warns once', async (t) => {
  const masters = [await startMaster(t, null), await startMaster(t, 'm1:5050')];
  const { leaders, warnings } = follow(t, masters);
  await until(() => leaders.length > 0);

  masters[1]!.leader = null;
  await until(() => masters[0]!.requests > 10);
  assert.deepEqual([leaders, warnings], [['m1:5050'], ['no master names a leader']]);
});
