/** The columns of tasks, and which of them `mete tasks` and the web UI show. */
import { hostPort } from '../../base/host-port.js';
import type { AgentExecutorJson, AgentStateJson } from '../../protocol/agent-responses.js';
import type { NetworkJson, TaskJson, TaskStatusJson } from '../../protocol/master-responses.js';
import { restartCountsIn } from '../../protocol/messages/restart-label.js';
import type { TaskState } from '../../protocol/messages/task.js';
import { amountOf, resourceText, type SharedColumn } from './column.js';

/** Those of tasks that have not ended and whose agent is reachable. */
export const LIVE_STATES: ReadonlySet<TaskState> = new Set<TaskState>([
  'TASK_STAGING',
  'TASK_STARTING',
  'TASK_RUNNING',
  'TASK_KILLING',
]);

const changedAt = ({ statuses }: TaskJson): number => statuses.at(-1)?.timestamp ?? 0;

const COLUMNS = {
  id: { title: 'ID', value: ({ id }) => id },
  name: { title: 'Name', value: ({ name }) => name },
  /** Its name, or else its id. */
  task: { title: 'Task', value: ({ name, id }) => (name === '' ? id : name) },
  framework: {
    title: 'Framework',
    value: ({ framework_name: name }) => name,
    exact: ({ framework_id: id }) => id,
    format: 'id',
  },
  agent: {
    title: 'Agent',
    value: ({ hostname, port, slave_id: id }) => (hostname === '' ? id : hostPort(hostname, port)),
    exact: ({ slave_id: id }) => id,
    format: 'id',
  },
  state: { title: 'State', value: ({ state }) => state },
  role: { title: 'Role', value: ({ role }) => role },
  resources: { title: 'Resources', value: ({ resources }) => resourceText(resources) },
  cpus: { title: 'CPUs', value: ({ resources }) => amountOf(resources, 'cpus'), format: 'cpus' },
  mem: { title: 'Memory', value: ({ resources }) => amountOf(resources, 'mem'), format: 'mem' },
  started: { title: 'Started', value: ({ statuses }) => statuses[0]?.timestamp ?? 0, format: 'time' },
  changed: { title: 'Changed', value: changedAt, format: 'time' },
  age: { title: 'Age', value: changedAt, format: 'time' },
  ended: { title: 'Ended', value: changedAt, format: 'time' },
  reason: { title: 'Reason', value: reasonOf },
} satisfies Readonly<Record<string, SharedColumn<TaskJson>>>;

export type TaskColumn = keyof typeof COLUMNS;

export const TASK_COLUMNS: Readonly<Record<TaskColumn, SharedColumn<TaskJson>>> = COLUMNS;

/** Scripts rely on the order: new columns come last. */
export const TASK_LISTS = {
  /** Without filters. */
  script: ['id', 'name', 'framework', 'agent', 'state', 'resources'],
  filtered: ['id', 'name', 'framework', 'agent', 'state', 'resources', 'changed', 'reason'],
  terminal: ['id', 'name', 'framework', 'agent', 'state', 'age', 'reason'],
  wideTerminal: ['id', 'name', 'framework', 'agent', 'state', 'age', 'resources', 'reason'],
  web: ['task', 'state', 'framework', 'role', 'cpus', 'mem', 'agent', 'started', 'ended'],
} as const satisfies Readonly<Record<string, readonly TaskColumn[]>>;

/** The message of an unreachable task is about its agent, which Mesos' wording does not say. */
export function messageOf({ state, message = '' }: TaskJson): string {
  return state === 'TASK_UNREACHABLE' ? 'its agent does not answer the master; the task may still run' : message;
}

/** `Command exited with status 1 (REASON_COMMAND_EXECUTOR_FAILED)` */
export function reasonOf(task: TaskJson): string {
  const { reason } = task;
  const message = messageOf(task);
  const isCheck = reason?.endsWith('_CHECK_STATUS_UPDATED') === true;
  if (reason === undefined || (message === '' && isCheck)) return message;
  return message === '' ? reason : `${message} (${reason})`;
}

