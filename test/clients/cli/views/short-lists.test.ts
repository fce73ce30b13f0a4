/** `mete frameworks`, `offers` and `state` read no tasks, unless the master has only Mesos' endpoints. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { mete } from '../run-mete.js';

const FRAMEWORK = { id: 'F', name: 'pi', roles: ['*'], active: true, connected: true, used_resources: { cpus: 2 } };
const OFFER = { id: 'O', framework_id: 'F', slave_id: 'S', allocation_info: { role: '*' }, resources: { cpus: 1 } };

const SHORT: Readonly<Record<string, unknown>> = {
  '/overview': { frameworks: [{ ...FRAMEWORK, tasks: { TASK_RUNNING: 2, TASK_STAGING: 1, TASK_FINISHED: 7 } }] },
  '/offers': { offers: [OFFER] },
};
const FULL = { frameworks: [{ ...FRAMEWORK, tasks: [{}, {}, {}], offers: [OFFER] }] };

/** The lines that a command prints if the master has these endpoints, and those that it reads. */
async function run(
  t: TestContext,
  answers: Readonly<Record<string, unknown>>,
  args: readonly string[],
): Promise<[lines: string[], paths: string[]]> {
  const paths: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    paths.push(url);
    response.writeHead(url in answers ? 200 : 404).end(JSON.stringify(answers[url] ?? {}));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  const { out } = await mete(...args, '--master', `127.0.0.1:${(server.address() as AddressInfo).port}`);
  return [out.split('\n'), paths];
}

/** The last line that a command prints, and the endpoints that it reads. */
async function read(t: TestContext, isMesos: boolean, ...args: string[]): Promise<[out: string, paths: string[]]> {
  const [lines, paths] = await run(t, { '/frameworks': FULL, ...(isMesos ? {} : SHORT) }, args);
  return [lines.at(-1)!, paths];
}

test('tables need no tasks', async (t) => {
  const framework = 'F\tpi\t*\tactive\t3\tcpus:2\t\t';
  assert.deepEqual(await read(t, false, 'frameworks'), [framework, ['/overview']]);
  assert.deepEqual(await read(t, true, 'frameworks'), [framework, ['/overview', '/frameworks']]);
  const offer = 'O\tF\tS\t*\tcpus:1';
  assert.deepEqual(await read(t, false, 'offers'), [offer, ['/offers']]);
  assert.deepEqual(await read(t, true, 'offers'), [offer, ['/offers', '/frameworks']]);
  assert.deepEqual((await read(t, false, 'frameworks', '--json'))[1], ['/frameworks']);
});

test('the summary of the cluster is the same with and without a list of tasks', async (t) => {
  const head = { pid: 'master@m:5050', id: 'M', version: '1.11.0', start_time: 5, completed_frameworks: [{}, {}] };
  const state = { ...head, ...FULL, activated_slaves: 4, unreachable_slaves: 1 };
  const tasks = { TASK_STAGING: 1, TASK_STARTING: 0, TASK_RUNNING: 2, TASK_KILLING: 0, TASK_FINISHED: 7 };
  const overview = { ...head, frameworks: [FRAMEWORK], agents: { active: 4, unreachable: 1 }, tasks, offers: 1 };
  const [lines, paths] = await run(t, { '/state': state, '/overview': overview }, ['state']);
  assert.deepEqual(paths, ['/overview']);
  const counts = ['agents\t4 active, 1 unreachable', 'frameworks\t1, 2 completed', 'tasks\t3', 'offers\t1'];
  assert.deepEqual(lines.slice(-4), counts);
  assert.deepEqual(await run(t, { '/state': state }, ['state']), [lines, ['/overview', '/state']]);
});

test('scripts find the same columns in each release', async (t) => {
  const role = { name: 'ads', weight: 2.5, frameworks: ['F', 'G'], resources: { cpus: 3 }, allocated: { cpus: 2 } };
  const answers: Readonly<Record<string, unknown>> = {
    '/overview': FULL,
    '/offers': { offers: [OFFER] },
    '/roles': { roles: [role] },
  };
  const head = async (view: string): Promise<string> => (await run(t, answers, [view]))[0][0]!;
  assert.equal(await head('frameworks'), 'ID\tNAME\tROLES\tSTATE\tTASKS\tUSED\tOFFERED\tWAITS FOR');
  assert.equal(await head('offers'), 'ID\tFRAMEWORK\tAGENT\tROLE\tRESOURCES');
  // Offered resources count as allocated, as in Mesos.
  const row = 'ads\t2.5\t2\tcpus:3';
  const [lines] = await run(t, answers, ['roles']);
  assert.deepEqual(lines, ['ROLE\tWEIGHT\tFRAMEWORKS\tALLOCATED\tGUARANTEE\tLIMIT', `${row}\t\t`]);
  const used = { ...role, usage: 0.125, quota: { guarantee: { cpus: 1 }, limit: { cpus: 4 } } };
  const [[names, values]] = await run(t, { '/roles': { roles: [used] } }, ['roles']);
  assert.deepEqual([names?.split('\t').at(-1), values], ['PAST USE', `${row}\tcpus:1\tcpus:4\t12.5 %`]);
});
