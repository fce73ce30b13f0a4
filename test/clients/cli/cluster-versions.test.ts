/** `mete version` adds the versions of a cluster, and never fails because of it. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { describeVersion } from '../../../src/clients/cli/version.js';
import { mete, meteIn } from './run-mete.js';

const OWN = describeVersion(null);
const VERSION = { version: '1.11.0', mete_version: '0.3.0' };

/** The address of a master with these responses; it denies other requests. */
async function masterWith(t: TestContext, responses: Record<string, unknown>): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    response.writeHead(url in responses ? 200 : 403).end(JSON.stringify(responses[url] ?? {}));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function linesOf(...args: string[]): Promise<{ out: string[]; err: string }> {
  const { code, out, err } = await mete('version', ...args);
  assert.equal(code, 0);
  return { out: out.trim().split('\n'), err };
}

test('without a cluster it prints one line', async () => {
  assert.deepEqual(await linesOf(), { out: [OWN], err: '' });
});

test('it prints the version of the master, and counts the agents of each version', async (t) => {
  const slaves = [{ release: '0.1.0' }, { release: '0.2.0' }, { release: '0.2.0' }, {}];
  const { out, err } = await linesOf('--master', await masterWith(t, { '/version': VERSION, '/slaves': { slaves } }));
  assert.deepEqual(out, [OWN, 'master: mete 0.3.0', 'agents: 0.2.0 (2 agents), 0.1.0 (1 agent), older (1 agent)']);
  assert.equal(err, '');
});

test('a configured master that never responds is given up', async (t) => {
  const server = createServer(() => undefined);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close().closeAllConnections());

  const environment = { METE_MASTER: `127.0.0.1:${(server.address() as AddressInfo).port}` };
  const { code, out, err } = await meteIn({ environment }, 'version');
  assert.deepEqual([code, out, err], [0, OWN, 'mete: the version of the master is unknown: the request timed out']);
});

test('the version of Apache Mesos is not called that of mete', async (t) => {
  const master = await masterWith(t, { '/version': { version: '1.9.0' }, '/slaves': { slaves: [] } });
  assert.deepEqual((await linesOf('--master', master)).out, [OWN, 'master: Mesos 1.9.0', 'agents: none']);
});

test('what cannot be read is a note, not a failure', async (t) => {
  const denied = await linesOf('--master', await masterWith(t, { '/version': VERSION }));
  assert.deepEqual(denied.out, [OWN, 'master: mete 0.3.0']);
  assert.match(denied.err, /^mete: the version of the agents is unknown: /);

  const closed = await linesOf('--master', await masterWith(t, {}));
  assert.deepEqual(closed.out, [OWN]);
  assert.match(closed.err, /^mete: the version of the master is unknown: /);
});
