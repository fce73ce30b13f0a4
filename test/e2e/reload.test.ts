/** Changes that reach a running cluster: passwords, ACLs, revocations, and the resources of an agent. */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { X509Certificate } from 'node:crypto';
import { startAgent, startMaster } from '../../src/index.js';
import { revocationList } from '../../src/platform/tls/certificates.js';
import { type HttpResponse, sendRequest } from '../../src/platform/tls/fetch.js';
import { Tls } from '../../src/platform/tls/tls.js';
import type { JobView } from '../../src/protocol/job-responses.js';
import { freePorts } from '../platform/ha/server-process.js';
import { testAuthority } from '../platform/tls/certs.js';
import { until } from '../wait.js';
import { type Ground, openGround } from './ground.js';
import { addressOf } from './masters.js';

const LOCAL = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'info'];

async function groundOf(t: TestContext): Promise<Ground> {
  const ground = await openGround();
  t.after(() => ground.close());
  return ground;
}

/** Resolves when the server has closed the stream. */
function endOf(stream: HttpResponse): Promise<unknown> {
  assert.equal(stream.status, 200);
  return stream.text().catch(() => undefined);
}

test('passwords and ACLs are reloaded, also on SIGHUP; an invalid file blocks only itself', async (t) => {
  const ground = await groundOf(t);
  const [credentials, acls] = [join(ground.directory, 'credentials'), join(ground.directory, 'acls.json')];
  const denyFlags = (principal: string): string =>
    JSON.stringify({ view_flags: [{ principals: { values: [principal] }, flags: { type: 'NONE' } }] });
  writeFileSync(credentials, 'ann one\nbob two\n', { mode: 0o600 });
  writeFileSync(acls, denyFlags('nobody'));
  const access = ['--authenticate-http-readonly'];
  const master = ground.start(['master', ...LOCAL, ...access, '--credentials', credentials, '--acls', acls]);
  const address = await addressOf(master);
  const place = ['--master', address, '--work-dir', join(ground.directory, 'agent')];
  const agent = ground.start(['agent', ...LOCAL, ...access, ...place, '--http-credentials', credentials]);
  const agentAddress = await addressOf(agent);
  const get = (who: string, path: string, at = address): Promise<HttpResponse> =>
    sendRequest(null, `http://${at}${path}`, { headers: { authorization: `Basic ${btoa(who)}` } });
  const statuses = (who: string): Promise<string> =>
    Promise.all([address, agentAddress].map(async (at) => (await get(who, '/flags', at)).status)).then(String);
  await until(() => agent.output.stderr.includes('using the ACLs of the cluster'));
  assert.equal(await statuses('bob:two'), '200,200');

  for (const daemon of [master, agent]) {
    process.kill(daemon.pid, 'SIGHUP');
    await until(() => daemon.output.stderr.includes('reloaded the credentials and ACLs'));
  }

  const streamOfAnn = endOf(await get('ann:one', '/services?watch'));
  writeFileSync(acls, '{"view_flgas": []}');
  writeFileSync(credentials, 'ann new\nbob two\n');
  process.kill(master.pid, 'SIGHUP');
  await until(() => master.output.stderr.includes('settings not reloaded'));
  await streamOfAnn;
  const failedParts = async (): Promise<string> =>
    String(
      (await (await get('ann:new', '/metrics')).text()).match(/(?<=^mete_reload_failed\{part=")\w+(?="\} 1$)/gm) ?? '',
    );
  await until(async () => (await failedParts()) === 'acls');
  assert.equal(await statuses('bob:two'), '200,200');

  writeFileSync(credentials, 'no-password\n');
  writeFileSync(acls, denyFlags('bob'));
  await until(async () => (await failedParts()) === 'credentials');
  assert.equal((await get('bob:two', '/flags')).status, 403);

  writeFileSync(credentials, 'ann new\nbob two\n');
  await until(async () => (await failedParts()) === '');
  await until(async () => (await statuses('bob:two')) === '403,403');
  await until(async () => (await statuses('ann:new')) === '200,200');
  assert.equal(await statuses('ann:one'), '401,401');
  assert.doesNotMatch(await (await get('ann:new', '/flags')).text(), /nobody/);
});

test('an agent with authentication denies requests until it knows the ACLs of the cluster', async (t) => {
  const ground = await groundOf(t);
  const credentials = join(ground.directory, 'credentials');
  writeFileSync(credentials, 'ann one\n', { mode: 0o600 });
  const [port] = await freePorts(1);
  const place = ['--master', `127.0.0.1:${port}`, '--work-dir', join(ground.directory, 'agent')];
  const access = ['--authenticate-http-readonly', '--http-credentials', credentials];
  const address = await addressOf(ground.start(['agent', ...LOCAL, ...place, ...access]));
  const headers = { authorization: `Basic ${btoa('ann:one')}` };
  const statusOf = async (path: string) => (await sendRequest(null, `http://${address}${path}`, { headers })).status;
  assert.deepEqual(await Promise.all(['/metrics', '/flags', '/health'].map(statusOf)), [403, 403, 200]);

  ground.start(['master', '--ip', '127.0.0.1', '--port', String(port), '--operators', 'ann']);
  await until(async () => (await statusOf('/metrics')) === 200);
});

