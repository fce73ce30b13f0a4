/** Tasks with images on a real agent: output, user, limits, signals, checks, volumes, restarts of the agent. */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { findController } from '../../../src/containers/cgroups/cgroup-mounts.js';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import { parseMounts, readMountInfo } from '../../../src/containers/processes/mounts.js';
import type { CommandInfo } from '../../../src/protocol/messages/common.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { ExecutorId, TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import {
  defaultExecutorOf,
  EXECUTOR,
  startCluster,
  type TestCluster,
  type TestScheduler,
} from '../../agent/shell/cluster.js';
import { meteIn } from '../../clients/cli/run-mete.js';
import { until } from '../../wait.js';
import { NO_CGROUPS } from '../cgroups/no-cgroups.js';
import { busyboxLayer, SKIP as skip, storeOf } from './busybox.js';
import { openContainers } from './containers.js';

let cluster: TestCluster;
let agent: RunningAgent;
let workDir: string;
let scheduler: TestScheduler;

const CGROUPS = `mete-test-${process.pid}`;
const hasCpuset = findController('cpuset', readMountInfo()) !== null;

function addAgent(): Promise<RunningAgent> {
  const layers = [join(cluster.root, 'changes'), join(cluster.root, 'layer')];
  const config = { env: ['COLOUR=blue', 'SIZE=1'], user: 'web', workingDir: '/srv', entrypoint: ['/bin/echo', 'from'] };
  const containers = openContainers(workDir, storeOf(layers, { ...config, cmd: ['the', 'image'] }));
  const imageIsolation =
    NO_CGROUPS !== false
      ? {}
      : {
          imageIsolation: {
            controllers: ['cpu', 'memory', ...(hasCpuset ? (['cpuset'] as const) : [])] as const,
            directory: CGROUPS,
            cpuset: { cpus: '0' },
            enforcesCpus: false,
            limitsSwap: false,
          },
        };
  return cluster.addAgent({ workDir, containerizers: [createMesosContainerizer(containers)], ...imageIsolation });
}

function task(taskId: string, command: CommandInfo, more: Partial<TaskInfo> = {}): Partial<TaskInfo> {
  return { taskId: taskId as TaskId, command, container: IMAGE, ...more };
}

const IMAGE: ContainerInfo = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'busybox' } } } };

function sandboxOf(taskId: string): string {
  const frameworks = join(workDir, 'slaves', scheduler.statuses[0]!.agentId!, 'frameworks');
  return join(frameworks, scheduler.frameworkId, 'executors', taskId, 'runs/latest');
}

const outputOf = (taskId: string): string => readFileSync(join(sandboxOf(taskId), 'stdout'), 'utf8');

/** Runs a task that must succeed, and returns its output. */
async function run(taskId: string, command: CommandInfo, more: Partial<TaskInfo> = {}): Promise<string> {
  await scheduler.launch([task(taskId, command, more)]);
  const { state, message } = await scheduler.ended(taskId);
  const path = join(sandboxOf(taskId), 'stderr');
  const errors = existsSync(path) ? readFileSync(path, 'utf8') : '';
  assert.equal(state, 'TASK_FINISHED', `${message} ${errors}`);
  return outputOf(taskId);
}

before(async () => {
  if (skip !== false) return;
  cluster = await startCluster();
  busyboxLayer(join(cluster.root, 'layer'));
  mkdirSync(join(cluster.root, 'changes', 'etc'), { recursive: true });
  writeFileSync(join(cluster.root, 'changes', 'etc', 'motd'), 'newer layer\n');
  workDir = join(cluster.root, 'agent');
  mkdirSync(workDir);
  agent = await addAgent();
  scheduler = await cluster.addFramework({ checkpoint: true, user: 'root' });
});

after(async () => {
  if (skip === false) await cluster.close();
});

