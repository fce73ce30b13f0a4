/**
 * The versions of a job: its description, and the last ten before it, each with whether it was ever healthy. A version
 * is identified by its revision.
 */
import { defined } from '../../base/defined.js';
import { withChanges } from '../../protocol/live-fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { StoredVersion } from '../../protocol/stored/jobs.js';
import { addFollower, inputsFor, removeFollower } from './after.js';
import { runsSpec } from './changed-fields.js';
import { followsLatest } from './pinned-image.js';
import { isOutdated, isService } from './policies.js';
import { nextSequence } from './sequence.js';
import { amend, type ControllerState, type Job } from './state.js';

const MAX_VERSIONS = 10;

function setSpecs(state: ControllerState, job: Job, spec: JobSpec, pending: JobSpec | undefined): void {
  const { stored } = job;
  const latest = pending ?? spec;
  const isSameChain = latest.after === (stored.pending ?? stored.spec).after;
  removeFollower(state, job);
  const inputs = isSameChain ? stored.inputs : inputsFor(state, latest, stored.inputs, true);
  amend(state, job, { spec, pending, inputs });
  addFollower(state, job);
}

/** A change by a user that replaces no instance. `pending`: the next version of a service, which waits. */
export function changeSpec(state: ControllerState, job: Job, spec: JobSpec, pending?: JobSpec): void {
  setSpecs(state, job, spec, pending);
  const version = job.stored.version + 1;
  const changed = { changedMs: state.nowMs, changedSequence: nextSequence(state) };
  amend(state, job, { version, ...changed, message: undefined, changeFailed: undefined });
}

/** Whether a job can return to a version without becoming another kind of job, or losing its volumes. */
export function isCompatible(spec: JobSpec, other: JobSpec): boolean {
  const isSameKind = isService(spec) === isService(other) && (spec.everyAgent ?? false) === (other.everyAgent ?? false);
  const { volume } = spec;
  const keepsVolume = volume === undefined || (volume.size === other.volume?.size && spec.role === other.role);
  // Other indices need other numbers.
  if (spec.indices !== other.indices) return false;
  return isSameKind && keepsVolume && (spec.schedule === undefined) === (other.schedule === undefined);
}

/** The latest former version of a service that was healthy. */
export function fallbackOf({ stored: { spec }, versions }: Job): StoredVersion | undefined {
  return isService(spec) ? versions.find((one) => one.healthy && isCompatible(spec, one.spec)) : undefined;
}

/** Where `mete rollback` leads without `--to`. */
export function previousOf(job: Job): StoredVersion | undefined {
  const { spec } = job.stored;
  return isService(spec) ? fallbackOf(job) : job.versions.find((one) => isCompatible(spec, one.spec));
}

/** The files that agents download at each start. A version does not determine their contents. */
export function unstoredFilesOf({ files = [] }: JobSpec): NonNullable<JobSpec['files']> {
  return files.filter(({ url = '', digest }) => digest === undefined && /^https?:/.test(url));
}

/** Whether the tag of a version may refer to another image by now, and the digest that it ran is unknown. */
export function hasUnknownImage({ spec, imageDigest }: StoredVersion): boolean {
  return imageDigest === undefined && followsLatest(spec);
}

/** The description after a rollback, which keeps the count. It names the image that the version ran. */
export function restoredSpec(
  {
    stored: {
      spec: { count },
    },
  }: Job,
  target: StoredVersion,
): JobSpec {
  const { spec, imageDigest } = target;
  const image = imageDigest === undefined ? {} : { image: `${spec.image}@${imageDigest}` };
  return withChanges(spec, { count: count ?? null, ...image });
}

/**
 * After a service that a restore has held got a description: no former version is a fallback, since each is older than
 * the data. Adopted instances that run the description are not replaced.
 */
function leaveOutdated(state: ControllerState, job: Job): void {
  const { spec, revision } = job.stored;
  job.versions = job.versions.map((one) => ({ ...one, spec: withChanges(one.spec, { hold: null }), healthy: false }));
  amend(state, job, { onTrial: undefined });

  for (const { task } of state.findings?.tasks.get(spec.name)?.values() ?? []) {
    const instance = state.byTask.get(task.id);
    if (instance === undefined || runsSpec(spec, task.extras.labels) !== true) continue;

    instance.revision = revision;
    state.changedInstances.add(instance);
  }
}

/** Makes a description the current one. `restored`: the former version that it comes from. */
export function nextVersion(state: ControllerState, job: Job, spec: JobSpec, restored?: StoredVersion): void {
  const { spec: before, revision, wasHealthy = false, credential, deployedBy, imageDigest } = job.stored;
  const known = defined({ credential, deployedBy, imageDigest });
  const replaced = { revision, spec: before, healthy: wasHealthy, replacedMs: state.nowMs, ...known };
  const all = [replaced, ...job.versions.filter((one) => one !== restored)];
  // The latest healthy version outlives any number of failed ones.
  const kept = all.findIndex(({ healthy }) => healthy);
  job.versions = all.filter((_one, i) => i === kept || i < (kept < MAX_VERSIONS ? MAX_VERSIONS : MAX_VERSIONS - 1));
  setSpecs(state, job, spec, undefined);
  const isHealthy = restored?.healthy === true;
  const isOnTrial = !isHealthy && fallbackOf(job) !== undefined;
  amend(state, job, {
    revision: revision + 1,
    wasHealthy: isHealthy || undefined,
    onTrial: isOnTrial || undefined,
    deployedBy: restored?.deployedBy,
    imageDigest: undefined,
  });
  // The revocation of a certificate also covers the former versions that were submitted with it.
  if (restored?.credential !== undefined) amend(state, job, { credential: restored.credential });
  job.crash = null;
  if (isOutdated(before)) leaveOutdated(state, job);
}
