/** An agent with a real master and real executors: command tasks, jobs, and all kinds of exits. */
import assert from 'node:assert/strict';
import { existsSync, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { readProcess } from '../../../src/containers/processes/proc.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { until } from '../../wait.js';
import { CODE, jobTask, partOf, startFramework, type TestFramework } from '../executor/jobs.js';
import { defaultExecutorOf, executorOf, startCluster, type TestCluster, type TestScheduler } from './cluster.js';
import '../../exact-environment.js';

let cluster: TestCluster;
let agent: RunningAgent;
let scheduler: TestScheduler;
let framework: TestFramework;

before(async () => {
  cluster = await startCluster();
  agent = await cluster.addAgent();
  framework = await startFramework(CODE);
  scheduler = await cluster.addFramework();
});

after(async () => {
  await cluster.close();
  await framework.close();
});

function get(path: string, init?: RequestInit): Promise<Response> {
  return fetch(`http://${agent.address}${path}`, init);
}

/** The output lines of a command task; `group`: the id of its default executor. */
async function printed(taskId: string, atLeast = 1, group: string | null = null): Promise<string[]> {
  await scheduler.running(taskId);
  const sandbox = group === null ? await sandboxOf(taskId) : join(await sandboxOf(group), 'tasks', taskId);
  const path = join(sandbox, 'stdout');
  const lines = (): string[] => readFileSync(path, 'utf8').split('\n').slice(0, -1);
  await until(() => lines().length >= atLeast);
  return lines();
}

interface AgentStateView {
  readonly frameworks: readonly {
    readonly id: string;
    readonly executors: readonly { readonly id: string; readonly directory: string; readonly container: string }[];
  }[];
}

/** The sandbox of a running executor. */
async function sandboxOf(executorId: string): Promise<string> {
  const state = (await (await get('/state')).json()) as AgentStateView;
  const executors = state.frameworks.flatMap(({ executors: all }) => all);
  return executors.find(({ id }) => id === executorId)!.directory;
}

function runsOf(executorId: string, agentId: string): string {
  const { frameworkId } = scheduler;
  return join(agent.workDir, `slaves/${agentId}/frameworks/${frameworkId}/executors/${executorId}/runs`);
}

function command(taskId: string, value: string, more: Partial<TaskInfo> = {}): Partial<TaskInfo> {
  return { taskId: taskId as TaskId, command: { value }, ...more };
}

function isAlive(pid: number): boolean {
  const entry = readProcess(pid);
  return entry !== null && entry.state !== 'Z';
}

test('[C35] a command task runs in a sandbox with its environment and reports its exit', async () => {
  const value = 'echo "$GREETING $MESOS_TASK_ID"; echo bad >&2; pwd; exit 3';
  const variables = [{ name: 'GREETING', value: 'hello' }];
  await scheduler.launch([command('alone', value, { command: { value, environment: { variables } } })]);
  await scheduler.running('alone');
  const end = await scheduler.ended('alone');
  assert.equal(end.state, 'TASK_FAILED');
  assert.equal(end.message, 'Command exited with status 3');
  const directory = join(runsOf('alone', end.agentId!), 'latest');
  const lines = readFileSync(join(directory, 'stdout'), 'utf8').split('\n');
  assert.equal(lines[0], 'hello alone');
  assert.equal(statSync(directory).ino, statSync(lines[1]!).ino);
  assert.match(readFileSync(join(directory, 'stderr'), 'utf8'), /bad/);
  const path = encodeURIComponent(join(directory, 'stdout'));
  const read = await get(`/files/read?path=${path}&offset=0&length=5`);
  assert.deepEqual(await read.json(), { data: 'hello', offset: 0 });
});

test('one request has the short outputs of many tasks, and nothing behind a link or of a rotated log', async () => {
  const value = [
    'echo out; echo err >&2',
    'for name in long rotated linked; do mkdir $name; touch $name/stdout $name/stderr; done',
    'head -c 40000 /dev/zero > long/stdout; touch rotated/stdout.1; ln -sf ../stdout linked/stdout; ln -s . alias',
  ].join('; ');
  await scheduler.launch([command('short', value)]);
  await scheduler.ended('short');

  const sandbox = `/frameworks/${scheduler.frameworkId}/executors/short/runs/latest`;
  const others = ['long', 'rotated', 'linked', 'alias', 'missing', '../latest'];
  const body = JSON.stringify({ directories: [sandbox, ...others.map((name) => `${sandbox}/${name}`)] });
  assert.deepEqual(await (await get('/files/outputs', { method: 'POST', body })).json(), {
    outputs: [{ stdout: btoa('out\n'), stderr: btoa('err\n') }, ...others.map(() => null)],
  });
  assert.equal((await get('/files/outputs', { method: 'POST', body: '{"directories": [1]}' })).status, 400);
});

test('[C46] module tasks run in the given executor, with data in both directions; the executor is reused', async () => {
  const executor = executorOf('jobs');
  const first = jobTask(framework, { kind: 'echo', value: 'a' }, { cpus: 0.1 });
  const second = jobTask(framework, { kind: 'echo', value: 'b' }, { cpus: 0.1 });
  await scheduler.launch([first, second].map(({ taskId, data }) => ({ taskId, data: data!, executor })));
  assert.equal(partOf(await scheduler.ended(first.taskId)), 'a');
  assert.equal(partOf(await scheduler.ended(second.taskId)), 'b');
  const states = scheduler.statuses.filter(({ taskId }) => taskId === first.taskId).map(({ state }) => state);
  assert.deepEqual(states, ['TASK_RUNNING', 'TASK_FINISHED']);
  const sandbox = await sandboxOf('jobs');
  const third = jobTask(framework, { kind: 'count' }, { cpus: 0.1 });
  await scheduler.launch([{ taskId: third.taskId, data: third.data!, executor }]);
  await scheduler.ended(third.taskId);
  assert.equal(await sandboxOf('jobs'), sandbox, 'the same run');
  const failing = jobTask(framework, { kind: 'exit' }, { cpus: 0.1 });
  await scheduler.launch([{ taskId: failing.taskId, data: failing.data!, executor }]);
  assert.match((await scheduler.ended(failing.taskId)).message!, /exited with code: 3/);
  assert.equal(await sandboxOf('jobs'), sandbox, 'the executor is still running');
});

test('[C44] a killed task gets SIGTERM, then SIGKILL after the grace period of its policy', async () => {
  const script = (asked: string): string => `trap '${asked}' TERM; echo ready; while :; do sleep 0.05; done`;
  await scheduler.launch([
    command('stubborn', script('echo asked'), { killPolicy: { gracePeriodMs: 2000 } }),
    command('patient', script('echo bye; exit 0')),
  ]);
  await printed('stubborn');
  await printed('patient');
  const sandboxes = [await sandboxOf('stubborn'), await sandboxOf('patient')];
  scheduler.send({ type: 'KILL', taskId: 'stubborn' as TaskId });
  scheduler.send({ type: 'KILL', taskId: 'patient' as TaskId, killPolicy: { gracePeriodMs: 600_000 } });
  const stubborn = await scheduler.ended('stubborn');
  assert.deepEqual([stubborn.state, stubborn.message], ['TASK_KILLED', 'Command terminated with signal Killed']);
  const patient = await scheduler.ended('patient');
  assert.deepEqual([patient.state, patient.message], ['TASK_KILLED', 'Command exited with status 0']);
  const outputs = sandboxes.map((sandbox) => readFileSync(join(sandbox, 'stdout'), 'utf8'));
  assert.deepEqual(outputs, ['ready\nasked\n', 'ready\nbye\n']);
});

test('[B73] a task that exceeds its maximum completion time fails with the reason', async () => {
  await scheduler.launch([command('long', 'exec sleep 1000', { maxCompletionTimeMs: 100 })]);
  const end = await scheduler.ended('long');
  assert.deepEqual([end.state, end.reason], ['TASK_FAILED', 'REASON_MAX_COMPLETION_TIME_REACHED']);
  assert.equal(end.message, 'It exceeded its time limit of 100ms. Command terminated with signal Terminated');
});

test('[C34] a crashed executor fails its tasks, and no process is left', async () => {
  const script = 'echo $$; sleep 1000 & echo $!; (setsid sleep 1000 & echo $!); exec env -i sleep 1000';
  const job = jobTask(framework, { kind: 'loop' });
  await scheduler.launchGroup(defaultExecutorOf('together'), [command('orphan', script)]);
  await scheduler.launch([{ taskId: job.taskId, data: job.data!, executor: executorOf('victim') }]);
  const pids = (await printed('orphan', 3, 'together')).map(Number);
  assert.ok(pids.every(isAlive));
  for (const taskId of ['orphan', job.taskId]) {
    process.kill((await scheduler.running(taskId)).containerStatus!.executorPid!, 'SIGKILL');
  }
  for (const taskId of ['orphan', job.taskId]) {
    const end = await scheduler.ended(taskId);
    assert.deepEqual([end.state, end.reason], ['TASK_FAILED', 'REASON_EXECUTOR_TERMINATED']);
  }
  assert.deepEqual(pids.filter(isAlive), []);
  assert.equal((await scheduler.failureOf('victim')).status, 9);
});

test('[C31] an executor kills its tasks on shutdown and exits in time', async () => {
  const executor = executorOf('leaving');
  const job = jobTask(framework, { kind: 'cooperate' });
  await scheduler.launch([{ taskId: job.taskId, data: job.data!, executor }]);
  const { agentId, containerStatus } = await scheduler.running(job.taskId);
  scheduler.send({ type: 'SHUTDOWN', executorId: executor.executorId, agentId: agentId! });
  assert.equal((await scheduler.ended(job.taskId)).state, 'TASK_KILLED');
  await until(() => !isAlive(containerStatus!.executorPid!));
  const left = await scheduler.failureOf('leaving');
  assert.equal(left.status, 0);
});

test('[C38] [C40] a custom executor runs its command with the variables of executors', async () => {
  const custom = {
    value: 'env > variables; touch "$MESOS_SANDBOX/there"; command -v mete > out; exit 9',
    environment: { variables: [{ name: 'OWN', value: 'mine' }] },
  };
  const executor = { ...executorOf('custom'), command: custom };
  await scheduler.launch([{ taskId: 'never' as TaskId, executor }]);
  const end = await scheduler.ended('never');
  assert.deepEqual([end.state, end.reason], ['TASK_FAILED', 'REASON_EXECUTOR_TERMINATED'], end.message);
  const directory = realpathSync(join(runsOf('custom', end.agentId!), 'latest'));
  const variables = new Map(
    readFileSync(join(directory, 'variables'), 'utf8')
      .split('\n')
      .map((line) => [line.split('=')[0]!, line.slice(line.indexOf('=') + 1)]),
  );
  const expected: Record<string, string> = {
    MESOS_FRAMEWORK_ID: scheduler.frameworkId,
    MESOS_EXECUTOR_ID: 'custom',
    MESOS_AGENT_ID: end.agentId!,
    MESOS_SLAVE_ID: end.agentId!,
    MESOS_AGENT_ENDPOINT: agent.address,
    MESOS_DIRECTORY: directory,
    MESOS_SANDBOX: directory,
    MESOS_CHECKPOINT: '0',
    MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD: '5secs',
    OWN: 'mine',
  };
  for (const [name, value] of Object.entries(expected)) assert.equal(variables.get(name), value, name);
  assert.ok(variables.get('PATH')!.startsWith(`${agent.workDir}/bin:`));
  const own = new Set(['PATH', 'HOME', 'USER', 'LOGNAME', 'SHELL', 'PWD', 'OLDPWD', 'SHLVL', '_', 'LANG', 'TZ']);
  const inherited = Object.keys(process.env).filter((name) => variables.has(name) && !own.has(name));
  assert.deepEqual(inherited, [], 'no other variable of the agent is inherited');
  assert.ok(existsSync(join(directory, 'there')));
  assert.equal(readFileSync(join(directory, 'out'), 'utf8'), `${agent.workDir}/bin/mete\n`);
});

test('[C101] an executor that fails to launch fails its task with the reason', async () => {
  const bad = { ...executorOf('bad'), command: { shell: false, value: '/no/such/program' } };
  const uris = { ...executorOf('uris'), command: { value: 'true', uris: [{ value: 'http://127.0.0.1:2/x' }] } };
  await scheduler.launch([{ taskId: 'bad' as TaskId, executor: bad }]);
  await scheduler.launch([{ taskId: 'uris' as TaskId, executor: uris }]);
  const notFetched = /^Failed to launch container: Failed to fetch all URIs for container '[-0-9a-f]+': .*ECONNREFUSED/;
  for (const [taskId, text] of [
    ['bad', /ENOENT/],
    ['uris', notFetched],
  ] as const) {
    const end = await scheduler.ended(taskId);
    assert.deepEqual([end.state, end.reason], ['TASK_FAILED', 'REASON_CONTAINER_LAUNCH_FAILED']);
    assert.match(end.message!, text);
  }
});

test('a task with an image or volumes is rejected instead of running on the host', async () => {
  const volumes = [{ mode: 'RW' as const, containerPath: 'data', hostPath: '/srv' }];
  const docker = { image: 'nginx' };
  const image = { type: 'DOCKER' as const, docker: { name: 'nginx' } };
  const none = 'None of the enabled containerizers (mesos) could create a container for the provided';
  const cases = [
    ['docker', { type: 'DOCKER' as const, docker }, `${none} TaskInfo/ExecutorInfo message`],
    ['image', { type: 'MESOS' as const, mesos: { image } }, 'Container root filesystems not supported'],
    ['volumes', { type: 'MESOS' as const, volumes }, 'Volumes in ContainerInfo is not supported'],
  ] as const;
  for (const [taskId, container, text] of cases) {
    const marker = join(cluster.root, taskId);
    await scheduler.launch([command(taskId, `touch ${marker}`, { container })]);
    const { state, reason, message } = await scheduler.ended(taskId);
    const expected = ['TASK_FAILED', 'REASON_CONTAINER_LAUNCH_FAILED', `Failed to launch container: ${text}`];
    assert.deepEqual([state, reason, message], expected);
    assert.equal(existsSync(marker), false);
  }
});

test('[C111] the HTTP endpoints also exist below /slave(1)', async () => {
  assert.equal((await get('/health')).status, 200);
  assert.equal(((await (await get('/slave(1)/version')).json()) as { version: string }).version, '1.11.0');
  const figures = (await (await get('/metrics/snapshot')).json()) as Record<string, number>;
  assert.equal(figures['slave/registered'], 1);
  assert.equal(figures['slave/cpus_total'], 4);
  assert.ok(figures['containers/processes']! > 0);
  const containers = (await (await get('/containers')).json()) as {
    readonly executor_id: string;
    readonly container_id: string;
    readonly status: { readonly container_id: object };
    readonly statistics: Record<string, number>;
  }[];
  const jobs = containers.find(({ executor_id: id }) => id === 'jobs')!;
  assert.deepEqual(jobs.status.container_id, { value: jobs.container_id });
  assert.ok(jobs.statistics['mem_rss_bytes']! > 0);
  // dashboards and exporters add the two values
  const { cpus_user_time_secs: user, cpus_system_time_secs: system } = jobs.statistics;
  assert.ok(user! + system! > 0);
  const statistics = (await (await get('/slave(1)/monitor/statistics')).json()) as { executor_id: string }[];
  assert.deepEqual(
    statistics.map(({ executor_id: id }) => id),
    containers.map(({ executor_id: id }) => id),
  );
  const { flags } = (await (await get('/flags')).json()) as { flags: Record<string, string> };
  assert.deepEqual([flags['work_dir'], flags['executor_shutdown_grace_period']], [agent.workDir, '5secs']);
  assert.equal((await get('/files/read')).status, 400);
  for (const path of ['/etc/passwd', '../../../etc/passwd', `${agent.workDir}/bin/mete`, 'nothing']) {
    assert.equal((await get(`/files/read?path=${encodeURIComponent(path)}&offset=0`)).status, 404, path);
  }
});

test('[C8] an agent that unregisters is removed with all its state', async () => {
  const more = { killPolicy: { gracePeriodMs: 50 } };
  await scheduler.launch([command('sleeper', "trap '' TERM; echo $$; exec sleep 1000", more)]);
  const [pid] = await printed('sleeper');
  const { slaves } = (await (await fetch(`http://${cluster.master.address}/slaves`)).json()) as { slaves: unknown[] };
  assert.equal(slaves.length, 1);
  process.emit('SIGUSR1', 'SIGUSR1');
  const ended = await agent.ended;
  assert.match(ended.reason, /unregistering/);
  assert.equal(ended.code, 0);
  assert.equal(isAlive(Number(pid)), false);
  const after_ = (await (await fetch(`http://${cluster.master.address}/slaves`)).json()) as { slaves: unknown[] };
  assert.deepEqual(after_.slaves, []);
  assert.equal((await scheduler.ended('sleeper')).state, 'TASK_LOST');
});

test('[C44] a stopped agent gives its tasks the grace period of their kill policy', async () => {
  agent = await cluster.addAgent({ core: { version: '1.11.0', executorShutdownGracePeriodMs: 0 } });
  const value = "trap 'sleep 6; echo saved; exit' TERM; echo ready; while :; do sleep 0.05; done";
  await scheduler.launch([command('saver', value, { killPolicy: { gracePeriodMs: 600_000 } })]);
  await printed('saver');
  const sandbox = await sandboxOf('saver');
  await agent.close('leave');
  assert.equal(readFileSync(join(sandbox, 'stdout'), 'utf8'), 'ready\nsaved\n');
});

test('[A84] tasks find their persistent volumes in their sandbox, also those of a running executor', async () => {
  const reservations = [{ type: 'STATIC' as const, role: 'eng' }];
  const disk = { persistence: { id: 'db' }, volume: { mode: 'RW' as const, containerPath: 'data' } };
  const volume = { name: 'disk', type: 'SCALAR' as const, scalar: 10, reservations, disk };
  const resources = parseResources('cpus:1;mem:512;disk:100;disk(eng):10;widgets:1');
  const other = await cluster.addAgent({ resources });
  const stateful = await cluster.addFramework({ roles: ['eng'], capabilities: [{ type: 'MULTI_ROLE' }] });
  const needs = (
    [
      ['cpus', 0.1],
      ['mem', 32],
    ] as const
  ).map(([name, scalar]) => {
    return { name, type: 'SCALAR' as const, scalar };
  });
  const agentId = await stateful.launchOn('widgets', [command('first', 'true')]);
  const inJson = { ...disk, volume: { mode: 'RW', container_path: 'data' } };
  const volumes = JSON.stringify([{ ...volume, scalar: { value: 10 }, disk: inJson }]);
  const body = new URLSearchParams({ slaveId: agentId, volumes });
  const created = await fetch(`http://${cluster.master.address}/create-volumes`, { method: 'POST', body });
  assert.equal(created.status, 202, await created.text());
  for (const [taskId, value] of [
    ['writes', 'echo kept > data/file'],
    ['reads', 'cat data/file'],
  ] as const) {
    const wanted = command(taskId, value, { resources: [...needs, volume] });
    await stateful.launchGroup(defaultExecutorOf(`of-${taskId}`), [wanted], 'widgets');
    const { state, message } = await stateful.ended(taskId);
    assert.equal(state, 'TASK_FINISHED', message);
  }
  const path = join(other.workDir, 'slaves', agentId, 'frameworks', stateful.frameworkId, 'executors');
  assert.equal(readFileSync(join(path, 'of-reads/runs/latest/tasks/reads/stdout'), 'utf8'), 'kept\n');

  // Without an image, nothing would lead from an absolute path to the volume.
  const elsewhere = { ...volume, disk: { ...disk, volume: { ...disk.volume, containerPath: '/var/db' } } };
  await stateful.launchOn('widgets', [command('absolute', 'true', { resources: [...needs, elsewhere] })]);
  assert.match((await stateful.ended('absolute')).message!, /the persistent volume at \/var\/db needs an image/);

  const executor = { ...executorOf('custom'), command: { value: 'sleep 1000' } };
  await stateful.launchOn('widgets', [{ taskId: 'plain' as TaskId, executor }]);
  await stateful.launchOn('widgets', [{ taskId: 'later' as TaskId, executor, resources: [...needs, volume] }]);
  await until(() => existsSync(join(path, 'custom/runs/latest/data/file')));
  stateful.send({ type: 'SHUTDOWN', executorId: executor.executorId, agentId });
  await stateful.ended('later');

  // The second task arrives before the sandbox exists. Then the executor replaces the link.
  const value = 'until cat data/file; do sleep 0.05; done; rm data; mkdir data; sleep 1000';
  const early = { ...executorOf('early'), command: { value } };
  await stateful.launchOn('widgets', [
    { taskId: 'one' as TaskId, executor: early },
    { taskId: 'two' as TaskId, executor: early, resources: [...needs, volume] },
  ]);
  await until(() => lstatSync(join(path, 'early/runs/latest/data'), { throwIfNoEntry: false })?.isDirectory() === true);
  stateful.send({ type: 'KILL', taskId: 'two' as TaskId });
  await stateful.ended('two');
  await stateful.launchOn('widgets', [{ taskId: 'three' as TaskId, executor: early, resources: [...needs, volume] }]);
  const { reason, message } = await stateful.ended('three');
  assert.deepEqual(
    [reason, message],
    ['REASON_CONTAINER_UPDATE_FAILED', 'Failed to link a persistent volume: the executor has a file at data'],
  );
  stateful.close();
});