test('[C71] [C80] [C91] a task has the files, user, variables and directory of its image', { skip }, async () => {
  const value = 'echo "$(id) $PWD $COLOUR $SIZE $MESOS_SANDBOX"; cat /etc/motd; touch $MESOS_SANDBOX/mine';
  const environment = { variables: [{ name: 'SIZE', value: '2' }] };
  const output = await run('greets', { value, environment });
  const id = 'uid=1234(web) gid=1235(web) groups=77(logs),1235(web)';
  assert.equal(output, `${id} /srv blue 2 /mnt/mesos/sandbox\nnewer layer\n`);
  assert.ok(existsSync(join(sandboxOf('greets'), 'mine')));
  assert.equal(await run('default', { shell: false }), 'from the image\n');
  assert.equal(await run('arguments', { shell: false, arguments: ['me'] }), 'from me\n');
});

test('[C81] [C82] a container sees its own processes only, and has few rights', { skip }, async () => {
  const rights = 'grep -E "CapBnd|NoNewPrivs|Seccomp:" /proc/self/status';
  const value = `ls /proc | grep -c "^[0-9]"; ${rights}; mount -t tmpfs x /tmp`;
  await scheduler.launch([task('isolated', { value, user: 'root' })]);
  const { state, message } = await scheduler.ended('isolated');
  assert.deepEqual([state, message], ['TASK_FAILED', 'Command exited with status 1']);
  const [processes, bounding, privileges, seccomp] = outputOf('isolated').trim().split('\n');
  assert.ok(Number(processes) <= 4, processes);
  assert.match(bounding!, /CapBnd:\s+00000000a00425fb/);
  assert.match(privileges!, /NoNewPrivs:\s+0/);
  assert.match(seccomp!, /Seccomp:\s+2/);
});

test('[C95] a container that exceeds its memory fails for that reason', { skip: skip || NO_CGROUPS }, async () => {
  await scheduler.launch([task('greedy', { value: 'dd if=/dev/zero of=/dev/null bs=200M count=1' })]);
  const { state, reason, message = '' } = await scheduler.ended('greedy');
  assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LIMITATION_MEMORY']);
  assert.match(message, /^Memory limit exceeded: Requested: 64MB/);
});

const noCpuset = skip || NO_CGROUPS || (!hasCpuset && 'no control groups for cpuset here');

test('[C78] a container runs on the CPUs that the operator gives to tasks', { skip: noCpuset }, async () => {
  assert.match(await run('confined', { value: 'grep Cpus_allowed_list /proc/self/status' }), /:\s0\n$/);
});

test('a killed container gets SIGTERM, also if its first process does not handle it', { skip }, async () => {
  const patient = { killPolicy: { gracePeriodMs: 600_000 } };
  const polite = 'trap "echo bye; exit 0" TERM; echo ready; while :; do sleep 0.1; done';
  await scheduler.launch([task('polite', { value: polite }, patient)]);
  await scheduler.launch([task('plain', { value: 'echo ready; sleep 1000; echo on' }, patient)]);
  const stubborn = 'trap "" TERM; echo ready; sleep 1000 & wait';
  await scheduler.launch([task('stubborn', { value: stubborn }, { killPolicy: { gracePeriodMs: 100 } })]);
  for (const taskId of ['polite', 'plain', 'stubborn'] as TaskId[]) {
    await scheduler.running(taskId);
    await until(() => outputOf(taskId).includes('ready'));
    scheduler.send({ type: 'KILL', taskId });
    assert.equal((await scheduler.ended(taskId)).state, 'TASK_KILLED');
  }
  assert.equal(outputOf('polite'), 'ready\nbye\n');
});

test('commands of health checks run in the container', { skip }, async () => {
  const healthCheck: NonNullable<TaskInfo['healthCheck']> = {
    type: 'COMMAND',
    command: { value: 'cat /only-here' },
    delaySeconds: 0,
    intervalSeconds: 0.1,
  };
  const value = 'echo yes > /only-here; sleep 1000';
  await scheduler.launch([task('checked', { value, user: 'root' }, { healthCheck })]);
  await scheduler.status('checked', ({ healthy }) => healthy === true);
  scheduler.send({ type: 'KILL', taskId: 'checked' as TaskId });
  await scheduler.ended('checked');
});

