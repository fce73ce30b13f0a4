/** The program as used by people and scripts: tables, JSON, HTTP, exit codes, interrupts, clusters for one job. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { type Cluster, FAST, PORTABLE, startCluster } from './cluster.js';
import { endOf, type Ground, NOVEL, openGround, type Running, waitFor } from './ground.js';
import { countedBySystem } from './words.js';

const KIND = FAST.missing === false ? FAST : PORTABLE;

let ground: Ground;
let cluster: Cluster;

before(async () => {
  ground = await openGround();
  cluster = await startCluster(ground, KIND);
});
after(() => ground.close());

/** A job that runs until it is stopped, with a running task. */
async function startEndless(): Promise<Running> {
  const running = ground.start(['run', '--master', cluster.master, 'pi', '--tasks', '2', '--points', '1000000000000']);
  const hasTask = async (): Promise<boolean> =>
    (await cluster.state()).frameworks.some(({ tasks }) => tasks.some(({ state }) => state === 'TASK_RUNNING'));
  await waitFor('a task that runs', hasTask, () => running.output);
  return running;
}

test('[F6] tables and JSON of the state of a master; METE_MASTER selects the master', async () => {
  const env = { METE_MASTER: cluster.master };
  const job = await startEndless();
  const tables = {
    agents: [
      /^ID\tHOST\tSTATE\tTOTAL\tUSED\tOFFERED\tRELEASE\tDEVICES\tDETAIL\n/,
      /\tactive\tcpus:1; mem:1024; disk:100/,
    ],
    frameworks: [
      /^ID\tNAME\tROLES\tSTATE\tTASKS\tUSED\tOFFERED\tWAITS FOR\n/,
      /\tmete pi\t\*\tactive\t2\tcpus:2; mem:128\t/,
    ],
    tasks: [/^ID\tNAME\tFRAMEWORK\tAGENT\tSTATE\tRESOURCES\n/, /\tTASK_RUNNING\tcpus:1; mem:32\n/],
    offers: [/^ID\tFRAMEWORK\tAGENT\tROLE\tRESOURCES\n/],
    roles: [/^ROLE\tWEIGHT\tFRAMEWORKS\tALLOCATED\tGUARANTEE\tLIMIT\n/, /^\*\t1\t1\tcpus:2; mem:128\t/m],
    state: [/^FIELD\tVALUE\n/, /^agents\t2 active, 0 unreachable$/m, /^frameworks\t1, 0 completed$/m],
  };
  await Promise.all(
    Object.entries(tables).map(async ([name, patterns]) => {
      const text = await ground.succeed([name], { env });
      for (const pattern of patterns) assert.match(text, pattern, `mete ${name}`);
    }),
  );
  const json = { agents: 'slaves', frameworks: 'frameworks', tasks: 'tasks', roles: 'roles', state: 'frameworks' };
  await Promise.all(
    Object.entries(json).map(async ([name, key]) => {
      const text = await ground.succeed([name, '--json', '--master', cluster.master]);
      const answer = JSON.parse(text) as Record<string, unknown[]>;
      assert.equal(answer[key]?.length, name === 'agents' || name === 'tasks' ? 2 : 1, `mete ${name} --json`);
    }),
  );
  const version = (await cluster.ask<{ mete_version: string }>('/version')).mete_version;
  assert.match(await ground.succeed(['version']), new RegExp(`\\b${version}\\b`));
  job.child.kill('SIGINT');
  await endOf(job, 'the job');
});

