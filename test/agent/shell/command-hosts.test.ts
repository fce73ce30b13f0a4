/** Command tasks survive restarts and crashes of their agent and of their command host. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import type { AgentOptions } from '../../../src/agent/shell/agent-options.js';
import { CommandHosts, type HostedEvents } from '../../../src/agent/shell/command-hosts.js';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { HOST_VARIABLE, type HostedContainer } from '../../../src/agent/executor/protocol/messages.js';
import { environmentOf, listProcesses, readProcess } from '../../../src/containers/processes/proc.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { waitFor } from '../../e2e/ground.js';
import { startCluster, type TestCluster, type TestScheduler } from './cluster.js';

let cluster: TestCluster;

before(async () => {
  await ensureDist();
  cluster = await startCluster();
});

after(() => cluster.close());

const program = { execPath: process.execPath, args: [join(ROOT, 'dist', 'executor', 'main.js')] };
const CHECKPOINT = { checkpoint: true, failoverTimeoutSeconds: 60 };

/** Writes down how often it was started and by which process; ends with status 3 when it finds the file `stop`. */
const COMMAND = 'echo $$ >> started; while [ ! -f stop ]; do echo tick; sleep 0.05; done; exit 3';

interface Work {
  readonly agent: RunningAgent;
  readonly scheduler: TestScheduler;
  readonly sandbox: string;
  /** Of the command. */
  readonly pid: number;
  /** Launches another command on the same agent. */
  readonly launch: (taskId: string, command: string) => Promise<void>;
  readonly restart: (more?: Partial<AgentOptions>) => Promise<RunningAgent>;
}

interface StateView {
  readonly id: string;
  readonly frameworks: readonly { readonly executors: readonly { readonly directory: string }[] }[];
}

async function stateOf(agent: RunningAgent): Promise<StateView> {
  return (await (await fetch(`http://${agent.address}/state`)).json()) as StateView;
}

/** The processes of the command hosts of an agent. */
function hostsOf({ workDir }: Pick<RunningAgent, 'workDir'>): number[] {
  const isHost = (pid: number): boolean => environmentOf(pid).get(HOST_VARIABLE)?.startsWith(workDir) === true;
  return listProcesses()
    .map(({ pid }) => pid)
    .filter(isHost);
}

const ended = (pid: number) => (): boolean => !listProcesses().some((entry) => entry.pid === pid);
const started = (sandbox: string): string[] => readFileSync(join(sandbox, 'started'), 'utf8').trim().split('\n');
const stop = (sandbox: string): void => writeFileSync(join(sandbox, 'stop'), '');

/** The framework of the latest work. */
let latest: TestScheduler | null = null;

/**
 * An agent of its own with a framework that runs the command as task `t`. The framework before is disconnected: many
 * frameworks that hold nothing and decline all offers would come first in each allocation.
 */
async function startWork(name: string, info: Parameters<TestCluster['addFramework']>[0] = CHECKPOINT): Promise<Work> {
  const options: Partial<AgentOptions> = {
    program,
    workDir: join(cluster.root, name),
    resources: parseResources(`cpus:4;mem:1024;disk:10;ports:[];${name}:9`),
  };
  const agent = await cluster.addAgent(options);
  latest?.close();
  const scheduler = await cluster.addFramework(info);
  latest = scheduler;
  const launch: Work['launch'] = async (taskId, value) => {
    const resources = [name, 'cpus'].map((of) => ({ name: of, type: 'SCALAR' as const, scalar: 0.1 }));
    await scheduler.launchOn(name, [{ taskId: taskId as TaskId, command: { value }, resources }]);
  };
  await launch('t', COMMAND);
  const { containerStatus } = await scheduler.running('t');
  const sandbox = (await stateOf(agent)).frameworks[0]!.executors[0]!.directory;
  await waitFor('the command', () => existsSync(join(sandbox, 'started')));
  const [pid] = started(sandbox).map(Number);
  assert.equal(containerStatus?.executorPid, pid);
  const restart: Work['restart'] = (other = {}) => cluster.addAgent({ ...options, ...other });
  return { agent, scheduler, sandbox, pid: pid!, launch, restart };
}

