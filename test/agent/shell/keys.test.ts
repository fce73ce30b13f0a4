/**
 * What the holder of a key may do on an agent: the token of an executor, the password of an operator. The ACLs are
 * those of the master only.
 */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { AgentOptions } from '../../../src/agent/shell/agent-options.js';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { readAcls } from '../../../src/authorizer/acls.js';
import { createAuthorizer } from '../../../src/authorizer/authorizer.js';
import { canSwitchUser } from '../../../src/containers/launch/users.js';
import { signToken } from '../../../src/platform/http/json-web-token.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { until } from '../../wait.js';
import { startCluster, type TestCluster, type TestScheduler } from './cluster.js';
import type { Json } from './v1/fixtures.js';

const KEY = Buffer.from('the key of this agent');
const ANY = { type: 'ANY' };
const NONE = { type: 'NONE' };
const USERS = { values: ['jobs', 'ops'] };
const ADMIN_USERS = { principals: { values: ['admin'] }, users: ANY };
const ADMIN_ROLES = { principals: { values: ['admin'] }, roles: ANY };

/** Tasks run as nobody; ops may do the same as jobs, machine may do neither. */
const ACLS = readAcls({
  run_tasks: [ADMIN_USERS, { principals: USERS, users: { values: ['nobody'] } }, { principals: ANY, users: NONE }],
  register_frameworks: [ADMIN_ROLES, { principals: USERS, roles: ANY }, { principals: ANY, roles: NONE }],
});

const access: NonNullable<AgentOptions['access']> = {
  of: 'agent',
  tokenKey: KEY,
  credentials: new Map(['ops', 'machine', 'admin'].map((name) => [name, 'secret'])),
  realms: new Set(['readonly', 'readwrite']),
};

let cluster: TestCluster;
let agent: RunningAgent;
let scheduler: TestScheduler;
let own: string;
let other: string;

const basic = (name: string): string => `Basic ${Buffer.from(`${name}:secret`).toString('base64')}`;
const tokenOf = (cid: string): string => `Bearer ${signToken({ fid: scheduler.frameworkId, eid: 'own', cid }, KEY)}`;

async function call(authorization: string, type: string, body?: Json, to = agent): Promise<Response> {
  const headers = { 'content-type': 'application/json', accept: 'application/json', authorization };
  const json = body === undefined ? { type } : { type, [type.toLowerCase()]: body };
  return fetch(`http://${to.address}/api/v1`, { method: 'POST', headers, body: JSON.stringify(json) });
}

async function statusOf(...request: Parameters<typeof call>): Promise<number> {
  const response = await call(...request);
  await response.text();
  return response.status;
}

async function startTask(taskId: string): Promise<string> {
  await scheduler.launch([{ taskId: taskId as TaskId, command: { value: 'sleep 1000', user: 'nobody' } }]);
  return (await scheduler.running(taskId)).containerStatus!.containerId as string;
}

before(async () => {
  cluster = await startCluster({ core: { acls: ACLS } });
  chmodSync(cluster.root, 0o755);
  agent = await cluster.addAgent({ access });
  scheduler = await cluster.addFramework({ principal: 'jobs', user: 'nobody', checkpoint: true });
  own = await startTask('own');
  other = await startTask('other');
});

after(() => cluster.close());

let count = 0;
const below = (parent: string): Json => ({ value: `c${count++}`, parent: { value: parent } });
const command = (value: string, user?: string): Json => ({ value, ...(user === undefined ? {} : { user }) });

test('an executor token: starts, waits for and ends commands below its own container', async () => {
  const container_id = below(own);
  const launch = { container_id, command: command('exit 3') };
  assert.equal(await statusOf(tokenOf(own), 'LAUNCH_NESTED_CONTAINER', launch), 200);
  const end = await call(tokenOf(own), 'WAIT_NESTED_CONTAINER', { container_id });
  assert.deepEqual(((await end.json()) as Json)['wait_nested_container'], { exit_status: 3 << 8 });
  assert.equal(await statusOf(tokenOf(own), 'REMOVE_NESTED_CONTAINER', { container_id }), 200);
});

