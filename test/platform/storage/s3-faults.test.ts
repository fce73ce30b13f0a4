/** Faults that a real S3 server does not produce on request. test/e2e/s3-store.test.ts uses a real one. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { readWhole } from '../../../src/platform/storage/objects/object-backend.js';
import { openObjects } from '../../../src/platform/storage/objects/open-objects.js';

const CONTENT = randomBytes(1 << 20);

const failure = (status, code) => (response) =>
  response.writeHead(status, { 'content-type': 'application/xml' }).end(`<Error><Code>${code}</Code></Error>`);
const reset = (response) => response.destroy();
const whole = (response) => response.writeHead(200, { 'content-length': CONTENT.length }).end(CONTENT);
const cutAt = (bytes) => (response) =>
  response
    .writeHead(200, { 'content-length': CONTENT.length })
    .write(CONTENT.subarray(0, bytes), () => reset(response));

/** A server that gives these responses in turn, and then repeats the last. */
async function open(t, responses, prefix = 'p') {
  t.mock.method(Math, 'random', () => 0);
  const urls = [];
  const server = createServer((request, response) => {
    const respond = responses[urls.push(request.url) - 1] ?? responses.at(-1);
    request.resume().on('end', () => respond(response));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());

  const keys = { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' };
  const environment = { ...keys, AWS_ENDPOINT_URL: `http://127.0.0.1:${server.address().port}` };
  return { urls, backend: await openObjects(`s3://files/${prefix}`, environment) };
}

test('each kind of request is retried after errors of the server and broken connections', async (t) => {
  for (const method of ['put', 'read', 'sizeOf', 'remove']) {
    const { backend, urls } = await open(t, [failure(503, 'SlowDown'), reset, failure(500, 'InternalError'), whole]);
    await backend[method]('a/b', CONTENT);
    assert.equal(urls.length, 4, method);
  }
});

test('unusual errors of servers and proxies are retried, but not a missing feature', async (t) => {
  const { backend, urls } = await open(t, [
    failure(509, 'Bandwidth'),
    failure(520, ''),
    failure(501, 'NotImplemented'),
  ]);

  await assert.rejects(backend.put('a/b', CONTENT), { code: 'UNAVAILABLE', reason: /501/ });
  assert.equal(urls.length, 3);
});

test('of the errors of clients only transient ones are retried, and retries end', async (t) => {
  const denied = await open(t, [failure(400, 'RequestTimeout'), failure(403, 'AccessDenied')]);
  await assert.rejects(denied.backend.put('a/b', CONTENT), { code: 'UNAVAILABLE', hint: /AWS_ACCESS_KEY_ID/ });
  assert.equal(denied.urls.length, 2);

  const busy = await open(t, [failure(503, 'SlowDown')]);
  await assert.rejects(busy.backend.list(), { code: 'UNAVAILABLE', reason: /503/, hint: /retry later/ });
  assert.equal(busy.urls.length, 6);
});

test('a response that is cut continues with the right byte, or ends with an error of the store', async (t) => {
  const { backend } = await open(t, [cutAt(1), cutAt(900_001), failure(503, 'SlowDown'), cutAt(300_000), whole]);
  assert.ok(CONTENT.equals(await readWhole(backend, 'a/b')));

  const broken = await open(t, [cutAt(1)]);
  await assert.rejects(readWhole(broken.backend, 'a/b'), { code: 'UNAVAILABLE', field: '--store' });
});

test('a prefix is encoded as signatures require', async (t) => {
  const item = '<Key>ann&#39;s (*!)/a/b</Key><Size>1</Size><LastModified>1970-01-01T00:00:01Z</LastModified>';
  const list = (response) => response.end(`<ListBucketResult><Contents>${item}</Contents></ListBucketResult>`);
  const { backend, urls } = await open(t, [cutAt(1), list], "ann's (*!)");

  assert.deepEqual(await backend.list(), [{ key: 'a/b', bytes: 1, modifiedMs: 1000 }]);
  assert.match(urls[1], /prefix=ann%27s%20%28%2A%21%29%2F/);
});
