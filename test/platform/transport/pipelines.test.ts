/** HTTP pipelining: clients are slowed down by backpressure, and every request gets its response. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { Exchange } from '../../../src/base/exchange.js';
import type { Listener, TransportLimits, Transport } from '../../../src/platform/transport/transport.js';
import { until } from '../../wait.js';
import { HOST, rawSocket, REAL, restOf, untilRequestsTimeOut } from './fixtures.js';

/** Far more than the socket buffers of the system. */
const REQUESTS = 10_000;
const PADDING = 'x'.repeat(3000);

const requestOf = (id: number): string => `GET /${id} HTTP/1.1\r\nHost: x\r\nPadding: ${PADDING}\r\n\r\n`;

interface Gate {
  readonly listener: Listener;
  /** Paths of handled requests, in order. */
  readonly handled: string[];
  /** Responds to all requests at once from now on. */
  readonly open: () => void;
}

/** A listener that responds to `/now` at once, and to other requests when the gate is open. */
async function gated(t: TestContext, transport: Transport, limits: Partial<TransportLimits> = {}): Promise<Gate> {
  const handled: string[] = [];
  let waiting: Exchange[] | null = [];
  const answer = (exchange: Exchange): void => exchange.respond(200, {}, `<${exchange.request.path}>`);
  const onExchange = (exchange: Exchange): void => {
    if (exchange.request.path === '/now') return answer(exchange);
    handled.push(exchange.request.path);
    if (waiting === null) answer(exchange);
    else waiting.push(exchange);
  };
  const listener = await transport.listen({ host: HOST, port: 0, onExchange, limits });
  t.after(() => listener.close());
  const open = (): void => {
    waiting?.forEach(answer);
    waiting = null;
  };
  return { listener, handled, open };
}

/** Returns the paths in the responses, after that of the last request or the close of the connection. */
async function answersOn(socket: Socket, last: string): Promise<string[]> {
  let text = '';
  socket.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')));
  await until(() => socket.closed || text.endsWith(`<${last}>`));
  return [...text.matchAll(/<(.*?)>/g)].map(([, path]) => path!);
}

/** A connection after its first response, so that no timeout runs before its next request. */
async function servedSocket(t: TestContext, { port }: Listener): Promise<Socket> {
  const socket = await rawSocket(t, port);
  socket.write('GET /now HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(socket, 'data');
  return socket;
}

for (const transport of REAL) {
  const name = `pipelines on ${transport.name}`;

  test(`${name}: reading stops while requests are queued, and every request gets a response`, async (t) => {
    const paths = Array.from({ length: REQUESTS }, (_, id) => `/${id}`);
    const flood = paths.map((_, id) => Buffer.from(requestOf(id)));
    const { listener, handled, open } = await gated(t, transport);
    const socket = await servedSocket(t, listener);
    const answers = answersOn(socket, paths.at(-1)!);
    for (let i = 0; i < REQUESTS; i += 100) socket.write(Buffer.concat(flood.slice(i, i + 100)));
    await until(() => handled.length > 0);
    // Each of these makes the server resume reading.
    for (let i = 0; i < 100; i++) await (await fetch(`http://${HOST}:${listener.port}/now`)).text();
    assert.equal(handled.length, 16);
    assert.ok(socket.writableLength > 10_000_000, `${socket.writableLength} bytes could not be sent`);
    open();
    assert.deepEqual(await answers, paths);
    assert.deepEqual(handled, paths);
    assert.equal(socket.closed, false);
  });

  test(`${name}: after a pause the timeout of request headers starts again`, async (t) => {
    const { listener, handled, open } = await gated(t, transport, { handshakeTimeoutMs: 1000 });
    const [intact, broken] = [await servedSocket(t, listener), await servedSocket(t, listener)];
    const start = Array.from({ length: 20 }, (_, id) => requestOf(id)).join('');
    const last = requestOf(20);
    for (const socket of [intact, broken]) socket.write(start + last.slice(0, 30));
    await until(() => handled.length === 32);
    await untilRequestsTimeOut(t, listener);
    const [heard, cut] = [answersOn(intact, '/20'), restOf(broken)];
    intact.write(last.slice(30));
    open();
    assert.equal((await heard).length, 21);
    const text = (await cut).toString();
    assert.equal(text.match(/HTTP\/1\.1 200 /g)?.length, 20);
    assert.match(text, /HTTP\/1\.1 408 [^]*\r\n\r\n$/);
  });

  test(`${name}: bodies in pieces continue; queued requests end with their connection`, async (t) => {
    const bodies: number[] = [];
    const exchanges: Exchange[] = [];
    const onExchange = (exchange: Exchange): void => {
      let bytes = 0;
      exchange.onBody((chunk, last) => {
        bytes += chunk.length;
        if (last) bodies.push(bytes);
        if (last) exchanges.push(exchange);
        return true;
      });
    };
    const listener = await transport.listen({ host: HOST, port: 0, onExchange });
    t.after(() => listener.close());
    const socket = await rawSocket(t, listener.port);
    const sizes = Array.from({ length: 40 }, (_, i) => (i % 3 === 0 ? 300_000 + i : i));
    for (const size of sizes) {
      socket.write(`POST / HTTP/1.1\r\nHost: x\r\nContent-Length: ${size}\r\n\r\n`);
      socket.write(Buffer.alloc(size));
    }
    await until(() => bodies.length === 16);
    for (let i = 0; i < 10; i++) exchanges[i]!.respond(200, {}, '');
    await until(() => bodies.length === 26);
    socket.destroy();
    // The server learns of the end when a write fails. It would write empty responses only later, joined.
    for (const exchange of exchanges) exchange.respond(200, {}, 'done');
    await listener.close();
    assert.deepEqual(bodies, sizes.slice(0, 26));
  });
}
