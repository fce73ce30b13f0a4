/** Recovery of real executor processes by a restarted agent. */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { AgentOptions } from '../../../src/agent/shell/agent-options.js';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { environmentOf, listProcesses, readProcess } from '../../../src/containers/processes/proc.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { freePorts } from '../../platform/ha/server-process.js';
import { waitFor } from '../../wait.js';
import { defaultExecutorOf, startCluster, type TestCluster, type TestScheduler } from './cluster.js';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster();
});

after(() => cluster.close());

const CHECKPOINT = { checkpoint: true, failoverTimeoutSeconds: 60 };

/** Records each start with its pid; exits when the file `stop` exists. */
const COMMAND = 'echo $$ >> started; while [ ! -f stop ]; do echo tick; sleep 0.05; done';

interface Work {
  readonly agent: RunningAgent;
  readonly scheduler: TestScheduler;
  /** The sandbox of the executor. */
  readonly directory: string;
  /** The directory of the command. */
  readonly sandbox: string;
  /** The container id of the executor. */
  readonly pid: number;
  readonly restart: (more?: Partial<AgentOptions>) => Promise<RunningAgent>;
}

interface StateView {
  readonly id: string;
  readonly frameworks: readonly { readonly executors: readonly ExecutorView[] }[];
}

interface ExecutorView {
  readonly id: string;
  readonly directory: string;
  readonly container: string;
}

async function stateOf(agent: RunningAgent): Promise<StateView> {
  return (await (await fetch(`http://${agent.address}/state`)).json()) as StateView;
}

async function figure(agent: RunningAgent, name: string): Promise<number | undefined> {
  const figures = (await (await fetch(`http://${agent.address}/metrics/snapshot`)).json()) as Record<string, number>;
  return figures[`slave/${name}`];
}

function executorsIn(sandbox: string): number[] {
  return listProcesses().flatMap(({ pid, session }) => {
    const environment = pid === session ? environmentOf(pid) : new Map<string, string>();
    return environment.get('MESOS_DIRECTORY') === sandbox && !environment.has('METE_TASK_ID') ? [pid] : [];
  });
}

const started = (sandbox: string): string[] => readFileSync(join(sandbox, 'started'), 'utf8').trim().split('\n');
const ended = (pid: number) => (): boolean => !listProcesses().some((entry) => entry.pid === pid);

/** A separate agent with a framework that runs the command as task `t`. */
async function startWork(
  name: string,
  info: Parameters<TestCluster['addFramework']>[0] = CHECKPOINT,
  given: Partial<AgentOptions> = {},
): Promise<Work> {
  const options: Partial<AgentOptions> = {
    ...given,
    workDir: join(cluster.root, name),
    resources: parseResources(`cpus:4;mem:1024;disk:10;ports:[];${name}:1`),
  };
  const agent = await cluster.addAgent(options);
  const scheduler = await cluster.addFramework(info);
  const resources = [
    { name, type: 'SCALAR', scalar: 1 },
    { name: 'cpus', type: 'SCALAR', scalar: 0.1 },
  ] as const;
  const task = { taskId: 't' as TaskId, command: { value: COMMAND }, resources: [...resources] };
  await scheduler.launchGroup(defaultExecutorOf('e'), [task], name);
  await scheduler.running('t');
  const { directory } = (await stateOf(agent)).frameworks[0]!.executors[0]!;
  const sandbox = join(directory, 'tasks', 't');
  await waitFor('the command', () => existsSync(join(sandbox, 'started')));
  const [pid] = executorsIn(directory);
  assert.ok(pid !== undefined);
  const restart: Work['restart'] = (more = {}) => cluster.addAgent({ ...options, ...more });
  return { agent, scheduler, directory, sandbox, pid, restart };
}

