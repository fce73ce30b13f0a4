/** The web UI of a closed cluster, in a browser on another machine. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { assertFitsPhone, NO_BROWSER, openBrowser, visit } from '../../clients/ui/browser.js';
import { NO_NETWORK, openNetwork } from '../../faults/network.js';
import { openGround } from '../ground.js';
import { machineOn } from './machines.js';

test(
  'a browser signs in by a link, and reads output and files through the master',
  { skip: NO_BROWSER || NO_NETWORK },
  async (t) => {
    const ground = await openGround();
    const network = openNetwork();
    t.after(() => ground.close().finally(() => network.close()));
    const { address, through } = network.host('server');
    const server = machineOn(ground, 'server', through);
    const master = `${address}:5050`;
    await server.serve(`mete master --ip ${address}`);
    await server.serve(`mete agent --ip ${address} --master ${master}`);
    await server.succeed(`mete run -d --master ${master} --name cv -- sh -c`, 'echo written; echo CV > résumé.txt');
    await server.succeed(`mete wait cv --master ${master}`);

    const browser = await openBrowser('--ignore-certificate-errors');
    t.after(() => browser.close());
    const { page } = await visit(browser, `https://${master}/`);
    const hosts = new Set<string>();
    page.on('request', (request) => hosts.add(new URL(request.url()).host));
    await page.getByText('To sign in, run mete ui on a machine that has joined this cluster').waitFor();
    await assertFitsPhone(page);

    // The link is for a browser on the master's machine, which needs no TLS.
    await page.goto((await server.succeed(`mete ui --master ${master}`)).trim());
    await page.getByText('(operator)').first().waitFor();
    await page.getByRole('link', { name: 'logs', exact: true }).click();
    await page.getByLabel('Output of the instances').getByText('written').waitFor();
    await page.getByRole('link', { name: 'cv', exact: true }).click();
    await page.getByRole('link', { name: /^cv\.0\./ }).click();
    const link = page.getByRole('row').filter({ hasText: 'résumé.txt' }).getByRole('link', { name: 'download' });
    const [download] = await Promise.all([page.waitForEvent('download'), link.click()]);
    assert.deepEqual(
      [download.suggestedFilename(), readFileSync(await download.path(), 'utf8')],
      ['résumé.txt', 'CV\n'],
    );
    assert.deepEqual(
      [...hosts].filter((host) => host !== ''),
      [master],
    );

    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByText('To sign in, run mete ui').waitFor();
  },
);