test('a reload refuses a certificate for another purpose, and takes the next valid one', async (t) => {
  const authority = testAuthority(t);
  const client = authority.tls('ann');
  const { cert: tlsCert, key: tlsKey, ca: tlsCa } = authority.issue('m1', { purposes: ['master'] });
  const server = new Tls({ cert: tlsCert, key: tlsKey, ca: tlsCa }, undefined, 'master');
  const master = await startMaster({ port: 0, tlsCert, tlsKey, tlsCa, history: false, operators: ['ann'] });
  t.after(() => master.close());
  const hasFailed = async (): Promise<boolean> =>
    (await (await sendRequest(client, `${master.url}/metrics`)).text()).includes(
      'mete_reload_failed{part="certificates"} 1',
    );

  authority.issue('m1', { purposes: ['agent'] });
  assert.throws(() => server.reload(), /lacks the purpose master;/);
  authority.issue('m1', { purposes: ['user'] });
  assert.throws(() => server.reload(), /lacks the purpose master and server authentication/);
  await until(hasFailed);

  authority.issue('m1', { purposes: ['master'] });
  await until(async () => !(await hasFailed()));
});

test('a revocation closes open connections, reaches agents, and outlives its file', async (t) => {
  const authority = testAuthority(t);
  const [ann, bob] = ['ann', 'bob'].map((name) => new Tls(authority.issue(name))) as [Tls, Tls];
  const { cert: tlsCert, key: tlsKey } = authority.issue('m1');
  const tlsCa = join(authority.directory, 'of-master.crt');
  writeFileSync(tlsCa, readFileSync(authority.ca));
  const options = {
    port: 0,
    tlsCert,
    tlsKey,
    tlsCa,
    workDir: join(authority.directory, 'master'),
    history: false,
    operators: ['m1', 'ann', 'bob'],
  };
  let master = await startMaster(options);
  t.after(() => master.close());
  const agent = await startAgent({ master: master.address, tlsCert, tlsKey, tlsCa: authority.ca });
  t.after(() => agent.close());
  const statusAt = async ({ url }: { url: string }, tls: Tls): Promise<number> =>
    (await sendRequest(tls, `${url}/flags`)).status;
  const streamOfAnn = endOf(await sendRequest(ann, `${master.url}/services?watch`));

  const { serialNumber } = new X509Certificate(ann.material.identity!.cert);
  writeFileSync(tlsCa, authority.authority.cert + revocationList(authority.authority, [{ serialNumber, atMs: 0 }]));
  await streamOfAnn;
  await until(async () => (await statusAt(agent, ann).catch(() => 0)) === 403);
  assert.equal(await statusAt(agent, bob), 200);

  await master.close();
  writeFileSync(tlsCa, authority.authority.cert);
  master = await startMaster(options);
  assert.deepEqual([await statusAt(master, ann), await statusAt(master, bob)], [403, 200]);
});

test('[C15] with the policy any, an agent returns with less, and keeps the oldest task that fits', async (t) => {
  const ground = await groundOf(t);
  const address = await addressOf(ground.start(['master', ...LOCAL]));
  const place = ['--master', address, '--work-dir', join(ground.directory, 'agent'), '--reconfiguration-policy', 'any'];
  const startWith = (cpus: number, pool: string) =>
    ground.start(['agent', ...LOCAL, ...place, '--resources', `cpus:${cpus};mem:512`, '--attributes', `pool:${pool}`]);
  const read = async (path: string) => (await fetch(`http://${address}${path}`)).text();
  const job = async (name: string) => JSON.parse(await read(`/jobs/${name}`)) as JobView;
  const marks = mkdtempSync(join(tmpdir(), 'mete-marks-'));
  t.after(() => rmSync(marks, { recursive: true }));
  // Tasks may run as another user.
  chmodSync(marks, 0o777);
  const former = startWith(3, 'old');
  for (const name of ['first', 'second']) {
    const body = JSON.stringify({
      name,
      command: `trap 'echo > "$MARK"; exit' TERM; echo > "$MARK.ready"; sleep 600 & wait`,
      env: { MARK: join(marks, name) },
      constraints: { pool: 'old' },
      restart: 'always',
      resources: { cpus: 1, mem: 32 },
    });
    await fetch(`http://${address}/jobs`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
    await until(async () => (await job(name)).running === 1 && existsSync(join(marks, `${name}.ready`)));
  }
  const { task_id: kept } = (await job('first')).instances[0]!;

  process.kill(former.pid, 'SIGTERM');
  await until(() => former.child.exitCode !== null);
  const next = startWith(1.5, 'new');
  await until(async () => (await job('second')).running === 0);
  assert.match(await read('/slaves'), /"pool":"new"/);
  const first = await job('first');
  assert.deepEqual([first.running, first.instances[0]!.task_id], [1, kept]);
  assert.deepEqual(
    ['first', 'second'].map((name) => existsSync(join(marks, name))),
    [false, true],
  );
  assert.match(await read('/jobs/second'), /fewer resources, and the task no longer fits: it lacks cpus:0\.5"/);
  await until(async () => (await job('first')).message.includes('no longer matches its constraints'));
  process.kill(next.pid, 'SIGUSR1');
});
