/**
 * The indices of an array get one image, even if the tag `latest` moves while it runs. The first index that starts
 * reports the digest, and later tasks of that run name it. Each start of a service asks the registry anew.
 */
import { IMAGE_DIGEST_LABEL } from '../../protocol/messages/image-digest-label.js';
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { StoredJob } from '../../protocol/stored/jobs.js';
import { isService } from './policies.js';
import { amend, type ControllerState, type Instance, wantedCount } from './state.js';

/** The digest of the present run's image; undefined while the tag decides. */
export function pinnedDigestOf(stored: StoredJob): string | undefined {
  const { pinnedImage, revision } = stored;
  return pinnedImage?.revision === revision && pinnedImage.runSequence === stored.runSequence
    ? pinnedImage.digest
    : undefined;
}

export function pinImage(state: ControllerState, { job, revision }: Instance, { labels }: TaskStatus): void {
  const { stored } = job;
  if (stored.spec.image === undefined || isService(stored.spec) || wantedCount(job) < 2) return;
  if (revision !== stored.revision || pinnedDigestOf(stored) !== undefined) return;

  const digest = labelValue(labels, IMAGE_DIGEST_LABEL);
  if (digest !== undefined)
    amend(state, job, { pinnedImage: { digest, revision, runSequence: stored.runSequence ?? 0 } });
}