test('[C85] a container without networks finds itself by name', { skip }, async () => {
  const container: ContainerInfo = { ...IMAGE, networkInfos: [{ name: 'none' }] };
  const get = 'busybox wget -q -O -';
  const value = `httpd -p 80 -h /etc; ${get} http://localhost/hostname; ${get} http://$(hostname)/hostname`;
  const output = await run('lonely', { value, user: 'root' }, { container });
  const { containerStatus } = await scheduler.running('lonely');
  const name = containerStatus!.containerId!;
  assert.deepEqual(containerStatus!.networkInfos, [{ name: 'none' }], 'so checks do not go to the agent');
  assert.equal(output, `${name}\n${name}\n`);
});

test('[C87] volumes are directories of the sandbox, and none leads out of it', { skip }, async () => {
  const source = { type: 'SANDBOX_PATH' as const, sandboxPath: { type: 'SELF' as const, path: 'store' } };
  const volumes = [{ mode: 'RO' as const, containerPath: '/data', source }];
  const value = 'ls -d /data && ! touch /data/x';
  assert.equal(await run('volume', { value }, { container: { ...IMAGE, volumes } }), '/data\n');
  for (const [taskId, hostPath, text] of [
    ['host', '/etc', /is a host path, which the agent does not allow/],
    ['escape', '../../..', /leads out of the sandbox/],
  ] as const) {
    const container = { ...IMAGE, volumes: [{ mode: 'RW' as const, containerPath: '/data', hostPath }] };
    await scheduler.launch([task(taskId, { value: 'true' }, { container })]);
    const { reason, message = '' } = await scheduler.ended(taskId);
    assert.equal(reason, 'REASON_CONTAINER_LAUNCH_FAILED');
    assert.match(message, text);
  }
});

test('[C87] the files of an image are a volume, read-only or as a copy of the container', { skip }, async () => {
  const { image } = IMAGE.mesos!;
  const volumes = [
    { mode: 'RO' as const, containerPath: '/tools', image: image! },
    { mode: 'RW' as const, containerPath: '/copy', image: image! },
  ];
  const value = 'touch /tools/x; echo mine > /copy/etc/motd; cat /tools/etc/motd /copy/etc/motd; ls /tools/x';
  await scheduler.launch([task('tools', { value, user: 'root' }, { container: { ...IMAGE, volumes } })]);
  assert.equal((await scheduler.ended('tools')).state, 'TASK_FAILED');
  assert.equal(outputOf('tools'), 'newer layer\nmine\n');
  assert.match(readFileSync(join(sandboxOf('tools'), 'stderr'), 'utf8'), /\/tools\/x: Read-only file system/);
  assert.equal(readFileSync(join(cluster.root, 'changes/etc/motd'), 'utf8'), 'newer layer\n');
});

test('[C87] tasks of a group have secret volumes, with and without an image', { skip }, async () => {
  const secret = { type: 'VALUE' as const, value: { data: Buffer.from('s3cret\n') } };
  const volumeAt = (containerPath: string): NonNullable<ContainerInfo['volumes']>[number] => {
    return { mode: 'RO', containerPath, source: { type: 'SECRET', secret } };
  };
  const tasks = [
    task('in-image', { value: 'cat /token; id -u' }, { container: { ...IMAGE, volumes: [volumeAt('/token')] } }),
    task(
      'in-sandbox',
      { value: 'cat config/token' },
      {
        container: { type: 'MESOS', volumes: [volumeAt('config/token')] },
      },
    ),
  ];
  await scheduler.launchGroup(defaultExecutorOf('secrets'), tasks);
  for (const { taskId } of tasks) {
    const { state, message } = await scheduler.ended(taskId!);
    assert.equal(state, 'TASK_FINISHED', message);
  }
  const outputIn = (taskId: string): string =>
    readFileSync(join(sandboxOf('secrets'), 'tasks', taskId, 'stdout'), 'utf8');
  assert.deepEqual([outputIn('in-image'), outputIn('in-sandbox')], ['s3cret\n1234\n', 's3cret\n']);
  const link = join(sandboxOf('secrets'), 'tasks/in-sandbox/config/token');
  await until(() => !existsSync(link));
});

