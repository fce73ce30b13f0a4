/** Commands find tasks, frameworks, agents and roles by id, part of an id, or name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MeteError } from '../../../../src/base/errors.js';
import { findLatest, findObject, findTarget, findTargets } from '../../../../src/clients/cli/lookup/find-object.js';
import type { ClusterObject, ObjectKind } from '../../../../src/clients/cli/lookup/records.js';
import type { MasterClient } from '../../../../src/clients/cli/master-client.js';
import { commandFramework } from '../../../../src/protocol/messages/command-framework.js';

interface FakeTask {
  readonly id: string;
  readonly name?: string;
  readonly framework?: string;
  readonly state?: string;
  /** In seconds. */
  readonly endedAt?: number;
}

interface FakeCluster {
  readonly tasks?: readonly FakeTask[];
  readonly frameworks?: readonly { id: string; name: string }[];
  readonly completed?: readonly { id: string; name: string }[];
  readonly agents?: readonly { id: string; hostname: string; port?: number; active?: boolean }[];
  readonly roles?: readonly string[];
  /** Number of tasks in one response. */
  readonly limit?: number;
  /** Agents that have not reregistered since a failover. */
  readonly awaited?: number;
}

/** Responds as a master; tasks are active if their state is unset or TASK_RUNNING. */
function clientOf(cluster: FakeCluster): MasterClient {
  const { tasks = [], frameworks, completed, agents, roles, limit = 1000, awaited = 0 } = cluster;
  const records = tasks.map(({ id, name = id, framework = 'F-0001', state = 'TASK_RUNNING', endedAt }) => {
    const statuses = endedAt === undefined ? [] : [{ state, timestamp: endedAt }];
    return { id, name, framework_id: framework, state, statuses };
  });
  return (path) => {
    const url = new URL(path, 'http://master');
    const value = (name: string, other: string): string => url.searchParams.get(name) ?? other;
    const list = /^\/tasks\/(\w+)/.exec(url.pathname)?.[1];
    if (list !== undefined) {
      const words = value('search', '').toLowerCase().split(/\s+/);
      const found = records.filter((task) => {
        const text = `${task.id}\n${task.name}`.toLowerCase();
        const isNamed = value('task_id', task.id) === task.id && value('task_name', task.name) === task.name;
        const fits = words.every((word) => text.includes(word)) && isNamed;
        const isListed = list === (task.state === 'TASK_RUNNING' ? 'active' : 'completed');
        return fits && isListed && value('framework_id', task.framework_id) === task.framework_id;
      });
      return Promise.resolve({ total: found.length, tasks: found.slice(0, limit), awaited_agents: awaited });
    }
    const chosen = (agents ?? []).filter(({ id }) => value('slave_id', id) === id);
    const responses: Readonly<Record<string, unknown>> = {
      '/overview': { frameworks: frameworks ?? [], completed_frameworks: completed ?? [] },
      '/slaves': { slaves: chosen.map((agent) => ({ active: true, ...agent })) },
      '/roles': { roles: (roles ?? []).map((name) => ({ name })) },
    };
    return Promise.resolve(responses[url.pathname]);
  };
}

async function find(cluster: FakeCluster, kinds: readonly ObjectKind[], text: string): Promise<string> {
  const { kind, id } = await findObject(clientOf(cluster), kinds, text);
  return `${kind} ${id}`;
}

/** What a command that changes something selects; the error message if it is none. */
async function target(cluster: FakeCluster, kinds: readonly ObjectKind[], text: string): Promise<string> {
  const found = await findTarget(clientOf(cluster), kinds, text).catch((error: unknown) => error);
  return found instanceof Error ? found.message : (found as ClusterObject).id;
}

async function failure(cluster: FakeCluster, kinds: readonly ObjectKind[], text: string): Promise<MeteError> {
  const error: unknown = await find(cluster, kinds, text).catch((why: unknown) => why);
  assert.ok(error instanceof MeteError, String(error));
  return error;
}

const CLUSTER: FakeCluster = {
  tasks: [
    { id: 'web.1', name: 'web' },
    { id: 'web.12', name: 'web', state: 'TASK_FAILED' },
    { id: 'db-77', name: 'postgres' },
  ],
  frameworks: [{ id: 'M-0001', name: 'marathon' }],
  completed: [
    { id: 'M-0000', name: 'marathon' },
    { id: 'M-0002', name: 'pi' },
  ],
  agents: Array.from({ length: 12 }, (_, i) => ({ id: `M-S${i}`, hostname: `node${i}` })),
  roles: ['eng', 'eng/web', '*'],
};

test('objects are found by id, any unique part of it, or name', async () => {
  assert.equal(await find(CLUSTER, ['task'], 'web.12'), 'task web.12');
  assert.equal(await find(CLUSTER, ['task'], '77'), 'task db-77');
  assert.equal(await find(CLUSTER, ['task', 'framework', 'agent'], 'postgres'), 'task db-77');
  assert.equal(await find(CLUSTER, ['task', 'framework', 'agent'], 'pi'), 'framework M-0002');
  assert.equal(await find(CLUSTER, ['agent'], 'node3'), 'agent M-S3');
  assert.equal(await find(CLUSTER, ['role'], 'eng'), 'role eng');
  assert.equal(await find(CLUSTER, ['task', 'role'], 'eng/web'), 'role eng/web');
});

