/** An agent downloads the objects of a content once, verifies them, and keeps its cache within the limit. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { createFetchCache } from '../../../src/containers/sandbox/fetch-cache.js';
import { openContent, storeOrigin } from '../../../src/containers/sandbox/stored-content.js';
import { digestOf } from '../../../src/platform/storage/objects/object-backend.js';
import { printManifest } from '../../../src/protocol/file-store.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';

const PART_BYTES = 10_000;
const PARTS = [0, 1, 2].map(() => randomBytes(PART_BYTES));
const WHOLE = Buffer.concat(PARTS);

/** Serves one content. `corruptions`: so many of the first parts that it sends have other bytes. */
async function agentWith(t: TestContext, maxCacheBytes: number, corruptions = 0) {
  const objects = new Map<string, Buffer>();
  for (const part of PARTS) objects.set(await digestOf(part), part);
  const manifest = Buffer.from(printManifest([...objects.keys()].map((digest) => [digest, PART_BYTES])));
  const digest = await digestOf(manifest);
  objects.set(digest, manifest);

  const requests: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    const object = url.slice(url.lastIndexOf('/') + 1);
    requests.push(object);
    const isCorrupted = object !== digest && corruptions-- > 0;
    response.end(isCorrupted ? randomBytes(PART_BYTES) : objects.get(object));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());

  const source = { master: () => `127.0.0.1:${(server.address() as AddressInfo).port}`, tls: null };
  const cache = createFetchCache(temporaryFolder(t), maxCacheBytes);
  const read = async (space = 'ann'): Promise<Buffer> => {
    const origin = storeOrigin(source, digest, { space, ticket: 'ticket' });
    return buffer((await openContent({ origin, cache, digest, timeoutMs: 60_000, signal: t.signal })).archive);
  };
  return { read, requests, cache };
}

test('concurrent and later tasks share one download, but other principals do not', async (t) => {
  const { read, requests } = await agentWith(t, 100 * PART_BYTES);

  assert.deepEqual([...(await Promise.all([read(), read()])), await read()], [WHOLE, WHOLE, WHOLE]);
  assert.equal(requests.length, 4);
  assert.deepEqual(await read('bob'), WHOLE);
  assert.equal(requests.length, 8);
});

test('a part with the wrong bytes is downloaded again', async (t) => {
  const { read, requests } = await agentWith(t, 100 * PART_BYTES, 2);

  assert.deepEqual([await read(), await read()], [WHOLE, WHOLE]);
  assert.equal(requests.length, 6);
});

test('a content that exceeds the cache arrives whole, and the cache stays within its limit', async (t) => {
  const { read, cache } = await agentWith(t, 2 * PART_BYTES);

  assert.deepEqual([await read(), await read()], [WHOLE, WHOLE]);
  assert.ok(cache.bytes <= 2 * PART_BYTES, `${cache.bytes} bytes`);
});
