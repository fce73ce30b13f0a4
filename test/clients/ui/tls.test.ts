/** The web UI over TLS. */
import assert from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { withTls } from '../../../src/platform/transport/transport.js';
import { wsTransport } from '../../../src/platform/transport/ws-transport.js';
import { master } from '../../master/shell/v1/fixtures.js';
import { testAuthority } from '../../platform/tls/certs.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

test('[B95] a browser uses the web UI over TLS', { skip: NO_BROWSER }, async (t) => {
  await ensureDist();
  const tls = testAuthority(t).tls('m1');
  const access = { credentials: new Map([['ops', 's3']]) };
  const { port } = await master(t, { webuiDir: join(ROOT, 'dist/ui'), transport: withTls(wsTransport, tls), access });
  // Chromium accepts the key of this certificate and no other.
  const { publicKey } = new X509Certificate(readFileSync(tls.files.cert!));
  const key = createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64');
  const browser = await openBrowser(`--ignore-certificate-errors-spki-list=${key}`);
  t.after(() => browser.close());
  const { page, complaints } = await visit(browser, `https://127.0.0.1:${port}/#/agents`);
  await page.getByText('No agent has registered.').waitFor();
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByLabel('Principal').fill('ops');
  await page.getByLabel('Secret').fill('s3');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('button', { name: 'Sign out' }).waitFor();
  const [cookie] = await page.context().cookies();
  assert.deepEqual([cookie?.secure, cookie?.httpOnly, cookie?.sameSite], [true, true, 'Strict']);
  assert.deepEqual(complaints, []);
});
