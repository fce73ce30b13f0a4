/** Lists and figures of the web UI in a real browser: they are whole and fresh, or say that they are not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test, type TestContext } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import {
  BOUNDS,
  HOUR,
  openStore,
  owner,
  record,
  temporaryDirectory,
  write,
} from '../../master/shell/history/fixtures.js';
import { master, TestAgent, TestFramework } from '../../master/shell/v1/fixtures.js';
import { assertFitsPhone, NO_BROWSER, openBrowser, visit } from './browser.js';

const webuiDir = join(ROOT, 'dist/ui');

describe('lists and figures of the web UI', { skip: NO_BROWSER }, () => {
  let browser: Browser;
  before(async () => {
    await ensureDist();
    browser = await openBrowser();
  });
  after(() => browser?.close());

  const open = async (t: TestContext, port: number, hash: string): Promise<Page> => {
    const { page } = await visit(browser, `http://127.0.0.1:${port}/#/${hash}`);
    t.after(() => page.close());
    return page;
  };
  const post = async (port: number, path: string, body: object): Promise<void> => {
    const options = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    assert.ok((await fetch(`http://127.0.0.1:${port}/${path}`, options)).ok);
  };

  test('a page waits for a fresh overview before it says "not found", and old figures have their age', async (t) => {
    const { port } = await master(t, { webuiDir });
    const page = await open(t, port, 'frameworks');
    await page.getByRole('heading', { name: 'Active 0' }).waitFor();
    let respond = (): void => undefined;
    const isSlow = new Promise<void>((resolve) => (respond = resolve));
    await page.route('**/overview', (route) => isSlow.then(() => route.fallback()));
    await page.waitForRequest('**/overview');

    const { frameworkId } = await TestFramework.start(t, port);
    const asked = page.waitForRequest('**/overview');
    await page.goto(`http://127.0.0.1:${port}/#/frameworks/${frameworkId}`);
    await asked;
    await page.getByText('Loading…').waitFor();
    await page.getByText(/This page shows the cluster as it was \d+ s ago/).waitFor();
    assert.equal(await page.getByText('not found').count(), 0);
    await assertFitsPhone(page);
    respond();
    await page.getByRole('heading', { name: 'demo' }).waitFor();
    await page.getByText('as it was').waitFor({ state: 'detached' });
    await page.goto(`http://127.0.0.1:${port}/#/frameworks/other`);
    await page.getByText('Framework not found.').waitFor();
  });

  test('a list that cannot be read is neither loading nor empty', async (t) => {
    const { port } = await master(t, { webuiDir });
    const page = await open(t, port, '');
    await page.route('**/{jobs?*,slaves,roles,offers,maintenance/*,history/*}', (route) =>
      route.fulfill({ status: 403 }),
    );
    for (const name of ['Jobs', 'Agents', 'Roles', 'Offers', 'History', 'Maintenance']) {
      await page.getByRole('navigation').getByRole('link', { name }).click();
      await page.getByRole('heading', { name, exact: true }).waitFor();
      await page.getByText('You are not authorized to do this.').waitFor();
      await page.getByText('Not available.').waitFor();
    }
  });

  test('a search finds instances and records of the history beyond the loaded rows', async (t) => {
    const directory = temporaryDirectory();
    const startMs = Date.now() - 5 * HOUR;
    const others = [...Array(600).keys()].map((at) =>
      record(`big${at}.0`, { owner: owner(`big${at}`), startMs, endMs: startMs + HOUR }),
    );
    const oldest = record('needle.0', { owner: owner('needle'), startMs, endMs: startMs + 1000 });
    await write((await openStore(directory, { nowMs: () => startMs })).store, oldest, ...others);
    const { port } = await master(t, { webuiDir, history: { ...BOUNDS, directory } });
    await post(port, 'jobs', { name: 'sweep', command: 'true', count: 3000 });

    const page = await open(t, port, 'jobs/sweep');
    await page.getByText('showing 1,000 of 3,000').waitFor();
    await page.getByLabel('Search in Instances').pressSequentially('sweep.299', { delay: 100 });
    await page.getByRole('heading', { name: 'Instances 11', exact: true }).waitFor();
    await page.getByRole('cell', { name: 'sweep.2999' }).waitFor();

    await page.goto(`http://127.0.0.1:${port}/#/history`);
    await page.getByLabel('Search in Latest tasks').fill('NEEDLE');
    await page.getByRole('table', { name: 'Tasks', exact: true }).getByRole('link', { name: 'needle.0' }).waitFor();
    await page.getByLabel('Search in By job').fill('needle');
    await page.getByRole('heading', { name: 'By job 1', exact: true }).waitFor();
    await page.getByRole('table', { name: 'By job' }).getByRole('link', { name: 'needle' }).waitFor();
  });

  test("a role has its frameworks' shares in this role, and the reason of its first waiting job", async (t) => {
    const { port } = await master(t, { webuiDir });
    const agent = await TestAgent.join(t, port, 'cpus:10;mem:4096');
    const quota = { quota_configs: [{ role: 'eng', limits: { cpus: { value: 3 } } }] };
    await post(port, 'api/v1', { type: 'UPDATE_QUOTA', update_quota: quota });
    await post(port, 'jobs', { name: 'ads', role: 'ads', command: 'work', resources: { cpus: 5 } });
    await post(port, 'jobs', { name: 'build', role: 'eng', command: 'work', count: 2, resources: { cpus: 2 } });
    for (const _ of [0, 1]) {
      const { task, frameworkInfo } = await agent.next('RUN_TASK');
      agent.update(frameworkInfo.id!, task.taskId, 'TASK_RUNNING', { timestamp: Date.now() / 1000 });
    }

    const page = await open(t, port, 'roles/eng');
    const row = page.getByRole('table', { name: 'Frameworks' }).locator('tbody tr');
    assert.match(await row.innerText(), /\b2 CPUs.*\b20.%/s);
    const reason = 'Job build waits: the quota limit of role eng leaves too little for it.';
    await page.getByRole('region', { name: 'Offers' }).getByText(reason, { exact: true }).waitFor();
    await assertFitsPhone(page);
    await page.goto(`http://127.0.0.1:${port}/#/jobs/build`);
    await page.getByRole('region', { name: 'Why instances wait' }).getByText(reason, { exact: true }).waitFor();

    // Only the job itself knows this reason, as in `mete why`.
    await post(port, 'jobs/build/adjust', { parallelism: 1 });
    await page.getByText('Job build waits: its parallelism is 1.').waitFor();
  });
});
