/**
 * Finds the tasks whose output and files a user means. The master's memory has only the latest ended tasks, but their
 * sandboxes stay for days. So the history and the instances of a job are asked, too.
 */
import { nextBackoffMs } from '../../../base/backoff.js';
import { defined } from '../../../base/defined.js';
import { MeteError } from '../../../base/errors.js';
import { groupBy } from '../../../base/group-by.js';
import { parseIndices } from '../../../base/index-set.js';
import { sleep } from '../../../base/wait.js';
import type { HistoryTaskJson, HistoryTasksJson } from '../../../protocol/history-responses.js';
import { JOBS_FRAMEWORK_NAME } from '../../../protocol/job-identity.js';
import type { InstanceView, JobView } from '../../../protocol/job-responses.js';
import { exitInResponse, withOfJob } from '../../../protocol/legacy-text.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { viewExit } from '../../../protocol/messages/command-exit.js';
import { rangeTaskOf } from '../../../protocol/messages/ranges.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { frameworkOfInstance, hasEnded, indexOf, instanceTasks, latestTasks, tasksSince } from '../../columns/jobs.js';
import type { CommandContext } from '../context.js';
import { jobOfText, noTaskError, tasksOfJob, tasksRefusal } from '../lookup/job-tasks.js';
import { listObjects } from '../lookup/list-objects.js';
import type { MasterClient } from '../master-client.js';
import { printableCell } from '../table.js';
import { findRun } from './find-run.js';

const PAGE_TASKS = 10_000;
/** Pauses while an index waits. Each look lists all instances of its job. */
const MIN_PAUSE_MS = 250;
const MAX_PAUSE_MS = 4000;

export interface Lookup {
  readonly request: MasterClient;
  readonly context: CommandContext;
  /** The run before the latest one. */
  readonly isPrevious?: boolean | undefined;
  /** Waits for the start of `JOB.INDEX`. */
  readonly waits?: boolean | undefined;
  /** Of a job, the indices below this. */
  readonly maxIndices: number;
}

type Known = Pick<TaskJson, 'id' | 'name' | 'framework_id' | 'framework_name' | 'slave_id' | 'state'>;

function taskOf(known: Known & Partial<TaskJson>): TaskJson {
  const unknown = { resources: {}, role: '', statuses: [], hostname: '', port: 0 };
  return { executor_id: rangeTaskOf(known.id) ?? '', ...unknown, ...known };
}

function taskOfRecord(record: HistoryTaskJson): TaskJson {
  const { id, name, framework_id, framework_name, of_job, agent_id, agent, state, start, message = '' } = record;
  const [, hostname = '', port = 0] = /^\[?(.*?)\]?:(\d+)$/.exec(agent) ?? [];
  const known = { id, name, framework_id, framework_name, slave_id: agent_id, state, message };
  const facts = { ...viewExit(exitInResponse(record)), ...defined({ of_job, launched: record.launched }) };
  return taskOf({ ...known, ...facts, hostname, port: Number(port), statuses: [{ state, timestamp: start }] });
}

/** Tasks of the history, the latest first, until they are enough. None if the master keeps no history. */
async function pastTasks(
  { request, context }: Lookup,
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
      tasks.push(...records.map(withOfJob).map(taskOfRecord));
      if (next === undefined || areEnough(tasks)) return tasks;
      page = { limit: String(PAGE_TASKS), after: next };
    }
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    if (error.code !== 'NOT_FOUND') context.err(`mete: older tasks may be missing: ${error.reason}`);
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
async function instancesOf(request: MasterClient, { name, count }: JobView): Promise<readonly InstanceView[]> {
  return ((await request(`/jobs/${name}?limit=${count}`)) as Partial<JobView>).instances ?? [];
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
  // The task of an instance is later than all others of its index.
  return [taskOf({ ...known, ...end, of_job: true, launched: Infinity })];
}

/** The latest or previous task of each index, by index. `job` is null if the master has forgotten it. */
export async function instanceRuns(lookup: Lookup, name: string, job: JobView | null): Promise<TaskJson[]> {
  const { request, isPrevious = false, maxIndices } = lookup;
  // The previous run may be that of an earlier job with this name.
  const since = job === null || isPrevious ? 0 : tasksSince(job);
  const indices = Math.min(maxIndices, job?.count || Infinity);
  const lastIndex = parseIndices(job?.spec.indices ?? '')?.[indices - 1] ?? indices - 1;
  const select = (tasks: readonly TaskJson[]): TaskJson[] => {
    const own = tasks.filter((task) => task.of_job === true && indexOf(task) <= lastIndex);
    const all = instanceTasks({ name, created: since } as JobView, own);
    const latest = new Set(latestTasks(all));
    return latestTasks(isPrevious ? all.filter((task) => !latest.has(task)) : all);
  };
  const live = job === null ? [] : await tasksOfJob(request, job, since);
  const parameters = { job: name, since: String(since) };
  const past = await pastTasks(lookup, parameters, 2 * indices, (tasks) => select(tasks).length >= indices);
  // Of equal tasks the last one counts, and the master's memory knows the most.
  const found = select([...past.reverse(), ...live]);
  // A task that was found may be outdated, but all instances of a large job are too many to ask for without need.
  if (job === null || job.count === 0 || (found.length >= indices && job.count > indices)) return found;
  const stored = (await instancesOf(request, job)).flatMap((instance) => taskOfInstance(job, instance));
  return select([...stored, ...past, ...live]);
}