test('an executor token: no other container, no other user, no standalone container, no state', async () => {
  const token = tokenOf(own);
  const launch = (parent: string, user?: string): Json => {
    return { container_id: below(parent), command: command('id', user) };
  };
  assert.equal(await statusOf(token, 'LAUNCH_NESTED_CONTAINER', launch(other)), 403);
  assert.equal(await statusOf(token, 'LAUNCH_NESTED_CONTAINER_SESSION', launch(other)), 403);
  assert.equal(await statusOf(token, 'LAUNCH_NESTED_CONTAINER', launch(own, 'root')), 403);
  const alone = { container_id: { value: 'x' }, command: command('id') };
  assert.equal(await statusOf(token, 'LAUNCH_CONTAINER', alone), 403);
  assert.equal(await statusOf(token, 'KILL_CONTAINER', { container_id: { value: 'x' } }), 403);
  const calls = ['GET_FLAGS', 'GET_STATE', 'GET_TASKS', 'GET_CONTAINERS', 'GET_METRICS', 'GET_AGENT', 'PRUNE_IMAGES'];
  for (const type of calls) assert.equal(await statusOf(token, type, {}), 403, type);
  const path = join(agent.workDir, 'slaves');
  assert.equal(await statusOf(token, 'LIST_FILES', { path }), 403);
});

test('an executor token has the same limits on an agent of a cluster without ACLs', async () => {
  const open = await startCluster();
  try {
    const free = await open.addAgent({ access });
    const alone = { container_id: { value: 'x' }, command: command('id') };
    const launch = (): Promise<number> => statusOf(tokenOf(own), 'LAUNCH_CONTAINER', alone, free);
    await until(async () => (await launch()) !== 503);
    assert.equal(await launch(), 403);
    assert.equal(await statusOf(tokenOf(own), 'GET_STATE', {}, free), 403);
    assert.equal(await statusOf(basic('ops'), 'GET_STATE', {}, free), 200);
  } finally {
    await open.close();
  }
});

test('--authenticate-http-executors alone protects the operator API of an agent, too', async () => {
  const only = await cluster.addAgent({ access: { of: 'agent', tokenKey: KEY } });
  await registered(only);
  const alone = { container_id: { value: 'x' }, command: command('id') };
  for (const authorization of ['', basic('ops'), 'Bearer x']) {
    assert.equal(await statusOf(authorization, 'LAUNCH_CONTAINER', alone, only), 401, authorization);
    assert.equal(await statusOf(authorization, 'GET_STATE', undefined, only), 401, authorization);
  }
  assert.equal(await statusOf(tokenOf(own), 'LAUNCH_CONTAINER', alone, only), 403);
});

test("the master's ACLs apply on agents: no command as a user, or in a role, that is forbidden to tasks", async () => {
  const alone = (user?: string): Json => ({ container_id: { value: `alone${count++}` }, command: command('id', user) });
  const inTask = (user?: string): Json => ({ container_id: below(own), command: command('id', user) });
  assert.equal(await statusOf(basic('ops'), 'LAUNCH_CONTAINER', alone('nobody')), 200);
  assert.equal(await statusOf(basic('ops'), 'LAUNCH_NESTED_CONTAINER', inTask()), 200);
  assert.equal(await statusOf(basic('ops'), 'LAUNCH_CONTAINER', alone('root')), 403);
  assert.equal(await statusOf(basic('ops'), 'LAUNCH_NESTED_CONTAINER_SESSION', inTask('root')), 403);
  for (const user of ['nobody', 'root', undefined]) {
    assert.equal(await statusOf(basic('machine'), 'LAUNCH_CONTAINER', alone(user)), 403);
    assert.equal(await statusOf(basic('machine'), 'LAUNCH_NESTED_CONTAINER', inTask(user)), 403);
  }
});

test('the input of a session is a command, and needs the same permissions', async () => {
  const attach = async (user: string): Promise<number> => {
    const container_id = below(own);
    const session = await call(basic('admin'), 'LAUNCH_NESTED_CONTAINER_SESSION', {
      container_id,
      command: command('exec cat', canSwitchUser() ? user : undefined),
    });
    assert.equal(session.status, 200);
    const record = JSON.stringify({
      type: 'ATTACH_CONTAINER_INPUT',
      attach_container_input: { type: 'CONTAINER_ID', container_id },
    });
    const response = await fetch(`http://${agent.address}/api/v1`, {
      method: 'POST',
      headers: {
        'content-type': 'application/recordio',
        'message-content-type': 'application/json',
        authorization: basic('ops'),
      },
      body: `${record.length}\n${record}`,
    });
    await session.body?.cancel();
    return response.status;
  };
  assert.equal(await attach('nobody'), 200);
  if (canSwitchUser()) assert.equal(await attach('root'), 403);
});

