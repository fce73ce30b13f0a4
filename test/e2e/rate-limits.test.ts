/** Rate limits of a real master: a job on native connections, and an operator over HTTP. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ended, type Ground, openGround } from './ground.js';

/** `strict` and `ops` may send one message; `jobs` waits for its turn. */
const LIMITS = {
  limits: [
    { principal: 'jobs', qps: 5 },
    { principal: 'strict', qps: 0.001, capacity: 0 },
    { principal: 'ops', qps: 0.001 },
  ],
};

let ground: Ground;
let cluster: Cluster;

before(async () => {
  ground = await openGround();
  const credentials = LIMITS.limits.map(({ principal }) => ({ principal, secret: `of ${principal}` }));
  const files = { credentials: { credentials }, limits: LIMITS };
  for (const [name, value] of Object.entries(files)) {
    writeFileSync(join(ground.directory, name), JSON.stringify(value), { mode: 0o600 });
  }
  const masterFlags = ['--credentials', 'credentials', '--rate-limits', `file://${join(ground.directory, 'limits')}`];
  masterFlags.push('--operators', credentials.map(({ principal }) => principal).join());
  cluster = await startCluster(ground, PORTABLE, { agents: 1, masterFlags });
});

after(() => ground.close());

function job(principal: string): Promise<Ended> {
  const secret = join(ground.directory, `${principal}.secret`);
  writeFileSync(secret, `of ${principal}`, { mode: 0o600 });
  const flags = ['--master', cluster.master, '--principal', principal, '--secret-file', secret];
  return ground.run(['run', 'pi', '--points', '20000', ...flags]);
}

const metrics = (): Promise<Record<string, number>> => cluster.ask('/metrics/snapshot');

test('[B56] messages of a job beyond its rate wait, and it completes', async () => {
  const { code, stdout, stderr } = await job('jobs');
  assert.equal(code, 0, stderr);
  assert.match(stdout, /3\.1/);
  const { 'rate_limits/messages/delayed': delayed, 'rate_limits/messages/dropped': dropped } = await metrics();
  assert.ok(delayed! > 0);
  assert.equal(dropped, 0);
});

test('[B56] a job that exceeds the capacity ends with the reason', async () => {
  const { code, stderr } = await job('strict');
  assert.notEqual(code, 0);
  assert.match(stderr, /dropped: capacity\(0\) exceeded/);
  assert.ok((await metrics())['rate_limits/messages/dropped']! > 0);
});

test('[B56] HTTP requests beyond the rate of a principal get 429', async () => {
  const authorization = `Basic ${Buffer.from('ops:of ops').toString('base64')}`;
  const read = (): Promise<Response> => fetch(`http://${cluster.master}/state`, { headers: { authorization } });
  assert.equal((await read()).status, 200);
  const second = await read();
  assert.equal(second.status, 429);
  assert.match(await second.text(), /the rate limit of the principal is reached/);
  assert.ok(Number(second.headers.get('retry-after')) > 1);
  assert.equal((await metrics())['rate_limits/requests/refused'], 1);
});