function startOf({ statuses }: TaskJson): number {
  return statuses[0]?.timestamp ?? Infinity;
}

/**
 * The tasks with exactly this id or name, active and later ones first; or else those of a forgotten job with this name.
 */
export async function runsCalled(lookup: Lookup, text: string): Promise<TaskJson[]> {
  const { objects } = await listObjects(lookup.request, ['task'], text);
  const live = objects.flatMap((object) =>
    object.kind === 'task' && [object.id, object.name].includes(text) ? [object.record] : [],
  );
  // Only a later task can matter, unless the previous one is wanted. That spares the master most of its history.
  const since = lookup.isPrevious === true ? 0 : live.reduce((latest, task) => Math.max(latest, startOf(task)), 0);
  const past = since === Infinity ? [] : await pastTasks(lookup, { name: text, since: String(since) }, 4, () => true);
  const byTask = groupBy([...live, ...past], ({ framework_id, id }) => `${framework_id}/${id}`);
  return [...byTask.values()]
    .flatMap((same) => same.slice(0, 1))
    .sort((a, b) => Number(isTerminal(a.state)) - Number(isTerminal(b.state)) || startOf(b) - startOf(a));
}

export interface Runs {
  /** Of a job by index. */
  readonly tasks: readonly TaskJson[];
  /** The number of indices if the text names a job; else null. */
  readonly count: number | null;
}

function noPreviousRun(text: string): MeteError {
  const reason = 'no earlier run is known';
  const hint = `mete history ${printableCell(text)} lists its runs`;
  return new MeteError('NOT_FOUND', { field: 'task', value: text, reason, hint });
}

/**
 * The task that a text means, given the `latest` one of this name. `JOB.INDEX` means a run of the present job, never
 * one of an earlier job with its name. Throws MeteError if that index has no run.
 */
export async function presentRun(lookup: Lookup, text: string, latest?: TaskJson): Promise<TaskJson | undefined> {
  const { request, waits = false } = lookup;
  if (latest !== undefined && (latest.of_job !== true || !isTerminal(latest.state))) return latest;
  for (let pauseMs = MIN_PAUSE_MS; ; pauseMs = nextBackoffMs(pauseMs, MAX_PAUSE_MS)) {
    const job = text.includes('.') ? await jobOfText(request, text) : null;
    if (job === null || (latest !== undefined && instanceTasks(job, [latest]).length > 0)) return latest;
    const instance = (await instancesOf(request, job)).find(({ index }) => `${job.name}.${index}` === text);
    const [task] = instance === undefined ? [] : taskOfInstance(job, instance);
    if (task !== undefined) return task;
    const isWaiting = ['WAITING', 'BACKOFF'].includes(instance?.state ?? '') && !hasEnded(job);
    if (!isWaiting || !waits) {
      const reason =
        instance === undefined ? `job ${job.name} has no such instance` : `it is ${instance.state}, and has no task`;
      const hint = isWaiting ? `mete why ${job.name} says why` : `mete history ${text} lists earlier runs`;
      throw new MeteError('NOT_FOUND', { field: 'task', value: text, reason, hint });
    }
    await sleep(pauseMs);
  }
}

async function taskRuns(lookup: Lookup, text: string): Promise<Runs> {
  const { request, context, isPrevious = false } = lookup;
  const [latest, before] = await runsCalled(lookup, text);
  if (latest?.of_job === true && ![latest.id, latest.name].includes(text)) {
    const tasks = await instanceRuns(lookup, text, null);
    return { tasks, count: tasks.length };
  }
  if (isPrevious) return { tasks: before === undefined ? [] : [before], count: null };
  if (latest !== undefined && ![latest.id, latest.name].includes(text)) {
    // The text names a framework. The output of a detached module is that of its driver, not of its latest task.
    const [driver] = await runsCalled(lookup, `${latest.framework_id}-driver`);
    if (driver !== undefined) return { tasks: [driver], count: null };
  }
  const exact = await presentRun(lookup, text, latest);
  const isLatest = latest !== undefined && exact === latest;
  if (isLatest && before !== undefined && isTerminal(latest.state) === isTerminal(before.state)) {
    const newest = `task ${latest.framework_id}/${latest.id} (${latest.state})`;
    context.err(printableCell(`mete: ${text} has several runs; this is the newest: ${newest}`));
  }
  if (exact !== undefined) return { tasks: [exact], count: null };
  const { record } = await findRun(request, ['task'], text, context);
  if (!/[/-]/.test(text)) {
    context.err(`mete: no task is called ${printableCell(text)}; this is ${printableCell(record.id)}`);
  }
  return { tasks: [record], count: null };
}

/** The tasks for a text, at least one. `job` is that of `jobInsteadOfTask`. Throws MeteError. */
export async function findRuns(lookup: Lookup, text: string, job: JobView | null): Promise<Runs> {
  const runs =
    job === null
      ? await taskRuns(lookup, text)
      : { tasks: await instanceRuns(lookup, job.name, job), count: job.count };
  if (runs.tasks.length > 0) return runs;
  if (job === null) throw noPreviousRun(text);
  throw lookup.isPrevious === true ? (tasksRefusal(job) ?? noPreviousRun(text)) : noTaskError(job);
}
