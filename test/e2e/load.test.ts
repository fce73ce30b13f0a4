/** Small load tests with `mete load` as a process and the master that it starts, and their reports. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parseEnsembleUrl } from '../../src/base/ensemble-url.js';
import { ZooKeeperSession } from '../../src/platform/ha/zookeeper-session.js';
import type { LoadResult } from '../../src/sim/load/result.js';
import { NO_ZOOKEEPER, startZooKeeper } from '../platform/ha/zookeeper-servers.js';
import { until } from '../wait.js';
import { type Ground, openGround, waitFor } from './ground.js';
import { resultOf, startMaster } from './load-runs.js';

let ground: Ground;
before(async () => {
  ground = await openGround();
});
after(() => ground.close());

const SMALL = ['--agents', '20', '--tasks', '300', '--rate', '1000', '--task-length', '100ms', '--warm-up', '0'];

for (const api of ['native', 'json', 'protobuf']) {
  test(`a small load (${api}) loses no task, reports latencies, and leaves no process`, async () => {
    const flags = ['--api', api, '--master-flag', 'role-sorter=random', '--master-flag', 'reoffer-interval=10ms'];
    const { counts, steady, problems, setup, master } = await resultOf(ground, api, ['steady', ...SMALL, ...flags]);
    assert.deepEqual(problems, []);
    assert.equal(counts.ended, 300);
    assert.equal(setup.parameters.agents, 20);
    assert.deepEqual(setup.parameters.masterFlag, ['role-sorter=random', 'reoffer-interval=10ms']);
    assert.match(master.engine, /^(native|typescript)$/);
    assert.ok(steady['offerLatencyMs.p50']! > 0);
    await ground.nothingButLives([]);
  });
}

test('the variant declines counts the offers of a master that offers every agent again and again', async () => {
  const flags = ['--size', 'declines', '--agents', '20', '--mix', 'eager:2', '--warm-up', '0', '--duration', '3secs'];
  const { counts, steady, problems } = await resultOf(ground, 'declines', [...flags, '--allow-overload']);

  assert.deepEqual(problems, []);
  assert.ok(counts.offers > 10 * counts.launched, `${counts.offers} offers, ${counts.launched} tasks`);
  for (const name of ['offersPerSecond', 'offersPerTask', 'masterOfferMs']) assert.ok(steady[name]! > 0, name);
});

test('frameworks that await each response lose no task', async () => {
  const { counts, awaitsResponses } = await resultOf(ground, 'awaiting', [
    ...SMALL,
    '--api',
    'json',
    '--await-responses',
  ]);
  assert.deepEqual([counts.ended, awaitsResponses], [300, true]);
});

test('readers get the whole state with its labels, before a restart that loses no task', async () => {
  const flags = ['--agents', '30', '--tasks', '300', '--mix', 'service:3', '--step', '500ms', '--restart-at', '1secs'];
  const { reads = [], problems, marks } = await resultOf(ground, 'readers', ['readers', ...flags]);
  assert.deepEqual(problems, []);
  assert.ok(marks.some(({ text }) => text === 'a task submitted at the kill runs'));

  const [none, ...others] = reads;
  assert.deepEqual([none?.name, others.length], ['none', 10]);
  for (const { name, bytes, cpuMs, longestWaitMs } of others)
    assert.ok(bytes! > 0 && cpuMs! > 0 && longestWaitMs > 0, name);
  assert.ok(reads.find(({ name }) => name === '/tasks')!.bytes! > 100 * 600, 'a task without labels has 400 bytes');
});

/** One agent that runs ten tasks per second. */
const TINY = ['--agents', '1*cpus:1;mem:1000', '--job-tasks', '5', '--warm-up', '0'];

test('a growing rate that misses its objective in the first step fails the test', async () => {
  const flags = ['--agents', '5', '--job-tasks', '5', '--task-length', '100ms', '--warm-up', '0', '--step', '2secs'];
  const { code, stdout, stderr } = await ground.run(['load', ...flags, '--until', 'taskLatencyMs.p99 > 0']);

  assert.match(stdout, /^sustained rate +none$/m);
  assert.match(stderr, /^mete: no rate was held/m);
  assert.equal(code, 1);
});

