/** Finds a job of the master from what a user typed, and the tasks of its instances. */
import { randomBytes } from 'node:crypto';
import { invalid, MeteError } from '../../../base/errors.js';
import { hasEnded } from '../../columns/jobs.js';
import type { JobSummary, JobView } from '../../../protocol/job-responses.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { type MasterClient, unlessNotFound } from '../master-client.js';
import { listTasks, tasksOfJob } from '../../common/task-lists.js';
import { listJobs } from './job-list.js';

/** The part of a generated name that comes from a text. */
const STEM_LENGTH = 54;

function stemOf(text: string): string {
  return (
    text
      .replace(/[^\w-]+/g, '-')
      .replace(/^[_-]+/, '')
      .slice(0, STEM_LENGTH) || 'run'
  );
}

/** For jobs without a name, and detached ones, whose names may repeat: `import_3fa2c19b`. */
export function generatedName(text: string): string {
  return `${stemOf(text)}_${randomBytes(4).toString('hex')}`;
}

/**
 * The job with this name or number, or else the newest one that has it as display name, or whose name was generated
 * from it; null if there is none. `isTarget`: the command changes the job, so several active ones are an error. Throws
 * the errors of the client.
 */
export async function jobCalled(request: MasterClient, text: string, isTarget = false): Promise<JobView | null> {
  const read = (path: string): Promise<unknown> => unlessNotFound(request(path));
  const view = async (name: string): Promise<JobView | null> => (await read(`/jobs/${name}?limit=0`)) as JobView | null;
  const exact = /^[\w-]+$/.test(text) ? await view(text) : null;
  if (exact?.name === text || exact?.number === Number(text)) return exact;

  // These words are in the display name, and also in a generated name.
  const search = text
    .replace(/[^\w-]+/g, ' ')
    .replace(/^[ _-]+/, '')
    .slice(0, STEM_LENGTH);
  const { jobs = [] } = (await unlessNotFound(listJobs(request, { search }))) ?? {};
  const pattern = new RegExp(`^${stemOf(text)}_[0-9a-f]{8}$`);
  const isCalled = (job: JobSummary): boolean => job.display_name === text || pattern.test(job.name);
  const named = jobs.filter((job) => text !== '' && isCalled(job)).sort((a, b) => b.created - a.created);
  const active = named.filter((job) => !hasEnded(job));
  if (isTarget && active.length > 1) {
    const hint = `select one: ${active
      .slice(0, 10)
      .map(({ name }) => name)
      .join(', ')}`;
    throw invalid('job', text, 'it is ambiguous', hint);
  }
  const found = active[0] ?? named[0];
  if (found !== undefined) return view(found.name);
  if (exact?.archived === true) return exact;

  const past = (await read(`/jobs/${encodeURIComponent(text)}?limit=0&archived=display-name`)) as JobView | null;
  return past?.archived === true ? past : null;
}

/** The job of `JOB` or `JOB.INDEX`; null for other texts, and if jobs cannot be read. */
export async function jobOfText(request: MasterClient, text: string): Promise<JobView | null> {
  const name = /^([\w-]+)(?:\.\d+)?$/.exec(text)?.[1];
  if (name === undefined) return null;
  const job = (await request(`/jobs/${name}?limit=0`).catch(() => null)) as JobView | null;
  return job?.name === name ? job : null;
}

/** As `jobCalled`, for commands on tasks: null if a task of this name is active or newer, or if jobs cannot be read. */
export async function jobInsteadOfTask(request: MasterClient, text: string, isTarget = false): Promise<JobView | null> {
  const job = await jobCalled(request, text, isTarget).catch((error: unknown) => {
    if (error instanceof MeteError && error.field === 'job') throw error;
    return null;
  });
  if (job === null) return null;
  const isMeant = ({ id, name, state, statuses: [first] }: TaskJson): boolean =>
    [id, name].includes(text) && (!isTerminal(state) || (first?.timestamp ?? 0) > job.created);

  const found = await Promise.all(['task_id', 'task_name'].map((key) => listTasks(request, { [key]: text })));
  return found.flat().some(isMeant) ? null : job;
}

/** Whether a job is one command that runs once, so that its task stands for it. */
export function isSingleRun({ count, schedule, spec: { restart = 'never', retries = 0 } }: JobView): boolean {
  return count === 1 && schedule === null && restart === 'never' && retries === 0;
}

/** The task of a job with one instance: the one that runs, or else the last one. */
export async function currentTask(request: MasterClient, job: JobView): Promise<TaskJson | undefined> {
  const tasks = await tasksOfJob(request, job);
  return tasks.findLast(({ state }) => !isTerminal(state) && state !== 'TASK_UNREACHABLE') ?? tasks.at(-1);
}

/** Lists omit what the ACLs deny, so an empty one would look as if the job had not run. Null if they deny nothing. */
export function tasksRefusal({ name, role, may_view_tasks: mayView }: JobView): MeteError | null {
  if (mayView !== false) return null;

  const reason = 'you are not authorized to read its tasks, history and output (ACL read_jobs)';
  const hint = `ask an operator for read_jobs in the role ${role}`;
  return new MeteError('FORBIDDEN', { field: 'job', value: name, reason, hint });
}

export function noTaskError(job: JobView): MeteError {
  const refusal = tasksRefusal(job);
  if (refusal !== null) return refusal;

  const { name, state } = job;
  const [reason, hint] = hasEnded(job)
    ? [`it is ${state}, and the master knows no task of it`, `mete job ${name} shows it`]
    : ['no instance has started yet', `mete why ${name} says why; mete logs -f ${name} waits for its output`];
  return new MeteError('NOT_FOUND', { field: 'job', value: name, reason, hint });
}

/** The text that selects the latest task of the job with this name; any other text as it is. Throws MeteError. */
export async function taskTextOf(request: MasterClient, text: string, isTarget = false): Promise<string> {
  const job = await jobInsteadOfTask(request, text, isTarget);
  if (job === null) return text;
  if (job.count > 1) {
    const reason = `it has ${job.count} instances`;
    throw invalid('job', text, reason, `select one, such as ${job.name}.0`);
  }
  const task = await currentTask(request, job);
  if (task === undefined) throw noTaskError(job);
  return task.id;
}
