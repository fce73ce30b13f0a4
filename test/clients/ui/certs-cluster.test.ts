/** Sandboxes in the web UI of a cluster with TLS and the settings of `mete certs issue`, also after agents restart. */
import assert from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Ground, openGround, type Running, waitFor } from '../../e2e/ground.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

interface Secrets {
  readonly credentials: readonly { readonly secret: string }[];
}

/** Chromium accepts certificates with these keys and no others. */
function keyOf(path: string): string {
  const { publicKey } = new X509Certificate(readFileSync(path));
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64');
}

async function started(ground: Ground, args: readonly string[]): Promise<Running & { readonly address: string }> {
  const running = ground.start(args);
  const address = /mete \w+ on https:\/\/(127\.0\.0\.1:\d+)/;
  const [, found] = await waitFor(
    args[0]!,
    () => address.exec(running.output.stdout),
    () => running.output,
  );
  return { ...running, address: found! };
}

const skip = NO_BROWSER;

test('[B95] a page shows a sandbox over TLS, and goes on after its agent has restarted', { skip }, async (t) => {
  const ground = await openGround();
  let agent: Running | undefined;
  t.after(async () => {
    agent?.child.kill('SIGUSR1'); // ends the task
    await agent?.ended;
    await ground.close();
  });
  chmodSync(ground.directory, 0o755);
  const files = (name: string): string => join(ground.directory, 'mete-certs', name);
  await ground.succeed(['certs', 'init']);
  await ground.succeed(['certs', 'issue', 'm1=127.0.0.1', 'm2=127.0.0.1', 'ops']);
  const common = ['--ip', '127.0.0.1', '--port', '0'];
  const { address: master } = await started(ground, [
    'master',
    '--config',
    files('m1/master.json'),
    ...common,
    '--work-dir',
    'master',
  ]);
  const startAgent = async (): Promise<Running> => {
    const place = ['--work-dir', 'agent', '--runtime-dir', 'run', '--resources', 'cpus:1;mem:500;disk:500'];
    const made = await started(ground, [
      'agent',
      '--config',
      files('m2/agent.json'),
      ...common,
      '--master',
      master,
      ...place,
    ]);
    await waitFor(
      'registration',
      () => /"text":"(re-)?registered"/.test(made.output.stderr),
      () => made.output,
    );
    return made;
  };
  agent = await startAgent();
  const identity = ['ca.crt', 'tls.crt', 'tls.key'].map((name) => files(`ops/${name}`));
  const tls = ['--tls-ca', '--tls-cert', '--tls-key'].flatMap((flag, i) => [flag, identity[i]!]);
  const flags = ['--master', master, ...tls];
  const command = 'echo hello from the task; sleep 600';
  await ground.succeed(['execute', '--detach', '--resources', 'cpus:0.1;mem:32', '--command', command, ...flags]);
  const [task] = await waitFor('the task', async () => {
    const output = await ground.succeed(['tasks', '--output', 'json', ...flags]);
    const { tasks } = JSON.parse(output) as { tasks: Record<string, string>[] };
    return tasks.some(({ state }) => state === 'TASK_RUNNING') && tasks;
  });

  const keys = ['m1', 'm2'].map((name) => keyOf(files(`${name}/tls.crt`))).join(',');
  const browser = await openBrowser(`--ignore-certificate-errors-spki-list=${keys}`);
  t.after(() => browser.close());
  const { id, framework_id: framework, slave_id: agentId } = task!;
  const sandbox = `#/agents/${agentId}/frameworks/${framework}/executors/${id}/browse`;
  const { page } = await visit(browser, `https://${master}/${sandbox}`);
  await page.getByLabel('Principal').fill('admin');
  const { credentials } = JSON.parse(readFileSync(files('credentials.json'), 'utf8')) as Secrets;
  await page.getByLabel('Secret').fill(credentials[0]!.secret);
  await page.getByRole('button', { name: 'Sign in' }).click();
  const stdout = page.getByRole('table', { name: 'Files' }).getByRole('link', { name: 'stdout' });
  await stdout.waitFor();

  agent.child.kill('SIGTERM');
  await agent.ended;
  agent = await startAgent();
  // The agent has a new key, so the token of the page is no longer valid.
  await stdout.click();
  await page.getByLabel('Text of the file').getByText('hello from the task').waitFor();
  assert.equal(await page.getByLabel('Secret').count(), 0);
});
