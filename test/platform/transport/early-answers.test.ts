/** Early responses: clients that are still sending their body can read the response. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { ExchangeHandler } from '../../../src/base/exchange.js';
import type { Transport } from '../../../src/platform/transport/transport.js';
import { HOST, REAL, restOf } from './fixtures.js';

async function serving(t: TestContext, transport: Transport, onExchange: ExchangeHandler): Promise<number> {
  const listener = await transport.listen({ host: HOST, port: 0, onExchange });
  t.after(() => listener.close());
  return listener.port;
}

/** Keeps its side open after ours is closed, like clients that are busy writing. */
function sender(t: TestContext, port: number): { socket: Socket; errors: Error[] } {
  const socket = connect({ port, host: HOST, allowHalfOpen: true });
  t.after(() => socket.destroy());
  const errors: Error[] = [];
  socket.on('error', (error) => errors.push(error));
  return { socket, errors };
}

for (const transport of REAL) {
  const name = `early answers on ${transport.name}`;

  test(`${name}: a client that gets an early response can finish sending before it reads`, async (t) => {
    const handled: string[] = [];
    let aborted = 0;
    const port = await serving(t, transport, (exchange) => {
      handled.push(exchange.request.path);
      exchange.onAborted(() => aborted++);
      if (exchange.request.path === '/read') exchange.onBody(() => true);
      exchange.respond(413, {}, 'too long');
      exchange.respond(500, {}, 'twice');
    });
    const piece = Buffer.alloc(2 ** 20);
    for (const path of ['/read', '/unread']) {
      const { socket, errors } = sender(t, port);
      socket.write(`POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: ${64 * piece.length}\r\n\r\n`);
      await once(socket, 'readable'); // the response arrives before any of the body
      for (let i = 0; i < 64; i++) {
        await new Promise<void>((resolve) => socket.write(piece, () => resolve()));
      }
      socket.end();
      const answer = (await restOf(socket)).toString();
      assert.match(answer, /^HTTP\/1\.1 413 [^]*connection: close\r\n[^]*\r\n\r\ntoo long$/i);
      assert.deepEqual(errors, []);
    }
    assert.deepEqual([handled, aborted], [['/read', '/unread'], 0]);
  });

  test(`${name}: requests after a rejected body are not handled`, async (t) => {
    const handled: string[] = [];
    const port = await serving(t, transport, (exchange) => {
      handled.push(exchange.request.path);
      exchange.respond(413, {}, '');
    });
    const { socket } = sender(t, port);
    socket.write('POST /long HTTP/1.1\r\nHost: x\r\nContent-Length: 100000\r\n\r\n');
    await once(socket, 'readable');
    socket.end(`${'x'.repeat(100_000)}GET /next HTTP/1.1\r\nHost: x\r\n\r\n`);
    await restOf(socket);
    assert.deepEqual(handled, ['/long']);
  });
}