/** Without retries of the same update. */
function statesOf({ statuses }: TestScheduler): string[] {
  return [...new Map(statuses.map(({ uuid, state }) => [String(uuid), state])).values()];
}

/** The command was started once, is still running, and its exit status is exact. */
async function endsWell({ scheduler, sandbox }: Work): Promise<void> {
  const written = statSync(join(sandbox, 'stdout')).size;
  await waitFor('more output', () => statSync(join(sandbox, 'stdout')).size > written);
  stop(sandbox);
  const { state, message } = await scheduler.ended('t');
  assert.deepEqual([state, message], ['TASK_FAILED', 'Command exited with status 3']);
  assert.equal(started(sandbox).length, 1);
  assert.deepEqual(statesOf(scheduler), ['TASK_RUNNING', 'TASK_FAILED']);
}

test('[C35] one process has the executors of all command tasks', async () => {
  const { agent, scheduler, launch } = await startWork('many');
  const containers = new Set<string | undefined>();
  for (const taskId of ['a', 'b', 'c']) {
    await launch(taskId, 'sleep 1000');
    const { executorId, containerStatus } = await scheduler.running(taskId);
    assert.equal(executorId, taskId);
    containers.add(containerStatus?.containerId);
  }
  assert.equal(containers.size, 3);
  assert.equal(hostsOf(agent).length, 1);
  await agent.close();
  assert.deepEqual(hostsOf(agent), []);
  assert.deepEqual(readdirSync(join(agent.workDir, 'meta', 'commands')), []);
});

test('[C62] a restarted agent reconnects to its commands, also without its runtime directory', async () => {
  const work = await startWork('returned');
  const { id } = await stateOf(work.agent);
  const [host] = hostsOf(work.agent);
  await work.agent.close('leave');
  rmSync(join(cluster.root, 'runtime'), { recursive: true, force: true });
  const again = await work.restart();
  assert.equal((await stateOf(again)).id, id);
  assert.deepEqual(hostsOf(again), [host]);
  await endsWell(work);
});

test('[C54] the exit status of a command that ended without an agent is reported after the restart', async () => {
  const { agent, scheduler, sandbox, pid, restart } = await startWork('missed');
  await agent.close('leave');
  stop(sandbox);
  await waitFor('the command to end', ended(pid));
  await restart();
  const { state, message } = await scheduler.ended('t');
  assert.deepEqual([state, message], ['TASK_FAILED', 'Command exited with status 3']);
});

test('commands survive a crash of their host and can be killed afterwards', async () => {
  const { agent, scheduler, sandbox, pid } = await startWork('crashed');
  const [host] = hostsOf(agent);
  process.kill(host!, 'SIGKILL');
  await waitFor('another host', () => hostsOf(agent).some((other) => other !== host));
  const written = statSync(join(sandbox, 'stdout')).size;
  await waitFor('more output', () => statSync(join(sandbox, 'stdout')).size > written);
  scheduler.send({ type: 'KILL', taskId: 't' as TaskId });
  assert.equal((await scheduler.ended('t')).state, 'TASK_KILLED');
  assert.equal(started(sandbox).length, 1);
  assert.ok(ended(pid)());
  assert.deepEqual(statesOf(scheduler), ['TASK_RUNNING', 'TASK_KILLED']);
});