const skip = !canSwitchUser() && 'needs root';

test('with --task-users, tasks cannot read the variables and sandboxes of other principals', { skip }, async () => {
  const home = await startCluster();
  try {
    chmodSync(home.root, 0o755);
    const core = { version: '1.11.0', registrationBackoffMs: 10, taskUsersBy: 'principal' } as const;
    await home.addAgent({ core, taskUids: { first: 60578, last: 61183 } });
    const payroll = await home.addFramework({ principal: 'payroll' });
    const guest = await home.addFramework({ principal: 'guest' });
    const environment = { variables: [{ name: 'SALARIES', value: '4711-secret' }] };
    const value = 'echo 4711-secret > file; sleep 1000';
    await payroll.launch([{ taskId: 'secret' as TaskId, command: { value, environment } }]);
    await payroll.running('secret');
    // Brackets, so that the search does not find itself.
    const files = `/proc/[0-9]*/environ ${home.root}/agent-0/slaves/*/frameworks/*/executors/*/runs/*/file`;
    const search = { value: `cat ${files} 2> /dev/null | grep --text '4711-[s]ecret'` };
    await payroll.launch([{ taskId: 'own' as TaskId, command: search }]);
    assert.equal((await payroll.ended('own')).state, 'TASK_FINISHED');
    await guest.launch([{ taskId: 'other' as TaskId, command: search }]);
    assert.equal((await guest.ended('other')).state, 'TASK_FAILED');
  } finally {
    await home.close();
  }
});

test('a standalone container without a user runs as the default user of tasks', { skip }, async () => {
  const lenient = await cluster.addAgent({
    access,
    core: { version: '1.11.0', registrationBackoffMs: 10, defaultTaskUser: 'nobody' },
  });
  await registered(lenient);
  const launch = { container_id: { value: 'user' }, command: command('id -un') };
  assert.equal(await statusOf(basic('ops'), 'LAUNCH_CONTAINER', launch, lenient), 200);
  await statusOf(basic('ops'), 'WAIT_CONTAINER', { container_id: { value: 'user' } }, lenient);
  assert.equal(readFileSync(join(lenient.workDir, 'containers/user/stdout'), 'utf8'), 'nobody\n');
});

async function registered({ workDir }: RunningAgent): Promise<void> {
  await until(() => existsSync(join(workDir, 'meta/acls.json')));
}

test('an agent keeps the ACLs of the cluster while the master is away, and after a restart', async () => {
  const home = await startCluster({ core: { acls: ACLS } });
  try {
    const workDir = join(home.root, 'kept');
    const first = await home.addAgent({ access, workDir });
    await registered(first);
    await first.close('leave');
    await home.master.close();
    const again = await home.addAgent({ access, workDir });
    const alone = { container_id: { value: 'x' }, command: command('id', 'root') };
    assert.equal(await statusOf(basic('ops'), 'LAUNCH_CONTAINER', alone, again), 403);
  } finally {
    await home.close();
  }
});

test("an agent's own ACLs forbid more, and permit nothing that the cluster forbids", async () => {
  const ofAgent = { run_tasks: [{ principals: ANY, users: ANY }], view_flags: [{ principals: ANY, flags: NONE }] };
  const strict = await cluster.addAgent({ access: { ...access, authorizer: createAuthorizer(readAcls(ofAgent)) } });
  await registered(strict);
  const alone = { container_id: { value: 'x' }, command: command('id', 'root') };
  assert.equal(await statusOf(basic('ops'), 'LAUNCH_CONTAINER', alone, strict), 403);
  assert.equal(await statusOf(basic('ops'), 'GET_FLAGS', undefined, strict), 403);
  assert.equal(await statusOf(basic('ops'), 'GET_FLAGS'), 200);
});