test('[C62] a restarted agent recovers its executors: same id, same process, the task runs to its end', async () => {
  const { agent, scheduler, sandbox, pid, restart } = await startWork('taken');
  const { id } = await stateOf(agent);
  await agent.close('leave');
  const written = statSync(join(sandbox, 'stdout')).size;
  assert.equal(ended(pid)(), false);
  const again = await restart();
  assert.equal(again.address, agent.address, 'executors reconnect to its former address');
  assert.equal((await stateOf(again)).id, id);
  await waitFor('the agent to be registered', async () => (await figure(again, 'registered')) === 1);
  assert.deepEqual([await figure(again, 'executors_running'), await figure(again, 'tasks_running')], [1, 1]);
  await waitFor('more output', () => statSync(join(sandbox, 'stdout')).size > written);
  writeFileSync(join(sandbox, 'stop'), '');
  const { state, message } = await scheduler.ended('t');
  assert.deepEqual([state, message], ['TASK_FINISHED', 'Command exited with status 0']);
  assert.equal(started(sandbox).length, 1);
  assert.deepEqual(
    scheduler.statuses.map((status) => status.state),
    ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED'],
  );
  await waitFor('the executor to end', ended(pid));
});

/** Paths and contents of the agents' files in a runtime directory. */
function notesIn(runtimeDir: string): [string, string][] {
  const paths = readdirSync(runtimeDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return paths.map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name), 'latin1')]);
}

test('[C5] the runtime directory records processes; without it they are found by environment', async () => {
  const runtimeDir = join(cluster.root, 'run');
  const { agent, scheduler, sandbox, pid, restart } = await startWork('volatile', CHECKPOINT, { runtimeDir });
  const there = notesIn(runtimeDir);
  const container = (await stateOf(agent)).frameworks[0]!.executors[0]!.container;
  assert.deepEqual(there, [[container, `${pid} ${readProcess(pid)!.startTicks}\n`]]);
  rmSync(runtimeDir, { recursive: true });
  await agent.close('leave');
  const again = await restart();
  await waitFor('it to be written again', () => notesIn(runtimeDir).length > 0);
  assert.deepEqual(notesIn(runtimeDir), there);
  // A truncated file is ignored.
  writeFileSync(join(runtimeDir, readdirSync(runtimeDir)[0]!, container), '1');
  await again.close('leave');
  const third = await restart();
  await waitFor('the executor', async () => (await figure(third, 'executors_running')) === 1);
  writeFileSync(join(sandbox, 'stop'), '');
  assert.equal((await scheduler.ended('t')).state, 'TASK_FINISHED');
  assert.equal(started(sandbox).length, 1);
  await waitFor('nothing to be left', () => readdirSync(runtimeDir).length === 0);
});

test('[C5] orphaned executors are killed if the agent has lost its runtime directory and checkpoint', async () => {
  const runtimeDir = join(cluster.root, 'lost');
  const { agent, directory, pid, restart } = await startWork('orphaned', CHECKPOINT, { runtimeDir });
  await agent.close('leave');
  rmSync(runtimeDir, { recursive: true });
  rmSync(join(agent.workDir, 'meta', 'agent.mdb'));
  const again = await restart();
  assert.deepEqual([ended(pid)(), executorsIn(directory)], [true, []]);
  await waitFor('the agent to be registered', async () => (await figure(again, 'registered')) === 1);
  await again.close('leave');
  assert.deepEqual((await stateOf(await restart())).frameworks, [], 'the records are not recovered later');
});

test('[C64] [C65] corrupted task records are an error, except after a power failure', async () => {
  const { agent, scheduler, pid, restart } = await startWork('torn');
  const { id } = await stateOf(agent);
  await agent.close('leave');
  const path = join(agent.workDir, 'meta', 'runs.log');
  appendFileSync(path, Buffer.alloc(5000));
  await assert.rejects(restart(), (error: Error) => {
    assert.match(error.message, /^CHECKPOINT_CORRUPT: .*--no-strict/);
    return error.message.includes(path);
  });
  const again = await restart({ bootId: 'another' });
  assert.equal((await stateOf(again)).id, id);
  assert.equal((await scheduler.ended('t')).state, 'TASK_FAILED');
  await waitFor('the executor to end', ended(pid));
  await again.close('leave');
  await (await restart({ bootId: 'another' })).close('leave');
});

test('[C54] updates sent while the agent is down are delivered after its restart', async () => {
  const { agent, scheduler, sandbox, restart } = await startWork('away');
  await agent.close('leave');
  writeFileSync(join(sandbox, 'stop'), '');
  await waitFor('the command to end', () => !readdirSync('/proc').includes(started(sandbox)[0]!));
  await restart();
  assert.equal((await scheduler.ended('t')).state, 'TASK_FINISHED');
});

