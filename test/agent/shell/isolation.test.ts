/**
 * Cgroups and devices on a real agent, in the cgroup version of this machine; `npm run test:cgroup2` runs it in v2.
 * The GPUs are nodes with a major number that Linux leaves to experiments, so no driver answers for them.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { QUOTA_FILES } from '../../../src/containers/cgroups/cgroup-files.js';
import { findController } from '../../../src/containers/cgroups/cgroup-mounts.js';
import { readMountInfo } from '../../../src/containers/processes/mounts.js';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import type { AgentListJson } from '../../../src/protocol/master-responses.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import type { Device } from '../../../src/resources/devices.js';
import { meteIn } from '../../clients/cli/run-mete.js';
import { NO_CGROUPS } from '../../containers/cgroups/no-cgroups.js';
import { busyboxLayer, SKIP, storeOf } from '../../containers/oci/busybox.js';
import { openContainers } from '../../containers/oci/containers.js';
import { defaultExecutorOf, startCluster, type TestCluster, type TestScheduler } from './cluster.js';

const skip = SKIP || NO_CGROUPS;
const IMAGE: ContainerInfo = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'busybox' } } } };
const NAMES = ['first', 'second'];

let cluster: TestCluster;
let agent: RunningAgent;
let scheduler: TestScheduler;
let lostIds: string[] = [];
const recheck = (): Promise<Device[]> =>
  Promise.resolve(NAMES.map(deviceOf).map((device) => ({ ...device, isLost: lostIds.includes(device.id) })));

const fileOf = (name: string): string => join(cluster.root, name);

/** Prints the variable, and the devices that are not denied. */
function probe(): string {
  const tests = NAMES.map((name) => `cat ${fileOf(name)} 2>&1 | grep -q 'not permitted' || echo ${name}`);
  return `echo "[$CUDA_VISIBLE_DEVICES]" $(${tests.join('; ')})`;
}

function deviceOf(name: string, index: number): Device {
  const [id, nodes] = [`GPU-${name}`, [fileOf(name)]];
  return { resource: 'gpus', id, uuid: id, model: 'T4', index, variable: 'CUDA_VISIBLE_DEVICES', nodes };
}

function addAgent(port = 0): Promise<RunningAgent> {
  const workDir = join(cluster.root, 'agent');
  mkdirSync(workDir, { recursive: true });
  const containers = openContainers(workDir, storeOf([join(cluster.root, 'layer')]));
  const rules = { directory: `mete-test-${process.pid}`, enforcesCpus: false, limitsSwap: false };
  return cluster.addAgent({
    port,
    workDir,
    containerizers: [createMesosContainerizer(containers)],
    isolation: { controllers: ['cpu', 'memory'], ...rules },
    devices: { all: NAMES.map(deviceOf), check: { recheck, intervalMs: 200 } },
    core: { version: '1.11.0', registrationBackoffMs: 10, executorRegistrationTimeoutMs: 600_000 },
  });
}

function task(taskId: string, value: string, gpus: number, more: Partial<TaskInfo> = {}): Partial<TaskInfo> {
  const amounts = Object.entries({ cpus: 0.5, mem: 128, ...(gpus === 0 ? {} : { gpus }) });
  const resources = amounts.map(([name, scalar]) => ({ name, type: 'SCALAR' as const, scalar }));
  return { taskId: taskId as TaskId, command: { value }, resources, ...more };
}

/** A command that writes the probe to a file, and runs until it is killed. */
const holding = (name: string): string =>
  `${probe()} > ${fileOf(name)}.new; mv ${fileOf(name)}.new ${fileOf(name)}; sleep 900`;

async function probeOf(name: string): Promise<string> {
  for (; ; await sleep(20)) {
    const ended = scheduler.statuses.find(({ taskId, state }) => taskId === name && /FAIL|KILL|LOST|ERROR/.test(state));
    assert.equal(ended, undefined, JSON.stringify(scheduler.statuses.map(({ message }) => message)));
    try {
      return readFileSync(fileOf(name), 'utf8').trim();
    } catch {
      // It has not started yet.
    }
  }
}

