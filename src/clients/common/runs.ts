/**
 * Finds the tasks whose output and files a user wants. The master's memory has only the latest ended tasks, but their
 * sandboxes stay for days. So the history and the instances of a job are asked, too.
 */
import { defined } from '../../base/defined.js';
import { parseIndices, printIndices } from '../../base/index-set.js';
import type { HistoryTaskJson, HistoryTasksJson } from '../../protocol/history-responses.js';
import { JOBS_FRAMEWORK_NAME } from '../../protocol/job-identity.js';
import type { InstanceView, JobView } from '../../protocol/job-responses.js';
import type { AgentJson, AgentListJson, TaskJson } from '../../protocol/master-responses.js';
import { exitInResponse, viewExit } from '../../protocol/messages/command-exit.js';
import { rangeTaskOf } from '../../protocol/messages/ranges.js';
import { frameworkOfInstance, indexOf, instanceTasks, latestTasks, tasksSince } from '../columns/jobs.js';
import { runsOf } from '../columns/tasks.js';
import type { ReadMaster } from './read-master.js';
import { tasksOfJob } from './task-lists.js';

const PAGE_TASKS = 10_000;

export interface RunLookup {
  readonly request: ReadMaster;
  /** Gets the error of a request for the history, which a master may lack. The lookup goes on unless it throws. */
  readonly onHistoryError: (error: unknown) => void;
  /** The run before the latest one. */
  readonly isPrevious?: boolean | undefined;
  /** Of a job, the indices below this. */
  readonly maxIndices: number;
}

type Known = Pick<TaskJson, 'id' | 'name' | 'framework_id' | 'framework_name' | 'slave_id' | 'state'>;

function taskOf(known: Known & Partial<TaskJson>): TaskJson {
  const unknown = { resources: {}, role: '', statuses: [], hostname: '', port: 0 };
  return { executor_id: rangeTaskOf(known.id) ?? '', ...unknown, ...known };
}

export function taskOfRecord(record: HistoryTaskJson): TaskJson {
  const { id, name, framework_id, framework_name, of_job, agent_id, agent, state, start, message = '' } = record;
  const [, hostname = '', port = 0] = /^\[?(.*?)\]?:(\d+)$/.exec(agent) ?? [];
  const known = { id, name, framework_id, framework_name, slave_id: agent_id, state, message };
  const facts = { ...viewExit(exitInResponse(record)), ...defined({ of_job, launched: record.launched }) };
  return taskOf({ ...known, ...facts, hostname, port: Number(port), statuses: [{ state, timestamp: start }] });
}

/** Tasks of the history, the latest first, until they are enough. None if the master keeps no history. */
export async function pastTasks(
  { request, onHistoryError }: RunLookup,
  parameters: Readonly<Record<string, string>>,
  firstPage: number,
  areEnough: (tasks: readonly TaskJson[]) => boolean,
): Promise<TaskJson[]> {
  const tasks: TaskJson[] = [];
  let page: Record<string, string> = { limit: String(Math.min(firstPage, PAGE_TASKS)) };
  try {
    for (;;) {
      const query = new URLSearchParams({ ...parameters, ...page }).toString();
      const { tasks: records = [], next } = (await request(`/history/tasks?${query}`)) as Partial<HistoryTasksJson>;
      tasks.push(...records.map(taskOfRecord));
      if (next === undefined || areEnough(tasks)) return tasks;
      page = { limit: String(PAGE_TASKS), after: next };
    }
  } catch (error) {
    onHistoryError(error);
    return tasks;
  }
}

/** The state of the task that an instance names, by the state of the instance. */
const TASK_STATES: Readonly<Record<string, TaskJson['state']>> = {
  STARTING: 'TASK_STARTING',
  RUNNING: 'TASK_RUNNING',
  STOPPING: 'TASK_KILLING',
  UNREACHABLE: 'TASK_UNREACHABLE',
  SUCCEEDED: 'TASK_FINISHED',
  FAILED: 'TASK_FAILED',
  CANCELLED: 'TASK_KILLED',
  STOPPED: 'TASK_KILLED',
};

/**
 * The registry has the last task of each instance, also where the history is on another master, and where its agent has
 * not returned to a new leader.
 */
