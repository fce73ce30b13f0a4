/** The output and the files of tasks in a real browser: the pages tell loading, empty, cut and missing apart. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test, type TestContext } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import type { JobView } from '../../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from '../../e2e/cluster.js';
import { type Ground, openGround, waitFor } from '../../e2e/ground.js';
import { assertFitsPhone, NO_BROWSER, openBrowser, visit } from './browser.js';

describe('output in the web UI', { skip: NO_BROWSER }, () => {
  let ground: Ground;
  let cluster: Cluster;
  let browser: Browser;
  before(async () => {
    ground = await openGround();
    const masterFlags = [
      '--work-dir',
      join(ground.directory, 'master'),
      '--max-completed-tasks-per-framework',
      '3',
      '--history-dir',
      join(ground.directory, 'history'),
    ];
    const agentFlags = ['--no-switch-user'];
    cluster = await startCluster(ground, PORTABLE, {
      agents: 1,
      resources: 'cpus:4;mem:1024',
      masterFlags,
      agentFlags,
    });
    browser = await openBrowser();
  });
  after(async () => {
    await browser?.close();
    await ground?.close();
  });

  const open = async (t: TestContext, hash: string): Promise<Page> => {
    const { page } = await visit(browser, `http://${cluster.master}/#/${hash}`);
    t.after(() => page.close());
    return page;
  };
  const output = (page: Page): Locator => page.getByLabel(/^Output of the/);
  const submit = async (name: string, command: string, more: object = {}): Promise<void> =>
    assert.equal((await cluster.request('ops', '/jobs', { name, command, ...more })).status, 200);
  const ended = (name: string): Promise<JobView> =>
    waitFor(`the end of ${name}`, async () => {
      const job = await cluster.ask<JobView>(`/jobs/${name}`);
      return job.ended !== null && job;
    });
  const run = async (name: string, command: string, more: object = {}): Promise<JobView> => {
    await submit(name, command, more);
    return ended(name);
  };

  test('an index of an array of short commands has its error, also after it has left the lists', async (t) => {
    const command = 'echo out $METE_INDEX; test $METE_INDEX != 150 || { echo no input >&2; exit 3; }';
    const { instances } = await run('sweep', command, { count: 200 });
    assert.ok(
      instances.some(({ task_id: id }) => id!.includes('@')),
      'indices have shared tasks',
    );

    const page = await open(t, 'jobs/sweep/logs');
    // The instances load in any order.
    for (let index = 0; index < 30; index++) await output(page).getByText(`${index} out ${index}`).first().waitFor();
    await page.getByText('Instances 0 to 29 of 200').waitFor();
    assert.equal(await output(page).locator('.line').count(), 30);
    await assertFitsPhone(page);
    await page.getByRole('button', { name: 'Next page' }).click();
    await output(page).getByText('59 out 59').waitFor();
    await page.getByRole('link', { name: '1 failed' }).click();
    await page.getByRole('heading', { name: 'Instances 1', exact: true }).waitFor();
    await page.getByRole('link', { name: 'logs', exact: true }).click();
    await output(page).getByText('no input').waitFor();
    assert.deepEqual(await output(page).locator('.line').allTextContents(), ['150 out 150\n', '150 no input\n']);
  });

  test('an old task has its page and output; the history leads to them, also after its job is deleted', async (t) => {
    await run('old', 'echo long ago; echo it broke >&2; exit 1');
    await run('newer', 'true', { count: 5, requeue: false });
    assert.equal((await cluster.ask<{ total: number }>('/tasks/completed?task_name=old.0')).total, 0);

    const page = await open(t, 'jobs/old/logs');
    await output(page).getByText('long ago').waitFor();
    await page.getByRole('link', { name: 'old', exact: true }).click();
    const task = page.getByRole('link', { name: /^old\.0\./ });
    const address = (await task.getAttribute('href'))!;
    await task.click();
    await page.getByLabel('Error output').getByText('it broke').waitFor();
    await assertFitsPhone(page);

    // A master without a history still has the instance.
    const without = await open(t, 'jobs');
    await without.route('**/history/tasks*', (route) => route.fulfill({ status: 404 }));
    await without.goto(`http://${cluster.master}/${address}`);
    await without.getByLabel('Error output').getByText('it broke').waitFor();

    await page.goto(`http://${cluster.master}/#/history?job=old`);
    await page.getByRole('table', { name: 'By job' }).getByRole('link', { name: 'job', exact: true }).waitFor();
    await page.getByRole('table', { name: 'Tasks' }).waitFor();
    await assertFitsPhone(page);
    await cluster.request('ops', '/jobs/old/delete', {});
    for (const table of ['By job', 'Tasks']) {
      await page.getByRole('table', { name: table }).getByRole('link', { name: 'logs' }).click();
      await output(page).getByText('long ago').waitFor();
      await page.goBack();
    }
  });

  test('finds the first of 5,000 lines; marks what is left out of a long output, and leads to it', async (t) => {
    await run('lines', 'seq -f "line %g of some length." 5000');
    const page = await open(t, 'jobs/lines/logs');
    await page.getByText('2,000 above').waitFor();
    await page.getByRole('button', { name: 'Show earlier lines' }).click();
    await output(page).getByText('line 1 of').waitFor();
    await page.reload();
    await page.getByLabel('Search lines').fill('line 1 of');
    await output(page).getByText('line 1 of').waitFor();
    await page.getByLabel('Search lines').fill('absent');
    await output(page).getByText('No line matches.').waitFor();

    await run('flood', 'seq -f "line %g of some length." 45000');
    await page.goto(`http://${cluster.master}/#/jobs/flood/logs?search=line+1+of`);
    await page.getByText('Earlier output is left out, and not searched.').waitFor();
    await assertFitsPhone(page);
    await page.getByRole('link', { name: 'stdout of flood.0' }).click();
    await page.getByRole('button', { name: 'Load earlier text' }).waitFor();
  });

  test('shows a line before its end, and a progress bar as it is now', async (t) => {
    const go = join(ground.directory, 'go');
    await submit('bar', `printf '10 %%\\r20 %%'; until test -e ${go}; do sleep 0.1; done; printf '\\r100 %%\\ndone'`);
    const page = await open(t, 'jobs/bar/logs');
    const lines = output(page).locator('.line');
    await lines.getByText('20 %').waitFor();
    assert.deepEqual(await lines.allTextContents(), ['0 20 %\n']);
    writeFileSync(go, '');
    await lines.getByText('done').waitFor();
    assert.deepEqual(await lines.allTextContents(), ['0 100 %\n', '0 done\n']);
  });

  test('says "No output." only of a task that has printed nothing', async (t) => {
    await submit('held', 'true', { hold: true });
    const page = await open(t, 'jobs/held/logs');
    await output(page).getByText('None of these instances has started yet.').waitFor();
    await cluster.request('ops', '/jobs/held/release', {});
    await output(page).getByText('No output.').waitFor();

    await page.route('**/files/**', (route) => route.abort());
    await page.reload();
    await page.getByText('The output could not be read: held.0.').waitFor();
    await output(page).getByText('Not available.').waitFor();
    await assertFitsPhone(page);
    await page.unroute('**/files/**');
    await output(page).getByText('No output.').waitFor();

    const { workDir } = cluster.agents[0]!;
    const paths = readdirSync(workDir, { recursive: true, encoding: 'utf8' });
    for (const path of paths) if (/held\.0\..*\/std(out|err)$/.test(path)) rmSync(join(workDir, path), { force: true });
    await page.reload();
    await page.getByText('The output was removed from the agent').waitFor();
    await output(page).getByText('Not available.').waitFor();
  });

  test('output that arrives between two polls is loading, not absent', async (t) => {
    await run('late', 'echo hello');
    const page = await open(t, 'jobs/late');
    await page.route('**/files/**', async (route) => {
      await new Promise((resolve) => setTimeout(resolve, 1200));
      await route.continue();
    });
    await page.evaluate(`new MutationObserver(() => {
      window.wasEmpty ||= document.body.textContent.includes('No output.');
    }).observe(document.body, { subtree: true, childList: true, characterData: true });
    location.hash = '#/jobs/late/logs';`);

    await output(page).getByText('hello').waitFor();
    assert.equal(await page.evaluate('window.wasEmpty'), false);
  });

  test('a file of a slow agent is loading, not empty; downloads keep names; a folder may be called runs', async (t) => {
    const { instances } = await run('files', 'mkdir -p runs/7; echo CV > runs/7/résumé.txt; touch empty');
    const page = await open(t, 'jobs/files');
    await page.getByRole('link', { name: instances[0]!.task_id! }).click();
    await page.getByRole('link', { name: 'runs/' }).click();
    await page.getByRole('link', { name: '7/' }).click();
    await page.getByRole('heading', { name: '7', exact: true }).waitFor();
    assert.match(await page.locator('.trail').innerText(), /sandbox \/ runs \/\s*$/);
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: 'download' }).click(),
    ]);
    assert.equal(download.suggestedFilename(), 'résumé.txt');

    let respond = (): void => undefined;
    const isSlow = new Promise<void>((resolve) => (respond = resolve));
    await page.route('**/files/read*', (route) => isSlow.then(() => route.fallback()));
    const text = page.getByLabel('Text of the file');
    await page.getByRole('link', { name: 'résumé.txt' }).click();
    await text.getByText('Loading…').waitFor();
    await assertFitsPhone(page);
    respond();
    await text.getByText('CV').waitFor();
    await page.getByRole('link', { name: 'sandbox' }).click();
    await page.getByRole('link', { name: 'empty' }).click();
    await text.getByText('Empty file.').waitFor();
  });

  test('the logs of a service go on after its agent has restarted it without a master', async (t) => {
    const crash = join(ground.directory, 'crash');
    const command = `echo run $METE_RESTARTS; until rm ${crash} 2>/dev/null; do sleep 0.1; done`;
    await submit('db', `test $METE_RESTARTS = 0 || touch ${crash}.again; ${command}`, { restart: 'always' });
    const page = await open(t, 'jobs/db/logs');
    await output(page).getByText('run 0').waitFor();

    await cluster.restartMaster(undefined, async () => {
      writeFileSync(crash, '');
      await waitFor('a restart', () => existsSync(`${crash}.again`));
    });
    await output(page).getByText('run 1').waitFor();
    assert.equal(await output(page).getByText('run 0').count(), 1);
  });
});
