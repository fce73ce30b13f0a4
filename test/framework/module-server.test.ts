/** The HTTP server of a job serves its code and inputs, accepts expected results, and nothing else. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { localAddressTowards, parseMaster } from '../../src/framework/driver/shell/addresses.js';
import { gatherInputs } from '../../src/framework/modules/shell/inputs.js';
import { startModuleServer } from '../../src/framework/modules/shell/module-server.js';
import { wsTransport } from '../../src/platform/transport/ws-transport.js';

const root = mkdtempSync(join(tmpdir(), 'mete-server-'));
after(() => rmSync(root, { recursive: true, force: true }));
const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
const CODE = Buffer.from('export default {};');
const path = join(root, 'input.txt');
writeFileSync(path, '0123456789');

const server = await startModuleServer({
  transport: wsTransport,
  host: '127.0.0.1',
  port: 0,
  advertisedHost: '127.0.0.1',
  code: { sha256: sha256(CODE), bytes: CODE },
  inputs: await gatherInputs([path]),
  directory: root,
  expects: (taskId) => taskId === 'task/1',
});
after(() => server.close());

test('serves code by hash, and inputs whole and in ranges', async () => {
  assert.equal(await (await fetch(server.codeUrl)).text(), CODE.toString());
  assert.equal(await (await fetch(server.inputUrl(0))).text(), '0123456789');
  const range = await fetch(server.inputUrl(0), { headers: { range: 'bytes=3-5' } });
  assert.equal(range.status, 206);
  assert.equal(await range.text(), '345');
});

test('does not mix versions of an input that is changed while the module runs', async () => {
  const headers = { range: 'bytes=0-9' };
  const answer = async (): Promise<string> => (await fetch(server.inputUrl(0), { headers })).text();
  appendFileSync(path, 'more');
  assert.equal(await answer(), '0123456789', 'as a log that grows');
  renameSync(path, `${path}.1`);
  assert.match(await answer(), /it was removed while the module was running/);
  writeFileSync(path, 'another file that is longer');
  assert.match(await answer(), /it was changed while the module was running/);
  renameSync(`${path}.1`, path);
  writeFileSync(path, 'rewritten in place, and longer');
  assert.match(await answer(), /it was changed while the module was running/);
  writeFileSync(path, '9876543210');
  assert.match(await answer(), /it was changed while the module was running/);
});

test('serves only the code and the inputs, and nothing without the secret', async () => {
  const { origin, pathname } = new URL(server.codeUrl);
  for (const open of [`/blobs/${sha256(CODE)}`, '/inputs/0', '/files/0']) {
    assert.equal((await fetch(origin + open)).status, 401, open);
  }
  const others = [
    server.inputUrl(1),
    `${server.inputUrl(0)}x`,
    `${origin}${pathname.replace(/blobs.*/, 'inputs/..%2F..%2Fetc%2Fpasswd')}`,
    `${server.codeUrl.slice(0, -1)}0`,
  ];
  for (const url of others) assert.equal((await fetch(url)).status, 404, url);
});

test('accepts results of running tasks, verifies their checksum, and keeps them until they are dropped', async () => {
  const body = Buffer.alloc(200_000, 7);
  assert.equal((await fetch(server.resultUrl('other'), { method: 'PUT', body })).status, 404);
  await assert.rejects(server.takeResult('task/1', sha256(body)), { code: 'NOT_FOUND' });
  assert.equal((await fetch(server.resultUrl('task/1'), { method: 'PUT', body })).status, 204);
  assert.deepEqual(Buffer.from(await server.takeResult('task/1', sha256(body))), body);
  await assert.rejects(server.takeResult('task/1', sha256(CODE)), { code: 'WRONG_DIGEST' });
  server.dropResult('task/1');
  await assert.rejects(server.takeResult('task/1', sha256(body)), { code: 'NOT_FOUND' });
});

test('parses addresses of masters and finds the local address towards them', async () => {
  assert.deepEqual(parseMaster('host'), { host: 'host', port: 5050 });
  assert.deepEqual(parseMaster('10.0.0.1:80'), { host: '10.0.0.1', port: 80 });
  assert.deepEqual(parseMaster('[::1]:5051'), { host: '::1', port: 5051 });
  for (const text of ['', ':1', 'a:b', 'a:0', 'a:70000', 'a:1:2']) {
    assert.throws(() => parseMaster(text), { code: 'INVALID_ARGUMENT' }, text);
  }
  assert.equal(await localAddressTowards('127.0.0.1'), '127.0.0.1');
  assert.equal(await localAddressTowards('no such host'), '127.0.0.1');
});