test('a short text matches neither the inside of a word nor the generated end of an id', async () => {
  const cluster = { tasks: [{ id: 'db.1.my480myv', name: 'db.1' }] };
  for (const text of ['v', 'b']) await assert.rejects(find(cluster, ['task'], text), /no id or name matches/);
  for (const text of ['db', '0myv']) assert.equal(await find(cluster, ['task'], text), 'task db.1.my480myv');
});

test('complete ids win over parts of others, and active objects over ended ones', async () => {
  assert.equal(await find(CLUSTER, ['task'], 'web.1'), 'task web.1');
  assert.equal(await find(CLUSTER, ['agent'], 'S1'), 'agent M-S1');
  assert.equal(await find(CLUSTER, ['task'], 'web'), 'task web.1');
  assert.equal(await find(CLUSTER, ['framework'], 'marathon'), 'framework M-0001');
});

test('commands that change an object accept complete ids and names, and short forms of generated ids', async () => {
  const master = '3fb3a91d-330d-4688-b697-949fb5f8b804';
  const uuid = '0c4e5f7a-1111-4222-8333-944444444444';
  const cluster: FakeCluster = {
    tasks: [{ id: 'payments-prod' }, { id: `${master}-0007-driver`, name: 'driver of pi' }, { id: uuid, name: 'cron' }],
    frameworks: [{ id: `${master}-0007`, name: 'marathon' }],
    agents: [1, 12].map((i) => ({ id: `${master}-S${i}`, hostname: `node${i}.example.com`, port: 5050 + i })),
  };
  const work: readonly ObjectKind[] = ['task', 'framework'];
  assert.equal(await target(cluster, work, 'payments-prod'), 'payments-prod');
  assert.equal(await target(cluster, work, 'marathon'), `${master}-0007`);
  assert.equal(await target(cluster, work, '0007'), `${master}-0007`);
  assert.equal(await target(cluster, work, '0007-driver'), `${master}-0007-driver`);
  assert.equal(await target(cluster, work, '0c4e5f7a'), uuid);
  for (const host of ['S1', 'node1', 'node1.example.com', 'NODE1.example.com:5051']) {
    assert.equal(await target(cluster, ['agent'], host), `${master}-S1`);
  }
  for (const part of ['payments', 'prod', '0', '7', 'driver', 'pi', '0c4e5f']) {
    assert.match(await target(cluster, work, part), /^NOT_FOUND: .* it is not a complete id or name; did you mean:\n/);
  }
  assert.match(await target(cluster, ['agent'], '1'), /did you mean:\n {2}agent .*-S1 .*\n {2}agent .*-S12 /);
});

test('a task and a framework of the same name are not mistaken for each other', async () => {
  const tasks = [{ id: 'spark.1', name: 'spark', state: 'TASK_FINISHED' }];
  const frameworks = [{ id: 'M-0001', name: 'spark' }];
  const found = await target({ tasks, frameworks }, ['task', 'framework'], 'spark');
  assert.match(found, /it is ambiguous; .*:\n {2}task F-0001\/spark.1 .*\n {2}framework M-0001 \(spark\)/);
});

test('of several runs of a task the newest is found, running ones first', async () => {
  const run = (id: string, endedAt: number, state = 'TASK_FAILED'): FakeTask => ({
    id,
    name: 'nightly',
    state,
    endedAt,
  });
  const notes: string[] = [];
  const latest = async (...tasks: readonly FakeTask[]): Promise<string> =>
    (await findLatest(clientOf({ tasks }), ['task'], 'nightly', (runs, newest) => notes.push(`${runs}: ${newest}`))).id;
  assert.equal(await latest(run('a', 10), run('b', 30), run('c', 20)), 'b');
  assert.match(notes.join(), /^3: task F-0001\/b \(nightly, TASK_FAILED .* ago\)$/);
  assert.equal(await latest(run('a', 10, 'TASK_RUNNING'), run('b', 30), run('c', 5, 'TASK_RUNNING')), 'a');
  assert.equal(await latest(run('a', 10)), 'a');
  assert.equal(notes.length, 2);
  const parts = clientOf({ tasks: [run('x-1', 1), run('x-2', 2)] });
  await assert.rejects(
    findLatest(parts, ['task'], 'x-', () => undefined),
    /ambiguous/,
  );
});

test('an ambiguous text is an error that lists the candidates', async () => {
  const { code, message } = await failure(CLUSTER, ['agent'], 'S');
  assert.equal(code, 'INVALID_ARGUMENT');
  assert.match(message, /agent "S": it is ambiguous; give more of the id:\n {2}agent M-S0 \(node0\)\n/);
  assert.match(message, /\n {2}and 2 more$/);
});

