/** What the instances of a job need of an agent. */
import { cached } from '../../base/cached.js';
import { defined } from '../../base/defined.js';
import * as task from '../../framework/task/core/template.js';
import type { DemandRequestMessage } from '../../protocol/messages/demand.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { templateOf } from './task.js';

/**
 * What the job needs for one instance, as the master understands it. A valid job needs something, and plain amounts.
 */
export const requestOf = cached((spec: JobSpec): DemandRequestMessage => {
  const { gang, near } = spec;
  const request = task.requestOf(templateOf(spec))!;
  return gang === true ? Object.assign(request, defined({ gang, near })) : request;
});
