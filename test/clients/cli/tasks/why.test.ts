/** `mete why` against a master's responses: layout, objects by part of an id, and names as text. */
import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { wrapWords } from '../../../../src/clients/cli/table.js';
import { mete } from '../run-mete.js';

const EXPLANATION = {
  summary: 'Framework spa\u001b[2Jrk has had no offer for 5m: its filters refuse 12 of 14 agents for another 4m.',
  reasons: [
    { reason: 'refused', agents: 12, text: 'its filters refuse 12 of 14 agents for another 4m' },
    { reason: 'used', agents: 2, text: '2 of 14 agents have no free resources' },
  ],
  agents: [{ id: 'M-S1', hostname: 'node1', free: { cpus: 2, mem: 1024 }, text: 'refused by a filter' }],
};

const SWEEP = {
  name: 'sweep',
  state: 'RUNNING',
  message: '',
  count: 3,
  running: 1,
  waiting: 1,
  succeeded: 1,
  failed: 0,
  spec: {},
  framework_id: 'M-0007',
  request_id: 'sweep',
  role: '*',
  instances: [
    { index: 0, state: 'RUNNING', task_id: 'sweep.0.a', retry: null },
    { index: 1, state: 'BACKOFF', task_id: 'sweep.1.a', retry: Date.now() / 1000 + 3600 },
    { index: 2, state: 'SUCCEEDED', task_id: 'sweep.2.a', retry: null },
  ].map((instance) => ({ ...instance, message: '' })),
};

const NOTICE = { reason: 'preemption', text: 'Notice' };

/** The explanations of that job and its tasks. */
function ofSweep(url: string): object | null {
  if (url.includes('task=sweep')) return { summary: `Notice of ${url}`, reasons: [NOTICE], agents: [] };
  return url.includes('request=sweep') ? { summary: '', reasons: [{ reason: 'demand-met' }], agents: [] } : null;
}

let server: Server;
let address = '';
const asked: string[] = [];

before(async () => {
  const framework = { id: 'M-0007', name: 'spark', active: true, unregistered_time: 0 };
  const responses: Readonly<Record<string, unknown>> = {
    '/overview': { frameworks: [framework], completed_frameworks: [] },
    '/roles': { roles: [{ name: 'eng' }] },
    '/why': EXPLANATION,
    '/jobs/sweep': SWEEP,
  };
  server = createServer((request, response) => {
    const [path = ''] = request.url!.split('?');
    if (path === '/why') asked.push(request.url!);
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(ofSweep(request.url!) ?? responses[path] ?? { total: 0, tasks: [] }));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
after(() => void server.close());

test('one sentence, the other reasons, the closest agents', async () => {
  const { code, out } = await mete('why', '07', '--master', address);
  assert.equal(code, 0);
  assert.deepEqual(out.split('\n'), [
    'Framework spa [2Jrk has had no offer for 5m: its filters refuse 12 of 14 agents',
    'for another 4m.',
    '',
    'Also:',
    '- 2 of 14 agents have no free resources',
    '',
    'Agents with the most free resources:',
    'AGENT\tFREE\tNOT OFFERED',
    'node1\tcpus:2; mem:1024\trefused by a filter',
  ]);
  assert.equal(asked.at(-1), '/why?framework=M-0007');
  await mete('why', 'eng', '--master', address);
  assert.equal(asked.at(-1), '/why?role=eng');
});

test('JSON is the response of the master; unknown objects are errors with a hint', async () => {
  const { out } = await mete('why', 'spark', '--json', '--master', address);
  assert.deepEqual(JSON.parse(out), EXPLANATION);
  const { code, err } = await mete('why', 'nothing', '--master', address);
  assert.equal(code, 64);
  assert.match(err, /no id or name matches; see mete jobs, mete frameworks, mete tasks, mete roles/);
});

test('a job: its backoff is named, and only running instances have notices', async () => {
  const { out } = await mete('why', 'sweep', '--master', address);
  assert.deepEqual(out.match(/sweep\.\d\.a/g), ['sweep.0.a']);
  assert.match(out, /Job sweep waits: instance 1 is in its backoff for another \d/);
});

test('a job whose instance is starting is said to have its resources', async (t) => {
  const delayed = SWEEP.instances[1]!;
  t.after(() => void (SWEEP.instances[1] = delayed));
  SWEEP.instances[1] = { ...delayed, state: 'STARTING', task_id: 'sweep.1.b', retry: null };
  const { out } = await mete('why', 'sweep', '--master', address);
  assert.match(out, /Job sweep has its resources: instance 1 is starting\./);
});

test('an index is explained by its own state, not by an old task or by other instances', async (t) => {
  assert.match((await mete('why', 'sweep.1', '--master', address)).out, /^Instance sweep\.1 is in its backoff for/);
  assert.match((await mete('why', 'sweep.0', '--master', address)).out, /task=sweep\.0\.a/);
  const delayed = SWEEP.instances[1]!;
  t.after(() => void (SWEEP.instances[1] = delayed));
  SWEEP.instances[1] = { ...delayed, state: 'CANCELLED', retry: null };
  const { out } = await mete('why', 'sweep.1', '--master', address);
  assert.equal(out, 'Instance sweep.1 does not wait for resources; it is CANCELLED.');
  SWEEP.instances[1] = { ...delayed, state: 'UNREACHABLE', retry: null };
  assert.match((await mete('why', 'sweep', '--master', address)).out, /the agent of instance 1 is unreachable/);
});

test('what keeps a job out of the queue is its cause, also in JSON', async (t) => {
  const original = { ...SWEEP };
  t.after(() => void Object.assign(SWEEP, original));
  const idle = { state: 'WAITING', running: 0, instances: [] };
  for (const [fields, summary] of [
    [{ spec: { parallelism: 1 } }, 'Job sweep waits: its parallelism is 1.'],
    [{ spec: { hold: true }, message: 'it is held' }, 'Job sweep waits: it is held.'],
    [{ ...idle, message: 'it does not start before 2030' }, 'Job sweep waits: it does not start before 2030.'],
    [{ ...idle, waiting: 0, message: 'waits for job pre to succeed' }, 'Job sweep waits for job pre to succeed.'],
    [{ ...idle, waiting: 0, state: 'SCHEDULED' }, 'Job sweep waits for its next run.'],
  ] as const) {
    Object.assign(SWEEP, original, fields);
    const { out } = await mete('why', 'sweep', '--json', '--master', address);
    assert.equal((JSON.parse(out) as { summary: string }).summary, summary);
  }
});

test('lines break at spaces; long words stay whole', () => {
  assert.equal(wrapWords('- one two three', 8, '  '), '- one\n  two\n  three');
  assert.equal(wrapWords('a-very-long-word', 4), 'a-very-long-word');
});