test('an unknown text is an error with a hint', async () => {
  const unknown = await failure(CLUSTER, ['task', 'framework'], 'nginx');
  assert.equal(unknown.code, 'NOT_FOUND');
  assert.match(
    unknown.message,
    /^NOT_FOUND: task or framework "nginx": no id or name matches; see mete tasks, mete frameworks$/,
  );
  const { reason } = await failure({ ...CLUSTER, awaited: 2 }, ['task'], 'nginx');
  assert.match(reason, /^no id or name matches, but 2 agents have not reregistered since the failover; tasks there /);
  assert.match((await failure(CLUSTER, ['task'], 'postgre')).hint, /did you mean:\n {2}task F-0001\/db-77 \(postgres/);
  assert.equal((await failure(CLUSTER, ['task'], '')).code, 'INVALID_ARGUMENT');
});

test('FRAMEWORK/TASK selects among equal ids', async () => {
  const tasks = [
    { id: '0', framework: 'M-0001' },
    { id: '0', framework: 'M-0002' },
  ];
  const frameworks = [
    { id: 'M-0001', name: 'spark' },
    { id: 'M-0002', name: 'pi' },
  ];
  const { hint } = await failure({ tasks, frameworks }, ['task'], '0');
  assert.match(hint, /select one:\n {2}task M-0001\/0 \(TASK_RUNNING\)\n {2}task M-0002\/0/);
  const { record } = await findObject(clientOf({ tasks, frameworks }), ['task'], 'pi/0');
  assert.equal(record.framework_id, 'M-0002');
  assert.equal((await failure({ tasks, frameworks }, ['task'], 'pi/1')).code, 'NOT_FOUND');
});

test('candidates that have ended are listed with their age', async () => {
  const now = Date.now() / 1000;
  const ended = (framework: string, age: number): FakeTask => ({
    id: 'pi',
    framework,
    state: 'TASK_FAILED',
    endedAt: now - age,
  });
  const { hint } = await failure({ tasks: [ended('F-1', 30), ended('F-2', 7200)] }, ['task'], 'pi');
  assert.match(hint, /\n {2}task F-1\/pi \(TASK_FAILED 3\ds ago\)\n {2}task F-2\/pi \(TASK_FAILED 2h ago\)$/);
});

test('a complete id is found among more matches than the master returns; a part of an id is not', async () => {
  const tasks = Array.from({ length: 30 }, (_, i) => ({ id: `task-${i}` }));
  assert.equal(await find({ tasks, limit: 1 }, ['task'], 'task-2'), 'task task-2');
  assert.match((await failure({ tasks, limit: 1 }, ['task'], 'sk-2')).hint, /and 10 more$/);
});

test('a complete name is found among more matches than the master returns', async () => {
  const tasks = Array.from({ length: 30 }, (_, i) => ({ id: `${i}.shop`, name: i === 20 ? 'shop' : `shop-${i}` }));
  assert.equal(await find({ tasks, limit: 5 }, ['task'], 'shop'), 'task 20.shop');
  const frameworks = [{ id: 'M-0001', name: 'shop-' }];
  assert.equal(await find({ tasks, frameworks, limit: 5 }, ['task', 'framework'], 'shop-'), 'framework M-0001');
  const equal = tasks.map(({ id }) => ({ id, name: 'shop' }));
  assert.match((await failure({ tasks: equal, limit: 5 }, ['task'], 'shop')).hint, /and 25 more$/);
});

test('control characters in names do not reach the terminal', async () => {
  const agents = [
    { id: 'S1', hostname: 'a\u001b[2J' },
    { id: 'S2', hostname: 'b\nc' },
  ];
  const { message } = await failure({ agents }, ['agent'], 'S');
  assert.ok(!message.includes('\u001b') && message.includes('agent S2 (b c)'), message);
});

test('the agents of a command are found with one list of all agents', async () => {
  const names = Array.from({ length: 50 }, (_, i) => `host${i}`);
  const answer = clientOf({ agents: names.map((hostname, i) => ({ id: `M-S${i}`, hostname })) });
  const lists: string[] = [];
  const counting: MasterClient = (path) => {
    if (path === '/slaves') lists.push(path);
    return answer(path);
  };
  const found = await findTargets(counting, ['agent'], names);
  assert.deepEqual(
    found.map(({ name }) => name),
    names,
  );
  assert.equal(lists.length, 1);
  await assert.rejects(findTargets(counting, ['agent'], ['host1', 'nobody']), /nobody.*no id or name matches/);
});

test('a job that still waits for its first task is found by the name that its user gave', async () => {
  const cluster = {
    frameworks: ['next', 'next-2'].map((name, i) => ({ id: `M-000${i + 1}`, ...commandFramework(name) })),
  };
  for (const search of [find, target]) assert.match(await search(cluster, ['task', 'framework'], 'next'), /M-0001$/);
  assert.match(await target(cluster, ['task', 'framework'], '2'), /not a complete id or name/);
  assert.equal(await target({ ...cluster, tasks: [{ id: 'next' }] }, ['task', 'framework'], 'next'), 'next');
});
