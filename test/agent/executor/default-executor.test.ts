/** Mesos' default executor with a fake agent: task groups live and die together. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test, type TestContext } from 'node:test';
import { runExecutor } from '../../../src/agent/executor/run-executor.js';
import { defined } from '../../../src/base/defined.js';
import type { ExecutorEvent, MessageOf } from '../../../src/protocol/messages/messages.js';
import { PORTS_LABEL } from '../../../src/protocol/messages/ports-label.js';
import type { AgentId, ExecutorId, TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo, TaskState, TaskStatus } from '../../../src/protocol/messages/task.js';
import { until } from '../../wait.js';
import { type FakeAgent, startFakeAgent } from './fake-agent.js';

const root = mkdtempSync(join(tmpdir(), 'mete-pods-'));
after(() => rmSync(root, { recursive: true, force: true }));

let counter = 0;

interface Pod {
  readonly agent: FakeAgent;
  readonly directory: string;
  readonly code: Promise<number>;
}

/** A subscribed default executor; it is shut down after the test. */
async function startPod(t: TestContext, more: Record<string, string> = {}): Promise<Pod> {
  const agent = await startFakeAgent(0, ['TASK_KILLING_STATE'], 'DEFAULT');
  const directory = mkdtempSync(join(root, 'sandbox-'));
  const code = runExecutor({
    PATH: process.env['PATH'],
    MESOS_FRAMEWORK_ID: 'f',
    MESOS_EXECUTOR_ID: 'e',
    MESOS_AGENT_ENDPOINT: `127.0.0.1:${agent.port}`,
    MESOS_DIRECTORY: directory,
    METE_CONTAINER_ID: `p${process.pid}-${counter++}`,
    ...more,
  });
  t.after(async () => {
    agent.send({ type: 'EXECUTOR_SHUTDOWN' });
    await code;
    await agent.close();
  });
  await agent.subscribed(1);
  return { agent, directory, code };
}

function member(taskId: string, value: string, more: Partial<TaskInfo> = {}): TaskInfo {
  const executor = { executorId: 'e' as ExecutorId, type: 'DEFAULT' as const };
  return { name: taskId, taskId: taskId as TaskId, agentId: 'a' as AgentId, command: { value }, executor, ...more };
}

function group(...tasks: TaskInfo[]): MessageOf<'LAUNCH_GROUP'> {
  return { type: 'LAUNCH_GROUP', taskGroup: { tasks } };
}

function kill(taskId: string): ExecutorEvent {
  return { type: 'EXECUTOR_KILL', taskId: taskId as TaskId };
}

function statusesOf({ received }: FakeAgent): TaskStatus[] {
  return received.flatMap((message) => (message.type === 'EXECUTOR_UPDATE' ? [message.status] : []));
}

function statesOf(agent: FakeAgent, taskId: string): TaskState[] {
  return statusesOf(agent)
    .filter((status) => status.taskId === taskId)
    .map(({ state }) => state);
}

async function filled(path: string): Promise<void> {
  await until(() => existsSync(path) && statSync(path).size > 0);
}

const SLEEP = 'exec sleep 1000';
/** Exits when a file of this name appears in the directory of the task. */
const UNTIL_GO = 'while [ ! -e go ]; do sleep 0.02; done';

test('[C37] all tasks of a group are TASK_STARTING before one runs; the executor exits after the last', async (t) => {
  const { agent, directory, code } = await startPod(t);
  agent.send(group(member('a', 'pwd; echo $MESOS_SANDBOX'), member('b', UNTIL_GO)));
  await agent.status('a', 'TASK_FINISHED');
  await agent.status('b', 'TASK_RUNNING');
  assert.deepEqual(statesOf(agent, 'b'), ['TASK_STARTING', 'TASK_RUNNING'], 'a finished task does not affect others');
  assert.deepEqual(
    statusesOf(agent)
      .slice(0, 2)
      .map(({ taskId, state }) => [taskId, state]),
    [
      ['a', 'TASK_STARTING'],
      ['b', 'TASK_STARTING'],
    ],
  );
  writeFileSync(join(directory, 'tasks/b/go'), '');
  assert.equal((await agent.status('b', 'TASK_FINISHED')).message, 'Command exited with status 0');
  assert.equal(await code, 0);
  const own = join(directory, 'tasks', 'a');
  assert.equal(readFileSync(join(own, 'stdout'), 'utf8'), `${own}\n${own}\n`);
});

