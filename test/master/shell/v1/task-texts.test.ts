/** Every error of a task over HTTP, with the full text of Mesos in the TASK_ERROR. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INFO, type Json, master, TestAgent, TestFramework } from './fixtures.js';

type Rows = readonly (readonly [more: Json, text: string])[];

const scalar = (name: string, value: number, more: Json = {}): Json => ({
  name,
  type: 'SCALAR',
  scalar: { value },
  ...more,
});
const ports = (begin: number, end: number): Json => ({
  name: 'ports',
  type: 'RANGES',
  ranges: { range: [{ begin, end }] },
});
const RESERVED = { reservations: [{ type: 'DYNAMIC', role: 'ads', principal: 'p' }] };
const VOLUME = scalar('disk', 64, {
  ...RESERVED,
  disk: { persistence: { id: 'v', principal: 'p' }, volume: { mode: 'RW', container_path: 'data' } },
});
const SMALL = [scalar('cpus', 0.1), scalar('mem', 32)];
const TRUE = { value: 'true' };
const variables = (...list: Json[]): Json => ({ value: 'x', environment: { variables: list } });
const AVAILABLE =
  'cpus(allocated: ads):4; disk(allocated: ads):1000; mem(allocated: ads):4096; ports(allocated: ads):[1-10]';

const TASKS: Rows = [
  [{ task_id: { value: '' } }, 'ID must not be empty'],
  [{ task_id: { value: 'x'.repeat(256) } }, 'ID must not be greater than 255 characters'],
  [{ task_id: { value: '.' } }, "'.' is disallowed"],
  [{ task_id: { value: '..' } }, "'..' is disallowed"],
  [{ task_id: { value: 'a/b' } }, "'a/b' contains invalid characters"],
  [{ agent_id: { value: 'S' } }, 'Task uses invalid agent S while agent AGENT is expected'],
  [{ kill_policy: { grace_period: { nanoseconds: -1e9 } } }, "Task's 'kill_policy.grace_period' must be non-negative"],
  [{ max_completion_time: { nanoseconds: -1e9 } }, "Task's `max_completion_time` must be non-negative"],
  [{ resources: [] }, 'Task uses no resources'],
  [
    { resources: [scalar('gpus', 0.5)] },
    "Task uses invalid resources: Invalid 'gpus' resource: The 'gpus' resource must be an unsigned integer",
  ],
  [{ resources: [VOLUME, VOLUME] }, "Task uses duplicate persistence ID: Persistence ID 'v' is not unique"],
  [
    { resources: [scalar('cpus', 1), scalar('mem', 1, { allocation_info: { role: 'web' } })] },
    "Invalid task resources: The resources have multiple allocation roles ('web' and 'ads') but only one allocation " +
      'role is allowed',
  ],
  [
    { resources: [scalar('cpus', 1), scalar('cpus', 1, { revocable: {} })] },
    "Task mixes revocable and non-revocable resources: Cannot use both revocable and non-revocable 'cpus' at the " +
      'same time',
  ],
  [{ limits: { cpus: { value: 1 } } }, 'Agent is not capable of handling task resource limits'],
  [{ command: undefined }, 'Task should have at least one (but not both) of CommandInfo or ExecutorInfo present'],
  [
    { container: { type: 'MESOS', linux_info: { share_cgroups: false } } },
    "Only tasks in a task group may have 'share_cgroups' set to 'false'",
  ],
  [
    { resources: [scalar('cpus', 5)] },
    `Total resources cpus(allocated: ads):5 required by task and its executor is more than available ${AVAILABLE}`,
  ],
];

const COMMANDS: Rows = [[variables({ name: 'A' }), "Environment variable 'A' of type 'VALUE' must have a value set"]];

const CONTAINERS: Rows = [
  [{ type: 'DOCKER' }, "DockerInfo 'docker' is not set for DOCKER typed ContainerInfo"],
  [
    { type: 'DOCKER', docker: { image: 'i', parameters: [{ key: 'name', value: 'x' }] } },
    "Parameter in DockerInfo must not be 'name'",
  ],
  [
    { type: 'MESOS', volumes: [{ mode: 'RW', container_path: '/x' }] },
    "Invalid volume: Only one of them should be set: 'host_path', 'image' and 'source'",
  ],
];

const HEALTH_CHECKS: Rows = [
  [{}, "HealthCheck must specify 'type'"],
  [{ type: 'COMMAND' }, "Expecting 'command' to be set for COMMAND health check"],
  [{ type: 'HTTP' }, "Expecting 'http' to be set for HTTP health check"],
  [{ type: 'TCP' }, "Expecting 'tcp' to be set for TCP health check"],
  [{ type: 'HTTP', http: { port: 1, path: 'x' } }, "The path 'x' of HTTP health check must start with '/'"],
  [{ type: 'HTTP', http: { port: 1, scheme: 'ftp' } }, "Unsupported HTTP health check scheme: 'ftp'"],
  ...['delay_seconds', 'interval_seconds', 'timeout_seconds', 'grace_period_seconds'].map(
    (name) => [{ type: 'TCP', tcp: { port: 1 }, [name]: -1 }, `Expecting '${name}' to be non-negative`] as const,
  ),
];

const CHECKS: Rows = [
  [{}, "CheckInfo must specify 'type'"],
  [{ type: 'COMMAND' }, "Expecting 'command' to be set for COMMAND check"],
  [{ type: 'HTTP' }, "Expecting 'http' to be set for HTTP check"],
  [{ type: 'TCP' }, "Expecting 'tcp' to be set for TCP check"],
  [{ type: 'HTTP', http: { port: 1, path: 'x' } }, "The path 'x' of HTTP check must start with '/'"],
  [{ type: 'TCP', tcp: { port: 1 }, delay_seconds: -1 }, "Expecting 'delay_seconds' to be non-negative"],
];

const EXECUTOR = { type: 'CUSTOM', executor_id: { value: 'e' }, command: TRUE, resources: SMALL };

const EXECUTORS: Rows = [
  [{ type: 'DEFAULT' }, "'ExecutorInfo.command' must not be set for 'DEFAULT' executor"],
  [{ command: undefined }, "'ExecutorInfo.command' must be set for 'CUSTOM' executor"],
  [{ command: undefined, type: undefined }, "'ExecutorInfo.command' must be set"],
  [{ command: undefined, type: 'DEFAULT' }, "'ExecutorInfo.type' must be 'CUSTOM'"],
  [{ executor_id: { value: 'a/b' } }, "'a/b' contains invalid characters"],
  [{ framework_id: { value: 'F' } }, 'ExecutorInfo has an invalid FrameworkID (Actual: F vs Expected: FRAMEWORK)'],
  [{ shutdown_grace_period: { nanoseconds: -1e9 } }, "ExecutorInfo's 'shutdown_grace_period' must be non-negative"],
  [{ resources: [VOLUME, VOLUME] }, "Executor uses duplicate persistence ID: Persistence ID 'v' is not unique"],
  [
    { resources: [scalar('cpus', 1), scalar('cpus', 1, { revocable: {} })] },
    "Executor mixes revocable and non-revocable resources: Cannot use both revocable and non-revocable 'cpus' at " +
      'the same time',
  ],
  [
    { command: variables({ name: 'A' }) },
    "Executor's `CommandInfo` is invalid: Environment variable 'A' of type 'VALUE' must have a value set",
  ],
  [
    { container: { type: 'DOCKER' } },
    "Executor's `ContainerInfo` is invalid: DockerInfo 'docker' is not set for DOCKER typed ContainerInfo",
  ],
  [
    { container: { type: 'MESOS', linux_info: { share_cgroups: true } } },
    "The 'share_cgroups' field cannot be set to 'true' on executor containers",
  ],
  [
    { resources: [scalar('cpus', 0.1, { revocable: {} })] },
    'Task and its executor mix revocable and non-revocable resources: Cannot use both revocable and non-revocable ' +
      "'cpus' at the same time",
  ],
];

/** All errors as tasks, each in its own field, with Mesos' prefix for that field. */
const FAULTS: Rows = [
  ...TASKS,
  ...COMMANDS.map(([command, text]) => [{ command }, `Task's \`CommandInfo\` is invalid: ${text}`] as const),
  ...CONTAINERS.map(([container, text]) => [{ container }, `Task's \`ContainerInfo\` is invalid: ${text}`] as const),
  ...HEALTH_CHECKS.map(([more, text]) => [{ health_check: more }, `Task uses invalid health check: ${text}`] as const),
  ...CHECKS.map(([check, text]) => [{ check }, `Task uses invalid check: ${text}`] as const),
  ...EXECUTORS.map(([more, text]) => [{ command: undefined, executor: { ...EXECUTOR, ...more } }, text] as const),
];

