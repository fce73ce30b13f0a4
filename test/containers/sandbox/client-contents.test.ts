/** An agent fetches the contents that a client serves through its cache. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { createFetcher, type FetchUri } from '../../../src/containers/sandbox/fetcher.js';
import { placeTowards, startFileServer } from '../../../src/framework/task/shell/file-server.js';
import { readTree } from '../../../src/framework/task/shell/local-tree.js';
import { ServedContent } from '../../../src/framework/task/shell/served-content.js';
import { CLIENT_CONTENTS, CONTENT_ARCHIVE, MAX_OBJECT_BYTES } from '../../../src/protocol/file-store.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';

/** Returns a function that fetches into a new sandbox. */
function agent(t: TestContext): (uris: readonly FetchUri[], principal?: string) => Promise<string> {
  const fetcher = createFetcher(temporaryFolder(t));
  return async (uris, principal) => {
    const directory = temporaryFolder(t);
    await fetcher.fetch({ uris, principal, directory, user: null, signal: new AbortController().signal });
    return directory;
  };
}

/** The URI of a new client with TLS, which serves the file `a`. */
async function serve(t: TestContext): Promise<FetchUri> {
  const base = temporaryFolder(t);
  writeFileSync(join(base, 'a'), 'sent');
  const server = await startFileServer(await placeTowards('127.0.0.1', true, { transport: 'ws' }));
  t.after(() => server.close());
  return (await server.share([...readTree([{ field: 'files', path: 'a', base }])])).uris[0]!;
}

test('only the clients of one principal share cached parts', async (t) => {
  const fetchAs = agent(t);
  const reads = t.mock.method(ServedContent.prototype, 'read');

  for (const [principal, objects] of [
    ['ann', 2],
    ['ann', 1],
    ['bob', 2],
  ] as const) {
    reads.mock.resetCalls();
    const sandbox = await fetchAs([await serve(t)], principal);
    assert.deepEqual([readFileSync(join(sandbox, 'a'), 'utf8'), reads.mock.callCount()], ['sent', objects]);
  }
});

test('a response that is larger than any object is rejected', async (t) => {
  const server = createServer((_request, response) => response.end(Buffer.alloc(MAX_OBJECT_BYTES + 1)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());

  const { port } = server.address() as AddressInfo;
  const value = `http://127.0.0.1:${port}${CLIENT_CONTENTS}/sha256:${'0'.repeat(64)}/${CONTENT_ARCHIVE}`;
  await assert.rejects(agent(t)([{ value }]), /the response has more than/);
});