test('[F1] health, version and metrics over HTTP, of masters and agents', async () => {
  for (const address of [cluster.master, cluster.agents[0]!.address]) {
    assert.equal((await fetch(`http://${address}/health`)).status, 200);
    assert.equal((await fetch(`http://${address}/no/such/thing`)).status, 404);
    assert.match(await (await fetch(`http://${address}/version`)).text(), /"mete_version":"\d/);
  }
  await ground.succeed(['run', '--master', cluster.master, 'pi', '--tasks', '3', '--points', '10']);
  await cluster.isIdle();
  const master = await cluster.ask<Record<string, number>>('/metrics/snapshot');
  assert.equal(master['master/slaves_active'], 2);
  assert.equal(master['master/cpus_total'], 2);
  assert.equal(master['master/cpus_used'], 0);
  assert.equal(master['master/tasks_finished'], 3);
  const ofAgents = cluster.agents.map(async ({ address }) => {
    const metrics = (await (await fetch(`http://${address}/metrics/snapshot`)).json()) as Record<string, number>;
    assert.equal(metrics['slave/registered'], 1);
    return metrics['slave/tasks_finished']!;
  });
  assert.equal(
    (await Promise.all(ofAgents)).reduce((sum, count) => sum + count),
    3,
  );
});

test('a command on an agent has its output and exit status here', async () => {
  const execute = ['execute', '--master', cluster.master, '--resources', 'cpus:0.5;mem:32'];
  const said = await ground.run([...execute, '--command', 'echo one; echo two >&2; printf three; exit 9']);
  assert.match(said.stdout, /^execute: TASK_RUNNING.*\none\nthree\nexecute: TASK_FAILED.*\n$/);
  assert.deepEqual([said.code, said.stderr], [9, 'two\n']);
  const run = ['run', '--master', cluster.master, '--cpus', '0.5', '--'];
  const [words, missing, signal, long] = await Promise.all([
    ground.run([...run, 'printf', '%s|', '--quiet', 'a  b', '$HOME']),
    ground.run([...run, 'no-such-program']),
    ground.run([...run, 'sh', '-c', 'kill -9 $$']),
    ground.run([...run, 'seq', '100000']),
  ]);
  assert.deepEqual([words.code, words.stdout, words.stderr], [0, '--quiet|a  b|$HOME|', '']);
  assert.equal(missing.code, 127);
  assert.match(missing.stderr, /no-such-program.*not found/);
  assert.equal(signal.code, 137);
  assert.equal(long.stdout, Array.from({ length: 100_000 }, (_, i) => `${i + 1}\n`).join(''));
  const trapping = ['sh', '-c', 'trap "exit 0" TERM; sleep 1000 & wait'];
  const late = await ground.run(['run', '--master', cluster.master, '--task-timeout', '1secs', '--', ...trapping]);
  assert.equal(late.code, 1);
  assert.equal(late.stderr, 'mete: run was killed: it exceeded its time limit (--task-timeout)\n');
  const refused = await ground.run(['run', '--master', cluster.master, '--input', 'x', '--', 'true']);
  assert.match(refused.stderr, /--input \["x"\]: it applies to modules/);
});

test('a full disk and a closed pipe end commands without a stack trace', async () => {
  const run = ['run', '--master', cluster.master, '--cpus', '0.5', '--'];
  const inShell = (line: string, ...command: string[]): ReturnType<Ground['run']> =>
    ground.run([...run, ...command], { through: ['bash', '-c', line, 'bash'] });
  const full = await inShell('"$@" > /dev/full', 'echo', 'text');
  assert.equal(full.code, 74);
  assert.match(full.stderr, /^mete: cannot write to standard output: ENOSPC.*\n$/);
  const closed = await inShell('"$@" | head -n 1; echo "${PIPESTATUS[*]}"', 'yes');
  assert.deepEqual([closed.stdout, closed.stderr], ['y\n141 0\n', '']);
});

test('a command reads the standard input of mete run, and needs not read all of it', async () => {
  const run = ['run', '--master', cluster.master, '--cpus', '0.5', '--'];
  const piped = (line: string, ...command: string[]): ReturnType<Ground['run']> =>
    ground.run([...run, ...command], { through: ['bash', '-c', `${line} | "$@"`, 'bash'] });
  assert.equal((await piped('seq 300000', 'wc', '-l')).stdout.trim(), '300000');
  assert.equal((await piped('yes', 'head', '-n', '1')).stdout, 'y\n');
});

test('[F3] one command: states, environment, exit code, and a timeout', async () => {
  const execute = ['execute', '--master', cluster.master, '--resources', 'cpus:0.5;mem:32'];
  const out = join(ground.directory, 'said');
  const say = ['--name', 'say', '--env', 'WORD=hi', '--env', 'MORE=a=b', '--command', `echo "$WORD $MORE" > ${out}`];
  const stdout = await ground.succeed([...execute, ...say]);
  assert.match(stdout, /^say: TASK_RUNNING, on .*\nsay: TASK_FINISHED, on .*SOURCE_EXECUTOR\n$/);
  assert.equal(readFileSync(out, 'utf8'), 'hi a=b\n');
  const failed = await ground.run([...execute, '--command', 'exit 7']);
  assert.equal(failed.code, 7);
  assert.match(failed.stdout, /^execute: TASK_FAILED, on .*7/m);
  const killed = await ground.run([...execute, '--command', 'sleep 1000', '--kill-after', '100ms']);
  assert.equal(killed.code, 143);
  assert.match(killed.stdout, /^execute: TASK_FAILED.*REASON_MAX_COMPLETION_TIME_REACHED/m);
  assert.match(killed.stderr, /^mete: execute was killed: it exceeded its time limit \(--kill-after\)$/m);
  const misnamed = await ground.run([...execute, '--resources', 'cpu:1', '--command', 'true']);
  assert.equal(misnamed.code, 64);
  assert.match(misnamed.stderr, /--resources "cpu": no agent offers .*did you mean cpus\?/);
  const waiting = ground.start([...execute, '--resources', 'cpus:64', '--command', 'true']);
  const hasFramework = async (): Promise<boolean> => (await cluster.state()).frameworks.length > 0;
  await waitFor('the framework', hasFramework, () => waiting.output);
  const isTold = (): boolean => /needs 64 cpus; the largest agent has \d/.test(waiting.output.stderr);
  await waitFor('word that no offer is large enough', isTold, () => waiting.output);
  waiting.child.kill('SIGINT');
  assert.equal((await endOf(waiting, 'the command')).code, 130);
  await cluster.isIdle();
  assert.equal((await ground.run([...execute.slice(0, 3)])).code, 64);
});

test('Ctrl-C on a module: exit code 130, the framework is removed and its executors exit', async () => {
  const job = await startEndless();
  const { id } = (await cluster.state()).frameworks[0]!;
  job.child.kill('SIGINT');
  const { code, stdout, stderr } = await endOf(job, 'the job');
  assert.deepEqual([code, stdout], [130, '']);
  assert.match(stderr, /cancelled/);
  await cluster.isIdle();
  assert.ok((await cluster.state()).completed_frameworks.some((framework) => framework.id === id));
  await ground.nothingButLives(
    ground
      .processes()
      .map(({ pid }) => pid)
      .filter((pid) => pid !== job.pid),
  );
});

test('the resources of a killed module are released at once, and its executors exit', async () => {
  const job = await startEndless();
  const { id } = (await cluster.state()).frameworks[0]!;
  job.child.kill('SIGKILL');
  await endOf(job, 'the job');
  await cluster.isIdle();
  assert.ok((await cluster.state()).completed_frameworks.some((framework) => framework.id === id));
  assert.equal((await cluster.ask<Record<string, number>>('/metrics/snapshot'))['master/cpus_used'], 0);
  const left = (): number => cluster.agents.flatMap((agent) => cluster.executorsOf(agent)).length;
  await waitFor(
    'the executors to end',
    () => left() === 0,
    () => ground.processes(),
  );
});

test('exit codes: 64 usage error, 70 internal error, 75 temporary failure', async () => {
  const busy = createServer();
  await new Promise<void>((done) => busy.listen(0, '127.0.0.1', done));
  const { port } = busy.address() as { port: number };
  const unreachable = `127.0.0.1:1`;
  const cases: readonly (readonly [code: number, args: string[], says: RegExp])[] = [
    [64, ['no-such-command'], /unknown command/],
    [64, ['run', '--master', unreachable, 'no-such-job'], /no such module or file/],
    [64, ['run', '--master', unreachable, 'wordcount'], /input/],
    [64, ['run', '--master', unreachable, 'wordcount', '--input', '/no/such/file'], /no\/such\/file/],
    [64, ['run', '--master', unreachable, 'pi', '--tasks', 'many'], /tasks/],
    [64, ['master', '--port', '70000'], /port/],
    [70, ['master', '--ip', '127.0.0.1', '--port', '0', '--engine', 'native'], /ENGINE_UNAVAILABLE/],
    [75, ['agents', '--master', unreachable], /no response from a master/],
    [75, ['run', '--master', unreachable, '--connect-timeout', '100ms', 'pi'], /failed/],
    [75, ['execute', '--master', unreachable, '--connect-timeout', '100ms', '--command', 'true'], /master responded/],
    [75, ['run', '--master', unreachable, 'pi'], /connection refused/],
    [75, ['execute', '--master', unreachable, '--command', 'true'], /127\.0\.0\.1:1.*connection refused/],
    [75, ['up', '--agents', '1', '--port', String(port)], /^mete: ADDRESS_IN_USE: .*use another port/],
    [64, ['execute', '--master', unreachable, '--command', 'true', '--env', 'x'], /no name or no value/],
    [75, ['master', '--ip', '127.0.0.1', '--port', String(port)], /ADDRESS_IN_USE/],
  ];
  await Promise.all(
    cases.map(async ([code, args, says]) => {
      const ended = await ground.run(args, { env: { METE_ADDON: '/no/such/addon.node' } });
      assert.equal(ended.code, code, `mete ${args.join(' ')}: ${ended.stderr}`);
      assert.match(ended.stderr, says);
      assert.equal(
        ended.stderr
          .trimEnd()
          .split('\n')
          .filter((line) => line.startsWith('    at ')).length,
        0,
      );
    }),
  );
  busy.close();
});

test('a cluster for one module exits with the status of the module and leaves nothing', async () => {
  const ownGround = await openGround();
  try {
    const local = ['run', '--agents', '2', '--transport', KIND.transport, '--local', 'wordcount'];
    const shown = await ownGround.succeed([...local, '--top', '3', '--input', NOVEL]);
    assert.equal(shown, `${countedBySystem([NOVEL]).toString('utf8').split('\n').slice(0, 3).join('\n')}\n`);
    assert.equal((await ownGround.run([...local, '--input', '/no/such/file'])).code, 64);
    await ownGround.nothingButLives([]);
    assert.deepEqual(readdirSync(ownGround.directory), []);
  } finally {
    await ownGround.close();
  }
});

test('a cluster starts again in its work directory, also with a larger share of the machine', async () => {
  const ownGround = await openGround();
  const flags = ['--port', '0', '--transport', KIND.transport, '--agents', '1', '--work-dir', 'cluster'];
  try {
    const ids = new Set<string>();
    for (const resources of [['--resources', 'cpus:1;mem:1;disk:1;ports:[31000-31001]'], [], []]) {
      const up = ownGround.start(['up', ...flags, ...resources]);
      const address = () => /^mete master on http:\/\/([\d.:]+)/m.exec(up.output.stdout)?.[1];
      const master = await waitFor('the cluster to be up', address, () => up.output);
      const agent = async () =>
        /^(\S+)\t\S+\tactive/m.exec(await ownGround.succeed(['agents', '--master', master]))?.[1];
      ids.add(await waitFor('the agent', agent));

      up.child.kill('SIGINT');
      await endOf(up, 'mete up');
    }
    assert.equal(ids.size, 1);
  } finally {
    await ownGround.close();
  }
});

test('a cluster in a copied work directory, and the job that has a volume there, name the command that confirms it', async () => {
  const ownGround = await openGround();
  const start = async (workDir: string) => {
    const up = ownGround.start([
      'up',
      '--port',
      '0',
      '--transport',
      KIND.transport,
      '--agents',
      '1',
      '--work-dir',
      workDir,
    ]);
    const address = () => /^mete master on http:\/\/([\d.:]+)/m.exec(up.output.stdout)?.[1];
    const master = await waitFor('the cluster to be up', address, () => up.output);
    return { up, mete: (...words: string[]) => ownGround.succeed([...words, '--master', master]) };
  };
  try {
    const db = { name: 'db', command: 'exec sleep 600', restart: 'always', role: 'db', shutdownDelay: '0s' };
    writeFileSync(
      join(ownGround.directory, 'db.json'),
      JSON.stringify({ ...db, volume: { path: 'data', size: '1MB' } }),
    );
    const first = await start('first');
    await first.mete('apply', '--yes', 'db.json');
    await waitFor('the database', async () => (await first.mete('jobs')).includes('1/1 running'));
    first.up.child.kill('SIGINT');
    await endOf(first.up, 'mete up');
    assert.doesNotMatch(first.up.output.stderr, /resolve/);

    execFileSync('cp', ['-a', 'first', 'copy'], { cwd: ownGround.directory });
    const { up, mete } = await start('copy');
    const command = /mete agent resolve \S+ --keep 127\.0\.0\.1:\d+/;
    await waitFor(
      'the note',
      () => command.test(up.output.stderr),
      () => up.output,
    );
    assert.match(await mete('jobs'), command);
  } finally {
    await ownGround.close();
  }
});

test('[F2] a cluster exits on Ctrl-C, and when the process that started it is killed', async () => {
  const ownGround = await openGround();
  try {
    for (const signal of ['SIGINT', 'SIGKILL'] as const) {
      const up = ownGround.start(['up', '--port', '0', '--transport', KIND.transport, '--log-level', 'warn']);
      const master = await waitFor(
        'the cluster to be up',
        () => /^mete master on http:\/\/([\d.:]+), 2 agents/m.exec(up.output.stdout)?.[1],
        () => up.output,
      );
      const job = ownGround.start(['run', '--master', master, 'pi', '--tasks', '2', '--points', '1000000000000']);
      const isExecutor = / executor( --jobs)?$/;
      const executors = (): boolean => ownGround.processes().some(({ command }) => isExecutor.test(command));
      await waitFor('executors', executors, () => ownGround.processes());
      up.child.kill(signal);
      const { code } = await endOf(up, 'mete up');
      assert.equal(code, signal === 'SIGINT' ? 0 : null);
      await ownGround.nothingButLives([job.pid]);
      job.child.kill('SIGINT');
      assert.notEqual((await endOf(job, 'the job without its cluster')).code, 0);
      if (signal === 'SIGINT') assert.deepEqual(readdirSync(ownGround.directory), []);
    }
  } finally {
    await ownGround.close();
  }
});

/**
 * The command prefix that starts a program with an empty directory instead of the real one, or the reason why it is
 * unavailable.
 */
function blindTo(directory: string): { through: string[] } | { reason: string } {
  const script = 'mount -t tmpfs none "$1" && shift && exec "$@"';
  for (const flags of [['-m'], ['-r', '-m']]) {
    const through = ['unshare', ...flags, 'sh', '-c', script, 'sh', directory];
    const { status } = spawnSync(through[0]!, [...through.slice(1), 'test', '!', '-e', join(directory, 'novel.txt')]);
    if (status === 0) return { through };
  }
  return { reason: 'no mount namespaces here (unshare -m): agents cannot be kept from seeing the input' };
}

test('agents without access to the input read it from the framework', async (t: TestContext) => {
  const hidden = join(ground.directory, 'hidden');
  mkdirSync(hidden);
  const input = join(hidden, 'novel.txt');
  copyFileSync(NOVEL, input);
  const blind = blindTo(hidden);
  if ('reason' in blind) {
    t.diagnostic(`NOT TESTED: ${blind.reason}`);
    t.skip(blind.reason);
    return;
  }
  const blindCluster = await startCluster(ground, KIND, { agents: 0 });
  await Promise.all([0, 1].map(() => blindCluster.addAgent([], { through: blind.through })));
  for (const { running } of blindCluster.agents) {
    assert.deepEqual(readdirSync(`/proc/${running.pid}/root${hidden}`), []);
  }
  const out = join(ground.directory, 'remote.tsv');
  const work = ['wordcount', '--input', input, '--copies', '5', '--out', out];
  await ground.succeed(['run', '--master', blindCluster.master, ...work]);
  assert.deepEqual(readFileSync(out), countedBySystem([input], 5));
});