test('[C37] a failed task kills its group, each task by its own kill policy; other groups continue', async (t) => {
  const { agent, directory, code } = await startPod(t);
  agent.send(group(member('other', UNTIL_GO)));
  await agent.status('other', 'TASK_RUNNING');
  const FOREVER = 'while :; do sleep 0.02; done';
  const stubborn = member('stubborn', `trap '' TERM; echo ready; ${FOREVER}`, { killPolicy: { gracePeriodMs: 40 } });
  const killPolicy = { gracePeriodMs: 600_000 };
  const tidy = member('tidy', `trap 'sleep 0.2; exit 7' TERM; echo ready; ${FOREVER}`, { killPolicy });
  agent.send(group(member('bad', `${UNTIL_GO}; exit 3`), stubborn, tidy, member('done', 'true')));
  for (const taskId of ['bad', 'stubborn', 'tidy']) await agent.status(taskId, 'TASK_RUNNING');
  await agent.status('done', 'TASK_FINISHED');
  for (const taskId of ['stubborn', 'tidy']) await filled(join(directory, `tasks/${taskId}/stdout`));
  writeFileSync(join(directory, 'tasks/bad/go'), '');
  assert.equal((await agent.status('bad', 'TASK_FAILED')).message, 'Command exited with status 3');
  const killed = 'Another task of its group failed or was killed. Command';
  assert.equal((await agent.status('stubborn', 'TASK_KILLED')).message, `${killed} terminated with signal Killed`);
  assert.equal((await agent.status('tidy', 'TASK_KILLED')).message, `${killed} exited with status 7`);
  assert.deepEqual(statesOf(agent, 'tidy'), ['TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLING', 'TASK_KILLED']);
  assert.deepEqual(statesOf(agent, 'other'), ['TASK_STARTING', 'TASK_RUNNING']);
  writeFileSync(join(directory, 'tasks/other/go'), '');
  await agent.status('other', 'TASK_FINISHED');
  assert.equal(await code, 0);
});

test('[C37] killing one task kills its group; a task that fails to start fails it', async (t) => {
  const { agent, code } = await startPod(t);
  agent.send(group(member('rest', SLEEP)));
  agent.send(group(member('a', SLEEP), member('b', SLEEP)));
  await agent.status('b', 'TASK_RUNNING');
  agent.send(kill('a'));
  await agent.status('a', 'TASK_KILLED');
  await agent.status('b', 'TASK_KILLED');
  agent.send(group(member('m', '', { command: { shell: false, value: '/no/such' } }), member('n', SLEEP)));
  assert.equal((await agent.status('m', 'TASK_FAILED')).reason, 'REASON_CONTAINER_LAUNCH_FAILED');
  await agent.status('n', 'TASK_KILLED');
  const image = { type: 'DOCKER' as const, docker: { name: 'nginx' } };
  agent.send(group(member('i', 'true', { container: { type: 'MESOS', mesos: { image } } })));
  const refused = (await agent.status('i', 'TASK_FAILED')).message;
  assert.equal(refused, 'Failed to launch container: Container root filesystems not supported');
  assert.ok(!statesOf(agent, 'rest').includes('TASK_KILLED'));
  agent.send({ type: 'EXECUTOR_SHUTDOWN' });
  assert.match((await agent.status('rest', 'TASK_KILLED')).message!, /^Its executor was shut down.*signal Terminated$/);
  assert.equal(await code, 0);
});

