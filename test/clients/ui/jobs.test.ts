/** The pages of jobs in a real browser: a user runs a service, scales and stops it, and reads its logs. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Browser } from 'playwright-core';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { PORTABLE, startCluster } from '../../e2e/cluster.js';
import { openGround } from '../../e2e/ground.js';
import { master, TestAgent } from '../../master/shell/v1/fixtures.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

describe('jobs in the web UI', { skip: NO_BROWSER }, () => {
  let browser: Browser;
  before(async () => {
    await ensureDist();
    browser = await openBrowser();
  });
  after(() => browser?.close());

  test('finds an ended task of a job that is in another framework, as after a takeover', async (t) => {
    const { port } = await master(t, { webuiDir: join(ROOT, 'dist/ui') });
    const agent = await TestAgent.join(t, port);
    const body = JSON.stringify({ name: 'rows', command: 'false' });
    await fetch(`http://127.0.0.1:${port}/jobs`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
    const { task, frameworkInfo } = await agent.next('RUN_TASK');
    agent.update(frameworkInfo.id!, task.taskId, 'TASK_FAILED', { message: 'no input' });

    const { page } = await visit(browser, `http://127.0.0.1:${port}/#/frameworks/other/tasks/${task.taskId}`);
    t.after(() => page.close());
    await page.getByRole('region', { name: 'Reason' }).getByText('no input').waitFor();
  });

  test('runs a service, scales it and stops it; restores a version and deletes a job', async (t) => {
    const { port } = await master(t, { webuiDir: join(ROOT, 'dist/ui') });
    const agent = await TestAgent.join(t, port, 'cpus:4;mem:1024');
    const { page, complaints } = await visit(browser, `http://127.0.0.1:${port}/#/jobs`);
    t.after(() => page.close());
    const confirm = (name: string): Promise<void> =>
      page.getByRole('dialog').getByRole('button', { name, exact: true }).click();

    await page.getByText('No jobs.').waitFor();
    await page.getByRole('button', { name: 'Run…' }).click();
    await page.getByRole('textbox', { name: 'Name' }).fill('web');
    await page.getByRole('textbox', { name: 'Command line' }).fill('sleep 600');
    await page.getByLabel('Runs').selectOption('service');
    await confirm('Run');
    const { task, frameworkInfo } = await agent.next('RUN_TASK');
    assert.equal(task.name, 'web.0');
    agent.update(frameworkInfo.id!, task.taskId, 'TASK_RUNNING', { timestamp: Date.now() / 1000 });
    await page.getByText('1 of 1 running').waitFor();

    await page.goto(`http://127.0.0.1:${port}/`);
    await page.getByRole('link', { name: 'web' }).click();
    await page.getByRole('link', { name: task.taskId }).waitFor();
    await page.getByRole('button', { name: 'Scale…' }).click();
    await page.getByRole('spinbutton', { name: 'Instances' }).fill('2');
    await confirm('Scale');
    assert.equal((await agent.next('RUN_TASK')).task.name, 'web.1');
    await page.getByRole('button', { name: 'Stop…' }).click();
    await confirm('Stop');
    assert.equal((await agent.next('KILL_TASK')).taskId, task.taskId);
    await page.getByText('stopping').first().waitFor();

    await page.getByRole('link', { name: 'Jobs' }).first().click();
    await page.getByRole('button', { name: 'Run…' }).click();
    await page.getByRole('textbox', { name: 'Name' }).fill('backup');
    await page.getByRole('textbox', { name: 'Command line' }).fill('true');
    await page.getByLabel('Runs').selectOption('schedule');
    await page.getByRole('textbox', { name: 'Schedule' }).fill('0 0 29 2 *');
    await confirm('Run');
    await page.getByRole('columnheader', { name: 'Next run' }).waitFor();
    await page.getByRole('link', { name: 'backup' }).click();
    await page.getByRole('button', { name: 'Run now…' }).click();
    await confirm('Run now');
    assert.equal((await agent.next('RUN_TASK')).task.name, 'backup.0');
    await page.getByRole('cell', { name: 'a user' }).waitFor();

    const post = (path: string, body: object): Promise<Response> =>
      fetch(`http://127.0.0.1:${port}/jobs/${path}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      });
    for (const command of ['first', 'second']) await post('yearly', { name: 'yearly', command, schedule: '@yearly' });
    await page.goto(`http://127.0.0.1:${port}/#/jobs/yearly`);
    await page.getByRole('button', { name: 'Restore…' }).click();
    await confirm('Restore');
    await page.getByText('first', { exact: true }).waitFor();
    await post('yearly/stop', {});
    await page.getByRole('button', { name: 'Delete…' }).click();
    await confirm('Delete');
    await page.getByRole('link', { name: 'backup' }).waitFor();
    assert.equal((await fetch(`http://127.0.0.1:${port}/jobs/yearly`)).status, 404);
    // Each of the two new jobs has asked whether its name is taken.
    assert.deepEqual(
      complaints.map((text) => /status of (\d+)/.exec(text)?.[1]),
      ['404', '404'],
    );
  });

  test('a service has addresses and changes; its task has its usage and user, and leads back', async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const cluster = await startCluster(ground, PORTABLE, {
      agents: 1,
      resources: 'cpus:2;mem:512;ports:[31040-31049]',
      agentFlags: ['--no-switch-user'],
    });
    const shop = { restart: 'always', ports: ['http'], shutdownDelay: '0s' };
    for (const command of ['sleep 600', 'sleep 601']) await cluster.request('ops', '/jobs/shop', { ...shop, command });
    await ground.succeed(['wait', '--master', cluster.master, 'shop']);

    const { page } = await visit(browser, `http://${cluster.master}/#/jobs/shop`);
    t.after(() => page.close());
    await page.getByText('command: sleep 600 → sleep 601').waitFor();
    await page.getByText(/:3104\d \(http\)/).waitFor();

    await page.getByRole('link', { name: /^shop\.0/ }).click();
    await page.getByText('the user of the agent').waitFor();
    await page.getByText(/^\d+\.\d\d of [\d.]+$/).waitFor();
    await page.getByRole('link', { name: 'shop', exact: true }).click();
    await page.getByRole('link', { name: /S0$/ }).click();
    await page.getByText(/ of 512.MB, /).waitFor();

    await page.getByRole('link', { name: 'Cluster', exact: true }).click();
    await page.getByRole('cell', { name: 'leading' }).waitFor();
    await ground.succeed(['stop', '--master', cluster.master, 'shop']);
  });

  test('shows the output of all instances in one view, as text, and follows it', async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const cluster = await startCluster(ground, PORTABLE, { agents: 1, resources: 'cpus:2;mem:512' });
    const go = join(ground.directory, 'go');
    const command = `echo "<i>out $METE_INDEX"; until test -e ${go}; do sleep 0.1; done; printf "err $METE_INDEX" >&2`;
    const body = JSON.stringify({ name: 'pair', count: 2, command });
    const headers = { 'content-type': 'application/json' };
    assert.equal((await fetch(`http://${cluster.master}/jobs`, { method: 'POST', headers, body })).status, 200);
    const { page } = await visit(browser, `http://${cluster.master}/#/jobs/pair/logs`);
    t.after(() => page.close());
    const lines = page.getByLabel('Output of the instances').locator('.line');
    const shows = async (...expected: string[]): Promise<void> => {
      await lines.nth(expected.length - 1).waitFor();
      await lines.nth(expected.length).waitFor({ state: 'detached' });
      assert.deepEqual((await lines.allTextContents()).map((text) => text.trim()).sort(), expected);
    };

    await shows('0 <i>out 0', '1 <i>out 1');
    writeFileSync(go, '');
    await shows('0 <i>out 0', '0 err 0', '1 <i>out 1', '1 err 1');
    await page.getByLabel('Stream').selectOption('stderr');
    await shows('0 err 0', '1 err 1');
    await page.getByLabel('Search lines').fill('RR 1');
    await shows('1 err 1');
    await cluster.isIdle();
  });
});
