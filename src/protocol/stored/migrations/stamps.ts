/**
 * Until 0.7.0, jobs had no ids, tasks and volumes had no stamps, and times served as sequence numbers. Only these times
 * say where such data belongs. The migration uses neither clock nor randomness, so the same data gives the same result.
 */
import { sequenceIn } from '../../task-sequence.js';
import {
  type JobEntry,
  type JobOperation,
  type JobRegistry,
  startedRunOf,
  type StoredInstance,
  type StoredJob,
} from '../jobs.js';
import type { Registry } from '../registry.js';
import { formerSequence } from './sequences.js';

/** Stands for all leaderships without an id. In place of a launch, the registry has their highest job number. */
export const FORMER_LEADERSHIPS = 'former';

/** The years 2020 to 2029. */
const FORMER_LAUNCHES = { fromMs: 1_577_836_800_000, untilMs: 1_893_456_000_000 };

/** The sequence number of a launch was its time in milliseconds, or a little more. */
function launchMsIn(taskId: string): number {
  return sequenceIn(taskId);
}

/** Tasks without a stamp name the number of their job, so they give the same id. */
export function formerJobId(number = 0): string {
  return `n${number}`;
}

/** Whether a volume without a recorded use has the id of a job's task, and not a user's word such as `db.0.snapshot`. */
export function isFormerVolumeId(id: string): boolean {
  return launchMsIn(id) >= FORMER_LAUNCHES.fromMs && launchMsIn(id) < FORMER_LAUNCHES.untilMs;
}

function lastLaunchOf({ job, instances }: JobEntry): number {
  let last = formerSequence(job.changedMs);
  for (const { taskId = '', ended } of instances.values()) {
    last = Math.max(last, launchMsIn(taskId), launchMsIn(ended?.taskId ?? ''));
  }
  return last;
}

/** A job keeps the volumes that it lists. It has left the others of these indices, so they must not hold it now. */
function outdatedVolumesOf({ spec: { name }, volumes = [] }: StoredJob, { identities }: Registry): string[] {
  const own = volumes.map(({ resource }) => resource.disk?.persistence?.id);
  const isOther = (id: string): boolean =>
    !own.includes(id) && volumes.some(({ index }) => id.startsWith(`${name}.${index}.`));
  const all = volumes.length === 0 ? [] : [...identities.values()].flatMap((identity) => identity.volumes);
  return all
    .map(({ id }) => id)
    .filter(isOther)
    .sort();
}

/** After a restore, agents may have tasks of any date that the registry lacks. It then vouches for none. */
export function stampFields(entry: JobEntry, registry: Registry): Partial<StoredJob> {
  if (entry.job.id !== undefined) return {};

  const outdatedVolumes = outdatedVolumesOf(entry.job, registry);
  return {
    id: formerJobId(entry.job.number),
    createdSequence: formerSequence(entry.job.createdMs),
    changedSequence: formerSequence(entry.job.changedMs),
    runSequence: formerSequence(startedRunOf(entry.job)?.startedMs ?? entry.job.createdMs),
    ...(registry.jobs.restore === undefined ? { formerLaunch: lastLaunchOf(entry) } : {}),
    ...(outdatedVolumes.length === 0 ? {} : { outdatedVolumes }),
  };
}

/** REQUIRES: the job of the instance has no id. */
export function withLaunchTimes(instance: StoredInstance): StoredInstance {
  const { taskId, silent } = instance;
  const timed = taskId === undefined ? instance : { ...instance, launchedMs: launchMsIn(taskId) };
  return silent === undefined ? timed : { ...timed, silent: { ...silent, launchedMs: launchMsIn(silent.taskId) } };
}

/**
 * Tasks without a stamp are from before the last restore up to this sequence number. Only after a restore that a former
 * release has finished can there be later ones.
 */
export function lastUnstampedOf({ restore, lateAgents }: JobRegistry): number {
  if (restore?.settled !== true || restore.generation !== undefined) return Infinity;
  return formerSequence(Math.max(restore.atMs, lateAgents?.lastLaunchMs ?? 0));
}

export function formerLeaderships({ jobs: { restore, lastNumber, jobs } }: Registry): JobOperation[] {
  const hasLaunched = restore === undefined && lastNumber + jobs.size > 0;
  return hasLaunched ? [{ type: 'SET_LEADERSHIP', id: FORMER_LEADERSHIPS, lastLaunch: lastNumber }] : [];
}
