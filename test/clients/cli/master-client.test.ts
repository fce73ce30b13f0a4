/** The HTTP client of masters: redirects of standby masters, rejections. */
import assert from 'node:assert/strict';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { MeteError } from '../../../src/base/errors.js';
import { clientAt, clientFor, type MasterClient } from '../../../src/clients/cli/master-client.js';
import { parseMasters } from '../../../src/framework/driver/shell/master-source.js';
import { freePorts } from '../../platform/ha/server-process.js';

/** Starts a server; returns its address. */
async function serve(t: TestContext, respond: RequestListener): Promise<string> {
  const server = createServer(respond);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const anonymousClient = (address: string): MasterClient => clientFor(parseMasters([address]), null, null);

test('a standby master redirects to the leader, which gets credential and body, too', async (t) => {
  const leader = await serve(t, (request, response) => {
    let body = '';
    request.on('data', (chunk) => (body += String(chunk)));
    request.on('end', () => response.end(JSON.stringify([request.headers.authorization, request.url, body])));
  });
  const standby = await serve(t, ({ url }, response) => {
    response.writeHead(307, { location: `//${leader}${url}` }).end();
  });
  const request = clientFor(parseMasters([standby]), { principal: 'ops', secret: 's3' }, null);
  assert.deepEqual(await request('/slaves?slave_id=S1'), ['Basic b3BzOnMz', '/slaves?slave_id=S1', '']);
  const call = { type: 'GET_QUOTA' };
  assert.deepEqual(await request('/api/v1', call), ['Basic b3BzOnMz', '/api/v1', JSON.stringify(call)]);
});

test('masters that redirect to each other are an error', async (t) => {
  const address = await serve(t, ({ headers, url }, response) => {
    response.writeHead(307, { location: `//${headers.host}${url}` }).end();
  });
  await assert.rejects(anonymousClient(address)('/state'), { code: 'UNAVAILABLE', reason: /HTTP status 307/ });
});

test('a rejected request is an error with the reason of the master, without control characters', async (t) => {
  const statuses = { 400: 'INVALID_ARGUMENT', 404: 'NOT_FOUND', 409: 'NOT_AVAILABLE', 503: 'UNAVAILABLE' } as const;
  for (const [status, code] of Object.entries(statuses)) {
    const address = await serve(t, (_request, response) => void response.writeHead(Number(status)).end('no\u001b[2J'));
    const error: unknown = await anonymousClient(address)('/api/v1', {}).catch((why: unknown) => why);
    assert.ok(error instanceof MeteError);
    assert.equal(error.code, code);
    assert.match(error.message, /no/);
    if (code !== 'UNAVAILABLE') assert.doesNotMatch(error.message, /\u001b/);
  }
});

test('a list of which nothing arrives after its header times out', async (t) => {
  const address = await serve(t, (_request, response) => {
    response.flushHeaders();
    t.after(() => response.destroy());
  });
  const count = async (chunks: AsyncIterable<Uint8Array>): Promise<number> => {
    let bytes = 0;
    for await (const chunk of chunks) bytes += chunk.length;
    return bytes;
  };
  const reading = clientAt(address, null, 300)('/tasks', undefined, count);
  await assert.rejects(Promise.resolve(reading), { code: 'UNAVAILABLE', reason: /no response from a master/ });
});

test('a long response may take longer than the timeout, which applies to pauses', async (t) => {
  const [timeoutMs, pauseMs, chunks] = [3000, 500, 8];
  const address = await serve(t, (_request, response) => {
    response.write('[');
    let left = chunks;
    const timer = setInterval(() => {
      response.write('0,');
      if (--left > 0) return;
      clearInterval(timer);
      response.end('1]');
    }, pauseMs);
  });
  const list = (await clientAt(address, null, timeoutMs)('/state')) as number[];
  assert.equal(list.length, chunks + 1);
});

test('a compressed response is decompressed; a truncated one is an error', async (t) => {
  const packed = gzipSync(JSON.stringify({ name: 'ü'.repeat(5000) }));
  const address = await serve(t, ({ url, headers }, response) => {
    assert.equal(headers['accept-encoding'], 'gzip');
    response.writeHead(200, { 'content-encoding': 'gzip' }).end(url === '/whole' ? packed : packed.subarray(0, -9));
  });
  assert.deepEqual(await anonymousClient(address)('/whole'), { name: 'ü'.repeat(5000) });
  await assert.rejects(anonymousClient(address)('/part'), { code: 'UNAVAILABLE', reason: /unexpected end/ });
});

test('a request waits out an election, and a change reaches the new leader once', async (t) => {
  const [deadPort] = await freePorts(1);
  const dead = `127.0.0.1:${deadPort}`;
  for (const body of [undefined, { count: 2 }]) {
    const seen: string[] = [];
    const standby = await serve(t, ({ url = '', method = '' }, response) => {
      if (url === '/health') return void response.end();
      seen.push(method);
      if (seen.length === 1) response.writeHead(307, { location: `//${dead}${url}` }).end();
      else if (seen.length <= 3) response.writeHead(503, { 'mete-error': '{"kind":"NO_LEADER"}' }).end('wait');
      else response.end('"done"');
    });

    const addresses = body === undefined ? [standby, dead] : [dead, standby];
    assert.equal(await clientFor(parseMasters(addresses), null, null)('/jobs', body), 'done');
    assert.equal(seen.length, 4);
  }
});

test('a change whose outcome is unknown is not repeated', async (t) => {
  let changes = 0;
  const leader = await serve(t, (request) => {
    changes++;
    request.socket.destroy();
  });
  const standby = await serve(t, ({ url }, response) => {
    response.writeHead(307, { location: `//${leader}${url}` }).end();
  });

  await assert.rejects(anonymousClient(standby)('/jobs', {}), { code: 'UNAVAILABLE' });
  assert.equal(changes, 1);
});

test('the page of another server is an error of one line', async (t) => {
  for (const status of [200, 502]) {
    const address = await serve(t, (_request, response) => response.writeHead(status).end('<html>\n<p>\nHello'));
    await assert.rejects(anonymousClient(address)('/jobs'), { code: 'UNAVAILABLE', message: /^.*<html> <p> Hello.*$/ });
  }
});
