/** A cluster of real processes with authentication of agents, executors, frameworks and operators. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Cluster, FAST, PORTABLE, startCluster } from './cluster.js';
import { endOf, type Ground, openGround, waitFor } from './ground.js';

const KIND = FAST.missing === false ? FAST : PORTABLE;

const SECRETS = { agent: 'agents only', jobs: 'for jobs', ops: 'for people' };
const ACLS = {
  register_agents: [
    { principals: { values: ['agent'] }, agents: { type: 'ANY' } },
    { principals: { type: 'ANY' }, agents: { type: 'NONE' } },
  ],
  view_frameworks: [
    { principals: { values: ['ops'] }, users: { type: 'ANY' } },
    { principals: { type: 'ANY' }, users: { type: 'NONE' } },
  ],
};

const JSON_BODY = { 'content-type': 'application/json' };

let ground: Ground;
let cluster: Cluster;

/** Writes a file that only its owner can read. */
function write(name: string, content: unknown): string {
  const path = join(ground.directory, name);
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o600 });
  return path;
}

before(async () => {
  ground = await openGround();
  const credentials = Object.entries(SECRETS).map(([principal, secret]) => ({ principal, secret }));
  cluster = await startCluster(ground, KIND, {
    agents: 0,
    masterFlags: [
      ...['--credentials', write('credentials.json', { credentials }), '--acls', write('acls.json', ACLS)],
      ...['--authenticate-frameworks', '--authenticate-agents', '--authenticate-http-readwrite'],
      ...['--audit-log', join(ground.directory, 'master-audit.log')],
    ],
    agentFlags: [
      ...['--authenticate-http-executors', '--jwt-secret-key', write('key', 'a key\n')],
      ...['--http-credentials', write('http', { credentials: [{ principal: 'ops', secret: SECRETS.ops }] })],
      ...['--authentication-backoff-factor', '20ms', '--audit-log', join(ground.directory, 'agent-audit.log')],
    ],
  });
});

after(() => ground.close());

async function agents(): Promise<number> {
  return (await cluster.state()).activated_slaves;
}

test('[B87] [C12] [C13] an agent with a wrong secret is rejected with a reason', async () => {
  const wrong = await cluster.addAgent(['--credential', write('wrong', { principal: 'agent', secret: 'no' })]);
  const attempts = (): number => wrong.running.output.stderr.split('wrong principal or secret').length - 1;
  await waitFor(
    'three refusals',
    () => attempts() >= 3,
    () => wrong.running.output,
  );
  assert.ok(!wrong.running.output.stderr.includes(SECRETS.agent));
  const jobs = await cluster.addAgent(['--credential', write('jobs', { principal: 'jobs', secret: SECRETS.jobs })]);
  const forbidden = (): boolean => jobs.running.output.stderr.includes('Not authorized to register agent');
  await waitFor('a refusal by the ACLs', forbidden, () => jobs.running.output);
  assert.equal(await agents(), 0);
  wrong.running.child.kill();
  jobs.running.child.kill();
  const right = await cluster.addAgent(['--credential', write('agent', { principal: 'agent', secret: SECRETS.agent })]);
  await waitFor(
    'the agent to register',
    async () => (await agents()) === 1,
    () => right.running.output,
  );
});

test('[B87] [B89] an authenticated framework runs a job on authenticated executors', async () => {
  const job = ['run', 'pi', '--master', cluster.master, '--connect-timeout', '2secs', '--points', '20000'];
  const unauthenticated = await endOf(ground.start(job), 'a job without a name');
  assert.notEqual(unauthenticated.code, 0);
  assert.match(unauthenticated.stderr, /is not authenticated/);
  const secret = write('jobs-secret', `${SECRETS.jobs}\n`);
  const jobs = await endOf(ground.start([...job, '--principal', 'jobs', '--secret-file', secret]), 'a job with a name');
  assert.equal(jobs.code, 0, jobs.stderr);
  assert.match(jobs.stdout, /3\.1/);
});

