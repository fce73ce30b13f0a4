/**
 * Which job and leadership a task comes from. A launch is stored before it is sent, with the id of its leadership. So a
 * stamp that the registry does not know proves that the registry has lost writes.
 */
import { launchNumberIn } from '../../../protocol/launch-time.js';
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { StoredJob } from '../../../protocol/stored/jobs.js';
import { FORMER_LEADERSHIPS, formerJobId } from '../../../protocol/stored/migrations/stamps.js';
import { isService } from '../policies.js';
import { type Labels, runIn, runLabelOf } from './job-run.js';

/** `JOB LEADERSHIP GENERATION` */
const STAMP_LABEL = 'mete.stamp';
const NUMBER_LABEL = 'mete.number';
const VERSION_LABEL = 'mete.version';

export interface Stamp {
  readonly jobId: string;
  /** Null for a task of a release until 0.7.0. */
  readonly leadership: string | null;
  /** That of the last restore before the launch; 0: there was none. */
  readonly generation: number;
  /** Of the job; 0 if the task does not say it. Only the task of a service has the version. */
  readonly number: number;
  readonly version: number;
}

/** What the registry knows of launches now. */
export interface KnownLaunches {
  readonly leaderships: () => ReadonlyMap<string, number>;
  readonly find: (name: string) => { readonly stored: StoredJob } | undefined;
}

export function numberLabelOf(number = 0): Labels[number] {
  return { key: NUMBER_LABEL, value: String(number) };
}

export function stampLabelsOf(stored: StoredJob): Labels {
  if (!isService(stored.spec)) return [runLabelOf(stored)];

  return [numberLabelOf(stored.number), { key: VERSION_LABEL, value: String(stored.version) }];
}

export function addStamp(task: TaskInfo, { id, number }: StoredJob, leadership: string, generation = 0): TaskInfo {
  const value = `${id ?? formerJobId(number)} ${leadership} ${generation}`;
  task.labels = [{ key: STAMP_LABEL, value }, ...(task.labels ?? [])];
  return task;
}

function counterIn(text: string | undefined): number {
  return Number.isSafeInteger(Number(text)) ? Number(text) : 0;
}

/** The labels of the controller come first; users may add any others. */
export function stampIn(labels: Labels = []): Stamp {
  const isStamped = labels[0]?.key === STAMP_LABEL;
  const [id, leadership = null, generation] = isStamped ? (labels[0]!.value ?? '').split(' ') : [];
  const isOfService = labels[Number(isStamped)]?.key === NUMBER_LABEL;
  const number = isOfService ? counterIn(labelValue(labels, NUMBER_LABEL)) : (runIn(labels)?.number ?? 0);
  const version = isOfService ? counterIn(labelValue(labels, VERSION_LABEL)) : 0;
  return { jobId: id ?? formerJobId(number), leadership, generation: counterIn(generation), number, version };
}

/** Whether the registry has given the number of a job to a release that stamped no tasks. */
export function isFormerJob({ leaderships }: KnownLaunches, { number }: Stamp): boolean {
  return number <= (leaderships().get(FORMER_LEADERSHIPS) ?? -1);
}

/** Whether the registry has stored this launch of a job with this name. */
export function isKnownLaunch(known: KnownLaunches, name: string, taskId: string, stamp: Stamp): boolean {
  if (stamp.leadership !== null) return launchNumberIn(taskId) <= (known.leaderships().get(stamp.leadership) ?? -1);

  const job = known.find(name)?.stored;
  const isOwn = job !== undefined && (job.id === stamp.jobId || stamp.number === 0);
  return isFormerJob(known, stamp) && launchNumberIn(taskId) <= ((isOwn ? job.formerLaunch : undefined) ?? Infinity);
}
