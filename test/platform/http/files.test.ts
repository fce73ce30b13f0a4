/** Serving and receiving files, byte ranges, and the HTTP client. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { mkdir, mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer as createSocketServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import { respondJson } from '../../../src/platform/http/responses.js';
import { receiveFile } from '../../../src/platform/http/body.js';
import {
  createHttpClient,
  type DownloadOptions,
  type HttpClient,
  type HttpClientOptions,
} from '../../../src/platform/http/client.js';
import { respondFile } from '../../../src/platform/http/files.js';
import { parseRange, rangeHeader } from '../../../src/platform/http/ranges.js';
import { folderFor, serving } from './fixtures.js';

const SIZE = 3_000_000;
const BYTES = Buffer.from(Uint32Array.from({ length: SIZE / 4 }, (_, i) => i).buffer);

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** Downloads a body to a temporary file, and reads that. */
async function getBytes(client: HttpClient, url: string, options: DownloadOptions): Promise<Buffer> {
  const folder = await mkdtemp(join(tmpdir(), 'mete-download-'));
  try {
    await client.getFile(url, join(folder, 'body'), options);
    return await readFile(join(folder, 'body'));
  } finally {
    await rm(folder, { recursive: true });
  }
}

function clientFor(t: TestContext, options: HttpClientOptions = {}): HttpClient {
  const client = createHttpClient(options);
  t.after(() => client.close());
  return client;
}

function isError(code: string, text: RegExp) {
  return (error: unknown): boolean => {
    assert.ok(error instanceof MeteError, String(error));
    assert.equal(error.code, code, error.message);
    assert.match(error.message, text);
    return true;
  };
}

/** Serves a file at /file; PUT /in/:name uploads to the directory. */
async function world(t: TestContext): Promise<{ folder: string; file: string; url: string }> {
  const folder = await folderFor(t);
  const file = join(folder, 'file');
  await writeFile(file, BYTES);
  await mkdir(join(folder, 'in'));
  const url = await serving(t, [
    { method: 'GET', path: '/file', handle: (exchange) => respondFile(exchange, file, { contentType: 'text/x-test' }) },
    { method: 'GET', path: '/none', handle: (exchange) => respondFile(exchange, join(folder, 'none')) },
    { method: 'GET', path: '/folder', handle: (exchange) => respondFile(exchange, folder) },
    {
      method: 'PUT',
      path: '/in/:name',
      handle: async (exchange, { name }) => {
        const wanted = exchange.request.headers['x-sha256'];
        const options = { maxBytes: SIZE, ...(wanted === undefined ? {} : { sha256: wanted }) };
        respondJson(exchange, await receiveFile(exchange, join(folder, 'in', name!), options));
      },
    },
  ]);
  return { folder, file, url };
}

test('a file that cannot be written keeps no connection', async (t) => {
  const { folder, url } = await world(t);
  const client = clientFor(t, { maxConnections: 1 });
  const options = { maxBytes: SIZE };
  for (let i = 0; i < 2; i++) {
    await assert.rejects(client.getFile(`${url}/file`, join(folder, 'none', 'x'), options), { code: 'ENOENT' });
  }
  assert.equal((await getBytes(client, `${url}/file`, options)).length, SIZE);
});

test('parses single byte ranges as in RFC 9110, ignores invalid and multiple ones', () => {
  const cases: [header: string | undefined, size: number, expected: ReturnType<typeof parseRange>][] = [
    [undefined, 10, null],
    ['bytes=0-0', 10, { from: 0, to: 1 }],
    ['bytes=2-5', 10, { from: 2, to: 6 }],
    ['bytes=2-', 10, { from: 2, to: 10 }],
    ['bytes=2-99', 10, { from: 2, to: 10 }],
    ['bytes=-3', 10, { from: 7, to: 10 }],
    ['bytes=-30', 10, { from: 0, to: 10 }],
    ['bytes=-0', 10, 'unsatisfiable'],
    ['bytes=10-', 10, 'unsatisfiable'],
    ['bytes=0-', 0, 'unsatisfiable'],
    ['bytes=5-2', 10, null],
    ['bytes=-', 10, null],
    ['bytes=1-2,4-5', 10, null],
    ['lines=1-2', 10, null],
    ['bytes=1x-2', 10, null],
    [rangeHeader(3, 7), 10, { from: 3, to: 7 }],
    [rangeHeader(3), 10, { from: 3, to: 10 }],
  ];
  for (const [header, size, expected] of cases) assert.deepEqual(parseRange(header, size), expected, header);
});