test('[B88] [B93] operators authenticate; tables show only authorized objects', async () => {
  const url = `http://${cluster.master}/api/v1`;
  const body = '{"type":"GET_HEALTH"}';
  const headers = { 'content-type': 'application/json' };
  const unauthenticated = await fetch(url, { method: 'POST', body, headers });
  assert.equal(unauthenticated.status, 401);
  assert.equal(unauthenticated.headers.get('www-authenticate'), 'Basic realm="mesos-master-readwrite"');
  const authorization = `Basic ${Buffer.from(`ops:${SECRETS.ops}`).toString('base64')}`;
  assert.equal((await fetch(url, { method: 'POST', body, headers: { ...headers, authorization } })).status, 200);
  const table = ['state', '--master', cluster.master, '--json'];
  const shown = async (...flags: string[]): Promise<unknown> => {
    const { stdout } = await endOf(ground.start([...table, ...flags]), 'mete state');
    return (JSON.parse(stdout) as { completed_frameworks: unknown[] }).completed_frameworks.length;
  };
  assert.equal(await shown(), 0);
  assert.equal(await shown('--credential', write('ops', { principal: 'ops', secret: SECRETS.ops })), 1);
});

/** The entries of an audit log in short. */
function entriesOf(process: 'master' | 'agent'): string[] {
  const lines = readFileSync(join(ground.directory, `${process}-audit.log`), 'utf8')
    .trim()
    .split('\n');
  return lines.map((line) => {
    const { action, principal, result, user } = JSON.parse(line) as Record<string, string | null>;
    return [action, principal, result, ...(user === undefined ? [] : [user])].join(' ');
  });
}

test('the audit logs say who signed in, changed something or started a command, and have no secrets', async () => {
  const call = (address: string, path: string, name: string, secret: string, init: RequestInit): Promise<Response> => {
    const authorization = `Basic ${Buffer.from(`${name}:${secret}`).toString('base64')}`;
    return fetch(`http://${address}${path}`, { ...init, headers: { ...JSON_BODY, authorization } });
  };
  const weights = { method: 'PUT', body: '[{"role":"ads","weight":2}]' };
  assert.equal((await call(cluster.master, '/weights', 'ops', 'hunter2', weights)).status, 401);
  assert.equal((await call(cluster.master, '/weights', 'ops', SECRETS.ops, weights)).status, 200);
  const master = entriesOf('master');
  const expected = [
    'AUTHENTICATE agent denied',
    'AUTHENTICATE agent ok',
    'AUTHENTICATE jobs ok',
    'AUTHENTICATE ops denied',
    'AUTHENTICATE ops ok',
    'UPDATE_WEIGHTS ops ok',
  ];
  for (const entry of expected) assert.ok(master.includes(entry), `${entry} in ${master.join('; ')}`);
  const agent = cluster.agents.at(-1)!;
  const { username } = userInfo();
  const command = { value: 'true', environment: { variables: [{ name: 'KEY', value: 'hunter2' }] } };
  const launch = { container_id: { value: 'x' }, command };
  const body = JSON.stringify({ type: 'LAUNCH_CONTAINER', launch_container: launch });
  const response = await call(agent.address, '/api/v1', 'ops', SECRETS.ops, { method: 'POST', body });
  assert.equal(response.status, 200, await response.text());
  const file = await fetch(`http://${agent.address}/files/read?path=/slave/log&offset=0`);
  const agentEntries = entriesOf('agent');
  const read = `READ_FILE  ${file.ok ? 'ok' : 'failed'}`;
  for (const entry of [`LAUNCH_CONTAINER ops ok ${username}`, read]) {
    assert.ok(agentEntries.includes(entry), `${entry} in ${agentEntries.join('; ')}`);
  }
  assert.ok(
    agentEntries.some((entry) => /^LAUNCH_(TASK|EXECUTOR) jobs ok \S/.test(entry)),
    agentEntries.join('; '),
  );
  for (const process of ['master', 'agent']) {
    const text = readFileSync(join(ground.directory, `${process}-audit.log`), 'utf8');
    for (const secret of [...Object.values(SECRETS), 'hunter2']) assert.ok(!text.includes(secret), process);
  }
});

test('[B88] settings that require missing credentials are rejected at startup', async () => {
  const start = ['master', '--ip', '127.0.0.1', '--port', '0', '--authenticate-http-readonly'];
  const master = await endOf(ground.start(start), 'a master without credentials');
  assert.equal(master.code, 64);
  assert.match(master.stderr, /--authenticate-http-readonly true: .*set --credentials/);
  const own = ['agent', '--master', cluster.master, '--authenticate-http-executors'];
  const agent = await endOf(ground.start(own), 'an agent without a key');
  assert.equal(agent.code, 64);
  assert.match(agent.stderr, /set --jwt-secret-key/);
});
