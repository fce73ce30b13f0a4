/** The HTTP API of jobs: who may see and change them, and its errors. */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { test, type TestContext } from 'node:test';
import type { Realm } from '../../../src/platform/http/access.js';
import type { MasterOptions } from '../../../src/daemon/start-master.js';
import { createMemoryBackend } from '../../../src/platform/storage/memory-backend.js';
import { openRegistrar } from '../../../src/platform/storage/registrar.js';
import type { JobRecordsJson } from '../../../src/protocol/job-records.js';
import type { AppliedJob, JobView } from '../../../src/protocol/job-responses.js';
import { master, TestAgent } from '../../master/shell/v1/fixtures.js';
import { until } from '../../wait.js';

interface Answer {
  readonly status: number;
  readonly text: string;
}

type Ask = (path: string, body?: object, principal?: string) => Promise<Answer>;

async function serving(t: TestContext, more: Partial<MasterOptions> = {}): Promise<{ port: number; ask: Ask }> {
  const { port } = await master(t, more);
  const ask: Ask = async (path, body, principal) => {
    const authorization = `Basic ${Buffer.from(`${principal}:secret`).toString('base64')}`;
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      headers: { 'content-type': 'application/json', ...(principal === undefined ? {} : { authorization }) },
      ...(body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
    });
    return { status: response.status, text: await response.text() };
  };
  return { port, ask };
}

const SPEC = { name: 'web', command: 'x', restart: 'always', env: { TOKEN: 'hidden' } };

test('errors name the field; jobs that do not exist are not found', async (t) => {
  const { ask } = await serving(t);
  const typo = await ask('/jobs', { ...SPEC, cuont: 3 });
  assert.equal(typo.status, 400);
  assert.match(typo.text, /cuont 3: unknown field; did you mean count\?/);
  assert.equal((await ask('/jobs/web')).status, 404);
  assert.equal((await ask('/jobs/web/stop', {})).status, 404);
  assert.equal((await ask('/jobs', SPEC)).status, 200);
  assert.equal((await ask('/jobs', SPEC)).status, 409);
  assert.match((await ask('/jobs/db', SPEC)).text, /the address is of the job db/);
  assert.match((await ask('/jobs/web/scale', { count: 'x' })).text, /send {"count": 3}/);
  assert.equal((await ask('/jobs/web?version=0', SPEC)).status, 409);
  assert.equal((await ask('/master/jobs')).status, 200);
  for (const path of ['/jobs?limit=abc', '/jobs?limit=-1', '/jobs?offset=1.5', '/jobs/web?limit=abc']) {
    const { status, text } = await ask(path);
    assert.deepEqual([status, /limit|offset/.test(text)], [400, true], path);
  }
});

test('a job without a name gets the one in its address', async (t) => {
  const { ask } = await serving(t);
  assert.equal((await ask('/jobs/db', { command: 'x' })).status, 200);
  assert.equal((await ask('/jobs/db')).status, 200);
  assert.equal((await ask('/jobs/d.b', { command: 'x' })).status, 400);
});

test('a job whose webhook is not on an allowed host is rejected', async (t) => {
  const { ask } = await serving(t, { notifyHosts: ['chat.invalid'] });
  const { status, text } = await ask('/jobs', { ...SPEC, notify: { url: 'https://other.invalid/' } });
  assert.deepEqual([status, /--notify-hosts other\.invalid$/.test(text)], [403, true]);
  assert.equal((await ask('/jobs', { ...SPEC, notify: { url: 'https://chat.invalid/' } })).status, 200);
});

test('a master without jobs says so', async (t) => {
  const { port, ask } = await serving(t, { jobs: false });
  const { id } = await TestAgent.join(t, port);
  const drain: unknown = JSON.parse((await ask(`/drains/${id}`)).text);
  assert.deepEqual(drain, { agent_id: id, state: null, deadline: null, tasks: [] });
  assert.deepEqual(await ask('/jobs'), { status: 404, text: 'This master was started with --no-jobs' });
});

test('a job without a user runs as a framework of root, or of nobody where that is rejected', async (t) => {
  for (const [rootSubmissions, user] of [
    [true, 'root'],
    [false, 'nobody'],
  ] as const) {
    const { port, ask } = await serving(t, { core: { rootSubmissions } });
    const agent = await TestAgent.join(t, port, 'cpus:4;mem:1024');
    assert.equal((await ask('/jobs', SPEC)).status, 200);
    assert.equal((await agent.next('RUN_TASK')).frameworkInfo.user, user);
  }
});