test('[C87] tasks of a group share directories in the sandbox of their executor', { skip }, async () => {
  const sharing = (path: string): ContainerInfo => {
    const source = { type: 'SANDBOX_PATH' as const, sandboxPath: { type: 'PARENT' as const, path } };
    return { ...IMAGE, volumes: [{ mode: 'RW', containerPath: '/shared', source }] };
  };
  const wait = 'while [ ! -e /shared/file ]; do sleep 0.1; done; cat /shared/file';
  const tasks = [
    task('writes', { value: 'echo hello > /shared/new; mv /shared/new /shared/file' }, { container: sharing('store') }),
    task('reads', { value: wait }, { container: sharing('store') }),
  ];
  await scheduler.launchGroup(defaultExecutorOf('sharing'), tasks);
  for (const { taskId } of tasks) {
    const { state, message } = await scheduler.ended(taskId!);
    assert.equal(state, 'TASK_FINISHED', message);
  }
  assert.equal(readFileSync(join(sandboxOf('sharing'), 'tasks/reads/stdout'), 'utf8'), 'hello\n');
  for (const path of ['', 'tasks', './tasks/other', 'x/../containers', '.sessions', '..']) {
    const taskId = `reserved-${path.replaceAll('/', '-')}`;
    await scheduler.launchGroup(defaultExecutorOf(taskId), [
      task(taskId, { value: 'true' }, { container: sharing(path) }),
    ]);
    assert.match((await scheduler.ended(taskId)).message!, /in the sandbox of the executor is reserved/, path);
  }
  await scheduler.launch([task('alone', { value: 'true' }, { container: sharing('store') })]);
  assert.match((await scheduler.ended('alone')).message!, /only works for nested container/);
});

test('a task of a group cannot replace the sandboxes of others', { skip }, async () => {
  chmodSync(cluster.root, 0o755);
  const other = await cluster.addFramework({ user: 'nobody' });
  const value = 'test $(id -un) = nobody && echo x > mine && ! mv ../../tasks ../../gone';
  const container: ContainerInfo = { type: 'MESOS', volumes: [] };
  const tasks = [
    { taskId: 'replaces' as TaskId, command: { value }, container },
    task('in-image-of-nobody', { value: 'test $(id -u) != 0 && touch $MESOS_SANDBOX/mine' }),
  ];
  await other.launchGroup(defaultExecutorOf('replacing'), tasks);
  for (const { taskId } of tasks) {
    const { state, message } = await other.ended(taskId!);
    assert.equal(state, 'TASK_FINISHED', message);
  }
});

test('a command that the image lacks fails with the message of the runtime', { skip }, async () => {
  await scheduler.launch([task('absent', { shell: false, value: '/bin/none' })]);
  const { state, reason, message = '' } = await scheduler.ended('absent');
  assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LAUNCH_FAILED']);
  assert.match(message, /the container cannot be started: .*\/bin\/none.*no such file/);
});

test('a custom executor runs in its image', { skip }, async () => {
  const environment = { variables: [{ name: 'PATH', value: '/bin:/own' }] };
  const value = 'cat /etc/motd; echo $MESOS_SANDBOX $MESOS_AGENT_ENDPOINT $PATH; exit 1';
  const command = { value, user: 'root', environment };
  const executor = { ...EXECUTOR, executorId: 'inside' as ExecutorId, command, container: IMAGE };
  await scheduler.launch([{ taskId: 'of-executor' as TaskId, executor }]);
  assert.equal((await scheduler.ended('of-executor')).state, 'TASK_FAILED');
  assert.equal(outputOf('inside'), `newer layer\n/mnt/mesos/sandbox ${agent.address} /bin:/own\n`);
});

