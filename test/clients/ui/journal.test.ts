/** A journal in the web UI, in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { startJournalServer } from '../../../src/clients/cli/replay/serve-journal.js';
import { chooseEngine } from '../../../src/allocator/native/create-engine.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

const path = fileURLToPath(new URL('../../journals/two-jobs.journal', import.meta.url));

test('a journal is moved through time with buttons, slider and keys', { skip: NO_BROWSER }, async (t) => {
  await ensureDist();
  const engine = chooseEngine('typescript').factory;
  const server = await startJournalServer({ path, engine, host: '127.0.0.1', port: 0 });
  t.after(() => server.close());
  const browser = await openBrowser();
  t.after(() => browser.close());
  const { page, complaints } = await visit(browser, `http://${server.address}/`);
  const slider = page.getByRole('slider', { name: 'Event' });
  await page.getByText('Event 1 of 118').waitFor();
  await slider.fill('105');
  await page.getByLabel('What happened').getByText('RUN_TASK sleeper').waitFor();
  await page.getByRole('link', { name: 'sleeper', exact: true }).click();
  await page.getByText('staging').first().waitFor();
  assert.equal(await page.getByRole('button', { name: 'Kill…' }).count(), 0);
  await slider.press('ArrowRight');
  await page.getByText('Event 106 of 118').waitFor();
  await page.getByRole('button', { name: 'Previous event' }).click();
  await page.getByText('Event 105 of 118').waitFor();
  // A button replaces a move of the slider that is not sent yet, even if the next frame is late.
  await page.evaluate(async () => {
    const range = document.querySelector<HTMLInputElement>('.journal input')!;
    range.value = '110';
    range.dispatchEvent(new Event('input', { bubbles: true }));
    await new Promise((resolve) => setTimeout(resolve, 100));
    document.querySelector<HTMLButtonElement>('[aria-label="Previous event"]')!.click();
    await Promise.resolve();
    for (const endMs = performance.now() + 200; performance.now() < endMs;);
  });
  await page.getByText('Event 109 of 118').waitFor();
  // It also replaces one that is in progress.
  await page.route('**/journal', async (route) => {
    if (route.request().method() === 'POST') await new Promise((resolve) => setTimeout(resolve, 300));
    await route.continue();
  });
  await slider.fill('112');
  await page.getByText('replaying…').waitFor();
  await page.getByRole('button', { name: 'Previous event' }).evaluate((button) => (button as HTMLElement).click());
  await page.getByText('Event 111 of 118').waitFor();
  await page.unroute('**/journal');
  await slider.fill('105');
  await page.getByLabel('What happened').getByText('RUN_TASK sleeper').waitFor();
  await page.getByRole('button', { name: 'Next offers' }).click();
  await page.getByLabel('What happened').getByText('OFFERS').waitFor();
  assert.deepEqual(complaints, []);
});
