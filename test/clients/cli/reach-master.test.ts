/** Clients without a master: refused connections are retried, then reported. */
import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:net';
import { networkInterfaces } from 'node:os';
import { test } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import { clientLog } from '../../../src/clients/cli/client-log.js';
import { reachMaster, withReachableMaster } from '../../../src/clients/cli/reach-master.js';
import { mete } from './run-mete.js';

function listen(port: number, host = '127.0.0.1'): Promise<Server> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve) => server.listen(port, host, () => resolve(server)));
}

async function freePort(): Promise<number> {
  const server = await listen(0);
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => server.close(resolve));
  return port;
}

test('reports the address that refuses connections', async () => {
  const port = await freePort();
  const refusal = new RegExp(`UNAVAILABLE: --master "127\\.0\\.0\\.1:${port}": connection refused.*--connect-timeout`);
  await assert.rejects(reachMaster([`127.0.0.1:${port}`], 0), refusal);
});

const OWN_IP = Object.values(networkInterfaces())
  .flat()
  .find(({ family, address }) => family === 'IPv4' && address !== '127.0.0.1')?.address;

test(
  'names the other address of this machine on which the port is open',
  { skip: OWN_IP === undefined && 'the machine has only a loopback address' },
  async (t) => {
    const server = await listen(0, OWN_IP);
    t.after(() => server.close());
    const { port } = server.address() as { port: number };

    const hint = `this machine listens on ${OWN_IP}:${port}; set --master`;
    await assert.rejects(reachMaster([`127.0.0.1:${port}`], 0), ({ message }) => message.includes(hint));
    assert.ok((await mete('agents', '--master', `127.0.0.1:${port}`)).err.replace(/\s+/g, ' ').includes(hint));
  },
);

test('accepts a master that starts later, or one of several', async () => {
  const port = await freePort();
  const reached = reachMaster([`127.0.0.1:${port}`], 60_000);
  const server = await listen(port);
  await reached;
  await reachMaster([`127.0.0.1:${await freePort()}`, `127.0.0.1:${port}`], 0);
  server.close();
});

test('cancels a client if all masters refuse connections', async () => {
  const cancel = new AbortController();
  const client = (): Promise<string> =>
    new Promise((resolve) => cancel.signal.addEventListener('abort', () => resolve('cancelled')));
  const address = `127.0.0.1:${await freePort()}`;
  await assert.rejects(withReachableMaster([address], cancel, client), /connection refused/);
});

test('prints log lines of a client with their reason, without duplicates', async () => {
  const lines: string[] = [];
  const { log } = await clientLog('run', { logLevel: 'warn' }, (line) => lines.push(line));
  log('info', 'hidden');
  for (const reason of ['a', 'a', 'not the leading master', 'b']) log('warn', 'no link', { reason });
  assert.deepEqual(lines, ['mete: no link (a)', 'mete: no link (b)']);
});

test('a master that refuses a client is not reported as absent', async () => {
  const { log, explain } = await clientLog('run', { logLevel: 'error', logFormat: 'pretty' }, () => undefined);
  const absent = new MeteError('UNAVAILABLE', { field: 'master', value: 'm1:5050', reason: 'silent', hint: 'wait' });
  const after = (reason: string, facts = {}): unknown => {
    log('warn', 'not connected to a master', { reason, ...facts });
    return explain(absent);
  };
  const rejected = after('reworded', {
    kind: 'CERTIFICATE_REJECTED',
    cause: 'it has expired (CN=ann)',
    hint: 'renew it',
  });
  assert.match(String(rejected), /NOT_AUTHENTICATED: master "m1:5050": it has expired \(CN=ann\); renew it$/);
  assert.match(String(after('not the leading master')), /it is not the leading master; set --master/);
  assert.equal(after('connection refused'), absent);
});
