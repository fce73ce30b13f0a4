/** The commands with which operators work with a cluster, on real processes. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { type Cluster, FAST, PORTABLE, startCluster } from './cluster.js';
import { endOf, type Ground, openGround, type Running, waitFor } from './ground.js';

const KIND = FAST.missing === false ? FAST : PORTABLE;

describe('commands for operators', { timeout: 300_000 }, () => {
  let ground: Ground;
  let cluster: Cluster;
  before(async () => {
    ground = await openGround();
    cluster = await startCluster(ground, KIND, { agents: 1, resources: 'cpus:4;mem:4096;disk:100' });
  });
  after(() => ground.close());

  const onMaster = (): string[] => ['--master', cluster.master];
  const execute = (name: string, command: string): Running =>
    ground.start(['execute', '--name', name, '--command', command, ...onMaster()]);
  const mete = (...args: string[]): Promise<string> => ground.succeed([...args, ...onMaster()]);
  /** The list that a command prints with `--json`. */
  const listed = async (...args: string[]): Promise<readonly Record<string, unknown>[]> =>
    JSON.parse(await mete(...args, '--json')) as Record<string, unknown>[];
  const isRunning = (name: string): Promise<unknown> => {
    const isListed = async (): Promise<boolean> =>
      (await cluster.ask<{ tasks: { state: string }[] }>(`/tasks?task_id=${name}`)).tasks[0]?.state === 'TASK_RUNNING';
    return waitFor(`task ${name} to run`, isListed);
  };

  test('logs, files, status and kill of a task', async () => {
    const running = execute('web', 'printf "one\\ntwo\\n"; echo oops >&2; mkdir sub; echo x > sub/file; sleep 1000');
    await isRunning('web');
    await waitFor('output', async () => (await mete('logs', 'web')) === 'one\ntwo\n');
    assert.equal(await mete('logs', 'web', '--tail', '1'), 'two\n');
    assert.equal(await mete('logs', 'web', '--stderr'), 'oops\n');
    assert.match(await mete('files', 'web'), /^drwx.*\tsub\/$/m);
    assert.match(await mete('files', 'web', 'sub'), /\t2\t.*\tfile$/m);
    assert.equal(await mete('files', 'web', 'sub/file'), 'x\n');
    const missing = await ground.run(['files', 'web', 'sub/none', ...onMaster()]);
    assert.match(missing.stderr, /no such file or directory/);
    assert.equal(missing.code, 64);

    const following = ground.start(['logs', '-f', 'web', ...onMaster()]);
    await waitFor('followed output', () => following.output.stdout === 'one\ntwo\n');
    assert.match(await mete('kill', 'web', '--dry-run'), /^would kill task web$/m);
    assert.match(await mete('status', 'web'), /^State +TASK_RUNNING$/m);
    assert.match(await mete('kill', 'web', '--grace-period', '1s'), /^killed task web: TASK_KILLED$/m);
    assert.equal((await endOf(following, 'mete logs -f')).code, 143, 'the status of the killed task');
    await endOf(running, 'mete execute');
    assert.match(await mete('status', 'web'), /^State +TASK_KILLED$[^]*\tTASK_RUNNING\t[^]*\tTASK_KILLED\t/m);
    assert.match(await mete('kill', 'web'), /has already ended/);
  });

  test('a failed task names its reason; an unknown one is a usage error', async () => {
    await endOf(execute('broken', 'echo no disk >&2; exit 3'), 'mete execute');
    assert.match(await mete('status', 'broken'), /^Reason +Command exited with status 3/m);
    const logs = await ground.run(['logs', 'broken', ...onMaster()]);
    assert.deepEqual([logs.code, logs.stdout], [0, '']);
    assert.match(logs.stderr, /stdout is empty; mete logs --stderr broken prints stderr/);
    const overview = await mete('status');
    assert.match(overview, /^Agents +1 active$[^]*^Latest failures:$[^]*^broken\t.*status 3/m);
    const unknown = await ground.run(['status', 'nothing-like-it', ...onMaster()]);
    assert.equal(unknown.code, 64);
    assert.match(unknown.stderr, /no id or name matches; see mete tasks/);
  });

  test('a framework is removed with its tasks', async () => {
    const running = execute('long', 'sleep 1000');
    await isRunning('long');
    assert.match(await mete('status', 'mete execute long'), /^Tasks +1 TASK_RUNNING$/m);
    assert.match(await mete('kill', 'mete execute long'), /^removed framework \S+ \(mete execute long\) with 1 task$/m);
    assert.notEqual((await endOf(running, 'mete execute')).code, 0);
    await cluster.isIdle();
  });

  test('an agent is deactivated, drained and reactivated', async () => {
    const running = execute('held', 'sleep 1000');
    await isRunning('held');
    assert.match(await mete('agent', 'deactivate', 'S0'), /^deactivated agent \S+-S0 /m);
    assert.match(await mete('agent', 'deactivate', 'S0'), /is already deactivated$/m);
    assert.match(await mete('status', 'S0'), /^State +deactivated$[^]*^held\t.*TASK_RUNNING/m);
    const plan = await mete('agent', 'drain', 'S0', '--dry-run');
    assert.match(plan, /^would drain agent \S+-S0 \S+ with 1 task$[^]*^held\t/m);
    assert.match(await mete('status', 'held'), /^State +TASK_RUNNING$/m, 'a dry run changes nothing');
    assert.match(await mete('agent', 'drain', 'S0', '--max-grace-period', '1s'), /^drained agent/m);
    await endOf(running, 'mete execute');
    assert.match(await mete('status', 'held'), /^Reason .*REASON_AGENT_DRAINING/m);
    assert.match(await mete('agent', 'undrain', 'S0'), /^reactivated agent/m);
    assert.match(await mete('status', 'S0'), /^State +active$/m);
  });

  test('quotas and weights are set, shown and removed', async () => {
    const plan = await mete('quota', 'set', 'eng', '--guarantee', 'cpus:1', '--dry-run');
    assert.match(plan, /^would set the quota of role eng: guarantee cpus:1, limit none/);
    assert.equal(await mete('quota'), 'ROLE\tGUARANTEE\tLIMIT\tCONSUMED\n');
    await mete('quota', 'set', 'eng', '--guarantee', 'cpus:1');
    await mete('quota', 'set', 'eng', '--limit', 'cpus:2;mem:0');
    assert.match(await mete('quota', 'show'), /^eng\tcpus:1\tcpus:2; mem:0\t$/m);
    const beyond = await ground.run(['quota', 'set', 'ads', '--guarantee', 'cpus:100', ...onMaster()]);
    assert.equal(beyond.code, 64);
    assert.match(beyond.stderr, /exceed cluster capacity/);
    const part = await ground.run(['quota', 'remove', 'en', ...onMaster()]);
    assert.deepEqual([part.code, /there is no such role/.test(part.stderr)], [64, true]);
    await mete('quota', 'remove', 'eng');
    assert.equal(await mete('quota'), 'ROLE\tGUARANTEE\tLIMIT\tCONSUMED\n');
    assert.match(await mete('weight', 'set', 'eng', '2.5'), /^set the weight of role eng: 2.5 \(before: 1\)$/m);
    assert.match(await mete('weight', 'show'), /^eng\t2.5$/m);
  });

  test('resources are reserved for a role, and volumes created on them', async () => {
    const plan = await mete('reserve', 'add', 'S0', 'eng', 'cpus:1;disk:50', '--dry-run');
    assert.match(plan, /^would reserve cpus:1; disk:50 on agent \S+-S0 \(.*\) for role eng$/m);
    const early = await ground.run(['volume', 'create', 'S0', 'eng', 'db', '20', ...onMaster()]);
    assert.equal(early.code, 75);
    assert.match(early.stderr, /no unused disk that is reserved for role eng; mete reserve add S0 eng disk:20/);
    await mete('reserve', 'add', 'S0', 'eng', 'cpus:1;disk:50');
    assert.match(await mete('reserve'), /^\S+-S0\t.*\teng\tcpus:1; disk:50\tdynamic\t$/m);
    const [created] = await listed('volume', 'create', 'S0', 'eng', 'db', '20', '--path', 'data');
    assert.deepEqual([created?.['action'], created?.['id'], created?.['size_mb']], ['create', 'db', 20]);
    const [volume, ...others] = await listed('volume');
    assert.deepEqual([others, volume?.['role'], volume?.['path'], volume?.['used']], [[], 'eng', 'data', false]);
    const beyond = await ground.run(['reserve', 'remove', 'S0', 'eng', 'disk:40', ...onMaster()]);
    assert.match(beyond.stderr, /only cpus:1; disk:30 is reserved and unused/);
    assert.match(await mete('volume', 'destroy', 'S0', 'db'), /^destroyed volume db \(20 MB\) of role eng/m);
    assert.match(await mete('reserve', 'remove', 'S0', 'eng', 'cpus:0.5'), /^unreserved cpus:0.5 of role eng/m);
    assert.match(await mete('reserve', 'remove', 'S0', 'eng'), /^unreserved cpus:0.5; disk:50 of role eng/m);
    assert.equal(await mete('reserve', 'show', 'S0'), 'AGENT\tHOST\tROLE\tRESOURCES\tTYPE\tPRINCIPAL\n');
    const unknown = await ground.run(['reserve', 'remove', 'S0', 'eng', ...onMaster()]);
    assert.deepEqual([unknown.code, /has no reservation for it/.test(unknown.stderr)], [64, true]);
  });

  test('data is printed as a table, as JSON or for spreadsheets; changes as JSON', async () => {
    const table = await mete('agents', '-o', 'table');
    assert.match(table, /^ID +HOST +STATE +VERSION +CPUS +MEM +DISK +OFFERED\nS0 +\S+ +active +\d+\.\d+\.\d+ +0\/4 /);
    assert.match(
      await mete('agents', '--output', 'tsv'),
      /^ID\tHOST\tSTATE\tTOTAL\tUSED\tOFFERED\tRELEASE\tDEVICES\tDETAIL\n\S+-S0\t/,
    );
    assert.equal(await mete('roles', '-o', 'json'), await mete('roles', '--json'));
    assert.match(await mete('status', 'broken', '-o', 'tsv'), /^FIELD\tVALUE\nTask\tbroken\n/);
    const both = await ground.run(['agents', '--json', '-o', 'tsv', ...onMaster()]);
    assert.deepEqual([both.code, /--json is given, too/.test(both.stderr)], [64, true]);
    const [set] = await listed('weight', 'set', 'ads', '3', '--dry-run');
    assert.deepEqual(set, { action: 'set', kind: 'weight', role: 'ads', weight: 3, dry_run: true });
    const [changed] = await listed('agent', 'deactivate', 'S0');
    assert.deepEqual([changed?.['action'], changed?.['kind']], ['deactivate', 'agent']);
    await mete('agent', 'reactivate', 'S0');
  });

  test('a context replaces --master; completion knows the cluster', async () => {
    await ground.succeed(['context', 'set', 'test', '--master', cluster.master]);
    assert.match(await ground.succeed(['agents']), /-S0\t/);
    const line = ['__complete', 'fish', 'mete agent drain S'];
    assert.match(await ground.succeed(line), /^S0\t/);
    const all = await ground.succeed(['tasks', '--all']);
    assert.equal(all, await ground.succeed(['tasks', '--limit', '500']), 'streamed and listed');
    const { tasks } = JSON.parse(await ground.succeed(['tasks', '--all', '--json'])) as { tasks: unknown[] };
    assert.equal(tasks.length, all.split('\n').length - 2);
    await ground.succeed(['context', 'remove', 'test']);
  });

  test('completion does not wait for a master that does not respond', async () => {
    const times: number[] = [];
    const server = createServer((_, response) => {
      times.push(performance.now());
      response.on('close', () => times.push(performance.now()));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const env = { METE_MASTER: `127.0.0.1:${(server.address() as AddressInfo).port}` };
    assert.equal(await ground.succeed(['__complete', 'bash', 'mete agent drain '], { env }), '');
    await waitFor('the end of the request', () => times.length === 2);
    assert.ok(times[1]! - times[0]! < 6_000, 'it has its own timeout');
    server.close();
  });

  test('a machine is scheduled for maintenance, shut down and admitted again', async () => {
    const agent = await cluster.addAgent(['--hostname', 'old-machine']);
    await waitFor('the agent to register', async () => (await mete('agents')).includes('old-machine'));
    await mete('maintenance', 'schedule', 'old-machine', '--start', '2h', '--duration', '30m');
    assert.match(await mete('maintenance'), /^old-machine \(127.0.0.1\)\tscheduled\t.*\t30mins\t/m);
    const plan = await mete('maintenance', 'start', 'old-machine', '--dry-run');
    assert.match(plan, /^would shut down .*: 1 agent with 0 tasks$/m);
    await mete('maintenance', 'start', 'old-machine');
    await endOf(agent.running, 'the agent');
    assert.match(await mete('maintenance', 'show'), /^old-machine \(127.0.0.1\)\tdown\t/m);
    assert.match(await mete('maintenance', 'stop', 'old-machine'), /^ended the maintenance of old-machine/m);
    const unknown = await ground.run(['maintenance', 'cancel', 'S0', ...onMaster()]);
    assert.equal(unknown.code, 64);
    assert.match(unknown.stderr, /no maintenance is scheduled/);
  });

  test('tasks are selected by state, framework, agent and time', async () => {
    const rows = async (...filters: string[]): Promise<string[]> =>
      (await mete('tasks', ...filters)).trimEnd().split('\n').slice(1);
    const failed = await rows('--state', 'failed');
    assert.equal(failed.length, 1);
    assert.match(failed[0]!, /^broken\tbroken\t.*\tTASK_FAILED\t.*\t\d{4}-.*Z\tCommand exited with status 3/);
    assert.deepEqual(await rows('--framework', 'mete execute broken'), failed);
    assert.deepEqual(await rows('--state', 'failed', '--agent', 'S0', '--since', '1h'), failed);
    assert.deepEqual(await rows('--since', '2999-01-01'), []);
    const one = await ground.run(['tasks', '--limit', '1', ...onMaster()]);
    assert.equal(one.stdout.trimEnd().split('\n').length, 2);
    assert.match(one.stderr, /^mete: 1 of \d+ tasks shown; --all/);
    assert.equal((await rows('--all')).length, (await rows()).length);
    assert.match(await mete('tasks'), /^ID\tNAME\tFRAMEWORK\tAGENT\tSTATE\tRESOURCES\n/, 'as before');
    const unknown = await ground.run(['tasks', '--state', 'sleeping', ...onMaster()]);
    assert.deepEqual([unknown.code, unknown.stdout], [64, '']);
    assert.match(unknown.stderr, /there is no such state; use one of starting, running, /);
  });
});
