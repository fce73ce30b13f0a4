/** HTTP on the port of a listener, tested with raw sockets: responses, streams, bodies, limits, disconnects. */
import assert from 'node:assert/strict';
import { type IncomingMessage, request as httpRequest } from 'node:http';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { Exchange, ExchangeStream } from '../../../src/base/exchange.js';
import type { Listener, TransportLimits, Transport } from '../../../src/platform/transport/transport.js';
import { until } from '../../wait.js';
import { HOST, rawSocket, REAL, restOf, untilRequestsTimeOut } from './fixtures.js';

async function serving(
  t: TestContext,
  transport: Transport,
  onExchange: (exchange: Exchange) => void,
  limits: Partial<TransportLimits> = {},
  onFault: (error: unknown) => void = () => undefined,
): Promise<{ listener: Listener; url: string }> {
  const listener = await transport.listen({ host: HOST, port: 0, onExchange, limits, onFault });
  t.after(() => listener.close());
  return { listener, url: `http://${HOST}:${listener.port}` };
}

/** Sends a text, and returns the received data once it matches. */
async function talk(socket: Socket, text: string, holds: (answer: string) => boolean): Promise<string> {
  let answer = '';
  const on = (chunk: Buffer): void => void (answer += chunk.toString('latin1'));
  socket.on('data', on);
  socket.write(text);
  await until(() => holds(answer) || socket.closed);
  socket.off('data', on);
  return answer;
}

const bodyOf = (exchange: Exchange, done: (bytes: number) => void, isStream?: boolean): void => {
  let bytes = 0;
  exchange.onBody((chunk, last) => {
    bytes += chunk.length;
    if (last) done(bytes);
    return true;
  }, isStream);
};

