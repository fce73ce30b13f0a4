/** Launches of tasks: executors are started, or the tasks are rejected with a status. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  executorId,
  executorInfo,
  FRAMEWORK,
  frameworkInfo,
  Harness,
  launched,
  only,
  sent,
  sentTypes,
  task,
  taskId,
  updates,
  uuid,
} from './harness.js';
import type { AgentConfig } from '../../../src/agent/core/config.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';

const AWARE = { frameworkInfo: frameworkInfo(FRAMEWORK, 'PARTITION_AWARE') };

function group(agent: Harness, tasks: TaskInfo[]): void {
  const executor = executorInfo();
  agent.fromMaster({ type: 'RUN_TASK_GROUP', frameworkInfo: frameworkInfo(), executor, taskGroup: { tasks } });
}

test('[C25] tasks are queued and delivered in order after the subscription of their executor', () => {
  const agent = Harness.registered();
  agent.run(task('t1'));
  agent.run(task('t2'));
  assert.equal(only(agent.effects, 'LaunchExecutor').length, 1);
  assert.deepEqual(sentTypes(agent.take()), []);
  const link = agent.subscribe();
  assert.deepEqual(
    sent(agent.take(), 'LAUNCH', link).map((message) => message.task.taskId),
    ['t1', 't2'],
  );
  agent.run(task('t3'));
  assert.deepEqual(
    sent(agent.take(), 'LAUNCH', link).map((message) => message.task.taskId),
    ['t3'],
  );
});

test('[C25] a duplicate launch is ignored', () => {
  const agent = Harness.registered();
  agent.run(task('t1'));
  agent.run(task('t1'));
  agent.subscribe();
  agent.run(task('t1'));
  assert.equal(sent(agent.take(), 'LAUNCH').length, 1);
  assert.equal(agent.state.counters.droppedMessages, 2);
});

test('[C25] a task for the former agent id is ignored', () => {
  const agent = Harness.registered();
  agent.run(task('t1', { agentId: 'S-old' as AgentId }));
  assert.deepEqual(
    agent.take().map(({ type }) => type),
    ['Log'],
  );
});

test('[C25] invalid launches are rejected with a status: stale resources, ids, unknown reservations, executors', () => {
  const agent = Harness.registered();
  agent.run(task('t1'), { ...AWARE, resourceVersion: 'old' });
  agent.run(task('t2', { executor: executorInfo('../x') }), AWARE);
  const reservations = [{ type: 'DYNAMIC', role: 'dev' } as const];
  agent.run(task('t3', { resources: [{ name: 'cpus', type: 'SCALAR', scalar: 1, reservations }] }), AWARE);
  agent.run(task('t4'), { ...AWARE, launchExecutor: false });
  agent.run(task('t5'), { ...AWARE, resourceVersion: agent.state.resourceVersion });
  agent.run(task('t6'), { ...AWARE, launchExecutor: true });
  const unknown = 'The checkpointed resources being used by the task or task group are unknown to the agent';
  const absent = 'No executor is expected to launch and there is none running';
  const present = 'Master wants to launch executor, but one already exists';
  assert.deepEqual(updates(agent.effects), [
    ['t1', 'TASK_DROPPED', 'REASON_INVALID_OFFERS', 'Task assumes outdated resource state'],
    ['t2', 'TASK_DROPPED', 'REASON_TASK_INVALID', "'../x' contains invalid characters"],
    ['t3', 'TASK_DROPPED', 'REASON_RESOURCES_UNKNOWN', unknown],
    ['t4', 'TASK_DROPPED', 'REASON_EXECUTOR_TERMINATED', absent],
    ['t6', 'TASK_DROPPED', 'REASON_EXECUTOR_TERMINATED', present],
  ]);
  assert.equal(agent.executor().state, 'TERMINATING');
});

test('[C25] frameworks without PARTITION_AWARE get TASK_LOST instead of TASK_DROPPED', () => {
  const agent = Harness.registered();
  agent.run(task('t1'), { resourceVersion: 'old' });
  assert.equal(updates(agent.take())[0]?.[1], 'TASK_LOST');
});

test('[C25] the master is notified if an expected executor is not launched', () => {
  const agent = Harness.registered();
  agent.run(task('t1'), { resourceVersion: 'old', launchExecutor: true });
  const [exited] = sent(agent.take(), 'EXITED_EXECUTOR');
  assert.deepEqual([exited?.frameworkId, exited?.executorId, exited?.status], [FRAMEWORK, 'e1', -1]);
});

test('[C25] a task for a terminating executor is rejected with a status', () => {
  const agent = Harness.registered();
  agent.running('t1');
  agent.fromMaster({ type: 'SHUTDOWN_EXECUTOR', frameworkId: FRAMEWORK, executorId: executorId('e1') });
  agent.take();
  agent.run(task('t2'));
  agent.exit();
  assert.deepEqual(updates(agent.take()), [
    ['t2', 'TASK_LOST', 'REASON_EXECUTOR_TERMINATED', 'Executor terminating'],
    ['t1', 'TASK_FAILED', 'REASON_EXECUTOR_TERMINATED', 'Executor terminated'],
  ]);
  agent.run(task('t3'));
  assert.deepEqual(updates(agent.take())[0], ['t3', 'TASK_LOST', 'REASON_EXECUTOR_TERMINATED', 'Executor terminated']);
});

test('a framework is kept until the status of its only task is acknowledged', () => {
  const agent = Harness.registered();
  agent.run(task('t1'), { resourceVersion: 'old', launchExecutor: true });
  const [message] = sent(agent.take(), 'STATUS_UPDATE');
  agent.advance(10_000);
  assert.equal(sent(agent.take(), 'STATUS_UPDATE').length, 1);
  agent.acknowledge('t1', message!.update.uuid!);
  assert.equal(agent.state.frameworks.size, 0);
  assert.deepEqual([...agent.state.completedFrameworks.keys()], [FRAMEWORK]);
});

test('[C26] a task group is delivered in one message after the subscription of the executor', () => {
  const agent = Harness.registered();
  group(agent, [task('a'), task('b')]);
  const link = agent.subscribe();
  assert.deepEqual(sentTypes(agent.effects, link), ['EXECUTOR_SUBSCRIBED', 'LAUNCH_GROUP']);
  const [message] = sent(agent.take(), 'LAUNCH_GROUP');
  assert.deepEqual(
    message?.taskGroup.tasks.map((info) => info.taskId),
    ['a', 'b'],
  );
  assert.deepEqual([...agent.executor().launched.keys()], ['a', 'b']);
  group(agent, [task('c')]);
  assert.deepEqual(sentTypes(agent.take(), link), ['LAUNCH_GROUP']);
});

test('[C26] a rejected task group gets a status for each task', () => {
  const agent = Harness.registered();
  group(agent, [task('a'), task('/')]);
  assert.deepEqual(
    updates(agent.take()).map(([id, state]) => [id, state]),
    [
      ['a', 'TASK_LOST'],
      ['/', 'TASK_LOST'],
    ],
  );
  assert.equal(agent.state.containers.size, 0);
});

test('[C37] a default executor runs the built-in program; messages have the original ExecutorInfo', () => {
  const agent = Harness.registered();
  const { command: _command, ...info } = executorInfo('pod', { type: 'DEFAULT' });
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 1, allocationInfo: { role: 'dev' } } as const];
  const tasks = ['a', 'b'].map((id) => task(id, { command: { value: id }, executor: info, resources }));
  const message = { type: 'RUN_TASK_GROUP', frameworkInfo: frameworkInfo(), executor: info } as const;
  agent.fromMaster({ ...message, taskGroup: { tasks }, launchExecutor: true });
  const launch = launched(agent.take());
  const command = { shell: false, value: 'mete', arguments: ['mete', 'executor'] };
  assert.deepEqual(launch.executorInfo, { ...info, command, resources: [...resources, ...resources] });
  assert.equal(launch.task, null);
  assert.equal(launch.user, 'ann');
  const link = agent.subscribe('pod');
  const [subscribed] = sent(agent.effects, 'EXECUTOR_SUBSCRIBED');
  assert.deepEqual(subscribed?.executorInfo, info);
  assert.deepEqual(sentTypes(agent.take(), link), ['EXECUTOR_SUBSCRIBED', 'LAUNCH_GROUP']);
});

test('[C35] a command task gets a generated executor with 0.1 cpus and 32 MB more', () => {
  const agent = Harness.registered();
  const allocationInfo = { role: 'dev' };
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 2, allocationInfo } as const];
  const command = { value: 'sleep 1000000000', user: 'bob', environment: { variables: [{ name: 'A', value: '1' }] } };
  const killPolicy = { gracePeriodMs: 4_000 };
  agent.run(task('c1', { command, resources, killPolicy }), { launchExecutor: true });
  const launch = launched(agent.take());
  assert.deepEqual(launch.executorInfo, {
    executorId: 'c1',
    frameworkId: FRAMEWORK,
    name: "Command Executor (Task: c1) (Command: sh -c 'sleep 100000...')",
    source: 'c1',
    command: {
      shell: false,
      value: 'mete',
      arguments: ['mete', 'executor'],
      environment: command.environment,
      user: 'bob',
    },
    shutdownGracePeriodMs: 6_000,
    resources: [
      { name: 'cpus', type: 'SCALAR', scalar: 0.1, allocationInfo },
      { name: 'mem', type: 'SCALAR', scalar: 32, allocationInfo },
      ...resources,
    ],
  });
  assert.equal(launch.task?.taskId, 'c1');
  assert.deepEqual(agent.executor('c1').info.resources?.length, 2);
});

test('[C35] a command task cannot reuse an existing executor', () => {
  const agent = Harness.registered();
  agent.run(task('t1', { executor: executorInfo('c1') }));
  agent.take();
  agent.run(task('c1', { command: { value: 'x' } }), { launchExecutor: true });
  const text = 'Cannot reuse an already existing executor for a command task';
  assert.deepEqual(updates(agent.effects), [['c1', 'TASK_LOST', 'REASON_TASK_INVALID', text]]);
  assert.equal(sent(agent.take(), 'EXITED_EXECUTOR').length, 0);
  assert.equal(agent.executor('c1').state, 'REGISTERING');
});

test('[C38] a custom executor is launched with its own command', () => {
  const agent = Harness.registered();
  const command = { shell: false, value: '/bin/x', arguments: ['x', '-v'] };
  agent.run(task('t1', { executor: executorInfo('e1', { command }) }));
  const launch = launched(agent.take());
  assert.deepEqual(launch.executorInfo.command, command);
  assert.equal(launch.task, null);
  assert.equal(launch.executorInfo.frameworkId, FRAMEWORK);
});

test('[C40] an executor has all MESOS_* variables and those of its command', () => {
  const agent = Harness.registered({ executorEnvironment: { TZ: 'UTC', A: '0' } });
  const command = { value: './run', environment: { variables: [{ name: 'A', value: '1' }, { name: 'B' }] } };
  const info = { ...frameworkInfo(), checkpoint: true };
  agent.run(task('t1', { executor: executorInfo('e1', { command }) }), { frameworkInfo: info });
  const { directory, environment } = launched(agent.take());
  assert.deepEqual(environment, {
    TZ: 'UTC',
    LIBPROCESS_PORT: '0',
    MESOS_FRAMEWORK_ID: 'F1',
    MESOS_EXECUTOR_ID: 'e1',
    MESOS_DIRECTORY: directory,
    MESOS_SANDBOX: directory,
    MESOS_AGENT_ID: 'S0',
    MESOS_SLAVE_ID: 'S0',
    MESOS_SLAVE_PID: 'slave(1)@10.0.0.1:5051',
    MESOS_AGENT_ENDPOINT: '10.0.0.1:5051',
    MESOS_CHECKPOINT: '1',
    MESOS_HTTP_COMMAND_EXECUTOR: '0',
    MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD: '5secs',
    MESOS_RECOVERY_TIMEOUT: '15mins',
    MESOS_SUBSCRIPTION_BACKOFF_MAX: '2secs',
    A: '1',
    B: '',
  });
});

test("an executor has its caller's time zone, unless the agent's flag or its command names one", () => {
  const zoneOf = (executorEnvironment: Record<string, string>, own: { name: string; value: string }[]) => {
    const agent = Harness.registered({ executorEnvironment });
    const variables = [...own, { name: 'METE_CALLER_TZ', value: 'Asia/Tokyo' }];
    agent.run(
      task('t1', { executor: executorInfo('e1', { command: { value: './run', environment: { variables } } }) }),
    );
    return launched(agent.take()).environment['TZ'];
  };

  const zones = [zoneOf({}, []), zoneOf({ TZ: 'UTC' }, []), zoneOf({ TZ: 'UTC' }, [{ name: 'TZ', value: 'CET' }])];
  assert.deepEqual(zones, ['Asia/Tokyo', 'UTC', 'CET']);
});

test("an executor has its caller's locale only if no part of another one is set", () => {
  const localeOf = (executorEnvironment: Record<string, string>) => {
    const agent = Harness.registered({ executorEnvironment });
    const variables = [{ name: 'METE_CALLER_LC_ALL', value: 'de_DE' }];
    agent.run(
      task('t1', { executor: executorInfo('e1', { command: { value: './run', environment: { variables } } }) }),
    );
    return launched(agent.take()).environment['LC_ALL'];
  };
  assert.deepEqual([localeOf({}), localeOf({ LANG: 'fr_FR' })], ['de_DE', undefined]);
});

test('variables of a command task are not passed to its generated executor', () => {
  const variables = [
    { name: 'NODE_OPTIONS', value: '--require ./x.js' },
    { name: 'MESOS_SANDBOX', value: '/mnt' },
  ];
  const agent = Harness.registered({ executorEnvironment: { TZ: 'UTC' } });
  const command = { value: 'true', environment: { variables } };
  agent.run(task('c1', { command }), { launchExecutor: true });
  const { directory, environment, executorInfo: info } = launched(agent.take());
  assert.equal(environment['NODE_OPTIONS'], undefined);
  assert.deepEqual([environment['MESOS_SANDBOX'], environment['TZ']], [directory, 'UTC']);
  assert.deepEqual(info.command?.environment?.variables, variables, 'frameworks get the texts of Mesos');
});

test('[C40] without checkpointing there are no recovery variables; the grace period is that of the executor', () => {
  const agent = Harness.registered({ httpCommandExecutor: true });
  agent.run(task('t1', { executor: executorInfo('e1', { shutdownGracePeriodMs: 90_000 }) }));
  const { environment } = launched(agent.take());
  assert.equal(environment['MESOS_HTTP_COMMAND_EXECUTOR'], '1');
  assert.equal(environment['MESOS_CHECKPOINT'], '0');
  assert.equal(environment['MESOS_RECOVERY_TIMEOUT'], undefined);
  assert.equal(environment['MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD'], '90secs');
});

test('[C41] an executor runs as the user of its command, else of the framework, or as the agent', () => {
  const user = (config: Partial<AgentConfig>, command: { value: string; user?: string }): string | null => {
    const agent = Harness.registered(config);
    agent.run(task('t1', { executor: executorInfo('e1', { command }) }));
    return launched(agent.take()).user;
  };
  assert.equal(user({}, { value: 'x' }), 'ann');
  assert.equal(user({}, { value: 'x', user: 'bob' }), 'bob');
  assert.equal(user({ switchUser: false }, { value: 'x', user: 'bob' }), null);
  assert.equal(user({ defaultTaskUser: 'nobody' }, { value: 'x' }), 'ann');
});

test('tasks of a framework that runs as root have the default user, unless their command names root', () => {
  const user = (defaultTaskUser: string | null, command: { value: string; user?: string }): string | null => {
    const agent = Harness.registered({ defaultTaskUser });
    agent.run(task('t1', { command }), { frameworkInfo: { ...frameworkInfo(), user: 'root' } });
    return launched(agent.take()).user;
  };
  assert.equal(user(null, { value: 'x' }), 'root');
  assert.equal(user('nobody', { value: 'x' }), 'nobody');
  assert.equal(user('nobody', { value: 'x', user: 'root' }), 'root');
});

test('a task with an image starts as root if the master permits it, since the image has a user of its own', () => {
  const container: ContainerInfo = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'nginx' } } } };
  const user = (defaultUser?: string): string | null => {
    const agent = Harness.registered({ defaultTaskUser: 'nobody' });
    const chosen = defaultUser === undefined ? {} : { defaultUser };
    const frameworkRoot = { ...frameworkInfo(), user: 'root' };
    agent.run(task('t1', { command: { value: 'x' }, container }), { frameworkInfo: frameworkRoot, ...chosen });
    return launched(agent.take()).user;
  };
  assert.deepEqual([user('root'), user('nobody'), user()], ['root', 'nobody', 'nobody']);
});

test('with task users, each principal or role has its own in place of root, unless the master permits another', () => {
  const user = (config: Partial<AgentConfig>, principal?: string, defaultUser?: string): string | null => {
    const agent = Harness.registered({ defaultTaskUser: 'nobody', ...config });
    const info = { ...frameworkInfo(), user: 'root', ...(principal === undefined ? {} : { principal }) };
    const chosen = defaultUser === undefined ? {} : { defaultUser };
    agent.run(task('t1', { command: { value: 'x' } }), { frameworkInfo: info, ...chosen });
    return launched(agent.take()).user;
  };
  const byPrincipal = { taskUsersBy: 'principal' } as const;
  assert.equal(user(byPrincipal, 'jobs'), 'mete-task/principal/jobs');
  assert.equal(user(byPrincipal), 'mete-task/principal/');
  assert.equal(user({ taskUsersBy: 'role' }, 'jobs'), 'mete-task/role/dev');
  assert.equal(user(byPrincipal, 'jobs', 'mete-task'), 'mete-task/principal/jobs');
  assert.equal(user(byPrincipal, 'jobs', 'nobody'), 'nobody');
  // A user that this agent does not offer, such as that of former settings.
  assert.equal(user(byPrincipal, 'jobs', 'root'), 'mete-task/principal/jobs');
  assert.equal(user({ ...byPrincipal, switchUser: false }, 'jobs'), null);
});

test('[C46] the data of a task is delivered to the executor and then dropped', () => {
  const agent = Harness.registered();
  agent.run(task('t1', { data: uuid(5) }));
  agent.subscribe();
  assert.deepEqual(sent(agent.take(), 'LAUNCH')[0]?.task.data, uuid(5));
  assert.equal(agent.executor().launched.get(taskId('t1'))?.info.data, undefined);
});

test('resources from old masters are allocated to the only role of the framework', () => {
  const agent = Harness.registered();
  agent.run(task('t1', { resources: [{ name: 'cpus', type: 'SCALAR', scalar: 1 }] }));
  agent.subscribe();
  assert.deepEqual(sent(agent.take(), 'LAUNCH')[0]?.task.resources?.[0]?.allocationInfo, { role: 'dev' });
});
