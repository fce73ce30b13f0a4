/** The pages of the web UI in a real browser, with a cluster that has run a job and runs tasks. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { type Cluster, PORTABLE, startCluster } from '../../e2e/cluster.js';
import { type Ground, openGround, type Running, waitFor } from '../../e2e/ground.js';
import { misbehaving } from '../../e2e/user-jobs.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

const RESOURCES = 'cpus:2;mem:2048;disk:100;cpus(eng):1;ports:[31000-31009]';

const ZONE = '{"fault_domain": {"region": {"name": "europe"}, "zone": {"name": "a"}}}';

/** A framework that does not respond to offers. */
const HOARDER = {
  type: 'SUBSCRIBE',
  subscribe: {
    framework_info: { user: 'root', name: 'hoarder', roles: ['web'], capabilities: [{ type: 'MULTI_ROLE' }] },
  },
};

describe('pages of the web UI', { skip: NO_BROWSER }, () => {
  let ground: Ground;
  let cluster: Cluster;
  let browser: Browser;
  const end = new AbortController();
  const works: Running[] = [];
  /** When a response is garbage collected, its connection closes, which would end a subscription. */
  const responses: Response[] = [];

  const post = async (path: string, body: unknown, method = 'POST'): Promise<void> => {
    const headers = { 'content-type': 'application/json' };
    const options = { method, headers, body: JSON.stringify(body), signal: end.signal };
    const answer = await fetch(`http://${cluster.master}${path}`, options);
    responses.push(answer);
    assert.ok(answer.ok, `${path}: ${answer.status}`);
  };

  before(async () => {
    ground = await openGround();
    const log = join(ground.directory, 'master.log');
    const flags = {
      masterFlags: ['--cluster', 'spring', '--domain', ZONE, '--log-level', 'info', '--log-file', log],
      agentFlags: ['--attributes', 'rack:r7', '--domain', ZONE],
    };
    cluster = await startCluster(ground, PORTABLE, { ...flags, resources: RESOURCES });
    const { master } = cluster;
    await ground.succeed(['run', 'pi', '--master', master, '--points', '3000000', '--tasks', '30']);
    const file = join(ground.directory, 'wait.js');
    writeFileSync(file, misbehaving('return new Promise((resolve) => setTimeout(resolve, 600000));'));
    const waiter = ground.start(['run', file, '--master', master, '--cpus', '1']);
    const command = `echo tick; while ! test -e ${ground.directory}/go; do sleep 0.1; done; echo tock; sleep 600`;
    const ticker = ground.start(['execute', '--master', master, '--name', 'ticker', '--command', command]);
    await waitFor('two tasks', async () => {
      const { frameworks } = await cluster.state();
      return frameworks.flatMap(({ tasks }) => tasks).filter(({ state }) => state === 'TASK_RUNNING').length === 2;
    });
    works.push(waiter, ticker);
    await post('/weights', [{ role: 'eng/ads', weight: 2.5 }], 'PUT');
    browser = await openBrowser();
  });
  after(async () => {
    end.abort();
    await browser?.close();
    // Executors outlive their agent, which could restart.
    for (const { child } of works) child.kill('SIGTERM');
    try {
      if (works.length > 0) await cluster.isIdle();
    } finally {
      await ground?.close();
    }
  });

  /** Opens a page and checks that there are no console errors. */
  const onPage = async (hash: string, look: (page: Page) => Promise<void>): Promise<void> => {
    const { page, complaints } = await visit(browser, `http://${cluster.master}/${hash}`);
    try {
      await look(page);
      assert.deepEqual(complaints, []);
    } finally {
      await page.close();
    }
  };
  const row = (page: Page, table: string, text: string) =>
    page.getByRole('table', { name: table }).getByRole('row').filter({ hasText: text });
  const facts = async (page: Page, ...expected: string[]): Promise<void> => {
    const text = await page.locator('main').innerText();
    for (const part of expected) assert.ok(text.includes(part), `${part} in ${text}`);
  };

  test('[F13] [B120] home page: cluster, leader, agents, resources, tasks and their sandboxes', () =>
    onPage('', async (page) => {
      await row(page, 'Completed tasks', 'finished').first().waitFor();
      await page.getByRole('heading', { name: 'spring' }).waitFor();
      await facts(page, `Leader\n${cluster.master}`, 'Started', 'Elected', '2\nactive', '2\nrunning', '30\nfinished');
      await page.getByRole('img', { name: /^CPUs: 2 allocated, .* of 6$/ }).waitFor();
      await row(page, 'Active tasks', 'ticker').getByRole('link', { name: 'files' }).click();
      await row(page, 'Files', 'stdout').waitFor();
    }));

  test('[F14] [F15] active and completed frameworks; a framework with its tasks and executors', () =>
    onPage('#/frameworks', async (page) => {
      await row(page, 'Completed', 'mete pi').getByRole('link').click();
      await page.getByRole('heading', { name: 'Completed tasks 30' }).waitFor();
      await page.getByRole('link', { name: 'Frameworks' }).first().click();
      const waiter = row(page, 'Active', 'misbehaving');
      assert.match(await waiter.innerText(), /root.*\b17 %/s, 'one of six processors');
      await waiter.getByRole('link').click();
      await row(page, 'Active tasks', 'running').waitFor();
      await row(page, 'Executors', cluster.agents[0]!.address.split(':')[0]!).waitFor();
    }));

  test('[F16] [F17] [F27] agents; an agent with its resources, and its executors read from the agent itself', () =>
    onPage('#/agents', async (page) => {
      const { address } = cluster.agents[0]!;
      const asked: string[] = [];
      page.on('request', (request) => asked.push(request.url()));
      assert.match(await row(page, 'Agents', address).innerText(), /active.*\/ 3.*\/ 2 GB.*europe \/ a.*rack:r7/s);
      await row(page, 'Agents', address).getByRole('link').click();
      await page.getByRole('heading', { name: address }).waitFor();
      await row(page, 'Reservations', 'eng').getByText('1 CPU', { exact: true }).waitFor();
      await facts(page, 'Attributes\nrack:r7', 'Domain\neurope / a', 'Ports\n[31000-31009]');
      await row(page, 'Completed frameworks', 'mete pi').getByRole('link').click();
      await row(page, 'Completed executors', 'mete-pi').getByRole('link', { name: 'files' }).waitFor();
      assert.ok(asked.includes(`http://${address}/slave(1)/state`), String(asked));
    }));

  test('on a phone a task takes three lines; the dialog of a drain lists what it ends', async () => {
    await onPage('', async (page) => {
      await page.setViewportSize({ width: 400, height: 800 });
      await row(page, 'Completed tasks', 'finished').first().waitFor();
      const rows = page.getByRole('table', { name: 'Completed tasks' }).locator('tbody tr');
      const heights = await rows.evaluateAll((all) => all.map((one) => one.getBoundingClientRect().height));
      assert.ok(heights.length > 10 && Math.max(...heights) < 80, String(heights));
    });
    const agents = await Promise.all(
      (await cluster.agentViews()).map(async ({ id }) => {
        const { tasks } = await cluster.ask<{ tasks: { name: string }[] }>(`/tasks/active?slave_id=${id}`);
        return { id, names: tasks.map(({ name }) => name) };
      }),
    );
    const { id } = agents.find(({ names }) => names.includes('ticker'))!;
    await onPage(`#/agents/${id}`, async (page) => {
      await page.getByRole('button', { name: 'Drain…' }).click();
      const ended = page.getByRole('dialog').getByRole('listitem');
      await ended.filter({ hasText: 'ticker of mete execute ticker' }).waitFor();
    });
  });

  test('reports an unreachable agent, also if another agent has its address', async () => {
    const agents = await cluster.agentViews();
    const { page } = await visit(browser, `http://${cluster.master}/#/agents/${agents[0]!.id}`);
    try {
      await row(page, 'Completed frameworks', 'mete pi').waitFor();
      await page.route('**/slave(1)/state', (route) => route.fulfill({ json: { id: agents[1]!.id, frameworks: [] } }));
      await page.reload();
      await page.getByText('Your browser cannot reach the agent').waitFor();
      await page.unroute('**/slave(1)/state');
      await row(page, 'Completed frameworks', 'mete pi').waitFor();
      await page.getByText('Disk usage').waitFor();
    } finally {
      await page.close();
    }
  });

  test('[F18] [F19] [F20] an executor with its sandbox; downloads a file and follows a growing one', () =>
    onPage('', async (page) => {
      await row(page, 'Active tasks', 'ticker').getByRole('link', { name: 'ticker' }).first().click();
      await page.getByRole('link', { name: 'command' }).click();
      await page.getByText('Memory usage').waitFor();
      await row(page, 'Active tasks', 'ticker').waitFor();
      const stdout = row(page, 'Sandbox', 'stdout');
      const href = await stdout.getByRole('link', { name: 'download' }).getAttribute('href');
      assert.match(await (await fetch(href!)).text(), /^tick$/m);
      await stdout.getByRole('link', { name: 'stdout' }).click();
      await page.getByLabel('Text of the file').getByText('tick').waitFor();
      writeFileSync(join(ground.directory, 'go'), '');
      await page.getByLabel('Text of the file').getByText('tock').waitFor();
      await page.getByRole('link', { name: 'Cluster', exact: true }).click();
      await page.getByRole('link', { name: 'follow' }).click();
      await page.getByLabel('Text of the file').getByText('framework subscribed').waitFor();
    }));

  test('frameworks can link to executors and sandboxes as in the web UI of Mesos', async () => {
    const { frameworks } = await cluster.state();
    const ticker = frameworks.flatMap(({ tasks }) => tasks).find(({ id }) => id === 'ticker')!;
    const executor = `frameworks/${ticker.framework_id}/executors/ticker`;
    // Spark and Marathon have such links.
    await onPage(`#/slaves/${ticker.slave_id}/browse?path=/${executor}/runs/latest`, (page) =>
      row(page, 'Files', 'stdout').waitFor(),
    );
    await onPage(`#/slaves/${ticker.slave_id}/${executor}`, (page) => row(page, 'Sandbox', 'stdout').waitFor());
  });

  test('[F25] [F26] sorting, search and pages of tables are kept in the URL', () =>
    onPage('?completed-sort=ended', async (page) => {
      const table = page.getByRole('table', { name: 'Completed tasks' });
      const first = table.locator('tbody tr').first();
      await table.getByRole('columnheader', { name: 'Task' }).getByRole('button').click();
      await first.getByText('pi 0-', { exact: false }).waitFor();
      assert.equal(await table.locator('tbody tr').count(), 20);
      await page.getByRole('button', { name: 'Next page' }).click();
      await page.getByText('2 / 2').waitFor();
      assert.equal(await table.locator('tbody tr').count(), 10);
      const name = await first.getByRole('link').first().innerText();
      await page.getByRole('searchbox', { name: 'Search in Completed tasks' }).fill(`${name.toUpperCase()} finished`);
      await page.getByRole('heading', { name: 'Completed tasks 1', exact: true }).waitFor();
      const time = first.locator('time').first();
      assert.match(await time.innerText(), /^(now|\d+ (s|min) ago)$/);
      assert.match((await time.getAttribute('title')) ?? '', /\d{4}.*\d\d:\d\d:\d\d/);
      await page.reload();
      await page.getByRole('heading', { name: 'Completed tasks 1', exact: true }).waitFor();
      assert.match(page.url(), /#\/\?completed-sort=task&completed-search=PI\+\d+-\d+\+finished$/);
    }));

  test('[F21] [F22] outstanding offers; roles with weight, quota and resources', async () => {
    await post('/api/v1/scheduler', HOARDER);
    const guarantees = { cpus: { value: 1 } };
    const quota = { quota_configs: [{ role: 'eng', guarantees, limits: { cpus: { value: 4 } } }] };
    await post('/api/v1', { type: 'UPDATE_QUOTA', update_quota: quota });
    await onPage('#/offers', async (page) => {
      await row(page, 'Offers', 'hoarder').first().waitFor();
      assert.match(await row(page, 'Offers', 'hoarder').first().innerText(), /web.*127\.0\.0\.1:\d+/s);
      await page.getByRole('link', { name: 'Roles' }).click();
      assert.match(await row(page, 'Roles', 'eng/ads').innerText(), /^eng\/ads\s+2\.5\s+0\s/);
      const eng = await row(page, 'Roles', 'CPUs').filter({ hasNotText: 'ads' }).filter({ hasText: 'eng' }).innerText();
      assert.match(
        eng,
        /^eng\s+1\s+0\s+CPUs\s+Memory\s+1\s+–\s+4\s+–\s+2\s/,
        'guarantee, limit, reserved and so consumed',
      );
      // Why the role, and then its framework, gets no offers.
      const why = page.getByRole('region', { name: 'Offers' }).getByText(/^Framework hoarder has not answered/);
      await row(page, 'Roles', 'web').getByRole('link').click();
      await why.waitFor();
      await row(page, 'Frameworks', 'hoarder').getByRole('link').click();
      await page.getByRole('heading', { name: 'Active tasks 0' }).waitFor();
      await why.waitFor();
    });
  });

  test('[F23] the maintenance schedule', async () => {
    const start = { nanoseconds: (Date.now() + 3 * 3600e3) * 1e6 };
    const unavailability = { start, duration: { nanoseconds: 5400e9 } };
    const windows = [{ machine_ids: [{ hostname: '127.0.0.1', ip: '127.0.0.1' }], unavailability }];
    await post('/maintenance/schedule', { windows });
    await onPage('#/maintenance', async (page) => {
      assert.match(await row(page, 'Maintenance', '127.0.0.1').innerText(), /draining\s+in 2 h\s+1 h 30 min/);
    });
  });

  test('a login form for agents that require authentication', async () => {
    const file = join(ground.directory, 'credentials.json');
    writeFileSync(file, JSON.stringify({ credentials: [{ principal: 'ops', secret: 'häh?' }] }));
    const { address } = await cluster.addAgent(['--authenticate-http-readonly', '--http-credentials', file]);
    const { page } = await visit(browser, `http://${cluster.master}/#/agents`);
    try {
      await row(page, 'Agents', address).getByRole('link').click();
      await page.getByText(`The agent at ${address} requires authentication.`).waitFor();
      for (const secret of ['hm', 'häh?']) {
        await page.getByLabel('Principal').fill('ops');
        await page.getByLabel('Secret').fill(secret);
        await page.getByRole('button', { name: 'Log in' }).click();
        if (secret === 'hm') await page.getByText('Wrong principal or secret.').waitFor();
      }
      await page.getByRole('heading', { name: 'Completed frameworks' }).waitFor();
    } finally {
      await page.close();
    }
  });
});