/** The output of a command beside a task. */
async function exec(taskId: string, value: string, ...flags: string[]): Promise<string> {
  const words = ['--master', cluster.master.address, ...flags, '--', 'sh', '-c', value];
  const { code, screen } = await meteIn({}, 'exec', taskId, ...words);
  assert.equal(code, 0, screen);
  return screen;
}

/** The number of containers that the agent lists for an executor; `nested` includes those of its tasks. */
async function containersOf(executorId: string, nested: boolean): Promise<number> {
  const response = await fetch(`http://${agent.address}/api/v1`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
    body: JSON.stringify({ type: 'GET_CONTAINERS', get_containers: { show_nested: nested } }),
  });
  const { get_containers: found } = (await response.json()) as {
    get_containers: { containers: readonly { readonly executor_id: { readonly value: string } }[] };
  };
  return found.containers.filter(({ executor_id: id }) => id.value === executorId).length;
}

test('[C94] tasks of a group have containers of their own, which mete exec enters', { skip }, async () => {
  const value = 'cat /etc/motd; while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.1; done; exit 5';
  const tasks = [
    task('one', { value, environment: { variables: [{ name: 'OWN', value: 'x' }] } }),
    task('two', { value: 'sleep 1000', user: 'root' }),
    { taskId: 'plain' as TaskId, command: { value: 'sleep 1000' } },
  ];
  await scheduler.launchGroup(defaultExecutorOf('group'), tasks);
  for (const { taskId } of tasks) await scheduler.running(taskId!);
  assert.equal(await exec('one', 'cat /etc/motd; echo $OWN $COLOUR $(id -u) $PWD'), 'newer layer\nx blue 1234 /srv\n');
  assert.equal(await exec('one', 'id -u', '--user', 'root'), '0\n');
  assert.equal(await exec('two', 'echo $MESOS_TASK_ID $(id -u)'), 'two 0\n');
  assert.equal(await exec('plain', 'pwd'), `${realpathSync(join(sandboxOf('group'), 'tasks/plain'))}\n`);
  assert.deepEqual([await containersOf('group', false), await containersOf('group', true)], [1, 4]);
  const directory = join(sandboxOf('group'), 'tasks/one');
  writeFileSync(join(directory, 'go'), '');
  const { state, message } = await scheduler.ended('one');
  assert.deepEqual([state, message], ['TASK_FAILED', 'Command exited with status 5']);
  assert.equal((await scheduler.ended('two')).state, 'TASK_KILLED');
  assert.equal(readFileSync(join(directory, 'stdout'), 'utf8'), 'newer layer\n');
});

test('[C71] a container survives a restart of the agent and leaves nothing behind', { skip }, async () => {
  const value = 'echo one; while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.1; done; echo two; exit 4';
  await scheduler.launch([task('survivor', { value })]);
  await scheduler.running('survivor');
  await agent.close('leave');
  agent = await addAgent();
  writeFileSync(join(sandboxOf('survivor'), 'go'), '');
  const { state, message } = await scheduler.ended('survivor');
  assert.deepEqual([state, message], ['TASK_FAILED', 'Command exited with status 4']);
  assert.equal(outputOf('survivor'), 'one\ntwo\n');
  await agent.close();
  assert.deepEqual(readdirSync(join(workDir, 'containers')), []);
  assert.deepEqual(readdirSync(join(workDir, 'state')), []);
  assert.equal(readMountInfo().includes(cluster.root), false);
  const hierarchies = parseMounts(readMountInfo()).filter(({ type }) => type.startsWith('cgroup'));
  assert.deepEqual(hierarchies.map(({ path }) => join(path, CGROUPS)).filter(existsSync), []);
});
