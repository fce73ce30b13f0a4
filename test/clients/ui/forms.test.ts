/** The dialogs of the web UI in a real browser: each does what it says, and no more. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test, type TestContext } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import type { MasterOptions } from '../../../src/daemon/start-master.js';
import type { JobView } from '../../../src/protocol/job-responses.js';
import type { TaskState } from '../../../src/protocol/messages/task.js';
import { waitFor } from '../../e2e/ground.js';
import { master, TestAgent } from '../../master/shell/v1/fixtures.js';
import { assertFitsPhone, NO_BROWSER, openBrowser, visit } from './browser.js';

describe('forms of the web UI', { skip: NO_BROWSER }, () => {
  let browser: Browser;
  before(async () => {
    await ensureDist();
    browser = await openBrowser();
  });
  after(() => browser?.close());

  const start = async (t: TestContext, options: Partial<MasterOptions> = {}) => {
    const { port } = await master(t, { webuiDir: join(ROOT, 'dist/ui'), ...options });
    const url = `http://127.0.0.1:${port}/`;
    const ask = async <T = JobView>(path: string): Promise<T> => (await (await fetch(url + path)).json()) as T;
    const post = async (path: string, body: object = {}): Promise<void> => {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) });
      assert.ok(response.ok, await response.text());
    };
    const open = async (hash: string): Promise<Page> => {
      const { page } = await visit(browser, `${url}#/${hash}`);
      t.after(() => page.close());
      return page;
    };
    return { port, ask, post, open };
  };
  const dialog = (page: Page): Locator => page.getByRole('dialog');
  const press = (page: Page, name: string): Promise<void> =>
    dialog(page).getByRole('button', { name, exact: true }).click();
  const begin = (page: Page, name: string): Promise<void> => page.getByRole('button', { name: `${name}…` }).click();
  const accept = async (page: Page, name: string): Promise<void> => {
    await press(page, name);
    await dialog(page).waitFor({ state: 'detached' });
  };
  /** Lets the next task of an agent reach a state. Returns its name. */
  const launch = async (agent: TestAgent, state: TaskState): Promise<string> => {
    const { task, frameworkInfo } = await agent.next('RUN_TASK');
    agent.update(frameworkInfo.id!, task.taskId, state, { timestamp: Date.now() / 1000 });
    return task.name;
  };

  test('changes a service: keeps what the form does not show, shows the difference, and rolls it out', async (t) => {
    const { port, ask, post, open } = await start(t);
    const agent = await TestAgent.join(t, port, 'cpus:8;mem:4096;disk:100');
    const hidden = { restart: 'always', env: { TOKEN: 's3' }, priority: -1, resources: { cpus: 0.5, disk: 5 } };
    await post('jobs/web', { command: 'serve 1', ...hidden });
    await post('jobs/web/scale', { count: 2 });
    for (const _ of [0, 1]) await launch(agent, 'TASK_RUNNING');

    const page = await open('jobs/web');
    await page.getByText('2 of 2 running').waitFor();
    await begin(page, 'Change');
    assert.equal(await page.getByLabel('Command line').inputValue(), 'serve 1');
    assert.equal(await dialog(page).getByLabel('Instances').inputValue(), '2');
    await press(page, 'Change');
    await page.getByText('Nothing has changed.').waitFor();

    // What a colleague changes meanwhile stays, too.
    await post('jobs/web', { command: 'serve 1', ...hidden, priority: -2 });
    await page.getByLabel('Command line').fill('cd app\nserve 2');
    await page.getByLabel('Memory').fill('64');
    await press(page, 'Change');
    await page.getByText('in a rolling update').waitFor();
    assert.deepEqual(await dialog(page).getByRole('listitem').allTextContents(), [
      'command: serve 1 → cd app\nserve 2',
      'resources: {"cpus":0.5,"disk":5} → {"cpus":0.5,"disk":5,"mem":64}',
    ]);
    assert.equal((await ask('jobs/web')).spec.command, 'serve 1');
    await assertFitsPhone(page);
    await accept(page, 'Confirm');

    const resources = { cpus: 0.5, disk: 5, mem: 64 };
    const { spec, state, versions } = await ask('jobs/web');
    assert.deepEqual(spec, { name: 'web', command: 'cd app\nserve 2', ...hidden, priority: -2, resources, count: 2 });
    assert.equal(state, 'UPDATING');
    await page.getByText('updating').waitFor();
    const revisions = page.getByRole('table', { name: 'Instances' }).locator('td[data-title=Revision]');
    await revisions.nth(2).getByText(String(versions![0]!.revision)).waitFor();
    assert.deepEqual(
      await revisions.allTextContents(),
      [1, 1, 0].map((at) => String(versions![at]!.revision)),
    );
    assert.doesNotMatch(await page.locator('main').innerText(), /Version/);
    await assertFitsPhone(page);

    // The count is still that of `mete scale`, which a file without one keeps.
    await post('apply', { jobs: [{ ...spec, count: undefined }] });
    assert.equal((await ask('jobs/web')).count, 2);
  });

  test('the arguments of `mete run` are shown as a command line, and stay unless it is changed', async (t) => {
    const { ask, post, open } = await start(t);
    const args = ['serve', 'a b'];
    await post('jobs', { name: 'web', args, restart: 'always' });
    const page = await open('jobs/web');
    const change = async (label: string, text: string): Promise<unknown> => {
      await begin(page, 'Change');
      assert.equal(await page.getByLabel('Command line').inputValue(), "serve 'a b'");
      await page.getByLabel(label).fill(text);
      await press(page, 'Change');
      await accept(page, 'Confirm');
      const { spec } = await ask('jobs/web');
      return [spec.args, spec.command];
    };
    assert.deepEqual(await change('Memory', '64'), [args, undefined]);
    assert.deepEqual(await change('Command line', "serve 'a c'"), [undefined, "serve 'a c'"]);
  });

  test('asks before a new job replaces a stopped one, and names what is lost; a command keeps its lines', async (t) => {
    const { ask, post, open } = await start(t);
    const shop = {
      restart: 'always',
      env: { TOKEN: 's3' },
      health: { type: 'command', command: 'ok' },
      shutdownDelay: '1s',
    };
    for (const command of ['v1', 'v2']) await post('jobs/shop', { ...shop, command });
    await post('jobs/shop/stop');

    const page = await open('jobs');
    await begin(page, 'Run');
    await page.getByRole('textbox', { name: 'Name' }).fill('shop');
    await page.getByLabel('Command line').fill('echo one\necho two');
    await press(page, 'Run');
    await page.getByText('This replaces the stopped job shop.').waitFor();
    const lost = await dialog(page).getByRole('listitem').allTextContents();
    for (const line of [
      'Command: v2',
      'Variables: TOKEN',
      'Health check: ok',
      'Its field shutdownDelay',
      'Its 1 earlier revision',
    ]) {
      assert.ok(lost.includes(line), `${line} in ${String(lost)}`);
    }
    assert.deepEqual((await ask('jobs/shop')).spec.env, shop.env);
    await assertFitsPhone(page);
    await accept(page, 'Confirm');
    assert.deepEqual((await ask('jobs/shop')).spec, { name: 'shop', command: 'echo one\necho two', count: 1 });
  });

  test('submits a job once although responses are lost, and says that it may exist when it gives up', async (t) => {
    const { port, ask, open } = await start(t);
    const agent = await TestAgent.join(t, port);
    const page = await open('jobs');
    await page.clock.install();
    const keys: string[] = [];
    let isLost = true;
    await page.route('**/jobs?key=*', async (route) => {
      keys.push(route.request().url());
      const response = await route.fetch();
      // Without its key, the next request would replace the job that has ended.
      if (keys.length === 1) await launch(agent, 'TASK_FINISHED');
      await (isLost ? route.abort() : route.fulfill({ response }));
    });
    await begin(page, 'Run');
    await page.getByRole('textbox', { name: 'Name' }).fill('pay');
    await page.getByLabel('Command line').fill('pay once');
    await press(page, 'Run');
    const failure = page.getByText('The job pay may exist. Look for it on the page Jobs');
    await waitFor('the last attempt', async () => {
      await page.clock.fastForward(2000);
      return failure.isVisible();
    });
    const attempts = keys.length;
    assert.ok(attempts > 3);

    isLost = false;
    await accept(page, 'Run');
    assert.deepEqual([keys.length, new Set(keys).size], [attempts + 1, 1]);
    const { state, version } = await ask('jobs/pay');
    assert.deepEqual([state, version], ['SUCCEEDED', 1]);
  });

  test('the dialogs of a stopped array say what will run, and what is dropped', async (t) => {
    const { port, ask, post, open } = await start(t);
    await post('jobs', { name: 'rows', command: 'work', count: 12, parallelism: 4, requeue: false });
    const agent = await TestAgent.join(t, port);
    await waitFor(
      'four launches',
      async () => (await ask('jobs/rows')).instances.filter((one) => one.task_id).length === 4,
    );
    await post('jobs/rows/hold');
    for (const state of ['TASK_FINISHED', 'TASK_FINISHED', 'TASK_FINISHED', 'TASK_FAILED'] as const)
      await launch(agent, state);
    await waitFor('four ends', async () => (await ask('jobs/rows')).failed === 1);
    await post('jobs/rows/stop');

    const page = await open('jobs/rows');
    await begin(page, 'Run again');
    await page.getByText('This runs 12 instances from the start, including the 3 that have succeeded.').waitFor();
    await press(page, 'Cancel');
    await begin(page, 'Scale');
    await dialog(page).getByLabel('Instances').fill('2');
    await page.getByText('This ends and removes instances 2 to 11. Results are dropped').waitFor();
    await press(page, 'Cancel');
    await begin(page, 'Retry');
    await page.getByText('This runs 9 instances: 1 that failed, and 8 that did not finish.').waitFor();
    await assertFitsPhone(page);
    await accept(page, 'Retry');
    const { waiting, succeeded } = await ask('jobs/rows');
    assert.deepEqual([waiting, succeeded], [9, 3]);
  });

  test('changes only the amounts of a quota that were entered, and shows a limit of 0', async (t) => {
    const { ask, post, open } = await start(t);
    const limits = { cpus: { value: 4 }, gpus: { value: 0 } };
    await post('api/v1', { type: 'UPDATE_QUOTA', update_quota: { quota_configs: [{ role: 'eng', limits }] } });
    const limitNow = async (): Promise<unknown> =>
      (await ask<{ roles: { quota: { limit: object } }[] }>('roles')).roles[0]!.quota.limit;

    const page = await open('roles');
    await page.getByRole('cell', { name: 'CPUs Memory GPUs' }).waitFor();
    await begin(page, 'Set quota');
    await page.getByRole('textbox', { name: 'Role' }).fill('eng');
    await page.getByLabel('Memory limit').fill('2048');
    await assertFitsPhone(page);
    await accept(page, 'Set quota');
    assert.deepEqual(await limitNow(), { cpus: 4, gpus: 0, mem: 2048 });

    await page.getByRole('link', { name: 'eng' }).click();
    await page.getByText('4 CPUs, 0 GPUs, 2 GB memory').waitFor();
    await begin(page, 'Set quota');
    await page.getByLabel('CPUs limit').fill('');
    await accept(page, 'Set quota');
    assert.deepEqual(await limitNow(), { gpus: 0, mem: 2048 });
  });

  test('shows that an unreachable agent is drained, and marks it as gone at once', async (t) => {
    const { port, ask, post, open } = await start(t, { core: { agentReregisterTimeoutMs: 1000 } });
    const agent = await TestAgent.join(t, port, 'cpus:4', {}, ['AGENT_DRAINING']);
    await post('api/v1', { type: 'DRAIN_AGENT', drain_agent: { agent_id: { value: agent.id } } });
    agent.leave();

    const page = await open('agents');
    await page.getByRole('cell', { name: /^unreachable, drain/ }).waitFor();
    await assertFitsPhone(page);
    await page.getByRole('link', { name: 'host1' }).click();
    await page.getByText(/^unreachable, drain/).waitFor();
    await assertFitsPhone(page);
    await begin(page, 'Mark as gone');
    await accept(page, 'Mark as gone');
    const { gone_agents: gone } = await ask<{ gone_agents: { id: string }[] }>(`slaves?search=${agent.id}`);
    assert.deepEqual(
      gone.map(({ id }) => id),
      [agent.id],
    );
  });
});