test('jobs run in a framework of their principal, whose permissions apply', async (t) => {
  const credentials = new Map([
    ['ann', 'secret'],
    ['bob', 'secret'],
  ]);
  const authorizer = {
    approves: (subject: unknown, action: string, object = ''): boolean =>
      action !== 'MANAGE_JOBS' && (action !== 'TEARDOWN_FRAMEWORK' || subject === object),
  };
  const access = { credentials, realms: new Set<Realm>(['readonly', 'readwrite']), authorizer };
  const { port, ask } = await serving(t, { core: { authenticateFrameworks: true }, access });
  const agent = await TestAgent.join(t, port, 'cpus:4;mem:1024');
  assert.equal((await ask('/jobs', SPEC)).status, 401);
  assert.equal((await ask('/jobs', SPEC, 'ann')).status, 200);
  const { frameworkInfo } = await agent.next('RUN_TASK');
  assert.equal(frameworkInfo.principal, 'ann');
  const view = async (principal: string): Promise<JobView> =>
    JSON.parse((await ask('/jobs/web', undefined, principal)).text) as JobView;
  assert.deepEqual((await view('ann')).spec.env, SPEC.env);
  assert.deepEqual((await view('bob')).spec.env, {}, 'values of variables may be secret');
  assert.equal((await ask('/jobs/web/stop', {}, 'bob')).status, 403);
  assert.equal((await ask('/jobs/web', { ...SPEC, count: 9 }, 'bob')).status, 403);
  assert.equal((await ask('/jobs/web/stop', {}, 'ann')).status, 200);
});

const TWO_USERS = {
  credentials: new Map([
    ['ann', 'secret'],
    ['bob', 'secret'],
  ]),
  realms: new Set<Realm>(['readonly', 'readwrite']),
};

test('the filter user selects the jobs of root by their principal, and root only those of the caller', async (t) => {
  const { ask } = await serving(t, { access: TWO_USERS });
  await ask('/jobs', { name: 'of-ann', command: 'x' }, 'ann');
  await ask('/jobs', { name: 'of-bob', command: 'x' }, 'bob');
  await ask('/jobs', { name: 'of-daemon', command: 'x', user: 'daemon' }, 'bob');
  const selected = async (user: string): Promise<string[]> => {
    const { jobs } = JSON.parse((await ask(`/history/jobs?user=${user}`, undefined, 'ann')).text) as JobRecordsJson;
    return jobs.map(({ name }) => name);
  };
  assert.deepEqual(await Promise.all(['root', 'bob', 'daemon'].map(selected)), [['of-ann'], ['of-bob'], ['of-daemon']]);
});

test('a principal kills the tasks of its jobs without teardown_frameworks, and no others', async (t) => {
  const authorizer = {
    approves: (_subject: unknown, action: string): boolean => !['TEARDOWN_FRAMEWORK', 'MANAGE_JOBS'].includes(action),
  };
  const { port, ask } = await serving(t, { access: { ...TWO_USERS, authorizer } });
  const agent = await TestAgent.join(t, port, 'cpus:4;mem:1024');
  await ask('/jobs', SPEC, 'ann');
  const {
    frameworkInfo,
    task: { taskId },
  } = await agent.next('RUN_TASK');
  const kill = async (principal: string): Promise<number> => {
    const headers = { authorization: `Basic ${btoa(`${principal}:secret`)}` };
    const body = new URLSearchParams({ frameworkId: frameworkInfo.id!, taskId });
    const response = await fetch(`http://127.0.0.1:${port}/tasks/kill`, { method: 'POST', headers, body });
    await response.text();
    return response.status;
  };
  assert.equal(await kill('bob'), 403);
  assert.ok((await kill('ann')) < 300);
  assert.equal((await agent.next('KILL_TASK')).taskId, taskId);
});

test("the plan of a file says that it replaces another principal's job", async (t) => {
  const { ask } = await serving(t, { access: TWO_USERS });
  const file = { jobs: [{ name: 'nightly', command: 'x', schedule: '@yearly', suspend: true }] };
  await ask('/apply', file, 'ann');
  const replaces = async (principal: string): Promise<unknown> => {
    const { text } = await ask('/apply', { ...file, dry_run: true }, principal);
    return (JSON.parse(text) as { jobs: AppliedJob[] }).jobs[0]!.takes_over;
  };
  assert.deepEqual([await replaces('ann'), await replaces('bob')], [undefined, true]);
});

test('a job is rejected if the name of a secret leaves its directory', async (t) => {
  const { ask } = await serving(t);
  const { status, text } = await ask('/jobs', { ...SPEC, secrets: { DB: 'web/../ads/db' } });
  assert.deepEqual([status, text.includes('not the name of a secret')], [400, true]);
});

