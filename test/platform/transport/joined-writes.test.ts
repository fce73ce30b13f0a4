/** Responses to pipelined requests leave in one write. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { createRandom } from '../../../src/base/random.js';
import { joinShortWrites } from '../../../src/platform/transport/joined-writes.js';
import { HOST, rawSocket, REAL, restOf } from './fixtures.js';

/** A connection whose peer reads nothing, with the number of bytes of each write that has reached it. */
function stalled() {
  const writes: number[] = [];
  const socket = new Duplex({
    decodeStrings: false,
    writev: (chunks) => void writes.push(chunks.reduce((sum, { chunk }) => sum + chunk.length, 0)),
    final: (done) => done(),
  });
  joinShortWrites(socket);
  return { socket, writes };
}

test('the short texts of one iteration become one write, and later ones wait for it', async () => {
  const { socket, writes } = stalled();
  for (let i = 0; i < 100; i++) socket.write('0123456789', 'latin1');
  await nextIteration();

  socket.write('later', 'latin1');
  await nextIteration();
  assert.deepEqual([writes, socket.writableLength], [[1000], 5]);
});

test('a peer that does not read stops a flood of short texts', () => {
  const { socket } = stalled();
  for (let i = 0; i < 10_000; i++) socket.write('0123456789', 'latin1');
  assert.equal(socket.writableLength, 100_000 - 16_380);
});

test('random writes arrive unchanged and in order', async (t) => {
  const server = createServer().listen(0, HOST);
  t.after(() => server.close());
  await once(server, 'listening');

  const random = createRandom(1);
  for (let play = 0; play < 30; play++) {
    const received = buffer(connect(server.address().port, HOST));
    const [socket] = await once(server, 'connection');
    joinShortWrites(socket);

    const sent: Buffer[] = [];
    for (let step = 0; step < 40; step++) {
      const text = `ä${step}`.repeat(random.chance(0.1) ? 9000 : 3);
      const encoding = random.chance(0.8) ? 'latin1' : 'utf8';
      sent.push(Buffer.from(text, encoding));

      if (random.chance(0.1)) socket.cork();
      socket.write(random.chance(0.2) ? sent.at(-1) : text, encoding);
      if (random.chance(0.5)) socket.uncork();
      if (random.chance(0.2)) await nextIteration();
    }

    socket.end();
    assert.ok((await received).equals(Buffer.concat(sent)), `play ${play}`);
  }
});

const LAST_REQUESTS = {
  'asks to close': ['GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n', '202'],
  'is not HTTP': ['nonsense\r\n\r\n', '400'],
};

for (const [manner, [last, status]] of Object.entries(LAST_REQUESTS)) {
  test(`pipelined requests get their empty responses although the last one ${manner}`, async (t) => {
    const onExchange = (exchange) => exchange.respond(202, {}, '');
    const listener = await REAL[0].listen({ host: HOST, port: 0, onExchange });
    t.after(() => listener.close());

    const socket = await rawSocket(t, listener.port);
    const responses = restOf(socket);
    socket.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nx'.repeat(50) + last);

    const statuses = [...String(await responses).matchAll(/^HTTP\/1.1 (\d+)/gm)].map(([, code]) => code);
    assert.deepEqual(statuses, [...Array(50).fill('202'), status]);
  });
}
