/** Files of the web UI: compression, caching, security headers. */
import assert from 'node:assert/strict';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { brotliCompressSync } from 'node:zlib';
import { webRoutes } from '../../../src/platform/http/web-routes.js';
import { folderFor, serving } from './fixtures.js';

const PAGE = '<!doctype html><title>x</title>';
const SCRIPT = 'console.log(1);'.repeat(100);

test('revalidates the page, caches its files permanently, compresses both', async (t) => {
  const folder = await folderFor(t);
  await mkdir(join(folder, 'static'));
  await writeFile(join(folder, 'index.html'), PAGE);
  await writeFile(join(folder, 'static', 'a-1.js'), SCRIPT);
  await writeFile(join(folder, 'static', 'a-1.js.br'), brotliCompressSync(SCRIPT));
  const url = await serving(
    t,
    webRoutes(folder, () => true),
  );
  const page = await fetch(url);
  assert.equal(await page.text(), PAGE);
  assert.equal(page.headers.get('cache-control'), 'no-cache');
  assert.match(page.headers.get('content-security-policy') ?? '', /default-src 'none'; script-src 'self';/);
  const etag = page.headers.get('etag') ?? '';
  assert.equal((await fetch(url, { headers: { 'if-none-match': `"old", W/${etag}` } })).status, 304);
  assert.equal((await fetch(url, { headers: { 'if-none-match': '"old"' } })).status, 200);

  const plain = await fetch(`${url}/static/a-1.js`, { headers: { 'accept-encoding': 'identity' } });
  assert.equal(plain.headers.get('content-encoding'), null);
  assert.match(plain.headers.get('cache-control') ?? '', /immutable/);
  assert.equal(await plain.text(), SCRIPT);
  const packed = await fetch(`${url}/static/a-1.js`, { headers: { 'accept-encoding': 'gzip, br' } });
  assert.equal(packed.headers.get('content-encoding'), 'br');
  assert.ok(Number(packed.headers.get('content-length')) < SCRIPT.length / 2);
  assert.equal(await packed.text(), SCRIPT);
  assert.notEqual(packed.headers.get('etag'), plain.headers.get('etag'));
  for (const path of ['static/none.js', 'static/a-1.js.br', 'static/..%2Findex.html']) {
    assert.equal((await fetch(`${url}/${path}`)).status, 404, path);
  }
});

test('returns instructions if the web UI is not built', async (t) => {
  const url = await serving(
    t,
    webRoutes(join(await folderFor(t), 'none'), () => true),
  );
  const page = await fetch(url);
  assert.equal(page.status, 404);
  assert.match(await page.text(), /npm run build/);
});

test('serves a web UI with directories below static/, or without static/', async (t) => {
  const folder = await folderFor(t);
  await writeFile(join(folder, 'index.html'), PAGE);
  const plain = await serving(
    t,
    webRoutes(folder, () => true),
  );
  assert.deepEqual([(await fetch(plain)).status, (await fetch(`${plain}/static/js/a.js`)).status], [200, 404]);
  await mkdir(join(folder, 'static', 'js'), { recursive: true });
  await writeFile(join(folder, 'static', 'js', 'a.js'), SCRIPT);
  await symlink('nothing', join(folder, 'static', 'js', '.#a.js'));
  const nested = await serving(
    t,
    webRoutes(folder, () => true),
  );
  const script = await fetch(`${nested}/static/js/a.js`);
  assert.equal(script.headers.get('content-type'), 'text/javascript; charset=utf-8');
  assert.equal(await script.text(), SCRIPT);
  assert.equal((await fetch(`${nested}/static/js`)).status, 404);
});