test('the services that have ports are listed, also as a stream of changes', async (t) => {
  const { port, ask } = await serving(t);
  await ask('/jobs', SPEC);
  const response = await fetch(`http://127.0.0.1:${port}/services?watch`);
  assert.equal(response.headers.get('content-type'), 'application/x-ndjson');
  const input = Readable.fromWeb(response.body!);
  const lines = createInterface({ input })[Symbol.asyncIterator]();
  const next = async (): Promise<unknown> => {
    const line = (await lines.next()).value as string;
    return line === '' ? next() : JSON.parse(line);
  };
  assert.deepEqual(await next(), { services: [] });
  await ask('/jobs', { ...SPEC, name: 'api', ports: ['http'] });
  const api = { name: 'api', ports: ['http'], instances: [] };
  assert.deepEqual(await next(), { services: [api] });
  input.destroy();
  assert.deepEqual(JSON.parse((await ask('/services/api')).text), api);
  assert.equal((await ask('/services/db?watch')).status, 404);
});

test('jobs beyond the budget of their principal, or of all, are refused until others are deleted', async (t) => {
  const timeouts = { fetchTimeoutMs: 60_000, storeTimeoutMs: 60_000 };
  const { ask } = await serving(t, {
    access: {
      credentials: new Map(['ann', 'bob'].map((name) => [name, 'secret'])),
      realms: new Set<Realm>(['readwrite']),
    },
    jobBudget: { totalBytes: 350_000, principalBytes: 250_000 },
    openRegistrar: (leader, onFailure) =>
      openRegistrar({ backend: createMemoryBackend(), leader, onFailure, ...timeouts }),
  });
  const submit = (name: string, principal: string): Promise<Answer> =>
    ask('/jobs', { name, command: 'x', hold: true, env: { A: name.repeat(100_000) } }, principal);

  const together = await Promise.all(['a', 'b', 'c'].map((name) => submit(name, 'ann')));
  assert.deepEqual(together.map(({ status }) => status).sort(), [200, 200, 409]);
  assert.match((await submit('d', 'ann')).text, /^the jobs of ann take .* raise --jobs-max-size-per-principal$/);
  assert.equal((await submit('e', 'bob')).status, 200);
  assert.match((await submit('f', 'bob')).text, /^jobs take .* raise --jobs-max-size$/);

  await ask('/jobs/e/stop', {}, 'bob');
  assert.equal((await ask('/jobs/e/delete', {}, 'bob')).status, 200);
  assert.equal((await submit('f', 'bob')).status, 200);
});

test('a job that is being written counts once for the budget', async (t) => {
  const held: (() => void)[] = [];
  let isHolding = true;
  const { ask } = await serving(t, {
    jobBudget: { totalBytes: 250_000, principalBytes: 250_000 },
    openRegistrar: async (leader, onFailure) => {
      const timeouts = { fetchTimeoutMs: 60_000, storeTimeoutMs: 60_000 };
      const registrar = await openRegistrar({ backend: createMemoryBackend(), leader, onFailure, ...timeouts });
      const store = registrar.store.bind(registrar);
      const space = registrar.space!.bind(registrar);

      // The first job is confirmed only after the second one has been compared with the budget.
      registrar.store = (operations, done) =>
        store(operations, (...result) => {
          if (isHolding && space().usedBytes > 100_000) held.push(() => done(...result));
          else done(...result);
        });
      registrar.space = () => {
        isHolding &&= held.length === 0;
        for (const confirm of held.splice(0)) setImmediate(confirm);
        return space();
      };
      return registrar;
    },
  });
  const submit = (name) => ask('/jobs', { name, command: 'x', hold: true, env: { A: name.repeat(100_000) } });

  const first = submit('a');
  await until(() => held.length > 0);
  assert.deepEqual([(await submit('b')).status, (await first).status], [200, 200]);
});

