/** Signing out of the web UI, and the texts of failed requests. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Browser } from 'playwright-core';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { startCluster } from '../../agent/shell/cluster.js';
import { master } from '../../master/shell/v1/fixtures.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

const webuiDir = join(ROOT, 'dist/ui');

describe('sign-out and errors in the web UI', { skip: NO_BROWSER }, () => {
  let browser: Browser;
  before(async () => {
    await ensureDist();
    browser = await openBrowser();
  });
  after(() => browser?.close());

  test("a failed sign-out says so; a sign-out forgets agents' passwords in all tabs", async (t) => {
    const access = { credentials: new Map([['ops', 's3']]), realms: new Set(['readwrite'] as const) };
    const cluster = await startCluster({ webuiDir, access });
    t.after(() => cluster.close());
    const ofAgent = { credentials: new Map([['local', 's4']]), realms: new Set(['readonly'] as const) };
    const agent = await cluster.addAgent({ access: ofAgent });
    const context = await browser.newContext();
    t.after(() => context.close());
    // Without a token of the master, the page asks for the agent's own password.
    await context.route('**/session/agents/*', (route) => route.fulfill({ json: { token: null } }));

    const tabs = [await context.newPage(), await context.newPage()];
    for (const tab of tabs) {
      await tab.goto(`http://${cluster.master.address}/#/agents`);
      await tab.getByRole('link', { name: agent.address.split(':')[1]! }).click();
      await tab.getByLabel('Principal').fill('local');
      await tab.getByLabel('Secret').fill('s4');
      await tab.getByRole('button', { name: 'Log in' }).click();
      await tab.getByText('Disk usage').waitFor();
    }
    const page = tabs[0]!;
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByLabel('Principal').fill('ops');
    await page.getByLabel('Secret').fill('s3');
    await page.getByRole('button', { name: 'Sign in' }).click();

    await page.route('**/session', (route) =>
      route.request().method() === 'DELETE' ? route.abort() : route.fallback(),
    );
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByText('The sign-out has failed. You are still signed in. The server does not respond.').waitFor();
    for (const tab of tabs) {
      await tab.getByRole('button', { name: 'Log in' }).waitFor();
      assert.equal(await tab.getByText('Disk usage').count(), 0);
      assert.equal(await tab.evaluate('sessionStorage.length'), 0);
    }

    await page.unroute('**/session');
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByRole('button', { name: 'Sign in' }).waitFor();
    assert.equal(await page.getByText('The sign-out has failed.').count(), 0);
  });

  test('errors are sentences, without status lines, codes or the page of a proxy', async (t) => {
    const { port } = await master(t, { webuiDir });
    const { page } = await visit(browser, `http://127.0.0.1:${port}/#/roles`);
    t.after(() => page.close());
    await page.getByRole('button', { name: 'Set weight…' }).click();
    await page.getByRole('textbox', { name: 'Role' }).fill('eng');
    const text = 'text/plain';
    const cases = [
      [{ status: 403, contentType: text, body: '403 Forbidden.' }, 'You are not authorized to do this.'],
      [{ status: 400, contentType: text, body: 'INVALID_ROLE: role "..": it is bad' }, 'Role "..": it is bad.'],
      [
        { status: 500, contentType: 'text/html', body: '<h1>Oops</h1>' },
        'The server has failed to answer the request.',
      ],
      [null, 'The server does not respond.'],
    ] as const;
    for (const [response, expected] of cases) {
      await page.route('**/api/v1', (route) => (response === null ? route.abort() : route.fulfill(response)));
      await page.getByRole('dialog').getByRole('button', { name: 'Set weight' }).click();
      const alert = page.getByRole('dialog').getByRole('alert');
      await alert.getByText(expected).waitFor();
      assert.ok((await alert.innerText()).startsWith(expected));
    }
  });
});
