/**
 * Ranges: one task runs consecutive indices of an array, because a task costs several times more than a short command.
 *
 * The task is that of the first index, with a label for the last one. The agent runs one index after the other. It
 * stops at the first index that fails or still runs after `RANGE_MS`. When it knows that index, it sends its only
 * TASK_RUNNING, with a label for the indices before, which have all succeeded. From then on the task stands for that
 * index alone. An agent that cannot run ranges ignores the label: its TASK_RUNNING says that it runs the first index.
 */
import type { TaskId } from '../schema/schema.js';
import type { TaskInfo } from './task.js';

type Labels = TaskInfo['labels'];
type Label = NonNullable<Labels>[number];

/** No index of a range starts later. This bounds how long other indices and other jobs wait for it. */
export const RANGE_MS = 250;
/** Bounds the size of the status. */
export const MAX_RANGE_INDICES = 500;

/** The end of each index before the last. */
export const SUCCESS = { state: 'TASK_FINISHED', message: 'Command exited with status 0' } as const;

const LAST_KEY = 'mete.range.last';
const SUCCEEDED_KEY = 'mete.range.succeeded';

/** `JOB.INDEX.NUMBER` */
const INSTANCE_ID = /^([\w-]+)\.(\d{1,9})\.([0-9a-z]+)$/;
/** `JOB.INDEX@FIRST.NUMBER` */
const INDEX_ID = /^([\w-]+)\.\d+@(\d+\.[0-9a-z]+)$/;

/** The indices of a range. The id of each is the prefix, the index and the suffix. */
export interface RangeIds {
  readonly first: number;
  /** `JOB.` */
  readonly prefix: string;
  readonly suffix: string;
}

/** Null if it is not the id of a job's task. */
export function rangeIdsOf(taskId: string): RangeIds | null {
  const [, job, first, number] = INSTANCE_ID.exec(taskId) ?? [];
  return job === undefined ? null : { first: Number(first), prefix: `${job}.`, suffix: `@${first}.${number}` };
}

/** The task that ran an index of a range, from the id of the index; null for other ids. */
export function rangeTaskOf(id: string): TaskId | null {
  const [, job, rest] = INDEX_ID.exec(id) ?? [];
  return job === undefined ? null : (`${job}.${rest}` as TaskId);
}

export function lastIndexLabel(index: number): Label {
  return { key: LAST_KEY, value: String(index) };
}

/** The indices that a task should run; null if it is no range. */
export function rangeOf({
  taskId,
  labels,
}: Pick<TaskInfo, 'taskId' | 'labels'>): (RangeIds & { readonly last: number }) | null {
  const label = labels?.find(({ key }) => key === LAST_KEY);
  const ids = label === undefined ? null : rangeIdsOf(taskId);
  const last = Number(label?.value);
  if (ids === null || !Number.isInteger(last)) return null;
  return last > ids.first && last - ids.first < MAX_RANGE_INDICES ? { ...ids, last } : null;
}

/** Whether a task has a range, and nothing that belongs to a single process. Otherwise its first index runs alone. */
export function isRange(info: TaskInfo): boolean {
  const isSingle = [info.container, info.healthCheck, info.check].some((field) => field !== undefined);
  return !isSingle && rangeOf(info) !== null;
}

/** `durationsMs`: the run times of the indices that have succeeded, from the first on. */
export function succeededLabel(durationsMs: readonly number[]): Label {
  return { key: SUCCEEDED_KEY, value: durationsMs.join(',') };
}

/** The run times in the labels of a status; null if the task did not run as a range. */
export function succeededIn(labels: Labels): number[] | null {
  const label = labels?.find(({ key }) => key === SUCCEEDED_KEY);
  if (label === undefined) return null;
  const parts = (label.value ?? '') === '' ? [] : (label.value ?? '').split(',', MAX_RANGE_INDICES);
  return parts.length < MAX_RANGE_INDICES && parts.every((part) => /^\d{1,9}$/.test(part)) ? parts.map(Number) : null;
}