test('[C37] the URIs of a task in a group are fetched into its own directory', async (t) => {
  const { agent, directory } = await startPod(t);
  const file = join(root, 'greeting');
  writeFileSync(file, 'hello\n');
  const uris = [{ value: file }];
  const missing = [{ value: join(root, 'missing') }];
  agent.send(group(member('wait', UNTIL_GO)));
  agent.send(group(member('cat', '', { command: { value: 'cat greeting', uris } })));
  await agent.status('cat', 'TASK_FINISHED');
  assert.equal(readFileSync(join(directory, 'tasks/cat/stdout'), 'utf8'), 'hello\n');
  agent.send(group(member('lost', '', { command: { value: 'true', uris: missing } })));
  assert.match((await agent.status('lost', 'TASK_FAILED')).message!, /missing/);
});

test('[A84] a task does not run without its persistent volume, which only the agent can provide', async (t) => {
  const { agent } = await startPod(t);
  const disk = { persistence: { id: 'db' }, volume: { mode: 'RW' as const, containerPath: 'data' } };
  agent.send(group(member('keeps', 'true', { resources: [{ name: 'disk', type: 'SCALAR', scalar: 1, disk }] })));
  const { message = '' } = await agent.status('keeps', 'TASK_FAILED');
  assert.match(message, /The executor was started for tasks without volumes; use another executor/);
});

test('[C37] unacknowledged updates are resent before the executor exits', async (t) => {
  const { agent, code } = await startPod(t, { MESOS_CHECKPOINT: '1', MESOS_SUBSCRIPTION_BACKOFF_MAX: '100ms' });
  agent.acknowledges = false;
  agent.send(group(member('t', 'true')));
  await agent.status('t', 'TASK_FINISHED');
  agent.hangUp();
  const { unacknowledgedUpdates } = await agent.subscribed(2);
  const states = unacknowledgedUpdates!.map(({ status }) => status.state);
  assert.deepEqual(states, ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED']);
  agent.acknowledges = true;
  agent.send(group(member('late', 'true')));
  await agent.status('late', 'TASK_FINISHED');
  for (const { status } of unacknowledgedUpdates!) {
    agent.send({ type: 'ACKNOWLEDGED', taskId: status.taskId, uuid: status.uuid! });
  }
  assert.equal(await code, 0);
});

test('[C37] it shuts down on LAUNCH, as in Mesos', async (t) => {
  const { agent, code } = await startPod(t);
  agent.send(group(member('a', SLEEP)));
  await agent.status('a', 'TASK_RUNNING');
  agent.send({ type: 'LAUNCH', task: member('b', SLEEP) });
  await agent.status('a', 'TASK_KILLED');
  assert.equal(await code, 0);
  assert.deepEqual(statesOf(agent, 'b'), []);
});

test('the last status has the exit code, the signal or the taken port as a field; a success needs none', async (t) => {
  const { agent } = await startPod(t);
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const exclusive: Partial<TaskInfo> = {
    labels: [PORTS_LABEL],
    discovery: { visibility: 'CLUSTER', ports: [{ number: port }] },
  };
  const cases: (readonly [TaskInfo, TaskState, object])[] = [
    [member('success', 'true'), 'TASK_FINISHED', {}],
    [member('code', 'exit 3'), 'TASK_FAILED', { exitCode: 3 }],
    [member('signal', 'kill -KILL $$'), 'TASK_FAILED', { signal: 9 }],
    [member('missing', '', { command: { shell: false, value: '/no/program' } }), 'TASK_FAILED', { exitCode: 127 }],
  ];
  // Only Linux lists the ports in use.
  if (existsSync('/proc/net/tcp')) cases.push([member('port', 'true', exclusive), 'TASK_FAILED', { takenPort: port }]);

  // The executor ends with its last task.
  agent.send(group(member('keeper', 'sleep 1000')));
  for (const [task, state, fields] of cases) {
    agent.send(group(task));
    const { exitCode, signal, takenPort } = await agent.status(task.taskId, state);
    assert.deepEqual(defined({ exitCode, signal, takenPort }), fields, task.taskId);
  }
});
