/**
 * Which job, run and leadership a task comes from. A launch is stored before it is sent, with the id of its leadership.
 * So a stamp that the registry does not know proves that the registry has lost writes.
 */
import { cached } from '../../../base/cached.js';
import { defined } from '../../../base/defined.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { type JobRun, type Labels, RUN_LABEL, runIn } from '../../../protocol/stored/job-runs.js';
import { startedRunOf, type StoredJob } from '../../../protocol/stored/jobs.js';
import { FORMER_LEADERSHIPS, formerJobId } from '../../../protocol/stored/migrations/stamps.js';
import { sequenceIn } from '../../../protocol/task-sequence.js';
import { isService } from '../policies.js';

/** `JOB LEADERSHIP GENERATION` */
const STAMP_LABEL = 'mete.stamp';
const NUMBER_LABEL = 'mete.number';
const VERSION_LABEL = 'mete.version';

/** Each task would repeat a longer list. A lost job then lists only the indices that have begun. */
const MAX_INDICES_LENGTH = 1000;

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

function outlineOf({ spec, agentCount }: StoredJob): JobSpec {
  const { name, displayName, gang, firstOnly, duration, chdir, stdout, stderr } = spec;
  const count = spec.tasks === undefined ? spec.count : agentCount;
  const indices = (spec.indices ?? '').length > MAX_INDICES_LENGTH ? undefined : spec.indices;
  return Object.assign(
    { name },
    defined({ displayName, count, indices, gang, firstOnly, duration, chdir, stdout, stderr }),
  );
}

export function runOf(stored: StoredJob): JobRun {
  const { number = 0, revision, runSequence: sequence = 0, startSequence, createdMs, key } = stored;
  const { startedMs = createdMs, scheduledMs } = startedRunOf(stored) ?? {};
  const run: JobRun = { number, revision, sequence, beginMs: Math.floor(startedMs), outline: outlineOf(stored) };
  if (scheduledMs !== undefined) run.scheduledMs = scheduledMs;
  if (startSequence !== undefined) run.startSequence = startSequence;
  if (key !== undefined) run.key = key;
  return run;
}

const runLabelOf = cached((stored: StoredJob) => ({ key: RUN_LABEL, value: JSON.stringify(runOf(stored)) }));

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
export function isFormerJob({ leaderships }: KnownLaunches, { number }: Pick<Stamp, 'number'>): boolean {
  return number <= (leaderships().get(FORMER_LEADERSHIPS) ?? -1);
}

/** Whether the registry has stored this launch of a job with this name. */
export function isKnownLaunch(known: KnownLaunches, name: string, taskId: string, stamp: Stamp): boolean {
  if (stamp.leadership !== null) return sequenceIn(taskId) <= (known.leaderships().get(stamp.leadership) ?? -1);

  const job = known.find(name)?.stored;
  const isOwn = job !== undefined && (job.id === stamp.jobId || stamp.number === 0);
  return isFormerJob(known, stamp) && sequenceIn(taskId) <= ((isOwn ? job.formerLaunch : undefined) ?? Infinity);
}