test('commands survive a crash of agent and host; a missed exit status is reported as unknown', async () => {
  for (const endsMeanwhile of [false, true]) {
    const work = await startWork(endsMeanwhile ? 'unseen' : 'both');
    await work.agent.close('leave');
    for (const host of hostsOf(work.agent)) process.kill(host, 'SIGKILL');
    await waitFor('the host to end', () => hostsOf(work.agent).length === 0);
    if (endsMeanwhile) {
      stop(work.sandbox);
      await waitFor('the command to end', ended(work.pid));
    }
    await work.restart();
    stop(work.sandbox);
    const { state, message } = await work.scheduler.ended('t');
    assert.equal(state, 'TASK_FAILED');
    assert.match(message!, /^(?:Command exited with status 3|Failed to get exit status for Command)$/);
    assert.equal(started(work.sandbox).length, 1);
  }
});

test('[C62] commands of frameworks that do not checkpoint end with their agent', async () => {
  const { agent, scheduler, pid, restart } = await startWork('fleeting', {});
  await agent.close('leave');
  await waitFor('the command to end', ended(pid));
  await restart();
  assert.equal((await scheduler.ended('t')).state, 'TASK_LOST');
});

test('[C65] an agent kills the commands of a former run that it does not recover', async () => {
  for (const [name, more] of Object.entries<Partial<AgentOptions>>({
    rebooted: { bootId: 'another' },
    forgotten: { recover: 'none' },
    cleaned: { recover: 'cleanup' },
  })) {
    const { agent, pid, restart } = await startWork(name);
    const [host] = hostsOf(agent);
    await agent.close('leave');
    const again = await restart(more);
    if (more.recover === 'cleanup') assert.equal((await again.ended).code, 0);
    assert.ok(ended(pid)(), name);
    await again.close('leave');
    await waitFor('the host to end without agent and commands', ended(host!));
  }
});

test('after an upgrade the former host keeps its commands and gets no new ones', async () => {
  const work = await startWork('upgraded');
  const [host] = hostsOf(work.agent);
  await work.agent.close('leave');
  const again = await work.restart({ version: '1' });
  await work.launch('new', 'sleep 1000');
  await work.scheduler.running('new');
  assert.equal(hostsOf(again).length, 2);
  stop(work.sandbox);
  assert.equal((await work.scheduler.ended('t')).message, 'Command exited with status 3');
  await waitFor('the old host to end', () => readProcess(host!) === null);
  assert.equal(hostsOf(again).length, 1);
});

test('commands of a crashed host also survive an upgrade of the agent', async () => {
  const work = await startWork('replaced');
  await work.agent.close('leave');
  for (const host of hostsOf(work.agent)) process.kill(host, 'SIGKILL');
  await waitFor('the host to end', () => hostsOf(work.agent).length === 0);
  const again = await work.restart({ version: '1' });
  await work.scheduler.running('t');
  const written = statSync(join(work.sandbox, 'stdout')).size;
  await waitFor('more output', () => statSync(join(work.sandbox, 'stdout')).size > written);
  stop(work.sandbox);
  const { message } = await work.scheduler.ended('t');
  assert.match(message!, /^(?:Command exited with status 3|Failed to get exit status for Command)$/);
  await waitFor('the former host to end', () => hostsOf(again).length === 0);
});

test('a command that vanishes with its host and launcher is reported as the end of its executor', async () => {
  const work = await startWork('vanished');
  await work.agent.close('leave');

  const pids = new Set([...hostsOf(work.agent), readProcess(work.pid)!.parent, work.pid]);
  for (const pid of pids) process.kill(pid, 'SIGKILL');
  await waitFor('all to end', () => [...pids].every((pid) => readProcess(pid) === null));
  await work.restart();

  const { state, reason } = await work.scheduler.ended('t');
  assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_EXECUTOR_TERMINATED']);
});

test('a launch that outlasts the stop of its agent starts no command host', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-hosts-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const hosts = await CommandHosts.open({
    directory,
    program: ['false'],
    bootId: '',
    version: '',
    log: () => undefined,
  });
  await hosts.close();

  await assert.rejects(hosts.start({} as HostedContainer, {} as HostedEvents), /the agent is stopping/);
  assert.deepEqual(readdirSync(directory), []);
});