test('a rate that is not held fails the test, which still writes its results', async () => {
  const json = join(ground.directory, 'overload.json');
  const flags = ['--rate', '200', '--drain', '0secs', '--until', 'masterCpus > 100', '--step', '3secs'];
  const { code, stdout } = await ground.run(['load', ...TINY, ...flags, '--json', json]);
  assert.equal(code, 1);
  assert.match(stdout, /^sustained rate +none$/m);
  assert.match(stdout, /^verdict +limited by /m);
  assert.match(stdout, /^task latency p50, p99 +at least /m);
  assert.ok((JSON.parse(readFileSync(json, 'utf8')) as LoadResult).unfinishedTasks! > 100);
});

test("a test that gets no offers gives the master's reason, and blames neither the cluster's size nor the rate", async () => {
  const hosts = join(ground.directory, 'hosts.txt');
  writeFileSync(hosts, 'node1.example\n');
  const flags = [
    '--agents',
    '5',
    '--rate',
    '100',
    '--job-tasks',
    '1',
    '--warm-up',
    '1s',
    '--duration',
    '3s',
    '--drain',
    '1ms',
  ];
  const { code, stdout, stderr } = await ground.run(['load', ...flags, '--master-flag', `whitelist=file://${hosts}`]);

  assert.equal(code, 1);
  assert.match(stderr, /The master's reason: .*5 agents are not whitelisted/);
  assert.match(stdout, /^why tasks wait +.*not whitelisted/m);
  assert.doesNotMatch(stdout + stderr, /cluster's size|lower --rate/);
});

test('a master does not start with a whitelist that it cannot decode', async () => {
  const hosts = join(ground.directory, 'wide-hosts');
  writeFileSync(hosts, 'first.example', 'utf16le');
  const { code, stderr } = await ground.run(['master', '--port', '0', '--registry', 'memory', '--whitelist', hosts]);

  assert.equal(code, 64);
  assert.match(stderr, /--whitelist .*not UTF-8/);
});

test('a test with TLS and a password is an operator of the master that it starts', async () => {
  const file = join(ground.directory, 'password');
  writeFileSync(file, 'ops s3cret', { mode: 0o600 });
  const flags = ['--tls', '--master-flag', `credentials=${file}`, '--credential', file];
  const { counts } = await resultOf(ground, 'password', ['steady', ...SMALL, ...flags]);

  assert.equal(counts.ended, 300);
});

test('tasks that fit no agent are refused before the test', async () => {
  for (const scenario of ['steady', 'jobs']) {
    const { code, stderr } = await ground.run(['load', scenario, ...TINY, '--task-cpus', '2']);
    assert.equal(code, 64);
    assert.match(stderr, /a task of 2 cpus and 32 MB fits no agent.*--task-cpus/);
  }
});

test('a search writes its runs so far, also if it is interrupted', async () => {
  const json = join(ground.directory, 'search.json');
  // With the default limit or a full agent, the next rate would depend on how busy this machine is.
  const flags = ['--rate', '2', '--step', '1secs', '--until', 'taskLatencyMs.p99 >= 100000', '--json', json];
  const running = ground.start(['load', 'max', '--agents', '1', '--job-tasks', '5', '--warm-up', '0', ...flags]);
  await until(() => running.output.stderr.split(/^[\d.]+ tasks\/s: /m).length > 2);
  running.child.kill('SIGINT');
  const { code, stdout } = await running.ended;
  assert.equal(code, 130);
  assert.match(stdout, /^highest rate +none; limit: taskLatencyMs\.p99 >= 100000$/m);
  const { search } = JSON.parse(readFileSync(json, 'utf8')) as LoadResult;
  const [first, second] = search!.trials;
  assert.deepEqual([first!.rate, second!.rate, second!.isRepeat], [2, 2, true], 'the first run has too few tasks');
  await ground.nothingButLives([]);
});

test('compares results and writes one report', async () => {
  const page = join(ground.directory, 'page.html');
  const files = ['native', 'json'].map((name) => join(ground.directory, `${name}.json`));
  assert.match(await ground.succeed(['load', 'compare', ...files, '--html', page]), /^masterTaskMs .*×\)$/m);
  assert.match(readFileSync(page, 'utf8'), /<h1>Load tests compared<\/h1>/);
});

test('plays a trace in real time, until its last task has ended', async () => {
  const file = join(ground.directory, 'jobs.csv');
  const times = Array.from({ length: 40 }, (_, i) => i * 0.02);
  const rows = times.map((at, i) => `${at},${at},${at + 0.1},user${i % 2},t${i},2,10`);
  writeFileSync(file, ['submit,start,finish,user,task,cpu,mem', ...rows].join('\n'));
  const played = ['trace', file, '--agents', '2*cpus:4;mem:100', '--speed-up', '2'];
  const { counts, makespanMs, setup, traceDigest } = await resultOf(ground, 'trace', played);
  assert.equal(counts.ended, 40);
  assert.ok(makespanMs! >= 490, `${makespanMs} ms: the last task comes after 390 ms and takes 100 ms`);
  assert.equal(setup.trace?.speedUp, 2);
  assert.match(traceDigest, /^\w{64}$/);
});

/** What must be back after a failover, in any order. */
const BACK = ['a task submitted at the kill runs', 'all agents have reconnected', 'all frameworks have reconnected'];

function steps(marks: LoadResult['marks']): string[] {
  const texts = marks.map(({ text }) => text);
  return [...texts.slice(0, -3), ...texts.slice(-3).sort()];
}

test('tasks survive a killed and restarted master, and broken connections', async () => {
  const drops = ['--link-drops', '5', '--restart-at', '1secs', '--duration', '2secs', '--warm-up', '0'];
  const many = ['--agents', '20', '--rate', '100', '--job-tasks', '5', '--task-length', '300ms'];
  const { marks } = await resultOf(ground, 'failover', ['failover', ...many, ...drops]);
  assert.deepEqual(steps(marks), ['master killed', 'master serves again', ...BACK]);
});

test('agents and frameworks are replaced, and lost tasks are run again', async () => {
  const some = ['--agents', '20', '--mix', 'churn:5,batch:5'];
  const many = [...some, '--rate', '200', '--job-tasks', '5', '--task-length', '1secs'];
  const turnover = ['--agent-turnover', '10', '--framework-turnover', '5', '--duration', '4secs', '--warm-up', '0'];
  for (const api of ['native', 'json']) {
    const { counts } = await resultOf(ground, `churn-${api}`, ['churn', ...many, ...turnover, '--api', api]);
    assert.ok(counts.agentsLeft > 0 && counts.frameworksLeft > 0 && counts.lost > 0, JSON.stringify(counts));
  }
});

test(
  'one of three masters is killed: another is elected, all agents come back, no task is lost',
  {
    skip: NO_ZOOKEEPER,
  },
  async () => {
    const zooKeeper = await startZooKeeper(1);
    try {
      const elected = ['--zk', zooKeeper.url('/tests'), '--zk-session-timeout', '8secs', '--masters', '3'];
      const kill = ['--restart-at', '1secs', '--duration', '2secs', '--warm-up', '0'];
      const some = ['--agents', '20', '--rate', '100', '--job-tasks', '5', '--task-length', '300ms'];
      for (const api of ['native', 'json']) {
        const flags = ['failover', ...elected, ...some, ...kill, '--api', api];
        const { marks, master } = await resultOf(ground, `elected-${api}`, flags);
        assert.deepEqual(steps(marks), ['master killed', 'new leader elected', 'new leader serves', ...BACK]);
        assert.deepEqual(master.elected, { from: 3, sessionTimeoutMs: 8000 });
      }
      await ground.nothingButLives([zooKeeper.servers[0]!.pid]);
      const zk = new ZooKeeperSession({ url: parseEnsembleUrl(zooKeeper.url('/tests'), 'url'), timeoutMs: 1000 });
      const left = await zk.children('/tests').finally(() => zk.close());
      assert.deepEqual(left, [], 'nothing of the masters stays with ZooKeeper');
    } finally {
      await zooKeeper.close();
    }
  },
);

test('an interrupted test reports its measurements and stops all its processes', async () => {
  const running = ground.start(['load', '--agents', '10', '--rate', '100', '--duration', '1mins']);
  await until(() => /steady/.test(running.output.stderr));
  running.child.kill('SIGINT');
  const { code, stdout, stderr } = await running.ended;
  assert.equal(code, 130, stderr);
  assert.match(stdout, /^tasks ended +\d/m);
  await ground.nothingButLives([]);
});

test("a test leaves the quotas of the user's master as they were", async () => {
  const master = ['--master', await startMaster(ground, ['--registry', 'memory'])];
  await ground.succeed(['quota', 'set', 'role-1', '--limit', 'cpus:7', ...master]);
  const former = await ground.succeed(['quota', 'show', ...master]);

  await resultOf(ground, 'quotas', [...SMALL, '--roles', '2', '--guaranteed', '0.5', ...master]);
  assert.equal(await ground.succeed(['quota', 'show', ...master]), former);
});

test('without required credentials the test fails early with the reason', async () => {
  const secrets = join(ground.directory, 'others');
  writeFileSync(secrets, JSON.stringify({ credentials: [{ principal: 'other', secret: 'x' }] }), { mode: 0o600 });
  for (const [flag, word] of [
    ['agents', 'the agent'],
    ['frameworks', 'Framework at .*'],
  ] as const) {
    const master = await startMaster(ground, [`--authenticate-${flag}`, '--credentials', secrets, '--operators=other']);
    const { code, stderr } = await ground.run(['load', '--master', master, ...SMALL]);
    assert.notEqual(code, 0);
    assert.match(stderr, new RegExp(`${word} is not authenticated.*--principal NAME and --secret-file FILE`));
  }
});

test('a master with authentication accepts tests with credentials, one at a time', async () => {
  const write = (name: string, content: unknown): string => {
    const path = join(ground.directory, name);
    writeFileSync(path, JSON.stringify(content), { mode: 0o600 });
    return path;
  };
  const load = { principal: 'load', secret: 'heavy' };
  const asks = ['readonly', 'readwrite', 'frameworks'].map((realm) => `--authenticate-http-${realm}`);
  const secrets = ['--credentials', write('secrets', { credentials: [load] })];
  const masterFlags = [...asks, '--operators=load', '--authenticate-frameworks', '--authenticate-agents', ...secrets];
  const master = await startMaster(ground, masterFlags);
  const unauthenticated = await ground.run(['load', '--master', master, ...SMALL]);
  assert.notEqual(unauthenticated.code, 0);
  assert.match(unauthenticated.stderr, /authentication with the master .* failed.*--principal and --secret-file/);
  const known = ['--master', master, '--credential', write('load', load)];
  // A master started by the test may require authentication, too.
  const own = masterFlags.map((flag) => flag.replace(/^--/, ''));
  const settings = [...own.slice(0, -2), `credentials=${own.at(-1)!}`].flatMap((flag) => ['--master-flag', flag]);
  await resultOf(ground, 'own', [...known.slice(2), ...SMALL, ...settings]);
  for (const api of ['native', 'json']) {
    const { counts } = await resultOf(ground, `known-${api}`, [
      ...known,
      ...SMALL,
      '--api',
      api,
      '--guaranteed',
      '0.1',
    ]);
    assert.equal(counts.ended, 300);
  }
  // These tasks keep running, soon also on agents of the second test, which must not count them as its own.
  const lasting = ['--agents', '5', '--mix', 'service:2', '--job-tasks', '1', '--rate', '20', '--duration', '2mins'];
  const first = ground.start(['load', ...known, ...lasting]);
  await waitFor(
    'the first test',
    () => /steady/.test(first.output.stderr),
    () => first.output,
  );
  const second = await ground.run(['load', ...known, ...SMALL]);
  assert.notEqual(second.code, 0);
  assert.match(second.stderr, /it is in use: 5 agents and 2 frameworks are active\..*--shared-master/);
  await resultOf(ground, 'shared', [...known, ...SMALL, '--shared-master']);
  first.child.kill('SIGINT');
  await first.ended;
});
