/** The history in a real browser: sums, time lines, filters, and the download. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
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
import { master } from '../../master/shell/v1/fixtures.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

const ODD = '=<img src=x onerror=alert(1)>';

test('shows who used what, and the tasks of a job with their time lines', { skip: NO_BROWSER }, async (t) => {
  await ensureDist();
  const directory = temporaryDirectory();
  const startMs = Date.now() - 5 * HOUR;
  const ran = (from: number, to: number) => ({ startMs: startMs + from * HOUR, endMs: startMs + to * HOUR });
  await write(
    (await openStore(directory, { nowMs: () => startMs })).store,
    record('backup.0', { owner: owner('backup'), ...ran(0, 1) }),
    record('backup.1', { owner: owner('backup'), ...ran(2, 4), state: 'TASK_KILLED', message: 'Preempted for ads' }),
    record('other', { owner: owner(ODD), ...ran(0, 1) }),
  );
  const history = { ...BOUNDS, directory, prices: new Map([['cpus', 2]]) };
  const { port } = await master(t, { webuiDir: join(ROOT, 'dist/ui'), history });
  const browser = await openBrowser();
  t.after(() => browser.close());
  const { page, complaints } = await visit(browser, `http://127.0.0.1:${port}/#/history`);
  const jobs = page.getByRole('table', { name: 'By job' });
  await jobs.getByRole('link', { name: ODD }).waitFor();
  assert.deepEqual(await jobs.getByRole('row').nth(1).getByRole('cell').allTextContents(), [
    'backup',
    '2',
    '0',
    '3.00',
    '3.00',
    '6.00',
    'peak 1',
  ]);
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Download CSV').click()]);
  assert.deepEqual(
    readFileSync(await download.path(), 'utf8')
      .split('\r\n')
      .slice(1),
    ['backup,2,0,0,3,3,0,6', `'${ODD},1,0,0,1,1,0,2`, ''],
  );

  await jobs.getByRole('link', { name: 'backup' }).click();
  await page.getByRole('table', { name: 'By agent' }).getByRole('link', { name: 'node1:5051' }).waitFor();
  await page.getByText('Preempted for ads').waitFor();
  const bars = await page.locator('.run i').all();
  assert.deepEqual(await Promise.all(bars.map((bar) => bar.getAttribute('style'))), [
    'margin-left: 50%; width: 50%;',
    'margin-left: 0%; width: 25%;',
  ]);
  await page.setViewportSize({ width: 400, height: 800 });
  assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 400);
  assert.deepEqual(complaints, []);
});
