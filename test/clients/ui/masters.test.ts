/** The web UI with standby masters, without a leader, with authentication, and with an unreachable master. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test, type TestContext } from 'node:test';
import type { Browser } from 'playwright-core';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import type { MasterOptions } from '../../../src/daemon/start-master.js';
import { FakeElection, leaderAt } from '../../platform/ha/fake-election.js';
import { master, type TestMaster, TestAgent } from '../../master/shell/v1/fixtures.js';
import { NO_BROWSER, openBrowser, visit, type Visitor } from './browser.js';

describe('the web UI and its masters', { skip: NO_BROWSER }, () => {
  let browser: Browser;
  before(async () => {
    await ensureDist();
    browser = await openBrowser();
  });
  after(() => browser?.close());

  const serving = (t: TestContext, more: Partial<MasterOptions> = {}): Promise<TestMaster> =>
    master(t, { webuiDir: join(ROOT, 'dist/ui'), ...more });
  const open = async (t: TestContext, port: number, hash = ''): Promise<Visitor> => {
    const visitor = await visit(browser, `http://127.0.0.1:${port}/${hash}`);
    t.after(() => visitor.page.close());
    return visitor;
  };

  test('[F24] a standby master redirects the browser to the same page of the leader', async (t) => {
    const { port } = await serving(t, { core: { cluster: 'led' } });
    const election = new FakeElection();
    const standby = await serving(t, { election, onExit: () => undefined });
    const { page } = await open(t, standby.port, '#/agents');
    await page.getByText('No leader elected. Retrying…').waitFor();
    election.announce(leaderAt('127.0.0.1', port));
    await page.getByText('No agent has registered.').waitFor();
    assert.equal(page.url(), `http://127.0.0.1:${port}/#/agents`);
    const { page: fresh } = await open(t, standby.port, '#/roles');
    await fresh.getByRole('link', { name: 'led' }).waitFor();
    assert.equal(fresh.url(), `http://127.0.0.1:${port}/#/roles`);
  });

  test('says that its data may be outdated while the master has lost its agents', async (t) => {
    const { port } = await serving(t, { core: { agentReregisterTimeoutMs: 1000 } });
    for (const hostname of ['node1', 'node2']) (await TestAgent.join(t, port, 'cpus:1', { hostname })).leave();

    const { page } = await open(t, port, '#/agents');
    await page.getByText('The master has no contact with 2 of 2 agents.').waitFor();
    await page.getByText('All agents are unreachable.').waitFor();
    await page.getByRole('link', { name: 'node1' }).click();
    await page.getByRole('button', { name: 'Deactivate' }).waitFor();
  });

  test('keeps the last data and shows one notice while the master is unreachable', async (t) => {
    const { port } = await serving(t, { core: { cluster: 'still' } });
    const { page } = await open(t, port, '#/agents');
    await page.getByText('No agent has registered.').waitFor();
    await page.route('**/{overview,slaves}', (route) => route.abort());
    await page.getByText('The master does not respond. This page may be outdated.').waitFor();
    await page.getByText(/This page shows the cluster as it was .* ago/).waitFor();
    await page.getByRole('link', { name: 'still' }).waitFor();
    assert.equal(await page.getByText('The server does not respond.').count(), 0);
    await page.unroute('**/{overview,slaves}');
    await page.getByText('The master does not respond').waitFor({ state: 'detached' });
  });

  test('shows the agents that a new leader awaits', async (t) => {
    const { port } = await serving(t);
    const { page } = await open(t, port);
    const awaited = { slaves: [], recovered_slaves: [{ id: 'M-S7', hostname: 'node7', port: 5051 }] };
    await page.route('**/slaves*', (route) => route.fulfill({ json: awaited }));
    await page.goto(`http://127.0.0.1:${port}/#/agents`);
    await page.getByRole('table', { name: 'Awaited agents' }).getByText('node7').waitFor();
    assert.equal(await page.getByText('No agent has registered.').count(), 0);
    await page.goto(`http://127.0.0.1:${port}/#/agents/M-S7`);
    await page.getByText('Agent node7 has not reregistered since the last failover.').waitFor();
  });

  test('signs in and out with a page of its own, if the master requires authentication', async (t) => {
    const access = { credentials: new Map([['ops', 's3']]), realms: new Set(['readonly', 'readwrite'] as const) };
    const { port } = await serving(t, { access });
    const context = await browser.newContext();
    t.after(() => context.close());
    const page = await context.newPage();
    await page.goto(`http://127.0.0.1:${port}/`);
    await page.getByLabel('Principal').fill('ops');
    await page.getByLabel('Secret').fill('wrong');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('Wrong principal or secret.').waitFor();
    await page.getByLabel('Secret').fill('s3');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('Leader').waitFor();
    const [cookie] = await context.cookies();
    assert.deepEqual([cookie?.httpOnly, cookie?.sameSite], [true, 'Strict']);
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByLabel('Principal').waitFor();
    assert.deepEqual(await context.cookies(), []);
  });

  test('[B95] a session continues at the next master', async (t) => {
    const access = { credentials: new Map([['ops', 's3']]), realms: new Set(['readonly', 'readwrite'] as const) };
    const context = await browser.newContext();
    t.after(() => context.close());
    const page = await context.newPage();
    await page.goto(`http://127.0.0.1:${(await serving(t, { access })).port}/`);
    await page.getByLabel('Principal').fill('ops');
    await page.getByLabel('Secret').fill('s3');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('Leader').waitFor();
    await page.goto(`http://127.0.0.1:${(await serving(t, { access: { ...access } })).port}/`);
    await page.getByRole('button', { name: 'Sign out' }).waitFor();
  });

  test('reads without a session, and signs in for changes', async (t) => {
    const access = { credentials: new Map([['ops', 's3']]), realms: new Set(['readwrite'] as const) };
    const { port } = await serving(t, { access });
    const { page } = await open(t, port, '');
    await page.getByText('Leader').waitFor();
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByLabel('Principal').fill('ops');
    await page.getByLabel('Secret').fill('s3');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('button', { name: 'Sign out' }).waitFor();
    await page.getByText('Leader').waitFor();
  });
});