test('the oldest ended jobs give way to a submission beyond a budget, and a metric shows its use', async (t) => {
  const timeouts = { fetchTimeoutMs: 60_000, storeTimeoutMs: 60_000 };
  const { ask } = await serving(t, {
    access: {
      credentials: new Map(['ann', 'bob'].map((name) => [name, 'secret'])),
      realms: new Set<Realm>(['readwrite']),
    },
    jobBudget: { totalBytes: 350_000, principalBytes: 250_000 },
    openRegistrar: (leader, onFailure) =>
      openRegistrar({ backend: createMemoryBackend(), leader, onFailure, ...timeouts }),
  });
  const specOf = (name: string) => ({ name, command: 'x', hold: true, env: { A: name.repeat(100_000) } });
  const submit = async (name: string, principal: string) => (await ask('/jobs', specOf(name), principal)).status;
  const names = async (): Promise<string> =>
    (JSON.parse((await ask('/jobs')).text) as { jobs: JobView[] }).jobs
      .map(({ name }) => name)
      .sort()
      .join('');
  for (const [name, principal] of [
    ['x', 'bob'],
    ['a', 'ann'],
    ['b', 'ann'],
  ] as const) {
    assert.equal(await submit(name, principal), 200);
    await ask(`/jobs/${name}/stop`, {}, principal);
  }

  assert.equal((await ask('/apply', { jobs: [specOf('c')], dry_run: true }, 'ann')).status, 200);
  assert.equal((await ask('/apply', { jobs: ['c', 'd', 'e'].map(specOf) }, 'ann')).status, 409);
  assert.equal(await names(), 'abx');

  assert.equal(await submit('c', 'ann'), 200);
  assert.equal(await names(), 'bcx');
  assert.equal(await submit('d', 'ann'), 200);
  assert.equal(await submit('e', 'ann'), 409);
  assert.equal(await names(), 'cdx');
  assert.equal(await submit('y', 'bob'), 200);
  assert.equal(await names(), 'cdy');

  const { text } = await ask('/metrics');
  assert.match(text, /^mete_principal_jobs_size_bytes\{principal="ann"\} 20\d{4}$/m);
  assert.match(text, /^mete_principal_jobs_budget_bytes 250000$/m);
});

test('the list of jobs has a search and pages; services come first', async (t) => {
  const { ask } = await serving(t);
  const batch = ['a', 'b', 'c'].map((name) => ({
    name: `sweep-${name}`,
    command: 'x',
    role: name === 'c' ? 'lab' : '*',
  }));
  await ask('/apply', { jobs: [...batch, SPEC] });
  const listed = async (query: string): Promise<string> => {
    const { jobs, total } = JSON.parse((await ask(`/jobs?${query}`)).text) as { jobs: JobView[]; total: number };
    return `${jobs.map(({ name }) => name).join()} of ${total}`;
  };

  assert.equal(await listed('limit=1'), 'web of 4');
  assert.equal(await listed('limit=2&offset=1'), 'sweep-a,sweep-b of 4');
  assert.equal(await listed('limit=9&search=SWEEP+lab'), 'sweep-c of 1');
  assert.equal(await listed('search=sweep&offset=1'), 'sweep-b,sweep-c of 3');
});

test('a rollback refuses a URL that was not stored, if the current version has it too', async (t) => {
  const { ask } = await serving(t);
  const files = [{ name: 'app.sh', url: 'https://files.invalid/latest.sh' }];
  for (const spec of [SPEC, { ...SPEC, files }, { ...SPEC, command: 'y', files }]) {
    assert.equal((await ask('/jobs/web', spec)).status, 200);
  }

  const { status, text } = await ask('/jobs/web/rollback?revision=2', {});
  assert.equal(status, 400);
  assert.match(text, /app\.sh is not in the store, and its URL has the content of the current version/);
  assert.equal((await ask('/jobs/web/rollback?revision=1', {})).status, 200);
  assert.equal((await ask('/jobs/web/rollback?revision=2', {})).status, 200);
});

test('a rollback refuses the tag latest, unless the build that the version ran is known', async (t) => {
  const { ask } = await serving(t);
  const refused = ['app', 'host:5000/team/app', 'app:latest'];
  const images = [...refused, 'host:5000/app:1', `app@sha256:${'0'.repeat(64)}`, 'oci:/images/app', 'app:2'];
  for (const image of images) assert.equal((await ask('/jobs/web', { ...SPEC, image })).status, 200);

  for (const [i, image] of images.slice(0, -1).entries()) {
    const { status, text } = await ask(`/jobs/web/rollback?revision=${i + 1}`, {});
    assert.equal(status, refused.includes(image) ? 400 : 200, image);
    if (status === 400) assert.match(text, /not known which build .* apply that version again/);
  }
});

test('no call lets the instances of a job erase one output file, unless Slurm would', async (t) => {
  const { ask } = await serving(t);
  const one = { name: 'one', command: 'x', stdout: '/data/out.log', hold: true };
  assert.equal((await ask('/jobs', one)).status, 200);

  const refused = [
    await ask('/jobs', { ...one, name: 'array', count: 2 }),
    await ask('/apply', { jobs: [{ ...one, count: 2 }] }),
    await ask('/jobs/one/scale', { count: 2 }),
  ];
  for (const { status, text } of refused) assert.deepEqual([status, /would erase/.test(text)], [400, true], text);

  const ofSlurm = { ...one, name: 'slurm', indices: '1-2', labels: { 'slurm.partition': 'main' } };
  assert.equal((await ask('/jobs', ofSlurm)).status, 200);
});