const GROUP_EXECUTOR = { type: 'DEFAULT', executor_id: { value: 'g' }, resources: [...SMALL, scalar('disk', 1)] };

/** Task and executor of a group, and the text. */
const GROUPS: readonly (readonly [task: Json, executor: Json, text: string])[] = [
  [{ resources: [] }, {}, "Task 'TASK' is invalid: Task uses no resources"],
  [
    { container: { type: 'DOCKER', docker: { image: 'i' } } },
    {},
    "Task 'TASK' is invalid: Docker ContainerInfo is not supported on the task",
  ],
  [
    { container: { type: 'MESOS', network_infos: [{}] }, health_check: { type: 'TCP', tcp: { port: 1 } } },
    {},
    "Task 'TASK' is invalid: HTTP and TCP health checks are not supported for nested containers not joining parent's " +
      'network',
  ],
  [{}, { type: undefined }, "'ExecutorInfo.type' must be set"],
  [{}, { type: 'UNKNOWN' }, 'Unknown executor type'],
  [{ executor: EXECUTOR }, {}, "The `ExecutorInfo` of task 'TASK' is different from executor 'g'"],
  [{}, { resources: [] }, "Executor 'g' uses less CPUs (None) than the minimum required (0.01)"],
  [
    {},
    { resources: [scalar('cpus', 0.1), scalar('mem', 16)] },
    "Executor 'g' uses less memory (16MB) than the minimum required (32MB)",
  ],
  [{}, { resources: SMALL }, "Executor 'g' uses no disk"],
  [
    { resources: [scalar('cpus', 5)] },
    {},
    'Total resources cpus(allocated: ads):5.1; disk(allocated: ads):1; mem(allocated: ads):32 required by task group ' +
      `and its executor are more than available ${AVAILABLE}`,
  ],
];

