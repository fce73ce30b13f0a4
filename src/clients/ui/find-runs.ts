/** Finds the tasks of a page by the rules of `mete logs`, so also those that have left the master's memory. */
import type { HistoryTasksJson } from '../../protocol/history-responses.js';
import type { JobView } from '../../protocol/job-responses.js';
import type { TaskJson } from '../../protocol/master-responses.js';
import { indicesOf, instanceRuns, instancesOf, type RunLookup, taskOfInstance, taskOfRecord } from '../common/runs.js';
import { listTasks } from '../common/task-lists.js';
import { isNotFound, readMaster, RequestError, requestJson } from './http-client.js';

/** Instances whose output one page shows. */
export const PAGE_INSTANCES = 30;

function nullIfNotFound(error: unknown): null {
  if (isNotFound(error)) return null;
  throw error;
}

/** A master may keep no history. */
const LOOKUP: RunLookup = { request: readMaster, onHistoryError: nullIfNotFound, maxIndices: PAGE_INSTANCES };

function findJob(name: string, limit: number): Promise<JobView | null> {
  return requestJson<JobView>(`jobs/${encodeURIComponent(name)}?limit=${limit}`).catch(nullIfNotFound);
}

export interface JobRuns {
  /** Null if only the history has its tasks. */
  readonly job: JobView | null;
  /** The selected indices; empty without a job. */
  readonly indices: readonly number[];
  /** The number of all indices. */
  readonly total: number;
  /** The latest task of each index that has one. */
  readonly tasks: readonly TaskJson[];
}

/**
 * Returns a function that finds the tasks of one `index`, or else of a `page` of indices, from 0. It searches the lists
 * and the history only when these instances have changed. It throws RequestError.
 */
export function createRunFinder(name: string, index: number | null, page: number): () => Promise<JobRuns> {
  let last: { readonly instances: string; readonly tasks: readonly TaskJson[] } | null = null;
  return async () => {
    const job = await findJob(name, PAGE_INSTANCES);
    // An update adds instances beyond the count, and a job on every agent has gaps in its indices.
    const all =
      job === null
        ? []
        : [...new Set([...indicesOf(job), ...job.instances.map((one) => one.index)])].sort((a, b) => a - b);
    const indices = index === null ? all.slice(page * PAGE_INSTANCES, (page + 1) * PAGE_INSTANCES) : [index];
    const only = indices.length === 0 ? undefined : indices;

    const isListed = job === null || only === undefined || job.instances_total <= PAGE_INSTANCES;
    const shown = isListed ? (job?.instances ?? []) : await instancesOf(readMaster, job, only);
    // A task that its agent has restarted keeps its id, but has another start.
    const runs = shown.map(({ state, task_id: id, started }) => [state, id, started]);
    const instances = JSON.stringify([job?.version, job?.last_run, runs]);
    if (last?.instances !== instances)
      last = { instances, tasks: await instanceRuns(LOOKUP, job?.name ?? name, job, only) };
    if (job === null && last.tasks.length === 0) {
      throw new RequestError(
        'notFound',
        `Neither the master nor its history has ${index === null ? 'a job' : 'this instance of'} ${name}.`,
      );
    }
    return { job, indices, total: all.length, tasks: last.tasks };
  };
}

export interface FoundTask {
  readonly task: TaskJson;
  /** Set if the master's memory no longer has the task; its statuses are then unknown. */
  readonly past?: { readonly start: number | undefined; readonly end: number | undefined } | undefined;
}

/** The ids of a job's tasks begin with its name and the index. */
const OF_JOB = /^([\w-]+)\.(\d+)[.@]/;

async function findInHistory(frameworkId: string, id: string): Promise<FoundTask | null> {
  const list = await requestJson<HistoryTasksJson>(`history/tasks?${new URLSearchParams({ name: id })}`).catch(
    nullIfNotFound,
  );
  const record = list?.tasks.find((one) => one.id === id && (one.framework_id === frameworkId || one.of_job === true));
  if (record === undefined) return null;

  const { resources, role, reason, start, end } = record;
  return {
    task: { ...taskOfRecord(record), resources, role, ...(reason === undefined ? {} : { reason }) },
    past: { start, end },
  };
}

async function findInJob(id: string): Promise<FoundTask | null> {
  const [, name, index] = OF_JOB.exec(id) ?? [];
  const job = name === undefined ? null : await findJob(name, 0);
  const [instance] = job === null ? [] : await instancesOf(readMaster, job, [Number(index)]);
  const [task] = job === null || instance?.task_id !== id ? [] : taskOfInstance(job, instance);
  return task === undefined
    ? null
    : { task, past: { start: instance?.started ?? undefined, end: instance?.ended ?? undefined } };
}

/**
 * Returns a function that finds a task, or the latest one with its id; null if there is none. It throws RequestError.
 * `isJournal`: the server has neither a history nor jobs.
 */
export function createTaskFinder(frameworkId: string, id: string, isJournal = false): () => Promise<FoundTask | null> {
  let ended: FoundTask | null = null;
  return async () => {
    const tasks = await listTasks(readMaster, { task_id: id });
    // A task that has ended before its job was taken over is in the framework of the former owner.
    const task = tasks.find((one) => one.framework_id === frameworkId) ?? tasks.find((one) => one.of_job === true);
    if (task !== undefined) return { task };
    if (isJournal) return null;

    const found = ended ?? (await findInHistory(frameworkId, id)) ?? (await findInJob(id));
    if (found?.past?.end !== undefined) ended = found;
    return found;
  };
}
