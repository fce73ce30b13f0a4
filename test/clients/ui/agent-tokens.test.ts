/** Sandboxes in the web UI when only the master knows the passwords. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { readAcls } from '../../../src/authorizer/acls.js';
import { createAuthorizer } from '../../../src/authorizer/authorizer.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { logs, startCluster } from '../../agent/shell/cluster.js';
import { NO_BROWSER, openBrowser, visit } from './browser.js';

const REALMS = new Set(['readonly', 'readwrite'] as const);

/** `dev` may not read sandboxes. */
const ACLS = createAuthorizer(
  readAcls({ access_sandboxes: [{ principals: { values: ['dev'] }, users: { type: 'NONE' } }] }),
);

test('a user logged in at the master reads sandboxes, as the ACLs permit', { skip: NO_BROWSER }, async (t) => {
  await ensureDist();
  const credentials = new Map([
    ['ops', 's3'],
    ['dev', 's4'],
  ]);
  const cluster = await startCluster({ webuiDir: join(ROOT, 'dist/ui'), access: { credentials, realms: REALMS } });
  t.after(() => cluster.close());
  const agent = await cluster.addAgent({ access: { realms: REALMS, authorizer: ACLS } });
  const scheduler = await cluster.addFramework();
  const value = 'echo hello from the task; sleep 600';
  const agentId = await scheduler.launch([{ taskId: 'greeter' as TaskId, command: { value } }]);
  await scheduler.running('greeter');
  assert.equal((await fetch(`http://${agent.address}/state`)).status, 401);

  const browser = await openBrowser();
  t.after(() => browser.close());
  const sandbox = `#/agents/${agentId}/frameworks/${scheduler.frameworkId}/executors/greeter/browse`;
  const { page } = await visit(browser, `http://${cluster.master.address}/${sandbox}`);
  const refused: string[] = [];
  page.on('response', (response) => {
    if (response.status() === 401 && response.url().includes(agent.address)) refused.push(response.url());
  });
  const signIn = async (principal: string, secret: string): Promise<void> => {
    await page.getByLabel('Principal').fill(principal);
    await page.getByLabel('Secret').fill(secret);
    await page.getByRole('button', { name: 'Sign in' }).click();
  };
  await signIn('ops', 's3');
  const stdout = page.getByRole('table', { name: 'Files' }).getByRole('row').filter({ hasText: 'stdout' });
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    stdout.getByRole('link', { name: 'download' }).click(),
  ]);
  assert.equal(download.suggestedFilename(), 'stdout');
  assert.match(readFileSync(await download.path(), 'utf8'), /hello from the task/);
  await stdout.getByRole('link', { name: 'stdout' }).click();
  await page.getByLabel('Text of the file').getByText('hello from the task').waitFor();
  assert.deepEqual(refused, []);

  await page.getByRole('button', { name: 'Sign out' }).click();
  await signIn('dev', 's4');
  await page.getByText('You are not authorized to read this path').waitFor();
  assert.doesNotMatch(logs.join('\n'), /agentKey/);
});
