/** The page of a task in a container with a network of its own, in a network namespace of this test. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { isInside, missing, run, runInside } from '../../containers/cni/own-namespace.js';
import { SKIP } from '../../containers/oci/busybox.js';
import { PORTABLE, startCluster } from '../../e2e/cluster.js';
import { openGround, waitFor } from '../../e2e/ground.js';
import { buildBusybox, lacks } from '../../containers/images/fixtures.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

const skip = NO_BROWSER || SKIP || missing || lacks('umoci');

if (!isInside) {
  test('[C85] the page of a task has the addresses and published ports of its container', { skip }, () => {
    runInside(import.meta.filename);
  });
} else {
  const ground = await openGround();
  after(() => ground.close());

  test('all of it', async () => {
    const image = `oci:${buildBusybox(ground.directory, '1')}`;
    const agentFlags = ['--docker-registry', ground.directory];
    const cluster = await startCluster(ground, PORTABLE, { agents: 1, agentFlags });
    const { master } = cluster;
    const where = ['--master', master, '--transport', 'ws', '--name', 'web', '--image', image];
    const network = ['--networks', 'bridge', '--publish', '31005:8080'];
    const command = ['--command', 'exec busybox httpd -f -p 8080 -h /bin'];
    const server = ground.start(['execute', ...where, ...network, ...command]);
    const isRunning = async (): Promise<boolean> => {
      const { frameworks } = await cluster.state();
      return frameworks.some(({ tasks }) => tasks.some(({ state }) => state === 'TASK_RUNNING'));
    };
    await waitFor('the task to run', isRunning, async () => [server.output, await cluster.state()]);
    const browser = await openBrowser();
    try {
      const { page, complaints } = await visit(browser, `http://${master}/`);
      await page.getByRole('table', { name: 'Active tasks' }).getByRole('link', { name: 'web' }).first().click();
      await page.getByText('Published ports').waitFor();
      const text = await page.locator('main').innerText();
      const [, address] = /Address\n(172\.30\.\d+\.\d+) \(bridge\)\n/.exec(text) ?? [];
      const [, published] = /Published ports\n(\S+:31005) → 8080\n/.exec(text) ?? [];
      assert.ok(address !== undefined && published !== undefined, text);
      const load = `busybox wget -q -O - http://${address}:8080/sh | busybox wc -c`;
      await waitFor('the web server', () => run(load) !== '0\n');
      assert.deepEqual(complaints, []);
    } finally {
      await browser.close();
      server.child.kill('SIGTERM');
    }
    await cluster.isIdle();
  });
}