async function kill(...taskIds: string[]): Promise<void> {
  for (const taskId of taskIds) scheduler.send({ type: 'KILL', taskId: taskId as TaskId });
  for (const taskId of taskIds) await scheduler.ended(taskId);
}

/** Waits until the master shows these GPUs. */
async function untilShown(expected: string): Promise<void> {
  for (; ; await sleep(20)) {
    const { slaves } = (await (await fetch(`http://${cluster.master.address}/slaves`)).json()) as AgentListJson;
    const states = slaves[0]?.devices?.map((device) => device.task_id ?? device.state);
    if (`${String(slaves[0]?.resources['gpus'])}: ${states?.join(' ')}` === expected) return;
  }
}

const mete = async (...args: string[]): Promise<string> =>
  (await meteIn({ environment: { METE_MASTER: cluster.master.address } }, ...args)).out.trim();

before(async () => {
  if (skip !== false) return;
  cluster = await startCluster();
  busyboxLayer(join(cluster.root, 'layer'));
  NAMES.forEach((name, minor) => execFileSync('mknod', [fileOf(name), 'c', '60', String(minor)]));
  agent = await addAgent();
  scheduler = await cluster.addFramework({ user: 'root', checkpoint: true, capabilities: [{ type: 'GPU_RESOURCES' }] });
});

after(() => (skip === false ? cluster.close() : undefined));

test('[C88] a task can open only its own GPUs, also after a restart of the agent', { skip }, async () => {
  await scheduler.launch([task('a', holding('a'), 1), task('b', holding('b'), 1), task('c', holding('c'), 0)]);
  assert.deepEqual([await probeOf('a'), await probeOf('b'), await probeOf('c')], ['[0] first', '[0] second', '[]']);
  await kill('a', 'c');
  await agent.close('leave');
  agent = await addAgent(Number(agent.address.split(':')[1]));
  await untilShown('2: free b');
  await scheduler.launchOn('gpus', [task('d', holding('d'), 1)]);
  assert.equal(await probeOf('d'), '[0] first');
  assert.match(await mete('agents'), /\t2 T4; used by d b\tactive$/);
  assert.match(await mete('agents', '--devices'), /gpus\s+GPU-second\s+T4\s+used\s+b$/);
});

test('a command of mete exec has the limits and the GPUs of its task', { skip }, async () => {
  writeFileSync(fileOf('exec.sh'), `(${probe()}; grep -c mete-test /proc/self/cgroup) > ${fileOf('exec')}`);
  await mete('exec', 'b', '--', 'sh', fileOf('exec.sh'));
  assert.match(await probeOf('exec'), /^\[0\] second\n[1-9]$/);
  await kill('b', 'd');
});

test('a lost GPU is not offered', { skip }, async () => {
  lostIds = ['GPU-first'];
  await untilShown('1: lost free');
  lostIds = [];
  await untilShown('2: free free');
});

test('tasks with and without an image share a group, which gains and loses GPUs with them', { skip }, async (t) => {
  // The download delays the plain task until the container of the other one runs.
  const server = createServer((_request, response) => void scheduler.running('image').then(() => response.end()));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const uris = [{ value: `http://127.0.0.1:${(server.address() as AddressInfo).port}/file` }];
  const executor = { ...defaultExecutorOf('group'), frameworkId: scheduler.frameworkId };
  const inImage = `[ "$CUDA_VISIBLE_DEVICES" = 0 ] && [ -c ${fileOf('first')} ] && [ ! -e ${fileOf('second')} ]`;
  const image = task('image', `${inImage} && sleep 900`, 1, { container: IMAGE });
  const plain = task('plain', '', 0, { command: { value: holding('plain'), uris } });
  await scheduler.launchGroup(executor, [image, plain], 'gpus');
  assert.equal(await probeOf('plain'), '[] first');
  await scheduler.launchGroup(executor, [task('later', holding('later'), 1)], 'gpus');
  assert.equal(await probeOf('later'), '[GPU-second] first second');
  await kill('later');
  await scheduler.launchGroup(executor, [task('last', holding('last'), 0)]);
  assert.equal(await probeOf('last'), '[] first');
  await kill('last', 'image');
});