/** The networks that the container of a task has joined; empty: that of the agent. */
export function networksOf({ statuses }: TaskJson): readonly NetworkJson[] {
  const all = statuses.findLast(({ container_status: status }) => status?.network_infos !== undefined);
  return (all?.container_status?.network_infos ?? []).filter(({ name }) => name !== undefined);
}

/** The container of a task in a group has the id of its executor's, a dot and a number. */
function runOf({ container_status: status }: TaskStatusJson): string | undefined {
  return status?.container_id?.value.split('.', 1)[0];
}

/** The id of the task's sandbox; undefined if no status has named it. */
export function runIdOf({ statuses }: TaskJson): string | undefined {
  return statuses.map(runOf).findLast((id) => id !== undefined);
}

/** Whether its agent may restart it without a master. Each run then has its own sandbox. */
export function isRestartable({ labels }: TaskJson): boolean {
  return restartCountsIn(labels) !== null;
}

function latestTimeOf(statuses: readonly TaskStatusJson[]): number {
  return Math.max(...statuses.map(({ timestamp }) => timestamp));
}

/** The runs of a task, the oldest first. Each is the task with the statuses of that run; all but the last have crashed. */
export function runsOf(task: TaskJson): TaskJson[] {
  const byRun = Map.groupBy(isRestartable(task) ? task.statuses : [], runOf);
  byRun.delete(undefined);
  if (byRun.size < 2) return [task];

  // An agent that returns repeats older statuses behind the newer ones that it has reported.
  const runs = [...byRun.values()].sort((a, b) => latestTimeOf(a) - latestTimeOf(b));
  return runs.map((statuses, at) => {
    return { ...task, statuses, state: at < runs.length - 1 ? 'TASK_FAILED' : task.state };
  });
}

/** The runs of a task that have followed one of them. The master forgets the statuses of the oldest. */
export function runsAfter(run: TaskJson, task: TaskJson): TaskJson[] {
  const id = runIdOf(run);
  if (id === undefined || !isRestartable(task)) return [];

  const runs = runsOf(task).filter((one) => runIdOf(one) !== undefined);
  const at = runs.findIndex((one) => runIdOf(one) === id);
  return at >= 0 ? runs.slice(at + 1) : runs.filter((one) => latestTimeOf(one.statuses) > latestTimeOf(run.statuses));
}

/** Whether a follower must wait for the id of the task's sandbox, because it could not tell the next run from this one. */
export function awaitsRunId(task: TaskJson): boolean {
  return isRestartable(task) && task.state === 'TASK_STAGING' && runIdOf(task) === undefined;
}

/** Possible directories on its agent. A task of an executor that runs several has one of its own in the sandbox. */
export function directoriesOf(task: TaskJson): string[] {
  const { id, framework_id: frameworkId, executor_id: executorId } = task;
  const owner = runIdOf(task);
  // After a restart, `latest` leads to another run.
  const runs = owner === undefined ? ['latest'] : isRestartable(task) ? [owner] : [owner, 'latest'];
  const own = executorId === '' ? [''] : [`/tasks/${id}`, ''];
  const executor = `/frameworks/${frameworkId}/executors/${executorId === '' ? id : executorId}`;
  return runs.flatMap((run) => own.map((below) => `${executor}/runs/${run}${below}`));
}

/** The latest run of an executor that its agent knows. */
export function findExecutor(
  state: AgentStateJson | null,
  frameworkId: string,
  executorId: string,
): AgentExecutorJson | undefined {
  const frameworks = [...(state?.frameworks ?? []), ...(state?.completed_frameworks ?? [])];
  const framework = frameworks.find(({ id }) => id === frameworkId);
  const executors = [...(framework?.executors ?? []), ...(framework?.completed_executors ?? []).toReversed()];
  return executors.find(({ id }) => id === executorId);
}

/** The master knows only the user that a task has requested. Its agent may replace root, or switch to no user at all. */
export function userText(
  { id, framework_id: frameworkId, executor_id: executorId, user = 'root' }: TaskJson,
  agent: AgentStateJson | null,
): string {
  const actual = findExecutor(agent, frameworkId, executorId || id)?.runs_as;
  if (actual === null) return 'the user of the agent';
  return user === 'root' ? (actual ?? "root, or the agent's user for tasks") : user;
}
