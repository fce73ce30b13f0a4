/** Searches the tasks in the master's memory. */
import type { JobView } from '../../protocol/job-responses.js';
import type { TaskJson, TaskListJson } from '../../protocol/master-responses.js';
import { frameworksOfJob, instanceTasks, tasksSince } from '../columns/jobs.js';
import type { ReadMaster } from './read-master.js';

/** The master's lists of tasks. */
export const LISTS = ['active', 'unreachable', 'completed'] as const;

/** Tasks that a search returns by default, for a table below other facts. */
const FEW_TASKS = 10;
/** Most tasks that are read from one list of the master. */
const MAX_TASKS = 2_000;

type Filter = Readonly<Record<string, string>>;

export async function searchTasks(
  request: ReadMaster,
  list: (typeof LISTS)[number],
  filter: Filter,
  limit = FEW_TASKS,
): Promise<TaskListJson> {
  const query = new URLSearchParams({ ...filter, limit: String(limit) }).toString();
  return (await request(`/tasks/${list}?${query}`)) as TaskListJson;
}

/** The matching tasks of all lists. */
export async function listTasks(request: ReadMaster, filter: Filter): Promise<TaskJson[]> {
  const tasks: TaskJson[] = [];
  // In this order, no task is missed that ends meanwhile.
  for (const list of LISTS) tasks.push(...(await searchTasks(request, list, filter, MAX_TASKS)).tasks);
  return tasks;
}

/** The tasks of a job that the master knows and has launched since a sequence number; the oldest first. */
export async function tasksOfJob(request: ReadMaster, job: JobView, since = tasksSince(job)): Promise<TaskJson[]> {
  const lists = frameworksOfJob(job).map((id) => listTasks(request, { search: `${job.name}.`, framework_id: id }));
  return instanceTasks(job, (await Promise.all(lists)).flat(), since);
}
