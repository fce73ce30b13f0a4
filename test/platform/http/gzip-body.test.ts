/** Request bodies with `Content-Encoding: gzip`, which Mesos' HTTP endpoints accept as well. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { readBody } from '../../../src/platform/http/body.js';
import { BodyBudget } from '../../../src/platform/http/body-budget.js';
import { respondError, respondText } from '../../../src/platform/http/responses.js';
import { exchangeOf } from '../../builders.js';
import { serving } from './fixtures.js';

const MAX_BYTES = 100_000;

test('decompresses request bodies, up to their limit', async (t) => {
  const budget = new BodyBudget(200_000);
  const url = await serving(t, [
    {
      method: 'POST',
      path: '/',
      handle: (exchange) =>
        readBody(exchange, MAX_BYTES, budget).then(
          (bytes) => respondText(exchange, 200, Buffer.from(bytes).toString()),
          (error: unknown) => respondError(exchange, error),
        ),
    },
  ]);
  const post = async (body: Buffer): Promise<[number, string]> => {
    const headers = { 'content-encoding': 'gzip' };
    const response = await fetch(url, { method: 'POST', headers, body: new Uint8Array(body) });
    return [response.status, await response.text()];
  };
  const call = '{"type": "GET_VERSION"}'.repeat(4000);
  assert.deepEqual(await post(gzipSync(call)), [200, call]);
  const [tooLong, limit] = await post(gzipSync(Buffer.alloc(50 * MAX_BYTES)));
  assert.equal(tooLong, 413);
  assert.match(limit, /the limit is 100000 bytes/);
  const [invalid, reason] = await post(Buffer.from('{"type": "GET_VERSION"}'));
  assert.equal(invalid, 400);
  assert.match(reason, /its content encoding is gzip, but it cannot be decompressed: incorrect header check/);
  const [truncated] = await post(gzipSync(call).subarray(0, 100));
  assert.equal(truncated, 400);
  assert.equal(budget.bytes, 0);
});

test('a client that leaves during the decompression takes no memory', async () => {
  const budget = new BodyBudget(200_000);
  const packed = gzipSync(Buffer.alloc(MAX_BYTES));
  const read = (leaves: boolean): Promise<Uint8Array> => {
    const exchange = exchangeOf(
      { headers: { 'content-encoding': 'gzip' } },
      {
        onAborted: (leave) => void (leaves && queueMicrotask(leave)),
        onBody: (take) => void take(packed, true),
      },
    );
    return readBody(exchange, MAX_BYTES, budget);
  };
  await assert.rejects(read(true), { code: 'PEER_GONE' });
  // Meanwhile the first decompression ends, too.
  assert.equal((await read(false)).length, MAX_BYTES);
  assert.equal(budget.bytes, 0);
});
