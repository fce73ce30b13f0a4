/** Finds the tasks that an operand of `mete logs`, `files` or `status` means. */
import { nextBackoffMs } from '../../../base/backoff.js';
import { MeteError } from '../../../base/errors.js';
import { sleep } from '../../../base/wait.js';
import type { JobView } from '../../../protocol/job-responses.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { hasEnded, instanceTasks } from '../../columns/jobs.js';
import { runsOf } from '../../columns/tasks.js';
import { instanceRuns, instancesOf, pastTasks, type RunLookup, taskOfInstance } from '../../common/runs.js';
import type { CommandContext } from '../context.js';
import { jobOfText, noTaskError, tasksRefusal } from '../lookup/job-tasks.js';
import { listObjects } from '../lookup/list-objects.js';
import type { MasterClient } from '../master-client.js';
import { printableCell } from '../table.js';
import { findRun } from './find-run.js';

/** Pauses while an index waits. Each look lists all instances of its job. */
const MIN_PAUSE_MS = 250;
const MAX_PAUSE_MS = 4000;

export interface Lookup extends Omit<RunLookup, 'onHistoryError'> {
  readonly request: MasterClient;
  readonly context: CommandContext;
  /** Waits for the start of `JOB.INDEX`. */
  readonly waits?: boolean | undefined;
}

/** The lookup of a command, which goes on without the history, and says so if the master has one. */
export function runLookupOf({ context, ...lookup }: Lookup): RunLookup {
  const onHistoryError = (error: unknown): void => {
    if (!(error instanceof MeteError)) throw error;
    if (error.code !== 'NOT_FOUND') context.err(`mete: older tasks may be missing: ${error.reason}`);
  };
  return { ...lookup, onHistoryError };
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
  const past =
    since === Infinity ? [] : await pastTasks(runLookupOf(lookup), { name: text, since: String(since) }, 4, () => true);
  const byTask = Map.groupBy([...live, ...past], ({ framework_id, id }) => `${framework_id}/${id}`);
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
    const tasks = await instanceRuns(runLookupOf(lookup), text, null);
    return { tasks, count: tasks.length };
  }
  if (isPrevious) {
    const runs = [before, latest].flatMap((task) => (task === undefined ? [] : runsOf(task)));
    return { tasks: runs.slice(-2, -1), count: null };
  }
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
      : { tasks: await instanceRuns(runLookupOf(lookup), job.name, job), count: job.count };
  if (runs.tasks.length > 0) return runs;
  if (job === null) throw noPreviousRun(text);
  throw lookup.isPrevious === true ? (tasksRefusal(job) ?? noPreviousRun(text)) : noTaskError(job);
}