test('[C62] tasks fail if their executor exits while the agent is down', async () => {
  const { agent, scheduler, pid, restart } = await startWork('killed');
  await agent.close('leave');
  process.kill(pid, 'SIGKILL');
  await waitFor('the executor to end', ended(pid));
  const again = await restart();
  const { state, reason, message, source } = await scheduler.ended('t');
  assert.deepEqual(
    [state, reason, message, source],
    ['TASK_FAILED', 'REASON_EXECUTOR_TERMINATED', 'Executor terminated', 'SOURCE_AGENT'],
  );
  await waitFor('the framework to be gone', async () => (await stateOf(again)).frameworks.length === 0);
});

test('[C30] an executor that misses the reregistration timeout is killed, and its tasks are gone', async () => {
  const { agent, scheduler, pid, restart } = await startWork('frozen', {
    ...CHECKPOINT,
    capabilities: [{ type: 'PARTITION_AWARE' }],
  });
  await agent.close('leave');
  process.kill(pid, 'SIGSTOP');
  const core = { version: '1.11.0', registrationBackoffMs: 10, executorReregistrationTimeoutMs: 250 };
  await restart({ core });
  const { state, reason, message } = await scheduler.ended('t');
  const text = 'Executor did not reregister within 250ms';
  assert.deepEqual([state, reason, message], ['TASK_GONE', 'REASON_EXECUTOR_REREGISTRATION_TIMEOUT', text]);
  await waitFor('the executor to end', ended(pid));
});

test('[C65] after a reboot executors are not recovered; the agent keeps its id', async () => {
  const { agent, scheduler, pid, restart } = await startWork('rebooted');
  const { id } = await stateOf(agent);
  await agent.close('leave');
  const again = await restart({ bootId: 'another' });
  assert.equal((await stateOf(again)).id, id);
  const { state, reason, message } = await scheduler.ended('t');
  const text = 'Abnormal executor termination: unknown container';
  assert.deepEqual([state, reason, message], ['TASK_FAILED', 'REASON_EXECUTOR_TERMINATED', text]);
  await waitFor('the executor to end', ended(pid));
});

test('a start that fails after a reboot does not use up the change of settings', async () => {
  const { agent, restart } = await startWork('corrected');
  const { id } = await stateOf(agent);
  await agent.close('leave');

  const lonely = await restart({ bootId: 'another', master: `127.0.0.1:${(await freePorts(1))[0]}` });
  await lonely.close('leave');

  const moved = await restart({ bootId: 'another', advertise: { hostname: 'moved' } });
  await waitFor('its registration', async () => (await figure(moved, 'registered')) === 1);
  assert.equal((await stateOf(moved)).id, id);
  await moved.close('leave');

  await assert.rejects(restart({ bootId: 'another', advertise: { hostname: 'again' } }), /restore the former settings/);
});

test('[C62] executors of frameworks without checkpointing exit with their agent', async () => {
  const { agent, scheduler, pid, restart } = await startWork('plain', {});
  await agent.close('leave');
  assert.equal(ended(pid)(), true);
  await restart();
  assert.equal((await scheduler.ended('t')).state, 'TASK_LOST');
});

test('[C62] with --recover=cleanup the executors of the former run are killed and the agent exits', async () => {
  const { agent, pid, restart } = await startWork('cleaned');
  await agent.close('leave');
  const again = await restart({ recover: 'cleanup' });
  const { code, reason } = await again.ended;
  assert.deepEqual([code, ended(pid)()], [0, true], reason);
  const third = await restart();
  assert.deepEqual((await stateOf(third)).frameworks, []);
});

test('with --recover=none the executors are killed and the agent registers as a new one', async () => {
  const { agent, pid, restart } = await startWork('forgotten');
  const { id } = await stateOf(agent);
  await agent.close('leave');
  const again = await restart({ recover: 'none' });
  assert.equal(ended(pid)(), true);
  await waitFor('the agent to be registered', async () => (await figure(again, 'registered')) === 1);
  assert.notEqual((await stateOf(again)).id, id);
});
