/** `mete jobs`: the jobs that the master looks after. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { meteIn } from './run-mete.js';

/** A master with these responses by path; others are 404. Returns its address. */
async function masterWith(t: TestContext, respond: (path: string, query: string) => unknown): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    const [path = '', query = ''] = url.split('?');
    const body = respond(path, query);
    if (body === undefined) response.statusCode = 404;
    response.end(JSON.stringify(body));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('mete stop and restart name the command for tasks and frameworks', async (t) => {
  const task = { id: '1', name: 'nginx', framework_id: 'F', state: 'TASK_RUNNING', statuses: [] };
  const responses: Readonly<Record<string, unknown>> = {
    '/tasks/active': { total: 1, tasks: [task] },
    '/tasks/completed': { total: 0, tasks: [] },
    '/tasks/unreachable': { total: 0, tasks: [] },
    '/overview': { frameworks: [{ id: 'F', name: 'spark', tasks: {} }], completed_frameworks: [] },
  };
  const master = await masterWith(t, (path) => responses[path]);
  const advice = (name: string): RegExp =>
    new RegExp(`^mete: NOT_FOUND: job "${name}": it is a task or framework, .*; mete kill ${name} ends it$`, 'm');
  assert.match((await meteIn({}, 'stop', 'nginx', '--master', master)).err, advice('nginx'));
  assert.match((await meteIn({}, 'restart', 'spark', '--master', master)).err, advice('spark'));
  assert.doesNotMatch((await meteIn({}, 'stop', 'redis', '--master', master)).err, /mete kill/);
});

test('after a failover, mete jobs says why a job that runs is STARTING', async (t) => {
  const job = { name: 'web', role: '*', service: true, count: 1, running: 0, next_run: null, message: '', created: 1 };
  let state = 'STARTING';
  const master = await masterWith(t, (path) =>
    path === '/jobs' ? { jobs: [{ ...job, state }] } : { total: 0, tasks: [], awaited_agents: 1 },
  );
  const starting = await meteIn({}, 'jobs', '--master', master);
  assert.match(starting.out, /^web\tSTARTING\t/m);
  assert.match(starting.err, /^mete: 1 agent has not reregistered since the failover; /);
  state = 'RUNNING';
  assert.equal((await meteIn({}, 'jobs', '--master', master)).err, '');
});

test('after a failover, mete jobs says why a service has no running instance', async (t) => {
  const job = { name: 'web', role: '*', service: true, count: 2, next_run: null, message: '', created: 1 };
  const jobs = [{ ...job, state: 'STARTING', running: 0, healthy: 0 }];
  const master = await masterWith(t, (path) => (path === '/jobs' ? { jobs } : { tasks: [], awaited_agents: 2 }));
  const { err } = await meteIn({}, 'jobs', '--master', master);
  assert.match(err, /^mete: 2 agents have not reregistered since the failover; /);
});

test('on a terminal, mete jobs shows active jobs, services, and the last ten that have ended', async (t) => {
  const now = Date.now() / 1000;
  const common = { role: '*', count: 1, running: 0, succeeded: 1, schedule: null, next_run: null, message: '' };
  const job = (name: string, state: string, age: number, service = false): object => ({
    ...common,
    name,
    state,
    service,
    created: 1,
    changed: now - age,
    ended: now - age,
  });
  const ended = Array.from({ length: 11 }, (_, i) => job(`done${i}`, 'SUCCEEDED', 60 * i));
  const jobs = [job('old', 'FAILED', 90_000), ...ended, job('web', 'STOPPED', 90_000, true), job('busy', 'RUNNING', 0)];
  const master = await masterWith(t, () => ({ jobs }));
  const { out, err } = await meteIn({ columns: 120 }, 'jobs', '--master', master);
  const isShown = (name: string): boolean => out.includes(`\n${name} `);
  assert.deepEqual(['busy', 'web', 'done9', 'done10', 'old'].map(isShown), [true, true, true, false, false]);
  assert.match(err, /2 more ended earlier/);
  assert.match((await meteIn({ columns: 120 }, 'jobs', '--all', '--master', master)).out, /^old /m);
});

test('mete jobs reads one page for a terminal, and passes its filter to the master', async (t) => {
  const job = {
    name: 'web',
    role: '*',
    state: 'RUNNING',
    count: 1,
    running: 1,
    next_run: null,
    message: '',
    created: 1,
  };
  const queries: string[] = [];
  const master = await masterWith(t, (_path, query) => {
    queries.push(query);
    return query === '' ? { jobs: [job] } : { jobs: [job], total: 100_000 };
  });
  const errorsOf = async (...args: string[]): Promise<string> =>
    (await meteIn({ columns: 120 }, 'jobs', ...args, '--master', master)).err;

  assert.match(await errorsOf(), /99999 more; add words to filter them, or --offset 1$/m);
  assert.match(await errorsOf('ads', 'failing', '--limit', '1', '--offset', '7'), /99992 more; .*--offset 8$/m);
  assert.equal(await errorsOf('--all'), '');
  assert.deepEqual(queries, ['limit=1000', 'search=ads+failing&offset=7&limit=1', '']);
});
