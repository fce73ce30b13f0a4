/** What the instances of a job need of an agent. */
import { nameSalt } from '../../base/mix32.js';
import * as task from '../../framework/task/core/template.js';
import type { DemandRequestMessage } from '../../protocol/messages/demand.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { Resources } from '../../resources/resources.js';
import { templateOf } from './task.js';

export type { Share } from '../../framework/task/core/template.js';

/** The amounts without ports. Throws MeteError for invalid ones. */
export function needsOf(spec: JobSpec): Resources {
  return task.needsOf(templateOf(spec));
}

export interface Request {
  readonly message: DemandRequestMessage;
  /** Equal for equal requests, and for equal constraints. */
  readonly key: string;
  readonly condition: string;
}

/** What the job needs for one instance, as the master understands it. Offers name a request that has a duration. */
export const requestOf = task.cached((spec: JobSpec): Request => {
  // A valid job needs something, and only plain amounts.
  const plain = task.requestOf(templateOf(spec))!;
  const key = JSON.stringify(plain);
  const id = spec.duration === undefined ? {} : { id: `${plain.durationMs}-${nameSalt(key)}` };
  return { message: { ...plain, ...id }, key, condition: JSON.stringify(plain.constraints ?? null) };
});

/** A task on an offer for a request with a duration is killed after it, so other jobs must not use that offer. */
export function isSuitable(spec: JobSpec, offer: OfferMessage): boolean {
  if (offer.request !== undefined && offer.request !== requestOf(spec).message.id) return false;
  return task.mayRunOn(templateOf(spec), offer);
}

/** Takes what an instance needs from offered resources; null if it does not fit. */
export function takeFor(spec: JobSpec, _needs: Resources, offered: Resources): task.Share | null {
  return task.shareOf(templateOf(spec), offered);
}
