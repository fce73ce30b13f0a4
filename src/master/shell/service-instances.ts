/** The addresses of a service: its healthy instances with their hosts and ports. */
import { viewService } from '../../framework/core/controller/view.js';
import type { ServiceView } from '../../protocol/job-responses.js';
import type { MasterState } from '../core/state.js';
import type { FoundJob } from './job-service.js';

export function instancesOf(_state: MasterState, { job }: FoundJob): ServiceView {
  return viewService(job);
}