export async function instancesOf(
  request: ReadMaster,
  { name, count }: Pick<JobView, 'name' | 'count'>,
  indices?: readonly number[],
): Promise<readonly InstanceView[]> {
  const query = indices === undefined ? `limit=${count}` : `limit=${indices.length}&indices=${printIndices(indices)}`;
  return ((await request(`/jobs/${name}?${query}`)) as Partial<JobView>).instances ?? [];
}

/** The task that an instance names, if any. */
export function taskOfInstance(job: JobView, instance: InstanceView): TaskJson[] {
  const { name } = job;
  const framework_id = frameworkOfInstance(job, instance);
  const { index, state, task_id: id, agent_id, message } = instance;
  const taskState = TASK_STATES[state];
  if (taskState === undefined || id === null || agent_id === null || framework_id === null) return [];
  const known = { id, name: `${name}.${index}`, framework_id, framework_name: JOBS_FRAMEWORK_NAME, slave_id: agent_id };
  const end = { state: taskState, message, ...viewExit(exitInResponse(instance)) };
  return [taskOf({ ...known, ...end, of_job: true })];
}

/** The indices that a job should have, in ascending order. */
export function indicesOf({ spec, count }: JobView): number[] {
  return parseIndices(spec.indices ?? '') ?? [...Array(count).keys()];
}

/**
 * The latest or previous task of each index, by index. `job` is null if the master has forgotten it. `only` selects
 * some indices instead of the first ones.
 */
export async function instanceRuns(
  lookup: RunLookup,
  name: string,
  job: JobView | null,
  only?: readonly number[],
): Promise<TaskJson[]> {
  const { request, isPrevious = false, maxIndices } = lookup;
  // The previous run may be that of an earlier job with this name.
  const [since, sinceTime] = job === null || isPrevious ? [0, 0] : [tasksSince(job), job.created];
  const indices = only?.length ?? Math.min(maxIndices, job?.count || Infinity);
  const lastIndex = parseIndices(job?.spec.indices ?? '')?.[indices - 1] ?? indices - 1;
  const select = (tasks: readonly TaskJson[]): TaskJson[] => {
    const own = tasks.filter(
      (task) => task.of_job === true && (only?.includes(indexOf(task)) ?? indexOf(task) <= lastIndex),
    );
    const all = instanceTasks({ name } as JobView, own, since);
    if (!isPrevious) return latestTasks(all);

    const latest = new Set(latestTasks(all));
    return latestTasks(all.flatMap((task) => (latest.has(task) ? runsOf(task).slice(-2, -1) : task)));
  };
  const storedTasks = async (of: JobView): Promise<TaskJson[]> =>
    (await instancesOf(request, of, only)).flatMap((instance) => taskOfInstance(of, instance));

  const live = job === null ? [] : await tasksOfJob(request, job, since);
  // A few instances cost the master less than the history of a large array, which they make needless.
  const few = job === null || only === undefined ? null : await storedTasks(job);
  const areEnough = (tasks: readonly TaskJson[]): boolean => select([...(few ?? []), ...tasks]).length >= indices;
  const past = (await pastTasks(lookup, { job: name, since: String(sinceTime) }, 2 * indices, areEnough)).reverse();
  // Of equal tasks the last one counts, and the master's memory knows the most.
  const found = select([...(few ?? []), ...past, ...live]);
  if (job === null || job.count === 0 || few !== null) return found;
  // A task that was found may be outdated, but all instances of a large job are too many to ask for without need.
  if (found.length >= indices && job.count > indices) return found;
  return select([...(await storedTasks(job)), ...past, ...live]);
}

/** The agent of a task, or else the one that has its address now: it may have the same work directory. */
export async function agentOf(request: ReadMaster, task: TaskJson): Promise<AgentJson | undefined> {
  const { slave_id, hostname, port } = task;
  const agents = async (query: string): Promise<readonly AgentJson[]> =>
    ((await request(`/slaves${query}`)) as AgentListJson).slaves;
  const [own] = await agents(`?${new URLSearchParams({ slave_id }).toString()}`);
  if (own !== undefined || hostname === '') return own;
  return (await agents('')).find((agent) => agent.hostname === hostname && agent.port === port);
}