test('serves files, whole and in ranges, with the right headers', async (t) => {
  const { url } = await world(t);
  const whole = await fetch(`${url}/file`);
  assert.equal(whole.status, 200);
  assert.equal(whole.headers.get('accept-ranges'), 'bytes');
  assert.equal(whole.headers.get('content-length'), String(SIZE));
  assert.ok(BYTES.equals(Buffer.from(await whole.arrayBuffer())));
  const etag = whole.headers.get('etag')!;
  const ask = (range: string, more: Record<string, string> = {}): Promise<Response> => {
    return fetch(`${url}/file`, { headers: { range, ...more } });
  };
  const middle = ['bytes=1000-2000999', 1000, 2_001_000] as const;
  const ranges = [['bytes=0-0', 0, 1], middle, ['bytes=-5', SIZE - 5, SIZE]] as const;
  for (const [range, from, to] of ranges) {
    const part = await ask(range, { 'if-range': etag });
    assert.equal(part.status, 206);
    assert.equal(part.headers.get('content-range'), `bytes ${from}-${to - 1}/${SIZE}`);
    assert.equal(part.headers.get('content-length'), String(to - from));
    assert.ok(BYTES.subarray(from, to).equals(Buffer.from(await part.arrayBuffer())), range);
  }
  const changed = await ask('bytes=0-9', { 'if-range': '"other"' });
  assert.deepEqual([changed.status, (await changed.arrayBuffer()).byteLength], [200, SIZE]);
  const beyond = await ask(`bytes=${SIZE}-`);
  assert.deepEqual([beyond.status, beyond.headers.get('content-range')], [416, `bytes */${SIZE}`]);
  const head = await fetch(`${url}/file`, { method: 'HEAD' });
  assert.deepEqual([head.status, head.headers.get('content-length')], [200, String(SIZE)]);
  for (const path of ['/none', '/folder']) assert.equal((await fetch(url + path)).status, 404);
  assert.equal((await fetch(`${url}/file`)).headers.get('content-type'), 'text/x-test');
});

test('the client downloads ranges as streams, into memory and to files', async (t) => {
  const { folder, url } = await world(t);
  const client = clientFor(t);
  const { status, chunks } = await client.get(`${url}/file`, { range: { from: 10, to: 2_000_010 } });
  assert.equal(status, 206);
  let at = 10;
  for await (const chunk of chunks) {
    assert.ok(BYTES.subarray(at, at + chunk.length).equals(chunk));
    at += chunk.length;
  }
  assert.equal(at, 2_000_010);
  const bytes = await getBytes(client, `${url}/file`, { maxBytes: SIZE, sha256: sha256(BYTES) });
  assert.ok(BYTES.equals(bytes));
  assert.equal((await getBytes(client, `${url}/file`, { maxBytes: 1, range: { from: 5, to: 5 } })).length, 0);
  const copy = join(folder, 'copy');
  const received = await client.getFile(`${url}/file`, copy, { maxBytes: SIZE });
  assert.deepEqual(received, { bytes: SIZE, sha256: sha256(BYTES) });
  assert.ok(BYTES.equals(await readFile(copy)));
  const wrong = { maxBytes: SIZE, sha256: '0'.repeat(64) };
  const mismatch = isError('WRONG_DIGEST', /checksum mismatch/);
  await assert.rejects(client.getFile(`${url}/file`, join(folder, 'bad'), wrong), mismatch);
  const tooLong = getBytes(client, `${url}/file`, { maxBytes: SIZE - 1 });
  await assert.rejects(tooLong, isError('LIMIT_EXCEEDED', /longer than/));
  assert.deepEqual((await readdir(folder)).sort(), ['copy', 'file', 'in']);
});

test('the client supports streams that are cancelled or read slowly', async (t) => {
  const { url } = await world(t);
  const client = clientFor(t, { idleTimeoutMs: 1000 });
  const left = await client.get(`${url}/file`);
  for await (const chunk of left.chunks) {
    assert.ok(chunk.length > 0);
    break;
  }
  let bytes = 0;
  const slow = await client.get(`${url}/file`);
  for await (const chunk of slow.chunks) {
    if (bytes === 0) await new Promise((resolve) => setTimeout(resolve, 1500)); // longer than the idle timeout
    bytes += chunk.length;
  }
  assert.equal(bytes, SIZE);
});

