/** What operators can change in the web UI, and what it shows of failed tasks, in a real browser. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test, type TestContext } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import type { FrameworkId } from '../../../src/protocol/schema/schema.js';
import { type Json, master, TestAgent, TestFramework, type TestMaster } from '../../master/shell/v1/fixtures.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

describe('changes in the web UI', { skip: NO_BROWSER }, () => {
  let browser: Browser;
  before(async () => {
    await ensureDist();
    browser = await openBrowser();
  });
  after(() => browser?.close());

  const serving = (t: TestContext): Promise<TestMaster> => master(t, { webuiDir: join(ROOT, 'dist/ui') });
  const open = async (t: TestContext, port: number, hash = '', width = 1280): Promise<Page> => {
    const { page } = await visit(browser, `http://127.0.0.1:${port}/${hash}`);
    t.after(() => page.close());
    await page.setViewportSize({ width, height: 844 });
    return page;
  };
  const ask = async <T>(port: number, path: string): Promise<T> =>
    (await (await fetch(`http://127.0.0.1:${port}/${path}`)).json()) as T;
  const confirm = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });

  /** A framework with a running task. */
  const running = async (t: TestContext, port: number): Promise<{ agent: TestAgent; framework: TestFramework }> => {
    const agent = await TestAgent.join(t, port);
    const framework = await TestFramework.start(t, port);
    const [offer] = await framework.offers();
    const resources = [
      ['cpus', 1],
      ['mem', 64],
    ].map(([name, value]) => ({ name, type: 'SCALAR', scalar: { value } }));
    const agentId = { value: agent.id };
    const command = { value: 'sleep 60' };
    const task = { name: 'report', task_id: { value: 't1' }, agent_id: agentId, resources, command };
    const operations = [{ type: 'LAUNCH', launch: { task_infos: [task] } }];
    await framework.accepted('ACCEPT', { offer_ids: [offer!['id'] as Json], operations });
    await agent.next('RUN_TASK');
    agent.update(framework.frameworkId as FrameworkId, 't1', 'TASK_RUNNING', { timestamp: Date.now() / 1000 });
    await framework.next('UPDATE');
    return { agent, framework };
  };

  test('kills a task and tears down its framework, after a confirmation', async (t) => {
    const { port } = await serving(t);
    const { agent, framework } = await running(t, port);
    const page = await open(t, port);
    await page.getByRole('link', { name: 'report' }).click();
    await page.getByRole('button', { name: 'Kill…' }).click();
    await page.getByRole('heading', { name: 'Kill task report?' }).waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Kill…' }).press('Enter');
    await confirm(page, 'Kill').press('Enter');
    assert.equal((await agent.next('KILL_TASK')).taskId, 't1');
    await page.getByText('Accepted.').waitFor();
    await page.getByRole('link', { name: 'demo' }).click();
    await page.getByRole('button', { name: 'Tear down…' }).click();
    await page.getByText('Its 1 task is killed.').waitFor();
    await confirm(page, 'Tear down').click();
    await page.getByText('completed', { exact: true }).waitFor();
    assert.equal(framework.isOver, true);
  });

  test('drains, reactivates and deactivates an agent', async (t) => {
    const { port } = await serving(t);
    const agent = await TestAgent.join(t, port, 'cpus:4', {}, ['AGENT_DRAINING']);
    const page = await open(t, port, `#/agents/${agent.id}`);
    await page.getByRole('button', { name: 'Drain…' }).click();
    await page.getByLabel('Maximum grace period').fill('1.5');
    await confirm(page, 'Drain').click();
    assert.equal((await agent.next('DRAIN')).config.maxGracePeriodMs, 90_000);
    await page.getByText('drained').waitFor();
    await page.getByRole('button', { name: 'Reactivate…' }).click();
    await confirm(page, 'Reactivate').click();
    await page.getByText('active', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Deactivate…' }).click();
    await confirm(page, 'Deactivate').click();
    await page.getByText('deactivated').waitFor();
  });

  test("sets weight and quota of a role; shows the master's reason if it refuses", async (t) => {
    const { port } = await serving(t);
    await TestAgent.join(t, port);
    const page = await open(t, port, '#/roles');
    await page.getByRole('button', { name: 'Set weight…' }).click();
    await page.getByRole('textbox', { name: 'Role' }).fill('eng');
    await page.getByRole('spinbutton', { name: 'Weight' }).fill('2.5');
    await confirm(page, 'Set weight').click();
    await page.getByRole('table', { name: 'Roles' }).getByRole('link', { name: 'eng' }).click();
    await page.getByRole('button', { name: 'Set quota…' }).click();
    await page.getByRole('spinbutton', { name: 'CPUs guarantee' }).fill('5');
    await confirm(page, 'Set quota').click();
    const refusal = page.getByRole('alert').getByText("guarantees 'cpus:5'", { exact: false });
    await refusal.waitFor();
    await page.getByRole('spinbutton', { name: 'CPUs guarantee' }).fill('3');
    await page.getByRole('spinbutton', { name: 'Memory limit' }).fill('2048');
    await confirm(page, 'Set quota').click();
    await page.getByText('2 GB memory').waitFor();
    type Roles = { roles: { name: string; weight: number; quota: { guarantee: object; limit: object } }[] };
    const valuesOf = async (): Promise<unknown[]> => {
      const { weight, quota } = (await ask<Roles>(port, 'roles')).roles.find(({ name }) => name === 'eng')!;
      return [weight, quota.guarantee, quota.limit];
    };
    assert.deepEqual(await valuesOf(), [2.5, { cpus: 3 }, { mem: 2048 }]);
    // A limit alone keeps the guarantee and the other limit.
    const roles = await open(t, port, '#/roles');
    await roles.getByRole('table', { name: 'Roles' }).getByRole('link', { name: 'eng' }).waitFor();
    await roles.getByRole('button', { name: 'Set quota…' }).click();
    await roles.getByRole('textbox', { name: 'Role' }).fill('eng');
    await roles.getByRole('spinbutton', { name: 'CPUs limit' }).fill('4');
    await confirm(roles, 'Set quota').click();
    await roles.getByText('Accepted.').waitFor();
    assert.deepEqual(await valuesOf(), [2.5, { cpus: 3 }, { cpus: 4, mem: 2048 }]);
  });

  test('shows the whole reason of a failed task in the list and on its page, also on a phone', async (t) => {
    const { port } = await serving(t);
    const { agent, framework } = await running(t, port);
    const message = `Failed to fetch ${'https://files.example/releases/2026/report.tar.gz '.repeat(4)}: 404 Not Found`;
    const more = { message, reason: 'REASON_CONTAINER_LAUNCH_FAILED', timestamp: Date.now() / 1000 + 3600 } as const;
    agent.update(framework.frameworkId as FrameworkId, 't1', 'TASK_FAILED', more);
    await framework.next('UPDATE');
    for (const width of [1280, 390]) {
      const page = await open(t, port, '', width);
      const reason = page.getByRole('cell', { name: message });
      await reason.waitFor();
      const isCut = await page.evaluate(() => {
        const all = [document.documentElement, ...document.querySelectorAll('.scroll, th, td')];
        return all.some((element) => element.scrollWidth > element.clientWidth + 1);
      });
      assert.equal(isCut, false, `${width} pixels`);
      await page.getByRole('link', { name: 'report' }).click();
      await page.getByRole('region', { name: 'Reason' }).getByText(message).waitFor();
      await page.getByText('REASON_CONTAINER_LAUNCH_FAILED').waitFor();
      // The clock of the agent is an hour ahead.
      assert.match(await page.getByRole('row', { name: 'failed' }).innerText(), /now/);
      await page.getByRole('link', { name: 'follow' }).waitFor();
    }
  });
});
