/** The limit of HTTP connections: existing clients stay, new ones get 503. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import type { Exchange } from '../../../src/base/exchange.js';
import { connected, HOST, listening, rawSocket, REAL } from './fixtures.js';
import { clientLimit } from '../../../src/platform/transport/client-limit.js';
import { linkUrl } from '../../../src/platform/transport/transport.js';

const onExchange = (exchange: Exchange): void => {
  exchange.admit?.();
  exchange.respond(200, {}, 'served');
};

/** The complete response on a keep-alive connection. */
function ask(socket: Socket): Promise<string> {
  let answer = '';
  return new Promise((resolve) => {
    const receive = (chunk: Buffer): void => {
      answer += chunk.toString('latin1');
      if (!/served$|--max-connections$/.test(answer)) return;
      socket.off('data', receive);
      resolve(answer);
    };
    socket.on('data', receive);
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  });
}

for (const transport of REAL) {
  test(`clients of ${transport.name}: beyond the limit new ones get 503, existing ones stay`, async (t) => {
    let fullCount = 0;
    const { listener } = await listening(t, transport, {
      limits: { maxConnections: 20, maxUnauthenticated: 5 },
      onExchange,
      onFull: () => void fullCount++,
    });
    const newcomer = async (): Promise<string> => ask(await rawSocket(t, listener.port));
    const clients: Socket[] = [];
    for (let i = 0; i < 20; i++) {
      const client = await rawSocket(t, listener.port);
      assert.match(await ask(client), /^HTTP\/1\.1 200 /);
      clients.push(client);
    }
    for (let i = 0; i < 10; i++) {
      assert.match(await newcomer(), /^HTTP\/1\.1 503 [^]*connection: close[^]*raise --max-connections$/i);
    }
    assert.equal(fullCount, 1);
    for (const client of clients) assert.match(await ask(client), /^HTTP\/1\.1 200 /);
    // WebSocket connections have their own limit.
    const { link } = await connected(transport, linkUrl(HOST, listener.port));
    link.close('thanks');
    for (const client of clients.splice(0, 5)) client.destroy();
    while (!/ 200 /.test(await newcomer()));
  });
}

/** Both ends of each connection are open files of this process. */
const hasFiles = clientLimit(8000, () => undefined) === 8000;
const skip = hasFiles ? false : 'fewer than 10,700 files may be open here';

test('keeps 5,000 idle clients by default', { skip }, async (t) => {
  const { listener } = await listening(t, REAL[0]!, { onExchange });
  const clients: Socket[] = [];
  for (let i = 0; i < 50; i++) {
    const some = await Promise.all(Array.from({ length: 100 }, () => rawSocket(t, listener.port)));
    await Promise.all(some.map(ask));
    clients.push(...some);
  }
  const answers = await Promise.all(clients.map(ask));
  assert.deepEqual([clients.length, answers.filter((answer) => answer.includes(' 200 ')).length], [5000, 5000]);
});

const noProc = existsSync('/proc/net/tcp') ? false : 'needs /proc/net/tcp';

test('idle connections are probed, so that those of vanished clients are closed', { skip: noProc }, async (t) => {
  const { listener } = await listening(t, REAL[0]!, { onExchange });
  await ask(await rawSocket(t, listener.port));
  const local = `0100007F:${listener.port.toString(16).toUpperCase().padStart(4, '0')}`;
  const connections = readFileSync('/proc/net/tcp', 'latin1')
    .split('\n')
    .map((line) => line.trim().split(/\s+/));
  // State 1 is an open connection, timer 2 that of TCP keep-alive.
  const timers = connections.filter(([, from, , state]) => from === local && state === '01').map((fields) => fields[5]);
  assert.equal(timers.length, 1);
  assert.match(timers[0]!, /^02:/);
});

test('the limit is the configured one, or what the open file limit allows', () => {
  const limits = (files: string): string => `Limit  Soft Limit  Hard Limit  Units\nMax open files  ${files}  files\n`;
  const warnings: string[] = [];
  const limit = (wanted: number | undefined, text: string): number => {
    return clientLimit(wanted, (warning) => void warnings.push(warning), text);
  };
  assert.equal(limit(undefined, limits('1048576   1048576')), 20_000);
  assert.equal(limit(undefined, limits('unlimited   unlimited')), 20_000);
  assert.equal(limit(undefined, ''), 20_000);
  assert.equal(limit(undefined, limits('4096      4096')), 3072);
  assert.equal(limit(100, limits('4096      4096')), 100);
  assert.deepEqual(warnings, []);
  assert.equal(limit(5000, limits('4096      4096')), 3072);
  assert.match(warnings.join(), /--max-connections 5000 reduced to 3072: this process may open 4096 files/);
});
