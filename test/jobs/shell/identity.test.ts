/** The identity of jobs with passwords and permissive ACLs; test/e2e/teams.test.ts has the documented setup. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { readAcls } from '../../../src/authorizer/acls.js';
import { createAuthorizer } from '../../../src/authorizer/authorizer.js';
import { taskTextOf } from '../../../src/clients/cli/lookup/job-tasks.js';
import { clientAt } from '../../../src/clients/cli/master-client.js';
import type { MasterOptions } from '../../../src/daemon/start-master.js';
import type { Realm } from '../../../src/platform/http/access.js';
import { createMemoryRegistrar } from '../../../src/platform/storage/memory-registrar.js';
import { DRIVER_TOKEN_VARIABLE } from '../../../src/protocol/job-identity.js';
import type { JobView } from '../../../src/protocol/job-responses.js';
import { waitFor } from '../../e2e/ground.js';
import { master, NativePeer, TestAgent } from '../../master/shell/v1/fixtures.js';

interface Served {
  readonly port: number;
  readonly log: readonly string[];
  /** Returns the status and the text of the response; with a body it sends a POST request. */
  readonly ask: (principal: string, path: string, body?: object) => Promise<string>;
  readonly job: (name: string) => Promise<JobView>;
}

async function serve(
  t: TestContext,
  acls: object,
  more: Partial<MasterOptions> = {},
  principals = ['ann', 'bob', 'ops'],
): Promise<Served> {
  const credentials = new Map(principals.map((principal) => [principal, 'secret']));
  const access = { credentials, realms: new Set<Realm>(['readonly', 'readwrite']) };
  const { port, log } = await master(t, { core: { acls: readAcls(acls) }, access, ...more });
  const ask: Served['ask'] = async (principal, path, body) => {
    const authorization = `Basic ${Buffer.from(`${principal}:secret`).toString('base64')}`;
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      headers: { 'content-type': 'application/json', authorization },
      ...(body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
    });
    return `${response.status} ${await response.text()}`;
  };
  const job: Served['job'] = async (name) => JSON.parse((await ask('ops', `/jobs/${name}`)).slice(4)) as JobView;
  return { port, log, ask, job };
}

/** The rules that permit a principal only these objects. */
function only(principal: string, field: string, ...values: string[]): object[] {
  const principals = { values: [principal] };
  const permitted = values.length === 0 ? [] : [{ principals, [field]: { values } }];
  return [...permitted, { principals, [field]: { type: 'NONE' } }];
}

const JOB = { name: 'web', command: 'x', env: { TOKEN: 'hidden' } };

test('a principal that may run nothing cannot start, replace or read the job of another', async (t) => {
  const { ask, job } = await serve(t, { register_frameworks: only('bob', 'roles') });
  assert.match(await ask('ann', '/jobs', JOB), /^200/);
  assert.match(await ask('bob', '/jobs/web/scale', { count: 2 }), /^403 bob is not authorized/);
  assert.match(await ask('bob', '/jobs/web/stop', {}), /^200/, 'as it may tear down every framework');
  for (const path of ['/jobs', '/jobs/web', '/jobs/web/restart', '/jobs/web/retry']) {
    assert.match(await ask('bob', path, JOB), /^403 bob is not authorized/, path);
  }
  assert.doesNotMatch(await ask('bob', '/jobs/web'), /hidden/);
  assert.match(await ask('ops', '/jobs/web/restart', {}), /^200/);
  assert.equal((await job('web')).principal, 'ann');
});

