/**
 * The indices of an array get one image, even if the tag `latest` moves while it runs. The first index that starts
 * reports the digest, and later tasks of that run name it. Each start of a service asks the registry anew.
 * A version also keeps the digest that it ran last, so that a rollback returns to that image.
 */
import { IMAGE_DIGEST_LABEL } from '../../protocol/messages/image-digest-label.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { StoredJob } from '../../protocol/stored/jobs.js';
import { isService } from './policies.js';
import { amend, type ControllerState, type LaunchedInstance, wantedCount } from './state.js';

/** The digest of the present run's image; undefined while the tag decides. */
export function pinnedDigestOf(stored: StoredJob): string | undefined {
  const { pinnedImage, revision } = stored;
  return pinnedImage?.revision === revision && pinnedImage.runSequence === stored.runSequence
    ? pinnedImage.digest
    : undefined;
}

/** Whether a job has an image in a registry, with the tag `latest` or none. The names of local files contain `:/`. */
export function followsLatest({ image }: JobSpec): boolean {
  return image !== undefined && /^(?:[^/]+(?<!:)\/)*[^/:@]+(?::latest)?$/.test(image);
}

/** Makes the image of an instance that of its version. A service does so once the instance is healthy. */
export function keepImage(state: ControllerState, { job, revision, task }: LaunchedInstance): void {
  const { imageDigest = job.stored.imageDigest } = task;
  if (revision === job.stored.revision && imageDigest !== job.stored.imageDigest) amend(state, job, { imageDigest });
}

export function pinImage(state: ControllerState, instance: LaunchedInstance, { labels }: TaskStatus): void {
  const { job, revision, task } = instance;
  const { stored } = job;
  const digest = labelValue(labels, IMAGE_DIGEST_LABEL);
  if (digest === undefined) return;

  task.imageDigest = digest;
  if (isService(stored.spec)) return;

  if (stored.spec.schedule !== undefined) keepImage(state, instance);
  if (wantedCount(job) > 1 && revision === stored.revision && pinnedDigestOf(stored) === undefined)
    amend(state, job, { pinnedImage: { digest, revision, runSequence: stored.runSequence ?? 0 } });
}
