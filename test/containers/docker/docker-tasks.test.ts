/** Tasks in containers of a real Docker Engine: output, limits, signals, checks, restarts of the agent. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { rotateLogs } from '../../../src/agent/shell/log-rotation.js';
import type { AgentOptions } from '../../../src/agent/shell/agent-options.js';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { openSession } from '../../../src/clients/cli/tasks/agent-session.js';
import type { Containerizer } from '../../../src/containers/containerizer.js';
import { HOST_VARIABLE } from '../../../src/agent/executor/protocol/messages.js';
import { addUsers } from '../../../src/containers/launch/users.js';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import { environmentOf, listProcesses } from '../../../src/containers/processes/proc.js';
import { type DockerOptions, openDockerContainerizer } from '../../../src/containers/docker/containerizer.js';
import type { CommandInfo, Resource } from '../../../src/protocol/messages/common.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { ExecutorId, TaskId } from '../../../src/protocol/schema/schema.js';
import type { ExecutorInfo, TaskInfo } from '../../../src/protocol/messages/task.js';
import type { AgentJson } from '../../../src/protocol/master-responses.js';
import { EXECUTOR, startCluster, type TestCluster, type TestScheduler } from '../../agent/shell/cluster.js';
import { until } from '../../wait.js';
import { type MadeImage, makeImage, temporaryFolder } from '../images/fixtures.js';
import { startRegistry } from '../images/mock-registry.js';
import { busyboxLayer } from '../oci/busybox.js';
import { type DockerDaemon, IMAGE, missing, startDocker } from './docker-daemon.js';

const skip = missing;

let docker: DockerDaemon;
let cluster: TestCluster;
let agent: RunningAgent;
let workDir: string;
let scheduler: TestScheduler;

async function containerizers(more: Partial<DockerOptions> = {}): Promise<readonly Containerizer[]> {
  const opened = await openDockerContainerizer({
    socket: docker.socket,
    workDir,
    removeDelayMs: 0,
    killOrphans: true,
    sandboxDirectory: '/mnt/mesos/sandbox',
    allowPrivileged: false,
    enforcesCpus: false,
    limitsSwap: false,
    login: () => Promise.resolve(null),
    log: () => undefined,
    ...more,
  });
  return [opened, createMesosContainerizer()];
}

async function addAgent(more: Partial<AgentOptions> = {}): Promise<RunningAgent> {
  return cluster.addAgent({ workDir, containerizers: await containerizers(), ...more });
}

function task(taskId: string, command: CommandInfo, more: Partial<TaskInfo> = {}): Partial<TaskInfo> {
  const container: ContainerInfo = { type: 'DOCKER', docker: { image: IMAGE } };
  return { taskId: taskId as TaskId, command, container, ...more };
}

function sandboxOf(taskId: string): string {
  const frameworks = join(workDir, 'slaves', scheduler.statuses[0]!.agentId!, 'frameworks');
  return join(frameworks, scheduler.frameworkId, 'executors', taskId, 'runs/latest');
}

const sandboxFile = (taskId: string, name: string): string => readFileSync(join(sandboxOf(taskId), name), 'utf8');

function killCommandHosts(): void {
  for (const { pid } of listProcesses()) {
    if (environmentOf(pid).get(HOST_VARIABLE)?.startsWith(workDir) === true) process.kill(pid, 'SIGKILL');
  }
}

before(async () => {
  if (skip !== false) return;
  docker = await startDocker();
  cluster = await startCluster();
  workDir = join(cluster.root, 'docker-agent');
  mkdirSync(workDir);
  agent = await addAgent();
  scheduler = await cluster.addFramework({ checkpoint: true });
});

after(async () => {
  if (skip !== false) return;
  await cluster.close();
  await docker.close();
});

test('[C39] [C72] [C73] a task runs in its image, with its variables and sandbox', { skip }, async () => {
  const value = 'id -u; echo "$GREETING" > $MESOS_SANDBOX/file; cat /mnt/mesos/sandbox/file; echo oops >&2; exit 3';
  const variables = [{ name: 'GREETING', value: 'hello from an image' }];
  await scheduler.launch([task('greets', { value, environment: { variables } })]);
  await scheduler.launch([{ taskId: 'plain' as TaskId, command: { value: 'test -e /bin/bash' } }]);
  const { state, message } = await scheduler.ended('greets');
  assert.deepEqual([state, message], ['TASK_FAILED', 'Command exited with status 3']);
  assert.equal(sandboxFile('greets', 'stdout'), '0\nhello from an image\n');
  assert.equal(sandboxFile('greets', 'stderr'), 'oops\n');
  assert.equal((await scheduler.ended('plain')).state, 'TASK_FINISHED');
});

test('[C72] a task whose user is not root runs as that user, whatever its parameters say', { skip }, async () => {
  const command = { value: 'id -u; id -G; cat /proc/self/status > $MESOS_SANDBOX/status', user: 'nobody' };
  await scheduler.launch([task('modest', command)]);
  assert.equal((await scheduler.ended('modest')).state, 'TASK_FINISHED');
  assert.equal(sandboxFile('modest', 'stdout'), '65534\n65534\n');
  assert.match(sandboxFile('modest', 'status'), /NoNewPrivs:\s+1/);
  const parameters = [{ key: 'user', value: 'root' }];
  const container: ContainerInfo = { type: 'DOCKER', docker: { image: IMAGE, parameters } };
  await scheduler.launch([task('bold', command, { container })]);
  assert.match((await scheduler.ended('bold')).message ?? '', /'user' is 'root', but the task runs as nobody/);
});

test('a task user has a name beside the accounts of the image', { skip }, async (t) => {
  const user = { name: 'team', login: 'mete-task-60576', uid: 60576, gid: 60576, groups: [60576], home: '/' };
  t.after(addUsers((name) => (name === user.name ? user : null)));

  await scheduler.launch([task('account', { value: 'echo $(id -un) $(id -gn) $(id -u web)', user: user.name })]);
  const { state, message } = await scheduler.ended('account');
  assert.equal(state, 'TASK_FINISHED', message);
  assert.equal(sandboxFile('account', 'stdout'), 'mete-task-60576 mete-task-60576 1234\n');
});

test('[B72] a task may exceed its request, up to its limits', { skip }, async () => {
  const value = 'dd if=/dev/zero of=/dev/null bs=80M count=1';
  await scheduler.launch([
    task('bursts', { value }, { limits: { cpus: 2, mem: 128 } }),
    task('unlimited', { value }, { limits: { cpus: Infinity, mem: Infinity } }),
  ]);
  for (const name of ['bursts', 'unlimited']) {
    const { state, message } = await scheduler.ended(name);
    assert.equal(state, 'TASK_FINISHED', message);
  }
});

test('[C72] a task that exceeds its memory fails for that reason', { skip }, async () => {
  const value = 'x=$(dd if=/dev/zero bs=1M count=100 | tail -c 90000000); exit 1';
  await scheduler.launch([task('greedy', { value })]);
  const { state, reason, message = '' } = await scheduler.ended('greedy');
  assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LIMITATION_MEMORY']);
  assert.match(message, /^Memory limit exceeded: Requested: 32MB/);
});

test('[C72] a kill sends the stop signal, and SIGKILL after the grace period', { skip }, async () => {
  const polite = 'trap "echo bye; exit 0" TERM; echo ready; while :; do sleep 0.1; done';
  const killPolicy = { gracePeriodMs: 60_000 };
  await scheduler.launch([task('polite', { value: polite }, { killPolicy })]);
  await scheduler.launch([task('stubborn', { value: 'sleep 1000' }, { killPolicy: { gracePeriodMs: 100 } })]);
  for (const taskId of ['polite', 'stubborn'] as TaskId[]) {
    await scheduler.running(taskId);
    while (taskId === 'polite' && !sandboxFile(taskId, 'stdout').includes('ready')) {
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    scheduler.send({ type: 'KILL', taskId });
    assert.equal((await scheduler.ended(taskId)).state, 'TASK_KILLED');
  }
  assert.equal(sandboxFile('polite', 'stdout'), 'ready\nbye\n');
});

test('[C72] commands of health checks run in the container', { skip }, async () => {
  const healthCheck: NonNullable<TaskInfo['healthCheck']> = {
    type: 'COMMAND',
    command: { value: 'cat /only-here' },
    delaySeconds: 0,
    intervalSeconds: 0.1,
  };
  await scheduler.launch([task('checked', { value: 'echo yes > /only-here; sleep 1000' }, { healthCheck })]);
  await scheduler.status('checked', ({ healthy }) => healthy === true);
  scheduler.send({ type: 'KILL', taskId: 'checked' as TaskId });
  await scheduler.ended('checked');
  assert.match(sandboxFile('checked', 'checks'), /yes/);
});

test('[C72] latest is pulled before each start, unless its registry fails', { skip }, async (t) => {
  const layer = execFileSync('tar', ['-c', '-C', busyboxLayer(temporaryFolder(t)), '.'], { maxBuffer: 2 ** 26 });
  const imageOf = (version: string): MadeImage => makeImage([layer], { Env: [`VERSION=${version}`] });
  const images = { 'app:latest': imageOf('one') };
  const registry = await startRegistry(t, images);
  registry.intercept = ({ url = '' }, response) => {
    if (url.includes('/manifests/')) response.setHeader('content-type', 'application/vnd.oci.image.manifest.v1+json');
    return url === '/v2/' && Boolean(response.end());
  };
  const run = async (taskId: string): Promise<string> => {
    const container: ContainerInfo = { type: 'DOCKER', docker: { image: `${registry.host}/app` } };
    await scheduler.launch([task(taskId, { value: 'echo $VERSION' }, { container })]);
    const { state, message } = await scheduler.ended(taskId);
    assert.equal(state, 'TASK_FINISHED', message);
    return sandboxFile(taskId, 'stdout') + sandboxFile(taskId, 'stderr');
  };

  assert.equal(await run('pulled'), 'one\n');
  images['app:latest'] = imageOf('two');
  assert.equal(await run('moved'), 'two\n');
  registry.intercept = (_request, response) => Boolean(response.writeHead(503).end());
  assert.match(await run('cached'), /^two\nmete: using the cached image /);
});

test('[C72] an image that cannot be pulled fails the task with the message of the engine', { skip }, async (t) => {
  const { host } = await startRegistry(t, {});
  const container: ContainerInfo = { type: 'DOCKER', docker: { image: `${host}/none:2` } };
  await scheduler.launch([task('absent', { value: 'true' }, { container })]);
  const { state, reason, message = '' } = await scheduler.ended('absent');
  assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LAUNCH_FAILED']);
  assert.match(message, /image "127\.0\.0\.1:\d+\/none:2": it cannot be pulled: \w/);
});

test('[C72] a container survives a restart of the agent, and unknown ones are killed', { skip }, async () => {
  const value = 'echo one; while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.1; done; echo two';
  await scheduler.launch([task('survivor', { value })]);
  await scheduler.running('survivor');
  await agent.close('leave');
  const Labels = { 'mete.work-dir': workDir, 'mete.container-id': 'orphan' };
  const body = { Image: IMAGE, Cmd: ['/bin/sleep', '1000'], Labels, HostConfig: { NetworkMode: 'none' } };
  await docker.engine.json({ method: 'POST', path: '/containers/create', query: { name: 'orphan' }, body });
  await docker.engine.json({ method: 'POST', path: '/containers/orphan/start' });
  agent = await addAgent();
  await assert.rejects(docker.engine.json({ path: '/containers/orphan/json' }), /No such container/);
  const exec = { Cmd: ['/bin/mkdir', '/mnt/mesos/sandbox/go'] };
  const running = await docker.engine.json<{ Names: string[] }[]>({ path: '/containers/json' });
  const name = running[0]!.Names[0]!;
  const { Id } = await docker.engine.json<{ Id: string }>({
    method: 'POST',
    path: `/containers${name}/exec`,
    body: exec,
  });
  await docker.engine.json({ method: 'POST', path: `/exec/${Id}/start`, body: { Detach: true } });
  assert.equal((await scheduler.ended('survivor')).state, 'TASK_FINISHED');
  assert.equal(sandboxFile('survivor', 'stdout'), 'one\ntwo\n');
});

test('[C72] a container survives a crash of the agent together with its command host', { skip }, async () => {
  const value = 'echo one; while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.1; done; echo two; exit 5';
  await scheduler.launch([task('tough', { value })]);
  await scheduler.running('tough');
  await until(() => sandboxFile('tough', 'stdout') !== '');
  await rotateLogs(sandboxOf('tough'), { maxBytes: 1, files: 1 });
  await agent.close('leave');
  killCommandHosts();
  agent = await addAgent();
  writeFileSync(join(sandboxOf('tough'), 'go'), '');
  const { state, message } = await scheduler.ended('tough');
  assert.deepEqual([state, message], ['TASK_FAILED', 'Command exited with status 5']);
  assert.deepEqual(
    ['stdout.1', 'stdout'].map((name) => sandboxFile('tough', name)),
    ['one\n', 'two\n'],
  );
});

test('[C72] a container that ends while no agent runs reports its end, and is removed', { skip }, async () => {
  const containerNames = async (): Promise<string[]> => {
    const all = await docker.engine.json<{ Names: string[] }[]>({ path: '/containers/json', query: { all: true } });
    return all.map(({ Names }) => Names[0]!);
  };
  const value = 'while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.1; done; echo over';
  for (const taskId of ['host-lives', 'host-dies']) {
    await scheduler.launch([task(taskId, { value })]);
    const { containerStatus } = await scheduler.running(taskId);
    const name = `mesos-${containerStatus!.containerId!}`;
    await agent.close('leave');
    if (taskId === 'host-dies') killCommandHosts();
    writeFileSync(join(sandboxOf(taskId), 'go'), '');
    await docker.engine.json({ method: 'POST', path: `/containers/${name}/wait` });
    agent = await addAgent();
    const { state, message } = await scheduler.ended(taskId);
    assert.equal(state, 'TASK_FINISHED', message);
    assert.equal(sandboxFile(taskId, 'stdout'), 'over\n');
    await until(async () => !(await containerNames()).includes(`/${name}`));
  }
});

test('[A84] a persistent volume keeps its data for later containers', { skip }, async () => {
  const [containerizer] = await containerizers();
  const disk = { persistence: { id: 'db' }, volume: { mode: 'RW', containerPath: 'data' } } as const;
  const resources = [{ name: 'disk', type: 'SCALAR', scalar: 1, reservations: [{ type: 'DYNAMIC', role: 'r' }], disk }];
  const volumes = [{ mode: 'RW' as const, hostPath: 'data', containerPath: '/var/db' }];
  const container: ContainerInfo = { type: 'DOCKER', docker: { image: IMAGE }, volumes };
  const outputs: string[] = [];
  for (const value of ['echo kept > /var/db/file', 'cat $MESOS_SANDBOX/data/file']) {
    const containerId = `volume-${outputs.length}`;
    const directory = join(cluster.root, containerId);
    const command = { shell: true as const, value };
    const child = { containerId, command, directory, environment: {}, user: null };
    const { signal } = new AbortController();
    const about = { resources: resources as Resource[], signal, resolveSecret: () => new Uint8Array() };
    const started = await containerizer!.start(child, { ...child, ...about, container });
    assert.equal(await started.ended, 0);
    outputs.push(readFileSync(join(directory, 'stdout'), 'utf8'));
    await containerizer!.release(containerId);
  }
  assert.deepEqual(outputs, ['', 'kept\n']);
});

test('[C94] commands of operators run in the container, also on a terminal', { skip }, async () => {
  await scheduler.launch([task('home', { value: 'echo inside > /where; sleep 1000' })]);
  const { containerStatus } = await scheduler.running('home');
  const answer = await fetch(`http://${cluster.master.address}/slaves`);
  const { slaves } = (await answer.json()) as { slaves: (AgentJson & { active: boolean })[] };
  const output: Uint8Array[] = [];
  const words = ['sh', '-c', 'cat /where; read line; echo "$line"; exit 6'];
  const session = await openSession({
    agent: slaves.find(({ active }) => active)!,
    reader: (send) => send({ tls: null }),
    parent: containerStatus!.containerId!,
    command: { shell: false, value: 'sh', arguments: words, environment: { variables: [] } },
    size: { rows: 40, columns: 90 },
    onOutput: (_type, data) => void output.push(data),
  });
  session.write(Buffer.from('typed\n'));
  assert.equal(await session.ended, 6 << 8);
  const lines = Buffer.concat(output).toString().split('\r\n');
  assert.ok(lines.includes('inside') && lines.at(-2) === 'typed', lines.join('|'));
  scheduler.send({ type: 'KILL', taskId: 'home' as TaskId });
  await scheduler.ended('home');
});

test('[C72] a custom executor runs in a container', { skip }, async () => {
  await agent.close('leave');
  agent = await addAgent({ containerizers: await containerizers({ allowPrivileged: true }) });
  const script = fileURLToPath(new URL('../../agent/shell/v1/executor-script.mjs', import.meta.url));
  const paths = ['/usr', '/lib', '/lib64', dirname(process.execPath), dirname(script)];
  const volumes = [...new Set(paths)]
    .filter((path) => existsSync(path))
    .map((path) => {
      return { hostPath: path, containerPath: path, mode: 'RO' as const };
    });
  const executor: ExecutorInfo = {
    ...EXECUTOR,
    executorId: 'boxed' as ExecutorId,
    container: { type: 'DOCKER', docker: { image: IMAGE }, volumes },
    command: { value: `test ! -e /etc/debian_version && exec ${process.execPath} ${script}` },
  };
  await scheduler.launch([{ taskId: 'boxed-task' as TaskId, executor, data: Buffer.from('100') }]);
  const { state, message } = await scheduler.ended('boxed-task');
  assert.equal(state, 'TASK_FINISHED', message);
});