interface Status {
  readonly task_id: { readonly value: string };
  readonly state: string;
  readonly reason: string;
  readonly message: string;
}

async function cluster(t: Parameters<typeof master>[0]): Promise<{ framework: TestFramework; offer: Json }> {
  const { port } = await master(t);
  await TestAgent.join(t, port, 'cpus:4;mem:4096;disk:1000;ports:[1-10]');
  const framework = await TestFramework.start(t, port, { ...INFO, role: 'ads', principal: 'p' });
  const [offer] = await framework.offers();
  return { framework, offer: offer! };
}

const taskOn = (offer: Json, id: string): Json => {
  return { name: 'n', task_id: { value: id }, agent_id: offer.agent_id, command: TRUE };
};

const idOf = ({ task_id: id }: Json): string => (id as { value: string }).value;

test('[B172] [B174] [B177] an invalid task gets TASK_ERROR with the text of Mesos', async (t) => {
  const { framework, offer } = await cluster(t);
  const tasks = FAULTS.map(([more], i) => {
    return { ...taskOn(offer, `t${i}`), resources: SMALL, ...more };
  });
  const operations = tasks.map((task) => ({ type: 'LAUNCH', launch: { task_infos: [task] } }));
  await framework.accepted('ACCEPT', { offer_ids: [offer.id], operations });
  for (const [i, [more, text]] of FAULTS.entries()) {
    const { status } = await framework.body<{ status: Status }>('UPDATE');
    const expected = text
      .replace('AGENT', (offer.agent_id as { value: string }).value)
      .replace('FRAMEWORK', framework.frameworkId);
    assert.equal(status.message, expected, JSON.stringify(more));
    assert.deepEqual([status.task_id.value, status.state], [idOf(tasks[i]!), 'TASK_ERROR']);
    assert.equal(status.reason, 'REASON_TASK_INVALID');
  }
});

test('[B174] an invalid task group gets TASK_ERROR with the text of Mesos', async (t) => {
  const { framework, offer } = await cluster(t);
  const operations = GROUPS.map(([more, ofExecutor], i) => {
    const task = { ...taskOn(offer, `t${i}`), resources: [scalar('cpus', 0.1)], ...more };
    const executor = { ...GROUP_EXECUTOR, ...ofExecutor };
    return { type: 'LAUNCH_GROUP', launch_group: { executor, task_group: { tasks: [task] } } };
  });
  await framework.accepted('ACCEPT', { offer_ids: [offer.id], operations });
  for (const [i, [, , text]] of GROUPS.entries()) {
    const { status } = await framework.body<{ status: Status }>('UPDATE');
    assert.equal(status.message, text.replace('TASK', `t${i}`), `group ${i}`);
    const { reason, state } = status;
    assert.deepEqual([status.task_id.value, state, reason], [`t${i}`, 'TASK_ERROR', 'REASON_TASK_GROUP_INVALID']);
  }
});

test('[B174] [B175] duplicate task ids and invalid offers', async (t) => {
  const { framework, offer } = await cluster(t);
  const task = { ...taskOn(offer, 'one'), resources: [ports(1, 2)] };
  const launch = { type: 'LAUNCH', launch: { task_infos: [task] } };
  const next = async (): Promise<string> => (await framework.body<{ status: Status }>('UPDATE')).status.message;
  await framework.accepted('ACCEPT', { offer_ids: [offer.id], operations: [launch, launch] });
  assert.equal(await next(), 'Task has duplicate ID: one');
  const { value } = offer.id as { value: string };
  const again = { type: 'LAUNCH', launch: { task_infos: [{ ...task, task_id: { value: 'two' } }] } };
  await framework.accepted('ACCEPT', { offer_ids: [offer.id], operations: [again] });
  assert.equal(await next(), `Task launched with invalid offers: Offer ${value} is no longer valid`);
  await framework.accepted('ACCEPT', { offer_ids: [], operations: [again] });
  assert.equal(await next(), 'Task launched with invalid offers: No offers specified');
});