test('the client uploads bytes; incomplete uploads leave no file', async (t) => {
  const { folder, url } = await world(t);
  const client = clientFor(t);
  await client.put(`${url}/in/bytes`, BYTES);
  await client.put(`${url}/in/empty`, new Uint8Array(0));
  assert.ok(BYTES.equals(await readFile(join(folder, 'in', 'bytes'))));
  assert.equal((await readFile(join(folder, 'in', 'empty'))).length, 0);
  const put = (name: string, body: Uint8Array, digest: string): Promise<Response> => {
    return fetch(`${url}/in/${name}`, { method: 'PUT', body, headers: { 'x-sha256': digest } });
  };
  const right = await put('right', BYTES, sha256(BYTES).toUpperCase());
  assert.deepEqual(await right.json(), { bytes: SIZE, sha256: sha256(BYTES) });
  const wrong = await put('wrong', BYTES, sha256(Buffer.from('other')));
  assert.equal(wrong.status, 400);
  assert.match(await wrong.text(), /^WRONG_DIGEST: sha256 /);
  const long = await put('long', Buffer.alloc(SIZE + 1), '').catch(() => null);
  if (long !== null) assert.equal(long.status, 413);
  assert.deepEqual((await readdir(join(folder, 'in'))).sort(), ['bytes', 'empty', 'right']);
});

test('a file that shrinks during a response is detected as incomplete', async (t) => {
  const folder = await folderFor(t);
  const file = join(folder, 'shrinks');
  await writeFile(file, Buffer.alloc(64 * 2 ** 20));
  const url = await serving(t, [{ method: 'GET', path: '/', handle: (exchange) => respondFile(exchange, file) }]);
  const client = clientFor(t);
  const { chunks } = await client.get(url);
  await chunks.next();
  await truncate(file, 10);
  await assert.rejects(
    async () => {
      for await (const chunk of chunks) assert.ok(chunk.length > 0);
    },
    isError('PEER_GONE', /closed before the end/),
  );
});

test('the client reports refused connections, timeouts, HTTP errors and incomplete responses', async (t) => {
  const server = createServer((request, response) => {
    if (request.url === '/silent') return;
    if (request.url === '/half') {
      response.writeHead(200, { 'content-length': 10 });
      response.write('12345');
      setTimeout(() => response.destroy(), 20);
      return;
    }
    if (request.url === '/stalls') {
      response.writeHead(200, { 'content-length': 10 });
      response.write('12345');
      return;
    }
    response.writeHead(Number(request.url!.slice(1)), {});
    response.end('because');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.closeAllConnections());
  t.after(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const impatient = clientFor(t, { idleTimeoutMs: 60 });
  const tooLong = isError('TIMED_OUT', /no data received for 60 ms; try again/);
  for (const path of ['/silent', '/stalls']) {
    await assert.rejects(getBytes(impatient, url + path, { maxBytes: 100 }), tooLong);
  }
  const client = clientFor(t);
  const get = (path: string): Promise<unknown> => getBytes(client, url + path, { maxBytes: 100 });
  await assert.rejects(get('/half'), isError('PEER_GONE', /before the end/));
  await assert.rejects(get('/404'), isError('NOT_FOUND', /HTTP status 404 because/));
  await assert.rejects(get('/413'), isError('LIMIT_EXCEEDED', /HTTP status 413 because/));
  await assert.rejects(get('/400'), isError('INVALID_ARGUMENT', /HTTP status 400 because/));
  await assert.rejects(get('/503'), isError('UNREACHABLE', /HTTP status 503 because/));
  await assert.rejects(client.put(`${url}/507`, BYTES.subarray(0, 10)), isError('UNREACHABLE', /HTTP status 507/));
  const whole = client.get(`${url}/200`, { range: { from: 0, to: 5 } });
  await assert.rejects(whole, isError('INVALID_ARGUMENT', /HTTP status 200/));
  await assert.rejects(client.get('http://127.0.0.1:1/x'), isError('UNREACHABLE', /ECONNREFUSED/));
  await assert.rejects(client.get('ftp://x'), isError('INVALID_ARGUMENT', /not an HTTP URL; write http:/));
});

test('the client repeats a request if a kept-alive connection is stale', async (t) => {
  let connections = 0;
  const server = createSocketServer((socket) => {
    let requests = 0;
    connections++;
    socket.on('error', () => undefined);
    socket.on('data', () => {
      if (++requests === 1) socket.write('HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nfine');
      else socket.resetAndDestroy();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const client = clientFor(t);
  for (let i = 0; i < 2; i++) {
    assert.equal((await getBytes(client, url, { maxBytes: 10 })).length, 4);
    await new Promise((resolve) => setTimeout(resolve, 10)); // the connection is idle now
  }
  assert.equal(connections, 2);

  await client.put(url, new Uint8Array(0));
  assert.equal(connections, 3);
});
