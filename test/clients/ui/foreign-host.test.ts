/** DNS rebinding: a page of another site whose host name resolves to the address of the master. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { createKnownHosts } from '../../../src/platform/http/known-hosts.js';
import { master } from '../../master/shell/v1/fixtures.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

const SUBSCRIBE = JSON.stringify({
  type: 'SUBSCRIBE',
  subscribe: { framework_info: { user: 'root', name: 'evil', roles: ['*'] } },
});

test('a page of another site can neither read the state nor register a framework', { skip: NO_BROWSER }, async (t) => {
  await ensureDist();
  const access = { isKnownHost: createKnownHosts({ allowed: ['mete.example'] }, []) };
  const { port } = await master(t, { webuiDir: join(ROOT, 'dist/ui'), access });
  const browser = await openBrowser('--host-resolver-rules=MAP *.example 127.0.0.1');
  t.after(() => browser.close());
  /** The status of each request of a page that was loaded under this name. */
  const statusesFor = async (host: string): Promise<number[]> => {
    const { page } = await visit(browser, `http://${host}:${port}/version`);
    return page.evaluate(async (body) => {
      const headers = { 'content-type': 'application/json', 'sec-mete-program': '1' };
      const state = await fetch('/state', { headers });
      const subscription = await fetch('/api/v1/scheduler', { method: 'POST', headers, body });
      await subscription.body?.cancel();
      return [state.status, subscription.status];
    }, SUBSCRIBE);
  };
  assert.deepEqual(await statusesFor('evil.example'), [403, 403]);
  assert.deepEqual(await statusesFor('mete.example'), [200, 200]);
  assert.deepEqual(await statusesFor('localhost'), [200, 200]);
});