for (const transport of REAL) {
  const name = `exchanges on ${transport.name}`;

  test(`${name}: requests are passed on unchanged, responses have a content length`, async (t) => {
    const { url } = await serving(t, transport, (exchange) => {
      const { method, path, query, headers, remote } = exchange.request;
      const custom = headers['x-custom'];
      const seen = { method, path, query, custom, proto: headers['__proto__'], remote: remote !== '' };
      exchange.respond(201, { 'content-type': 'application/json' }, JSON.stringify(seen));
    });
    const answer = await fetch(`${url}/a%20b/c?d=%3F&e`, { headers: { 'X-Custom': 'Value' } });
    assert.equal(answer.status, 201);
    assert.deepEqual(await answer.json(), {
      method: 'GET',
      path: '/a%20b/c',
      query: 'd=%3F&e',
      custom: 'Value',
      remote: true,
    });
    assert.ok(Number(answer.headers.get('content-length')) > 0);
    assert.equal(answer.headers.get('transfer-encoding'), null);
  });

  test(`${name}: HEAD gets only headers, 204 and 304 have no body, an empty 202 has length 0`, async (t) => {
    const { listener } = await serving(t, transport, (exchange) => {
      const status = Number(exchange.request.path.slice(1));
      exchange.respond(status, {}, status === 200 ? 'hello' : '');
    });
    const socket = await rawSocket(t, listener.port);
    const ask = (line: string): Promise<string> => {
      return talk(socket, `${line} HTTP/1.1\r\nHost: x\r\n\r\n`, (answer) => answer.includes('\r\n\r\n'));
    };
    assert.match(await ask('HEAD /200'), /^HTTP\/1\.1 200 OK\r\n[^]*content-length: 5\r\n[^]*\r\n\r\n$/i);
    for (const line of ['GET /204', 'GET /304']) {
      const answer = await ask(line);
      assert.match(answer, /\r\n\r\n$/);
      assert.doesNotMatch(answer, /content-length|transfer-encoding/i);
    }
    assert.match(await ask('GET /202'), /^HTTP\/1\.1 202 Accepted\r\n[^]*content-length: 0\r\n[^]*\r\n\r\n$/i);
  });

  test(`${name}: a keep-alive connection serves several requests and has no idle timeout`, async (t) => {
    const { listener } = await serving(t, transport, (exchange) => exchange.respond(200, {}, exchange.request.path));
    const socket = await rawSocket(t, listener.port);
    for (let i = 0; i < 50; i++) {
      const answer = await talk(socket, `GET /${i} HTTP/1.1\r\nHost: x\r\n\r\n`, (text) => text.endsWith(`/${i}`));
      assert.doesNotMatch(answer, /timeout=/i);
      assert.doesNotMatch(answer, /connection: close/i);
    }
  });

  test(`${name}: an offered upgrade to HTTP/2 is ignored`, async (t) => {
    const { listener } = await serving(t, transport, (exchange) => {
      bodyOf(exchange, (bytes) => exchange.respond(200, {}, `${exchange.request.path} ${bytes}`));
    });
    const socket = await rawSocket(t, listener.port);
    const offer = 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAEAAEAA\r\n';
    const bodies = [
      [5, 'Content-Length: 5\r\n\r\nhello'],
      [0, '\r\n'],
      [5, 'Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n'],
      [300_000, `Content-Length: 300000\r\n\r\n${'x'.repeat(300_000)}`],
      [0, 'Content-Length: 0\r\n\r\n'],
    ];
    for (const [i, [bytes, body]] of bodies.entries()) {
      const request = `POST /${i} HTTP/1.1\r\nHost: x\r\n${offer}${body}`;
      const answer = await talk(socket, request, (text) => text.endsWith(`/${i} ${bytes}`));
      assert.match(answer, /^HTTP\/1\.1 200 OK\r\n/);
    }
  });

  test(`${name}: a paused body does not time out; many bodies leave no listeners behind`, async (t) => {
    const warnings: Error[] = [];
    const warn = (warning: Error): void => void warnings.push(warning);
    process.on('warning', warn);
    t.after(() => process.off('warning', warn));
    let paused: Exchange | null = null;
    const { listener } = await serving(
      t,
      transport,
      (exchange) => {
        exchange.pauseBody();
        bodyOf(exchange, (bytes) => exchange.respond(200, {}, `${exchange.request.path} ${bytes}`));
        if (exchange.request.path === '/paused') paused = exchange;
        else exchange.resumeBody();
      },
      { handshakeTimeoutMs: 1000 },
    );
    const [idle, waiting] = [await rawSocket(t, listener.port), await rawSocket(t, listener.port)];
    const ask = (socket: Socket, path: string): Promise<string> => {
      const request = `POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello`;
      return talk(socket, request, (text) => text.endsWith(`${path} 5`));
    };
    const late = ask(waiting, '/paused');
    for (let i = 0; i < 30; i++) assert.match(await ask(idle, `/${i}`), / 200 OK/);
    await until(() => paused !== null);
    await untilRequestsTimeOut(t, listener);
    paused!.resumeBody();
    assert.match(await late, / 200 OK/);
    assert.match(await ask(idle, '/last'), / 200 OK/);
    assert.deepEqual(warnings, []);
  });

  test(`${name}: a body that is a stream may pause, and has no maximum size`, async (t) => {
    const { listener } = await serving(
      t,
      transport,
      (exchange) => {
        bodyOf(exchange, (bytes) => exchange.respond(200, {}, `${bytes} bytes`), true);
      },
      { handshakeTimeoutMs: 1000, maxBodyBytes: 1000 },
    );
    const socket = await rawSocket(t, listener.port);
    socket.write('POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n');
    await untilRequestsTimeOut(t, listener);
    const rest = `7d0\r\n${'x'.repeat(2000)}\r\n0\r\n\r\n`;
    assert.match(await talk(socket, rest, (text) => text.endsWith('bytes')), / 200 OK\r\n[^]*\r\n\r\n2005 bytes$/);
  });

  test(`${name}: each write is one chunk, sent immediately`, async (t) => {
    const streams: ExchangeStream[] = [];
    const { listener } = await serving(t, transport, (exchange) => streams.push(exchange.stream(200, { 'x-a': 'b' })));
    const socket = await rawSocket(t, listener.port);
    // like some clients of Mesos, which then read an endless stream
    const head = 'POST /api/v1/scheduler HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}';
    const answer = await talk(socket, head, (text) => text.endsWith('\r\n\r\n'));
    assert.match(answer, /^HTTP\/1\.1 200 OK\r\n[^]*transfer-encoding: chunked/i);
    for (const text of ['first', 'second one', 'x'.repeat(300)]) {
      streams[0]!.write(Buffer.from(text));
      const size = text.length.toString(16);
      const chunk = await talk(socket, '', (got) => got.length >= text.length + size.length + 4);
      assert.equal(chunk, `${size}\r\n${text}\r\n`);
    }
    for (const text of ['two in', 'one turn']) streams[0]!.write(Buffer.from(text));
    streams[0]!.end();
    assert.equal((await restOf(socket)).toString(), '6\r\ntwo in\r\n8\r\none turn\r\n0\r\n\r\n');
  });

  test(`${name}: a streamed response waits for a slow reader, and is complete`, async (t) => {
    const total = 400;
    const chunk = Buffer.alloc(100_000, 1);
    let most = 0;
    let waits = 0;
    const { url } = await serving(t, transport, (exchange) => {
      const stream = exchange.stream(200, {});
      let count = 0;
      const go = (): void => {
        while (count < total) {
          count++;
          const wantsMore = stream.write(chunk);
          most = Math.max(most, stream.bufferedBytes);
          if (!wantsMore) {
            waits++;
            return;
          }
        }
        stream.end();
      };
      stream.onDrain(go);
      go();
    });
    const response = await get(url);
    await until(() => waits > 0);
    let bytes = 0;
    for await (const piece of response) bytes += (piece as Buffer).length;
    assert.equal(bytes, total * chunk.length);
    assert.ok(most < 5 * chunk.length, String(most));
  });

  test(`${name}: a stream without a reader is closed when its buffer is full`, async (t) => {
    const limits = { maxBufferedBytes: 1_000_000, maxFrameBytes: 1000 };
    let most = 0;
    let isAborted = false;
    let stream: ExchangeStream | null = null;
    const { url } = await serving(
      t,
      transport,
      (exchange) => {
        exchange.onAborted(() => (isAborted = true));
        stream = exchange.stream(200, {});
      },
      limits,
    );
    const response = await get(url);
    response.on('error', () => undefined);
    response.pause();
    await until(() => {
      for (let i = 0; i < 10; i++) stream!.write(Buffer.alloc(100_000));
      most = Math.max(most, stream!.bufferedBytes);
      return isAborted;
    });
    assert.ok(most <= 1_300_000, String(most));
    assert.equal(stream!.bufferedBytes, 0);
    assert.equal(stream!.write(Buffer.alloc(10)), false);
  });

  test(`${name}: a response keeps its content length, or the connection is closed`, async (t) => {
    const { listener } = await serving(t, transport, (exchange) => {
      const stream = exchange.stream(200, { 'content-length': '10' });
      stream.write(Buffer.from('12345'));
      if (exchange.request.path === '/whole') stream.write(Buffer.from('67890and more'));
      stream.end();
    });
    const socket = await rawSocket(t, listener.port);
    const whole = await talk(socket, 'GET /whole HTTP/1.1\r\nHost: x\r\n\r\n', (text) => text.includes('90'));
    assert.match(whole, /content-length: 10\r\n[^]*\r\n\r\n1234567890$/i);
    assert.doesNotMatch(whole, /chunked/i);
    socket.write('GET /part HTTP/1.1\r\nHost: x\r\n\r\n');
    await restOf(socket);
  });

  test(`${name}: an error during a streamed response closes the connection`, async (t) => {
    const { url } = await serving(t, transport, (exchange) => {
      exchange.stream(200, {}).write(Buffer.from('begun'));
      exchange.respond(500, {}, 'an error');
    });
    await assert.rejects(fetch(url).then((response) => response.text()));
  });

  test(`${name}: a large body arrives in pieces, and can be paused`, async (t) => {
    const total = 30_000_000;
    let bytes = 0;
    let isHeld = false;
    let resume = (): void => undefined;
    const { url } = await serving(t, transport, (exchange) => {
      exchange.onBody((chunk, last) => {
        bytes += chunk.length;
        if (!isHeld && bytes > 1_000_000) {
          isHeld = true;
          exchange.pauseBody();
          resume = () => exchange.resumeBody();
        }
        if (last) exchange.respond(200, {}, String(bytes));
        return true;
      });
    });
    const answer = fetch(url, { method: 'POST', body: Buffer.alloc(total, 1) });
    await until(() => isHeld);
    for (let i = 0; i < 20; i++) await new Promise((resolve) => setImmediate(resolve));
    assert.ok(bytes < 3_000_000, String(bytes));
    resume();
    assert.equal(await (await answer).text(), String(total));
  });

  test(`${name}: bodies and headers over the limit are rejected`, async (t) => {
    const limits = { maxBodyBytes: 1000, maxHeadBytes: 2000 };
    let asked = 0;
    const { listener, url } = await serving(
      t,
      transport,
      (exchange) => {
        asked++;
        bodyOf(exchange, (bytes) => exchange.respond(200, {}, String(bytes)));
      },
      limits,
    );
    const fits = await fetch(url, { method: 'POST', body: Buffer.alloc(1000) });
    assert.equal(await fits.text(), '1000');
    assert.equal((await fetch(url, { method: 'POST', body: Buffer.alloc(1001) })).status, 413);
    assert.equal(asked, 1);
    assert.equal((await fetch(url, { headers: { 'x-long': 'y'.repeat(3000) } })).status, 431);
    const many = (count: number): [string, string][] => Array.from({ length: count }, (_, i) => [`x${i}`, '']);
    assert.equal((await fetch(url, { headers: many(80) })).status, 200);
    assert.equal((await fetch(url, { headers: many(100) })).status, 431);
    assert.equal(asked, 2);
    const socket = await rawSocket(t, listener.port);
    const chunks = `${'3e8\r\n'}${'z'.repeat(1000)}\r\n`.repeat(3);
    socket.write(`POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}`);
    const answer = (await restOf(socket)).toString();
    assert.match(answer, /^HTTP\/1\.1 413 [^]*\r\n\r\nthe request body exceeds the limit of 1000 bytes$/);
    assert.equal(asked, 3);
  });

  test(`${name}: a stalled body times out, and an unwanted one is aborted`, async (t) => {
    let aborted = 0;
    const { listener } = await serving(
      t,
      transport,
      (exchange) => {
        exchange.onAborted(() => aborted++);
        exchange.onBody(() => exchange.request.path !== '/unwanted');
      },
      { handshakeTimeoutMs: 1000 },
    );
    for (const path of ['/stops', '/unwanted']) {
      const socket = await rawSocket(t, listener.port);
      socket.write(`POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nabc`);
      await restOf(socket);
    }
    await until(() => aborted === 2);
  });

  test(`${name}: a slow body gets 408`, async (t) => {
    let aborted = 0;
    const { listener, url } = await serving(
      t,
      transport,
      (exchange) => {
        exchange.onAborted(() => aborted++);
        bodyOf(exchange, (bytes) => exchange.respond(200, {}, String(bytes)));
      },
      { handshakeTimeoutMs: 1000 },
    );
    const socket = await rawSocket(t, listener.port);
    socket.on('error', () => undefined);
    socket.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n');
    const timer = setInterval(() => socket.write('x'), 10);
    t.after(() => clearInterval(timer));
    const answer = (await restOf(socket)).toString();
    assert.match(answer, /^HTTP\/1\.1 408 [^]*\r\n\r\ntimeout while reading the request body: \d+ bytes received$/);
    await until(() => aborted === 1);
    assert.equal(await (await fetch(url, { method: 'POST', body: Buffer.alloc(1000) })).text(), '1000');
  });

  test(`${name}: responding twice, or to a disconnected client, does nothing`, async (t) => {
    const exchanges: Exchange[] = [];
    let aborted = 0;
    const { listener, url } = await serving(t, transport, (exchange) => {
      exchange.onAborted(() => aborted++);
      exchanges.push(exchange);
    });
    const socket = await rawSocket(t, listener.port);
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    await until(() => exchanges.length === 1);
    socket.destroy();
    await until(() => aborted === 1);
    exchanges[0]!.respond(200, {}, 'late');
    exchanges[0]!.stream(200, {}).write(Buffer.from('later'));
    const answer = fetch(url);
    await until(() => exchanges.length === 2);
    exchanges[1]!.respond(200, {}, 'once');
    exchanges[1]!.respond(500, {}, 'twice');
    assert.equal(await (await answer).text(), 'once');
    assert.equal(aborted, 1);
  });

  test(`${name}: a handler that throws gives 500; headers cannot split a response`, async (t) => {
    const faults: string[] = [];
    const onFault = (error: unknown): void => void faults.push(String(error));
    const { url } = await serving(
      t,
      transport,
      (exchange) => {
        if (exchange.request.path === '/bug') throw new Error('a bug');
        exchange.respond(200, { 'x-name': 'a\r\nset-cookie: b' }, '');
      },
      {},
      onFault,
    );
    const bug = await fetch(`${url}/bug`);
    assert.deepEqual([bug.status, await bug.text()], [500, '']);
    const split = await fetch(`${url}/split`);
    assert.deepEqual([split.status, split.headers.get('set-cookie')], [500, null]);
    assert.match(faults.join('\n'), /^Error: a bug\nMeteError: INVALID_ARGUMENT: header x-name /);
  });

  test(`${name}: closing waits for pending responses, up to a timeout`, async (t) => {
    const exchanges: Exchange[] = [];
    const { listener, url } = await serving(t, transport, (exchange) => void exchanges.push(exchange));
    const answer = fetch(url);
    const endless = await new Promise<IncomingMessage>((resolve) => {
      httpRequest(`${url}/endless`, resolve).end();
      void until(() => exchanges.length === 2).then(() => {
        exchanges
          .find(({ request }) => request.path === '/endless')!
          .stream(200, {})
          .write(Buffer.from('on and on'));
      });
    });
    const isCut = new Promise<void>((resolve) => endless.once('error', () => resolve()));
    endless.resume();
    const idle = await rawSocket(t, listener.port);
    const closed = listener.close();
    exchanges.find(({ request }) => request.path === '/')!.respond(200, {}, 'in time');
    assert.equal(await (await answer).text(), 'in time');
    await closed;
    await isCut;
    await restOf(idle);
    await assert.rejects(fetch(url));
  });
}

function get(url: string): Promise<IncomingMessage> {
  return new Promise((resolve) => httpRequest(url, resolve).end());
}