test('a task that exceeds its memory fails for that reason', { skip }, async () => {
  await scheduler.launch([task('large', 'yes | tail -c 400000000', 0)]);
  assert.equal((await scheduler.ended('large')).reason, 'REASON_CONTAINER_LIMITATION_MEMORY');
});

/** Holds this many MB until it ends. */
const using = (mb: number): string => `dd if=/dev/zero of=/dev/null bs=${mb}M count=1`;

/** A command that writes its pid to a file, and waits until the file is removed. */
function pausing(name: string): string {
  const file = fileOf(name);
  return `echo $$ > ${file}.new; mv ${file}.new ${file}; while [ -e ${file} ]; do sleep 0.2; done`;
}

/** The CPU quota of a process in microseconds; -1: none. */
function quotaOf(pid: string): number {
  const { version, path } = findController('cpu', readMountInfo())!;
  const line = version === 1 ? /[:,]cpu(?:,.*)?:(.*)/ : /^0::(.*?)(?:\/leaf)?$/m;
  const group = line.exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))![1]!;
  return parseInt(readFileSync(join(path, group, QUOTA_FILES[version]), 'utf8').replace('max', '-1'));
}

test('[B72] a task may exceed its request, up to its limits', { skip }, async () => {
  const limits = { cpus: 1.5, mem: 300 };
  await scheduler.launch([
    task('bursts', `${pausing('bursts')}; ${using(200)}`, 0, { limits }),
    task('beyond', using(400), 0, { limits }),
    task('free', `${pausing('free')}; ${using(400)}`, 0, { limits: { cpus: Infinity, mem: Infinity } }),
  ]);
  await scheduler.running('bursts');
  const pid = await probeOf('bursts');
  assert.equal(quotaOf(pid), 160_000, 'with 0.1 CPUs of the executor');
  assert.ok(Number(readFileSync(`/proc/${pid}/oom_score_adj`, 'utf8')) > 0);
  assert.equal(quotaOf(await probeOf('free')), -1);
  assert.match((await scheduler.ended('beyond')).message!, /^Memory limit exceeded: Requested: 332MB/);

  const shown = await (await fetch(`http://${cluster.master.address}/tasks`)).text();
  assert.match(shown, /"limits":\{"cpus":"Infinity","mem":"Infinity"\}/);

  for (const name of ['bursts', 'free']) {
    rmSync(fileOf(name));
    assert.equal((await scheduler.ended(name)).state, 'TASK_FINISHED');
  }
});

test('[B72] tasks of groups have their own limits, also after a restart of the agent', { skip }, async () => {
  const executor = { ...defaultExecutorOf('limited'), frameworkId: scheduler.frameworkId };
  const container: ContainerInfo = { type: 'MESOS', linuxInfo: { shareCgroups: false } };
  const launch = (name: string, value: string, limits: Record<string, number>, more = {}) =>
    scheduler.launchGroup(executor, [task(name, value, 0, { container: { ...container, ...more }, limits })]);

  await launch('stays', `${pausing('stays')}; ${using(200)}`, { cpus: 1, mem: Infinity });
  assert.equal(quotaOf(await probeOf('stays')), 100_000);
  await launch('grows', `${pausing('grows')}; ${using(200)}; sleep 900`, { cpus: 2, mem: 150 });
  assert.equal(quotaOf(await probeOf('grows')), 200_000);
  await launch('boxed', using(200), { mem: 140 }, IMAGE);
  assert.match((await scheduler.ended('boxed')).message!, /^Memory limit exceeded: Requested: 140MB/);

  await agent.close('leave');
  agent = await addAgent(Number(agent.address.split(':')[1]));
  rmSync(fileOf('grows'));
  const { state, reason } = await scheduler.ended('grows');
  assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LIMITATION_MEMORY']);

  rmSync(fileOf('stays'));
  assert.equal((await scheduler.ended('stays')).state, 'TASK_FINISHED');
});