test('a job that names the user mete-task is refused, so those who see only their own work see none', async (t) => {
  const rules = only('bob', 'users', 'mete-task');
  const { ask } = await serve(t, { view_frameworks: rules, view_tasks: rules });
  assert.match(await ask('ann', '/jobs', { ...JOB, name: 'named', user: 'mete-task' }), /^40[03] .*mete-task/);
  for (const path of ['/jobs', '/tasks', '/state', '/frameworks']) {
    for (const principal of ['ann', 'ops', 'bob']) assert.doesNotMatch(await ask(principal, path), /"named/, path);
  }
});

test('each job of a principal is visible by its own user', async (t) => {
  const { port, ask } = await serve(t, { view_frameworks: only('bob', 'users', 'shared') });
  const agent = await TestAgent.join(t, port);
  await ask('ann', '/jobs', { ...JOB, name: 'private', user: 'ann' });
  await agent.next('RUN_TASK');
  assert.doesNotMatch(await ask('bob', '/frameworks'), /mete jobs/);
  await ask('ann', '/jobs', { ...JOB, name: 'public', user: 'shared' });
  await agent.next('RUN_TASK');
  for (const path of ['/jobs', '/tasks', '/state', '/frameworks']) {
    const text = await ask('bob', path);
    assert.deepEqual([text.includes('"public'), text.includes('"private')], [true, false], path);
  }
});

test('after a restart, jobs of a principal without password or permissions say why they wait', async (t) => {
  const registrar = createMemoryRegistrar();
  const stored = { openRegistrar: () => Promise.resolve(registrar) };
  const first = await serve(t, {}, stored);
  for (const name of ['ann', 'bob']) assert.match(await first.ask(name, '/jobs', { ...JOB, name }), /^200/);
  const { port, job, ask } = await serve(t, { register_frameworks: only('bob', 'roles') }, stored, ['bob', 'ops']);
  assert.match((await job('ann')).message, /ann is no longer in the master's --credentials/);
  assert.match((await job('bob')).message, /bob is not authorized to use the role \*/);
  assert.match(
    await ask('ops', '/jobs/ann/restart', {}),
    /^409 .*could not start again: ann is no longer .*take it over/,
  );
  const asOperator = clientAt(`127.0.0.1:${port}`, { principal: 'ops', secret: 'secret' }, 600_000);
  await assert.rejects(asOperator('/jobs/ann/restart', {}), { code: 'FORBIDDEN' });
  await waitFor('a framework without roles', async () => /"principal":"bob"/.test(await ask('ops', '/frameworks')));
});

test('a restart or rollback takes over the job of a leaver, if a manager of its role asks for that', async (t) => {
  const registrar = createMemoryRegistrar();
  const stored = { openRegistrar: () => Promise.resolve(registrar) };
  const first = await serve(t, {}, stored);
  for (const command of ['one', 'two']) {
    const jobs = ['web', 'db'].map((name) => ({ name, command, restart: 'always' }));
    assert.match(await first.ask('ann', '/apply', { jobs }), /^200/);
  }
  await first.ask('ann', '/jobs', { name: 'rows', command: 'three' });

  const acls = { manage_jobs: [{ principals: { values: ['ops'] }, roles: { type: 'ANY' } }] };
  const { port, job, ask } = await serve(t, acls, stored, ['bob', 'ops']);
  assert.match(await ask('bob', '/jobs/web/restart?take_over=true', {}), /^403 .*manage_jobs/);
  assert.match(await ask('ops', '/jobs/web/restart', {}), /^409 .*--take-over/);
  assert.match(await ask('ops', '/jobs/web/rollback?take_over=true&revision=9', {}), /^400/);
  assert.equal((await job('web')).principal, 'ann');

  const agent = await TestAgent.join(t, port, 'cpus:8;mem:4096');
  const paths = { one: 'web/rollback?revision=1&', two: 'db/restart?', three: 'rows/restart?' };
  for (const [command, path] of Object.entries(paths)) {
    assert.match(await ask('ops', `/jobs/${path}take_over=true`, {}), /^200/);
    const { task, frameworkInfo } = await agent.next('RUN_TASK');
    assert.deepEqual([task.command!.value, frameworkInfo.principal], [command, 'ops']);
  }
});

test("the token of a module's driver subscribes a framework of its principal while its task runs", async (t) => {
  const { port, log, ask } = await serve(t, {});
  const agent = await TestAgent.join(t, port);
  await ask('ann', '/jobs', { name: 'pi', module: 'pi' });
  const { task, frameworkInfo } = await agent.next('RUN_TASK');
  const variable = task.command!.environment!.variables.find(({ name }) => name === DRIVER_TOKEN_VARIABLE)!;
  const token = Buffer.from(variable.secret!.value!.data).toString();
  assert.ok(!(await ask('ann', '/state')).includes(token));
  const connectWith = async (given: string): Promise<NativePeer> => {
    const peer = await new NativePeer().open(t, port);
    peer.send({ type: 'AUTHENTICATE', token: given });
    return peer;
  };
  const driver = await connectWith(token);
  await driver.next('AUTHENTICATED');
  driver.send({ type: 'SUBSCRIBE', frameworkInfo: { name: 'driver', user: 'root', principal: 'bob' } });
  assert.match((await driver.next('ERROR')).message, /does not match authenticated principal 'ann'/);
  const impostor = await connectWith(token);
  await impostor.next('AUTHENTICATED');
  impostor.send({ type: 'REGISTER_AGENT', agentInfo: { hostname: 'h', resources: [] }, version: '1.11.0' });
  await waitFor('the refusal', () => log.some((line) => /^refusing agent .*not for an agent/.test(line)));
  assert.match((await (await connectWith(`${token}x`)).next('AUTHENTICATION_FAILED')).message, /signature/);
  agent.update(frameworkInfo.id!, task.taskId, 'TASK_FINISHED');
  await waitFor('the end of the job', async () => /SUCCEEDED/.test(await ask('ann', '/jobs/pi')));
  assert.match((await (await connectWith(token)).next('AUTHENTICATION_FAILED')).message, /task has ended/);
});

test('set_priorities matches numbers and ranges; invalid ranges are rejected', () => {
  const { approves } = createAuthorizer(readAcls({ set_priorities: only('bob', 'priorities', '1..10', '50') }));
  const allowed = [1, 10, 11, 49, 50, 100].filter((priority) => approves('bob', 'SET_PRIORITY', String(priority)));
  assert.deepEqual(allowed, [1, 10, 50]);
  for (const range of ['10..1', '1-10', 'high', '']) {
    assert.throws(() => readAcls({ set_priorities: only('bob', 'priorities', range) }), /it is not a range/);
  }
});

test('errors of jobs have their facts in a header, and the same sentence in the body', async (t) => {
  const { port } = await serve(t, { set_priorities: only('bob', 'priorities') });
  const request = clientAt(`127.0.0.1:${port}`, { principal: 'bob', secret: 'secret' }, 600_000);
  const raw = await fetch(`http://127.0.0.1:${port}/jobs`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Basic ${btoa('bob:secret')}` },
    body: JSON.stringify({ ...JOB, priority: 11 }),
  });
  const facts = { kind: 'ACL_DENIED', acl: 'set_priorities', principal: 'bob', priority: 11 };
  assert.deepEqual(JSON.parse(raw.headers.get('mete-error')!), facts);
  assert.equal(await raw.text(), 'bob is not authorized to set the priority 11 (ACL set_priorities)');

  await assert.rejects(request('/jobs/web/stop', {}), { code: 'NOT_FOUND', facts: { kind: 'NO_SUCH_JOB' } });
  await assert.rejects(request(`/jobs/${encodeURIComponent('作业')}`), {
    code: 'NOT_FOUND',
    field: 'job',
    value: '作业',
  });
});

test('only a rule of manage_jobs permits a takeover, and only in its roles', async (t) => {
  const { ask, job } = await serve(t, {
    manage_jobs: [{ principals: { values: ['bob'] }, roles: { values: ['ads'] } }],
  });
  const [ads, web] = [
    { ...JOB, name: 'ads', role: 'ads' },
    { ...JOB, role: 'web' },
  ];
  assert.match(await ask('ann', '/apply', { jobs: [ads, web] }), /^200/);

  assert.match(await ask('ops', '/jobs/ads', ads), /^409/);
  assert.match(await ask('bob', '/jobs/web', { ...web, role: 'ads' }), /^409/);
  assert.match(await ask('bob', '/jobs/ads', ads), /^200/);
  assert.deepEqual([(await job('ads')).principal, (await job('web')).principal], ['bob', 'ann']);
});

test('after a takeover, commands find the running task by the name of its job', async (t) => {
  const { port, ask, job } = await serve(t, { operators: ['ops'], permissive: true });
  const agent = await TestAgent.join(t, port);
  const service = { ...JOB, restart: 'always' };
  await ask('ann', '/jobs', service);
  const { task, frameworkInfo } = await agent.next('RUN_TASK');
  agent.update(frameworkInfo.id!, task.taskId, 'TASK_RUNNING');
  await waitFor('the instance', async () => (await job('web')).running === 1);

  assert.match(await ask('ops', '/jobs/web', service), /^200/);
  const request = clientAt(`127.0.0.1:${port}`, { principal: 'ops', secret: 'secret' }, 600_000);
  assert.equal(await taskTextOf(request, 'web'), task.taskId);
  assert.equal((await job('web')).instances[0]!.framework_id, frameworkInfo.id);
});

test('the refusal of a name that another team uses says so', async (t) => {
  const { ask } = await serve(t, { teardown_frameworks: only('bob', 'framework_principals') });
  await ask('ann', '/jobs', JOB);
  assert.match(await ask('bob', '/jobs', JOB), /^403 .*belongs to another principal.*use a different name$/);
});
